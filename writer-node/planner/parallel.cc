#include "writer-node/planner/parallel.h"

#include <algorithm>
#include <utility>

#include "common/sql/io.h"
#include "writer-node/planner/parallel_fragment.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {
namespace {

// Costs are in rows that one member reads and sends. The first piece runs alone, the others on all
// members, and what they return is sent and decoded as in a plain scan.
constexpr double kParallelStartCost = 40000;
constexpr double kParallelReadCost = 0.25;
constexpr double kReturnedRowCost = 0.25, kReturnedWidthCost = 0.75;
constexpr double kFewGroups = 1000;
constexpr double kComputedGroupShare = 0.01;
constexpr double kRowsPerPiece = 262144;  // of column segments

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
    return !scan.backward && !scan.search && scan.distinct_columns == 0;
  }
  if (node.kind != NodeKind::kIndexScan) return false;
  const auto& scan = static_cast<const IndexScan&>(node);
  const auto is_primary = [&](const IndexRange& range) {
    return range.index == scan.table->primary.id;
  };
  return !scan.backward && scan.distinct_columns == 0 && scan.skipped_columns == 0 &&
         is_primary(scan) && std::ranges::all_of(scan.alternatives, is_primary);
}

// How the rows of a node are used.
struct Use {
  bool once = true;        // it is opened once
  bool to_the_end = true;  // all of them are read
};

// Returns the number of groups to expect. The estimate for a computed key is that of its columns,
// which for the usual ones, such as a month or a remainder, is far too high.
double ExpectedGroups(const Aggregate& aggregate, double input_rows) {
  const bool computed = std::ranges::any_of(aggregate.keys, [](const ExprPtr& key) {
    return key->kind != sql::ExprKind::kColumn && key->kind != sql::ExprKind::kRelabel;
  });
  return computed ? std::min(aggregate.rows, input_rows * kComputedGroupShare) : aggregate.rows;
}

void ChooseParallel(const PlanNode& node, const Consumer& consumer, Use use, TableAccess* scan) {
  // Merging a group costs the writer more than adding a row does.
  const Aggregate* const aggregate = consumer.aggregate();
  const double input_rows =
      consumer.joins.empty() ? node.rows : std::min(node.rows, consumer.joins.back()->rows);
  const bool grouped =
      aggregate != nullptr && !aggregate->sorted &&
      (aggregate->rows < kFewGroups || ExpectedGroups(*aggregate, input_rows) < input_rows / 2);
  scan->parallel = ParallelScan::kPossible;
  const bool large = use.to_the_end && scan->scanned_rows >= kParallelStartCost;
  if (!grouped && !large) return;
  const fragment::Fragment sent = MakeFragment(*scan, consumer, grouped, {});
  scan->partial_aggregation = sent.aggregates;
  if (!large) return;
  const double width = static_cast<double>(sent.columns.size()) /
                       static_cast<double>(std::max<size_t>(node.columns.size(), 1));
  const double cost =
      kParallelStartCost + scan->scanned_rows * kParallelReadCost +
      ReturnedRows(node, *scan, consumer, sent) * (kReturnedRowCost + kReturnedWidthCost * width);
  if (cost < scan->scanned_rows) scan->parallel = ParallelScan::kCheaper;
}

// Returns how a node uses its child at `position`, given the use of its own rows.
Use UseOfChild(const PlanNode& node, size_t position, Use use) {
  if (node.kind == NodeKind::kLimit)
    use.to_the_end &= static_cast<const Limit&>(node).limit == nullptr;
  if (node.kind == NodeKind::kSort) use.to_the_end |= static_cast<const Sort&>(node).presorted == 0;
  if (node.kind == NodeKind::kAggregate) {
    use.to_the_end |= !static_cast<const Aggregate&>(node).sorted;
  }
  if (position == 1 && node.kind == NodeKind::kHashJoin) use.to_the_end = true;
  if (position == 1 &&
      (node.kind == NodeKind::kNestedLoop || node.kind == NodeKind::kRecursiveUnion)) {
    use.once = false;
  }
  return use;
}

void FinishNode(const PlanNode& finished, const Ancestry* above, Use use) {
  auto& node = const_cast<PlanNode&>(finished);  // the plan is not shared yet
  if (TableAccess* access = AccessOfNode(&node)) {
    access->decoder = MakeRowDecoder(*access);
    const bool stored = access->table->persistence != catalog::Persistence::kTemporary;
    if (use.once && stored && ReadsRowRanges(node)) {
      ChooseParallel(node, ConsumerOf(node, above), use, access);
    }
  }
  const Ancestry ancestry{&node, above};
  const std::vector<const PlanNode*> children = Children(node);
  for (size_t i = 0; i < children.size(); ++i) {
    FinishNode(*children[i], &ancestry, UseOfChild(node, i, use));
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

double ReturnedRows(const PlanNode& node, const TableAccess& scan, const Consumer& consumer,
                    const fragment::Fragment& sent) {
  const double passing = sent.filter != nullptr ? node.rows : scan.scanned_rows;
  if (sent.reduction == fragment::Reduction::kNone && !sent.aggregates) return passing;
  // Each piece may return its own top rows, or all groups.
  const double pieces = std::max(1.0, scan.scanned_rows / kRowsPerPiece);
  if (sent.reduction == fragment::Reduction::kTop) return std::min(passing, sent.limit * pieces);
  const Aggregate* const aggregate = consumer.aggregate();
  if (aggregate == nullptr) return std::min(passing, consumer.node->rows * pieces);
  return sent.aggregates ? std::min(passing, ExpectedGroups(*aggregate, node.rows) * pieces)
                         : passing / 2;
}

ColumnMark ColumnMarkOf(const catalog::TableDescriptor& table) {
  for (const catalog::NamedValue& option : table.options) {
    if (option.name != "columnar") continue;
    const sql::SqlResult<sql::Datum> value = sql::TextInput({sql::oid::kBool}, option.value);
    return value.ok() && value->is_true() ? ColumnMark::kWanted : ColumnMark::kUnwanted;
  }
  const bool brin =
      std::ranges::count(table.secondary, "brin", &catalog::IndexDescriptor::method) > 0;
  return brin ? ColumnMark::kWanted : ColumnMark::kNone;
}

}  // namespace borealis::planner
