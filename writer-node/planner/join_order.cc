// A greedy search finds a first plan. If an exhaustive one would take less time than that plan is
// expected to run, dynamic programming then finds the best bushy plan without needless products:
// DPccp of Moerkotte and Neumann, "Analysis of Two Existing and One New Dynamic Programming
// Algorithm for the Generation of Optimal Bushy Join Trees without Cross Products" (VLDB 2006).
#include "writer-node/planner/join_order.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <unordered_map>
#include <utility>

namespace borealis::planner {
namespace {

constexpr size_t kFirstLeavesMax = 6;
constexpr size_t kSearchedLeavesMax = 24;  // beyond that, the first connected leaf is next
constexpr double kPairCost = 20;           // of trying one pair of sets
constexpr double kPairsMin = 100, kPairsMax = 6000;
constexpr double kLaterRowCost = 5;  // later joins pay for each row of a greedy step

using Bits = uint64_t;

// Lists each pair of disjoint, connected sets that an edge connects, once.
class PairLister {
 public:
  PairLister(std::vector<Bits> neighbors, size_t pairs_max)
      : neighbors_(std::move(neighbors)), pairs_max_(pairs_max) {}

  // Returns none if there are too many. The parts of a set come before it.
  std::optional<std::vector<std::pair<Bits, Bits>>> List() {
    for (size_t i = neighbors_.size(); i-- > 0;) {
      const Bits first = Bits{1} << i;
      const auto pair_up = [this](Bits set) { return AddComplements(set); };
      if (!pair_up(first) || !Grow(first, UpTo(first), pair_up)) return std::nullopt;
    }
    std::ranges::stable_sort(pairs_, {},
                             [](const auto& p) { return std::popcount(p.first | p.second); });
    return std::move(pairs_);
  }

 private:
  static Bits UpTo(Bits bit) { return bit | (bit - 1); }
  static Bits Lowest(Bits set) { return set & -set; }

  Bits Neighbors(Bits set) const {
    Bits all = 0;
    for (; set != 0; set &= set - 1) all |= neighbors_[static_cast<size_t>(std::countr_zero(set))];
    return all;
  }

  // Visits the connected supersets of `set` that add nothing of `excluded`, until that returns
  // false.
  template <typename Visit>
  bool Grow(Bits set, Bits excluded, const Visit& visit) {
    const Bits next = Neighbors(set) & ~excluded & ~set;
    for (Bits part = Lowest(next); part != 0; part = next & (part - next)) {
      if (!visit(set | part) || !Grow(set | part, excluded | next, visit)) return false;
    }
    return true;
  }

  bool AddComplements(Bits left) {
    const Bits excluded = UpTo(Lowest(left)) | left;
    const Bits next = Neighbors(left) & ~excluded;
    const auto add = [&](Bits right) {
      pairs_.emplace_back(left, right);
      return pairs_.size() <= pairs_max_;
    };
    for (Bits rest = next; rest != 0; rest &= rest - 1) {
      const Bits first = Lowest(rest);
      if (!add(first) || !Grow(first, excluded | (next & UpTo(first)), add)) return false;
    }
    return true;
  }

  const std::vector<Bits> neighbors_;
  const size_t pairs_max_;
  std::vector<std::pair<Bits, Bits>> pairs_;
};

// Returns the neighbors of each leaf. Parts of the graph that no condition connects have to meet in
// a product, so the first leaf of each becomes a neighbor of all earlier parts.
std::vector<Bits> ConnectedGraph(const JoinModel& model) {
  std::vector<Bits> neighbors;
  for (size_t i = 0; i < model.size(); ++i) neighbors.push_back(model.neighbors(i).low());
  Bits reached = 0;
  for (size_t first = 0; first < neighbors.size(); ++first) {
    if ((reached >> first & 1) != 0) continue;
    Bits part = Bits{1} << first;
    for (Bits known = 0; known != part;) {
      known = part;
      for (size_t i = 0; i < neighbors.size(); ++i)
        part |= (known >> i & 1) != 0 ? neighbors[i] : 0;
    }
    neighbors[first] |= reached;
    for (size_t i = 0; i < neighbors.size(); ++i) neighbors[i] |= (reached >> i & 1) << first;
    reached |= part;
  }
  return neighbors;
}

[[noreturn]] void FailCircle() {
  throw PlanFailure{sql::InternalError("FROM items depend on one another in a circle")};
}

}  // namespace

// Returns the smallest leaves, and those that give the requested order.
std::vector<size_t> JoinSearch::FirstLeaves() const {
  std::vector<size_t> firsts;
  for (size_t i = 0; i < model_.size(); ++i) {
    if (methods_.OfLeaf(i).cheapest != nullptr) firsts.push_back(i);
  }
  if (firsts.empty()) FailCircle();
  std::ranges::stable_sort(firsts, {}, [this](size_t i) { return methods_.OfLeaf(i).rows; });
  const size_t tried = model_.size() > kSearchedLeavesMax ? 1 : kFirstLeavesMax;
  std::vector<size_t> out;
  for (const size_t first : firsts) {
    const bool ordered = methods_.OfLeaf(first).requested != nullptr && !sort_->columns.empty();
    if (out.size() < (ordered ? 2 * tried : tried)) out.push_back(first);
  }
  return out;
}

// Adds the cheapest connected leaf, on either side, until none is left.
JoinPlans JoinSearch::Greedy(size_t first) {
  JoinPlans joined = methods_.OfLeaf(first);
  LeafSet near = model_.neighbors(first);
  const bool quick = model_.size() > kSearchedLeavesMax;
  const auto weight = [](const JoinPlans& plans) {
    return plans.cheapest->estimate.cost + plans.rows * kLaterRowCost;
  };
  for (size_t count = 1; count < model_.size(); ++count) {
    JoinPlans best;
    size_t added = 0;
    for (const bool connected : {true, false}) {
      for (size_t i = 0; i < model_.size() && !(quick && best.cheapest != nullptr); ++i) {
        if (joined.leaves.Has(i) || (connected && !near.Has(i))) continue;
        JoinPlans next;
        if (!methods_.Join(joined, methods_.OfLeaf(i), &next) && connected) continue;
        if (!quick) methods_.Join(methods_.OfLeaf(i), joined, &next);
        if (next.cheapest == nullptr ||
            (best.cheapest != nullptr && weight(next) >= weight(best))) {
          continue;
        }
        best = std::move(next);
        added = i;
      }
      if (best.cheapest != nullptr) break;
    }
    if (best.cheapest == nullptr) FailCircle();
    joined = std::move(best);
    near |= model_.neighbors(added);
  }
  return joined;
}

std::optional<JoinPlans> JoinSearch::Exhaustive(size_t pairs_max) {
  if (model_.size() > kSearchedLeavesMax) return std::nullopt;
  const auto pairs = PairLister(ConnectedGraph(model_), pairs_max).List();
  if (!pairs) return std::nullopt;
  std::unordered_map<Bits, JoinPlans> best;
  for (size_t i = 0; i < model_.size(); ++i) best[Bits{1} << i] = methods_.OfLeaf(i);
  for (const auto& [a, b] : *pairs) {
    const JoinPlans &left = best[a], &right = best[b];
    JoinPlans& both = best[a | b];
    methods_.Join(left, right, &both);
    methods_.Join(right, left, &both);
  }
  const JoinPlans& all = best[(Bits{1} << model_.size()) - 1];
  return all.cheapest != nullptr ? std::optional(all) : std::nullopt;
}

const JoinPlan& JoinSearch::Better(const JoinPlans& plans) const {
  const bool requested =
      plans.requested != nullptr && CostFor(planner_, plans.requested->estimate, sort_) <
                                        CostFor(planner_, plans.cheapest->estimate, sort_);
  return requested ? *plans.requested : *plans.cheapest;
}

const JoinPlan& JoinSearch::Best() {
  const JoinPlans first = Greedy(FirstLeaves()[0]);
  methods_.SetResultRows(first.rows);
  const double affordable =
      std::fmin(std::fmax(first.cheapest->estimate.cost / kPairCost, kPairsMin), kPairsMax);
  if (const auto all = Exhaustive(static_cast<size_t>(affordable))) return Better(*all);
  const JoinPlan* best = first.cheapest;
  for (const size_t leaf : FirstLeaves()) {
    const JoinPlan& plan = Better(Greedy(leaf));
    if (CostFor(planner_, plan.estimate, sort_) < CostFor(planner_, best->estimate, sort_)) {
      best = &plan;
    }
  }
  return *best;
}

}  // namespace borealis::planner
