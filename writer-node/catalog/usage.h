// Counts the use of tables, indexes and databases on one writer. docs/design/usage-counters.md.
#pragma once

#include <map>
#include <vector>

#include "writer-node/catalog/snapshot.h"
#include "writer-node/catalog/usage_rows.h"

namespace borealis::catalog {

// The changes of a table's rows since it had these statistics. An ANALYZE or TRUNCATE on any writer
// replaces those, and so ends the counts of all writers without a message.
struct RowDrift {
  IndexId primary = {};
  StatisticsPtr statistics = {};
  int64_t growth = 0;
  int64_t modified = 0;

  // Returns a drift of 0 from the table's state in that catalog.
  static RowDrift From(const CatalogSnapshot& catalog, const TableDescriptor& table);
  bool HasBaseOf(const RowDrift& other) const {
    return primary == other.primary && statistics == other.statistics;
  }
  void Add(const RowDrift& later);
};

// What one transaction has done so far. Used by its session's fiber.
class TransactionUsage {
 public:
  RelationUsage& Of(Oid relation) { return relations_[relation]; }
  const RelationUsages& relations() const { return relations_; }
  // Counts changed rows. Negative numbers take back those of a statement that runs again.
  void AddChanges(const CatalogSnapshot& catalog, const TableDescriptor& table,
                  const RelationUsage& changes);

  // As in PostgreSQL, a rollback undoes only the drift. Savepoints are numbered from 0.
  void SetSavepoint() { drifts_.emplace_back(); }
  void Release(size_t savepoint);
  void RollBackTo(size_t savepoint);
  void Clear();

 private:
  friend class UsageStore;

  RelationUsages relations_;
  std::vector<std::map<Oid, RowDrift>> drifts_{1};  // before the first savepoint, and after each
};

// The totals of a writer's process. Not thread-safe.
class UsageStore {
 public:
  // `own` names the database, and has the counts that are of no relation.
  void AddTransaction(const DatabaseUsage& own, const TransactionUsage& usage, bool committed);
  void Add(Oid database, const RelationUsage& usage);

  // Returns those of the catalog's database.
  std::vector<RelationUsage> Relations(const CatalogSnapshot& catalog) const;
  std::vector<DatabaseUsage> Databases() const;
  // A `relation` of 0 stands for the whole database. The drift stays, as n_live_tup rests on it.
  void Reset(Oid database, Oid relation, int64_t now);
  // Forgets the relations that are missing for the second time. A new one may be missing once,
  // because the catalog learns of a commit after its session does.
  void Prune(const CatalogSnapshot& catalog);
  void DropDatabase(Oid database) { databases_.erase(database); }

 private:
  struct Relation {
    RelationUsage usage;
    RowDrift drift;
    bool missing = false;
  };
  struct Database {
    DatabaseUsage usage;
    std::map<Oid, Relation> relations;
  };

  std::map<Oid, Database> databases_;
};

}  // namespace borealis::catalog
