// Lets a grouped sub-select in FROM make only the groups whose keys are asked for. The values may
// be those of an outer row, so that a join can look up one group at a time. Private to this module.
#pragma once

#include <span>
#include <vector>

#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {

// Returns the key of GROUP BY that a column of the item shows, if leaving out some groups changes
// no other row of the item; else null.
const sql::Expr* GroupKeyBehind(const Planner& planner, const binder::From& from, int id);

// While it lives, the sub-select is estimated and planned as if its WHERE had the conjuncts that
// equate a key with a value. The bound query stays as it is, since other plans may lack them.
class FixedGroups {
 public:
  // The item may be of any kind.
  FixedGroups(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& conjuncts);
  ~FixedGroups();
  FixedGroups(const FixedGroups&) = delete;
  FixedGroups& operator=(const FixedGroups&) = delete;

  // Returns the other conjuncts.
  const std::vector<Conjunct*>& rest() const { return rest_; }

 private:
  Planner& planner_;
  const binder::Query* const query_;
  std::vector<Conjunct*> rest_;
};

// Returns the conditions that a FixedGroups has given the query.
std::span<const sql::Expr* const> FixedKeysOf(const Planner& planner, const binder::Query& query);

}  // namespace borealis::planner
