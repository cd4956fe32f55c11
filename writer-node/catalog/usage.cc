#include "writer-node/catalog/usage.h"

#include <algorithm>
#include <utility>

#include "writer-node/catalog/virtual_objects.h"

namespace borealis::catalog {
namespace {

template <typename Usage>
void AddSums(const Usage& more, Usage* total) {
  std::apply(
      [&](auto&... sum) {
        std::apply([&](auto... part) { ((sum += part), ...); }, Usage::Sums(more));
      },
      Usage::Sums(*total));
}

}  // namespace

void RelationUsage::Add(const RelationUsage& more) {
  AddSums(more, this);
  analyzed_at = std::max(analyzed_at, more.analyzed_at);
  auto_analyzed_at = std::max(auto_analyzed_at, more.auto_analyzed_at);
}

void DatabaseUsage::Add(const DatabaseUsage& more) {
  AddSums(more, this);
  since = std::max(since, more.since);
}

RowDrift RowDrift::From(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  return {table.primary.id, catalog.FindStatistics(table.id)};
}

void RowDrift::Add(const RowDrift& later) {
  if (!HasBaseOf(later)) *this = {later.primary, later.statistics};
  growth += later.growth;
  modified += later.modified;
}

void TransactionUsage::AddChanges(const CatalogSnapshot& catalog, const TableDescriptor& table,
                                  const RelationUsage& changes) {
  Of(table.oid).Add(changes);
  RowDrift drift = RowDrift::From(catalog, table);
  drift.growth = changes.inserted - changes.deleted;
  drift.modified = changes.inserted + changes.updated + changes.deleted;
  drifts_.back()[table.oid].Add(drift);
}

void TransactionUsage::Release(size_t savepoint) {
  for (size_t i = savepoint + 1; i < drifts_.size(); ++i) {
    for (const auto& [table, drift] : drifts_[i]) drifts_[savepoint][table].Add(drift);
  }
  drifts_.resize(savepoint + 1);
}

void TransactionUsage::RollBackTo(size_t savepoint) {
  drifts_.resize(savepoint + 1);
  SetSavepoint();
}

void TransactionUsage::Clear() {
  relations_.clear();
  drifts_.clear();
  drifts_.emplace_back();
}

void UsageStore::AddTransaction(const DatabaseUsage& own, const TransactionUsage& usage,
                                bool committed) {
  Database& database = databases_[own.oid];
  database.usage.Add(own);
  for (const auto& [oid, counts] : usage.relations_) {
    database.relations[oid].usage.Add(counts);
    database.usage.returned += counts.returned;
    database.usage.fetched += counts.fetched;
    database.usage.inserted += counts.inserted;
    database.usage.updated += counts.updated;
    database.usage.deleted += counts.deleted;
  }
  if (!committed) return;
  for (const auto& drifts : usage.drifts_) {
    for (const auto& [oid, drift] : drifts) database.relations[oid].drift.Add(drift);
  }
}

void UsageStore::Add(Oid database, const RelationUsage& usage) {
  databases_[database].relations[usage.oid].usage.Add(usage);
}

std::vector<RelationUsage> UsageStore::Relations(const CatalogSnapshot& catalog) const {
  std::vector<RelationUsage> rows;
  const auto database = databases_.find(catalog.database().oid);
  if (database == databases_.end()) return rows;
  for (const auto& [oid, relation] : database->second.relations) {
    RelationUsage& row = rows.emplace_back(relation.usage);
    row.oid = oid;
    const TablePtr table = catalog.FindTableByOid(oid);
    if (table == nullptr || !relation.drift.HasBaseOf(RowDrift::From(catalog, *table))) continue;
    row.growth = relation.drift.growth;
    row.modified = relation.drift.modified;
  }
  return rows;
}

std::vector<DatabaseUsage> UsageStore::Databases() const {
  std::vector<DatabaseUsage> rows;
  for (const auto& [oid, database] : databases_) rows.emplace_back(database.usage).oid = oid;
  return rows;
}

void UsageStore::Reset(Oid database, Oid relation, int64_t now) {
  Database& entry = databases_[database];
  if (relation == 0) entry.usage = {};
  entry.usage.since = now;
  for (auto& [oid, counted] : entry.relations) {
    if (relation == 0 || relation == oid) counted.usage = {};
  }
}

void UsageStore::Prune(const CatalogSnapshot& catalog) {
  auto& relations = databases_[catalog.database().oid].relations;
  for (auto it = relations.begin(); it != relations.end();) {
    const bool missing = !FindRelationEntry(catalog, it->first);
    it =
        std::exchange(it->second.missing, missing) && missing ? relations.erase(it) : std::next(it);
  }
}

}  // namespace borealis::catalog
