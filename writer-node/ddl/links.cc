// Makes and removes the link between an existing table and a parent.
#include <algorithm>
#include <set>

#include "common/sql/collation.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/partition_map.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/inheritance.h"

namespace borealis::ddl {
namespace {

SqlStatus CheckHasColumnOfParent(Context& c, const TableDescriptor& child,
                                 const ColumnDescriptor& column) {
  const std::string name = "column " + Quoted(column.name);
  const ColumnDescriptor* own = child.FindColumn(column.name);
  if (own == nullptr) return {"42804", "child table is missing " + name};
  SQL_RETURN_IF_ERROR(
      CheckSameColumnType(column, *own, name + " of child table " + Quoted(child.name)));
  if (column.not_null && !own->not_null) {
    return {"42804", name + " in child table must be marked NOT NULL"};
  }
  if (column.generated_sql.empty()) return {};
  if (own->generated_sql.empty()) {
    return {"42804", name + " in child table must be a generated column"};
  }
  SQL_ASSIGN_OR_RETURN(const bool same,
                       IsSameExpression(c, child, own->generated_sql, column.generated_sql));
  if (same) return {};
  return {"42804", name + " in child table has a conflicting generation expression"};
}

SqlStatus CheckHasCheckOfParent(Context& c, const TableDescriptor& child,
                                const ConstraintDescriptor& check) {
  const std::string name = "constraint " + Quoted(check.name);
  const ConstraintDescriptor* own = child.FindConstraint(check.name);
  if (own == nullptr || own->type != ConstraintType::kCheck) {
    return {"42804", "child table is missing " + name};
  }
  SQL_ASSIGN_OR_RETURN(const bool same,
                       IsSameExpression(c, child, own->check_sql, check.check_sql));
  if (!same) {
    return {"42804",
            "child table " + Quoted(child.name) + " has different definition for check " + name};
  }
  if (!own->no_inherit && (own->validated || !check.validated)) return {};
  return {"42P17", name + " conflicts with " + (own->no_inherit ? "non-inherited" : "NOT VALID") +
                       " constraint on child table " + Quoted(child.name)};
}

SqlStatus CheckMayChangeParents(const TableDescriptor& table) {
  if (table.is_partition()) return {"42809", "cannot change inheritance of a partition"};
  if (table.is_partitioned()) return {"42809", "cannot change inheritance of partitioned table"};
  return {};
}

}  // namespace

SqlStatus CheckSameColumnType(const ColumnDescriptor& a, const ColumnDescriptor& b,
                              const std::string& subject) {
  const sql::Type first = a.type(), second = b.type();
  if (first.oid != second.oid || first.typmod != second.typmod) {
    return SqlStatus("42804", subject + " has a type conflict")
        .WithDetail(sql::FormatType(first) + " versus " + sql::FormatType(second));
  }
  if (sql::CollationOid(first.collation.get()) == sql::CollationOid(second.collation.get())) {
    return {};
  }
  return {"42P21", subject + " has a collation conflict"};
}

SqlResult<bool> IsSameExpression(Context& c, const TableDescriptor& table, const std::string& a,
                                 const std::string& b) {
  if (a == b || a.empty() || b.empty()) return a == b;
  SQL_ASSIGN_OR_RETURN(const sql::ExprPtr first, BindStored(c, a, {RowExprUse::kIndex, &table}));
  SQL_ASSIGN_OR_RETURN(const sql::ExprPtr second, BindStored(c, b, {RowExprUse::kIndex, &table}));
  return sql::Equal(*first, *second);
}

SqlResult<TablePtr> LockRelative(Context& c, const parser::RelationName& name, LockKind mode) {
  const auto is_own_table = [&c](const Relation& found) {
    return found.kind() == ObjectKind::kTable ? c.RequireOwner(found)
                                              : WrongKind(found.name(), ObjectKind::kTable);
  };
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.LockRelation(name, mode, is_own_table));
  return relation.table;
}

SqlStatus LockDefaultPartition(Context& c, const TableDescriptor& parent) {
  const TablePtr fallback = c.catalog().PartitionsOf(parent)->default_partition();
  return fallback != nullptr ? c.Lock(*fallback, LockKind::kAccessExclusive) : SqlStatus();
}

SqlStatus CheckCanInherit(Context& c, const TableDescriptor& parent, const TableDescriptor& child) {
  const std::vector<TablePtr> below = catalog::DescendantsOf(c.catalog(), child);
  const auto is_parent = [&parent](const TablePtr& table) { return table->id == parent.id; };
  if (parent.id == child.id || std::ranges::any_of(below, is_parent)) {
    return SqlStatus("42P07", "circular inheritance not allowed")
        .WithDetail(Quoted(parent.name) + " is already a child of " + Quoted(child.name) + ".");
  }
  for (const catalog::TriggerDescriptor& trigger : child.triggers) {
    if ((trigger.type & catalog::kTriggerForEachRow) == 0 ||
        (trigger.old_table.empty() && trigger.new_table.empty())) {
      continue;
    }
    return SqlStatus("0A000",
                     "trigger " + Quoted(trigger.name) + " prevents table " + Quoted(child.name) +
                         " from becoming " +
                         (parent.is_partitioned() ? "a partition" : "an inheritance child"))
        .WithDetail("ROW triggers with transition tables are not supported on such tables.");
  }
  for (const ColumnDescriptor& column : catalog::VisibleColumns(parent)) {
    SQL_RETURN_IF_ERROR(CheckHasColumnOfParent(c, child, column));
  }
  for (const ConstraintDescriptor& check : parent.constraints) {
    if (catalog::FindInheritableCheck(parent, check.name) == nullptr) continue;
    SQL_RETURN_IF_ERROR(CheckHasCheckOfParent(c, child, check));
  }
  return {};
}

// Nothing that uses the parent goes wrong if it does not see a child come or go. Only the first
// child concerns its writers, who may start from their local snapshots while it has none.
SqlStatus SetChild(Context& c, TableId parent, TableId child, bool present) {
  const bool is_first = !c.catalog().FindTable(parent)->heads_family();
  const ScopedLockMode mode(
      c, is_first ? LockKind::kShareRowExclusive : LockKind::kShareUpdateExclusive);
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(parent));
  std::erase_if(table.children,
                [&](TableId id) { return id == child || c.catalog().FindTable(id) == nullptr; });
  if (present) table.children.push_back(child);
  return c.Put(&table);
}

SqlStatus RemoveFromParents(Context& c, const std::vector<Object>& dropped) {
  std::set<TableId> gone, parents;
  for (const Object& object : dropped) {
    if (object.kind != Object::Kind::kRelation) continue;
    const TablePtr table = c.catalog().FindTableByOid(object.oid);
    gone.insert(table->id);
    parents.insert(table->parents.begin(), table->parents.end());
  }
  for (const TableId id : parents) {
    if (gone.contains(id)) continue;
    const bool partitioned = c.catalog().FindTable(id)->is_partitioned();
    const ScopedLockMode mode(
        c, partitioned ? LockKind::kAccessExclusive : LockKind::kShareUpdateExclusive);
    SQL_ASSIGN_OR_RETURN(TableDescriptor parent, c.Edit(id));
    std::erase_if(parent.children, [&gone](TableId child) { return gone.contains(child); });
    SQL_RETURN_IF_ERROR(c.Put(&parent));
  }
  return {};
}

void ForgetParent(const Context& c, TableId parent, TableDescriptor* child) {
  std::erase(child->parents, parent);
  child->bound.reset();
  child->primary.parent = 0;
  for (IndexDescriptor& index : child->secondary) index.parent = 0;
  for (ColumnDescriptor& column : child->columns) {
    column.local |= catalog::InheritCount(c.catalog(), *child, column) == 0;
  }
  for (ConstraintDescriptor& constraint : child->constraints) {
    constraint.parent = 0;
    constraint.local |= catalog::InheritCount(c.catalog(), *child, constraint) == 0;
  }
}

SqlStatus TouchPartitions(Context& c, TableId id) {
  const TablePtr table = c.catalog().FindTable(id);
  if (table == nullptr || !table->is_partitioned()) return {};
  for (const TablePtr& partition : catalog::DescendantsOf(c.catalog(), *table)) {
    SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c.Edit(partition->id));
    SQL_RETURN_IF_ERROR(c.Put(&touched));
  }
  return {};
}

SqlStatus AddParent(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_RETURN_IF_ERROR(CheckMayChangeParents(*table));
  SQL_ASSIGN_OR_RETURN(const TablePtr parent,
                       LockRelative(c, command.other, LockKind::kShareUpdateExclusive));
  SQL_RETURN_IF_ERROR(CheckParentKind(*parent, *table, /*partition=*/false));
  if (std::ranges::count(table->parents, parent->id) > 0) {
    return {"42P07",
            "relation " + Quoted(parent->name) + " would be inherited from more than once"};
  }
  SQL_RETURN_IF_ERROR(CheckCanInherit(c, *parent, *table));
  table->parents.push_back(parent->id);
  return SetChild(c, parent->id, table->id, /*present=*/true);
}

SqlStatus RemoveParent(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  if (table->is_partition()) return CheckMayChangeParents(*table);
  SQL_ASSIGN_OR_RETURN(const Relation parent,
                       c.LockRelation(command.other, LockKind::kAccessShare));
  if (parent.kind() != ObjectKind::kTable ||
      std::ranges::count(table->parents, parent.table->id) == 0) {
    return {"42P01", "relation " + Quoted(parent.name()) + " is not a parent of relation " +
                         Quoted(table->name)};
  }
  ForgetParent(c, parent.table->id, table);
  return SetChild(c, parent.table->id, table->id, /*present=*/false);
}

}  // namespace borealis::ddl
