// Finds the ways in which indexes can serve the conditions on one table. Private to this module.
#pragma once

#include <vector>

#include "writer-node/planner/key_condition.h"

namespace borealis::planner {

// What conditions say about the keys of one index. The expressions are not lowered yet.
struct IndexMatch {
  const catalog::IndexDescriptor* index = nullptr;
  IndexRange range;
  std::vector<const sql::Expr*> fixed;  // the condition for each of range.equal
  std::vector<const sql::Expr*> exact;  // the conditions that all rows in the range fulfill
  bool point = false;                   // whole keys of a unique index
  bool restricts = false;               // it leaves some rows of the table out
  double rows = 0;
  double cost = 0;
};

// The rows in any of the matches; several stand for the alternatives of an OR.
using IndexPath = std::vector<IndexMatch>;

// Borrows its arguments, and the results borrow the conditions.
class IndexPathFinder {
 public:
  IndexPathFinder(Planner& planner, const binder::From& from)
      : planner_(planner), from_(from), rows_(planner.RowCount(*from.table)) {}

  // Returns a path for each index that has all rows in question, the primary one first, and paths
  // for the ORs among the conditions. None of these may be volatile.
  std::vector<IndexPath> FindAll(const std::vector<const sql::Expr*>& conditions);
  // Uses equalities without sub-selects only. Requires a public index without a predicate.
  IndexMatch MatchEqualities(const catalog::IndexDescriptor& index,
                             const std::vector<const sql::Expr*>& conditions);
  // Returns what inverted indexes can say about the conditions (index_search.cc).
  std::optional<IndexSearch> FindSearch(const std::vector<const sql::Expr*>& conditions) const;

 private:
  // An index with its expressions over the column numbers of `from`.
  struct BoundIndex {
    const catalog::IndexDescriptor* descriptor = nullptr;
    std::vector<ExprPtr> keys;
    ExprPtr predicate;
  };
  // Conditions that all hold.
  struct Conjunction {
    std::vector<const sql::Expr*> all;
    std::vector<KeyCondition> keyed;
  };

  std::optional<BoundIndex> BindIndex(const catalog::IndexDescriptor& index) const;
  // Returns whether the index has all rows that satisfy the conditions.
  static bool Covers(const BoundIndex& index, const std::vector<const sql::Expr*>& conditions);
  std::optional<IndexSearch> Search(const std::vector<BoundIndex>& indexes,
                                    const std::vector<const sql::Expr*>& conditions,
                                    bool any_of) const;
  std::optional<IndexSearch> SearchCall(const std::vector<BoundIndex>& indexes,
                                        const sql::Expr& call) const;
  void AddConditions(const std::vector<const sql::Expr*>& conditions, bool subselects,
                     Conjunction* out) const;
  std::optional<IndexMatch> Match(const BoundIndex& index, const Conjunction& conditions) const;
  void Estimate(const BoundIndex& index, std::vector<const sql::Expr*> used,
                IndexMatch* match) const;
  void AddOrPaths(const sql::Expr& any_of, const Conjunction& others,
                  std::vector<IndexPath>* paths) const;

  Planner& planner_;
  const binder::From& from_;
  const double rows_;
  std::vector<BoundIndex> indexes_;
  mutable std::vector<ExprPtr> folded_keys_;  // what KeyCondition::key may point at
};

}  // namespace borealis::planner
