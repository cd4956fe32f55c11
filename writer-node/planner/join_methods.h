// Finds the best methods of joining two sets of leaves. Private to this module.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "writer-node/planner/join_model.h"

namespace borealis::planner {

enum class JoinMethod : uint8_t {
  kLeaf,       // no join
  kHash,       // without keys, a loop over the kept rows of the right side
  kLookup,     // LookupJoin
  kParameter,  // runs the right leaf again for each left row
  kMerge,
};

// A tree of joins. The leaf of a semi join is made distinct, unless it is the right side of a
// direct join.
struct JoinPlan {
  JoinMethod method = JoinMethod::kLeaf;
  const JoinPlan* left = nullptr;
  const JoinPlan* right = nullptr;
  int leaf = -1;  // of kLeaf
  bool direct = false;
  bool swapped = false;  // a left join by hash keeps its left side in the table
  // It is planned for the request: a leaf is read in that order, and a hash join keeps it.
  bool requested = false;
  JoinKey merge_key = {};
  int order_predicate = -1;  // the rows ascend by the key of that predicate
  LeafSet leaves = {};
  Estimate estimate = {};
};

// The plans for one set of leaves that later joins may build on. Either may be null.
struct JoinPlans {
  LeafSet leaves;
  int single = -1;  // the leaf, if there is only one
  double rows = 0;  // 0 until it has a plan
  const JoinPlan* cheapest = nullptr;
  const JoinPlan* requested = nullptr;  // the best that has the order and can stop early
};

// Owns all plans that it makes.
class JoinMethods {
 public:
  // `sort` may be null.
  JoinMethods(Planner& planner, JoinModel* model, const SortRequest* sort);

  // Plans for the request from now on, given the expected number of rows of all joins.
  void SetResultRows(double rows);
  const JoinPlans& OfLeaf(size_t leaf) const { return leaves_[leaf]; }
  // Improves *out by joins of these sides, where they are valid. Returns whether a condition
  // connects them.
  bool Join(const JoinPlans& left, const JoinPlans& right, JoinPlans* out);

  // Returns the part of the request that a leaf can serve when it is read first.
  std::optional<SortRequest> RequestOfLeaf(size_t leaf) const;
  static SortRequest RequestOfKey(const KeySide& side);

 private:
  // The best way to find the rows of a leaf for one left row.
  struct Probe {
    JoinMethod method = JoinMethod::kLeaf;  // kLeaf: there is none
    double cost = 0;
  };
  struct Candidate;

  const Probe& ProbeOf(size_t leaf, uint64_t on_mask);
  Probe FindProbe(size_t leaf, const std::vector<Conjunct*>& on);
  void AddRequestedLeaf(size_t leaf);
  double RowsOf(JoinKind kind, double left, double right) const;
  void JoinPlansOf(const JoinPlans& left, const JoinPlan& right, bool direct, JoinPlans* out);
  void OfferHash(Candidate candidate);
  void OfferProbe(Candidate candidate);
  void OfferMerge(Candidate candidate, const JoinKey& key);
  // Returns the input in the order of a key, and whether that takes a sort.
  std::pair<Estimate, bool> InKeyOrder(const JoinPlan& input, int predicate, const KeySide& side);
  void Offer(const Candidate& candidate);
  double Score(const Estimate& estimate) const;

  Planner& planner_;
  JoinModel& model_;
  const PlanSwitches& enable_;
  const SortRequest* const sort_;
  double result_rows_ = 0;  // 0: the request is ignored
  double share_ = 1;        // of those, the rows that are read if they have the order
  std::deque<JoinPlan> plans_;
  std::vector<JoinPlans> leaves_;
  std::vector<const JoinPlan*> direct_leaves_;
  std::map<std::pair<size_t, uint64_t>, Probe> probes_;
  std::map<const KeySide*, Estimate> ordered_leaves_;
  JoinFacts facts_;  // of the join at hand
};

}  // namespace borealis::planner
