// Says which conditions of a join graph apply when two sets of its leaves are joined, and how many
// pairs of rows pass them. Private to this module.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "writer-node/planner/column_estimates.h"
#include "writer-node/planner/costs.h"
#include "writer-node/planner/join_graph.h"
#include "writer-node/planner/leaf_set.h"

namespace borealis::planner {

// One side of an equality, or one column of a class.
struct KeySide {
  const sql::Expr* expr = nullptr;
  LeafSet leaves;
  int id = -1;  // of a column that a merge join can use
  ValueEstimate values = {};
  double kept = 1;           // the distinct values that pass the leaves' own conditions
  double bounded_share = 1;  // of those values, the ones within the bounds of its class
  // Once these leaves are joined with its own, it has no more than so many values.
  LeafSet narrowing = {};
  double narrowed = kAllRows;
};

// A condition over several leaves, or a class of equal columns. All columns of a class within one
// set of joined leaves are equal, so a join has to equate only one of each side.
struct JoinPredicate {
  LeafSet leaves;
  int owner = -1;                // the leaf whose ON it is part of
  Conjunct* conjunct = nullptr;  // null for a class
  std::vector<KeySide> sides;    // empty unless it can be hashed
  bool implied = false;          // by the leaves' own conditions
  bool unmatched_only = false;   // IS NULL of a column that only an outer join makes NULL
  double share = 1;              // of the pairs that pass, where it is no key
  double cost = 0;
};

// An equality between the two sides of one join.
struct JoinKey {
  int predicate = -1;
  const KeySide* left = nullptr;
  const KeySide* right = nullptr;
  double share = 1;
};

struct JoinFacts {
  std::vector<JoinKey> keys;
  double key_share = 1;         // of the pairs, those with equal keys
  double rest_share = 1;        // of these, those that pass the rest of ON
  double rest_cost = 0;         // for each of them
  double found_share = 1;       // of the left rows, those whose keys the right side has
  double after_share = 1;       // of the result, the rows that pass the conditions above the join
  bool unmatched_only = false;  // one of those, which has no part in the share
  // If the right side is one leaf: which of its first 64 predicates are part of ON.
  uint64_t on_mask = 0;
  bool connected = false;
};

// One side of a join.
struct JoinedLeaves {
  const LeafSet& leaves;
  double rows;
};

struct JoinConditions {
  std::vector<Conjunct*> on;
  std::vector<Conjunct*> after;
};

// A join is "direct" if its right side is one leaf that is joined by its own kind and ON. Any other
// is an inner join. Borrows the graph, and adds conjuncts to its storage.
class JoinModel {
 public:
  JoinModel(Planner& planner, JoinGraph* graph);

  const JoinGraph& graph() const { return graph_; }
  size_t size() const { return graph_.leaves.size(); }
  // Of a leaf: its estimate under its own conditions, the leaves that it reads, and those with
  // which it shares a predicate.
  const Estimate& alone(size_t leaf) const { return leaves_[leaf].alone; }
  const LeafSet& needs(size_t leaf) const { return leaves_[leaf].needs; }
  const LeafSet& neighbors(size_t leaf) const { return leaves_[leaf].neighbors; }

  LeafSet LeavesOf(const std::set<int>& ids) const;

  // `single` is the leaf of `right` if that has only one, else -1. Overwrites *facts.
  void Describe(JoinedLeaves left, JoinedLeaves right, int single, bool direct, JoinFacts* facts);
  JoinConditions Conditions(const LeafSet& left, const LeafSet& right, int single, bool direct);
  // Returns conditions like those of a join with that JoinFacts::on_mask.
  std::vector<Conjunct*> ConditionsOfMask(size_t leaf, uint64_t mask);

  // Adds the columns of these leaves that their joins with the others will read.
  void AddLaterReads(const LeafSet& joined, std::set<int>* ids) const;
  // Returns a column of the leaf that is equal to this one in the result, or -1.
  int EqualColumnIn(size_t leaf, int id) const;
  bool AreEqual(int a, int b) const;

 private:
  struct LeafFacts {
    Estimate alone;
    LeafSet needs, neighbors;
    std::vector<int> predicates;
  };
  struct PairFacts {
    double domain = 1;
    double common_share = 0;
  };
  // The predicates that equate the columns of a table's unique key, if those are several.
  struct UniqueKey {
    size_t leaf = 0;
    std::vector<int> predicates;
    double rows = 1;
  };

  KeySide MakeSide(const sql::Expr& expr, bool mergeable) const;
  void AddPredicate(JoinPredicate predicate);
  void AddCondition(Conjunct* conjunct, int owner);
  void AddClass(const EqualClass& equal);
  void AddUniqueKeys(size_t leaf);
  void NoteNarrowing(size_t leaf);

  template <typename Fn>
  void ForEachApplying(const LeafSet& left, const LeafSet& right, int single, bool direct,
                       const Fn& fn) const;
  std::optional<JoinKey> KeyOf(int predicate, JoinedLeaves left, JoinedLeaves right,
                               JoinFacts* facts);
  double CombinedShare(const std::vector<JoinKey>& keys, const LeafSet& left,
                       const LeafSet& right) const;
  Conjunct* Equality(const KeySide& a, const KeySide& b);

  Planner& planner_;
  JoinGraph& graph_;
  std::vector<const binder::From*> items_;  // of all leaves
  std::map<int, size_t> leaf_of_;           // by column
  std::map<int, int> class_of_;             // by column, the predicate
  std::vector<LeafFacts> leaves_;
  std::vector<JoinPredicate> predicates_;
  std::vector<UniqueKey> unique_keys_;
  std::map<std::pair<int, int>, Conjunct*> equalities_;  // by their columns, the lower first
  std::map<std::pair<const KeySide*, const KeySide*>, PairFacts> pairs_;
};

}  // namespace borealis::planner
