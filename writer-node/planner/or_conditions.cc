#include "writer-node/planner/or_conditions.h"

#include <algorithm>
#include <utility>

namespace borealis::planner {
namespace {

using sql::ExprKind;
using Parts = std::vector<const sql::Expr*>;

constexpr size_t kCommonPartsMax = 64;

void Flatten(const sql::Expr& expr, ExprKind kind, Parts* out) {
  if (expr.kind != kind) return out->push_back(&expr);
  for (const ExprPtr& arg : expr.args) Flatten(*arg, kind, out);
}

Parts Flattened(const sql::Expr& expr, ExprKind kind) {
  Parts parts;
  Flatten(expr, kind, &parts);
  return parts;
}

// Equalities are the same with their sides swapped.
bool SameCondition(const sql::Expr& a, const sql::Expr& b) {
  if (a.input_collation != b.input_collation) return false;
  if (sql::Equal(a, b)) return true;
  return a.kind == ExprKind::kCall && b.kind == a.kind && a.function == b.function &&
         a.function->op == "=" && a.routine == nullptr && a.args.size() == 2 &&
         sql::Equal(*a.args[0], *b.args[1]) && sql::Equal(*a.args[1], *b.args[0]);
}

bool HasPart(const Parts& parts, const sql::Expr& wanted) {
  return std::ranges::any_of(parts,
                             [&](const sql::Expr* part) { return SameCondition(*part, wanted); });
}

// Appends the common parts and what remains of the OR. Returns false if there are none.
bool FactorOr(Planner& planner, const sql::Expr& any_of, Parts* out) {
  const Parts alternatives = Flattened(any_of, ExprKind::kOr);
  Parts common = Flattened(*alternatives[0], ExprKind::kAnd);
  common.resize(std::min(common.size(), kCommonPartsMax));
  for (size_t i = 1; i < alternatives.size() && !common.empty(); ++i) {
    planner.CheckCancel();
    const Parts parts = Flattened(*alternatives[i], ExprKind::kAnd);
    std::erase_if(common, [&](const sql::Expr* part) { return !HasPart(parts, *part); });
  }
  if (common.empty() || binder::CallsVolatile(*planner.statement_, any_of)) return false;
  out->insert(out->end(), common.begin(), common.end());
  std::vector<ExprPtr> rests;
  for (const sql::Expr* alternative : alternatives) {
    planner.CheckCancel();
    std::vector<ExprPtr> rest;
    for (const sql::Expr* part : Flattened(*alternative, ExprKind::kAnd)) {
      if (!HasPart(common, *part)) rest.push_back(sql::Clone(*part));
    }
    if (rest.empty()) return true;  // the common parts imply this alternative, and so the OR
    rests.push_back(sql::MakeAnd(std::move(rest)));
  }
  out->push_back(planner.made_exprs_.emplace_back(sql::MakeOr(std::move(rests))).get());
  return true;
}

// A restriction is tested in addition to its OR, so it leaves out what is costly or has effects.
bool Restricts(const sql::Expr& part, const std::set<int>& ids, const std::set<int>& all) {
  bool reads = false, fits = true;
  sql::Visit(part, [&](const sql::Expr& e) {
    const int id = e.kind == ExprKind::kColumn ? static_cast<int>(e.slot) : -1;
    reads |= ids.contains(id);
    fits = fits && e.kind != ExprKind::kSubplan && e.routine == nullptr &&
           (ids.contains(id) || !all.contains(id));
    return fits;
  });
  return reads && fits && !sql::IsVolatile(part);
}

}  // namespace

void FactorOrs(Planner& planner, std::vector<const sql::Expr*>* conditions) {
  const auto is_or = [](const sql::Expr* e) { return e->kind == ExprKind::kOr; };
  if (std::ranges::none_of(*conditions, is_or)) return;
  for (const sql::Expr* condition : std::exchange(*conditions, {})) {
    if (!is_or(condition) || !FactorOr(planner, *condition, conditions)) {
      conditions->push_back(condition);
    }
  }
}

ExprPtr RestrictionByOr(const Planner& planner, const sql::Expr& any_of, const std::set<int>& ids,
                        const std::set<int>& all) {
  std::vector<ExprPtr> alternatives;
  for (const sql::Expr* alternative : Flattened(any_of, ExprKind::kOr)) {
    planner.CheckCancel();
    std::vector<ExprPtr> parts;
    for (const sql::Expr* part : Flattened(*alternative, ExprKind::kAnd)) {
      ExprPtr made = Restricts(*part, ids, all)    ? sql::Clone(*part)
                     : part->kind == ExprKind::kOr ? RestrictionByOr(planner, *part, ids, all)
                                                   : nullptr;
      if (made != nullptr) parts.push_back(std::move(made));
    }
    if (parts.empty()) return nullptr;
    alternatives.push_back(sql::MakeAnd(std::move(parts)));
  }
  return sql::MakeOr(std::move(alternatives));
}

}  // namespace borealis::planner
