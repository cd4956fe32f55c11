// Gives each partition a copy of its parent's foreign keys. A copy checks the rows of its
// partition. Referential actions go by the topmost key, so that they can move rows between
// partitions.
#include <algorithm>
#include <set>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/inheritance.h"

namespace borealis::ddl {
namespace {

ConstraintDescriptor KeyForPartition(const TableDescriptor& parent, const ConstraintDescriptor& key,
                                     const TableDescriptor& partition) {
  ConstraintDescriptor copy = key;
  copy.oid = 0;
  copy.parent = key.oid;
  copy.local = false;
  copy.comment.clear();
  copy.columns = catalog::SameColumnsIn(parent, key.columns, partition);
  copy.delete_set_columns = catalog::SameColumnsIn(parent, key.delete_set_columns, partition);
  return copy;
}

// Returns the copy under the identity of a key that the partition has.
ConstraintDescriptor InPlaceOf(const ConstraintDescriptor& own, ConstraintDescriptor copy) {
  copy.oid = own.oid;
  copy.name = own.name;
  copy.comment = own.comment;
  return copy;
}

class KeyCopier {
 public:
  KeyCopier(Context& c, TableId fresh) : c_(c), fresh_(fresh) {}

  SqlStatus CopyTo(const TableDescriptor& parent, const TableDescriptor& old) {
    if (std::ranges::count(parent.constraints, ConstraintType::kForeignKey,
                           &ConstraintDescriptor::type) == 0)
      return {};
    TableDescriptor partition = old;
    for (const ConstraintDescriptor& key : parent.constraints) {
      if (key.type != ConstraintType::kForeignKey) continue;
      SQL_RETURN_IF_ERROR(Take(KeyForPartition(parent, key, partition), &partition));
    }
    return partition == old ? SqlStatus() : c_.Put(&partition);
  }

  // A delete in a referenced table that does not know of the new rows must not commit.
  SqlStatus TouchReferenced() {
    const ScopedLockMode mode(c_, LockKind::kShareRowExclusive);
    for (const TableId id : referenced_) {
      SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c_.Edit(id));
      SQL_RETURN_IF_ERROR(c_.Put(&touched));
      SQL_RETURN_IF_ERROR(TouchPartitions(c_, id));
    }
    return {};
  }

 private:
  SqlStatus Take(ConstraintDescriptor copy, TableDescriptor* partition) {
    std::vector<ConstraintDescriptor>& all = partition->constraints;
    auto own = std::ranges::find(all, copy.parent, &ConstraintDescriptor::parent);
    if (own != all.end()) {
      *own = InPlaceOf(*own, std::move(copy));
      return {};
    }
    SQL_RETURN_IF_ERROR(c_.Lock(*partition));
    if (partition->id != fresh_) referenced_.insert(copy.ref_table);
    own = std::ranges::find_if(all, [&copy](ConstraintDescriptor other) {
      other.local = false;
      return std::exchange(other.parent, copy.parent) == 0 && other == InPlaceOf(other, copy);
    });
    if (own != all.end()) {
      *own = InPlaceOf(*own, std::move(copy));
      return {};
    }
    const auto taken = [&](const std::string& name) {
      return partition->FindConstraint(name) != nullptr;
    };
    if (taken(copy.name)) {
      std::vector<std::string> names;
      for (const ColumnId id : copy.columns) names.push_back(partition->FindColumn(id)->name);
      copy.name = ChooseName(partition->name, names, "fkey", taken);
    }
    if (partition->id != fresh_ && !partition->is_partitioned()) {
      SQL_RETURN_IF_ERROR(LockReferenced(c_, copy, LockKind::kShareRowExclusive));
      SQL_RETURN_IF_ERROR(ValidateConstraint(c_, *partition, copy));
    }
    all.push_back(std::move(copy));
    return {};
  }

  Context& c_;
  const TableId fresh_;
  std::set<TableId> referenced_;
};

}  // namespace

SqlStatus PassOnForeignKeys(Context& c, TableId id, TableId fresh) {
  const TablePtr table = c.catalog().FindTable(id);
  if (!table->is_partitioned()) return {};
  KeyCopier copier(c, fresh);
  for (const TablePtr& partition : catalog::DescendantsOf(c.catalog(), *table)) {
    SQL_RETURN_IF_ERROR(copier.CopyTo(*c.catalog().FindTable(partition->parents[0]), *partition));
  }
  return copier.TouchReferenced();
}

}  // namespace borealis::ddl
