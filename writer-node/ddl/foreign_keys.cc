#include "writer-node/ddl/foreign_keys.h"

#include <algorithm>
#include <set>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/reference_key.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/rows.h"

namespace borealis::ddl {
namespace {

using catalog::ForeignKeyAction;

ForeignKeyAction ActionOf(parser::ForeignAction action) {
  switch (action) {
    case parser::ForeignAction::kNoAction:
      return ForeignKeyAction::kNoAction;
    case parser::ForeignAction::kRestrict:
      return ForeignKeyAction::kRestrict;
    case parser::ForeignAction::kCascade:
      return ForeignKeyAction::kCascade;
    case parser::ForeignAction::kSetNull:
      return ForeignKeyAction::kSetNull;
    case parser::ForeignAction::kSetDefault:
      return ForeignKeyAction::kSetDefault;
  }
  return ForeignKeyAction::kNoAction;
}

SqlResult<std::vector<ColumnId>> ForeignKeyColumns(const TableDescriptor& table,
                                                   const std::vector<std::string>& names) {
  std::vector<ColumnId> ids;
  for (const std::string& name : names) {
    const ColumnDescriptor* column = table.FindColumn(name);
    if (column == nullptr) {
      return SqlStatus("42703", "column " + Quoted(name) +
                                    " referenced in foreign key constraint does not exist");
    }
    ids.push_back(column->id);
  }
  return ids;
}

// Sets the referenced columns and the unique index over them.
SqlStatus FindReferencedKey(const TableDescriptor& parent, const std::vector<std::string>& names,
                            ConstraintDescriptor* key) {
  const std::string table = "referenced table " + Quoted(parent.name);
  if (names.empty()) {
    if (!parent.has_primary_key()) return {"42704", "there is no primary key for " + table};
    key->index = parent.primary.id;
    key->ref_columns = parent.ConstraintOf(key->index)->columns;
    return {};
  }
  SQL_ASSIGN_OR_RETURN(key->ref_columns, ForeignKeyColumns(parent, names));
  if (std::set(names.begin(), names.end()).size() < names.size()) {
    return {"42830", "foreign key referenced-columns list must not contain duplicates"};
  }
  bool deferrable = false;
  const auto serves = [&](const IndexDescriptor& index) {
    std::vector<ColumnId> columns;
    for (const IndexColumn& column : index.columns) columns.push_back(column.column);
    const bool matches = index.unique && index.predicate_sql.empty() &&
                         index.state == catalog::IndexState::kPublic &&
                         std::ranges::is_permutation(columns, key->ref_columns);
    deferrable |= matches && index.deferrable;
    if (matches && !index.deferrable) key->index = index.id;
    return static_cast<bool>(key->index);
  };
  if (serves(parent.primary) || std::ranges::any_of(parent.secondary, serves)) return {};
  if (deferrable) return {"55000", "cannot use a deferrable unique constraint for " + table};
  return {"42830", "there is no unique constraint matching given keys for " + table};
}

SqlStatus CheckPersistence(Persistence child, Persistence parent) {
  if (child == parent || (child == Persistence::kUnlogged && parent == Persistence::kPermanent)) {
    return {};
  }
  if (child == Persistence::kTemporary) {
    return {"42P16", "constraints on temporary tables may reference only temporary tables"};
  }
  if (child == Persistence::kUnlogged) {
    return {"42P16",
            "constraints on unlogged tables may reference only permanent or unlogged tables"};
  }
  return {"42P16", "constraints on permanent tables may reference only permanent tables"};
}

// Refuses actions that would write a generated column, or a column outside the key.
SqlStatus CheckActions(const TableDescriptor& table, const ConstraintDescriptor& key) {
  for (const ColumnId id : key.delete_set_columns) {
    if (std::ranges::find(key.columns, id) != key.columns.end()) continue;
    return {"42P10", "column " + Quoted(table.FindColumn(id)->name) +
                         " referenced in ON DELETE SET action must be part of foreign key"};
  }
  const auto sets = [](ForeignKeyAction action) {
    return action == ForeignKeyAction::kSetNull || action == ForeignKeyAction::kSetDefault;
  };
  const bool on_update = sets(key.on_update) || key.on_update == ForeignKeyAction::kCascade;
  for (const ColumnId id : key.columns) {
    if (table.FindColumn(id)->generated_sql.empty() || (!on_update && !sets(key.on_delete)))
      continue;
    return {"42601", std::string("invalid ") + (on_update ? "ON UPDATE" : "ON DELETE") +
                         " action for foreign key constraint containing generated column"};
  }
  return {};
}

// Returns the referenced table, which is `table` itself if the name leads there.
SqlResult<const TableDescriptor*> FindParent(Context& c, const TableDescriptor& table,
                                             const parser::RelationName& name) {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, c.SchemasFor(name, false));
  for (const std::string& schema : schemas) {
    if (schema == table.schema && name.name == table.name) return &table;
    if (c.catalog().RelationExists(schema, name.name)) break;
  }
  const auto can_be_referenced = [&c](const Relation& found) {
    if (found.kind() == ObjectKind::kTable) return c.RequireUserTable(*found.table);
    return SqlStatus("42809", "referenced relation " + Quoted(found.name()) + " is not a table");
  };
  SQL_ASSIGN_OR_RETURN(const Relation parent,
                       c.LockRelation(name, LockKind::kShareRowExclusive, can_be_referenced));
  return parent.table.get();
}

}  // namespace

SqlStatus CheckForeignKeyTypes(const TableDescriptor& table, const ConstraintDescriptor& key,
                               const TableDescriptor& parent) {
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const ColumnDescriptor& from = *table.FindColumn(key.columns[i]);
    const ColumnDescriptor& to = *parent.FindColumn(key.ref_columns[i]);
    if (catalog::CanReference(from.type(), to.type())) continue;
    return SqlStatus("42804",
                     "foreign key constraint " + Quoted(key.name) + " cannot be implemented")
        .WithDetail("Key columns " + Quoted(from.name) + " and " + Quoted(to.name) +
                    " are of incompatible types: " + sql::TypeName(from.type()) + " and " +
                    sql::TypeName(to.type()) + ".");
  }
  return {};
}

SqlStatus LockReferenced(Context& c, const ConstraintDescriptor& key, LockKind mode) {
  const TablePtr parent = c.catalog().FindTable(key.ref_table);
  if (parent == nullptr) return {};
  SQL_RETURN_IF_ERROR(c.Lock(*parent, mode));
  if (!parent->is_partitioned()) return {};
  for (const TablePtr& partition : catalog::DescendantsOf(c.catalog(), *parent)) {
    SQL_RETURN_IF_ERROR(c.Lock(*partition, mode));
  }
  return {};
}

SqlStatus AddForeignKey(Context& c, TableDescriptor* table, const ConstraintClause& clause,
                        bool is_new) {
  SQL_RETURN_IF_ERROR(c.CheckCancel());
  const parser::ConstraintDef& definition = *clause.definition;
  ConstraintDescriptor key;
  key.type = ConstraintType::kForeignKey;
  key.on_delete = ActionOf(definition.on_delete);
  key.on_update = ActionOf(definition.on_update);
  key.match_full = definition.match_full;
  key.deferrable = definition.deferrable;
  key.initially_deferred = definition.initially_deferred;
  key.validated = is_new || !definition.not_valid;
  const auto taken = [&](const std::string& name) {
    return table->FindConstraint(name) != nullptr;
  };
  key.name = definition.name.empty() ? ChooseName(table->name, clause.columns, "fkey", taken)
                                     : definition.name;
  SQL_RETURN_IF_ERROR(CheckConstraintNameIsFree(*table, key.name));
  SQL_ASSIGN_OR_RETURN(const TableDescriptor* parent, FindParent(c, *table, definition.references));
  SQL_RETURN_IF_ERROR(CheckPersistence(table->persistence, parent->persistence));
  key.ref_table = parent->id;
  SQL_ASSIGN_OR_RETURN(key.columns, ForeignKeyColumns(*table, clause.columns));
  SQL_ASSIGN_OR_RETURN(key.delete_set_columns,
                       ForeignKeyColumns(*table, definition.delete_set_columns));
  std::set<ColumnId> listed;
  std::erase_if(key.delete_set_columns,
                [&listed](ColumnId id) { return !listed.insert(id).second; });
  SQL_RETURN_IF_ERROR(CheckActions(*table, key));
  SQL_RETURN_IF_ERROR(FindReferencedKey(*parent, definition.ref_columns, &key));
  for (const ColumnId id : key.ref_columns) {
    if ((c.access().On(*parent, *parent->FindColumn(id)) & catalog::kReferencesPrivilege) == 0) {
      return catalog::PermissionDenied("table", parent->name);
    }
  }
  if (key.columns.size() != key.ref_columns.size()) {
    return {"42830", "number of referencing and referenced columns for foreign key disagree"};
  }
  SQL_RETURN_IF_ERROR(CheckForeignKeyTypes(*table, key, *parent));
  if (parent != table) {
    // A new version of the parent: a delete there that does not know of this key cannot commit.
    const ScopedLockMode mode(c, LockKind::kShareRowExclusive);
    SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c.Edit(parent->id));
    SQL_RETURN_IF_ERROR(c.Put(&touched));
    SQL_RETURN_IF_ERROR(TouchPartitions(c, parent->id));
  }
  if (!is_new && key.validated) SQL_RETURN_IF_ERROR(ValidateForeignKey(c, *table, key, *parent));
  table->constraints.push_back(std::move(key));
  return {};
}

}  // namespace borealis::ddl
