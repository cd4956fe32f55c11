// Plans SELECT and VALUES.
#include <algorithm>
#include <utility>

#include "writer-node/planner/estimates.h"
#include "writer-node/planner/fallback.h"
#include "writer-node/planner/recheck.h"
#include "writer-node/planner/requests.h"

namespace borealis::planner {
namespace {

// Returns the item of FROM, at whatever depth of joins, whose rows are to be locked.
const binder::From* LockedItem(const binder::Query& query, const binder::LockSpec& lock) {
  std::vector<const binder::From*> queue;
  for (const auto& item : query.from) queue.push_back(item.get());
  while (!queue.empty()) {
    const binder::From* item = queue.back();
    queue.pop_back();
    if (item->left != nullptr) queue.push_back(item->left.get());
    if (item->right != nullptr) queue.push_back(item->right.get());
    const bool leaf = item->left == nullptr && !item->columns.empty();
    if (leaf && item->columns[0].id == lock.relation_first_column) return item;
  }
  throw PlanFailure{sql::InternalError("a locked table is missing")};
}

// Plans everything before the select list.
Rel PlanSelect(Planner& planner, const binder::Query& query, const SortRequest& outputs) {
  // LockRows needs the primary key, which nothing else may name.
  for (const auto& lock : query.locks) planner.whole_rows_.insert(lock.relation_first_column);
  const SelectInput input(planner, query);
  const std::optional<SortRequest> request = InputRequest(planner, query, outputs);
  const SortRequest* const sort = request ? &*request : nullptr;
  std::optional<Rel> extremes = PlanExtremes(planner, query, input.product);
  Rel rel = extremes ? std::move(*extremes) : PlanProduct(planner, input.product, sort);
  rel = PlanSetCalls(planner, query, binder::SetStage::kBeforeGroups, std::move(rel));
  if (query.aggregated) rel = PlanAggregate(planner, query, sort, std::move(rel));
  rel = PlanSetCalls(planner, query, binder::SetStage::kBeforeWindows, std::move(rel));
  rel = PlanWindows(planner, query, std::move(rel));
  return PlanSetCalls(planner, query, binder::SetStage::kBeforeSort, std::move(rel));
}

Rel OutputsOf(const binder::Query& query, PlanPtr node) {
  for (const auto& output : query.outputs) node->columns.push_back({output.name, output.type});
  Rel out;
  out.ids.assign(node->columns.size(), -1);
  out.node = std::move(node);
  return out;
}

Rel PlanValues(Planner& planner, const binder::Query& query) {
  auto node = std::make_unique<Values>();
  for (const auto& row : query.values) node->rows_exprs.push_back(planner.LowerAll(row, {}));
  node->cost = node->rows = static_cast<double>(query.values.size());
  return OutputsOf(query, std::move(node));
}

Rel PlanBody(Planner& planner, const binder::Query& query, const SortRequest& outputs) {
  if (query.op != parser::SetOp::kNone) return PlanSetOp(planner, query, outputs);
  return query.values.empty() ? PlanSelect(planner, query, outputs) : PlanValues(planner, query);
}

// Adds the select list, DISTINCT, ORDER BY, row locks and LIMIT.
class QueryFinisher {
 public:
  QueryFinisher(Planner& planner, const binder::Query& query, const SortRequest& outputs, Rel input)
      : planner_(planner), query_(query), outputs_(outputs), rel_(std::move(input)) {}

  // `outer` is the request whose columns the result's order is to name. It may be null.
  Rel Finish(bool trim, const SortRequest* outer) {
    const bool hashes = query_.distinct && query_.distinct_on.empty() && !IsGrouped();
    if (hashes) rel_.order.clear();
    sorted_ = Planner::Satisfies(rel_, RequestOf(OrderKeys()));
    if (selects()) {
      ChoosePostponed();
      ProjectOutputs();
    }
    if (query_.distinct && query_.distinct_on.empty()) AddWholeDistinct(hashes);
    AddOrder();
    if (!query_.distinct_on.empty()) AddDistinct(query_.distinct_on);
    if (!postponed_.empty() || late_sets_) ProjectPostponed();
    if (!locks_.empty()) AddLockRows();
    if (query_.limit != nullptr || query_.offset != nullptr) AddLimit();
    if (trim && rel_.node->columns.size() > query_.visible) ProjectFirst(query_.visible, {});
    Rel out;
    out.ids.assign(rel_.node->columns.size(), -1);
    out.node = std::move(rel_.node);
    if (outer != nullptr && query_.locks.empty()) NameOrder(*outer, &out);
    return out;
  }

 private:
  bool selects() const { return query_.op == parser::SetOp::kNone && query_.values.empty(); }

  // Returns the number by which rel_.order knows an output.
  int IdOfOutput(int position) const {
    constexpr int kFirstOpaqueId = -1000;
    if (!selects()) return position;
    const int id = OrderIdOf(planner_, *query_.outputs[static_cast<size_t>(position)].expr);
    return id != -1 ? id : kFirstOpaqueId - position;
  }

  SortRequest RequestOf(const std::vector<SortKey>& keys) const {
    SortRequest request;
    request.wanted_rows = outputs_.wanted_rows;
    for (const SortKey& key : keys) {
      request.columns.push_back({IdOfOutput(key.slot), key.descending, key.nulls_first});
    }
    return request;
  }

  // Gives the result the order of the rows, as far as the outer query asks for its columns.
  void NameOrder(const SortRequest& outer, Rel* out) const {
    std::map<int, int> positions;
    for (const OrderedColumn& column : outer.columns) {
      const int id = IdOfOutput(column.id);
      positions.try_emplace(id, column.id);
      if (rel_.constant.contains(id)) out->constant.insert(column.id);
    }
    for (OrderedColumn column : rel_.order) {
      if (rel_.constant.contains(column.id)) continue;
      if (!positions.contains(column.id)) return;
      column.id = positions[column.id];
      out->order.push_back(column);
    }
  }

  std::vector<SortKey> AllOutputs() const {
    std::vector<SortKey> keys(query_.outputs.size());
    for (size_t i = 0; i < keys.size(); ++i) keys[i].slot = static_cast<int>(i);
    return keys;
  }

  bool CanCompareOutputs() const {
    return query_.set_columns.empty() && !query_.outputs.empty() &&
           std::ranges::all_of(query_.outputs,
                               [](const auto& o) { return sql::IsOrdered(o.type); });
  }

  // Returns whether rows with equal outputs are adjacent.
  bool IsGrouped() const {
    if (rel_.order.empty() || !CanCompareOutputs()) return false;
    SortRequest request = RequestOf(AllOutputs());
    request.any_order = true;
    return Planner::Satisfies(rel_, request);
  }

  void AddWholeDistinct(bool hashes) {
    if (hashes && (planner_.options_.enable.hashagg || !CanCompareOutputs()))
      return AddDistinct({});
    if (hashes) AddSort(planner_, AllOutputs(), RequestOf(AllOutputs()), &rel_);
    std::vector<int> slots;
    for (const SortKey& key : AllOutputs()) slots.push_back(key.slot);
    AddDistinct(std::move(slots));
  }

  // Some outputs are computed above the sort, where PostgreSQL does: nextval() then counts in the
  // order of the rows, and for what LIMIT leaves out neither it nor a sub-select runs.
  void ChoosePostponed() {
    std::set<int> late_ids;
    for (const binder::SetColumn& column : query_.set_columns) {
      if (column.stage != binder::SetStage::kAfterSort) continue;
      late_ids.insert(column.id);
      for (const ExprPtr& arg : column.call.args) Collect(*arg, &read_later_);
    }
    late_sets_ = !late_ids.empty();
    const bool all_are_keys = query_.distinct && query_.distinct_on.empty();
    if (query_.order_by.empty() || all_are_keys || (sorted_ && !late_sets_)) return;
    for (size_t i = 0; i < query_.outputs.size(); ++i) {
      const sql::Expr& e = *query_.outputs[i].expr;
      std::set<int> ids;
      if (late_sets_) Collect(e, &ids);
      if (sql::IsVolatile(e) || (query_.limit != nullptr && sql::HasSubplans(e)) ||
          std::ranges::any_of(ids, [&](int id) { return late_ids.count(id) > 0; })) {
        postponed_.insert(i);
      }
    }
    for (const auto& spec : query_.order_by) postponed_.erase(static_cast<size_t>(spec.output));
    for (int output : query_.distinct_on) postponed_.erase(static_cast<size_t>(output));
    for (size_t i : postponed_) Collect(*query_.outputs[i].expr, &read_later_);
  }

  void Collect(const sql::Expr& expr, std::set<int>* ids) const {
    binder::CollectColumns(*planner_.statement_, expr, ids);
  }

  // The conditions and outputs may have to be computed again for a row that was waited for, so all
  // columns of FROM are carried up to LockRows.
  bool Rechecks() const { return planner_.has_effects_ && !query_.locks.empty(); }

  void AddLockRows() {
    auto lock = std::make_unique<LockRows>();
    lock->targets = std::move(locks_);
    if (Rechecks()) {
      std::vector<const binder::From*> locked;
      for (const binder::LockSpec& spec : query_.locks) locked.push_back(LockedItem(query_, spec));
      auto recheck = PlanRecheck(planner_, locked, query_.from, query_.where.get(), rel_.ids);
      AddRecheckedOutputs(planner_, query_, rel_.ids, recheck.get());
      lock->recheck = std::move(recheck);
    }
    Stack(std::move(lock), &rel_);
    planner_.plan_->read_only = false;
  }

  void AddLockKeys(const binder::LockSpec& lock, Project* project) {
    const binder::From* from = LockedItem(query_, lock);
    LockTarget target{from->table, {}, lock.strength, lock.wait, from->family};
    std::vector<binder::BoundColumn> key = from->system_columns;
    for (const auto& part : from->table->primary.columns) {
      if (from->family != nullptr) break;
      key.push_back(from->columns[static_cast<size_t>(from->table->ColumnPosition(part.column))]);
    }
    for (const binder::BoundColumn& column : key) {
      target.key_slots.push_back(static_cast<int>(project->exprs.size()));
      project->exprs.push_back(planner_.Lower(
          *sql::MakeColumn(static_cast<uint32_t>(column.id), column.type), rel_.ids));
      project->columns.push_back({column.name, column.type});
    }
    locks_.push_back(std::move(target));
  }

  // Projects the outputs, then the primary keys of the locked tables, then what is read later
  // (these alone have numbers). A postponed output is NULL for now.
  void ProjectOutputs() {
    auto project = std::make_unique<Project>();
    std::vector<ExprPtr>& exprs = project->exprs;
    for (size_t i = 0; i < query_.outputs.size(); ++i) {
      const auto& output = query_.outputs[i];
      exprs.push_back(postponed_.count(i) > 0 ? sql::MakeNull(output.type)
                                              : planner_.Lower(*output.expr, rel_.ids));
      project->columns.push_back({output.name, output.type});
    }
    for (const binder::LockSpec& lock : query_.locks) AddLockKeys(lock, project.get());
    width_ = exprs.size();
    std::vector<int> ids(width_, -1);
    for (size_t i = 0; i < rel_.ids.size(); ++i) {
      if (read_later_.count(rel_.ids[i]) == 0 && !Rechecks()) continue;
      const OutputColumn& column = rel_.node->columns[i];
      exprs.push_back(sql::MakeColumn(static_cast<uint32_t>(i), column.type));
      project->columns.push_back(column);
      ids.push_back(rel_.ids[i]);
    }
    bool identity = exprs.size() == rel_.ids.size();
    for (size_t i = 0; i < exprs.size() && identity; ++i) {
      identity = exprs[i]->kind == sql::ExprKind::kColumn && exprs[i]->slot == i;
    }
    if (rel_.node->kind == NodeKind::kResult && rel_.ids.empty()) {
      static_cast<Result&>(*rel_.node).exprs = std::move(exprs);
      rel_.node->columns = std::move(project->columns);
    } else if (identity) {
      rel_.node->columns = std::move(project->columns);
    } else {
      Stack(std::move(project), &rel_);
    }
    rel_.ids = std::move(ids);
  }

  // Keeps the first `width` columns, and computes the outputs in `computed` among them.
  void ProjectFirst(size_t width, const std::set<size_t>& computed) {
    auto project = std::make_unique<Project>();
    for (size_t i = 0; i < width; ++i) {
      const OutputColumn& column = rel_.node->columns[i];
      project->exprs.push_back(computed.count(i) > 0
                                   ? planner_.Lower(*query_.outputs[i].expr, rel_.ids)
                                   : sql::MakeColumn(static_cast<uint32_t>(i), column.type));
      project->columns.push_back(column);
    }
    Stack(std::move(project), &rel_);
  }

  void ProjectPostponed() {
    rel_ = PlanSetCalls(planner_, query_, binder::SetStage::kAfterSort, std::move(rel_));
    ProjectFirst(Rechecks() ? rel_.ids.size() : width_, postponed_);
  }

  void AddDistinct(std::vector<int> slots) {
    auto distinct = std::make_unique<Distinct>();
    distinct->sorted = !slots.empty();
    distinct->slots = std::move(slots);
    Stack(std::move(distinct), &rel_);
    rel_.node->cost += rel_.node->rows;
    rel_.node->rows = DistinctRows(planner_, query_, rel_.node->rows);
  }

  std::vector<SortKey> OrderKeys() const {
    std::vector<SortKey> keys;
    keys.reserve(query_.order_by.size());
    for (const auto& spec : query_.order_by) {
      keys.push_back({spec.output, spec.descending, spec.nulls_first});
    }
    return keys;
  }

  void AddOrder() {
    std::vector<SortKey> keys = OrderKeys();
    for (int output : query_.distinct_on) {
      if (std::ranges::count(keys, output, &SortKey::slot) == 0) keys.push_back({output});
    }
    if (keys.empty()) return;
    const SortRequest request = RequestOf(keys);
    Sort* const sort = AddSort(planner_, std::move(keys), request, &rel_);
    if (sort == nullptr) return;
    // Only then does the limit count the sort's own rows, and have the same value twice.
    const auto is_stable = [&](const ExprPtr& e) {
      return e == nullptr || !binder::CallsVolatile(*planner_.statement_, *e);
    };
    if (query_.limit != nullptr && query_.distinct_on.empty() && locks_.empty() && !late_sets_ &&
        !query_.with_ties && is_stable(query_.limit) && is_stable(query_.offset)) {
      sort->limit = planner_.Lower(*query_.limit, {});
      sort->offset = LowerOptional(planner_, query_.offset, {});
    }
  }

  void AddLimit() {
    auto limit = std::make_unique<Limit>();
    limit->limit = LowerOptional(planner_, query_.limit, {});
    limit->offset = LowerOptional(planner_, query_.offset, {});
    if (query_.with_ties) limit->ties = OrderKeys();
    Stack(std::move(limit), &rel_);
    if (query_.limit != nullptr)
      LimitEstimate(LimitedRows(*query_.limit, rel_.node->rows), rel_.node.get());
  }

  Planner& planner_;
  const binder::Query& query_;
  const SortRequest& outputs_;
  Rel rel_;
  bool sorted_ = false;         // the input is in the order of ORDER BY
  std::set<size_t> postponed_;  // outputs
  bool late_sets_ = false;
  std::set<int> read_later_;
  std::vector<LockTarget> locks_;
  size_t width_ = 0;  // of the outputs and the lock keys
};

// Adds a plan that does not count on the query's LIMIT, if that is much cheaper where few rows
// pass.
void GuardEarlyStop(Planner& planner, const binder::Query& query, const SortRequest& outputs,
                    bool trim, const SortRequest* outer, Rel* rel) {
  const double at_risk = CostAtRisk(planner, *rel->node);
  if (at_risk == 0) return;
  const Estimate input = EstimateUnordered(planner, query);
  if (!IsSafer(planner, input.cost + SortCost(input.rows, outputs.wanted_rows), at_risk)) return;
  // A top-N sort is cheap, so no order is asked for, unless it tells DISTINCT ON's first rows.
  SortRequest whole;
  if (!query.distinct_on.empty()) whole.columns = outputs.columns;
  const auto plan_second = [&] {
    return QueryFinisher(planner, query, outputs, PlanBody(planner, query, whole))
        .Finish(trim, outer);
  };
  AddFallback(planner, plan_second, outer, outputs.wanted_rows, rel);
}

}  // namespace

Rel Planner::PlanQuery(const binder::Query& query, bool trim, const SortRequest* outer) {
  const NestingGuard nesting(&depth_);
  Simplify(statement_, const_cast<binder::Query*>(&query));
  if (query.work_table >= 0) return PlanRecursiveUnion(*this, query);
  SortRequest outputs = OutputRequest(query, outer);
  const bool guarded = MayGuardLimit(*this, query, outputs);
  outputs.guarded |= guarded;
  Rel rel =
      QueryFinisher(*this, query, outputs, PlanBody(*this, query, outputs)).Finish(trim, outer);
  if (guarded) GuardEarlyStop(*this, query, outputs, trim, outer, &rel);
  return rel;
}

}  // namespace borealis::planner
