#include "common/sql/batch/program.h"

#include <algorithm>
#include <bit>

#include "common/sql/collation.h"
#include "common/sql/functions_internal.h"
#include "common/sql/numbers/small_numeric.h"

namespace borealis::sql {
namespace {

// Beyond this size an expression is left to EvalInto(), which bounds memory and recursion.
constexpr size_t kProgramNodesMax = 128;
// After so many batches in a row that it gave up, a program is tried on every so manyth only.
constexpr int kProgramFailuresMax = 8;

// Returns how registers hold the type; kNull if they do not.
DatumKind RegisterKind(const Type& type) {
  const TypeInfo* info = FindType(BaseType(type));
  const DatumKind kind = info == nullptr ? DatumKind::kNull : info->kind;
  const bool held = kind == DatumKind::kBool || kind == DatumKind::kInt ||
                    kind == DatumKind::kDouble || kind == DatumKind::kNumeric;
  return held ? kind : DatumKind::kNull;
}

bool IsIntegerOid(TypeOid type) {
  return type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8;
}

bool IsLeafNode(const Expr& expr) {
  const ExprKind kind = Unwrapped(expr).kind;
  return kind == ExprKind::kColumn || kind == ExprKind::kConst || kind == ExprKind::kParam;
}

char OrdersOfOperator(std::string_view op) {
  if (op == "<>") return 1 | 4;
  if (op == "<" || op == "<=") return op.size() == 1 ? 1 : 1 | 2;
  if (op == ">" || op == ">=") return op.size() == 1 ? 4 : 4 | 2;
  return op == "=" ? 2 : 0;
}

bool ComparesDateWithTimestamp(const Function& f) {
  return f.args.size() == 2 && OrdersOfOperator(f.op) != 0 &&
         ((f.args[0] == oid::kDate && f.args[1] == oid::kTimestamp) ||
          (f.args[0] == oid::kTimestamp && f.args[1] == oid::kDate));
}

// Returns the step, without its operands, for a built-in operator with two arguments.
std::optional<Step> StepOfOperator(const Expr& call) {
  const Function& f = *call.function;
  const bool integers = IsIntegerOid(f.args[0]) && IsIntegerOid(f.args[1]);
  const TypeOid both = f.args[0] == f.args[1] ? f.args[0] : 0;
  Step step{.kind = StepKind::kCompare, .expr = &call, .op = OrdersOfOperator(f.op)};
  if (integers || (f.fast >= kFastIntEq && f.fast <= kFastIntGe)) step.operands = DatumKind::kInt;
  if (step.op != 0 && ComparesDateWithTimestamp(f)) step.operands = DatumKind::kInt;
  if (both == oid::kFloat8) step.operands = DatumKind::kDouble;
  if (both == oid::kNumeric) step.operands = DatumKind::kNumeric;
  if (step.op != 0 && (both == oid::kText || both == oid::kBpchar)) {
    step.kind = StepKind::kCompareText;
    const bool plain = IsBytewise(call.input_collation.get()) && IsLeafNode(*call.args[0]) &&
                       IsLeafNode(*call.args[1]);
    return plain ? std::optional(step) : std::nullopt;
  }
  if (step.operands == DatumKind::kNull) return {};
  if (step.op != 0) return step;
  const std::string_view known = integers ? "+-*/%" : both == oid::kFloat8 ? "+-*/" : "+-*";
  if (f.op.size() != 1 || known.find(f.op[0]) == std::string_view::npos) return {};
  step.kind = StepKind::kArithmetic;
  step.op = f.op[0];
  return step;
}

}  // namespace

bool IsRepeatable(const Expr& expr) {
  bool repeatable = true;
  Visit(expr, [&repeatable](const Expr& node) {
    const Function* function = node.function;
    if (node.kind == ExprKind::kSubplan || node.routine != nullptr ||
        (function != nullptr && function->volatility == Volatility::kVolatile)) {
      repeatable = false;
    }
    return repeatable;
  });
  return repeatable;
}

std::unique_ptr<Program> Program::Compile(const Expr& expr) {
  size_t nodes = 0;
  Visit(expr, [&nodes](const Expr& node) {
    // A list is one step, whatever it holds.
    return ++nodes <= kProgramNodesMax && node.kind != ExprKind::kInList;
  });
  if (nodes > kProgramNodesMax) return nullptr;
  auto program = std::make_unique<Program>();
  if (!program->Add(expr, true) || program->steps_.back().kind == StepKind::kByRow) return nullptr;
  program->result_ = RegisterKind(expr.type);
  program->registers_ = std::make_unique_for_overwrite<Register[]>(program->steps_.size());
  return program;
}

size_t Program::Push(const Step& step) {
  steps_.push_back(step);
  return steps_.size() - 1;
}

std::optional<size_t> Program::Add(const Expr& wrapped, bool by_row) {
  const Expr& expr = Unwrapped(wrapped);
  const DatumKind kind = RegisterKind(expr.type);
  if (kind == DatumKind::kNull || kind != RegisterKind(wrapped.type)) return {};
  if (IsLeafNode(expr)) {
    return Push(
        {expr.kind == ExprKind::kColumn ? StepKind::kColumn : StepKind::kScalar, &expr, kind});
  }
  const size_t before = steps_.size();
  if (const std::optional<size_t> step = AddTyped(expr, by_row)) return step;
  steps_.resize(before);
  return by_row ? std::optional(Push({StepKind::kByRow, &expr, kind})) : std::nullopt;
}

std::optional<size_t> Program::AddTyped(const Expr& expr, bool by_row) {
  if (std::unique_ptr<ColumnPredicate> predicate = ColumnPredicate::Of(expr)) {
    predicates_.push_back(std::move(predicate));
    return Push(
        {.kind = StepKind::kPredicate, .expr = &expr, .predicate = predicates_.back().get()});
  }
  if (expr.kind == ExprKind::kCall) return AddCall(expr, by_row);
  if (expr.kind == ExprKind::kCase) return AddCase(expr, 0);
  if (expr.kind == ExprKind::kIsNull) {
    if (expr.all || Unwrapped(*expr.args[0]).kind != ExprKind::kColumn) return {};
    return Push({StepKind::kIsNull, &expr});
  }
  const bool junction = expr.kind == ExprKind::kAnd || expr.kind == ExprKind::kOr;
  const bool is_true = expr.kind == ExprKind::kBooleanTest && expr.test == BooleanTest::kTrue;
  if (!junction && !is_true && expr.kind != ExprKind::kNot) return {};
  std::optional<size_t> last = Add(*expr.args[0], by_row);
  if (last && !junction) {
    return Push(
        {.kind = is_true ? StepKind::kIsTrue : StepKind::kNot, .expr = &expr, .left = *last});
  }
  for (size_t i = 1; last && i < expr.args.size(); ++i) {
    const std::optional<size_t> next = Add(*expr.args[i], false);
    if (!next) return {};
    last = Push({.kind = expr.kind == ExprKind::kAnd ? StepKind::kAnd : StepKind::kOr,
                 .expr = &expr,
                 .left = *last,
                 .right = *next});
  }
  return last;
}

std::optional<size_t> Program::AddCall(const Expr& expr, bool by_row) {
  const Function& f = *expr.function;
  if (expr.routine != nullptr || !f.schema.empty() || f.args.size() != expr.args.size()) return {};
  std::optional<Step> step;
  if (f.args.size() == 2 && !f.op.empty()) step = StepOfOperator(expr);
  if (f.args.size() == 1 && IsIntegerOid(f.args[0]) &&
      (f.name == "numeric" || f.name == "float8")) {
    const bool numeric = f.result == oid::kNumeric;
    step = Step{numeric ? StepKind::kIntToNumeric : StepKind::kIntToDouble, &expr, DatumKind::kInt};
  }
  if (!step) return {};
  for (size_t i = 0; step->kind != StepKind::kCompareText && i < expr.args.size(); ++i) {
    const std::optional<size_t> operand = Add(*expr.args[i], by_row);
    if (!operand || RegisterKind(expr.args[i]->type) != step->operands) return {};
    const bool widens = f.args[i] == oid::kDate && ComparesDateWithTimestamp(f);
    (i == 0 ? step->left : step->right) =
        widens ? Push({.kind = StepKind::kDateToTimestamp, .expr = &expr, .left = *operand})
               : *operand;
  }
  return Push(*step);
}

std::optional<size_t> Program::AddCase(const Expr& expr, size_t from) {
  // The branches of a numeric would mostly differ in their scales.
  if (expr.args.size() % 2 == 0 || RegisterKind(expr.type) == DatumKind::kNumeric) return {};
  if (from + 1 == expr.args.size()) return Add(*expr.args[from], false);
  const std::optional<size_t> condition = Add(*expr.args[from], false);
  const std::optional<size_t> left = condition ? Add(*expr.args[from + 1], false) : std::nullopt;
  const std::optional<size_t> right = left ? AddCase(expr, from + 2) : std::nullopt;
  if (!right) return {};
  return Push({StepKind::kChoose, &expr, DatumKind::kNull, 0, *left, *right, *condition});
}

SqlResult<bool> Program::RunByRow(const Step& step, RowBatch rows, EvalContext& context,
                                  const PaceCheck& pace, Register* out) {
  out->scale = -1;
  Datum value;
  for (size_t i = 0; i < rows.size(); ++i) {
    SQL_RETURN_IF_ERROR(pace());
    if (SqlStatus status = EvalInto(*step.expr, context, rows[i], &value); !status.ok()) {
      if (status.sqlstate().starts_with("57")) return status;
      return false;
    }
    if (!LoadValue(step.operands, value, i, out)) return false;
  }
  out->scale = std::max(out->scale, 0);
  return true;
}

SqlResult<const Register*> Program::Run(RowBatch rows, EvalContext& context,
                                        const PaceCheck& pace) {
  const Register* const given_up = nullptr;
  if (++failures_ > kProgramFailuresMax && failures_ % kProgramFailuresMax != 0) return given_up;
  for (size_t i = 0; i < steps_.size(); ++i) {
    bool done = false;
    if (steps_[i].kind == StepKind::kByRow) {
      SQL_ASSIGN_OR_RETURN(done, RunByRow(steps_[i], rows, context, pace, &registers_[i]));
    } else {
      done = RunStep(steps_[i], rows, context, registers_.get(), &registers_[i]);
    }
    if (!done) return given_up;
  }
  failures_ = 0;
  return &std::as_const(registers_[steps_.size() - 1]);
}

void Program::Store(size_t count, Datum* out, size_t stride) const {
  const Register& result = registers_[steps_.size() - 1];
  for (size_t i = 0; i < count; ++i) {
    const int64_t value = result.values[i];
    Datum& to = out[i * stride];
    if (result.nulls[i]) {
      to.SetNull();
    } else if (result_ == DatumKind::kInt) {
      to.SetInt(value);
    } else if (result_ == DatumKind::kBool) {
      to.SetBool(value != 0);
    } else if (result_ == DatumKind::kDouble) {
      to.SetDouble(std::bit_cast<double>(value));
    } else {
      to = SmallNumeric{value, result.scale}.ToDatum();
    }
  }
}

}  // namespace borealis::sql
