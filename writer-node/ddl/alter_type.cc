// Runs ALTER TABLE ... ALTER COLUMN ... TYPE.
#include <algorithm>
#include <set>

#include "common/sql/collation.h"
#include "common/sql/io.h"
#include "writer-node/ddl/alter_column.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/dependencies.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/publications.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/sequences.h"

namespace borealis::ddl {
namespace {

SqlStatus CheckNotReadByOthers(const Context& c, const TableDescriptor& table,
                               const ColumnDescriptor& column) {
  for (const ColumnDescriptor& other : table.columns) {
    if (!ReadsColumn(other.generated_sql, column.name)) continue;
    return SqlStatus("0A000", "cannot alter type of a column used by a generated column")
        .WithDetail("Column " + Quoted(column.name) + " is used by generated column " +
                    Quoted(other.name) + ".");
  }
  SQL_RETURN_IF_ERROR(CheckNotReadByCode(c, table, column));
  SQL_RETURN_IF_ERROR(CheckNotReadByRowFilter(c, table, column));
  for (const auto& [id, view] : c.catalog().tables()) {
    if (!ViewReads(*view, table.oid, column.id)) continue;
    return SqlStatus("0A000", "cannot alter type of a column used by a view or rule")
        .WithDetail("rule _RETURN on " + Describe(c, {Object::Kind::kRelation, view->oid}) +
                    " depends on column " + Quoted(column.name));
  }
  return CheckRowTypeIsNotStored(c, table);
}

// Returns the expression that computes the new value from the old row.
SqlResult<sql::ExprPtr> BindConversion(Context& c, const TableDescriptor& old,
                                       const parser::AlterCommand& command, const sql::Type& type) {
  constexpr std::string_view kDatatypeMismatch = "42804";
  const std::string column = sql::QuoteIdentifier(command.name);
  const auto bind_as = [&](const sql::Type& result) {
    const RowExprTarget target{RowExprUse::kUsing, &old, command.name, result};
    return command.expr != nullptr ? binder::BindRowExpr(*command.expr, target, c.options())
                                   : BindStored(c, column, target);
  };
  auto bound = bind_as(type);
  // Any value can be assigned to text, so if that fails too, the fault is within the expression.
  if (bound.sqlstate() != kDatatypeMismatch || !bind_as({sql::oid::kText, -1}).ok()) return bound;
  const std::string failure = "column " + Quoted(command.name) +
                              " cannot be cast automatically to type " + sql::TypeName(type);
  if (command.expr != nullptr) {
    return SqlStatus("42804", "result of USING clause for " + failure)
        .WithHint("You might need to add an explicit cast.");
  }
  return SqlStatus("42804", failure)
      .WithHint("You might need to specify \"USING " + column + "::" + sql::FormatType(type) +
                "\".");
}

// Returns whether every stored value of `from`, in rows and keys, is that value of `to` as well.
bool IsWidening(const sql::Type& from, const sql::Type& to) {
  if (!sql::SameOrder(from.collation.get(), to.collation.get())) return false;
  if (from.oid == to.oid && from.typmod == to.typmod) return true;
  const auto is_text = [](const sql::Type& type) {
    return type.oid == sql::oid::kText || type.oid == sql::oid::kVarchar;
  };
  return is_text(from) && is_text(to) &&
         (to.typmod < 0 || (from.typmod >= 0 && from.typmod <= to.typmod));
}

// Returns whether the conversion passes on the column in `slot`, whatever it labels it as.
bool IsPlainColumn(const sql::Expr& expr, int slot, const sql::Type& from) {
  if (expr.kind == sql::ExprKind::kColumn) return static_cast<int>(expr.slot) == slot;
  const bool relabels = expr.kind == sql::ExprKind::kRelabel || expr.kind == sql::ExprKind::kTypmod;
  return relabels && IsWidening(from, expr.type) && IsPlainColumn(*expr.args[0], slot, from);
}

// Checks that the column's default or generation expression still fits it.
SqlStatus RebindColumnExpressions(Context& c, const TableDescriptor& table,
                                  const ColumnDescriptor& column) {
  const bool generated = !column.generated_sql.empty();
  const std::string& text = generated ? column.generated_sql : column.default_sql;
  if (text.empty()) return {};
  const RowExprUse use = generated ? RowExprUse::kGenerated : RowExprUse::kDefault;
  const auto bound = BindStored(c, text, {use, &table, column.name, column.type()});
  if (bound.sqlstate() != "42804") return bound.status();
  return {"42804", std::string(generated ? "generation expression" : "default") + " for column " +
                       Quoted(column.name) + " cannot be cast automatically to type " +
                       sql::TypeName(column.type())};
}

// Checks the constraints that involve the column: their types, and with `rewritten` their rows.
SqlStatus RecheckConstraints(Context& c, const TableDescriptor& table,
                             const ColumnDescriptor& column, bool rewritten) {
  for (const ConstraintDescriptor& constraint : table.constraints) {
    if (constraint.type == ConstraintType::kForeignKey) {
      if (std::ranges::count(constraint.columns, column.id) == 0) continue;
      SQL_RETURN_IF_ERROR(LockReferenced(c, constraint, LockKind::kAccessExclusive));
      SQL_RETURN_IF_ERROR(
          CheckForeignKeyTypes(table, constraint, *c.catalog().FindTable(constraint.ref_table)));
    } else if (ReadsColumn(constraint.check_sql, column.name)) {
      SQL_RETURN_IF_ERROR(
          BindStored(c, constraint.check_sql, {RowExprUse::kCheck, &table}).status());
    } else {
      continue;
    }
    if (rewritten && constraint.validated)
      SQL_RETURN_IF_ERROR(ValidateConstraint(c, table, constraint));
  }
  for (const catalog::InboundForeignKey& inbound : c.catalog().ForeignKeysTo(table.id)) {
    const ConstraintDescriptor& key = inbound.child->constraints[inbound.constraint];
    if (std::ranges::count(key.ref_columns, column.id) == 0) continue;
    SQL_RETURN_IF_ERROR(c.Lock(*inbound.child));
    SQL_RETURN_IF_ERROR(CheckForeignKeyTypes(*inbound.child, key, table));
    if (rewritten && key.validated) SQL_RETURN_IF_ERROR(ValidateConstraint(c, *inbound.child, key));
  }
  return {};
}

// Gives one column its new type. Returns the conversion of its values; null if they stay as stored.
SqlResult<sql::ExprPtr> RetypeColumn(Context& c, const TableDescriptor& original,
                                     TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(ColumnDescriptor * column, RequireColumn(table, command.name));
  auto resolved = ResolveColumnType(c, command.column);
  if (!resolved.ok()) return c.At(-1, resolved.status());
  const sql::Type& type = *resolved;
  SQL_RETURN_IF_ERROR(CheckColumnType(*table, column->name, type));
  if (column->identity != 0) SQL_RETURN_IF_ERROR(CheckIdentityType(type.oid));
  sql::ExprPtr conversion;
  if (table->has_storage()) {
    SQL_ASSIGN_OR_RETURN(conversion, BindConversion(c, original, command, type));
  }
  SQL_RETURN_IF_ERROR(CheckNotReadByOthers(c, *table, *column));
  const sql::Type before = column->type();
  SetColumnType(type, column);
  column->storage = 0;
  SQL_RETURN_IF_ERROR(RebindColumnExpressions(c, *table, *column));
  if (column->identity != 0) {
    SQL_RETURN_IF_ERROR(
        ChangeSequence(c, *c.catalog().FindSequence(column->sequence), {}, type.oid));
  }
  if (conversion != nullptr && IsWidening(before, type) &&
      IsPlainColumn(*conversion, original.ColumnPosition(column->id), before)) {
    conversion.reset();
  }
  return conversion;
}

// Returns the columns whose values it has converted.
SqlResult<std::set<ColumnId>> RetypeTable(
    Context& c, const TableDescriptor& original,
    const std::vector<const parser::AlterCommand*>& commands) {
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(original.id));
  std::set<ColumnId> retyped;
  NewValues conversions;
  for (const parser::AlterCommand* command : commands) {
    SQL_ASSIGN_OR_RETURN(sql::ExprPtr conversion, RetypeColumn(c, original, &table, *command));
    const ColumnId id = table.FindColumn(command->name)->id;
    if (!retyped.insert(id).second) {
      return SqlStatus("0A000", "cannot alter type of column " + Quoted(command->name) + " twice");
    }
    if (conversion != nullptr) conversions[id] = std::move(conversion);
  }
  if (table.has_primary_key()) SQL_RETURN_IF_ERROR(ResolveIndexTypes(c, table, &table.primary));
  for (IndexDescriptor& index : table.secondary)
    SQL_RETURN_IF_ERROR(ResolveIndexTypes(c, table, &index));
  if (!conversions.empty()) {
    // The commands before these only drop things, so the original rows still hold all values.
    SQL_RETURN_IF_ERROR(RewriteTable(c, original, &table, conversions));
    // Statistics hold values of the old types.
    SQL_RETURN_IF_ERROR(c.Translate(c.store().RemoveStatistics(table.id)));
  }
  SQL_RETURN_IF_ERROR(c.Put(&table));
  std::erase_if(retyped, [&conversions](ColumnId id) { return !conversions.contains(id); });
  return retyped;
}

}  // namespace

SqlStatus AlterColumnTypes(Context& c, const std::vector<TablePtr>& originals,
                           const std::vector<const parser::AlterCommand*>& commands) {
  std::vector<std::set<ColumnId>> converted;
  for (const TablePtr& original : originals) {
    SQL_ASSIGN_OR_RETURN(converted.emplace_back(), RetypeTable(c, *original, commands));
  }
  // Only now do the rows of all partitions have the types that a foreign key looks them up by.
  for (size_t i = 0; i < originals.size(); ++i) {
    const TablePtr table = c.catalog().FindTable(originals[i]->id);
    for (const parser::AlterCommand* command : commands) {
      const ColumnDescriptor& column = *table->FindColumn(command->name);
      SQL_RETURN_IF_ERROR(RecheckConstraints(c, *table, column, converted[i].contains(column.id)));
    }
  }
  return {};
}

}  // namespace borealis::ddl
