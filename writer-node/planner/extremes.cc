// Finds the rows for min() and max() at the ends of indexes.
//
// Each aggregate gets the first row in its own order. Those rows are all among the query's input,
// and each extreme is among them, so the aggregates over just these have the same results.
#include <algorithm>
#include <utility>

#include "common/sql/collation.h"
#include "writer-node/planner/estimates.h"
#include "writer-node/planner/fallback.h"
#include "writer-node/planner/requests.h"

namespace borealis::planner {
namespace {

constexpr size_t kExtremesMax = 8;

struct Extreme {
  SortRequest request;
  Product product;  // of the rows where the argument is not NULL
};

std::optional<Extreme> ExtremeOf(Planner& planner, const binder::AggregateSpec& call,
                                 const Product& input) {
  if (call.aggregate->sort_operator.empty() || call.filter != nullptr || call.args.size() != 1 ||
      !call.order_by.empty()) {
    return std::nullopt;
  }
  const sql::Expr* argument = call.args[0].get();
  if (argument->kind == sql::ExprKind::kRelabel && ColumnIdOf(*argument) >= 0 &&
      sql::SameOrder(argument->type.collation.get(), argument->args[0]->type.collation.get())) {
    argument = argument->args[0].get();
  }
  const bool max = call.aggregate->sort_operator == ">";
  Extreme extreme{{{{OrderIdOf(planner, *argument), max, max}}, 1}, input};
  if (extreme.request.columns[0].id == -1) return std::nullopt;
  extreme.request.guarded = MayFallBack(planner);
  ExprPtr& present = planner.made_exprs_.emplace_back(
      sql::MakeUnary(sql::ExprKind::kIsNull, sql::Clone(*argument), {sql::oid::kBool, -1}));
  present->negated = true;
  extreme.product.conditions.push_back(present.get());
  return extreme;
}

// Returns whether several runs see the same rows. A nested query that has nested queries itself is
// planned only once, or else each level would double the work.
bool MayRunAgain(const Planner& planner, const Product& input) {
  const binder::Statement& statement = *planner.statement_;
  const bool top = planner.depth_ <= 1;
  const auto item_repeats = [&](const binder::From* item) {
    return (top || item->kind == binder::FromKind::kTable) &&
           !binder::CallsVolatile(statement, *item);
  };
  const auto condition_repeats = [&](const sql::Expr* e) {
    return (top || !sql::HasSubplans(*e)) && !binder::CallsVolatile(statement, *e);
  };
  return std::ranges::all_of(input.items, item_repeats) &&
         std::ranges::all_of(input.conditions, condition_repeats);
}

Rel KeepColumns(Planner& planner, Rel rel, const std::map<int, sql::Type>& columns) {
  auto project = std::make_unique<Project>();
  Rel out;
  for (const auto& [id, type] : columns) {
    project->exprs.push_back(
        planner.Lower(*sql::MakeColumn(static_cast<uint32_t>(id), type), rel.ids));
    const auto slot = std::ranges::find(rel.ids, id) - rel.ids.begin();
    const bool own = slot < std::ssize(rel.ids);
    project->columns.push_back(
        {own ? rel.node->columns[static_cast<size_t>(slot)].name : "", type});
    out.ids.push_back(id);
  }
  Stack(std::move(project), &rel);
  out.node = std::move(rel.node);
  return out;
}

// Yields the columns that the aggregates read, of the first row if the order is the wanted one.
Rel PlanFirstRow(Planner& planner, const Extreme& extreme,
                 const std::map<int, sql::Type>& columns) {
  Rel rel = PlanProduct(planner, extreme.product, &extreme.request);
  if (Planner::Satisfies(rel, extreme.request)) {
    auto limit = std::make_unique<Limit>();
    limit->limit = sql::MakeConst({sql::oid::kInt8, -1}, sql::Datum::Int(1));
    Stack(std::move(limit), &rel);
    LimitEstimate(1, rel.node.get());
  }
  return KeepColumns(planner, std::move(rel), columns);
}

}  // namespace

std::optional<Rel> PlanExtremes(Planner& planner, const binder::Query& query,
                                const Product& input) {
  if (query.aggregates.empty() || query.aggregates.size() > kExtremesMax ||
      !query.group_by.empty() || !query.set_columns.empty() || input.items.empty()) {
    return std::nullopt;
  }
  std::vector<Extreme> extremes;
  std::map<int, sql::Type> columns;
  double cost = 0;
  for (const binder::AggregateSpec& call : query.aggregates) {
    std::optional<Extreme> extreme = ExtremeOf(planner, call, input);
    if (!extreme) return std::nullopt;
    extremes.push_back(std::move(*extreme));
    columns.merge(binder::OuterColumns(*planner.statement_, *call.args[0]));
  }
  if (extremes.size() > 1 && !MayRunAgain(planner, input)) return std::nullopt;
  for (const Extreme& extreme : extremes) {
    const Estimate estimate = EstimateProduct(planner, extreme.product, &extreme.request);
    if (estimate.sorted == 0) return std::nullopt;
    cost += CostFor(planner, estimate, &extreme.request);
  }
  const Estimate plain = EstimateProduct(planner, input, nullptr);
  if (cost > plain.cost + plain.rows * kAggregatedRowCost) return std::nullopt;
  Rel rel = PlanFirstRow(planner, extremes[0], columns);
  for (size_t i = 1; i < extremes.size(); ++i) {
    rel.node = MakeAppend(std::move(rel.node), PlanFirstRow(planner, extremes[i], columns).node);
  }
  if (IsSafer(planner, plain.cost + plain.rows * kAggregatedRowCost,
              CostAtRisk(planner, *rel.node)) &&
      MayFallBack(planner)) {
    const auto all_rows = [&] {
      return KeepColumns(planner, PlanProduct(planner, input, nullptr), columns);
    };
    AddFallback(planner, all_rows, nullptr, static_cast<double>(extremes.size()), &rel);
  }
  return rel;
}

}  // namespace borealis::planner
