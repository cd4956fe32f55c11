#include "writer-node/binder/implication.h"

#include <algorithm>
#include <optional>

#include "common/sql/collation.h"
#include "common/sql/functions.h"

namespace borealis::binder {
namespace {

using sql::ExprKind;

// Nested ANDs and ORs on both sides can take exponential time; a proof gives up after so many
// steps.
constexpr int kProofStepsMax = 10'000;

// The orders of a value relative to a constant, as bits.
constexpr unsigned kBelow = 1, kSame = 2, kAbove = 4;

// "operand op constant", with the operator as the orders that it accepts.
struct ConstantComparison {
  const sql::Expr* operand = nullptr;
  unsigned accepts = 0;
  const sql::Expr* constant = nullptr;
};

unsigned OrdersAccepted(const sql::Expr& e) {
  if (e.function == nullptr || !sql::IsBytewise(e.input_collation.get())) return 0;
  const std::string_view op = e.function->op;
  if (op == "=") return kSame;
  if (op == "<>") return kBelow | kAbove;
  if (op == "<" || op == "<=") return op.size() == 1 ? kBelow : kBelow | kSame;
  if (op == ">" || op == ">=") return op.size() == 1 ? kAbove : kAbove | kSame;
  return 0;
}

bool IsValue(const sql::Expr& e) {
  return e.kind == ExprKind::kConst && !e.value.is_null();
}

std::optional<ConstantComparison> AsConstantComparison(const sql::Expr& e) {
  if (e.kind != ExprKind::kCall || e.args.size() != 2) return std::nullopt;
  const unsigned accepts = OrdersAccepted(e);
  if (accepts == 0) return std::nullopt;
  if (IsValue(*e.args[1])) return ConstantComparison{e.args[0].get(), accepts, e.args[1].get()};
  if (!IsValue(*e.args[0])) return std::nullopt;
  const unsigned flipped = (accepts & kSame) | ((accepts & kBelow) != 0 ? kAbove : 0) |
                           ((accepts & kAbove) != 0 ? kBelow : 0);
  return ConstantComparison{e.args[1].get(), flipped, e.args[0].get()};
}

// Returns the comparisons of which the condition needs any one: itself, or those of an IN list.
std::vector<ConstantComparison> Alternatives(const sql::Expr& e) {
  if (const auto single = AsConstantComparison(e)) return {*single};
  std::vector<ConstantComparison> out;
  if (e.kind != ExprKind::kInList || e.negated || OrdersAccepted(e) != kSame) return out;
  for (size_t i = 1; i < e.args.size(); ++i) {
    if (!IsValue(*e.args[i])) return {};
    out.push_back({e.args[0].get(), kSame, e.args[i].get()});
  }
  return out;
}

bool IsIntegerOid(sql::TypeOid type) {
  return type == sql::oid::kInt2 || type == sql::oid::kInt4 || type == sql::oid::kInt8;
}

bool ComparisonImplies(const ConstantComparison& premise, const ConstantComparison& conclusion) {
  const sql::Type& a = premise.constant->type;
  const sql::Type& b = conclusion.constant->type;
  if (a.oid != b.oid && !(IsIntegerOid(a.oid) && IsIntegerOid(b.oid))) return false;
  if (!sql::IsOrdered(a) || !sql::IsBytewise(a.collation.get()) ||
      !sql::Equal(*premise.operand, *conclusion.operand)) {
    return false;
  }
  const int order = sql::CompareTyped(a, premise.constant->value, conclusion.constant->value);
  // The orders that the operand can have relative to the conclusion's constant.
  unsigned possible = premise.accepts;
  if (order != 0) {
    const unsigned side = order < 0 ? kBelow : kAbove;
    possible = (premise.accepts & ~(side | kSame)) != 0 ? kBelow | kSame | kAbove : side;
  }
  return (possible & ~conclusion.accepts) == 0;
}

// Returns whether the premise cannot be true if `value` is null.
bool RejectsNull(const sql::Expr& premise, const sql::Expr& value) {
  if (sql::Equal(premise, value)) return true;
  if (premise.kind == ExprKind::kRelabel || premise.kind == ExprKind::kInList ||
      (premise.kind == ExprKind::kAnyAll && !premise.all && OrdersAccepted(premise) != 0)) {
    return RejectsNull(*premise.args[0], value);
  }
  return premise.kind == ExprKind::kCall && premise.function->strict &&
         std::any_of(premise.args.begin(), premise.args.end(),
                     [&value](const sql::ExprPtr& arg) { return RejectsNull(*arg, value); });
}

// Reads "x", "NOT x", "x = true" and "x IS FALSE" as an operand and the value that it must have.
std::pair<const sql::Expr*, bool> AsBooleanValue(const sql::Expr& e) {
  if (e.kind == ExprKind::kNot) return {e.args[0].get(), false};
  if (e.kind == ExprKind::kBooleanTest && !e.negated && e.test != sql::BooleanTest::kUnknown) {
    return {e.args[0].get(), e.test == sql::BooleanTest::kTrue};
  }
  const auto comparison = AsConstantComparison(e);
  if (comparison && comparison->accepts == kSame &&
      comparison->constant->type.oid == sql::oid::kBool) {
    return {comparison->operand, comparison->constant->value.bool_value()};
  }
  return {&e, true};
}

bool AtomImplies(const sql::Expr& premise, const sql::Expr& conclusion) {
  const auto [known, known_value] = AsBooleanValue(premise);
  const auto [wanted, wanted_value] = AsBooleanValue(conclusion);
  if (known_value == wanted_value && sql::Equal(*known, *wanted)) return true;
  if (conclusion.kind == ExprKind::kIsNull && conclusion.negated && !conclusion.all) {
    return RejectsNull(premise, *conclusion.args[0]);
  }
  const std::vector<ConstantComparison> cases = Alternatives(premise);
  const std::vector<ConstantComparison> goals = Alternatives(conclusion);
  if (cases.empty() || cases.size() * goals.size() > kProofStepsMax) return false;
  return std::all_of(cases.begin(), cases.end(), [&goals](const ConstantComparison& each) {
    return std::any_of(goals.begin(), goals.end(),
                       [&each](const auto& goal) { return ComparisonImplies(each, goal); });
  });
}

bool Prove(const sql::Expr& premise, const sql::Expr& conclusion, int* steps_left) {
  if (--*steps_left < 0) return false;
  const auto from = [&](const sql::ExprPtr& part) { return Prove(*part, conclusion, steps_left); };
  const auto to = [&](const sql::ExprPtr& part) { return Prove(premise, *part, steps_left); };
  if (conclusion.kind == ExprKind::kAnd) {
    return std::all_of(conclusion.args.begin(), conclusion.args.end(), to);
  }
  if (premise.kind == ExprKind::kOr) {
    return std::all_of(premise.args.begin(), premise.args.end(), from);
  }
  if (conclusion.kind == ExprKind::kOr &&
      std::any_of(conclusion.args.begin(), conclusion.args.end(), to)) {
    return true;
  }
  if (premise.kind == ExprKind::kAnd) {
    return std::any_of(premise.args.begin(), premise.args.end(), from);
  }
  return AtomImplies(premise, conclusion);
}

}  // namespace

bool Implies(const sql::Expr& premise, const sql::Expr& conclusion) {
  if (conclusion.kind == ExprKind::kConst && conclusion.value.is_true()) return true;
  int steps_left = kProofStepsMax;
  return Prove(premise, conclusion, &steps_left);
}

}  // namespace borealis::binder
