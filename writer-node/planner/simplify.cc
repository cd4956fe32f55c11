// Rewrites a bound query into an equivalent one that can be planned better: sub-selects and views
// in FROM are merged into it, or else receive its conditions and lose the columns that it does not
// read.
#include <algorithm>
#include <map>
#include <utility>

#include "writer-node/planner/join_graph.h"

namespace borealis::planner {
namespace {

// How many expression nodes merging may copy into one query. Each level of sub-selects could
// otherwise double the size.
constexpr size_t kCopiedNodesMax = 2000;

using Replacements = std::map<int, const sql::Expr*>;  // by column number

size_t NodeCount(const binder::Statement& statement, const sql::Expr& expr) {
  size_t count = 0;
  binder::VisitDeep(statement, expr, [&](const sql::Expr&) { ++count; });
  return count;
}

void ReplaceColumns(binder::Statement* statement, const Replacements& values, ExprPtr* expr) {
  sql::Expr& node = **expr;
  if (node.kind == sql::ExprKind::kColumn) {
    const auto found = values.find(static_cast<int>(node.slot));
    if (found != values.end()) *expr = sql::Clone(*found->second);
    return;
  }
  if (node.kind == sql::ExprKind::kSubplan) {
    binder::ForEachExpr(statement->subqueries[node.slot].query.get(),
                        [&](ExprPtr* inner) { ReplaceColumns(statement, values, inner); });
  }
  for (ExprPtr& arg : node.args) ReplaceColumns(statement, values, &arg);
}

ExprPtr Conjunction(ExprPtr first, ExprPtr second) {
  std::vector<ExprPtr> parts;
  if (first != nullptr) parts.push_back(std::move(first));
  if (second != nullptr) parts.push_back(std::move(second));
  return parts.empty() ? nullptr : sql::MakeAnd(std::move(parts));
}

// Offers each conjunct to `take`, and keeps those that it does not take.
template <typename Fn>
void MoveConjuncts(ExprPtr* condition, const Fn& take) {
  if (*condition == nullptr) return;
  std::vector<ExprPtr> parts;
  sql::SplitConjuncts(std::move(*condition), &parts);
  std::erase_if(parts, [&](const ExprPtr& part) {
    return !sql::IsVolatile(*part) && !sql::HasSubplans(*part) && take(*part);
  });
  *condition = parts.empty() ? nullptr : sql::MakeAnd(std::move(parts));
}

class Simplifier {
 public:
  Simplifier(binder::Statement* statement, binder::Query* query)
      : statement_(statement), query_(query) {}

  bool Run() {
    MoveHavingToWhere();
    for (binder::FromPtr& from : query_->from) Merge(&from, false);
    if (kept_.empty()) return changed_;
    std::set<int> local;
    for (const binder::FromPtr& from : query_->from) binder::DefinedColumns(*from, &local);
    for (const Kept& kept : kept_) PushValuesDown(kept, local);
    MoveConjuncts(&query_->where, [&](const sql::Expr& part) { return PushDown(part, local); });
    for (const Kept& kept : kept_) {
      DropUnreadOutputs(kept.from->query.get(), CountReads(*kept.from));
      Simplify(statement_, kept.from->query.get());
    }
    return true;
  }

 private:
  struct Kept {
    binder::From* from;
    bool nullable;
  };

  // A condition on group keys alone drops whole groups, so it may as well drop their rows.
  void MoveHavingToWhere() {
    if (query_->having == nullptr || query_->group_by.empty() || !query_->grouping_sets.empty() ||
        !query_->set_columns.empty()) {
      return;
    }
    Replacements keys;
    for (const binder::GroupKey& key : query_->group_by) {
      if (!binder::CallsVolatile(*statement_, *key.expr)) keys[key.id] = key.expr.get();
    }
    MoveConjuncts(&query_->having, [&](const sql::Expr& part) {
      std::set<int> ids;
      binder::CollectColumns(*statement_, part, &ids);
      if (!std::ranges::all_of(ids, [&](int id) { return keys.count(id) > 0; })) return false;
      ExprPtr moved = sql::Clone(part);
      ReplaceColumns(statement_, keys, &moved);
      query_->where = Conjunction(std::move(query_->where), std::move(moved));
      return true;
    });
  }

  // Returns how often the query reads each column of the item.
  std::vector<size_t> CountReads(const binder::From& from) const {
    std::map<int, size_t> reads;
    for (const binder::BoundColumn& column : from.columns) reads[column.id] = 0;
    binder::ForEachExpr(query_, [&](ExprPtr* e) {
      binder::VisitColumns(*statement_, **e, [&](const sql::Expr& column) {
        const auto found = reads.find(static_cast<int>(column.slot));
        if (found != reads.end()) ++found->second;
      });
    });
    std::vector<size_t> out;
    out.reserve(from.columns.size());
    for (const binder::BoundColumn& column : from.columns) out.push_back(reads[column.id]);
    return out;
  }

  bool CanMerge(const binder::From& from, bool nullable) {
    const binder::Query& sub = *from.query;
    // Locks that this query asked for belong above its sort, so that LIMIT spares the other rows.
    if (sub.locking && (sub.locking_by_itself || !query_->locking || nullable)) return false;
    if (sub.barrier || !IsSelectFromWhere(sub) || sub.distinct || !sub.order_by.empty() ||
        sub.limit != nullptr || sub.offset != nullptr ||
        (sub.where != nullptr && sql::IsVolatile(*sub.where))) {
      return false;
    }
    std::set<int> own;
    for (const binder::FromPtr& item : sub.from) binder::DefinedColumns(*item, &own);
    const std::vector<size_t> reads = CountReads(from);
    size_t copied = 0;
    for (size_t i = 0; i < reads.size(); ++i) {
      const sql::Expr& value = *sub.outputs[i].expr;
      if (binder::CallsVolatile(*statement_, value)) return false;
      if (reads[i] == 0) continue;
      // Above an outer join only a column of the sub-select's FROM turns NULL by itself.
      const bool column = value.kind == sql::ExprKind::kColumn;
      if (nullable && !(column && own.count(static_cast<int>(value.slot)) > 0)) return false;
      if (!column) copied += reads[i] * NodeCount(*statement_, value);
    }
    if (copied_ + copied > kCopiedNodesMax) return false;
    copied_ += copied;
    return true;
  }

  void Merge(binder::FromPtr* item, bool nullable) {
    while ((*item)->kind == binder::FromKind::kSubquery && CanMerge(**item, nullable)) {
      Splice(item, nullable);
    }
    binder::From& from = **item;
    if (from.kind == binder::FromKind::kSubquery) kept_.push_back({&from, nullable});
    if (from.kind != binder::FromKind::kJoin) return;
    const bool full = from.join == parser::JoinType::kFull;
    Merge(&from.left, nullable || full || from.join == parser::JoinType::kRight);
    Merge(&from.right, nullable || full || from.join == parser::JoinType::kLeft);
  }

  // Returns the items as a balanced tree of inner joins, which is as shallow as they allow.
  static binder::FromPtr JoinAll(std::vector<binder::FromPtr>* items, size_t begin, size_t end) {
    if (end - begin == 1) return std::move((*items)[begin]);
    auto join = std::make_unique<binder::From>();
    join->kind = binder::FromKind::kJoin;
    join->left = JoinAll(items, begin, (begin + end) / 2);
    join->right = JoinAll(items, (begin + end) / 2, end);
    return join;
  }

  void Splice(binder::FromPtr* item, bool nullable) {
    const binder::FromPtr old = std::move(*item);
    binder::Query& sub = *old->query;
    *item = JoinAll(&sub.from, 0, sub.from.size());
    ExprPtr& conditions = nullable ? (*item)->filter : query_->where;
    ExprPtr inner = Conjunction(std::move(sub.where), std::move(old->filter));
    conditions = Conjunction(std::move(inner), std::move(conditions));
    query_->with.insert(query_->with.end(), sub.with.begin(), sub.with.end());
    query_->locks.insert(query_->locks.end(), sub.locks.begin(), sub.locks.end());
    Replacements values;
    for (size_t i = 0; i < old->columns.size(); ++i) {
      values[old->columns[i].id] = sub.outputs[i].expr.get();
    }
    binder::ForEachExpr(query_, [&](ExprPtr* e) { ReplaceColumns(statement_, values, e); });
    changed_ = true;
  }

  // Returns whether a condition on these outputs may be applied before the query's last steps.
  bool CanReceive(const binder::Query& sub, const std::vector<size_t>& outputs) const {
    if (sub.barrier || sub.limit != nullptr || sub.offset != nullptr || !sub.values.empty() ||
        !sub.set_columns.empty() || sub.work_table >= 0) {
      return false;
    }
    if (sub.op != parser::SetOp::kNone) {
      return CanReceive(*sub.left, outputs) && CanReceive(*sub.right, outputs);
    }
    return std::ranges::all_of(outputs, [&](size_t i) {
      const sql::Expr& value = *sub.outputs[i].expr;
      const auto partitions = [&](const binder::Window& window) {
        return std::ranges::any_of(window.partition_by,
                                   [&](const ExprPtr& key) { return sql::Equal(*key, value); });
      };
      return !sql::IsVolatile(value) && !sql::HasSubplans(value) &&
             std::ranges::all_of(sub.windows, partitions) &&
             (sub.distinct_on.empty() || std::ranges::count(sub.distinct_on, static_cast<int>(i)));
    });
  }

  void Receive(binder::Query* sub, const binder::From& from, const sql::Expr& condition) {
    if (sub->op != parser::SetOp::kNone) {
      Receive(sub->left.get(), from, condition);
      return Receive(sub->right.get(), from, condition);
    }
    Replacements values;
    for (size_t i = 0; i < from.columns.size(); ++i) {
      values[from.columns[i].id] = sub->outputs[i].expr.get();
    }
    ExprPtr moved = sql::Clone(condition);
    ReplaceColumns(statement_, values, &moved);
    copied_ += NodeCount(*statement_, *moved);
    ExprPtr& target = sub->aggregated ? sub->having : sub->where;
    target = Conjunction(std::move(target), std::move(moved));
  }

  bool PushDown(const sql::Expr& condition, const std::set<int>& local) {
    if (copied_ + NodeCount(*statement_, condition) > kCopiedNodesMax) return false;
    std::set<int> ids;
    binder::CollectColumns(*statement_, condition, &ids);
    std::erase_if(ids, [&](int id) { return local.count(id) == 0; });
    for (const Kept& kept : kept_) {
      std::vector<size_t> outputs;
      for (size_t i = 0; i < kept.from->columns.size(); ++i) {
        if (ids.count(kept.from->columns[i].id) > 0) outputs.push_back(i);
      }
      if (outputs.empty()) continue;
      if (kept.nullable || outputs.size() < ids.size()) return false;
      if (!CanReceive(*kept.from->query, outputs)) return false;
      Receive(kept.from->query.get(), *kept.from, condition);
      return true;
    }
    return false;
  }

  // Adds the conditions that all rows fulfill to which the sub-select contributes. Returns whether
  // it is in `from`, and not in a full join.
  static bool AddConditionsOver(const binder::From& from, const binder::From& sub, Product* out) {
    if (&from == &sub) return true;
    if (from.kind != binder::FromKind::kJoin || from.join == parser::JoinType::kFull) return false;
    const bool in_left = AddConditionsOver(*from.left, sub, out);
    if (!in_left && !AddConditionsOver(*from.right, sub, out)) return false;
    const bool preserved =
        from.join == (in_left ? parser::JoinType::kLeft : parser::JoinType::kRight);
    if (from.on != nullptr && !preserved) out->AddCondition(*from.on);
    return true;
  }

  // Gives a sub-select the values that joins equate its columns with. A row with another value
  // either finds no partner or fails WHERE, and so would the NULLs that may take its place.
  void PushValuesDown(const Kept& kept, const std::set<int>& local) {
    Product holding;
    if (query_->where != nullptr) holding.AddCondition(*query_->where);
    const auto holds = [&](const auto& from) {
      return AddConditionsOver(*from, *kept.from, &holding);
    };
    if (std::ranges::none_of(query_->from, holds)) return;
    EqualColumns equal(local);
    for (const sql::Expr* condition : holding.conditions) equal.Add(*condition);
    for (size_t i = 0; i < kept.from->columns.size(); ++i) {
      const binder::BoundColumn& column = kept.from->columns[i];
      const EqualClass* found = equal.ClassOf(column.id);
      if (found == nullptr || found->value == nullptr || found->columns.size() < 2 ||
          copied_ > kCopiedNodesMax || !CanReceive(*kept.from->query, {i})) {
        continue;
      }
      const ExprPtr read = sql::MakeColumn(static_cast<uint32_t>(column.id), column.type);
      Receive(kept.from->query.get(), *kept.from, *MakeEquality(*read, *found->value));
    }
  }

  void DropUnreadOutputs(binder::Query* sub, std::vector<size_t> reads) {
    if (!sub->values.empty() || sub->distinct || sub->work_table >= 0) return;
    for (const binder::SortSpec& spec : sub->order_by) {
      if (spec.output < std::ssize(reads)) ++reads[static_cast<size_t>(spec.output)];
    }
    if (sub->op == parser::SetOp::kUnion && sub->all) {
      DropUnreadOutputs(sub->left.get(), reads);
      DropUnreadOutputs(sub->right.get(), reads);
    }
    for (size_t i = 0; sub->op == parser::SetOp::kNone && i < reads.size(); ++i) {
      binder::OutputColumn& output = sub->outputs[i];
      if (reads[i] > 0 || binder::CallsVolatile(*statement_, *output.expr)) continue;
      output.expr = sql::MakeNull(output.type);
    }
  }

  binder::Statement* const statement_;
  binder::Query* const query_;
  std::vector<Kept> kept_;  // the sub-selects that stay
  size_t copied_ = 0;
  bool changed_ = false;
};

}  // namespace

bool IsSelectFromWhere(const binder::Query& query) {
  return !query.from.empty() && !query.aggregated && query.windows.empty() &&
         query.set_columns.empty();
}

bool Simplify(binder::Statement* statement, binder::Query* query) {
  if (std::exchange(query->simplified, true)) return false;
  if (query->op == parser::SetOp::kNone) return Simplifier(statement, query).Run();
  const bool left = Simplify(statement, query->left.get());
  return Simplify(statement, query->right.get()) || left;
}

}  // namespace borealis::planner
