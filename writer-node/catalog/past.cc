// The catalog for reading the past: the tables of then, under the access rules of today. A
// privilege that was revoked, or a policy that was added, must not be escaped by going back. Views
// and routines are such rules too, since they lend their owner's rights.
#include "writer-node/catalog/past.h"

#include <algorithm>
#include <deque>

#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/sql_types.h"
#include "writer-node/txn/txn.h"

namespace borealis::catalog {
namespace {

class Changes {
 public:
  void Put(Bytes key, std::optional<Bytes> value) {
    const auto& row = rows_.emplace_back(std::move(key), std::move(value));
    changes_.emplace_back(row.first, row.second);
  }
  // Puts `past` with the owner and the ACL of `today`, unless they are the same. What has been
  // dropped is left to its owner.
  template <typename Descriptor>
  void TakeOwnerAndAcl(const Bytes& key, Descriptor past, const Descriptor* today) {
    const Oid owner = today != nullptr ? today->owner : past.owner;
    const Acl acl = today != nullptr ? today->acl : Acl();
    if (owner == past.owner && acl == past.acl) return;
    past.owner = owner;
    past.acl = acl;
    Put(key, Encode(past));
  }
  const std::vector<CatalogSnapshot::Change>& all() const { return changes_; }

 private:
  std::deque<std::pair<Bytes, std::optional<Bytes>>> rows_;  // changes_ borrows from them
  std::vector<CatalogSnapshot::Change> changes_;
};

TableDescriptor WithRulesOf(TableDescriptor table, const TableDescriptor& today) {
  table.owner = today.owner;
  table.acl = today.acl;
  table.policies = today.policies;
  table.row_security = today.row_security;
  table.force_row_security = today.force_row_security;
  for (ColumnDescriptor& column : table.columns) {
    const ColumnDescriptor* same = today.FindColumn(column.id);
    column.acl = same != nullptr ? same->acl : Acl();
  }
  return table;
}

bool HasType(const CatalogSnapshot& catalog, Oid type) {
  return type < kFirstUserOid || FindSqlType(catalog, type).has_value();
}

// Returns a dropped view or routine under a name that no statement can spell. It cannot be left
// out, because other objects of the past may refer to it.
template <typename Descriptor>
Bytes EncodeDisplaced(Descriptor dropped) {
  constexpr size_t kLongerThanAnyName = 64;
  dropped.name += " (dropped " + std::to_string(dropped.oid) + ")";
  dropped.name.resize(std::max(dropped.name.size(), kLongerThanAnyName), ' ');
  return Encode(dropped);
}

// A table of the past keeps its name, but a view that has been dropped or renamed gives it up.
void TakeViews(const CatalogSnapshot& past, const CatalogSnapshot& today, Changes* changes) {
  for (const auto& [id, view] : today.tables()) {
    if (!view->is_view() || past.FindTable(id) == view) continue;
    const auto fits = [&](const ColumnDescriptor& each) { return HasType(past, each.type_oid); };
    if (!std::ranges::all_of(view->columns, fits)) continue;
    if (past.RelationExists(view->schema, view->name)) {
      const TablePtr holder = past.FindTable(view->schema, view->name);
      if (holder == nullptr || !holder->is_view()) continue;
      if (today.FindTable(holder->id) == nullptr)
        changes->Put(TableKey(holder->id), EncodeDisplaced(*holder));
    }
    changes->Put(TableKey(id), Encode(*view));
  }
}

// A dropped routine keeps its name unless another has its signature, because the past's indexes and
// domains may name it.
void TakeRoutines(const CatalogSnapshot& past, const CatalogSnapshot& today, Changes* changes) {
  if (past.routines_digest() == today.routines_digest()) return;
  for (const auto& [oid, routine] : today.routines()) {
    const auto fits = [&](const RoutineParameter& each) { return HasType(past, each.type); };
    if (past.FindRoutineByOid(oid) == routine || !HasType(past, routine->result) ||
        !HasType(past, routine->aggregate.state_type) ||
        !std::ranges::all_of(routine->parameters, fits)) {
      continue;
    }
    for (const RoutinePtr& old : past.FindRoutines(routine->name)) {
      if (today.FindRoutineByOid(old->oid) == nullptr && old->schema == routine->schema &&
          old->InputTypes() == routine->InputTypes()) {
        changes->Put(RoutineKey(old->oid), EncodeDisplaced(*old));
      }
    }
    changes->Put(RoutineKey(oid), Encode(*routine));
  }
}

void TakeObjectRules(const CatalogSnapshot& past, const CatalogSnapshot& today, Changes* changes) {
  for (const auto& [oid, schema] : past.schemas()) {
    if (const SchemaDescriptor* same = today.FindSchemaByOid(oid))
      changes->TakeOwnerAndAcl(SchemaKey(oid, schema.database), schema, same);
  }
  for (const auto& [oid, schema] : today.schemas()) {
    if (past.FindSchemaByOid(oid) == nullptr && past.FindSchema(schema.name) == nullptr)
      changes->Put(SchemaKey(oid, schema.database), Encode(schema));
  }
  for (const auto& [id, table] : past.tables()) {
    const TablePtr same = today.FindTable(id);
    if (same == nullptr || same == table) continue;
    const TableDescriptor ruled = WithRulesOf(*table, *same);
    if (ruled != *table) changes->Put(TableKey(id), Encode(ruled));
  }
  for (const auto& [id, sequence] : past.sequences()) {
    changes->TakeOwnerAndAcl(SequenceKey(id), *sequence, today.FindSequence(id).get());
  }
  TakeViews(past, today, changes);
  TakeRoutines(past, today, changes);
}

}  // namespace

Result<SnapshotPtr> WithRulesOfToday(const SnapshotPtr& past, const Present& present) {
  const SnapshotPtr& today = present.catalog;
  if (past == today) return past->With({}, &present);
  Changes changes;
  for (const auto& [oid, role] : past->roles()) {
    if (today->FindRoleByOid(oid) == nullptr) changes.Put(RoleKey(oid), std::nullopt);
  }
  for (const auto& [oid, role] : today->roles()) changes.Put(RoleKey(oid), Encode(*role));
  // Also a database that is younger: it is empty then, and its sessions do not take it for dropped.
  for (const auto& [oid, database] : today->databases()) {
    changes.Put(DatabaseKey(oid), Encode(*database));
    TakeObjectRules(*past->ForDatabase(oid), *today->ForDatabase(oid), &changes);
  }
  return past->With(changes.all(), &present);
}

bool IsCurrent(const CatalogSnapshot& catalog, const RoutineDescriptor& routine) {
  if (catalog.present() == nullptr) return true;
  const RoutinePtr today = catalog.present()->catalog->FindRoutineByOid(routine.oid);
  return today != nullptr && (today.get() == &routine || *today == routine);
}

bool IsCurrentView(const CatalogSnapshot& catalog, const TableDescriptor& view) {
  if (catalog.present() == nullptr) return true;
  const TablePtr today = catalog.present()->catalog->FindTable(view.id);
  return today != nullptr && today->view == view.view && today->options == view.options;
}

bool IsStoredAsToday(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  if (catalog.present() == nullptr || table.is_virtual) return true;
  const auto is_same = [&catalog](const TableDescriptor& then) {
    const TablePtr today = catalog.present()->catalog->FindTable(then.id);
    return today != nullptr && today->columns == then.columns && today->primary == then.primary &&
           today->secondary == then.secondary && today->children == then.children;
  };
  return is_same(table) &&
         std::ranges::all_of(DescendantsOf(catalog, table),
                             [&](const TablePtr& each) { return is_same(*each); });
}

bool WasDropped(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  return catalog.present() != nullptr && !table.is_virtual &&
         catalog.present()->catalog->FindTable(table.id) == nullptr;
}

// An id is never used again, so the descriptor exists up to some version and not after it.
Result<TableDescriptor> LastDescriptorOf(txn::TxnManager* txns, const CatalogSnapshot& catalog,
                                         const TableDescriptor& table) {
  TableDescriptor last = table;
  uint64_t there = catalog.present()->past_version.value();
  for (uint64_t gone = catalog.present()->version.value(); there + 1 < gone;) {
    const uint64_t middle = there + (gone - there) / 2;
    const std::unique_ptr<txn::Txn> txn = txns->Begin({});
    txn->ReadPast([middle] { return Result<Version>(Version(middle)); });
    txn->BeginStatement();
    ASSIGN_OR_RETURN(const std::optional<Bytes> row, txn->Get(TableKey(table.id)));
    (row ? there : gone) = middle;
    if (!row) continue;
    ASSIGN_OR_RETURN(last, DecodeTable(*row));
  }
  return last;
}

}  // namespace borealis::catalog
