// Runs ATTACH PARTITION and DETACH PARTITION.
//
// ATTACH holds only SHARE UPDATE EXCLUSIVE on the parent, so its writers do not notice it. That is
// safe because it stores a new version of every partition whose bounds or parent change, and
// whoever writes a row certifies the definition of the partition that gets it.
//
// DETACH CONCURRENTLY first holds no more than that on the partition either. A transaction that
// still takes it for a partition writes only rows within the former bounds, as it could have just
// before. What it must not do is reference a row there, so each referencing table gets a new
// version under a lock that concerns its writers.
#include <algorithm>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/partition_map.h"
#include "writer-node/catalog/partition_text.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/steps.h"
#include "writer-node/parser/parser.h"

namespace borealis::ddl {
namespace {

SqlStatus RequirePartitioned(const TableDescriptor& table) {
  if (table.is_partitioned()) return {};
  return {"42P17", "table " + Quoted(table.name) + " is not partitioned"};
}

SqlStatus RequireNoDefaultPartition(const Context& c, const TableDescriptor& table) {
  SQL_RETURN_IF_ERROR(RequirePartitioned(table));
  if (c.catalog().PartitionsOf(table)->default_partition() == nullptr) return {};
  return {"55000", "cannot detach partitions concurrently when a default partition exists"};
}

SqlStatus CheckCanAttach(Context& c, const TableDescriptor& parent, const TableDescriptor& table) {
  if (table.is_partition()) return {"42809", Quoted(table.name) + " is already a partition"};
  if (!table.parents.empty()) return {"42809", "cannot attach inheritance child as partition"};
  if (!table.is_partitioned() && !catalog::ChildrenOf(c.catalog(), table).empty()) {
    return {"42809", "cannot attach inheritance parent as partition"};
  }
  SQL_RETURN_IF_ERROR(CheckParentKind(parent, table, /*partition=*/true));
  for (const ColumnDescriptor& column : catalog::VisibleColumns(table)) {
    if (parent.FindColumn(column.name) != nullptr) continue;
    return SqlStatus("42804", "table " + Quoted(table.name) + " contains column " +
                                  Quoted(column.name) + " not found in parent " +
                                  Quoted(parent.name))
        .WithDetail("The new partition may contain only the columns present in parent.");
  }
  SQL_RETURN_IF_ERROR(CheckCanInherit(c, parent, table));
  std::vector<TablePtr> above = catalog::PartitionAncestorsOf(c.catalog(), parent);
  above.push_back(c.catalog().FindTable(parent.id));
  for (const ColumnDescriptor& column : catalog::VisibleColumns(table)) {
    const auto routes_by_it = [&column](const TablePtr& each) {
      return IsInPartitionKey(*each, *each->FindColumn(column.name));
    };
    if (column.generated_sql.empty() || std::ranges::none_of(above, routes_by_it)) continue;
    return {"42P17", "cannot use generated column " + Quoted(column.name) + " in partition key"};
  }
  const std::vector<TablePtr> below = catalog::DescendantsOf(c.catalog(), table);
  for (const ConstraintDescriptor& key : parent.constraints) {
    const auto is_referenced = [&key](const TablePtr& each) { return each->id == key.ref_table; };
    if (key.ref_table != table.id && std::ranges::none_of(below, is_referenced)) continue;
    return {"0A000", "cannot attach table " + Quoted(table.name) +
                         " as a partition because it is referenced by foreign key " +
                         Quoted(key.name)};
  }
  return {};
}

SqlStatus AttachTable(Context& c, const TableDescriptor& parent, TableId id,
                      catalog::PartitionBound bound) {
  const ScopedLockMode mode(c, wire::LockKind::kAccessExclusive);
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(id));
  SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(table, "ALTER TABLE"));
  SQL_RETURN_IF_ERROR(CheckCanAttach(c, parent, table));
  const TableDescriptor before = table;
  table.parents = {parent.id};
  table.bound = std::move(bound);
  for (ColumnDescriptor& column : table.columns) column.local = column.hidden;
  for (ConstraintDescriptor& check : table.constraints) {
    if (catalog::InheritCount(c.catalog(), table, check) > 0) check.local = false;
  }
  SQL_RETURN_IF_ERROR(AdoptPartition(c, parent, &table, /*is_new=*/false));
  SQL_RETURN_IF_ERROR(c.Put(&table));
  return PassOnToChildren(c, before);
}

// Returns the tables with a foreign key to a partitioned table that the partition belongs to.
std::vector<TablePtr> TablesThatReferenceRowsOf(const Context& c,
                                                const TableDescriptor& partition) {
  std::vector<TablePtr> tables;
  for (const auto& [child, position] : catalog::ForeignKeysToRowsOf(c.catalog(), partition)) {
    if (child->constraints[position].ref_table != partition.id) tables.push_back(child);
  }
  return tables;
}

// Gives detached tables new versions, which ends the transactions whose old snapshots would still
// lead rows there. The statement has committed a step, so it takes locks without running again.
SqlStatus EndWritersByFormerParent(Context& c, const std::vector<TablePtr>& tables) {
  for (const TablePtr& table : tables) {
    SQL_RETURN_IF_ERROR(c.Translate(c.txn()->LockTable(table->id, LockKind::kAccessExclusive)));
  }
  SQL_RETURN_IF_ERROR(
      RunStepUnderLocks(c, LockKind::kAccessExclusive, [&](Context& step) -> SqlStatus {
        for (const TablePtr& table : tables) {
          if (step.catalog().FindTable(table->id) == nullptr) continue;
          SQL_ASSIGN_OR_RETURN(TableDescriptor touched, step.Edit(table->id));
          SQL_RETURN_IF_ERROR(step.Put(&touched));
        }
        return {};
      }));
  ReleaseLocksForSteps(c);
  return {};
}

// Fails if a row references one that leaves the partitioned table with this partition.
SqlStatus CheckNotReferenced(Context& c, const TableDescriptor& partition) {
  const ScopedLockMode mode(c, wire::LockKind::kShareRowExclusive);
  for (const auto& [child, position] : catalog::ForeignKeysToRowsOf(c.catalog(), partition)) {
    const ConstraintDescriptor& key = child->constraints[position];
    if (key.ref_table == partition.id || child->is_partitioned()) continue;
    SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c.Edit(child->id));
    SQL_RETURN_IF_ERROR(c.Put(&touched));
    SQL_RETURN_IF_ERROR(ValidateNoReferenceTo(c, *child, key, partition));
  }
  return {};
}

// Returns the foreign keys that a partition has from its parent.
std::vector<ConstraintDescriptor> InheritedForeignKeys(const TableDescriptor& partition) {
  std::vector<ConstraintDescriptor> keys = partition.constraints;
  std::erase_if(keys, [](const ConstraintDescriptor& key) {
    return key.type != ConstraintType::kForeignKey || key.parent == 0;
  });
  return keys;
}

// To the referenced tables, each key that becomes the partition's own is a new one: a delete that
// still checks only the parent's would leave orphans. So none may be under way, nor commit later.
SqlStatus TouchReferencedTables(Context& c, const TableDescriptor& partition) {
  const ScopedLockMode mode(c, LockKind::kShareRowExclusive);
  for (const ConstraintDescriptor& key : InheritedForeignKeys(partition)) {
    SQL_RETURN_IF_ERROR(LockReferenced(c, key, c.lock_mode()));
    const TablePtr referenced = c.catalog().FindTable(key.ref_table);
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*referenced, "ALTER TABLE"));
    SQL_RETURN_IF_ERROR(TouchPartitions(c, referenced->id));
    if (referenced->id == partition.parents[0]) continue;  // The caller stores that one.
    SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c.Edit(referenced->id));
    SQL_RETURN_IF_ERROR(c.Put(&touched));
  }
  return {};
}

// Adds the check constraint that lets PostgreSQL attach the table again without a scan.
SqlStatus AddBoundAsCheck(Context& c, const std::string& condition, TableDescriptor* table) {
  parser::ConstraintDef definition;
  definition.kind = parser::ConstraintKind::kCheck;
  SQL_ASSIGN_OR_RETURN(definition.expr, parser::ParseExpression(condition));
  return AddConstraints(c, table, {{&definition, {}}}, /*is_new=*/true);
}

SqlStatus DetachTable(Context& c, const TableDescriptor& parent, TableId id, bool keeps_bound) {
  SQL_RETURN_IF_ERROR(TouchPartitions(c, id));
  SQL_RETURN_IF_ERROR(CheckNotReferenced(c, *c.catalog().FindTable(id)));
  SQL_RETURN_IF_ERROR(TouchReferencedTables(c, *c.catalog().FindTable(id)));
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(id));
  SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(table, "ALTER TABLE"));
  const std::string condition = keeps_bound && table.bound->modulus == 0
                                    ? catalog::PartitionConstraintSql(c.catalog(), table)
                                    : "";
  const TableDescriptor before = table;
  ForgetParent(c, parent.id, &table);
  if (!condition.empty()) SQL_RETURN_IF_ERROR(AddBoundAsCheck(c, condition, &table));
  SQL_RETURN_IF_ERROR(c.Put(&table));
  SQL_RETURN_IF_ERROR(PassOnToChildren(c, before));
  std::vector<Object> copies;
  for (const catalog::TriggerDescriptor& trigger : table.triggers) {
    if (trigger.parent != 0) copies.push_back({Object::Kind::kTrigger, table.oid, trigger.oid});
  }
  return DropObjects(c, copies, /*cascade=*/false);
}

SqlResult<TablePtr> LockOwnPartition(Context& c, const TableDescriptor& parent,
                                     const parser::RelationName& name) {
  SQL_RETURN_IF_ERROR(RequirePartitioned(parent));
  const auto is_partition = [&parent](const Relation& found) -> SqlStatus {
    if (found.kind() == ObjectKind::kTable && found.table->parents == std::vector{parent.id}) {
      return {};
    }
    return {"42P01", "relation " + Quoted(found.name()) + " is not a partition of relation " +
                         Quoted(parent.name)};
  };
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.LockRelation(name, c.lock_mode(), is_partition));
  return relation.table;
}

// Marks a partitioned index valid once all partitions have a valid one, and so on upwards.
SqlStatus ValidatePartitionedIndex(Context& c, Oid oid) {
  while (const std::optional<catalog::IndexRef> index = c.catalog().FindIndexByOid(oid)) {
    for (const TablePtr& partition : catalog::ChildrenOf(c.catalog(), *index->table)) {
      const IndexDescriptor* attached = catalog::AttachedIndex(*partition, oid);
      if (attached == nullptr || attached->state != catalog::IndexState::kPublic) return {};
    }
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(index->table->id));
    MutableIndex(&table, index->index)->state = catalog::IndexState::kPublic;
    SQL_RETURN_IF_ERROR(c.Put(&table));
    oid = table.FindIndex(index->index)->parent;
    if (oid == 0) break;
  }
  return {};
}

}  // namespace

SqlStatus LockReferencingTables(Context& c, const TableDescriptor& partition) {
  for (const TablePtr& table : TablesThatReferenceRowsOf(c, partition)) {
    SQL_RETURN_IF_ERROR(c.Lock(*table, LockKind::kShareRowExclusive));
  }
  return {};
}

SqlStatus AttachPartition(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_RETURN_IF_ERROR(RequirePartitioned(*table));
  SQL_RETURN_IF_ERROR(LockDefaultPartition(c, *table));
  SQL_ASSIGN_OR_RETURN(const TablePtr partition,
                       LockRelative(c, command.other, LockKind::kAccessExclusive));
  auto bound = DefineBound(c, *table, partition->name, command.bound);
  // Of the two faults, PostgreSQL reports this one.
  if (bound.sqlstate() == "42P17") SQL_RETURN_IF_ERROR(CheckCanAttach(c, *table, *partition));
  SQL_RETURN_IF_ERROR(bound.status());
  SQL_RETURN_IF_ERROR(AttachTable(c, *table, partition->id, std::move(bound).value()));
  SQL_RETURN_IF_ERROR(SetChild(c, table->id, partition->id, /*present=*/true));
  {
    const ScopedLockMode mode(c, wire::LockKind::kAccessExclusive);
    SQL_RETURN_IF_ERROR(ValidateBounds(c, partition->id, /*is_new=*/false));
    c.set_lock_mode(wire::LockKind::kShareRowExclusive);
    SQL_RETURN_IF_ERROR(PassOnForeignKeys(c, table->id));
  }
  SQL_RETURN_IF_ERROR(LockReferencingTables(c, *c.catalog().FindTable(partition->id)));
  SQL_ASSIGN_OR_RETURN(*table, c.Edit(table->id));
  return {};
}

SqlStatus DetachPartition(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_RETURN_IF_ERROR(RequirePartitioned(*table));
  SQL_RETURN_IF_ERROR(command.concurrently ? RequireNoDefaultPartition(c, *table)
                                           : LockDefaultPartition(c, *table));
  SQL_ASSIGN_OR_RETURN(const TablePtr partition, LockOwnPartition(c, *table, command.other));
  SQL_RETURN_IF_ERROR(DetachTable(c, *table, partition->id, command.concurrently));
  std::erase(table->children, partition->id);
  return {};
}

SqlStatus DetachConcurrently(Context& c, const parser::AlterTableStmt& statement,
                             const AlterRelationFunction& detach) {
  SQL_RETURN_IF_ERROR(c.host().RequireOwnTransaction("ALTER TABLE ... DETACH CONCURRENTLY"));
  SQL_ASSIGN_OR_RETURN(const Relation parent, c.OpenRelation(statement.table, statement.if_exists));
  if (!parent) return {};
  if (!c.txn()->waits() || parent.kind() != ObjectKind::kTable) return detach(c, parent);
  SQL_RETURN_IF_ERROR(RequireNoDefaultPartition(c, *parent.table));
  SQL_ASSIGN_OR_RETURN(const TablePtr partition,
                       LockOwnPartition(c, *parent.table, statement.commands[0].other));
  std::vector<TablePtr> leaving = catalog::DescendantsOf(c.catalog(), *partition);
  leaving.insert(leaving.begin(), partition);
  for (const TablePtr& table : leaving) SQL_RETURN_IF_ERROR(c.Lock(*table));
  SQL_RETURN_IF_ERROR(LockReferencingTables(c, *partition));
  for (const ConstraintDescriptor& key : InheritedForeignKeys(*partition)) {
    SQL_RETURN_IF_ERROR(LockReferenced(c, key, LockKind::kShareRowExclusive));
  }
  SQL_RETURN_IF_ERROR(RunStepUnderLocks(c, c.lock_mode(), [&](Context& step) -> SqlStatus {
    // The rows satisfy the bounds, and the locks on the referencing tables are certified.
    step.set_certifies_scans(false);
    SQL_ASSIGN_OR_RETURN(const Relation now, step.OpenRelation(statement.table, false));
    return detach(step, now);
  }));
  ReleaseLocksForSteps(c);
  SQL_RETURN_IF_ERROR(
      c.Translate(c.txn()->WaitForLockers(parent.table->id, LockKind::kAccessExclusive)));
  return EndWritersByFormerParent(c, leaving);
}

// DETACH CONCURRENTLY removes the link in its first step, so it never leaves anything to finalize.
SqlStatus FinalizeDetach(Context& c, TableDescriptor* table, const parser::AlterCommand& command) {
  SQL_ASSIGN_OR_RETURN(const TablePtr partition, LockOwnPartition(c, *table, command.other));
  return SqlStatus("55000", "cannot complete detaching partition " + Quoted(partition->name))
      .WithDetail("There's no pending concurrent detach.");
}

SqlStatus AttachIndex(Context& c, const Relation& parent, const parser::RelationName& name) {
  if (!parent.table->is_partitioned()) {
    return {"42P17", Quoted(parent.name()) + " is not a partitioned index"};
  }
  SQL_ASSIGN_OR_RETURN(const Relation child, c.LockRelation(name, LockKind::kAccessShare));
  if (!child.index) return {"42P17", Quoted(child.name()) + " is not an index"};
  const IndexDescriptor& of_parent = *parent.table->FindIndex(parent.index);
  const IndexDescriptor& index = *child.table->FindIndex(child.index);
  if (index.parent == of_parent.oid) return ValidatePartitionedIndex(c, of_parent.oid);

  const auto refuse = [&](std::string_view sqlstate, std::string detail) {
    return SqlStatus(sqlstate, "cannot attach index " + Quoted(index.name) +
                                   " as a partition of index " + Quoted(of_parent.name))
        .WithDetail(std::move(detail));
  };
  if (catalog::AttachedIndex(*child.table, of_parent.oid) != nullptr) {
    return refuse("55000", "Another index is already attached for partition " +
                               Quoted(child.table->name) + ".");
  }
  if (index.parent != 0) return refuse("55000", "It is already attached to another index.");
  if (child.table->parents != std::vector{parent.table->id}) {
    return refuse("55000", "It is not an index on any partition of table " +
                               Quoted(parent.table->name) + ".");
  }
  SQL_ASSIGN_OR_RETURN(const bool same,
                       IsSameIndex(c, *parent.table, of_parent, *child.table, index));
  if (!same) return refuse("42P17", "The index definitions do not match.");
  SQL_ASSIGN_OR_RETURN(TableDescriptor partition, c.Edit(child.table->id));
  LinkIndex(*parent.table, of_parent, &partition, child.index);
  SQL_RETURN_IF_ERROR(c.Put(&partition));
  return ValidatePartitionedIndex(c, of_parent.oid);
}

}  // namespace borealis::ddl
