// Counts a writer's statements for pg_stat_statements.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "writer-node/catalog/virtual_tables.h"

namespace borealis::session {

struct NormalizedQuery {
  int64_t id = 0;  // equal for texts that differ in constants, case, spacing and comments
  std::string text;
};

// Replaces the constants of one statement by parameters. With `keep_constants`, they stay in the
// text and count for the id.
NormalizedQuery NormalizeQuery(std::string_view text, bool keep_constants);

// Selects entries; a field that is 0 matches all.
struct StatementFilter {
  catalog::Oid role = 0;
  catalog::Oid database = 0;
  int64_t id = 0;
  static auto Fields(auto& r) { return std::tie(r.role, r.database, r.id); }
};

// Keeps at most kEntriesMax entries, and makes room by dropping the least called ones.
class StatementStatistics {
 public:
  static constexpr size_t kEntriesMax = 5000;

  void Record(catalog::Oid role, catalog::Oid database, const NormalizedQuery& query,
              double milliseconds, int64_t rows);
  void Reset(const StatementFilter& filter);
  std::vector<catalog::StatementRow> Rows() const;

 private:
  using Key = std::tuple<int64_t, catalog::Oid, catalog::Oid>;

  void DropLeastCalled();

  std::map<Key, catalog::StatementRow> entries_;
};

// Combines the rows that several writers have for one statement.
std::vector<catalog::StatementRow> MergeStatementRows(std::vector<catalog::StatementRow> rows);

}  // namespace borealis::session
