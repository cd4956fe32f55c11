// Parsed and planned statements, shared by the sessions of one loop.
//
// A Query is one statement of some text. Its plan is made at first use, and again whenever the
// catalog has changed so that the plan no longer stands: a table it was made for is gone or defined
// otherwise, a name means something else, or the search path or a switch differs. The cache finds
// Queries by text, parameter types and PlanScope, least recently used out first. A cache and its
// Queries stay on their loop's thread, and need no lock.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/memory_account.h"
#include "common/sql/error.h"
#include "common/sql/session_context.h"
#include "writer-node/binder/binder.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/parser/parser.h"
#include "writer-node/pgwire/messages.h"
#include "writer-node/planner/plan.h"
#include "writer-node/planner/planner.h"
#include "writer-node/session/plan_history.h"
#include "writer-node/spill/workspace.h"

namespace borealis::session {

// A text that does not change and that copies share: a script's belongs to each of its statements.
class SharedText {
 public:
  SharedText() = default;
  SharedText(std::string text) : text_(std::make_shared<const std::string>(std::move(text))) {}
  SharedText(std::string_view text) : SharedText(std::string(text)) {}
  operator std::string_view() const { return text_ == nullptr ? std::string_view() : *text_; }

 private:
  std::shared_ptr<const std::string> text_;
};

// Who waits for a statement to be parsed and planned. It never outdates a plan.
struct PlanRequester {
  sql::SessionContext* session = nullptr;  // may cancel the work
  spill::Workspace* workspace = spill::Workspace::InMemory();
  size_t pool_bytes = 1u << 30;  // constant for the life of the writer
  friend bool operator==(const PlanRequester&, const PlanRequester&) { return true; }
};

// What the names in a statement mean and how it is planned depends on this, beside the catalog.
struct PlanScope {
  catalog::Oid database = catalog::kDefaultDatabaseOid;
  catalog::Oid role = catalog::kBootstrapRoleOid;
  std::vector<std::string> search_path = {"public"};  // the schemas that the role may use
  std::string temp_schema = {};                       // empty: the session has none
  PlanRequester requester = {};
  planner::PlanSwitches enable = {};
  friend bool operator==(const PlanScope&, const PlanScope&) = default;
};
binder::BindOptions MakeBindOptions(const catalog::SnapshotPtr& catalog, const PlanScope& scope,
                                    std::string_view text);
planner::PlannerOptions MakePlannerOptions(const PlanScope& scope);

struct NormalizedQuery;
class PlanCache;

struct Query {
  SharedText text;                                     // what was given to Parse, for positions
  std::shared_ptr<const parser::Statement> statement;  // null: an empty query
  std::vector<uint32_t> given_types;                   // of $1..; 0: inferred

  bool of_cursor = false;  // its rows carry the keys for WHERE CURRENT OF

  // SELECT, INSERT, UPDATE, DELETE only.
  planner::PlanRef plan;
  uint64_t planned_for = 0;  // number of the newest catalog that the plan is known to stand for
  PlanScope planned_scope;
  std::vector<catalog::StatisticsPtr> planned_statistics;  // of the plan's dependencies
  // What each execution would compute again from `plan`. Emptied when that is replaced.
  struct Memo {
    std::pair<uint64_t, catalog::Oid> allowed_for = {};  // a catalog's number, and a role
    Bytes row_description = {};                          // the message, in UTF-8
    std::vector<pgwire::Format> described_formats = {};
    std::optional<bool> may_gain_from_values = {};  // custom_plans.h
    double cost = 0;                                // set together with that
  } memo;
  PlanHistory history;  // of its executions other than as a named prepared statement

  // The plan of a query that sessions share, or have shared, is charged to none of them.
  bool is_shared = false;
  size_t shared_plan_bytes = 0;
  PlanCache* cache = nullptr;  // while it is in one

  // Those of the function that runs the query, while it does. Null for a client's query.
  binder::Variables* variables = nullptr;
  std::shared_ptr<Query> inner;  // the planned part of DECLARE, EXPLAIN and CREATE TABLE AS

  std::string_view own_text;  // its part of `text`, if that has several statements
  std::shared_ptr<const NormalizedQuery> normalized;  // set when it is first counted
};
using QueryPtr = std::shared_ptr<Query>;

QueryPtr MakeQuery(const SharedText& text, std::shared_ptr<const parser::Statement> statement,
                   const std::vector<uint32_t>& given_types = {});
// Charges the connection for those parts of a query that it was not charged for when they were
// made.
MemoryCharge ChargeForKeeping(const Query& query);
// Returns the query itself or its inner one, whichever is planned; null if neither is.
QueryPtr* PlannedPart(QueryPtr* query);

// SELECT, INSERT, UPDATE, DELETE, MERGE: what is bound, planned and executed.
bool IsPlanned(const parser::Statement& statement);
// Every table that the plan was made for is there, defined alike, and every name means the same.
bool PlanStands(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog);
// Returns whether a table that the plan uses has a namesake earlier in the search path. The plan
// may have been made before that one was there.
bool HasShadowedTable(const planner::Plan& plan, const catalog::CatalogSnapshot& catalog,
                      const PlanScope& scope);
// Of the columns that the client sees.
std::vector<uint32_t> ResultTypes(const planner::Plan& plan);
bool HasResultTypes(const planner::Plan& plan, const std::vector<uint32_t>& types);
// Returns true for a SELECT, also of no columns, and for a change with RETURNING.
inline bool PlanReturnsRows(const planner::Plan& plan) {
  return plan.command == planner::CommandKind::kSelect || plan.visible > 0;
}
// For a plan that is only looked at, and is made again with its locks before it runs.
inline const binder::LockRelations kWithoutLocks;
// Binds a query whose statement is planned.
sql::SqlResult<std::unique_ptr<binder::Statement>> BindQuery(const Query& query,
                                                             const catalog::SnapshotPtr& catalog,
                                                             const PlanScope& scope,
                                                             const binder::LockRelations& lock);
// Makes or revalidates query->plan for the catalog and path. Errors of binding. Neither is returned
// before `lock` has succeeded for the relations that they follow from.
sql::SqlResult<planner::PlanRef> PlanFor(Query* query, const catalog::SnapshotPtr& catalog,
                                         const PlanScope& scope, const binder::LockRelations& lock);
// Of $1...
std::vector<uint32_t> ParamTypes(const planner::Plan& plan);
// The same for parameters whose types are settled. Where this catalog would infer others, *query
// becomes a Query of its own, to which they are given.
sql::SqlResult<planner::PlanRef> PlanWithTypes(QueryPtr* query,
                                               const std::vector<uint32_t>& param_types,
                                               const catalog::SnapshotPtr& catalog,
                                               const PlanScope& scope,
                                               const binder::LockRelations& lock);

class PlanCache {
 public:
  // Longer texts are planned but not kept: bulk INSERTs would take too much memory.
  static constexpr size_t kTextBytesMax = size_t{16} << 10;

  // The caches of so many `loops` divide the memory for plans.
  explicit PlanCache(size_t entries_max, size_t loops = 1)
      : entries_max_(entries_max), loops_(loops) {}
  ~PlanCache() { Clear(); }
  PlanCache(const PlanCache&) = delete;
  PlanCache& operator=(const PlanCache&) = delete;
  // Returns null if the text is not known.
  QueryPtr Find(std::string_view text, const std::vector<uint32_t>& types, const PlanScope& scope);
  // Keeps a query whose text is that one statement, if it is short enough, and either is planned or
  // begins or ends a transaction.
  void Add(const QueryPtr& query, const PlanScope& scope);
  // A Query of one statement (42601 for several), parsed now or before.
  sql::SqlResult<QueryPtr> Parse(std::string_view text, const std::vector<uint32_t>& types,
                                 const PlanScope& scope);
  // Sets the size of the plan of a query in this cache. Drops queries until all plans fit in
  // `bytes_max`, this one first if it alone takes a quarter of that.
  void SetPlanBytes(Query* query, size_t bytes, size_t bytes_max);
  size_t size() const { return entries_.size(); }
  uint64_t hits() const { return hits_; }
  uint64_t misses() const { return misses_; }
  void Clear();

 private:
  using Entry = std::pair<std::string, QueryPtr>;

  void Evict(std::list<Entry>::iterator entry);

  const size_t entries_max_;
  const size_t loops_;
  size_t plan_bytes_ = 0;    // of all entries
  std::list<Entry> recent_;  // most recently used first
  std::unordered_map<std::string, std::list<Entry>::iterator> entries_;
  std::string key_;  // a buffer for looking entries up
  uint64_t hits_ = 0;
  uint64_t misses_ = 0;
};

}  // namespace borealis::session
