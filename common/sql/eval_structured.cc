// Evaluates the nodes that build, select from and assign to arrays and records.
#include <algorithm>

#include "common/sql/arrays.h"
#include "common/sql/call_body.h"
#include "common/sql/eval_internal.h"
#include "common/sql/functions_internal.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

// The values of a node's arguments; for an assignment, without the new part.
using Operands = std::vector<Datum>;

std::span<const Datum> SubscriptsOf(const Operands& operands) {
  return std::span(operands).subspan(1);
}

bool HasNullSubscript(const Expr& e, const Operands& operands) {
  for (size_t i = 1; i < operands.size(); ++i) {
    if (operands[i].is_null() && e.args[i]->type.oid != oid::kVoid) return true;
  }
  return false;
}

std::vector<SliceBounds> BoundsOf(const Operands& operands) {
  std::vector<SliceBounds> bounds(operands.size() / 2);
  for (size_t i = 1; i < operands.size(); ++i) {
    SliceBounds& each = bounds[(i - 1) / 2];
    if (!operands[i].is_null()) (i % 2 == 1 ? each.lower : each.upper) = operands[i].int_value();
  }
  return bounds;
}

// Returns the part of operands[0] that a selection or an assignment names.
SqlResult<Datum> SelectPart(const Expr& e, const Operands& operands) {
  const Datum& container = operands[0];
  if (container.is_null() || HasNullSubscript(e, operands)) return Datum();
  if (e.kind == ExprKind::kField || e.kind == ExprKind::kAssignField) {
    const std::vector<Datum>& fields = container.record_value().fields;
    return e.slot < fields.size() ? fields[e.slot] : Datum();
  }
  if (e.kind == ExprKind::kSlice || e.kind == ExprKind::kAssignSlice) {
    return ArraySlice(container.array_value(), BoundsOf(operands));
  }
  if (container.kind() == DatumKind::kArray) {
    return ArrayElement(container.array_value(), SubscriptsOf(operands));
  }
  Datum part;
  SQL_RETURN_IF_ERROR(
      FindType(e.args[0]->type)->fetch_subscript(container, SubscriptsOf(operands), &part));
  return part;
}

SqlResult<Datum> AssignPart(const Expr& e, const Operands& operands, Datum part) {
  const Datum& container = operands[0];
  if (e.kind == ExprKind::kAssignField) {
    std::vector<Datum> fields = container.is_null() ? Row() : container.record_value().fields;
    fields.resize(e.type.definition->fields.size());
    fields[e.slot] = std::move(part);
    return Datum::Record(e.type.definition, std::move(fields));
  }
  if (!IsArrayType(e.type)) {
    Datum whole;
    SQL_RETURN_IF_ERROR(
        FindType(e.type)->assign_subscript(container, SubscriptsOf(operands), part, &whole));
    return whole;
  }
  if (HasNullSubscript(e, operands)) {
    return SqlStatus("22004", "array subscript in assignment must not be null");
  }
  const Datum array = container.is_null() ? Datum::Array(ElementType(e.type).oid, {}) : container;
  if (e.kind == ExprKind::kAssignSubscript) {
    return SetArrayElement(array.array_value(), SubscriptsOf(operands), std::move(part));
  }
  if (part.is_null()) return container;
  return SetArraySlice(array.array_value(), BoundsOf(operands), part.array_value());
}

// Takes an estimate of a value's text from *budget, and returns false when that is spent. Each
// level of nesting can double the quotes, so this also bounds the depth that a recursive query can
// build.
bool FitsAsText(const Datum& value, int depth, int64_t* budget) {
  constexpr int kFreeLevels = 3;
  SpendWork(8);
  const size_t bytes = value.kind() == DatumKind::kString ? value.string_value().size() : 0;
  *budget -= static_cast<int64_t>(bytes + sizeof(Datum)) << std::max(0, depth - kFreeLevels);
  if (*budget < 0) return false;
  if (value.kind() < DatumKind::kArray) return true;
  const std::vector<Datum>& parts = value.kind() == DatumKind::kArray ? value.array_value().elements
                                                                      : value.record_value().fields;
  return std::all_of(parts.begin(), parts.end(),
                     [&](const Datum& part) { return FitsAsText(part, depth + 1, budget); });
}

// Returns what `make` does. It takes time in proportion to `weight`, and to its result.
template <typename Make>
SqlResult<Datum> MakeInStep(EvalContext& context, size_t weight, const Make& make) {
  Datum value;
  SQL_RETURN_IF_ERROR(RunStep(context, weight, [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(value, make());
    return {};
  }));
  return value;
}

SqlResult<Datum> MakeRowValue(const Expr& e, EvalContext& context, Operands fields) {
  // An untyped parameter is a text field, even if a later use in the statement gave it a type.
  for (size_t i = 0; i < fields.size(); ++i) {
    if (e.args[i]->type.oid != oid::kUnknown || fields[i].is_null()) continue;
    if (fields[i].kind() != DatumKind::kString)
      fields[i] = Datum::String(ToText(Type{}, fields[i]));
  }
  const bool nests = std::any_of(fields.begin(), fields.end(), [](const Datum& field) {
    return field.kind() >= DatumKind::kArray;
  });
  Datum record = Datum::Record(e.type.definition, std::move(fields));
  if (!nests) return record;
  return MakeInStep(context, 0, [&]() -> SqlResult<Datum> {
    int64_t budget = int64_t{1} << 30;
    if (FitsAsText(record, 0, &budget)) return record;
    return SqlStatus("54000", "row is too big or nested too deeply");
  });
}

SqlResult<Datum> Combine(const Expr& e, EvalContext& context, const Datum* row, Operands operands) {
  Datum last;
  switch (e.kind) {
    case ExprKind::kArray:
      if (e.all)
        return MakeInStep(context, 0,
                          [&] { return StackArrays(ElementType(e.type).oid, operands); });
      return Datum::Array(ElementType(e.type).oid, std::move(operands));
    case ExprKind::kRowValue:
      return MakeRowValue(e, context, std::move(operands));
    case ExprKind::kDomainCheck:
      SQL_RETURN_IF_ERROR(CheckDomain(e.type, operands[0], IoOf(context)));
      return std::move(operands[0]);
    case ExprKind::kLet:
      if (e.all && operands[0].is_null()) return last;
      SQL_RETURN_IF_ERROR(EvalWithValue(*e.args[1], operands[0], context, row, &last));
      return last;
    default:
      break;
  }
  const auto select = [&] { return SelectPart(e, operands); };
  if (operands.size() == e.args.size())
    return e.kind == ExprKind::kField ? select() : MakeInStep(context, 0, select);
  if (e.all) {
    SQL_ASSIGN_OR_RETURN(const Datum old, MakeInStep(context, 0, select));
    SQL_RETURN_IF_ERROR(EvalWithValue(*e.args.back(), old, context, row, &last));
  } else {
    SQL_RETURN_IF_ERROR(EvalInto(*e.args.back(), context, row, &last));
  }
  return MakeInStep(context, 0, [&] { return AssignPart(e, operands, last); });
}

}  // namespace

SqlStatus EvalWithValue(const Expr& expr, const Datum& value, EvalContext& context,
                        const Datum* row, Datum* out) {
  const Datum* const saved = std::exchange(context.case_value, &value);
  SqlStatus status = EvalInto(expr, context, row, out);
  context.case_value = saved;
  return status;
}

SqlStatus EvalStructured(const Expr& e, EvalContext& context, const Datum* row, Datum* out) {
  const bool last_is_deferred = e.kind == ExprKind::kLet || e.kind == ExprKind::kAssignSubscript ||
                                e.kind == ExprKind::kAssignSlice ||
                                e.kind == ExprKind::kAssignField;
  Operands operands(e.args.size() - (last_is_deferred ? 1 : 0));
  for (size_t i = 0; i < operands.size(); ++i) {
    SQL_RETURN_IF_ERROR(EvalInto(*e.args[i], context, row, &operands[i]));
  }
  SQL_ASSIGN_OR_RETURN(*out, Combine(e, context, row, std::move(operands)));
  return {};
}

}  // namespace borealis::sql
