// Binds joins: ON, USING, NATURAL and their aliases.
#include <algorithm>
#include <span>
#include <utility>

#include "writer-node/binder/bind_query.h"

namespace borealis::binder {
namespace {

using JoinSide = std::span<const ScopeColumn>;

const ScopeColumn& UsingColumn(JoinSide side, const std::string& name, const char* which) {
  const auto count = std::ranges::count(side, name, &ScopeColumn::name);
  if (count == 0) {
    Fail("42703",
         "column \"" + name + "\" specified in USING clause does not exist in " + which + " table");
  }
  if (count > 1) {
    Fail("42702",
         "common column name \"" + name + "\" appears more than once in " + which + " table");
  }
  return *std::ranges::find(side, name, &ScopeColumn::name);
}

// Adds the equality of two columns to `conditions`, and returns the column that stands for both.
ScopeColumn MergeColumns(Binder& binder, const ScopeColumn& left, const ScopeColumn& right,
                         const Query* query, From* join, std::vector<ExprPtr>* conditions) {
  std::vector<ExprPtr> sides;
  sides.push_back(binder.ReadColumn(left, -1));
  sides.push_back(binder.ReadColumn(right, -1));
  const sql::Type common = Check(sql::CommonType(sql::TypesOf(sides), "JOIN/USING"), -1);
  conditions->push_back(
      Check(sql::BuildOperator("=", sql::Clone(*sides[0]), sql::Clone(*sides[1])), -1));
  if (join->join == parser::JoinType::kFull) {
    join->merged.push_back(Check(sql::BuildCoalesce(std::move(sides)), -1));
    const sql::Type& type = join->merged.back()->type;
    join->columns.push_back({binder.NewColumn(query, left.name), left.name, type});
    return {left.name, join->columns.back().id, type, 0, 0};
  }
  // An inner join shows the side that is not converted, be it only from numeric(10,2) to numeric.
  const bool takes_right = join->join == parser::JoinType::kInner
                               ? left.type != common && right.type == common
                               : join->join == parser::JoinType::kRight;
  ScopeColumn merged = takes_right ? right : left;
  merged.read_as = common.oid;
  return merged;
}

// Replaces the sides' columns, from `left_begin` on, by the merged ones and then the others.
// Returns the merged ones.
std::vector<ScopeColumn> MergeUsing(Binder& binder, const parser::FromJoin& item, size_t left_begin,
                                    size_t right_begin, const Query* query, From* join,
                                    std::vector<ScopeColumn>* columns) {
  const JoinSide both = JoinSide(*columns).subspan(left_begin);
  const JoinSide left = both.first(right_begin - left_begin);
  const JoinSide right = both.subspan(left.size());
  std::vector<std::string> names = item.using_columns;
  for (const ScopeColumn& column : left) {
    if (item.natural && std::ranges::count(right, column.name, &ScopeColumn::name) > 0) {
      names.push_back(column.name);
    }
  }
  std::vector<ScopeColumn> merged;
  std::vector<ExprPtr> conditions;
  std::set<std::string> seen;
  for (const std::string& name : names) {
    if (!seen.insert(name).second) {
      Fail("42701", "column name \"" + name + "\" appears more than once in USING clause");
    }
    const ScopeColumn& from_left = UsingColumn(left, name, "left");
    merged.push_back(MergeColumns(binder, from_left, UsingColumn(right, name, "right"), query, join,
                                  &conditions));
  }
  std::vector<ScopeColumn> shown = merged;
  for (const ScopeColumn& column : both) {
    if (seen.count(column.name) == 0) shown.push_back(column);
  }
  columns->resize(left_begin);
  columns->insert(columns->end(), shown.begin(), shown.end());
  if (!conditions.empty()) join->on = sql::MakeAnd(std::move(conditions));
  return merged;
}

void RefuseLateralReference(Binder& binder, From* join) {
  std::set<int> left;
  DefinedColumns(*join->left, &left);
  ForEachExpr(join->right.get(), [&](ExprPtr* e) {
    VisitColumns(*binder.out_, **e, [&](const sql::Expr& column) {
      if (left.count(static_cast<int>(column.slot)) == 0) return;
      const std::string& name = binder.origins_[column.slot].text;
      Fail("42P10",
           "invalid reference to FROM-clause entry for table \"" + name.substr(0, name.find('.')) +
               "\"",
           column.location, "",
           "The combining JOIN type must be INNER or LEFT for a LATERAL reference.");
    });
  });
}

// A reference to a whole row must be NULL, not a row of NULLs, where an outer join adds that row.
// Gives the relations of a nullable side a column that tells.
void MarkPresence(Binder& binder, From* from, Scope* scope) {
  if (from->kind == FromKind::kJoin) {
    MarkPresence(binder, from->left.get(), scope);
    return MarkPresence(binder, from->right.get(), scope);
  }
  const auto relation = std::ranges::find_if(scope->relations, [&](const ScopeRelation& r) {
    return r.alias == from->alias && !r.columns.empty() &&
           std::ranges::count(from->columns, r.columns[0].id, &BoundColumn::id) > 0;
  });
  if (relation == scope->relations.end() || relation->present >= 0) return;
  if (from->kind == FromKind::kSubquery) {
    WrapQuery(binder, from->query.get());
    const sql::Type type{sql::oid::kBool, -1};
    from->query->outputs.push_back({sql::MakeBool(true), "present", type});
    ++from->query->visible;
    relation->present = binder.NewColumn(nullptr, "present");
    from->columns.push_back({relation->present, "present", type});
  } else if (from->family != nullptr) {
    relation->present = from->system_columns[0].id;
  } else if (from->kind == FromKind::kTable && !from->table->is_virtual) {
    const int position = from->table->ColumnPosition(from->table->primary.columns[0].column);
    relation->present = from->columns[static_cast<size_t>(position)].id;
  }
}

}  // namespace

FromPtr BindFromJoin(Binder& binder, const parser::FromJoin& item, Scope* scope, Query* query) {
  auto join = std::make_unique<From>();
  join->kind = FromKind::kJoin;
  join->join = item.type;
  const size_t relations_before = scope->relations.size();
  const size_t columns_before = scope->unqualified.size();
  const size_t names_begin = scope->names_begin;
  if (!item.alias.name.empty()) scope->names_begin = relations_before;
  join->left = binder.BindFrom(*item.left, scope, query);
  const size_t middle = scope->unqualified.size();
  join->right = binder.BindFrom(*item.right, scope, query);
  if (item.type == parser::JoinType::kRight || item.type == parser::JoinType::kFull) {
    RefuseLateralReference(binder, join.get());
    MarkPresence(binder, join->left.get(), scope);
  }
  if (item.type == parser::JoinType::kLeft || item.type == parser::JoinType::kFull) {
    MarkPresence(binder, join->right.get(), scope);
  }
  if (item.natural || !item.using_columns.empty()) {
    ScopeRelation merged;
    merged.alias = item.using_alias;
    merged.columns =
        MergeUsing(binder, item, columns_before, middle, query, join.get(), &scope->unqualified);
    if (!merged.alias.empty()) {
      const size_t columns = scope->unqualified.size();
      ShowRelation(binder, std::move(merged), {}, scope, query, item.location);
      scope->unqualified.resize(columns);
    }
  }
  if (item.on == nullptr && item.alias.name.empty()) return join;
  // ON sees the two sides only.
  Scope sides(scope->parent);
  sides.ctes = scope->ctes;
  sides.cte_limit = scope->cte_limit;
  sides.relations.assign(scope->relations.begin() + static_cast<ptrdiff_t>(relations_before),
                         scope->relations.end());
  sides.unqualified.assign(scope->unqualified.begin() + static_cast<ptrdiff_t>(columns_before),
                           scope->unqualified.end());
  if (item.on != nullptr) join->on = binder.BindPredicate(*item.on, &sides, Clause::kOn);
  if (item.alias.name.empty()) return join;
  // An alias hides the names of the sides.
  scope->names_begin = names_begin;
  scope->relations.resize(relations_before);
  scope->unqualified.resize(columns_before);
  ScopeRelation relation;
  relation.alias = join->alias = item.alias.name;
  relation.columns = std::move(sides.unqualified);
  ShowRelation(binder, std::move(relation), item.alias, scope, query, item.location);
  return join;
}

}  // namespace borealis::binder
