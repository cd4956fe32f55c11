// Translates conditions into predicates over the codes of one segment.
#include <algorithm>
#include <utility>

#include "common/sql/functions.h"
#include "common/sql/session_context.h"
#include "storage-node/columns/predicate.h"

namespace borealis::columns {
namespace {

using sql::Expr;
using sql::ExprKind;

constexpr int kLess = 1, kEqual = 2, kGreater = 4;
constexpr uint64_t kListedCodesMax = 4096;
constexpr size_t kBisectedItemsMax = 16;  // of an IN list
constexpr size_t kLikePatternBytesMax = 256;

// Returns the orders for which a comparison holds; 0 for any other function.
int OrdersOf(const sql::Function& function) {
  const std::string_view op = function.op;
  if (op == "=") return kEqual;
  if (op == "<>") return kLess | kGreater;
  if (op == "<" || op == "<=") return op == "<" ? kLess : kLess | kEqual;
  if (op == ">" || op == ">=") return op == ">" ? kGreater : kGreater | kEqual;
  return 0;
}

// Returns the column of an expression that never falls as that column rises; else null.
const Expr* RisingColumn(const Expr& expr) {
  constexpr std::string_view kCasts[] = {"int4", "int8", "numeric", "float8", "timestamp", "date"};
  if (expr.kind == ExprKind::kColumn) return &expr;
  const bool cast = expr.kind == ExprKind::kCall && expr.args.size() == 1 &&
                    std::ranges::count(kCasts, expr.function->name) > 0;
  return cast || expr.kind == ExprKind::kRelabel ? RisingColumn(*expr.args[0]) : nullptr;
}

// Matches a pattern of LIKE that has no special character but `%`. `parts` lie between those.
bool MatchesParts(ByteView text, const std::vector<Bytes>& parts) {
  if (parts.size() == 1) return text == parts[0];
  if (text.size() < parts.front().size() + parts.back().size() ||
      !text.starts_with(parts.front()) || !text.ends_with(parts.back())) {
    return false;
  }
  text.remove_prefix(parts.front().size());
  text.remove_suffix(parts.back().size());
  for (size_t i = 1; i + 1 < parts.size(); ++i) {
    const size_t found = text.find(parts[i]);
    if (found == ByteView::npos) return false;
    text.remove_prefix(found + parts[i].size());
  }
  return true;
}

class PredicateCompiler {
 public:
  PredicateCompiler(const SegmentView& view, sql::EvalContext* context)
      : view_(view), context_(*context), row_(view.width()) {}

  std::optional<Predicate> Compile(const Expr& expr) {
    if (!context_.session->CheckCancel().ok()) return std::nullopt;
    std::optional<Predicate> made = ByKind(expr);
    return made ? std::move(made) : ByEachCode(expr);
  }

 private:
  std::optional<Predicate> ByKind(const Expr& expr) {
    if (expr.kind == ExprKind::kConst) {
      return expr.value.is_true() ? Predicate::Always() : Predicate::Never();
    }
    if (expr.kind == ExprKind::kAnd || expr.kind == ExprKind::kOr) return Junction(expr);
    if (expr.kind == ExprKind::kBooleanTest && expr.test == sql::BooleanTest::kTrue &&
        !expr.negated) {
      return Compile(*expr.args[0]);
    }
    if (expr.kind == ExprKind::kIsNull && expr.args[0]->kind == ExprKind::kColumn) {
      return Predicate::Nulls(view_.column(expr.args[0]->slot), !expr.negated);
    }
    if (expr.kind == ExprKind::kInList) return InList(expr);
    if (expr.kind != ExprKind::kCall || expr.args.size() != 2) return std::nullopt;
    if (OrdersOf(*expr.function) == 0) return Like(expr);
    std::optional<Predicate> made = WithConstant(*expr.function, *expr.args[0], *expr.args[1]);
    return made ? std::move(made) : OfTwoNumbers(expr);
  }

  // Where only TRUE counts, AND and OR need not tell NULL from FALSE.
  std::optional<Predicate> Junction(const Expr& expr) {
    std::vector<Predicate> parts;
    for (const sql::ExprPtr& arg : expr.args) {
      std::optional<Predicate> part = Compile(*arg);
      if (!part) return std::nullopt;
      parts.push_back(std::move(*part));
    }
    return expr.kind == ExprKind::kAnd ? Predicate::All(std::move(parts))
                                       : Predicate::Any(std::move(parts));
  }

  std::optional<Predicate> InList(const Expr& expr) {
    if (expr.negated || expr.args.size() > kBisectedItemsMax + 1) return std::nullopt;
    std::vector<Predicate> parts;
    for (size_t i = 1; i < expr.args.size(); ++i) {
      std::optional<Predicate> part = WithConstant(*expr.function, *expr.args[0], *expr.args[i]);
      if (!part) return std::nullopt;
      parts.push_back(std::move(*part));
    }
    return Predicate::Any(std::move(parts));
  }

  // Compares a column of numbers with a constant, on either side.
  std::optional<Predicate> WithConstant(const sql::Function& function, const Expr& left,
                                        const Expr& right) {
    const bool swapped = left.kind == ExprKind::kConst;
    const Expr* const source = RisingColumn(swapped ? right : left);
    const Expr& constant = swapped ? left : right;
    int orders = OrdersOf(function);
    if (orders == 0 || source == nullptr || constant.kind != ExprKind::kConst ||
        constant.value.is_null() || !view_.column(source->slot).has_numbers()) {
      return std::nullopt;
    }
    const Column& column = view_.column(source->slot);
    const sql::ExprPtr less = Comparison(swapped ? ">" : "<", function, left, right);
    const sql::ExprPtr greater = Comparison(swapped ? "<" : ">", function, left, right);
    if (less == nullptr || greater == nullptr) return std::nullopt;
    const std::optional<uint64_t> equal_from = FirstCode(*less, source->slot, false);
    const std::optional<uint64_t> greater_from = FirstCode(*greater, source->slot, true);
    if (!equal_from || !greater_from) return std::nullopt;
    if (swapped) orders = (orders & kEqual) | (orders & kLess) << 2 | (orders & kGreater) >> 2;
    const uint64_t end = column.code_of_max() + 1;
    const auto range = [&column](uint64_t from, uint64_t to) {
      return from < to ? Predicate::Range(column, from, to - 1) : Predicate::Never();
    };
    if (orders != (kLess | kGreater)) {
      const uint64_t from = (orders & kEqual) != 0 ? *equal_from : *greater_from;
      const uint64_t to = (orders & kEqual) != 0 ? *greater_from : *equal_from;
      return range((orders & kLess) != 0 ? 0 : from, (orders & kGreater) != 0 ? end : to);
    }
    std::vector<Predicate> sides;
    sides.push_back(range(0, *equal_from));
    sides.push_back(range(*greater_from, end));
    return Predicate::Any(std::move(sides));
  }

  // Returns `left op right` for the argument types of `like`; null if there is no such operator.
  static sql::ExprPtr Comparison(std::string_view op, const sql::Function& like, const Expr& left,
                                 const Expr& right) {
    for (const sql::Function* function : sql::OperatorsNamed(op)) {
      if (function->args != like.args) continue;
      std::vector<sql::ExprPtr> args;
      args.push_back(sql::Clone(left));
      args.push_back(sql::Clone(right));
      return sql::MakeCall(function, std::move(args), {sql::oid::kBool});
    }
    return nullptr;
  }

  // Returns the first code of a number from which on the condition has the `wanted` result, or the
  // one after the maximum. A cast that works for the minimum and the maximum works between them.
  std::optional<uint64_t> FirstCode(const Expr& condition, uint32_t slot, bool wanted) {
    uint64_t low = 0, high = view_.column(slot).code_of_max();
    const std::optional<bool> at_min = Test(condition, slot, low);
    const std::optional<bool> at_max = Test(condition, slot, high);
    if (!at_min || !at_max) return std::nullopt;
    if (*at_min == wanted) return 0;
    if (*at_max != wanted) return high + 1;
    while (high - low > 1) {
      const uint64_t middle = low + (high - low) / 2;
      const std::optional<bool> result = Test(condition, slot, middle);
      if (!result) return std::nullopt;
      (*result == wanted ? high : low) = middle;
    }
    return high;
  }

  std::optional<Predicate> OfTwoNumbers(const Expr& expr) {
    const std::vector<sql::TypeOid>& types = expr.function->args;
    if (types[0] != types[1] && !std::ranges::all_of(types, IsIntegerType)) return std::nullopt;
    Arithmetic arithmetic(&view_);
    std::optional<size_t> left = arithmetic.Add(*expr.args[0]);
    std::optional<size_t> right = arithmetic.Add(*expr.args[1]);
    if (!left || !right || !arithmetic.Align(&*left, &*right)) return std::nullopt;
    std::vector<Predicate> parts;
    parts.push_back(WithoutNulls(expr, view_));
    parts.push_back(
        Predicate::Ordered(std::move(arithmetic), *left, *right, OrdersOf(*expr.function)));
    return Predicate::All(std::move(parts));
  }

  // In valid UTF-8 a search for bytes finds only whole characters.
  std::optional<Predicate> Like(const Expr& expr) const {
    const std::string_view op = expr.function->op;
    const Expr* text = expr.args[0].get();
    while (text->kind == ExprKind::kRelabel) text = text->args[0].get();
    const Expr& pattern = *expr.args[1];
    if ((op != "~~" && op != "!~~") || text->kind != ExprKind::kColumn ||
        view_.column(text->slot).has_codes() || pattern.kind != ExprKind::kConst ||
        pattern.value.is_null()) {
      return std::nullopt;
    }
    ByteView rest = pattern.value.string_value();
    if (rest.size() > kLikePatternBytesMax || rest.find_first_of("_\\") != ByteView::npos) {
      return std::nullopt;
    }
    std::vector<Bytes> parts;
    for (size_t at = rest.find('%'); at != ByteView::npos; at = rest.find('%')) {
      parts.emplace_back(rest.substr(0, at));
      rest.remove_prefix(at + 1);
    }
    parts.emplace_back(rest);
    return Predicate::ByRow([&column = view_.column(text->slot), parts = std::move(parts),
                             negated = op == "!~~"](size_t row) {
      const Cell cell = column.Entry(row);
      const std::optional<ByteView> content =
          cell.form == sql::row_format::kFormString ? ContentOf(cell.bytes) : std::nullopt;
      return content && MatchesParts(*content, parts) != negated;
    });
  }

  // Evaluates a condition on one column for each of its codes, if those are few.
  std::optional<Predicate> ByEachCode(const Expr& expr) {
    std::vector<uint32_t> slots;
    AddSlots(expr, &slots);
    if (slots.size() != 1) return std::nullopt;
    const Column& column = view_.column(slots[0]);
    if (!column.has_codes() || column.code_max() >= std::min(kListedCodesMax, view_.rows())) {
      return std::nullopt;
    }
    std::vector<uint8_t> codes(column.code_max() + 1);
    for (size_t code = 0; code < codes.size(); ++code) {
      const std::optional<bool> holds = Test(expr, slots[0], code);
      if (!holds || !context_.session->CheckCancel().ok()) return std::nullopt;
      codes[code] = *holds ? 1 : 0;
    }
    return Predicate::Listed(column, std::move(codes));
  }

  // Returns none if the evaluation fails.
  std::optional<bool> Test(const Expr& condition, uint32_t slot, uint64_t code) {
    bool holds = false;
    const bool evaluated = view_.Borrow(slot, code, &row_[slot]) &&
                           sql::EvalPredicate(condition, context_, row_.data(), &holds).ok();
    return evaluated ? std::optional(holds) : std::nullopt;
  }

  const SegmentView& view_;
  sql::EvalContext& context_;
  sql::Row row_;
};

}  // namespace

std::optional<Predicate> CompilePredicate(const sql::Expr& condition, const SegmentView& view,
                                          sql::EvalContext* context) {
  return PredicateCompiler(view, context).Compile(condition);
}

}  // namespace borealis::columns
