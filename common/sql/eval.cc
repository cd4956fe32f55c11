// The evaluator. One function for each kind of node; integer comparison and arithmetic, which most
// conditions are made of, run inline (Function::fast).
#include <algorithm>

#include "common/sql/call_body.h"
#include "common/sql/collation.h"
#include "common/sql/eval_internal.h"
#include "common/sql/expr.h"
#include "common/sql/functions_internal.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

constexpr size_t kArgsInline = 4;
// As many items make PostgreSQL hash a list.
constexpr size_t kSortedItemsMin = 9;

// Returns false where the function's body has to run, which reports all errors.
[[gnu::always_inline]] inline bool TryArithmetic(uint8_t op, int64_t x, int64_t y, int64_t* v) {
  switch (op) {
    case kFastInt4Add:
      return (*v = x + y) == static_cast<int32_t>(x + y);
    case kFastInt4Sub:
      return (*v = x - y) == static_cast<int32_t>(x - y);
    case kFastInt4Mul:
      return (*v = x * y) == static_cast<int32_t>(x * y);
    case kFastInt8Add:
      return !__builtin_add_overflow(x, y, v);
    case kFastInt8Sub:
      return !__builtin_sub_overflow(x, y, v);
    case kFastInt8Mul:
      return !__builtin_mul_overflow(x, y, v);
    case kFastIntDiv:
    case kFastIntMod:
      if (y <= 0) return false;  // a positive divisor overflows no type
      *v = op == kFastIntDiv ? x / y : x % y;
      return true;
    default:
      return false;
  }
}

[[gnu::always_inline]] inline bool TryFast(uint8_t op, int64_t x, int64_t y, Datum* out) {
  if (op > kFastIntGe) {
    int64_t v = 0;
    if (!TryArithmetic(op, x, y, &v)) return false;
    out->SetInt(v);
    return true;
  }
  // By FastOp: whether it holds if x is less than (bit 0), equal to (1) or greater than (2) y.
  static constexpr uint8_t kOrders[] = {0, 2, 1 | 4, 1, 1 | 2, 4, 4 | 2};
  out->SetBool((kOrders[op] & (x < y ? 1 : x == y ? 2 : 4)) != 0);
  return true;
}

SqlStatus RunBody(const Expr& e, EvalContext& context, const Datum* args, size_t n, Datum* out) {
  const Function& f = *e.function;
  if (f.strict) {
    for (size_t i = 0; i < n; ++i) {
      if (args[i].is_null()) {
        out->SetNull();
        return {};
      }
    }
  }
  CallInfo call{context, f, e.args, e.type, e.input_collation.get()};
  return CallBody(f, context, {args, n}, [&] {
    out->SetNull();
    return f.body(call, args, n, out);
  });
}

// Calls a function with the elements of its VARIADIC array as separate arguments.
SqlStatus RunVariadic(const Expr& e, EvalContext& context, const Datum* args, Datum* out) {
  const size_t fixed = e.args.size() - 1;
  out->SetNull();
  std::vector<Datum> values(args, args + fixed);
  if (!args[fixed].is_null()) {
    const std::vector<Datum>& more = args[fixed].array_value().elements;
    values.insert(values.end(), more.begin(), more.end());
  } else if (e.function->name != "format") {  // which alone takes a null array as an empty one
    return {};
  }
  std::vector<ExprPtr> types;
  for (size_t i = 0; i < values.size(); ++i) {
    if (e.function->strict && values[i].is_null()) return {};
    types.push_back(MakeNull(i < fixed ? e.args[i]->type : ElementType(e.args[fixed]->type)));
  }
  CallInfo call{context, *e.function, types, e.type, e.input_collation.get(), true};
  return e.function->body(call, values.data(), values.size(), out);
}

// Returns the value of a constant, column or parameter where it is; null for any other node.
inline const Datum* LeafValue(const Expr& e, const EvalContext& context, const Datum* row) {
  if (e.kind == ExprKind::kConst) return &e.value;
  if (e.kind == ExprKind::kColumn) return &row[e.slot];
  const bool param = e.kind == ExprKind::kParam && context.params != nullptr;
  return param && e.slot < context.params->size() ? &(*context.params)[e.slot] : nullptr;
}

// Kept out of EvalInto(), whose prologue every leaf would otherwise pay for.
[[gnu::noinline]] SqlStatus EvalCall(const Expr& e, EvalContext& context, const Datum* row,
                                     Datum* out) {
  const size_t n = e.args.size();
  Datum inline_args[kArgsInline];
  std::vector<Datum> many;
  Datum* args = inline_args;
  if (n > kArgsInline) {
    many.resize(n);
    args = many.data();
  }
  for (size_t i = 0; i < n; ++i) {
    if (const Datum* leaf = LeafValue(*e.args[i], context, row)) {
      args[i].Alias(*leaf);
    } else {
      SQL_RETURN_IF_ERROR(EvalInto(*e.args[i], context, row, &args[i]));
    }
  }
  if (!e.all) return RunBody(e, context, args, n, out);
  return CallBody(*e.function, context, {args, n},
                  [&] { return RunVariadic(e, context, args, out); });
}

// The operator of e over two values. A strict operator: null if either is.
inline SqlStatus Compare(const Expr& e, EvalContext& context, const Datum& left, const Datum& right,
                         Datum* out) {
  if (e.function->fast != kFastNone && left.kind() == DatumKind::kInt &&
      right.kind() == DatumKind::kInt &&
      TryFast(e.function->fast, left.int_value(), right.int_value(), out)) {
    return {};
  }
  Datum args[2];
  args[0].Alias(left);
  args[1].Alias(right);
  return RunBody(e, context, args, 2, out);
}

// Calls a binary function without copying operands that are leaves.
[[gnu::noinline]] SqlStatus EvalBinaryCall(const Expr& e, EvalContext& context, const Datum* row,
                                           Datum* out) {
  const Datum* const left = LeafValue(*e.args[0], context, row);
  const Datum* const right = LeafValue(*e.args[1], context, row);
  if (left != nullptr && right != nullptr) return Compare(e, context, *left, *right, out);
  Datum computed[2];
  const Datum* operands[2];
  for (size_t i = 0; i < 2; ++i) {
    // A sub-select may set parameters, so the left one is copied if code runs before it is used.
    operands[i] = i == 0 ? nullptr : right;
    if (operands[i] != nullptr) continue;
    SQL_RETURN_IF_ERROR(EvalInto(*e.args[i], context, row, &computed[i]));
    operands[i] = &computed[i];
  }
  return Compare(e, context, *operands[0], *operands[1], out);
}

// Computes integer arithmetic over leaves, up to kDepth operators deep. It has no effects, so the
// caller can start over if it returns false.
template <int kDepth>
[[gnu::always_inline]] inline bool TryInteger(const Expr& e, const EvalContext& context,
                                              const Datum* row, int64_t* v) {
  if (const Datum* leaf = LeafValue(e, context, row)) {
    if (leaf->kind() != DatumKind::kInt) return false;
    *v = leaf->int_value();
    return true;
  }
  if constexpr (kDepth > 0) {
    int64_t x = 0, y = 0;
    return e.kind == ExprKind::kCall && e.function->fast > kFastIntGe &&
           TryInteger<kDepth - 1>(*e.args[0], context, row, &x) &&
           TryInteger<kDepth - 1>(*e.args[1], context, row, &y) &&
           TryArithmetic(e.function->fast, x, y, v);
  }
  return false;
}

// Calls a function that has an inlined form.
[[gnu::noinline]] SqlStatus EvalFastCall(const Expr& e, EvalContext& context, const Datum* row,
                                         Datum* out) {
  int64_t x = 0, y = 0;
  if (TryInteger<1>(*e.args[0], context, row, &x) && TryInteger<1>(*e.args[1], context, row, &y) &&
      TryFast(e.function->fast, x, y, out)) {
    return {};
  }
  return EvalBinaryCall(e, context, row, out);
}

[[gnu::noinline]] SqlStatus EvalJunction(const Expr& e, EvalContext& context, const Datum* row,
                                         Datum* out) {
  const bool stop = e.kind == ExprKind::kOr;  // the value that decides
  bool unknown = false;
  for (const ExprPtr& arg : e.args) {
    Datum value;
    SQL_RETURN_IF_ERROR(EvalInto(*arg, context, row, &value));
    if (value.is_null()) {
      unknown = true;
    } else if (value.bool_value() == stop) {
      *out = Datum::Bool(stop);
      return {};
    }
  }
  *out = unknown ? Datum() : Datum::Bool(!stop);
  return {};
}

[[gnu::noinline]] SqlStatus EvalBooleanTest(const Expr& e, EvalContext& context, const Datum* row,
                                            Datum* out) {
  Datum v;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, &v));
  bool holds = false;
  switch (e.test) {
    case BooleanTest::kTrue:
      holds = v.is_true();
      break;
    case BooleanTest::kFalse:
      holds = !v.is_null() && !v.bool_value();
      break;
    case BooleanTest::kUnknown:
      holds = v.is_null();
      break;
  }
  *out = Datum::Bool(holds != e.negated);
  return {};
}

[[gnu::noinline]] SqlStatus EvalDistinct(const Expr& e, EvalContext& context, const Datum* row,
                                         Datum* out) {
  Datum left, right;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, &left));
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[1], context, row, &right));
  bool distinct = left.is_null() != right.is_null();
  if (!left.is_null() && !right.is_null()) {
    Datum equal;
    SQL_RETURN_IF_ERROR(Compare(e, context, left, right, &equal));
    distinct = !equal.is_true();
  }
  *out = Datum::Bool(distinct != e.negated);
  return {};
}

[[gnu::noinline]] SqlStatus EvalCase(const Expr& e, EvalContext& context, const Datum* row,
                                     Datum* out) {
  size_t i = 0;
  Datum tested;
  const Datum* const saved = context.case_value;
  if (e.kind == ExprKind::kCaseOf) {
    SQL_RETURN_IF_ERROR(EvalInto(*e.args[i++], context, row, &tested));
  }
  for (; i + 1 < e.args.size(); i += 2) {
    bool holds = false;
    if (e.kind == ExprKind::kCaseOf) context.case_value = &tested;
    SqlStatus status = EvalPredicate(*e.args[i], context, row, &holds);
    context.case_value = saved;
    SQL_RETURN_IF_ERROR(std::move(status));
    if (holds) return EvalInto(*e.args[i + 1], context, row, out);
  }
  if (i < e.args.size()) return EvalInto(*e.args[i], context, row, out);
  out->SetNull();
  return {};
}

[[gnu::noinline]] SqlStatus EvalMinMax(const Expr& e, EvalContext& context, const Datum* row,
                                       Datum* out) {
  Datum best;
  for (const ExprPtr& arg : e.args) {
    Datum value;
    SQL_RETURN_IF_ERROR(EvalInto(*arg, context, row, &value));
    if (value.is_null()) continue;
    const int c = best.is_null() ? 0 : CompareTyped(e.type, value, best);
    if (best.is_null() || (e.kind == ExprKind::kGreatest ? c > 0 : c < 0)) best = std::move(value);
  }
  *out = std::move(best);
  return {};
}

// Returns whether the operator of an IN list, ANY or ALL agrees with CompareTyped() on the left
// side's type, so that the items can be searched in that order.
bool IsSearchable(const Expr& e) {
  const Function& f = *e.function;
  return f.op == (e.all ? "<>" : "=") && !IsRecordType(e.args[0]->type) &&
         IsOrdered(e.args[0]->type) && IsBytewise(e.input_collation.get()) &&
         (f.args[0] == f.args[1] ||
          (f.fast != kFastNone && FindType(f.args[0])->category == TypeCategory::kNumeric));
}

// Returns the items in order, each once, a null last. Returns null if the statement has to end.
Datum SortedItems(const Type& type, const std::vector<Datum>& unsorted) {
  const SqlResult<Datum> sorted = ComputeLong(WeightOf(unsorted), [&]() -> SqlResult<Datum> {
    std::vector<Datum> items = unsorted;
    std::sort(items.begin(), items.end(), [&type](const Datum& a, const Datum& b) {
      return CompareForSort(type, a, b, false, false) < 0;
    });
    items.erase(
        std::unique(items.begin(), items.end(),
                    [&type](const Datum& a, const Datum& b) { return NotDistinct(type, a, b); }),
        items.end());
    return Datum::Array(type.oid, std::move(items));
  });
  return sorted.ok() ? *sorted : Datum();
}

// Gives an IN list, ANY or ALL over many constants their SortedItems() as its `value`.
void SortItems(Expr* e) {
  const bool list = e->kind == ExprKind::kInList;
  if (!list && e->kind != ExprKind::kAnyAll) return;
  e->value = Datum();
  std::vector<Datum> items;
  for (size_t i = 1; i < e->args.size(); ++i) {
    const Expr& arg = *e->args[i];
    if (arg.kind != ExprKind::kConst) return;
    if (list) {
      items.push_back(arg.value);
    } else if (!arg.value.is_null()) {
      items = arg.value.array_value().elements;
    }
  }
  if (items.size() < kSortedItemsMin || !IsSearchable(*e)) return;
  e->value = SortedItems(e->args[0]->type, items);
}

// Returns the SortedItems() of an array that the node meets again, as that of `= ANY($1)`; null
// the first time, since an array that differs from row to row is not worth sorting.
Datum SortedItemsOfRepeated(const Expr& e, EvalContext& context, const Datum& array) {
  if (array.array_value().elements.size() < kSortedItemsMin) return {};
  CachedResult& cached = CachedResultOf(e, context);
  if (!cached.IsFor(e, array)) {
    cached.Set(e, array, Datum());
  } else if (cached.output.is_null() && IsSearchable(e)) {
    cached.output = SortedItems(e.args[0]->type, array.array_value().elements);
  }
  return cached.output;
}

Datum FindAmongItems(const Expr& e, const Datum& sorted, const Datum& left) {
  const std::vector<Datum>& items = sorted.array_value().elements;
  const Type& type = e.args[0]->type;
  const bool has_null = items.back().is_null();
  const auto end = items.end() - (has_null ? 1 : 0);
  if (left.is_null()) return Datum();
  const auto at = std::partition_point(
      items.begin(), end, [&](const Datum& item) { return CompareTyped(type, item, left) < 0; });
  const bool found = at != end && CompareTyped(type, *at, left) == 0;
  if (!found && has_null) return Datum();
  return Datum::Bool(found != (e.negated || e.all));
}

[[gnu::noinline]] SqlStatus EvalInList(const Expr& e, EvalContext& context, const Datum* row,
                                       Datum* out) {
  Datum left;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, &left));
  if (!e.value.is_null()) {
    *out = FindAmongItems(e, e.value, left);
    return {};
  }
  bool unknown = false;
  for (size_t i = 1; i < e.args.size(); ++i) {
    Datum value, equal;
    SQL_RETURN_IF_ERROR(EvalInto(*e.args[i], context, row, &value));
    SQL_RETURN_IF_ERROR(Compare(e, context, left, value, &equal));
    if (equal.is_null()) {
      unknown = true;
    } else if (equal.bool_value()) {
      *out = Datum::Bool(!e.negated);
      return {};
    }
  }
  *out = unknown ? Datum() : Datum::Bool(e.negated);
  return {};
}

[[gnu::noinline]] SqlStatus EvalAnyAll(const Expr& e, EvalContext& context, const Datum* row,
                                       Datum* out) {
  Datum left, array;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, &left));
  if (!e.value.is_null()) {
    *out = FindAmongItems(e, e.value, left);
    return {};
  }
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[1], context, row, &array));
  out->SetNull();
  if (array.is_null()) return {};
  if (const Datum sorted = SortedItemsOfRepeated(e, context, array); !sorted.is_null()) {
    *out = FindAmongItems(e, sorted, left);
    return {};
  }
  bool unknown = false;
  for (const Datum& element : array.array_value().elements) {
    Datum result;
    SQL_RETURN_IF_ERROR(Compare(e, context, left, element, &result));
    if (result.is_null()) {
      unknown = true;
    } else if (result.bool_value() != e.all) {
      *out = Datum::Bool(!e.all);
      return {};
    }
  }
  if (!unknown) *out = Datum::Bool(e.all);
  return {};
}

SqlResult<Datum> ConvertArray(const Expr& e, EvalContext& context, const Datum& array) {
  std::vector<Datum> elements;
  for (const Datum& element : array.array_value().elements) {
    SQL_RETURN_IF_ERROR(
        EvalWithValue(*e.args[1], element, context, nullptr, &elements.emplace_back()));
  }
  return Datum::Array(ElementType(e.type).oid, std::move(elements), array.array_value().shape);
}

SqlResult<Datum> ConvertByText(const Expr& e, EvalContext& context, const Datum& value) {
  const IoContext io = IoOf(context);
  return TextInput(e.type, ToText(e.args[0]->type, value, io), io);
}

// Evaluates kArrayCast and kIoCast. A literal or a parameter is converted once a statement.
[[gnu::noinline]] SqlStatus EvalConversion(const Expr& e, EvalContext& context, const Datum* row,
                                           Datum* out) {
  Datum value;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, &value));
  out->SetNull();
  if (value.is_null()) return {};
  const Expr* source = &e;
  while (source->args.size() == 1 || source->kind == ExprKind::kArrayCast)
    source = source->args[0].get();
  const bool repeats = source->kind == ExprKind::kConst || source->kind == ExprKind::kParam;
  if (repeats && CachedResultOf(e, context).IsFor(e, value)) {
    *out = CachedResultOf(e, context).output;
    return {};
  }
  SQL_RETURN_IF_ERROR(RunStep(context, WeightOf(value), [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(*out, e.kind == ExprKind::kArrayCast ? ConvertArray(e, context, value)
                                                              : ConvertByText(e, context, value));
    return {};
  }));
  if (repeats) CachedResultOf(e, context).Set(e, value, *out);
  return {};
}

[[gnu::noinline]] SqlStatus EvalIsNull(const Expr& e, EvalContext& context, const Datum* row,
                                       Datum* out) {
  Datum value;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, &value));
  const auto holds = [&e](const Datum& each) { return each.is_null() != e.negated; };
  if (e.all && !value.is_null()) {
    const std::vector<Datum>& fields = value.record_value().fields;
    *out = Datum::Bool(std::all_of(fields.begin(), fields.end(), holds));
  } else {
    *out = Datum::Bool(holds(value));
  }
  return {};
}

[[gnu::noinline]] SqlStatus EvalNullIf(const Expr& e, EvalContext& context, const Datum* row,
                                       Datum* out) {
  Datum right, equal;
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, out));
  if (out->is_null()) return {};
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[1], context, row, &right));
  if (right.is_null()) return {};
  SQL_RETURN_IF_ERROR(Compare(e, context, *out, right, &equal));
  if (equal.is_true()) out->SetNull();
  return {};
}

[[gnu::noinline]] SqlStatus EvalTypmod(const Expr& e, EvalContext& context, const Datum* row,
                                       Datum* out) {
  SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, out));
  if (out->is_null()) return {};
  const Datum value = std::move(*out);
  return RunStep(context, WeightOf(value), [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(*out, ApplyTypmod(e.type, value, e.explicit_cast));
    return {};
  });
}

[[gnu::noinline]] SqlStatus EvalParam(const Expr& e, EvalContext& context, Datum* out) {
  if (context.params == nullptr || e.slot >= context.params->size()) {
    return SqlStatus("42P02", "there is no parameter $" + std::to_string(e.slot + 1));
  }
  *out = (*context.params)[e.slot];
  return {};
}

}  // namespace

SqlStatus EvalInto(const Expr& e, EvalContext& context, const Datum* row, Datum* out) {
  switch (e.kind) {
    case ExprKind::kConst:
      *out = e.value;
      return {};
    case ExprKind::kColumn:
      *out = row[e.slot];
      return {};
    case ExprKind::kOuterColumn:
      BOREALIS_CHECK(e.level >= 1 && e.level <= context.outer_rows.size());
      *out = context.outer_rows[context.outer_rows.size() - e.level][e.slot];
      return {};
    case ExprKind::kParam:
      return EvalParam(e, context, out);
    case ExprKind::kCall:
      return (e.function->fast != kFastNone ? EvalFastCall : EvalCall)(e, context, row, out);
    case ExprKind::kAnd:
    case ExprKind::kOr:
      return EvalJunction(e, context, row, out);
    case ExprKind::kNot:
      SQL_RETURN_IF_ERROR(EvalInto(*e.args[0], context, row, out));
      if (!out->is_null()) *out = Datum::Bool(!out->bool_value());
      return {};
    case ExprKind::kIsNull:
      return EvalIsNull(e, context, row, out);
    case ExprKind::kBooleanTest:
      return EvalBooleanTest(e, context, row, out);
    case ExprKind::kDistinct:
      return EvalDistinct(e, context, row, out);
    case ExprKind::kCase:
    case ExprKind::kCaseOf:
      return EvalCase(e, context, row, out);
    case ExprKind::kCoalesce:
      for (const ExprPtr& arg : e.args) {
        SQL_RETURN_IF_ERROR(EvalInto(*arg, context, row, out));
        if (!out->is_null()) break;
      }
      return {};
    case ExprKind::kNullIf:
      return EvalNullIf(e, context, row, out);
    case ExprKind::kGreatest:
    case ExprKind::kLeast:
      return EvalMinMax(e, context, row, out);
    case ExprKind::kInList:
      return EvalInList(e, context, row, out);
    case ExprKind::kAnyAll:
      return EvalAnyAll(e, context, row, out);
    case ExprKind::kRelabel:
    case ExprKind::kCollate:
      return EvalInto(*e.args[0], context, row, out);
    case ExprKind::kTypmod:
      return EvalTypmod(e, context, row, out);
    case ExprKind::kIoCast:
    case ExprKind::kArrayCast:
      return EvalConversion(e, context, row, out);
    case ExprKind::kCaseValue:
      BOREALIS_CHECK(context.case_value != nullptr);
      *out = *context.case_value;
      return {};
    case ExprKind::kSubplan:
      if (context.subplans == nullptr) return FeatureNotSupported("a subquery here");
      return context.subplans->RunSubplan(e, context, row, out);
    case ExprKind::kArray:
    case ExprKind::kSubscript:
    case ExprKind::kRowValue:
    case ExprKind::kSlice:
    case ExprKind::kField:
    case ExprKind::kAssignSubscript:
    case ExprKind::kAssignSlice:
    case ExprKind::kAssignField:
    case ExprKind::kDomainCheck:
    case ExprKind::kLet:
      return EvalStructured(e, context, row, out);
  }
  return InternalError("unknown expression");
}

SqlStatus CompareSubplanRow(const Expr& subplan, EvalContext& context, const Datum* left,
                            const Datum* right, Datum* out) {
  if (subplan.args.size() == 1) return Compare(subplan, context, left[0], right[0], out);
  const std::string_view op = subplan.function->op;
  const bool ordering = op != "=" && op != "<>";
  const Type boolean{oid::kBool, -1};
  *out = Datum::Bool(op == "=" || op == "<=" || op == ">=");  // if all pairs are equal
  for (size_t i = 0; i < subplan.args.size(); ++i) {
    if (left[i].is_null() || right[i].is_null()) {
      out->SetNull();
      if (ordering) return {};
      continue;
    }
    CallInfo call{context, *subplan.row_functions[i], std::span(subplan.args).subspan(i, 1),
                  boolean, subplan.args[i]->type.collation.get()};
    const Datum pair[] = {left[i], right[i]}, swapped[] = {right[i], left[i]};
    Datum holds, reverse;
    const auto apply = [&call](const Datum* args, Datum* result) {
      return CallBody(call.function, call.context, {args, 2},
                      [&] { return call.function.body(call, args, 2, result); });
    };
    SQL_RETURN_IF_ERROR(apply(pair, &holds));
    // An ordering operator gives the same both ways only for equal values.
    if (ordering) SQL_RETURN_IF_ERROR(apply(swapped, &reverse));
    if (ordering ? holds.is_true() == reverse.is_true() : holds.is_true() == (op == "=")) continue;
    *out = holds;
    return {};
  }
  return {};
}

SqlStatus EvalPredicate(const Expr& expr, EvalContext& context, const Datum* row, bool* out) {
  if (expr.kind == ExprKind::kAnd) {
    // As in PostgreSQL's lists of conditions, NULL ends the test as FALSE does.
    *out = true;
    for (size_t i = 0; *out && i < expr.args.size(); ++i) {
      SQL_RETURN_IF_ERROR(EvalPredicate(*expr.args[i], context, row, out));
    }
    return {};
  }
  Datum value;
  SQL_RETURN_IF_ERROR(EvalInto(expr, context, row, &value));
  *out = value.is_true();
  return {};
}

namespace {

// AND, OR: constants that decide or do not matter.
void SimplifyJunction(ExprPtr* expr) {
  Expr& e = **expr;
  const bool stop = e.kind == ExprKind::kOr;
  std::vector<ExprPtr> kept;
  for (ExprPtr& arg : e.args) {
    if (arg->kind == ExprKind::kConst && !arg->value.is_null()) {
      if (arg->value.bool_value() != stop) continue;
      *expr = MakeBool(stop);
      return;
    }
    kept.push_back(std::move(arg));
  }
  *expr = stop ? MakeOr(std::move(kept)) : MakeAnd(std::move(kept));
}

// Returns whether the result may depend on the database's locale, which folding does not know.
bool NeedsDefaultCollation(const Expr& e) {
  if (e.function == nullptr || e.is_cast || e.input_collation != nullptr) return false;
  return std::any_of(e.args.begin(), e.args.end(), [](const ExprPtr& arg) {
    if (arg->value.kind() != DatumKind::kString || !IsCollatable(arg->type)) return false;
    return Utf8Length(arg->value.string_value()) != arg->value.string_value().size();
  });
}

bool AllArgsConst(const Expr& e) {
  if (e.kind == ExprKind::kArrayCast) return e.args[0]->kind == ExprKind::kConst;
  for (const ExprPtr& arg : e.args) {
    if (arg->kind != ExprKind::kConst) return false;
  }
  return true;
}

}  // namespace

void FoldConstants(ExprPtr* expr) {
  Expr& e = **expr;
  if (e.kind == ExprKind::kConst) return;
  for (ExprPtr& arg : e.args) FoldConstants(&arg);
  if (e.kind == ExprKind::kAnd || e.kind == ExprKind::kOr) return SimplifyJunction(expr);
  if (e.kind == ExprKind::kRowValue || !AllArgsConst(e) || !IsConstant(e)) return SortItems(&e);
  if (NeedsDefaultCollation(e)) return;
  EvalContext context;
  Datum value;
  work_context.unchecked_cost = 0;
  if (!EvalInto(e, context, nullptr, &value).ok()) return;
  // There is no session to check, and a statement may have many large constants.
  if (work_context.unchecked_cost > WorkWatch::kLoopCostMax / 2 && work_context.owner != nullptr &&
      work_context.watch == nullptr) {
    work_context.owner->GiveWay();
  }
  ExprPtr folded = MakeConst(e.type, std::move(value));
  folded->location = e.location;
  *expr = std::move(folded);
}

}  // namespace borealis::sql
