// Declares the prepared statements of a session.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "writer-node/catalog/virtual_tables.h"
#include "writer-node/session/plan_cache.h"

namespace borealis::session {

// A prepared statement: of Parse, or of PREPARE.
struct Prepared {
  QueryPtr query;
  MemoryCharge charge;  // for `query`
  bool from_sql = false;
  std::string_view own_text;  // PREPARE's part of the query's text, if that has several statements
  int64_t created = 0;        // a timestamptz
  // Of $1.., given or settled by its first plan: values are read as these whatever the catalog says
  // later.
  std::vector<uint32_t> param_types;
  // Of its first plan: clients rely on them, so another answer later is 0A000.
  std::optional<std::vector<uint32_t>> result_types;
  // Null for the unnamed statement. Shared with its portals, which may outlive it.
  std::shared_ptr<PlanHistory> history;
};
// Shared, because a function that a statement's arguments call may deallocate it.
using PreparedPtr = std::shared_ptr<Prepared>;

// Keeps them by name; the empty name is the unnamed statement. They do not follow transactions.
// Used by the session's fiber.
class PreparedStatements {
 public:
  static constexpr size_t kStatementsMax = 10000;

  // Has `changed` called with the name of each statement that is added or dropped.
  void Watch(std::function<void(const std::string&)> changed) { changed_ = std::move(changed); }

  // Fails with 42P05 if the name is taken, and with 53000.
  sql::SqlStatus CheckCanAdd(const std::string& name) const;
  // Fails as CheckCanAdd() does.
  sql::SqlStatus Add(const std::string& name, Prepared prepared);
  // Fails with 26000.
  sql::SqlResult<PreparedPtr> Find(std::string_view name) const;
  // Does nothing if there is none.
  void Drop(const std::string& name);
  // Drops all but the unnamed one, as DEALLOCATE ALL does.
  void DropNamed();
  // Returns the rows of pg_prepared_statements.
  std::vector<catalog::PreparedRow> Rows() const;

 private:
  std::map<std::string, PreparedPtr, std::less<>> statements_;
  std::function<void(const std::string&)> changed_;  // may be empty
};

}  // namespace borealis::session
