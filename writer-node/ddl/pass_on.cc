// Gives the tables below a table what it has gained. Each child is compared with its parent, and is
// then a changed parent itself, so all statements that add something share one way down.
#include <algorithm>
#include <deque>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/rows.h"

namespace borealis::ddl {
namespace {

// Changes one child, which the caller stores, for what its parent has gained since `before`.
class Heir {
 public:
  Heir(Context& c, const TableDescriptor& before, const TableDescriptor& parent,
       TableDescriptor* child, bool is_new)
      : c_(c), before_(before), parent_(parent), child_(child), is_new_(is_new) {}

  SqlStatus TakeColumnsAndChecks() {
    for (const ColumnDescriptor& column : catalog::VisibleColumns(parent_)) {
      SQL_RETURN_IF_ERROR(TakeColumn(column));
    }
    for (const ConstraintDescriptor& check : parent_.constraints) {
      if (catalog::FindInheritableCheck(parent_, check.name) == nullptr) continue;
      const ConstraintDescriptor* old = before_.FindConstraint(check.name);
      if (old == nullptr) {
        SQL_RETURN_IF_ERROR(InheritCheck(c_, parent_, check, child_, is_new_));
      } else if (check.validated && !old->validated) {
        SQL_ASSIGN_OR_RETURN(ConstraintDescriptor* const own,
                             RequireConstraint(child_, check.name));
        if (!std::exchange(own->validated, true))
          SQL_RETURN_IF_ERROR(ValidateCheck(c_, *child_, *own));
      }
    }
    return {};
  }

  SqlStatus TakeIndexesAndTriggers() {
    for (const IndexDescriptor* index : catalog::VisibleIndexes(parent_)) {
      if (IndexByOid(before_, index->oid) == nullptr) SQL_RETURN_IF_ERROR(TakeIndex(*index));
    }
    for (const TriggerDescriptor& trigger : parent_.triggers) {
      if (std::ranges::count(before_.triggers, trigger) == 0)
        SQL_RETURN_IF_ERROR(TakeTrigger(trigger));
    }
    return CheckPartitionedTable(*child_);
  }

 private:
  SqlStatus TakeColumn(const ColumnDescriptor& column) {
    const ColumnDescriptor* old = before_.FindColumn(column.name);
    if (child_->FindColumn(column.name) == nullptr) {
      SQL_RETURN_IF_ERROR(AddInheritedColumn(c_, child_, column));
      return c_.Put(child_);  // a primary key may rewrite the rows once more
    }
    SQL_ASSIGN_OR_RETURN(ColumnDescriptor* const own, RequireColumn(child_, column.name));
    if (old == nullptr) {
      const std::string name = "column " + Quoted(column.name);
      SQL_RETURN_IF_ERROR(
          CheckSameColumnType(column, *own, name + " of child table " + Quoted(child_->name)));
      c_.Notice("00000", "merging definition of " + name + " for child " + Quoted(child_->name));
      return {};
    }
    if (!column.not_null || old->not_null || std::exchange(own->not_null, true)) return {};
    return ValidateNotNull(c_, *child_, *own);
  }

  SqlStatus TakeIndex(const IndexDescriptor& of_parent) {
    for (const IndexDescriptor* own : catalog::VisibleIndexes(*child_)) {
      if (own->parent != 0 || own->state != catalog::IndexState::kPublic) continue;
      SQL_ASSIGN_OR_RETURN(const bool same, IsSameIndex(c_, parent_, of_parent, *child_, *own));
      if (!same) continue;
      LinkIndex(parent_, of_parent, child_, own->id);
      return {};
    }
    IndexDescriptor index = of_parent;
    index.state = catalog::IndexState::kPublic;
    index.comment.clear();
    SQL_ASSIGN_OR_RETURN(const IndexId id,
                         AddIndexLike(c_, parent_, std::move(index), child_, is_new_));
    LinkIndex(parent_, of_parent, child_, id);
    return {};
  }

  // A trigger that was renamed or replaced has its copy already, which keeps its own state.
  SqlStatus TakeTrigger(const TriggerDescriptor& of_parent) {
    TriggerDescriptor copy = of_parent;
    copy.oid = copy.constraint = 0;
    copy.parent = of_parent.oid;
    copy.comment.clear();
    copy.columns = catalog::SameColumnsIn(parent_, of_parent.columns, *child_);
    std::vector<TriggerDescriptor>& triggers = child_->triggers;
    const auto old = std::ranges::find(triggers, of_parent.oid, &TriggerDescriptor::parent);
    const bool for_rows = (of_parent.type & catalog::kTriggerForEachRow) != 0;
    if (for_rows && (old == triggers.end() || old->function != copy.function ||
                     old->arguments != copy.arguments))
      SQL_RETURN_IF_ERROR(CheckMayAttach(c_, *child_, copy.function));
    if (old != triggers.end()) {
      if (!for_rows) {
        return sql::FeatureNotSupported(
            "replacing a row trigger of a partitioned table by a statement trigger");
      }
      copy.oid = old->oid;
      copy.constraint = old->constraint;
      copy.enabled = old->enabled;
      copy.comment = old->comment;
      triggers.erase(old);
    }
    if (!for_rows) return {};
    if (std::ranges::count(triggers, copy.name, &TriggerDescriptor::name) > 0) {
      return {"42710", "trigger " + Quoted(copy.name) + " for relation " + Quoted(child_->name) +
                           " already exists"};
    }
    if (of_parent.constraint != 0 && copy.constraint == 0) {
      ConstraintDescriptor constraint = *ConstraintByOid(parent_, of_parent.constraint);
      SQL_RETURN_IF_ERROR(CheckConstraintNameIsFree(*child_, constraint.name));
      constraint.parent = constraint.oid;
      SQL_ASSIGN_OR_RETURN(constraint.oid, c_.Translate(c_.store().NewOid()));
      copy.constraint = constraint.oid;
      child_->constraints.push_back(std::move(constraint));
    }
    triggers.push_back(std::move(copy));
    std::ranges::sort(triggers, {}, &TriggerDescriptor::name);
    return {};
  }

  Context& c_;
  const TableDescriptor& before_;
  const TableDescriptor& parent_;
  TableDescriptor* const child_;
  const bool is_new_;
};

}  // namespace

SqlStatus InheritCheck(Context& c, const TableDescriptor& parent, const ConstraintDescriptor& check,
                       TableDescriptor* child, bool is_new) {
  ConstraintDescriptor copy = check;
  copy.oid = 0;
  copy.local = false;
  copy.validated |= is_new;
  copy.comment.clear();
  copy.columns = catalog::SameColumnsIn(parent, check.columns, *child);
  return AddOrMergeCheck(c, child, std::move(copy), is_new);
}

SqlResult<bool> IsSameIndex(Context& c, const TableDescriptor& parent,
                            const IndexDescriptor& of_parent, const TableDescriptor& partition,
                            const IndexDescriptor& index) {
  if (index.method != of_parent.method || index.unique != of_parent.unique ||
      index.nulls_not_distinct != of_parent.nulls_not_distinct || index.is_exclusion() ||
      index.deferrable != of_parent.deferrable ||
      index.columns.size() != of_parent.columns.size() ||
      index.included != catalog::SameColumnsIn(parent, of_parent.included, partition) ||
      (parent.ConstraintOf(of_parent.id) != nullptr &&
       partition.ConstraintOf(index.id) == nullptr)) {
    return false;
  }
  for (size_t i = 0; i < index.columns.size(); ++i) {
    const IndexColumn& own = index.columns[i];
    const IndexColumn& wanted = of_parent.columns[i];
    const ColumnId column =
        wanted.column ? catalog::SameColumnsIn(parent, {wanted.column}, partition)[0] : ColumnId();
    if (own.column != column || own.opclass != wanted.opclass ||
        !(partition.KeyType(own) == parent.KeyType(wanted))) {
      return false;
    }
    SQL_ASSIGN_OR_RETURN(const bool same,
                         IsSameExpression(c, partition, own.expression_sql, wanted.expression_sql));
    if (!same) return false;
  }
  return IsSameExpression(c, partition, index.predicate_sql, of_parent.predicate_sql);
}

void LinkIndex(const TableDescriptor& parent, const IndexDescriptor& of_parent,
               TableDescriptor* partition, IndexId index) {
  MutableIndex(partition, index)->parent = of_parent.oid;
  const ConstraintDescriptor* inherited = parent.ConstraintOf(of_parent.id);
  for (ConstraintDescriptor& constraint : partition->constraints) {
    if (inherited == nullptr || !constraint.owns_index() || constraint.index != index) continue;
    constraint.parent = inherited->oid;
    constraint.local = false;
  }
}

SqlStatus AdoptPartition(Context& c, const TableDescriptor& parent, TableDescriptor* partition,
                         bool is_new) {
  const TableDescriptor nothing;
  return Heir(c, nothing, parent, partition, is_new).TakeIndexesAndTriggers();
}

SqlStatus PassOnToChildren(Context& c, const TableDescriptor& before) {
  for (std::deque<TableDescriptor> changed = {before}; !changed.empty(); changed.pop_front()) {
    const TablePtr parent = c.catalog().FindTable(changed.front().id);
    for (const TablePtr& old : catalog::ChildrenOf(c.catalog(), *parent)) {
      SQL_RETURN_IF_ERROR(c.Lock(*old));
      TableDescriptor child = *old;
      Heir heir(c, changed.front(), *parent, &child, /*is_new=*/false);
      SQL_RETURN_IF_ERROR(heir.TakeColumnsAndChecks());
      if (parent->is_partitioned()) SQL_RETURN_IF_ERROR(heir.TakeIndexesAndTriggers());
      if (child == *old) continue;
      SQL_RETURN_IF_ERROR(c.RequireUserTable(child));
      SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(child, "ALTER TABLE"));
      SQL_RETURN_IF_ERROR(c.Put(&child));
      if (!child.children.empty()) changed.push_back(*old);
    }
  }
  // Last, since a key may refer to the partitioned table itself, and so to those new indexes.
  return PassOnForeignKeys(c, before.id);
}

}  // namespace borealis::ddl
