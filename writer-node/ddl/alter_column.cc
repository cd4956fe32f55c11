#include "writer-node/ddl/alter_column.h"

#include <algorithm>

#include "common/sql/row.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/format_level.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/options.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/sequences.h"

namespace borealis::ddl {
namespace {

// Returns what the rows that a table has already get for a new column.
SqlResult<sql::ExprPtr> InitialValue(Context& c, const TableDescriptor& table,
                                     const ColumnDescriptor& column) {
  const sql::Type type = column.type();
  if (!column.generated_sql.empty()) {
    // The new column displaces only the hidden row id, so the slots fit the old rows too.
    return BindStored(c, column.generated_sql, {RowExprUse::kGenerated, &table, column.name, type});
  }
  std::string text = column.default_sql;
  if (column.identity != 0) {
    text = "nextval(" + std::to_string(c.catalog().FindSequence(column.sequence)->oid) + "::oid)";
  }
  if (text.empty() && type.definition != nullptr) text = type.definition->default_sql;
  return BindStored(c, text.empty() ? "NULL" : text,
                    {RowExprUse::kDefault, nullptr, column.name, type});
}

SqlStatus FillNewColumn(Context& c, const TableDescriptor& old, TableDescriptor* table,
                        const std::string& name) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, name));
  SQL_ASSIGN_OR_RETURN(sql::ExprPtr initial, InitialValue(c, *table, *column));
  // A domain's constraints may refuse the value, which is an error only if there are rows.
  const bool domain = sql::BaseType(column->type()).oid != column->type_oid;
  if (domain || sql::IsVolatile(*initial) || !column->generated_sql.empty()) {
    NewValues values;
    values[column->id] = std::move(initial);
    return RewriteTable(c, old, table, values);
  }
  SQL_ASSIGN_OR_RETURN(const sql::Datum value, sql::Eval(*initial, *c.eval(), nullptr));
  if (value.is_null()) return column->not_null ? ValidateNotNull(c, *table, *column) : SqlStatus();
  // One value for all rows: none is touched, or even read.
  column->added = table->schema_version + 1;
  sql::EncodeDatum(value, &column->missing);
  return {};
}

SqlStatus NotAnIdentity(const TableDescriptor& table, const std::string& column) {
  return {"55000", ColumnOfRelation(table, column) + " is not an identity column"};
}

}  // namespace

SqlStatus CheckRowTypeIsNotStored(const Context& c, const TableDescriptor& table) {
  for (const auto& [id, user] : c.catalog().tables()) {
    for (const IndexDescriptor& index : user->secondary) {
      for (const IndexColumn& key : index.columns) {
        if (key.link == nullptr || !ContainsType(*key.link, table.RowTypeOid())) continue;
        return {"0A000", "cannot alter type " + Quoted(table.name) + " because index " +
                             Quoted(index.name) + " uses it"};
      }
    }
    for (const ColumnDescriptor& column : user->columns) {
      if (column.link == nullptr || !user->has_storage()) continue;
      if (!ContainsType(*column.link, table.RowTypeOid())) continue;
      const bool type = table.kind == RelationKind::kComposite;
      return {"0A000", std::string("cannot alter ") + (type ? "type " : "table ") +
                           Quoted(table.name) + " because column " +
                           Quoted(user->name + "." + column.name) +
                           (type ? " uses it" : " uses its row type")};
    }
  }
  return {};
}

SqlStatus AddColumn(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  const std::string& name = command.column.name;
  if (table->FindColumn(name) != nullptr) {
    const std::string message = ColumnOfRelation(*table, name) + " already exists";
    if (!command.if_not_exists) return {"42701", message};
    c.Notice("42701", message + ", skipping");
    return {};
  }
  SQL_RETURN_IF_ERROR(CheckRowTypeIsNotStored(c, *table));
  const TableDescriptor old = *table;
  std::vector<ConstraintClause> clauses;
  SQL_RETURN_IF_ERROR(DefineColumn(c, table, command.column, &clauses));
  if (!table->has_storage()) return {};
  SQL_RETURN_IF_ERROR(DefineGenerated(c, table, {&command.column}));
  SQL_RETURN_IF_ERROR(FillNewColumn(c, old, table, name));
  if (clauses.empty()) return {};
  SQL_RETURN_IF_ERROR(c.Put(table));
  return AddConstraints(c, table, std::move(clauses), false);
}

SqlStatus AddInheritedColumn(Context& c, TableDescriptor* table,
                             const ColumnDescriptor& of_parent) {
  SQL_RETURN_IF_ERROR(c.RequireOwner({c.catalog().FindTable(table->id), {}, nullptr}));
  SQL_RETURN_IF_ERROR(CheckRowTypeIsNotStored(c, *table));
  const TableDescriptor old = *table;
  SQL_RETURN_IF_ERROR(AppendInheritedColumn(table, of_parent).status());
  return FillNewColumn(c, old, table, of_parent.name);
}

SqlStatus SetColumnDefault(Context& c, TableDescriptor* table,
                           const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  const bool identity = column->identity != 0;
  if (identity || !column->generated_sql.empty()) {
    SqlStatus error("42601", ColumnOfRelation(*table, column->name) +
                                 (identity ? " is an identity column" : " is a generated column"));
    if (command.expr != nullptr) return error;
    return std::move(error).WithHint(std::string("Use ALTER TABLE ... ALTER COLUMN ... DROP ") +
                                     (identity ? "IDENTITY" : "EXPRESSION") + " instead.");
  }
  column->default_sql.clear();
  if (command.expr == nullptr) return {};
  auto stored = StoreDefault(c, *command.expr, column->name, column->type());
  if (!stored.ok()) return c.At(-1, stored.status());
  column->default_sql = *stored;
  return {};
}

SqlStatus SetColumnNotNull(Context& c, TableDescriptor* table,
                           const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (command.action == parser::AlterAction::kSetNotNull) {
    if (std::exchange(column->not_null, true)) return {};
    return ValidateNotNull(c, *table, *column);
  }
  if (column->identity != 0) {
    return {"42601", ColumnOfRelation(*table, column->name) + " is an identity column"};
  }
  if (std::ranges::count(table->primary.columns, column->id, &IndexColumn::column) > 0) {
    return {"42P16", "column " + Quoted(column->name) + " is in a primary key"};
  }
  for (const IndexDescriptor& index : table->secondary) {
    if (index.replica_identity &&
        std::ranges::count(index.columns, column->id, &IndexColumn::column) > 0) {
      return {"42P16", "column " + Quoted(column->name) + " is in index used as replica identity"};
    }
  }
  column->not_null = false;
  return {};
}

SqlStatus AddIdentity(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  SQL_RETURN_IF_ERROR(CheckIdentityType(column->type_oid));
  const std::string subject = ColumnOfRelation(*table, column->name);
  if (!column->not_null) {
    return {"55000", subject + " must be declared NOT NULL before identity can be added"};
  }
  if (column->identity != 0) return {"55000", subject + " is already an identity column"};
  if (!column->default_sql.empty() || !column->generated_sql.empty()) {
    return {"55000", subject + " already has a default value"};
  }
  column->identity = command.constraint.identity_always ? 'a' : 'd';
  return CreateColumnSequence(c, *table, column, command.constraint.sequence);
}

SqlStatus SetIdentity(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (column->identity == 0) return NotAnIdentity(*table, column->name);
  if (command.identity_always) column->identity = *command.identity_always ? 'a' : 'd';
  return ChangeSequence(c, *c.catalog().FindSequence(column->sequence),
                        command.constraint.sequence);
}

SqlStatus DropIdentity(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (column->identity == 0) {
    if (!command.if_exists) return NotAnIdentity(*table, column->name);
    c.Notice("00000", NotAnIdentity(*table, column->name).message() + ", skipping");
    return {};
  }
  column->identity = 0;
  return c.Remove(*c.catalog().FindSequence(std::exchange(column->sequence, TableId())));
}

SqlStatus DropExpression(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (column->generated_sql.empty()) {
    const std::string message =
        ColumnOfRelation(*table, column->name) + " is not a stored generated column";
    if (!command.if_exists) return {"55000", message};
    c.Notice("00000", message + ", skipping");
  }
  column->generated_sql.clear();
  return {};
}

SqlStatus SetStatistics(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  constexpr int32_t kTargetMax = 10000;
  if (command.number < -1) {
    return {"22023", "statistics target " + std::to_string(command.number) + " is too low"};
  }
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (command.number > kTargetMax) c.host().Warn("22023", "lowering statistics target to 10000");
  column->statistics_target = std::min(command.number, kTargetMax);
  return {};
}

SqlStatus ChangeColumnOptions(Context& c, TableDescriptor* table,
                              const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (command.action == parser::AlterAction::kResetColumnOptions)
    return ResetOptions(command.options, &column->options);
  SQL_RETURN_IF_ERROR(catalog::RequireLevel3(*c.txn()->storage(), "set an option of a column"));
  return SetOptions("column", command.options, &column->options);
}

SqlStatus SetStorage(Context&, TableDescriptor* table, const parser::AlterCommand& command) {
  const std::string& mode = command.storage;
  if (mode != "plain" && mode != "external" && mode != "extended" && mode != "main") {
    return {"22023", "invalid storage type " + Quoted(mode)};
  }
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  if (mode != "plain" && sql::FindType(column->type())->length != -1) {
    return {"0A000",
            "column data type " + sql::TypeName(column->type()) + " can only have storage PLAIN"};
  }
  column->storage = mode == "extended" ? 'x' : mode[0];
  return {};
}

}  // namespace borealis::ddl
