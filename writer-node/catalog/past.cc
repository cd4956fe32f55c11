// The catalog for reading the past: the objects of then, under the access rules of today. A
// privilege that was revoked, or a policy that was added, must not be escaped by going back.
#include "writer-node/catalog/past.h"

#include <deque>

#include "writer-node/catalog/encoding.h"

namespace borealis::catalog {
namespace {

class Changes {
 public:
  void Put(Bytes key, std::optional<Bytes> value) {
    const auto& row = rows_.emplace_back(std::move(key), std::move(value));
    changes_.emplace_back(row.first, row.second);
  }
  // Puts `past` with the owner and the ACL of `today`, unless they are the same.
  template <typename Descriptor>
  void TakeOwnerAndAcl(const Bytes& key, Descriptor past, const Descriptor* today) {
    if (today == nullptr || (today->owner == past.owner && today->acl == past.acl)) return;
    past.owner = today->owner;
    past.acl = today->acl;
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

void TakeObjectRules(const CatalogSnapshot& past, const CatalogSnapshot& today, Changes* changes) {
  for (const auto& [id, table] : past.tables()) {
    const TablePtr same = today.FindTable(id);
    if (same == nullptr) continue;
    const TableDescriptor ruled = WithRulesOf(*table, *same);
    if (ruled != *table) changes->Put(TableKey(id), Encode(ruled));
  }
  for (const auto& [id, sequence] : past.sequences()) {
    changes->TakeOwnerAndAcl(SequenceKey(id), *sequence, today.FindSequence(id).get());
  }
  for (const auto& [oid, schema] : past.schemas()) {
    changes->TakeOwnerAndAcl(SchemaKey(oid, schema.database), schema, today.FindSchemaByOid(oid));
  }
  for (const auto& [oid, routine] : past.routines()) {
    changes->TakeOwnerAndAcl(RoutineKey(oid), *routine, today.FindRoutineByOid(oid).get());
  }
}

}  // namespace

Result<SnapshotPtr> WithRulesOfToday(const SnapshotPtr& past, const SnapshotPtr& today) {
  if (past == today) return past;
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
  return past->With(changes.all());
}

}  // namespace borealis::catalog
