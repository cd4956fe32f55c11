// Declares the counters behind the views pg_stat_*. docs/design/usage-counters.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "common/sql/error.h"
#include "writer-node/catalog/descriptors.h"

namespace borealis::catalog {

// Of a table or an index. Times are timestamptz values, and 0 is never.
struct RelationUsage {
  Oid oid = 0;
  int64_t scans = 0;
  int64_t returned = 0;  // rows of a table's scans, or entries of an index's
  int64_t fetched = 0;   // rows that were read through an index
  int64_t hits = 0;
  int64_t reads = 0;
  int64_t inserted = 0;
  int64_t updated = 0;
  int64_t deleted = 0;
  int64_t hot_updated = 0;  // without a change of any index
  int64_t analyses = 0;
  int64_t auto_analyses = 0;
  // These two count committed changes since the last ANALYZE.
  int64_t growth = 0;
  int64_t modified = 0;
  int64_t analyzed_at = 0;
  int64_t auto_analyzed_at = 0;

  static auto Sums(auto& r) {
    return std::tie(r.scans, r.returned, r.fetched, r.hits, r.reads, r.inserted, r.updated,
                    r.deleted, r.hot_updated, r.analyses, r.auto_analyses, r.growth, r.modified);
  }
  static auto Fields(auto& r) {
    return std::tuple_cat(std::tie(r.oid, r.analyzed_at, r.auto_analyzed_at), Sums(r));
  }
  void Add(const RelationUsage& more);
};

// The entry with the OID 0 is of the writer as a whole.
struct DatabaseUsage {
  Oid oid = 0;
  int64_t since = 0;  // nothing that happened later is missing
  int64_t commits = 0;
  int64_t rollbacks = 0;
  int64_t hits = 0;
  int64_t reads = 0;
  int64_t returned = 0;
  int64_t fetched = 0;
  int64_t inserted = 0;
  int64_t updated = 0;
  int64_t deleted = 0;
  int64_t temp_files = 0;
  int64_t temp_bytes = 0;
  int64_t deadlocks = 0;
  int64_t session_us = 0;
  int64_t active_us = 0;
  int64_t idle_in_transaction_us = 0;
  int64_t sessions = 0;
  int64_t abandoned = 0;
  int64_t fatal = 0;
  int64_t killed = 0;
  int64_t log_requests = 0;
  int64_t log_bytes = 0;

  static auto Sums(auto& r) {
    return std::tie(r.commits, r.rollbacks, r.hits, r.reads, r.returned, r.fetched, r.inserted,
                    r.updated, r.deleted, r.temp_files, r.temp_bytes, r.deadlocks, r.session_us,
                    r.active_us, r.idle_in_transaction_us, r.sessions, r.abandoned, r.fatal,
                    r.killed, r.log_requests, r.log_bytes);
  }
  static auto Fields(auto& r) { return std::tuple_cat(std::tie(r.oid, r.since), Sums(r)); }
  void Add(const DatabaseUsage& more);
};

using RelationUsages = std::map<Oid, RelationUsage>;
using DatabaseUsages = std::map<Oid, DatabaseUsage>;

struct Progress {
  enum class Command : uint8_t { kNone = 0, kCopyFrom = 1, kCopyTo = 2, kAnalyze = 3 };
  Command command = Command::kNone;
  Oid relation = 0;
  int64_t bytes = 0;
  int64_t rows = 0;
  int64_t excluded = 0;
  int64_t pages = 0;
  int64_t pages_total = 0;  // an estimate
};

// What pg_stat_activity does not show of a session.
struct SessionDetails {
  int32_t pid = 0;
  Oid role = 0;
  Oid database = 0;
  bool tls = false;
  // These are empty for a proxy's client, whose TLS ends at the proxy.
  std::string tls_version = {};
  std::string cipher = {};
  int32_t cipher_bits = 0;
  std::string client_dn = {};
  std::string client_serial = {};
  std::string issuer_dn = {};
  Progress progress = {};

  static auto Fields(auto& r) {
    auto& p = r.progress;
    return std::tie(r.pid, r.role, r.database, r.tls, r.tls_version, r.cipher, r.cipher_bits,
                    r.client_dn, r.client_serial, r.issuer_dn, p.command, p.relation, p.bytes,
                    p.rows, p.excluded, p.pages, p.pages_total);
  }
};

// Answers for one session. Calls that return a SqlResult cover all writers, and may wait for them.
// A result is valid until the next call.
class UsageSource {
 public:
  virtual ~UsageSource() = default;
  virtual sql::SqlResult<const RelationUsages*> Relations() = 0;
  virtual sql::SqlResult<const DatabaseUsages*> Databases() = 0;
  virtual sql::SqlResult<std::vector<SessionDetails>> Sessions() = 0;
  virtual const RelationUsages* OfTransaction() = 0;
};

}  // namespace borealis::catalog
