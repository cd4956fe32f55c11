#include "writer-node/planner/parallel_fragment.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <set>

#include "writer-node/catalog/row_keys.h"
#include "writer-node/planner/plan_family.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {
namespace {

// What an unknown limit or offset is taken for while the statement is planned.
constexpr int64_t kAssumedTopRows = 100;

std::optional<Consumer> SearchConsumer(const PlanNode& node, const Ancestry* above,
                                       const PlanNode& scan) {
  if (&node == &scan) return ConsumerOf(scan, above);
  const Ancestry ancestry{&node, above};
  for (const PlanNode* child : Children(node)) {
    if (std::optional<Consumer> found = SearchConsumer(*child, &ancestry, scan)) return found;
  }
  return std::nullopt;
}

// Returns none for a join that keeps unmatched right rows, which no single piece can know.
std::optional<fragment::JoinKind> FragmentKindOf(JoinKind kind) {
  switch (kind) {
    case JoinKind::kInner:
      return fragment::JoinKind::kInner;
    case JoinKind::kLeft:
      return fragment::JoinKind::kLeft;
    case JoinKind::kSemi:
      return fragment::JoinKind::kSemi;
    case JoinKind::kAnti:
      return fragment::JoinKind::kAnti;
    case JoinKind::kRight:
    case JoinKind::kFull:
      break;
  }
  return std::nullopt;
}

// Returns the slots of the left row, followed by the right one, that a join yields.
std::vector<int> OutputSlotsOf(const HashJoin& join) {
  if (join.output) return *join.output;
  std::vector<int> all(join.columns.size());
  std::iota(all.begin(), all.end(), 0);
  return all;
}

// Returns a type that holds the keys of both sides, which may be numbers of different widths.
sql::Type FragmentKeyType(const sql::Type& type) {
  const sql::TypeOid portable = fragment::PortableType(type);
  if (portable == sql::oid::kInt2 || portable == sql::oid::kInt4) return {sql::oid::kInt8};
  return {portable == sql::oid::kFloat4 ? sql::oid::kFloat8 : portable};
}

// Adds a consumer's work to a fragment. Each method returns false if that is not portable, and may
// leave a part of it behind.
class ConsumerTranslator {
 public:
  ConsumerTranslator(const Consumer& consumer, fragment::Translator* translator,
                     fragment::Fragment* out)
      : consumer_(consumer), translator_(*translator), out_(*out) {}

  bool AddAggregation(const Aggregate& node) {
    if (node.sets.size() != 1 || node.sets[0].size() != node.keys.size() ||
        !std::ranges::is_sorted(node.sets[0])) {
      return false;
    }
    out_.aggregates = true;
    const auto add_call = [this](const AggregateCall& call) {
      return !call.distinct && call.order_keys.empty() &&
             translator_.AddCall(*call.aggregate, call.args, call.filter.get(), &out_);
    };
    const auto add_join = [this](const HashJoin* join) { return AddJoin(*join); };
    return std::ranges::all_of(consumer_.joins, add_join) && AddKeys(node.keys) &&
           std::ranges::all_of(node.calls, add_call);
  }

  // If all calls are DISTINCT ones, a row that repeats the keys and the arguments has no effect.
  bool AddDistinctArguments(const Aggregate& node) {
    const auto add_call = [this](const AggregateCall& call) {
      return call.distinct && call.filter == nullptr && AddKeys(call.args);
    };
    out_.reduction = fragment::Reduction::kDistinct;
    return !node.calls.empty() && std::ranges::all_of(node.calls, add_call) && AddKeys(node.keys);
  }

  bool AddDistinct(const Distinct& node) {
    out_.reduction = fragment::Reduction::kDistinct;
    const size_t count = node.slots.empty() ? node.child->columns.size() : node.slots.size();
    for (size_t i = 0; i < count; ++i) {
      if (!AddSlot(*node.child, node.slots.empty() ? i : node.slots[i])) return false;
    }
    return count > 0;
  }

  bool AddTop(const Sort& node) {
    const std::optional<int64_t> limit = CountOf(node.limit), offset = CountOf(node.offset);
    if (!limit || !offset || *limit == 0 || *limit + *offset > fragment::kTopRowsMax) return false;
    out_.reduction = fragment::Reduction::kTop;
    out_.limit = static_cast<uint32_t>(*limit + *offset);
    for (const SortKey& key : node.keys) {
      if (!AddSlot(*node.child, key.slot)) return false;
      out_.order.push_back({key.descending, key.nulls_first});
    }
    return !node.keys.empty();
  }

 private:
  // Makes the translator read the join's rows from then on.
  bool AddJoin(const HashJoin& node) {
    fragment::Join& join = out_.joins.emplace_back();
    join.kind = *FragmentKindOf(node.join);
    std::vector<sql::Type> key_types, value_types;
    for (size_t i = 0; i < node.left_keys.size(); ++i) {
      join.keys.push_back(translator_.Translate(*node.left_keys[i]));
      key_types.push_back(FragmentKeyType(node.key_types[i]));
    }
    std::vector<int> right(node.right->columns.size(), -1);
    for (const size_t slot : JoinedSlots(node)) {
      right[slot] = width_++;
      value_types.push_back({fragment::PortableType(node.right->columns[slot].type)});
    }
    join.rows = std::make_unique<fragment::JoinRows>(std::move(key_types), std::move(value_types));
    translator_.AppendSlots(right);
    if (node.condition != nullptr) join.condition = translator_.Translate(*node.condition);
    translator_.MapSlots(OutputSlotsOf(node));
    return fragment::HasPortableKeys(join) &&
           (node.condition == nullptr || join.condition != nullptr);
  }

  bool AddKeys(const std::vector<ExprPtr>& keys) {
    return std::ranges::all_of(
        keys, [this](const ExprPtr& key) { return translator_.AddKey(*key, &out_); });
  }

  // Adds a value of the consumer's input as a key.
  bool AddSlot(const PlanNode& input, size_t slot) {
    const sql::Type& type = input.columns[slot].type;
    const ExprPtr column = sql::MakeColumn(static_cast<uint32_t>(slot), type);
    const sql::Expr* key = column.get();
    for (const Project* project : consumer_.projects) {
      if (key->kind != sql::ExprKind::kColumn) return false;
      key = project->exprs[key->slot].get();
    }
    // The consumer compares by the type and collation of its input's column.
    return translator_.AddKey(*key, &out_) &&
           out_.keys.back()->type.oid == fragment::PortableType(type);
  }

  std::optional<int64_t> CountOf(const ExprPtr& count) {
    if (count == nullptr) return 0;
    const ExprPtr value = translator_.Translate(*count);
    if (value == nullptr || value->kind != sql::ExprKind::kConst) return std::nullopt;
    if (value->value.kind() != sql::DatumKind::kInt) {
      const bool unknown = !translator_.evaluates() && count->kind != sql::ExprKind::kConst;
      return unknown ? std::optional(kAssumedTopRows) : std::nullopt;
    }
    const int64_t number = value->value.int_value();
    return number >= 0 && number <= fragment::kTopRowsMax ? std::optional(number) : std::nullopt;
  }

  const Consumer& consumer_;
  fragment::Translator& translator_;
  fragment::Fragment& out_;
  int width_ =
      static_cast<int>(out_.columns.size());  // of the fragment's row, with the joins so far
};

void RemoveConsumerWork(fragment::Fragment* made) {
  made->aggregates = false;
  made->reduction = fragment::Reduction::kNone;
  made->joins.clear();
  made->keys.clear();
  made->calls.clear();
  made->order.clear();
}

void AddConsumerWork(const Consumer& consumer, bool aggregate, fragment::Translator* translator,
                     fragment::Fragment* made) {
  if (consumer.positions != nullptr) {
    constexpr int kSystemColumns[] = {-1, -1};  // of a FamilyScan
    translator->MapSlots(*consumer.positions);
    translator->AppendSlots(kSystemColumns);
  }
  ConsumerTranslator work(consumer, translator, made);
  const PlanNode& node = *consumer.node;
  if (aggregate && consumer.aggregate() != nullptr) {
    if (work.AddAggregation(*consumer.aggregate())) return;
    RemoveConsumerWork(made);
  }
  if (!consumer.joins.empty()) return;
  const bool reduces = node.kind == NodeKind::kSort ? work.AddTop(static_cast<const Sort&>(node))
                       : node.kind == NodeKind::kDistinct
                           ? work.AddDistinct(static_cast<const Distinct&>(node))
                           : work.AddDistinctArguments(*consumer.aggregate());
  if (!reduces) RemoveConsumerWork(made);
}

}  // namespace

Consumer ConsumerOf(const PlanNode& scan, const Ancestry* above) {
  Consumer consumer;
  const PlanNode* input = &scan;
  if (above != nullptr && above->node->kind == NodeKind::kFamilyScan) {
    const auto& family = static_cast<const FamilyScan&>(*above->node);
    const auto own =
        std::ranges::find(family.scans, &scan, [](const PlanPtr& p) { return p.get(); });
    consumer.positions = &family.family->members[own - family.scans.begin()].positions;
    input = &family;
    above = above->above;
  }
  for (; above != nullptr && above->node->kind == NodeKind::kHashJoin; above = above->above) {
    const auto& join = static_cast<const HashJoin&>(*above->node);
    if (join.left.get() != input || !FragmentKindOf(join.join) ||
        consumer.joins.size() == fragment::kJoinsMax)
      return {};
    consumer.joins.push_back(&join);
    input = &join;
  }
  for (; above != nullptr && above->node->kind == NodeKind::kProject; above = above->above) {
    consumer.projects.insert(consumer.projects.begin(), static_cast<const Project*>(above->node));
  }
  if (above == nullptr || (!consumer.joins.empty() && above->node->kind != NodeKind::kAggregate))
    return {};
  const PlanNode& node = *above->node;
  const bool shares = node.kind == NodeKind::kSort
                          ? static_cast<const Sort&>(node).limit != nullptr
                          : node.kind == NodeKind::kDistinct ||
                                (node.kind == NodeKind::kAggregate && consumer.projects.empty());
  consumer.node = &node;
  return shares ? consumer : Consumer();
}

Consumer ConsumerOf(const Plan& plan, const PlanNode& scan) {
  std::vector<const PlanNode*> roots = {plan.root.get()};
  for (const Subplan& subplan : plan.subplans) roots.push_back(subplan.plan.get());
  for (const PlannedCte& cte : plan.ctes) roots.push_back(cte.plan.get());
  for (const PlanNode* root : roots) {
    if (std::optional<Consumer> found = SearchConsumer(*root, nullptr, scan)) return *found;
  }
  return {};
}

std::vector<std::pair<sql::RowColumn, uint32_t>> NeededColumnsOf(const TableAccess& access) {
  std::vector<sql::RowColumn> all = catalog::RowColumnsOf(*access.table);
  std::vector<std::pair<sql::RowColumn, uint32_t>> needed;
  for (uint32_t i = 0; i < all.size(); ++i) {
    if (access.needed.empty() || (i < access.needed.size() && access.needed[i])) {
      needed.emplace_back(std::move(all[i]), i);
    }
  }
  std::ranges::sort(needed, {}, [](const auto& column) { return column.first.id.value(); });
  return needed;
}

std::vector<size_t> JoinedSlots(const HashJoin& join) {
  const std::vector<int> output = OutputSlotsOf(join);
  std::set<size_t> read(output.begin(), output.end());
  if (join.condition != nullptr) {
    sql::Visit(*join.condition, [&read](const sql::Expr& e) {
      if (e.kind == sql::ExprKind::kColumn) read.insert(e.slot);
      return true;
    });
  }
  std::vector<size_t> slots;
  for (const size_t slot : read) {
    if (slot >= join.left->columns.size()) slots.push_back(slot - join.left->columns.size());
  }
  return slots;
}

fragment::Fragment MakeFragment(const TableAccess& scan, const Consumer& consumer, bool aggregate,
                                const fragment::Translator::Evaluate& evaluate,
                                bool* whole_filter) {
  fragment::Fragment made;
  std::vector<int> slots(scan.table->columns.size(), -1);
  for (auto& [column, position] : NeededColumnsOf(scan)) {
    slots[position] = static_cast<int>(made.columns.size());
    column.type = {fragment::PortableType(column.type)};
    made.columns.push_back(std::move(column));
  }
  fragment::Translator translator(std::move(slots), evaluate);
  const bool whole = translator.SetFilter(scan.filter.get(), &made);
  if (whole_filter != nullptr) *whole_filter = whole;
  if (whole && consumer.node != nullptr) {
    AddConsumerWork(consumer, aggregate, &translator, &made);
  }
  return made;
}

void AddKeyFilters(const TableAccess& scan, std::span<const sql::ColumnFilter> filters,
                   fragment::Fragment* out) {
  size_t bytes = 0;
  for (const sql::ColumnFilter& filter : filters) {
    const auto column =
        std::ranges::find(out->columns, scan.table->columns[filter.slot].id, &sql::RowColumn::id);
    if (column == out->columns.end() || out->key_filters.size() == fragment::kKeyFiltersMax ||
        bytes + filter.keys->bytes() > fragment::kKeyFilterBytesMax) {
      continue;
    }
    bytes += filter.keys->bytes();
    out->key_filters.push_back(
        {static_cast<uint32_t>(column - out->columns.begin()), *filter.keys});
  }
}

}  // namespace borealis::planner
