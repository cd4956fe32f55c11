#include "writer-node/planner/requests.h"

#include <algorithm>
#include <utility>

#include "common/sql/collation.h"
#include "writer-node/planner/column_estimates.h"
#include "writer-node/planner/fixed_groups.h"

namespace borealis::planner {
namespace {

// What a LIMIT or OFFSET is taken for whose value only an execution knows: a page of an
// application.
constexpr double kUnknownCount = 100;

// Returns none for NULL.
std::optional<double> CountOf(const sql::Expr& expr) {
  ExprPtr count = sql::Clone(expr);
  sql::FoldConstants(&count);
  if (count->kind != sql::ExprKind::kConst) return kUnknownCount;
  if (count->value.is_null()) return std::nullopt;
  return std::max(0.0, static_cast<double>(count->value.int_value()));
}

void AppendIfNew(OrderedColumn column, SortRequest* request) {
  if (column.id == -1 || std::ranges::count(request->columns, column.id, &OrderedColumn::id) == 0) {
    request->columns.push_back(column);
  }
}

const sql::Expr& OutputAt(const binder::Query& query, int position) {
  return *query.outputs[static_cast<size_t>(position)].expr;
}

std::vector<const sql::Expr*> DistinctKeys(const binder::Query& query) {
  std::vector<const sql::Expr*> keys;
  for (const int position : query.distinct_on) keys.push_back(&OutputAt(query, position));
  for (size_t i = 0; query.distinct_on.empty() && i < query.outputs.size(); ++i) {
    keys.push_back(query.outputs[i].expr.get());
  }
  return keys;
}

// Returns whether nobody can tell if later rows of a group are left out.
bool UsesFirstRowsOnly(const Planner& planner, const binder::Query& query) {
  return query.aggregates.empty() && query.set_columns.empty() &&
         !planner.statement_->calls_volatile;
}

// Adds the keys that the request lacks, since their rows have to be adjacent.
void AddGroupKeys(Planner& planner, const binder::Query& query,
                  const std::vector<const sql::Expr*>& keys, SortRequest* request) {
  request->any_order |= request->columns.empty();
  std::set<int> ids;
  for (const sql::Expr* key : keys) {
    const int id = OrderIdOf(planner, *key);
    AppendIfNew({id}, request);
    ids.insert(id);
  }
  request->groups = GroupCount(planner, ItemsOf(query), keys, kAllRows / 2);
  const auto is_key = [&](const OrderedColumn& column) { return ids.contains(column.id); };
  if (UsesFirstRowsOnly(planner, query) && !ids.contains(-1) &&
      std::all_of(request->columns.begin(), request->columns.begin() + std::ssize(ids), is_key)) {
    request->distinct_columns = ids.size();
  }
}

std::optional<SortRequest> GroupingRequest(Planner& planner, const binder::Query& query,
                                           const SortRequest& outputs) {
  if (query.group_by.empty() || !query.grouping_sets.empty()) return std::nullopt;
  SortRequest request;
  request.hashes = true;
  request.guarded = outputs.guarded;
  bool follows = !query.distinct && query.windows.empty() && !outputs.any_order;
  std::vector<const sql::Expr*> keys;
  for (const binder::GroupKey& key : query.group_by) {
    if (!key.dependent) keys.push_back(key.expr.get());
  }
  // Columns that follow all keys cannot change the order of the groups.
  for (size_t i = 0; follows && i < outputs.columns.size() && request.columns.size() < keys.size();
       ++i) {
    OrderedColumn column = outputs.columns[i];
    const sql::Expr& output = OutputAt(query, column.id);
    const int id = output.kind == sql::ExprKind::kColumn ? static_cast<int>(output.slot) : -1;
    const auto key = std::ranges::find(query.group_by, id, &binder::GroupKey::id);
    follows = key != query.group_by.end() && !key->dependent;
    if (follows) column.id = OrderIdOf(planner, *key->expr);
    AppendIfNew(column, &request);
  }
  if (follows) request.wanted_rows = outputs.wanted_rows;
  if (!follows) request.columns.clear();
  AddGroupKeys(planner, query, keys, &request);
  if (query.having != nullptr && request.limited()) {
    request.wanted_rows /= std::max(0.01, ConditionShare(planner, {}, *query.having));
  }
  return request;
}

// Rows stop early only if the first window's order serves all later steps too.
SortRequest RequestOfWindows(Planner& planner, const binder::Query& query,
                             const SortRequest& later) {
  const std::vector<const binder::Window*> windows = WindowsInOrder(query);
  SortRequest request = WindowRequest(planner, *windows[0]);
  const bool streams = windows.size() == 1 && !windows[0]->partition_by.empty() && !query.distinct;
  if (streams && SortedColumns(request.columns, {}, later) == later.columns.size()) {
    request.wanted_rows = later.wanted_rows;
    request.groups =
        GroupCount(planner, ItemsOf(query), {{windows[0]->partition_by[0].get()}}, kAllRows / 2);
  }
  return request;
}

}  // namespace

SelectInput::SelectInput(const Planner& planner, const binder::Query& query) {
  for (const binder::FromPtr& from : query.from) product.Add(*from);
  if (query.where != nullptr) product.AddCondition(*query.where);
  for (const sql::Expr* fixed : FixedKeysOf(planner, query)) {
    const auto is_same = [fixed](const sql::Expr* e) { return sql::Equal(*e, *fixed); };
    if (std::ranges::none_of(product.conditions, is_same)) product.conditions.push_back(fixed);
  }
  const bool joins = product.items.size() > 1 || (query.where && sql::HasSubplans(*query.where)) ||
                     (!product.items.empty() && product.items[0]->left != nullptr);
  if (!joins || !query.locks.empty()) return;
  const binder::ExprVisitor read = [&](ExprPtr* expr) {
    if (*expr != nullptr) binder::CollectColumns(*planner.statement_, **expr, &wanted);
  };
  auto& parts = const_cast<binder::Query&>(query);  // the visitors could change it; `read` does not
  for (binder::GroupKey& key : parts.group_by) read(&key.expr);
  for (binder::AggregateSpec& aggregate : parts.aggregates) binder::ForEachExpr(&aggregate, read);
  read(&parts.having);
  for (binder::Window& window : parts.windows) binder::ForEachExpr(&window, read);
  for (binder::SetColumn& column : parts.set_columns) {
    for (ExprPtr& arg : column.call.args) read(&arg);
  }
  for (binder::OutputColumn& output : parts.outputs) read(&output.expr);
  product.wanted = &wanted;
}

SortRequest OutputRequest(const binder::Query& query, const SortRequest* outer) {
  SortRequest request;
  for (const binder::SortSpec& spec : query.order_by) {
    request.columns.push_back({spec.output, spec.descending, spec.nulls_first});
  }
  const bool counts = query.limit != nullptr || query.offset != nullptr;
  if (outer != nullptr && query.order_by.empty() && !counts && query.distinct_on.empty()) {
    return *outer;
  }
  if (outer != nullptr && SortedColumns(request.columns, {}, *outer) == outer->columns.size() &&
      outer->groups >= kAllRows) {
    request.wanted_rows = outer->wanted_rows;
  }
  if (query.limit != nullptr) {
    request.wanted_rows = std::min(request.wanted_rows, CountOf(*query.limit).value_or(kAllRows));
  }
  if (query.offset != nullptr && request.limited()) {
    request.wanted_rows += CountOf(*query.offset).value_or(0);
  }
  request.wanted_rows = std::max(1.0, request.wanted_rows);
  return request;
}

std::optional<SortRequest> InputRequest(Planner& planner, const binder::Query& query,
                                        const SortRequest& outputs) {
  if (query.aggregated) return GroupingRequest(planner, query, outputs);
  SortRequest request = outputs;
  for (OrderedColumn& column : request.columns) {
    column.id = OrderIdOf(planner, OutputAt(query, column.id));
  }
  if (!query.windows.empty()) {
    request = RequestOfWindows(planner, query, request);
  } else if (query.distinct) {
    for (const OrderedColumn& column : std::exchange(request.columns, {})) {
      if (!request.any_order) AppendIfNew(column, &request);
    }
    AddGroupKeys(planner, query, DistinctKeys(query), &request);
    request.hashes = query.distinct_on.empty();
    request.any_order &= request.hashes;
  }
  if (request.columns.empty() && !request.limited()) return std::nullopt;
  return request;
}

std::optional<SortRequest> BranchRequest(const binder::Query& query, const SortRequest& outputs) {
  if (query.op != parser::SetOp::kUnion || !query.all || query.work_table >= 0 ||
      !outputs.limited()) {
    return std::nullopt;
  }
  for (const OrderedColumn& column : outputs.columns) {
    const auto position = static_cast<size_t>(column.id);
    const sql::Type& type = query.outputs[position].type;
    if (position >= query.visible || !sql::IsOrdered(type) ||
        !OutputSortsAs(*query.left, position, type) ||
        !OutputSortsAs(*query.right, position, type)) {
      return std::nullopt;
    }
  }
  SortRequest request = outputs;
  request.any_order = false;
  return request;
}

std::optional<SortRequest> SubqueryRequest(const binder::From& from, const SortRequest* sort) {
  if (sort == nullptr) return std::nullopt;
  SortRequest request = *sort;
  request.distinct_columns = 0;
  for (OrderedColumn& column : request.columns) {
    const auto found = std::ranges::find(from.columns, column.id, &binder::BoundColumn::id);
    column.id = static_cast<int>(found - from.columns.begin());
    if (found == from.columns.end() ||
        !OutputSortsAs(*from.query, static_cast<size_t>(column.id), found->type)) {
      return std::nullopt;
    }
  }
  return request;
}

bool OutputSortsAs(const binder::Query& query, size_t output, const sql::Type& type) {
  const binder::OutputColumn& column = query.outputs[output];
  const auto alike = [&](const sql::Type& other) {
    return other.oid == type.oid && sql::SameOrder(other.collation.get(), type.collation.get());
  };
  return alike(column.type) && (column.expr == nullptr || alike(column.expr->type));
}

double DistinctRows(Planner& planner, const binder::Query& query, double rows) {
  if (query.aggregated) return rows;
  return GroupCount(planner, ItemsOf(query), DistinctKeys(query), rows);
}

// The longest sort comes first: it also serves the windows whose keys are a prefix of its own.
std::vector<const binder::Window*> WindowsInOrder(const binder::Query& query) {
  std::vector<const binder::Window*> windows;
  windows.reserve(query.windows.size());
  for (const binder::Window& window : query.windows) windows.push_back(&window);
  std::stable_sort(windows.begin(), windows.end(), [](const auto* a, const auto* b) {
    return a->partition_by.size() + a->order_by.size() >
           b->partition_by.size() + b->order_by.size();
  });
  return windows;
}

SortRequest WindowRequest(Planner& planner, const binder::Window& window) {
  SortRequest request;
  for (const ExprPtr& key : window.partition_by)
    request.columns.push_back({OrderIdOf(planner, *key)});
  for (const auto& [key, sort] : window.order_by) {
    request.columns.push_back({OrderIdOf(planner, *key), sort.descending, sort.nulls_first});
  }
  return request;
}

}  // namespace borealis::planner
