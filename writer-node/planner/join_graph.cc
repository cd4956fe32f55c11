#include "writer-node/planner/join_graph.h"

#include <algorithm>
#include <utility>

#include "writer-node/planner/ctid_conditions.h"
#include "writer-node/planner/or_conditions.h"

namespace borealis::planner {
namespace {

constexpr size_t kJoinLeavesMax = 2000;

// Returns whether the value is NULL when all the columns are.
bool FollowsNull(const sql::Expr& e, const std::set<int>& ids) {
  using sql::ExprKind;
  if (e.kind == ExprKind::kColumn) return ids.count(static_cast<int>(e.slot)) > 0;
  if (e.kind == ExprKind::kCall && e.function->strict) {
    return std::ranges::any_of(e.args, [&](const ExprPtr& arg) { return FollowsNull(*arg, ids); });
  }
  const bool passes = e.kind == ExprKind::kRelabel || e.kind == ExprKind::kCollate ||
                      e.kind == ExprKind::kIoCast || e.kind == ExprKind::kTypmod ||
                      e.kind == ExprKind::kNot || e.kind == ExprKind::kInList;
  return passes && FollowsNull(*e.args[0], ids);
}

// Returns one type for each family whose values hash and compare alike.
sql::TypeOid HashFamily(const sql::Type& type) {
  namespace oid = sql::oid;
  const sql::TypeOid base = sql::BaseType(type).oid;
  if (base == oid::kInt2 || base == oid::kInt4) return oid::kInt8;
  if (base == oid::kVarchar || base == oid::kName) return oid::kText;
  return base == oid::kFloat4 ? oid::kFloat8 : base;
}

bool HasPositiveConstantLimit(const binder::Query& query) {
  if (query.limit == nullptr) return false;
  ExprPtr limit = sql::Clone(*query.limit);
  sql::FoldConstants(&limit);
  return limit->kind == sql::ExprKind::kConst && !limit->value.is_null() &&
         limit->value.int_value() > 0;
}

class GraphBuilder {
 public:
  explicit GraphBuilder(Planner& planner) : planner_(planner), statement_(*planner.statement_) {}

  JoinGraph Build(const Product& product) {
    where_ = product.conditions;
    for (const binder::From* item : product.items) AddItem(*item);
    FactorOrs(planner_, &where_);
    // A semi join may append conditions.
    for (size_t i = 0; i < where_.size(); ++i) {
      if (AddSemiJoin(*where_[i])) where_[i] = nullptr;
    }
    std::erase(where_, nullptr);
    RewriteCtidConditions(planner_, &where_);
    for (size_t i = 0; i < graph_.leaves.size(); ++i) Connect(&graph_.leaves[i], on_[i]);
    for (const sql::Expr* condition : where_) {
      Conjunct* conjunct = graph_.AddConjunct(statement_, *condition);
      const bool late = graph_.leaves.size() > 1 && RunsSubselectForEachRow(*condition);
      const auto owner = std::ranges::find_if(graph_.leaves, [&](const JoinLeaf& leaf) {
        return leaf.kind == JoinKind::kInner && conjunct->movable && !late &&
               !conjunct->ids.empty() && IsSubset(conjunct->ids, leaf.ids);
      });
      (owner != graph_.leaves.end() ? owner->own : graph_.conditions).push_back(conjunct);
    }
    ImproveJoinGraph(planner_, product.wanted, &graph_);
    return std::move(graph_);
  }

 private:
  void AddLeaf(JoinKind kind, Product product) {
    if (graph_.leaves.size() == kJoinLeavesMax) {
      throw PlanFailure{sql::SqlStatus("54001", "statement too complex: too many joins")};
    }
    JoinLeaf& leaf = graph_.leaves.emplace_back();
    leaf.kind = kind;
    leaf.items = std::move(product.items);
    for (const binder::From* item : leaf.items) binder::DefinedColumns(*item, &leaf.ids);
    graph_.ids.insert(leaf.ids.begin(), leaf.ids.end());
    FactorOrs(planner_, &product.conditions);
    RewriteCtidConditions(planner_, &product.conditions);
    on_.push_back(std::move(product.conditions));
  }

  void AddAll(const Product& product) {
    where_.insert(where_.begin(), product.conditions.begin(), product.conditions.end());
    for (const binder::From* item : product.items) AddItem(*item);
  }

  // Returns whether WHERE drops every row in which the item's columns are NULL.
  bool RejectsNullsOf(const binder::From& from) const {
    std::set<int> ids;
    binder::DefinedColumns(from, &ids);
    return std::ranges::any_of(
        where_, [&](const sql::Expr* e) { return RejectsNull(statement_, *e, ids); });
  }

  void AddItem(const binder::From& from) {
    if (from.kind != binder::FromKind::kJoin) return AddLeaf(JoinKind::kInner, {{&from}, {}});
    bool right = from.join == parser::JoinType::kRight;
    // A full join of which WHERE needs one side is the outer join that preserves that side.
    if (from.join == parser::JoinType::kFull) {
      right = !RejectsNullsOf(*from.left);
      if (!from.merged.empty() || (right && !RejectsNullsOf(*from.right))) {
        return AddLeaf(JoinKind::kInner, {{&from}, {}});
      }
    }
    Product preserved, nullable;
    preserved.Add(right ? *from.right : *from.left);
    nullable.Add(right ? *from.left : *from.right);
    if (from.on != nullptr) nullable.AddCondition(*from.on);
    // If WHERE drops every row that the join fills with NULLs, it is an inner join.
    const bool inner = RejectsNullsOf(right ? *from.left : *from.right);
    if (inner) {
      where_.insert(where_.begin(), nullable.conditions.begin(), nullable.conditions.end());
    }
    AddAll(preserved);
    if (!inner) return AddLeaf(JoinKind::kLeft, std::move(nullable));
    for (const binder::From* item : nullable.items) AddItem(*item);
  }

  bool ReadsGraph(const std::map<int, sql::Type>& columns) const {
    return std::ranges::any_of(columns,
                               [&](const auto& c) { return graph_.ids.count(c.first) > 0; });
  }

  // Such a condition belongs to no leaf, so that it can wait for joins which drop rows.
  bool RunsSubselectForEachRow(const sql::Expr& condition) const {
    bool found = false;
    sql::Visit(condition, [&](const sql::Expr& e) {
      found =
          found ||
          (e.kind == sql::ExprKind::kSubplan &&
           ReadsGraph(binder::OuterColumns(statement_, statement_.subqueries[e.slot].query.get())));
      return !found;
    });
    return found && !binder::CallsVolatile(statement_, condition);
  }

  bool IsJoinable(const binder::Query& query, bool exists) const {
    const bool limited = query.limit != nullptr && !(exists && HasPositiveConstantLimit(query));
    if (!IsSelectFromWhere(query) || query.locking || limited || query.offset != nullptr)
      return false;
    if (query.where != nullptr && binder::CallsVolatile(statement_, *query.where)) return false;
    return exists || (query.distinct_on.empty() &&
                      std::ranges::none_of(query.outputs, [&](const binder::OutputColumn& output) {
                        return binder::CallsVolatile(statement_, *output.expr);
                      }));
  }

  // Turns the sub-select into SELECT * FROM (what it was).
  void Wrap(binder::QueryPtr* query) {
    auto from = std::make_unique<binder::From>();
    from->kind = binder::FromKind::kSubquery;
    from->alias = "subquery";
    auto outer = std::make_unique<binder::Query>();
    outer->simplified = true;
    outer->visible = (*query)->visible;
    for (size_t i = 0; i < outer->visible; ++i) {
      const binder::OutputColumn& output = (*query)->outputs[i];
      const int id = statement_.next_column_id++;
      from->columns.push_back({id, output.name, output.type});
      outer->outputs.push_back(
          {sql::MakeColumn(static_cast<uint32_t>(id), output.type), output.name, output.type});
    }
    from->query = std::move(*query);
    outer->from.push_back(std::move(from));
    *query = std::move(outer);
  }

  void AddComparisons(const sql::Expr& link, const binder::Query& query, Product* product) {
    for (size_t i = 0; i < link.args.size(); ++i) {
      std::vector<ExprPtr> args;
      args.push_back(sql::Clone(*link.args[i]));
      args.push_back(sql::Clone(*query.outputs[i].expr));
      ExprPtr equal = sql::MakeCall(link.args.size() > 1 ? link.row_functions[i] : link.function,
                                    std::move(args), {sql::oid::kBool, -1});
      equal->input_collation =
          link.args.size() > 1 ? link.args[i]->type.collation : link.input_collation;
      product->conditions.push_back(planner_.made_exprs_.emplace_back(std::move(equal)).get());
    }
  }

  // A condition of EXISTS that reads none of its columns is one of the outer query. There it is
  // tested once for each outer row, and a sub-select can become a join.
  void HoistOuterConditions(const std::set<int>& ids, Product* product) {
    std::erase_if(product->conditions, [&](const sql::Expr* condition) {
      const auto columns = binder::OuterColumns(statement_, *condition);
      const auto inner = [&](const auto& column) { return ids.count(column.first) > 0; };
      if (!ReadsGraph(columns) || std::ranges::any_of(columns, inner)) return false;
      where_.push_back(condition);
      return true;
    });
  }

  // Makes a leaf of EXISTS, NOT EXISTS or IN, if it can.
  bool AddSemiJoin(const sql::Expr& condition) {
    const bool anti = condition.kind == sql::ExprKind::kNot;
    const sql::Expr& link = anti ? *condition.args[0] : condition;
    if (link.kind != sql::ExprKind::kSubplan || link.negated) return false;
    const bool exists = link.subplan_kind == sql::SubplanKind::kExists;
    const bool in = link.subplan_kind == sql::SubplanKind::kAny && link.function->op == "=";
    if (!exists && (!in || anti)) return false;
    if (sql::IsVolatile(link) || !ReadsGraph(binder::OuterColumns(statement_, link))) return false;
    binder::QueryPtr& query = statement_.subqueries[link.slot].query;
    Simplify(&statement_, query.get());
    if (!IsJoinable(*query, exists)) {
      if (exists || ReadsGraph(binder::OuterColumns(statement_, query.get()))) return false;
      Wrap(&query);
    }
    Product product;
    std::set<int> ids;
    for (const binder::FromPtr& from : query->from) {
      product.Add(*from);
      binder::DefinedColumns(*from, &ids);
    }
    if (Overlap(ids, graph_.ids)) return false;  // a copy of a sub-select that is a leaf already
    if (query->where != nullptr) product.AddCondition(*query->where);
    if (!anti) HoistOuterConditions(ids, &product);
    AddComparisons(link, *query, &product);
    AddLeaf(anti ? JoinKind::kAnti : JoinKind::kSemi, std::move(product));
    return true;
  }

  void Connect(JoinLeaf* leaf, const std::vector<const sql::Expr*>& on) {
    const auto need = [&](int id) {
      if (graph_.ids.count(id) > 0 && leaf->ids.count(id) == 0) leaf->needs.insert(id);
    };
    for (const binder::From* item : leaf->items) {
      if (item->kind == binder::FromKind::kTable || graph_.leaves.size() == 1) continue;
      for (const auto& column : binder::OuterColumns(statement_, *item)) need(column.first);
    }
    leaf->lateral = !leaf->needs.empty();
    for (const sql::Expr* condition : on) {
      Conjunct* conjunct = graph_.AddConjunct(statement_, *condition);
      const bool own = conjunct->movable && IsSubset(conjunct->ids, leaf->ids);
      (own ? leaf->own : leaf->on).push_back(conjunct);
      for (int id : conjunct->ids) need(id);
    }
    if (leaf->kind != JoinKind::kSemi || leaf->lateral) return;
    for (const Conjunct* conjunct : leaf->on) {
      const std::optional<HashKey> key = HashKeyOf(planner_, *conjunct, leaf->ids);
      if (!key.has_value() || key->type.collation != key->inner->type.collation) {
        return leaf->unique_keys.clear();
      }
      leaf->unique_keys.push_back(key->inner);
    }
  }

  Planner& planner_;
  binder::Statement& statement_;
  JoinGraph graph_;
  std::vector<const sql::Expr*> where_;
  std::vector<std::vector<const sql::Expr*>> on_;  // by leaf
};

}  // namespace

bool RejectsNull(const binder::Statement& statement, const sql::Expr& e, const std::set<int>& ids) {
  const auto rejects = [&](const ExprPtr& arg) { return RejectsNull(statement, *arg, ids); };
  if (e.kind == sql::ExprKind::kSubplan && !e.negated) {
    const binder::Query& query = *statement.subqueries[e.slot].query;
    if (e.subplan_kind == sql::SubplanKind::kExists) {
      return IsSelectFromWhere(query) && query.where != nullptr && rejects(query.where);
    }
    return e.subplan_kind == sql::SubplanKind::kAny && e.args.size() == 1 && e.function->strict &&
           FollowsNull(*e.args[0], ids);
  }
  if (e.kind == sql::ExprKind::kAnd) return std::ranges::any_of(e.args, rejects);
  if (e.kind == sql::ExprKind::kOr) return std::ranges::all_of(e.args, rejects);
  const bool not_null = e.kind == sql::ExprKind::kIsNull && e.negated;
  const bool any = e.kind == sql::ExprKind::kAnyAll && !e.all && !e.negated && e.function->strict;
  return FollowsNull(not_null || any ? *e.args[0] : e, ids);
}

bool IsSubset(const std::set<int>& part, const std::set<int>& whole) {
  return std::ranges::all_of(part, [&](int id) { return whole.count(id) > 0; });
}

bool Overlap(const std::set<int>& a, const std::set<int>& b) {
  return std::ranges::any_of(a, [&](int id) { return b.count(id) > 0; });
}

void Product::Add(const binder::From& from) {
  if (from.kind == binder::FromKind::kJoin && from.join == parser::JoinType::kInner) {
    Add(*from.left);
    Add(*from.right);
    if (from.on != nullptr) AddCondition(*from.on);
  } else {
    items.push_back(&from);
  }
  if (from.filter != nullptr) AddCondition(*from.filter);
}

void Product::AddCondition(const sql::Expr& condition) {
  if (condition.kind != sql::ExprKind::kAnd) return conditions.push_back(&condition);
  for (const ExprPtr& arg : condition.args) AddCondition(*arg);
}

const binder::From* JoinLeaf::table() const {
  if (items.size() != 1 || items[0]->kind != binder::FromKind::kTable) return nullptr;
  const auto may_join = [](const Conjunct* conjunct) {
    const sql::Expr& e = *conjunct->expr;
    return (e.kind == sql::ExprKind::kNot ? *e.args[0] : e).kind == sql::ExprKind::kSubplan;
  };
  return kind != JoinKind::kInner && std::ranges::any_of(own, may_join) ? nullptr : items[0];
}

Product JoinLeaf::With(const std::vector<Conjunct*>& more) const {
  Product product{items, {}};
  for (const Conjunct* conjunct : own) product.conditions.push_back(conjunct->expr);
  for (const Conjunct* conjunct : more) product.conditions.push_back(conjunct->expr);
  return product;
}

Conjunct* JoinGraph::AddConjunct(const binder::Statement& statement, const sql::Expr& expr) {
  Conjunct& conjunct = storage.emplace_back();
  conjunct.expr = &expr;
  conjunct.movable = !sql::IsVolatile(expr);
  if (sql::HasSubplans(expr)) {
    for (const auto& c : binder::OuterColumns(statement, expr)) conjunct.ids.insert(c.first);
  } else {
    binder::CollectColumns(statement, expr, &conjunct.ids);
  }
  std::erase_if(conjunct.ids, [this](int id) { return ids.count(id) == 0; });
  return &conjunct;
}

JoinGraph MakeJoinGraph(Planner& planner, const Product& product) {
  return GraphBuilder(planner).Build(product);
}

std::optional<HashKey> HashKeyOf(const Planner& planner, const Conjunct& conjunct,
                                 const std::set<int>& ids, bool ignore_outer) {
  const sql::Expr& e = *conjunct.expr;
  if (!conjunct.movable || e.kind != sql::ExprKind::kCall || e.function->op != "=" ||
      e.args.size() != 2 || sql::HasSubplans(e)) {
    return std::nullopt;
  }
  const sql::TypeOid family = HashFamily(e.args[0]->type);
  const bool anonymous = family == sql::oid::kRecord || family == sql::oid::kRecordArray;
  if (family != HashFamily(e.args[1]->type) || anonymous || !sql::IsOrdered(e.args[0]->type)) {
    return std::nullopt;
  }
  std::set<int> sides[2];
  for (size_t side = 0; side < 2; ++side) {
    binder::CollectColumns(*planner.statement_, *e.args[side], &sides[side]);
    if (!ignore_outer) continue;
    std::erase_if(sides[side], [&](int id) { return conjunct.ids.count(id) == 0; });
  }
  for (size_t side = 0; side < 2; ++side) {
    if (sides[side].empty() || !IsSubset(sides[side], ids) || Overlap(sides[1 - side], ids)) {
      continue;
    }
    HashKey key{e.args[side].get(), e.args[1 - side].get(), e.args[side]->type};
    key.type.collation = e.input_collation;
    return key;
  }
  return std::nullopt;
}

}  // namespace borealis::planner
