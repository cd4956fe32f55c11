// Stores a publication so that it takes effect at one exact version.
//
// DML reads only the descriptor of its table, and its plan keeps what the table publishes. So each
// table that a change of a publication concerns gets a new descriptor in the same transaction,
// under a lock that waits for its writers. A transaction that commits later has then used the new
// rules.
#include <algorithm>
#include <chrono>

#include "writer-node/catalog/publications.h"
#include "writer-node/catalog/table_feed.h"
#include "writer-node/ddl/publications.h"

namespace borealis::ddl {
namespace {

// Well below the default deadlock_timeout.
constexpr std::chrono::milliseconds kFurtherLockWait{200};
constexpr int kLockRoundsMax = 10;

// Locks the tables without making applications deadlock, which write them in any order: it waits
// for long only while it holds none of them.
SqlStatus LockWithoutDeadlock(Context& c, std::vector<TablePtr> tables) {
  txn::Txn* txn = c.txn();
  const std::chrono::milliseconds timeout = txn->options().lock_timeout;
  const bool gives_way = timeout.count() == 0 || timeout > kFurtherLockWait;
  const txn::Savepoint start = txn->SetSavepoint();
  int round = 0;
  for (size_t i = 0; i < tables.size();) {
    const bool briefly = i > 0 && gives_way && round < kLockRoundsMax;
    txn->set_lock_timeout(briefly ? kFurtherLockWait : timeout);
    SqlStatus locked = c.Lock(*tables[i]);
    txn->set_lock_timeout(timeout);
    if (locked.ok()) {
      ++i;
      continue;
    }
    if (!briefly || txn->failure() != txn::FailureKind::kLockNotAvailable) return locked;
    c.store().locks().RollbackTo(start);
    std::swap(tables[0], tables[i]);
    i = 0;
    ++round;
  }
  return {};
}

// Returns whether the table, or one that it is a partition of, satisfies `matches`.
bool AnyPartitionLevel(const catalog::CatalogSnapshot& catalog, TablePtr table,
                       const std::function<bool(const TableDescriptor&)>& matches) {
  while (!matches(*table)) {
    if (!table->is_partition()) return false;
    table = catalog.FindTable(table->parents.front());
  }
  return true;
}

// `before` or `after` is null for a publication that does not exist.
std::vector<TablePtr> ConcernedTables(const catalog::CatalogSnapshot& catalog,
                                      const PublicationDescriptor* before,
                                      const PublicationDescriptor* after,
                                      const PublicationMembers& members) {
  const Oid oid = (before != nullptr ? before : after)->oid;
  const bool same_rules = before != nullptr && after != nullptr && before->name == after->name &&
                          before->actions == after->actions && before->via_root == after->via_root;
  const auto by_schema = [](const PublicationDescriptor* publication, Oid schema) {
    return publication != nullptr &&
           (publication->all_tables || std::ranges::count(publication->schemas, schema,
                                                          &catalog::PublishedSchema::schema) > 0);
  };
  const auto changes = [&](const TableDescriptor& table) {
    const PublicationMember* was = catalog::FindMember(table, oid);
    const auto is = members.find(table.id);
    const bool in_before = by_schema(before, table.schema_oid);
    const bool in_after = by_schema(after, table.schema_oid);
    if (!same_rules) return in_before || in_after || was != nullptr || is != members.end();
    if (in_before != in_after) return true;
    return is == members.end() ? was != nullptr : was == nullptr || *was != is->second;
  };
  std::vector<TablePtr> tables;
  for (const auto& [id, table] : catalog.tables()) {
    if (catalog::IsPublishable(*table) && AnyPartitionLevel(catalog, table, changes)) {
      tables.push_back(table);
    }
  }
  return tables;
}

SqlStatus RenewTables(Context& c, const std::vector<TablePtr>& tables, Oid publication,
                      const PublicationMembers& members) {
  SQL_RETURN_IF_ERROR(LockWithoutDeadlock(c, tables));
  for (const TablePtr& found : tables) {
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(found->id));
    std::erase_if(table.publications,
                  [&](const PublicationMember& m) { return m.publication == publication; });
    if (const auto member = members.find(table.id); member != members.end()) {
      PublicationMember& added = table.publications.emplace_back(member->second);
      if (added.oid == 0) {
        SQL_ASSIGN_OR_RETURN(added.oid, c.Translate(c.store().NewOid()));
      }
    }
    SQL_RETURN_IF_ERROR(c.Put(&table));
  }
  return {};
}

}  // namespace

SqlStatus StorePublication(Context& c, PublicationDescriptor* publication,
                           const PublicationMembers& members) {
  const catalog::PublicationPtr before = c.catalog().FindPublicationByOid(publication->oid);
  SQL_RETURN_IF_ERROR(RenewTables(c,
                                  ConcernedTables(c.catalog(), before.get(), publication, members),
                                  publication->oid, members));
  SQL_RETURN_IF_ERROR(c.Translate(c.store().ExcludeNewTables(*publication)));
  return c.Put(publication);
}

SqlStatus RemovePublication(Context& c, Oid publication) {
  SQL_RETURN_IF_ERROR(c.Refresh());
  const catalog::PublicationPtr before = c.catalog().FindPublicationByOid(publication);
  SQL_RETURN_IF_ERROR(
      RenewTables(c, ConcernedTables(c.catalog(), before.get(), nullptr, {}), publication, {}));
  SQL_RETURN_IF_ERROR(c.Translate(c.store().ExcludeNewTables(*before)));
  return c.Remove(*before);
}

SqlStatus UnpublishSchema(Context& c, Oid schema) {
  for (const auto& [oid, stored] : c.catalog().publications()) {
    PublicationDescriptor publication = *stored;
    const auto is_it = [&](const catalog::PublishedSchema& s) { return s.schema == schema; };
    if (std::erase_if(publication.schemas, is_it) > 0) SQL_RETURN_IF_ERROR(c.Put(&publication));
  }
  return {};
}

SqlStatus PublishTruncate(Context& c, const std::vector<TablePtr>& tables, bool cascade,
                          bool restart_identity) {
  std::vector<std::shared_ptr<const catalog::TableFeed>> feeds;
  for (const TablePtr& table : tables) {
    auto feed = catalog::TableFeed::Of(c.catalog(), *c.catalog().FindTable(table->id));
    if (feed != nullptr) feeds.push_back(std::move(feed));
  }
  catalog::ChangeRecorder recorder(c.txn());
  recorder.AddTruncate(feeds, (cascade ? catalog::kTruncateCascade : 0) |
                                  (restart_identity ? catalog::kTruncateRestartIdentity : 0));
  return c.Translate(recorder.Flush());
}

}  // namespace borealis::ddl
