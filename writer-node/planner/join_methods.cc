#include "writer-node/planner/join_methods.h"

#include <algorithm>

#include "writer-node/planner/estimates.h"
#include "writer-node/planner/fixed_groups.h"

namespace borealis::planner {
namespace {

// Each further estimate of a nested query would multiply the work at each level.
constexpr int kEstimateDepthMax = 2;
// A hash join that keeps an order cannot spill.
constexpr double kOrderedHashRowsMax = 100'000;
constexpr double kMergedRowsMin = 2000;  // below that, a hash table is always as good
constexpr double kAntiShareMin = 0.1;
constexpr double kGroupLookupCost = 100;  // to start an aggregation, and to keep its result

bool StopsAtFirstMatch(JoinKind kind) {
  return kind == JoinKind::kSemi || kind == JoinKind::kAnti;
}

}  // namespace

struct JoinMethods::Candidate {
  const JoinPlan& left;
  const JoinPlan& right;
  JoinPlans* out;
  bool direct;
  JoinKind kind;
  bool requested;  // it competes for JoinPlans::requested
  JoinMethod method = JoinMethod::kHash;
  bool swapped = false;
  const JoinKey* merge_key = nullptr;
  int order_predicate = -1;
  Estimate estimate = {};  // at first that of the left side
};

JoinMethods::JoinMethods(Planner& planner, JoinModel* model, const SortRequest* sort)
    : planner_(planner), model_(*model), enable_(planner.options_.enable), sort_(sort) {
  for (size_t i = 0; i < model_.size(); ++i) {
    const JoinLeaf& leaf = model_.graph().leaves[i];
    JoinPlan plan{
        .leaf = static_cast<int>(i), .leaves = LeafSet::Of(i), .estimate = model_.alone(i)};
    plan.estimate.sorted = 0;
    direct_leaves_.push_back(&plans_.emplace_back(plan));
    JoinPlans& plans = leaves_.emplace_back(JoinPlans{plan.leaves, plan.leaf});
    if (leaf.kind == JoinKind::kInner && leaf.needs.empty()) plans.cheapest = direct_leaves_.back();
    if (!leaf.unique_keys.empty()) {
      const double groups = GroupCount(planner_, leaf.items, leaf.unique_keys, plan.estimate.rows);
      plan.estimate.cost +=
          plan.estimate.rows * (kHashProbeCost + LargeHashCost(groups)) + groups * kHashBuildCost;
      plan.estimate.rows = groups;
      plans.cheapest = &plans_.emplace_back(plan);
    }
    plans.rows = plan.estimate.rows;
  }
}

void JoinMethods::SetResultRows(double rows) {
  if (sort_ == nullptr) return;
  result_rows_ = rows;
  share_ = WantedShare(*sort_, rows);
  for (size_t i = 0; i < leaves_.size(); ++i) AddRequestedLeaf(i);
}

std::optional<SortRequest> JoinMethods::RequestOfLeaf(size_t leaf) const {
  const JoinLeaf& own = model_.graph().leaves[leaf];
  SortRequest request;
  request.any_order = sort_->any_order;
  request.guarded = sort_->guarded;
  request.groups = model_.alone(leaf).rows;  // a sort below the joins has to keep all rows
  if (sort_->limited()) {
    request.wanted_rows =
        sort_->wanted_rows * request.groups / std::min(result_rows_, sort_->groups);
  }
  for (OrderedColumn column : sort_->columns) {
    if (column.id >= 0) {
      column.id = model_.EqualColumnIn(leaf, column.id);
    } else if (column.id == -1 || !IsSubset(ColumnsOfOrderId(planner_, column.id), own.ids)) {
      column.id = -1;
    }
    if (column.id == -1) break;
    request.columns.push_back(column);
  }
  const size_t needed = sort_->any_order ? sort_->columns.size() : !sort_->columns.empty();
  return request.columns.size() >= needed ? std::optional(std::move(request)) : std::nullopt;
}

void JoinMethods::AddRequestedLeaf(size_t index) {
  const JoinLeaf& leaf = model_.graph().leaves[index];
  if (leaves_[index].cheapest == nullptr || leaf.kind != JoinKind::kInner) return;
  const std::optional<SortRequest> request = RequestOfLeaf(index);
  if (!request) return;
  JoinPlan plan = *leaves_[index].cheapest;
  plan.requested = true;
  if (leaf.table() != nullptr || planner_.estimate_depth_ < kEstimateDepthMax) {
    plan.estimate = EstimateLeaf(planner_, leaf, &*request);
  }
  std::vector<ExprPtr> columns;
  std::vector<const sql::Expr*> keys;
  for (const OrderedColumn& column : request->columns) {
    // An expression might fail for rows that the joins drop, so only an index may give its order.
    if (column.id < 0 && plan.estimate.sorted < request->columns.size()) return;
    if (column.id < 0) continue;
    keys.push_back(
        columns.emplace_back(sql::MakeColumn(static_cast<uint32_t>(column.id), {})).get());
  }
  if (plan.estimate.sorted < request->columns.size() && sort_->hashes && enable_.hashagg) return;
  plan.estimate = AfterSort(planner_, plan.estimate, *request);
  plan.estimate.run_share = 1 / GroupCount(planner_, leaf.items, keys, plan.estimate.rows);
  leaves_[index].requested = &plans_.emplace_back(std::move(plan));
}

SortRequest JoinMethods::RequestOfKey(const KeySide& side) {
  SortRequest request;
  request.columns.push_back({side.id});
  return request;
}

JoinMethods::Probe JoinMethods::FindProbe(size_t index, const std::vector<Conjunct*>& on) {
  const JoinLeaf& leaf = model_.graph().leaves[index];
  const double alone = model_.alone(index).cost;
  const auto is_plain = [&](const binder::From* item) {
    return item->kind != binder::FromKind::kSubquery &&
           !binder::CallsVolatile(*planner_.statement_, *item);
  };
  if (leaf.lateral) return {JoinMethod::kParameter, kReopenCost + alone};
  if (on.empty()) return {};
  std::optional<Estimate> again;
  const bool grouped = leaf.items.size() == 1 && planner_.estimate_depth_ < kEstimateDepthMax &&
                       FixedGroups(planner_, *leaf.items[0], on).rest().size() < on.size();
  if (leaf.table() != nullptr || grouped) {
    std::vector<Conjunct*> all = leaf.own;
    all.insert(all.end(), on.begin(), on.end());
    again = EstimateItem(planner_, *leaf.items[0], all);
  } else if (leaf.kind != JoinKind::kInner && planner_.estimate_depth_ < kEstimateDepthMax &&
             std::ranges::all_of(leaf.items, is_plain)) {
    again = EstimateProduct(planner_, leaf.With(on), nullptr);
  }
  if (!again) return {};
  if (grouped) again->cost += kGroupLookupCost;
  const double read = StopsAtFirstMatch(leaf.kind) ? std::min(1.0, 2 / again->rows) : 1;
  const auto shortened = [&](double cost) {
    return std::min(again->startup, cost) * (1 - read) + cost * read;
  };
  Probe best;
  // Without an index that the conditions use, one more left row than expected doubles the cost.
  if (again->cost < alone / 2) {
    best = {JoinMethod::kParameter, kReopenCost + shortened(again->cost + again->rows)};
  }
  if (const std::optional<AccessPath> path = LookupPath(planner_, leaf, on)) {
    double each = 0;
    for (const Conjunct* conjunct : leaf.own) each += ConditionCost(planner_, *conjunct->expr);
    const double cost =
        shortened(path->cost + path->rows * each) + PenaltyUnless(enable_.indexscan);
    if (best.method == JoinMethod::kLeaf || cost <= best.cost) best = {JoinMethod::kLookup, cost};
  }
  return best;
}

const JoinMethods::Probe& JoinMethods::ProbeOf(size_t leaf, uint64_t on_mask) {
  const auto [entry, is_new] = probes_.try_emplace({leaf, on_mask});
  if (is_new) entry->second = FindProbe(leaf, model_.ConditionsOfMask(leaf, on_mask));
  return entry->second;
}

double JoinMethods::RowsOf(JoinKind kind, double left, double right) const {
  const double matches = right * facts_.key_share * facts_.rest_share;
  const double matched = std::min({1.0, matches, facts_.found_share});
  if (facts_.unmatched_only) kind = JoinKind::kAnti;
  const double each = kind == JoinKind::kSemi   ? matched
                      : kind == JoinKind::kAnti ? std::max(kAntiShareMin, 1 - matched)
                      : kind == JoinKind::kLeft ? matches + 1 - matched
                                                : matches;
  return std::clamp(left * each * facts_.after_share, 1.0, kEstimateMax);
}

bool JoinMethods::Join(const JoinPlans& left, const JoinPlans& right, JoinPlans* out) {
  planner_.CheckCancel();
  if (left.cheapest == nullptr) return false;
  bool connected = false;
  if (right.single >= 0) {
    const auto index = static_cast<size_t>(right.single);
    if (right.cheapest != direct_leaves_[index] && model_.needs(index).IsWithin(left.leaves)) {
      JoinPlansOf(left, *direct_leaves_[index], true, out);
      connected = facts_.connected || model_.graph().leaves[index].lateral;
    }
  }
  if (right.cheapest == nullptr) return connected;
  JoinPlansOf(left, *right.cheapest, false, out);
  return connected || facts_.connected;
}

void JoinMethods::JoinPlansOf(const JoinPlans& left, const JoinPlan& right, bool direct,
                              JoinPlans* out) {
  model_.Describe({left.leaves, left.rows}, {right.leaves, right.estimate.rows}, right.leaf, direct,
                  &facts_);
  const JoinLeaf* leaf =
      right.leaf < 0 ? nullptr : &model_.graph().leaves[static_cast<size_t>(right.leaf)];
  const JoinKind kind = direct ? leaf->kind : JoinKind::kInner;
  if (out->rows == 0) {
    out->leaves = left.leaves | right.leaves;
    out->rows = RowsOf(kind, left.rows, right.estimate.rows);
  }
  const bool lateral = leaf != nullptr && leaf->lateral;
  for (const bool requested : {false, true}) {
    const JoinPlan* plan = requested ? left.requested : left.cheapest;
    if (plan == nullptr) continue;
    Candidate candidate{*plan, right, out, direct, kind, requested};
    candidate.estimate = plan->estimate;
    if (!lateral) OfferHash(candidate);
    if (leaf != nullptr && leaf->kind == kind) OfferProbe(candidate);
    if (requested || lateral) continue;
    for (const JoinKey& key : facts_.keys) OfferMerge(candidate, key);
  }
}

void JoinMethods::OfferHash(Candidate candidate) {
  const Estimate left = candidate.estimate;
  const Estimate& right = candidate.right.estimate;
  Estimate& total = candidate.estimate;
  double pairs = left.rows * right.rows * facts_.key_share;
  if (facts_.keys.empty()) {
    total.cost += right.cost + right.rows + pairs * (kLoopedPairCost + facts_.rest_cost) +
                  PenaltyUnless(enable_.nestloop);
    total.startup += right.cost + PenaltyUnless(enable_.nestloop);
    candidate.order_predicate = candidate.left.order_predicate;
    return Offer(candidate);
  }
  if (StopsAtFirstMatch(candidate.kind)) pairs = std::min(pairs, left.rows / facts_.rest_share);
  const double penalty = PenaltyUnless(enable_.hashjoin);
  const auto cost_with = [&](const Estimate& probe, const Estimate& build) {
    const double large = LargeHashCost(build.rows);
    const double built = build.cost + build.rows * (kHashBuildCost + large) + penalty;
    total.startup = probe.startup + built + probe.rows * std::max(0.0, large - 1);
    total.cost = probe.cost + built + probe.rows * (kHashProbeCost + large) +
                 pairs * (kOutputRowCost + facts_.rest_cost);
  };
  cost_with(left, right);
  if (candidate.requested && !sort_->columns.empty() &&
      (!sort_->limited() || right.rows > kOrderedHashRowsMax)) {
    return;
  }
  Offer(candidate);
  if (candidate.kind != JoinKind::kLeft || candidate.requested) return;
  candidate.swapped = true;
  cost_with(right, left);
  Offer(candidate);
}

void JoinMethods::OfferProbe(Candidate candidate) {
  const Probe& probe = ProbeOf(static_cast<size_t>(candidate.right.leaf), facts_.on_mask);
  if (probe.method == JoinMethod::kLeaf) return;
  Estimate& total = candidate.estimate;
  candidate.method = probe.method;
  candidate.order_predicate = candidate.left.order_predicate;
  total.cost += total.rows * probe.cost + candidate.out->rows * kOutputRowCost +
                PenaltyUnless(enable_.nestloop);
  total.startup += probe.cost + PenaltyUnless(enable_.nestloop);
  Offer(candidate);
}

std::pair<Estimate, bool> JoinMethods::InKeyOrder(const JoinPlan& input, int predicate,
                                                  const KeySide& side) {
  Estimate estimate = input.estimate;
  if (input.order_predicate == predicate) return {estimate, false};
  estimate.sorted = 0;
  const JoinLeaf* leaf =
      input.leaf < 0 ? nullptr : &model_.graph().leaves[static_cast<size_t>(input.leaf)];
  if (leaf != nullptr && leaf->table() != nullptr &&
      &input == direct_leaves_[static_cast<size_t>(input.leaf)]) {
    const auto [entry, is_new] = ordered_leaves_.try_emplace(&side);
    if (is_new) {
      const SortRequest request = RequestOfKey(side);
      entry->second = EstimateLeaf(planner_, *leaf, &request);
    }
    estimate = entry->second;
  }
  if (estimate.sorted == 1) return {estimate, false};
  estimate.startup = estimate.cost += SortCost(estimate.rows) + PenaltyUnless(enable_.sort);
  return {estimate, true};
}

void JoinMethods::OfferMerge(Candidate candidate, const JoinKey& key) {
  if (key.left->id < 0 || key.right->id < 0) return;
  const bool serves = result_rows_ > 0 && !sort_->columns.empty() &&
                      !sort_->columns[0].descending && !sort_->columns[0].nulls_first &&
                      model_.AreEqual(sort_->columns[0].id, key.left->id) &&
                      (!sort_->any_order || sort_->columns.size() == 1);
  const double smaller = std::min(candidate.estimate.rows, candidate.right.estimate.rows);
  if (enable_.hashjoin && smaller < kMergedRowsMin) return;
  const auto [left, sorts_left] = InKeyOrder(candidate.left, key.predicate, *key.left);
  const auto [right, sorts_right] = InKeyOrder(candidate.right, key.predicate, *key.right);
  // Two sorts can have all keys. Otherwise the other keys are tested for each pair.
  const double share = sorts_left && sorts_right ? facts_.key_share : key.share;
  const double penalty = PenaltyUnless(enable_.mergejoin);
  candidate.method = JoinMethod::kMerge;
  candidate.merge_key = &key;
  candidate.order_predicate = key.predicate;
  candidate.estimate.startup = left.startup + right.startup + penalty;
  candidate.estimate.cost = left.cost + right.cost + penalty +
                            (left.rows + right.rows) * kMergedRowCost +
                            left.rows * right.rows * share * (kMergedRowCost + facts_.rest_cost);
  Offer(candidate);
  if (!serves) return;
  candidate.requested = true;
  candidate.estimate.sorted = 1;
  candidate.estimate.run_share = 1 / key.left->kept;
  Offer(candidate);
}

double JoinMethods::Score(const Estimate& estimate) const {
  const bool complete = estimate.sorted == sort_->columns.size();
  const double read = std::min(1.0, share_ + (complete ? 0 : 2 * estimate.run_share));
  return estimate.startup + (estimate.cost - estimate.startup) * read +
         (complete ? 0 : read * SortCost(result_rows_) / 2);
}

void JoinMethods::Offer(const Candidate& candidate) {
  Estimate estimate = candidate.estimate;
  estimate.rows = candidate.out->rows;
  estimate.cost = std::min(estimate.cost, kAllRows);
  estimate.startup = std::min(estimate.startup, estimate.cost);
  if (!candidate.requested) estimate.sorted = 0;
  const JoinPlan*& best = candidate.requested ? candidate.out->requested : candidate.out->cheapest;
  if (best != nullptr && (candidate.requested ? Score(estimate) >= Score(best->estimate)
                                              : estimate.cost >= best->estimate.cost)) {
    return;
  }
  best = &plans_.emplace_back(JoinPlan{
      candidate.method, &candidate.left, &candidate.right, -1, candidate.direct, candidate.swapped,
      candidate.requested, candidate.merge_key != nullptr ? *candidate.merge_key : JoinKey(),
      candidate.order_predicate, candidate.out->leaves, estimate});
}

}  // namespace borealis::planner
