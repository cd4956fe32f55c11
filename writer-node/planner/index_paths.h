// Finds the ways in which indexes can serve the conditions on one table. Private to this module.
#pragma once

#include <vector>

#include "writer-node/planner/bound_index.h"
#include "writer-node/planner/costs.h"
#include "writer-node/planner/key_condition.h"

namespace borealis::planner {

// What conditions say about the keys of one index. The expressions are not lowered yet.
struct IndexMatch {
  const catalog::IndexDescriptor* index = nullptr;
  const std::vector<ExprPtr>* keys = nullptr;  // of the index
  size_t skipped_columns = 0;                  // see IndexScan
  IndexRange range;
  std::vector<const sql::Expr*> fixed;  // the condition for each of range.equal
  std::vector<const sql::Expr*> exact;  // the conditions that all rows in the range fulfill
  bool point = false;                   // whole keys of a unique index
  bool restricts = false;               // it leaves some rows of the table out
  bool index_only = false;              // the entries have all needed columns
  double rows = 0;
  double cost = 0;
};

// The rows in any of the matches; several stand for the alternatives of an OR.
using IndexPath = std::vector<IndexMatch>;

// Borrows its arguments, and the results borrow the conditions.
class IndexPathFinder {
 public:
  IndexPathFinder(Planner& planner, const binder::From& from)
      : planner_(planner),
        from_(from),
        rows_(planner.RowCount(*from.table)),
        costs_(ReadCostsOf(planner, *from.table)) {}

  double rows() const { return rows_; }
  const ReadCosts& costs() const { return costs_; }

  // Returns the whole table, a path for each index that has all rows in question, and paths for the
  // ORs among the conditions; or only a path to a single row. No condition may be volatile.
  std::vector<IndexPath> FindAll(const std::vector<const sql::Expr*>& conditions);
  // Uses equalities without sub-selects only. Requires a public index without a predicate.
  std::optional<IndexMatch> MatchEqualities(const catalog::IndexDescriptor& index,
                                            const std::vector<const sql::Expr*>& conditions);
  // Returns what inverted indexes can say about the conditions, not lowered (index_search.cc).
  std::optional<IndexSearch> FindSearch(const std::vector<const sql::Expr*>& conditions) const;

 private:
  // Conditions that all hold.
  struct Conjunction {
    std::vector<const sql::Expr*> all;
    std::vector<KeyCondition> keyed;
    size_t whole = 0;  // so many of `all` need no test if a partial index's predicate implies them
  };

  const BoundIndex* FindIndex(const catalog::IndexDescriptor& index) const {
    return FindBoundIndex(planner_, from_, index);
  }
  // `implied` are conditions that the index's predicate implies, and that will not be tested.
  bool EntriesSuffice(const catalog::IndexDescriptor& index,
                      const std::vector<const sql::Expr*>& implied) const;
  bool IsReadOnlyBy(int id, const std::vector<const sql::Expr*>& conditions) const;
  // Returns whether the index has all rows that satisfy the conditions.
  static bool Covers(const BoundIndex& index, const std::vector<const sql::Expr*>& conditions);
  std::optional<IndexSearch> Search(const std::vector<const BoundIndex*>& indexes,
                                    const std::vector<const sql::Expr*>& conditions,
                                    bool any_of) const;
  std::optional<IndexSearch> SearchCall(const std::vector<const BoundIndex*>& indexes,
                                        const sql::Expr& call) const;
  void AddConditions(const std::vector<const sql::Expr*>& conditions, bool subselects,
                     Conjunction* out) const;
  std::optional<IndexMatch> Match(const BoundIndex& index, const Conjunction& conditions,
                                  size_t skipped_columns = 0) const;
  void AddSkipScan(const BoundIndex& index, const Conjunction& conditions,
                   std::vector<IndexPath>* paths) const;
  void Estimate(const BoundIndex& index, std::vector<const sql::Expr*> used,
                const std::vector<const sql::Expr*>& implied, IndexMatch* match) const;
  void AddOrPaths(const sql::Expr& any_of, const Conjunction& others,
                  std::vector<IndexPath>* paths) const;

  Planner& planner_;
  const binder::From& from_;
  const double rows_;
  const ReadCosts costs_;
  std::vector<const BoundIndex*> indexes_;
  mutable std::vector<ExprPtr> folded_keys_;  // what KeyCondition::key may point at
};

}  // namespace borealis::planner
