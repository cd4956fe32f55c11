// Binds window frames.
#include <utility>

#include "writer-node/binder/bind_query.h"

namespace borealis::binder {
namespace {

// The types in which the edge of a RANGE frame is computed: wide enough that the sum of a key and
// an offset neither overflows nor wraps around.
struct RangeTypes {
  sql::TypeOid declared_offset = 0;  // what the offset must be convertible to
  sql::TypeOid key = 0;
  sql::TypeOid offset = 0;
};

RangeTypes RangeTypesOf(sql::TypeOid key, bool wide_offset) {
  namespace oid = sql::oid;
  switch (key) {
    case oid::kInt2:
    case oid::kInt4:
      if (!wide_offset) return {oid::kInt4, oid::kInt8, oid::kInt8};
      [[fallthrough]];
    case oid::kInt8:
      return {oid::kInt8, oid::kNumeric, oid::kNumeric};
    case oid::kFloat4:
    case oid::kFloat8:
      return {oid::kFloat8, oid::kFloat8, oid::kFloat8};
    case oid::kNumeric:
      return {oid::kNumeric, oid::kNumeric, oid::kNumeric};
    case oid::kDate:
    case oid::kTimestamp:
      return {oid::kInterval, oid::kTimestamp, oid::kInterval};
    case oid::kTimestamptz:
      return {oid::kInterval, oid::kTimestamptz, oid::kInterval};
    case oid::kTime:
    case oid::kInterval:
      return {oid::kInterval, oid::kInterval, oid::kInterval};
    case oid::kTimetz:
      return {oid::kInterval, oid::kTimestamptz, oid::kInterval};
    default:
      return {};
  }
}

ExprPtr TypedLiteral(const char* text, sql::TypeOid type) {
  return CoerceImplicitly(sql::MakeConst({sql::oid::kUnknown, -1}, sql::Datum::String(text)),
                          {type, -1});
}

ExprPtr Infix(ExprPtr left, std::string_view op, ExprPtr right) {
  return Check(sql::BuildOperator(op, std::move(left), std::move(right)), -1);
}

std::vector<ExprPtr> Both(ExprPtr first, ExprPtr second) {
  std::vector<ExprPtr> out;
  out.push_back(std::move(first));
  out.push_back(std::move(second));
  return out;
}

ExprPtr BindFrameOffset(Binder& binder, const parser::FrameBound& bound, const char* mode,
                        Scope* scope) {
  if (bound.offset == nullptr) return nullptr;
  ExprPtr offset = binder.BindExpr(*bound.offset, scope, Clause::kWindowFrame);
  VisitColumns(*binder.out_, *offset, [&](const sql::Expr& column) {
    if (binder.origins_[column.slot].owner != scope->query) return;
    Fail("42P10", std::string("argument of ") + mode + " must not contain variables",
         column.location);
  });
  return offset;
}

void CoerceCount(const char* mode, ExprPtr* offset) {
  const sql::Type int8{sql::oid::kInt8, -1};
  const int location = (*offset)->location;
  if (!sql::CanCoerce((*offset)->type, int8, sql::CastContext::kAssignment)) {
    Fail("42804",
         std::string("argument of ") + mode + " must be type bigint, not type " +
             sql::TypeName((*offset)->type),
         location);
  }
  *offset = Check(sql::Coerce(std::move(*offset), int8, sql::CastContext::kAssignment), location);
}

void BuildRangeEdge(const RangeTypes& types, bool descending, bool is_start, FrameEdge* edge) {
  const auto key = [&] { return sql::MakeColumn(0, {types.key, -1}); };
  const auto offset = [&] { return sql::MakeColumn(1, {types.offset, -1}); };
  edge->offset = CoerceImplicitly(
      CoerceImplicitly(std::move(edge->offset), {types.declared_offset, -1}), {types.offset, -1});
  const bool subtract = (edge->kind == parser::FrameBoundKind::kPreceding) != descending;
  edge->bound = Infix(key(), subtract ? "-" : "+", offset());
  edge->invalid = Infix(offset(), "<", TypedLiteral("0", types.offset));
  if (types.declared_offset != sql::oid::kFloat8 && types.declared_offset != sql::oid::kNumeric) {
    return;
  }
  const auto nan = [&] { return TypedLiteral("NaN", types.key); };
  edge->invalid = sql::MakeOr(Both(std::move(edge->invalid), Infix(offset(), "=", nan())));
  // Infinity minus infinity is NaN; every number counts as within such an edge.
  std::vector<std::pair<ExprPtr, ExprPtr>> whens;
  whens.emplace_back(
      sql::MakeAnd(Both(Infix(sql::Clone(*edge->bound), "=", nan()), Infix(key(), "<>", nan()))),
      TypedLiteral(is_start != descending ? "-Infinity" : "Infinity", types.key));
  edge->bound = Check(sql::BuildCase(nullptr, std::move(whens), std::move(edge->bound)), -1);
}

void BindRangeOffsets(int location, Window* window) {
  if (window->order_by.size() != 1) {
    Fail("42P20", "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column",
         location);
  }
  WindowFrame& frame = window->frame;
  const auto& [key, sort] = window->order_by[0];
  const sql::Type& key_type = sql::BaseType(key->type);
  const auto is_wide = [](const FrameEdge& edge) {
    return edge.offset != nullptr && sql::BaseType(edge.offset->type).oid == sql::oid::kInt8;
  };
  const RangeTypes types = RangeTypesOf(key_type.oid, is_wide(frame.start) || is_wide(frame.end));
  const std::string refusal =
      "RANGE with offset PRECEDING/FOLLOWING is not supported for column type " +
      sql::TypeName(key_type);
  for (FrameEdge* edge : {&frame.start, &frame.end}) {
    if (edge->offset == nullptr) continue;
    const sql::Expr& offset = *edge->offset;
    if (types.key == 0) Fail("0A000", refusal, offset.location);
    if (!sql::CanCoerce(offset.type, sql::Type{types.declared_offset, -1},
                        sql::CastContext::kImplicit)) {
      Fail("0A000", refusal + " and offset type " + sql::TypeName(offset.type), offset.location,
           "Cast the offset value to an appropriate type.");
    }
    BuildRangeEdge(types, sort.descending, edge == &frame.start, edge);
  }
  ExprPtr value = sql::Clone(*key);
  if (key_type.oid == sql::oid::kTimetz) {
    value = Infix(TypedLiteral("2000-01-01", sql::oid::kDate), "+", std::move(value));
  }
  frame.range_key = CoerceImplicitly(std::move(value), {types.key, -1});
}

ExprPtr CloneIfAny(const ExprPtr& expr) {
  return expr == nullptr ? nullptr : sql::Clone(*expr);
}

FrameEdge CloneEdge(const FrameEdge& edge) {
  return {edge.kind, CloneIfAny(edge.offset), CloneIfAny(edge.bound), CloneIfAny(edge.invalid)};
}

}  // namespace

WindowFrame CloneFrame(const WindowFrame& frame) {
  return {frame.mode, CloneEdge(frame.start), CloneEdge(frame.end), frame.exclusion,
          CloneIfAny(frame.range_key)};
}

void BindFrame(Binder& binder, const parser::WindowSpec& spec, Scope* scope, Window* window) {
  if (spec.mode == parser::FrameMode::kGroups && window->order_by.empty()) {
    Fail("42P20", "GROUPS mode requires an ORDER BY clause", spec.location);
  }
  const char* mode = spec.mode == parser::FrameMode::kRows     ? "ROWS"
                     : spec.mode == parser::FrameMode::kGroups ? "GROUPS"
                                                               : "RANGE";
  WindowFrame& frame = window->frame;
  frame.mode = spec.mode;
  frame.exclusion = spec.exclusion;
  frame.start = {spec.start.kind, BindFrameOffset(binder, spec.start, mode, scope)};
  frame.end = {spec.end.kind, BindFrameOffset(binder, spec.end, mode, scope)};
  if (frame.start.offset == nullptr && frame.end.offset == nullptr) return;
  if (spec.mode == parser::FrameMode::kRange) return BindRangeOffsets(spec.location, window);
  for (FrameEdge* edge : {&frame.start, &frame.end}) {
    if (edge->offset != nullptr) CoerceCount(mode, &edge->offset);
  }
}

}  // namespace borealis::binder
