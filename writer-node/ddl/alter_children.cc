// Decides what ALTER TABLE may do to one table of a family, and carries it to those below.
#include <algorithm>
#include <set>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/partitions.h"

namespace borealis::ddl {
namespace {

using parser::AlterAction;
using parser::AlterCommand;

bool HasChildren(const Context& c, const TableDescriptor& table) {
  return !catalog::ChildrenOf(c.catalog(), table).empty();
}

SqlStatus OnlyOnPartitioned(const std::string& what) {
  return SqlStatus("42P16", "cannot " + what + " only the partitioned table when partitions exist")
      .WithHint("Do not specify the ONLY keyword.");
}

SqlStatus CheckNotInPartitionKey(const TableDescriptor& table, const std::string& name,
                                 const std::string& verb) {
  if (!IsInPartitionKey(table, *table.FindColumn(name))) return {};
  return {"42P16", "cannot " + verb + " column " + Quoted(name) +
                       " because it is part of the partition key of relation " +
                       Quoted(table.name)};
}

// Returns the tables below, in all of which the column or check comes only from `table`.
template <typename Has>
SqlResult<std::vector<TablePtr>> SoleHeirs(const Context& c, const TableDescriptor& table,
                                           const Has& has, const std::string& error) {
  std::vector<TablePtr> below = catalog::DescendantsOf(c.catalog(), table);
  std::set<TableId> family{table.id};
  for (const TablePtr& each : below) family.insert(each->id);
  for (const TablePtr& each : below) {
    SQL_RETURN_IF_ERROR(c.RequireOwner({each, {}, nullptr}));
    for (const TableId id : each->parents) {
      if (!family.contains(id) && has(*c.catalog().FindTable(id))) return SqlStatus("42P16", error);
    }
  }
  return below;
}

SqlStatus CheckRetypeKeepsFamily(const Context& c, const TableDescriptor& table,
                                 const AlterCommand& command) {
  const std::string name = "inherited column " + Quoted(command.name);
  SQL_RETURN_IF_ERROR(CheckNotInPartitionKey(table, command.name, "alter"));
  if (command.only && HasChildren(c, table)) {
    return {"42P16", "type of " + name + " must be changed in child tables too"};
  }
  const auto has = [&](const TableDescriptor& t) { return t.FindColumn(command.name) != nullptr; };
  SQL_ASSIGN_OR_RETURN(const auto below, SoleHeirs(c, table, has, "cannot alter " + name));
  for (const TablePtr& each : below) {
    SQL_RETURN_IF_ERROR(CheckNotInPartitionKey(*each, command.name, "alter"));
  }
  return {};
}

SqlStatus CheckColumnCommand(const Context& c, const TableDescriptor& table,
                             const ColumnDescriptor& column, const AlterCommand& command) {
  const AlterAction action = command.action;
  const std::string name = "column " + Quoted(column.name);
  const bool inherited = catalog::InheritCount(c.catalog(), table, column) > 0;
  const bool leaves_children = command.only && HasChildren(c, table);
  if (action == AlterAction::kDropColumn) {
    if (inherited) return {"42P16", "cannot drop inherited " + name};
    SQL_RETURN_IF_ERROR(CheckNotInPartitionKey(table, column.name, "drop"));
    if (leaves_children && table.is_partitioned()) return OnlyOnPartitioned("drop column from");
  } else if (action == AlterAction::kAlterType) {
    if (inherited) return {"42P16", "cannot alter inherited " + name};
    return CheckRetypeKeepsFamily(c, table, command);
  } else if (action == AlterAction::kDropNotNull) {
    if (leaves_children && table.is_partitioned())
      return OnlyOnPartitioned("remove constraint from");
    if (table.is_partition() &&
        c.catalog().FindTable(table.parents[0])->FindColumn(column.name)->not_null) {
      return {"42P16", name + " is marked NOT NULL in parent table"};
    }
  } else if (action == AlterAction::kDropExpression) {
    if (leaves_children) {
      return {"0A000", "ALTER TABLE / DROP EXPRESSION must be applied to child tables too"};
    }
    if (inherited) return {"42P16", "cannot drop generation expression from inherited column"};
  }
  return {};
}

SqlStatus CheckConstraintCommand(const Context& c, const TableDescriptor& table,
                                 const ConstraintDescriptor& constraint,
                                 const AlterCommand& command) {
  const std::string name = "constraint " + Quoted(constraint.name);
  const bool leaves_children = command.only && HasChildren(c, table) &&
                               catalog::FindInheritableCheck(table, constraint.name) != nullptr;
  if (command.action == AlterAction::kDropConstraint) {
    if (catalog::InheritCount(c.catalog(), table, constraint) > 0) {
      return {"42P16", "cannot drop inherited " + name + " of relation " + Quoted(table.name)};
    }
    if (constraint.owns_index() && table.FindIndex(constraint.index)->parent != 0) {
      return {"2BP01", "cannot drop " + name + " because a partitioned index requires it"};
    }
    if (leaves_children && table.is_partitioned())
      return OnlyOnPartitioned("remove constraint from");
  } else if (command.action == AlterAction::kAlterConstraint && constraint.parent != 0) {
    return SqlStatus("55000", "cannot alter " + name + " on relation " + Quoted(table.name))
        .WithHint("You may alter the constraint it derives from, instead.");
  } else if (command.action == AlterAction::kValidateConstraint) {
    if (leaves_children && !constraint.validated) {
      return {"42P16", "constraint must be validated on child tables too"};
    }
  }
  return {};
}

SqlStatus CheckAddColumn(const Context& c, const TableDescriptor& table,
                         const AlterCommand& command) {
  if (table.is_partition()) return {"42809", "cannot add column to a partition"};
  if (!HasChildren(c, table) || table.FindColumn(command.column.name) != nullptr) return {};
  if (command.only) return {"42P16", "column must be added to child tables too"};
  if (std::ranges::count(command.column.constraints, parser::ConstraintKind::kIdentity,
                         &parser::ConstraintDef::kind) > 0) {
    return {"42P16", "cannot recursively add identity column to table that has child tables"};
  }
  return {};
}

// Sets the state of the copies of the row triggers that the command names.
SqlStatus SetTriggerStateBelow(Context& c, const TableDescriptor& table,
                               const AlterCommand& command) {
  std::set<Oid> changed;
  for (const catalog::TriggerDescriptor& trigger : table.triggers) {
    if (command.name.empty() || trigger.name == command.name) changed.insert(trigger.oid);
  }
  for (const TablePtr& each : catalog::DescendantsOf(c.catalog(), table)) {
    TableDescriptor partition = *each;
    for (catalog::TriggerDescriptor& trigger : partition.triggers) {
      if (!changed.contains(trigger.parent)) continue;
      trigger.enabled = static_cast<char>(command.number);
      changed.insert(trigger.oid);
    }
    if (partition != *each) SQL_RETURN_IF_ERROR(c.Put(&partition));
  }
  return {};
}

// With ONLY, what the children have had from the parent becomes their own.
SqlStatus LeaveToChildren(Context& c, const TableDescriptor& table, const AlterCommand& command) {
  for (const TablePtr& each : catalog::ChildrenOf(c.catalog(), table)) {
    SQL_ASSIGN_OR_RETURN(TableDescriptor child, c.Edit(each->id));
    if (command.action == AlterAction::kDropColumn) {
      SQL_ASSIGN_OR_RETURN(ColumnDescriptor* const column, RequireColumn(&child, command.name));
      column->local = true;
    } else {
      SQL_ASSIGN_OR_RETURN(ConstraintDescriptor* const check,
                           RequireConstraint(&child, command.name));
      check->local = true;
    }
    SQL_RETURN_IF_ERROR(c.Put(&child));
  }
  return {};
}

}  // namespace

SqlStatus CheckAlterKeepsFamily(const Context& c, const TableDescriptor& table,
                                const AlterCommand& command) {
  if (table.parents.empty() && !table.heads_family()) return {};
  if (command.action == AlterAction::kAddColumn) return CheckAddColumn(c, table, command);
  if (command.action == AlterAction::kAddConstraint && table.is_partitioned()) {
    if (!command.constraint.using_index.empty()) {
      return {"0A000",
              "ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables"};
    }
    if (command.only && command.constraint.kind == parser::ConstraintKind::kForeignKey) {
      return {"42809",
              "cannot use ONLY for foreign key on partitioned table " + Quoted(table.name)};
    }
  }
  // The name is that of a column or of a constraint, and each check knows its own commands.
  if (const ColumnDescriptor* column = table.FindColumn(command.name)) {
    SQL_RETURN_IF_ERROR(CheckColumnCommand(c, table, *column, command));
  }
  const ConstraintDescriptor* constraint = table.FindConstraint(command.name);
  return constraint == nullptr ? SqlStatus()
                               : CheckConstraintCommand(c, table, *constraint, command);
}

SqlStatus KeepToParent(const Context& c, const TableDescriptor& before, TableDescriptor* table) {
  const std::vector<TablePtr> children = catalog::ChildrenOf(c.catalog(), *table);
  if (children.empty()) return {};
  SqlStatus lacking("42P16", "constraint must be added to child tables too");
  for (const ConstraintDescriptor& check : table->constraints) {
    const bool added = before.FindConstraint(check.name) == nullptr;
    if (added && catalog::FindInheritableCheck(*table, check.name) != nullptr) return lacking;
  }
  if (!table->is_partitioned()) return {};
  for (const ColumnDescriptor& column : catalog::VisibleColumns(*table)) {
    const auto nullable = [&column](const TablePtr& partition) {
      return !partition->FindColumn(column.name)->not_null;
    };
    if (column.not_null && std::ranges::any_of(children, nullable)) return lacking;
  }
  for (const IndexDescriptor* index : catalog::VisibleIndexes(*table)) {
    if (index->oid == 0) MutableIndex(table, index->id)->state = catalog::IndexState::kWriteOnly;
  }
  return {};
}

SqlStatus AlterChildren(Context& c, const TableDescriptor& before, const AlterCommand& command,
                        AlterFunction* run) {
  using enum AlterAction;
  const AlterAction action = command.action;
  if (before.children.empty()) return {};
  if (action == kAlterConstraint) return PassOnForeignKeys(c, before.id);
  if (command.only) return {};
  if (action == kTriggerState) return SetTriggerStateBelow(c, before, command);
  if (action == kAddColumn && before.FindColumn(command.column.name) != nullptr) return {};
  if (action == kAddConstraint && command.constraint.kind == parser::ConstraintKind::kUnique) {
    const ScopedLockMode as_create_index(c, LockKind::kShareRowExclusive);
    return before.is_partitioned() ? PassOnToChildren(c, before) : SqlStatus();
  }
  if (action == kAddColumn || action == kAddConstraint || action == kValidateConstraint) {
    return PassOnToChildren(c, before);
  }
  if (action != kSetDefault && action != kDropDefault && action != kSetNotNull &&
      action != kDropNotNull && action != kDropExpression && action != kSetStatistics &&
      action != kSetStorage) {
    return {};
  }
  for (const TablePtr& each : catalog::DescendantsOf(c.catalog(), before)) {
    SQL_RETURN_IF_ERROR(c.RequireOwner({each, {}, nullptr}));
    SQL_ASSIGN_OR_RETURN(TableDescriptor child, c.Edit(each->id));
    SQL_RETURN_IF_ERROR(run(c, &child, command));
    SQL_RETURN_IF_ERROR(c.Put(&child));
  }
  return {};
}

SqlResult<std::vector<Object>> InheritedPartsToDrop(Context& c, const TableDescriptor& table,
                                                    const AlterCommand& command) {
  const bool column = command.action == AlterAction::kDropColumn;
  // Returns whether the table has the part as its own; none if it does not have it.
  const auto is_local = [&](const TableDescriptor& t) -> std::optional<bool> {
    if (const auto* found = column ? t.FindColumn(command.name) : nullptr) return found->local;
    const auto* check = column ? nullptr : catalog::FindInheritableCheck(t, command.name);
    return check == nullptr ? std::nullopt : std::optional(check->local);
  };
  std::vector<Object> parts;
  if (!is_local(table).has_value()) return parts;
  if (command.only) {
    SQL_RETURN_IF_ERROR(LeaveToChildren(c, table, command));
    return parts;
  }
  // A table loses the part once all parents that have it lose it.
  std::set<TableId> losing{table.id};
  const auto keeps = [&](TableId id) {
    return !losing.contains(id) && is_local(*c.catalog().FindTable(id)).has_value();
  };
  const std::vector<TablePtr> below = catalog::DescendantsOf(c.catalog(), table);
  for (size_t known = 0; std::exchange(known, losing.size()) != losing.size();) {
    for (const TablePtr& each : below) {
      if (is_local(*each).value_or(true) || std::ranges::any_of(each->parents, keeps) ||
          !losing.insert(each->id).second) {
        continue;
      }
      SQL_RETURN_IF_ERROR(c.RequireOwner({each, {}, nullptr}));
      if (column) SQL_RETURN_IF_ERROR(CheckNotInPartitionKey(*each, command.name, "drop"));
      parts.push_back(column ? Object{Object::Kind::kColumn, each->oid,
                                      each->FindColumn(command.name)->id.value()}
                             : Object{Object::Kind::kConstraint, each->oid,
                                      each->FindConstraint(command.name)->oid});
    }
  }
  return parts;
}

SqlResult<std::vector<TablePtr>> TablesToRenameIn(const Context& c, const TableDescriptor& table,
                                                  const parser::RenameStmt& statement) {
  const bool column = statement.what == parser::RenameKind::kColumn;
  const auto has = [&](const TableDescriptor& t) {
    return column ? t.FindColumn(statement.old_name) != nullptr
                  : catalog::FindInheritableCheck(t, statement.old_name) != nullptr;
  };
  if (!has(table)) return std::vector<TablePtr>();
  const std::string name =
      (column ? "inherited column " : "inherited constraint ") + Quoted(statement.old_name);
  if (statement.table.only && HasChildren(c, table)) {
    return SqlStatus("42P16", name + " must be renamed in child tables too");
  }
  for (const TableId id : table.parents) {
    if (has(*c.catalog().FindTable(id))) return SqlStatus("42P16", "cannot rename " + name);
  }
  return SoleHeirs(c, table, has, "cannot rename " + name);
}

}  // namespace borealis::ddl
