#include "writer-node/executor/scan_fragment.h"

#include <algorithm>
#include <utility>

#include "writer-node/executor/join_table.h"
#include "writer-node/planner/parallel.h"

namespace borealis::executor {
namespace {

bool HasBarrier(const sql::Expr& filter) {
  if (filter.kind != sql::ExprKind::kAnd) return fragment::IsBarrier(filter);
  return std::ranges::any_of(filter.args, [](const sql::ExprPtr& arg) { return HasBarrier(*arg); });
}

bool JoinsFit(const planner::Consumer& consumer, const PartialGroupSink& sink,
              ScanFragment::JoinLimits limits) {
  ScanFragment::JoinLimits total;
  for (const planner::HashJoin* join : consumer.joins) {
    const JoinTable* const table = sink.TableOf(*join);
    if (table == nullptr) return false;
    total.rows += static_cast<double>(table->size());
    total.bytes += table->bytes();
  }
  return total.rows <= limits.rows && total.bytes <= limits.bytes;
}

SqlStatus CopyJoinRows(ExecState* state, const planner::HashJoin& join, const JoinTable& table,
                       fragment::JoinRows* out) {
  const size_t keys = join.key_types.size();
  const std::vector<size_t> slots = planner::JoinedSlots(join);
  Row right(join.right->columns.size()), row(keys + slots.size());
  for (size_t id = 0; id < table.size(); ++id) {
    SQL_RETURN_IF_ERROR(state->CheckCancel());
    table.Widen(id, right.data(), row.data());
    for (size_t i = 0; i < slots.size(); ++i) row[keys + i].Alias(right[slots[i]]);
    out->Add(row.data());
  }
  return {};
}

}  // namespace

SqlStatus ScanPart::SetRecords(ByteView encoded, std::shared_ptr<const void> pin) {
  records.Clear();
  records.pins.push_back(std::move(pin));
  ByteReader in(encoded);
  while (in.left() > 0) records.rows.push_back({{}, in.Take(in.Varint())});
  return in.ok() ? SqlStatus() : SqlStatus("XX001", "a member has sent malformed rows");
}

ScanFragment::ScanFragment(const ScanRequest& scan, JoinLimits limits)
    : consumer(planner::ConsumerOf(scan.reader.state()->plan, scan.node)) {
  ExecState* const state = scan.reader.state();
  const planner::TableAccess& access = scan.reader.access();
  // What fails here is left out of the fragment, and fails again if a row comes to it.
  const auto evaluate = [state](const sql::Expr& expr) -> std::optional<Datum> {
    SqlResult<Datum> value = state->Eval(expr);
    return value.ok() ? std::optional(std::move(*value)) : std::nullopt;
  };
  const bool aggregates = access.partial_aggregation && scan.sink != nullptr &&
                          &scan.sink->aggregate_node() == consumer.aggregate() &&
                          JoinsFit(consumer, *scan.sink, limits);
  bool whole_filter = false;
  fragment = planner::MakeFragment(access, consumer, aggregates, evaluate, &whole_filter);
  // The filter of a join above the consumer must not change which rows that makes its result of.
  // An aggregate, the only consumer above joins, sees to that itself. Nor may a filter select among
  // rows whose policy is still to be tested: EXPLAIN counts those.
  const bool unchecked = !whole_filter && HasBarrier(*access.filter);
  if ((consumer.node == nullptr || !consumer.joins.empty()) && !unchecked) {
    planner::AddKeyFilters(access, scan.filters, &fragment);
  }
  if (whole_filter)
    result = fragment.aggregates ? ScanPart::Kind::kGroups : ScanPart::Kind::kPassedRows;
  returned_rows = planner::ReturnedRows(scan.node, access, consumer, fragment);
  env::HoldLoopLock();  // a sub-select may have released it
  fragment.unicode = state->context.session->UnicodeAware();
}

SqlStatus ScanFragment::FillJoins(const ScanRequest& scan) {
  for (size_t i = 0; i < fragment.joins.size(); ++i) {
    const planner::HashJoin& join = *consumer.joins[i];
    SQL_RETURN_IF_ERROR(CopyJoinRows(scan.reader.state(), join, *scan.sink->TableOf(join),
                                     fragment.joins[i].rows.get()));
  }
  return {};
}

}  // namespace borealis::executor
