// Binds GROUP BY and its grouping sets, and checks what an aggregated query reads.
#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/system_columns.h"

namespace borealis::binder {
namespace {

constexpr size_t kGroupingSetsMax = 4096;
constexpr size_t kCubeItemsMax = 12;

using GroupingSet = std::set<int>;  // positions in Query::group_by
using GroupingSets = std::vector<GroupingSet>;

int PositionOfKey(const Query& query, const sql::Expr& expr) {
  for (size_t i = 0; i < query.group_by.size(); ++i) {
    const sql::Expr& key = *query.group_by[i].expr;
    const bool columns = key.kind == sql::ExprKind::kColumn && expr.kind == key.kind;
    if (columns ? key.slot == expr.slot : sql::Equal(key, expr)) return static_cast<int>(i);
  }
  return -1;
}

void CheckSetCount(size_t count) {
  if (count <= kGroupingSetsMax) return;
  Fail("54001",
       "too many grouping sets present (maximum " + std::to_string(kGroupingSetsMax) + ")");
}

class GroupBinder {
 public:
  GroupBinder(Binder& binder, Scope* scope, Query* query)
      : binder_(binder), scope_(scope), query_(query) {}

  // Returns each union of one set of each item.
  GroupingSets Product(const std::vector<parser::GroupItem>& items) {
    GroupingSets out(1);
    for (const parser::GroupItem& item : items) {
      const GroupingSets sets = Expand(item);
      CheckSetCount(out.size() * sets.size());
      GroupingSets product;
      for (const GroupingSet& before : out) {
        for (const GroupingSet& set : sets) {
          product.emplace_back(before).insert(set.begin(), set.end());
        }
      }
      out = std::move(product);
    }
    return out;
  }

 private:
  GroupingSets Expand(const parser::GroupItem& item) {
    GroupingSets out;
    switch (item.kind) {
      case parser::GroupKind::kExpr:
        return {GroupingSet{Key(*item.expr)}};
      case parser::GroupKind::kList:
        return Product(item.items);
      case parser::GroupKind::kRollup:
        out.emplace_back();
        for (const parser::GroupItem& part : item.items) {
          GroupingSet set = Expand(part)[0];
          set.insert(out.back().begin(), out.back().end());
          out.push_back(std::move(set));
          CheckSetCount(out.size());
        }
        std::reverse(out.begin(), out.end());
        break;
      case parser::GroupKind::kCube:
        return Cube(item);
      case parser::GroupKind::kSets:
        for (const parser::GroupItem& part : item.items) {
          for (GroupingSet& set : Expand(part)) out.push_back(std::move(set));
          CheckSetCount(out.size());
        }
        break;
    }
    return out;
  }

  GroupingSets Cube(const parser::GroupItem& item) {
    if (item.items.size() > kCubeItemsMax) {
      Fail("54011", "CUBE is limited to 12 elements", item.location);
    }
    GroupingSets out(1);
    for (const parser::GroupItem& part : item.items) {
      const GroupingSet keys = Expand(part)[0];
      GroupingSets doubled;
      for (GroupingSet& set : out) {
        doubled.emplace_back(set).insert(keys.begin(), keys.end());
        doubled.push_back(std::move(set));
      }
      out = std::move(doubled);
    }
    return out;
  }

  // A bare name is a column of FROM first, and the name of an output second.
  int OutputMeant(const parser::Expr& item) const {
    const std::string* name = BareName(item);
    if (name == nullptr) return OutputAtOrdinal(item, "GROUP BY", query_->visible);
    for (const ScopeColumn& column : scope_->unqualified) {
      if (column.name == *name) return -1;
    }
    return OutputNamed(*query_, *name, "GROUP BY", item.location);
  }

  int Key(const parser::Expr& item) {
    ExprPtr key;
    if (const int position = OutputMeant(item); position >= 0) {
      OutputColumn& output = query_->outputs[static_cast<size_t>(position)];
      output.expr = binder_.ResolveUnknown(std::move(output.expr));
      output.type = output.expr->type;
      key = sql::Clone(*output.expr);
    } else {
      key = binder_.ResolveUnknown(binder_.BindExpr(item, scope_, Clause::kGroupBy));
    }
    if (const sql::Expr* call = FindComputed(binder_, *key, query_, ColumnRole::kAggregate)) {
      FailInClause("42803", "aggregate functions", Clause::kGroupBy, call->location);
    }
    if (const sql::Expr* call = FindComputed(binder_, *key, query_, ColumnRole::kWindow)) {
      FailInClause("42P20", "window functions", Clause::kGroupBy, call->location);
    }
    RequireEquality(key->type, item.location);
    if (const int known = PositionOfKey(*query_, *key); known >= 0) return known;
    query_->group_by.push_back({binder_.NewColumn(nullptr, "group key"), std::move(key)});
    return static_cast<int>(query_->group_by.size()) - 1;
  }

  Binder& binder_;
  Scope* const scope_;
  Query* const query_;
};

// Calls `fn` for each expression that is computed from the groups.
void ForEachGroupedExpr(Query* query, const ExprVisitor& fn) {
  for (OutputColumn& output : query->outputs) fn(&output.expr);
  if (query->having != nullptr) fn(&query->having);
  for (Window& window : query->windows) ForEachExpr(&window, fn);
  for (SetColumn& column : query->set_columns) {
    if (column.stage == SetStage::kBeforeGroups) continue;
    for (ExprPtr& arg : column.call.args) fn(&arg);
  }
}

// Returns the columns of FROM that are keys of every grouping set.
std::set<int> AlwaysGrouped(const Query& query) {
  std::set<int> ids;
  for (size_t i = 0; i < query.group_by.size(); ++i) {
    const sql::Expr& key = *query.group_by[i].expr;
    const auto has_key = [&](const std::vector<int>& set) {
      return std::find(set.begin(), set.end(), static_cast<int>(i)) != set.end();
    };
    if (key.kind == sql::ExprKind::kColumn &&
        std::all_of(query.grouping_sets.begin(), query.grouping_sets.end(), has_key)) {
      ids.insert(static_cast<int>(key.slot));
    }
  }
  return ids;
}

bool IsKeyGrouped(const ScopeRelation& relation, const std::set<int>& grouped) {
  if (relation.table == nullptr || !relation.table->has_primary_key()) return false;
  const auto& key = relation.table->primary.columns;
  return std::all_of(key.begin(), key.end(), [&](const catalog::IndexColumn& part) {
    const int16_t attnum = relation.table->AttNum(part.column);
    return std::any_of(relation.columns.begin(), relation.columns.end(), [&](const ScopeColumn& c) {
      return c.attnum == attnum && grouped.count(c.id) > 0;
    });
  });
}

// When a table's whole primary key is grouped by, its other columns have one value in each group.
void AddDependentKeys(Binder& binder, const Scope& scope, Query* query) {
  const std::set<int> grouped = AlwaysGrouped(*query);
  std::set<int> used;
  ForEachGroupedExpr(query, [&](ExprPtr* e) { CollectColumns(*binder.out_, **e, &used); });
  for (const ScopeRelation& relation : scope.relations) {
    if (!IsKeyGrouped(relation, grouped)) continue;
    std::vector<ScopeColumn> columns = relation.columns;
    if (relation.from != nullptr && ReadsStamps(*relation.from)) {
      const BoundColumn& stamp = relation.from->columns.back();
      columns.push_back({stamp.name, stamp.id, stamp.type});
    }
    for (const ScopeColumn& column : columns) {
      ExprPtr value = sql::MakeColumn(static_cast<uint32_t>(column.id), column.type);
      if (used.count(column.id) == 0 || PositionOfKey(*query, *value) >= 0) continue;
      query->group_by.push_back({binder.NewColumn(nullptr, column.name), std::move(value), true});
    }
  }
}

// `whole` says that the expression is an output itself: a constant within an expression is not the
// group key that happens to equal it, which grouping sets can set to NULL.
void RegroupExpr(Binder& binder, const Query* query, ExprPtr* expr, bool whole, bool in_subquery) {
  sql::Expr& node = **expr;
  const int key = whole || node.kind != sql::ExprKind::kConst ? PositionOfKey(*query, node) : -1;
  if (key >= 0) {
    ExprPtr column = sql::MakeColumn(
        static_cast<uint32_t>(query->group_by[static_cast<size_t>(key)].id), node.type);
    column->location = node.location;
    *expr = std::move(column);
    return;
  }
  if (node.kind == sql::ExprKind::kColumn && binder.origins_[node.slot].owner == query) {
    const std::string& name = binder.origins_[node.slot].text;
    Fail("42803",
         in_subquery ? "subquery uses ungrouped column \"" + name + "\" from outer query"
                     : "column \"" + name +
                           "\" must appear in the GROUP BY clause or be used in an aggregate "
                           "function",
         node.location);
  }
  if (node.kind == sql::ExprKind::kSubplan) {
    ForEachExpr(binder.out_->subqueries[node.slot].query.get(),
                [&](ExprPtr* inner) { RegroupExpr(binder, query, inner, false, true); });
  }
  for (ExprPtr& arg : node.args) RegroupExpr(binder, query, &arg, false, in_subquery);
}

void ResolveGroupingCalls(Query* query) {
  for (GroupingCall& call : query->groupings) {
    for (const ExprPtr& arg : call.args) {
      call.keys.push_back(PositionOfKey(*query, *arg));
      if (call.keys.back() >= 0) continue;
      Fail("42803",
           "arguments to GROUPING must be grouping expressions of the associated query level",
           arg->location);
    }
    call.args.clear();
  }
}

}  // namespace

void BindGroupBy(Binder& binder, const parser::SelectStmt& select, Scope* scope, Query* query) {
  if (select.group_by.empty()) return;
  query->aggregated = true;
  std::set<GroupingSet> seen;
  for (const GroupingSet& set : GroupBinder(binder, scope, query).Product(select.group_by)) {
    if (select.group_distinct && !seen.insert(set).second) continue;
    query->grouping_sets.emplace_back(set.begin(), set.end());
  }
  if (query->grouping_sets.size() == 1) query->grouping_sets.clear();
}

void Regroup(Binder& binder, const Scope& scope, Query* query) {
  ResolveGroupingCalls(query);
  for (const SetColumn& column : query->set_columns) {
    if (column.stage != SetStage::kBeforeGroups) continue;
    ColumnOrigin& origin = binder.origins_[static_cast<size_t>(column.id)];
    origin.owner = query;
    origin.text = column.call.function->name;
  }
  AddDependentKeys(binder, scope, query);
  ForEachGroupedExpr(query, [&](ExprPtr* e) { RegroupExpr(binder, query, e, true, false); });
  for (AggregateSpec& aggregate : query->aggregates) {
    for (ExprPtr& arg : aggregate.direct_args) RegroupExpr(binder, query, &arg, false, false);
  }
}

}  // namespace borealis::binder
