#include "writer-node/planner/parallel.h"

#include <algorithm>
#include <utility>

#include "writer-node/catalog/row_keys.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {
namespace {

// Costs are in rows that one member reads and sends. The first piece runs alone, the others on all
// members, and what they return is sent and decoded as in a plain scan.
constexpr double kParallelStartCost = 40000;
constexpr double kParallelReadCost = 0.25;
constexpr double kReturnedRowCost = 0.25, kReturnedWidthCost = 0.75;
constexpr double kFewGroups = 1000;

bool NeedsColumn(const TableAccess& access, size_t position) {
  return access.needed.empty() || (position < access.needed.size() && access.needed[position]);
}

// Returns the needed columns by rising id, each with its position in the table's row.
std::vector<std::pair<sql::RowColumn, uint32_t>> NeededColumnsOf(const TableAccess& access) {
  std::vector<sql::RowColumn> all = catalog::RowColumnsOf(*access.table);
  std::vector<std::pair<sql::RowColumn, uint32_t>> needed;
  for (uint32_t i = 0; i < all.size(); ++i) {
    if (NeedsColumn(access, i)) needed.emplace_back(std::move(all[i]), i);
  }
  std::ranges::sort(needed, {}, [](const auto& column) { return column.first.id.value(); });
  return needed;
}

bool AddAggregation(const Aggregate& node, fragment::Translator* translator,
                    fragment::Fragment* fragment) {
  if (node.sets.size() != 1 || node.sets[0].size() != node.keys.size() ||
      !std::ranges::is_sorted(node.sets[0])) {
    return false;
  }
  fragment->aggregates = true;
  const auto add_key = [&](const ExprPtr& key) { return translator->AddKey(*key, fragment); };
  const auto add_call = [&](const AggregateCall& call) {
    return !call.distinct && call.order_keys.empty() &&
           translator->AddCall(*call.aggregate, call.args, call.filter.get(), fragment);
  };
  return std::ranges::all_of(node.keys, add_key) && std::ranges::all_of(node.calls, add_call);
}

TableAccess* AccessOfNode(PlanNode* node) {
  if (node->kind == NodeKind::kTableScan) return static_cast<TableScan*>(node);
  if (node->kind == NodeKind::kIndexScan) return static_cast<IndexScan*>(node);
  if (node->kind == NodeKind::kPointGet) return static_cast<PointGet*>(node);
  return node->kind == NodeKind::kLookupJoin ? static_cast<LookupJoin*>(node) : nullptr;
}

// Returns whether the node reads ranges of a stored table's rows in ascending order.
bool ReadsRowRanges(const PlanNode& node) {
  if (node.kind == NodeKind::kTableScan) {
    const auto& scan = static_cast<const TableScan&>(node);
    return !scan.backward && !scan.search;
  }
  if (node.kind != NodeKind::kIndexScan) return false;
  const auto& scan = static_cast<const IndexScan&>(node);
  const auto is_primary = [&](const IndexRange& range) {
    return range.index == scan.table->primary.id;
  };
  return !scan.backward && is_primary(scan) && std::ranges::all_of(scan.alternatives, is_primary);
}

// How the rows of a node are used.
struct Use {
  bool once = true;        // it is opened once
  bool to_the_end = true;  // all of them are read
};

void ChooseParallel(const PlanNode& node, const PlanNode* parent, Use use, TableAccess* scan) {
  // Merging a group costs the writer more than adding a row does.
  const bool grouped = parent != nullptr && parent->kind == NodeKind::kAggregate &&
                       (parent->rows < kFewGroups || parent->rows < node.rows / 2);
  scan->partial_aggregation =
      grouped && MakeFragment(*scan, static_cast<const Aggregate*>(parent), {}).has_value();
  scan->parallel = ParallelScan::kPossible;
  if (!use.to_the_end || node.cost < kParallelStartCost) return;
  const fragment::Fragment sent = MakeFragment(*scan, nullptr, {}).value_or(fragment::Fragment());
  const double returned = scan->partial_aggregation ? parent->rows
                          : sent.filter != nullptr  ? node.rows
                                                    : node.cost;
  const double width = static_cast<double>(sent.columns.size()) /
                       static_cast<double>(std::max<size_t>(node.columns.size(), 1));
  const double cost = kParallelStartCost + node.cost * kParallelReadCost +
                      returned * (kReturnedRowCost + kReturnedWidthCost * width);
  if (cost < node.cost) scan->parallel = ParallelScan::kCheaper;
}

void FinishNode(const PlanNode& finished, const PlanNode* parent, Use use) {
  auto& node = const_cast<PlanNode&>(finished);  // the plan is not shared yet
  if (TableAccess* access = AccessOfNode(&node)) {
    access->decoder = MakeRowDecoder(*access);
    const bool stored = access->table->persistence != catalog::Persistence::kTemporary;
    if (use.once && stored && ReadsRowRanges(node)) ChooseParallel(node, parent, use, access);
  }
  if (node.kind == NodeKind::kLimit) use.to_the_end = false;
  if (node.kind == NodeKind::kSort || node.kind == NodeKind::kAggregate) use.to_the_end = true;
  const std::vector<const PlanNode*> children = Children(node);
  for (size_t i = 0; i < children.size(); ++i) {
    Use of_child = use;
    if (i == 1 && node.kind == NodeKind::kHashJoin) of_child.to_the_end = true;
    if (i == 1 && (node.kind == NodeKind::kNestedLoop || node.kind == NodeKind::kRecursiveUnion)) {
      of_child.once = false;
    }
    FinishNode(*children[i], &node, of_child);
  }
}

}  // namespace

void FinishAccesses(Plan* plan) {
  // Code and volatile calls can change the rows or the settings that a scan reads.
  const bool allowed = !plan->code.runs && !plan->calls_volatile && !plan->modifying_ctes;
  FinishNode(*plan->root, nullptr, {allowed, true});
  for (const Subplan& subplan : plan->subplans) {
    FinishNode(*subplan.plan, nullptr, {allowed && subplan.bindings.empty(), false});
  }
  for (const PlannedCte& cte : plan->ctes) FinishNode(*cte.plan, nullptr, {allowed, false});
}

sql::RowDecoder MakeRowDecoder(const TableAccess& access) {
  std::vector<sql::RowColumn> columns;
  std::vector<uint32_t> slots;
  for (auto& [column, position] : NeededColumnsOf(access)) {
    columns.push_back(std::move(column));
    slots.push_back(position);
  }
  return sql::RowDecoder(columns, slots);
}

std::optional<fragment::Fragment> MakeFragment(const TableAccess& scan, const Aggregate* aggregate,
                                               fragment::Translator::Evaluate evaluate) {
  fragment::Fragment made;
  std::vector<int> slots(scan.table->columns.size(), -1);
  for (auto& [column, position] : NeededColumnsOf(scan)) {
    slots[position] = static_cast<int>(made.columns.size());
    column.type = {fragment::PortableType(column.type)};
    made.columns.push_back(std::move(column));
  }
  fragment::Translator translator(std::move(slots), std::move(evaluate));
  const bool whole_filter = translator.SetFilter(scan.filter.get(), &made);
  if (aggregate != nullptr && !(whole_filter && AddAggregation(*aggregate, &translator, &made))) {
    return std::nullopt;
  }
  return made;
}

}  // namespace borealis::planner
