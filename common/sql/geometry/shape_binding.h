// Registers lambdas over shapes as SQL functions. Their C++ types give the signature.
#pragma once

#include <cfenv>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/sql/functions_internal.h"
#include "common/sql/geometry/shapes.h"

namespace borealis::sql::geometry {

template <typename T>
struct SqlTypeOf {
  static constexpr TypeOid kOid = T::kOid;
};
template <>
struct SqlTypeOf<bool> {
  static constexpr TypeOid kOid = oid::kBool;
};
template <>
struct SqlTypeOf<int32_t> {
  static constexpr TypeOid kOid = oid::kInt4;
};
template <>
struct SqlTypeOf<double> {
  static constexpr TypeOid kOid = oid::kFloat8;
};
template <typename T>
struct SqlTypeOf<std::optional<T>> : SqlTypeOf<T> {};
template <typename T>
struct SqlTypeOf<SqlResult<T>> : SqlTypeOf<T> {};

// A parameter of this type is a polygon or path that comes with a way to cancel long work.
template <typename T>
struct Metered : T {
  WorkMeter* meter = nullptr;
};

template <typename T>
T ArgumentAs(const Datum& value, WorkMeter* meter) {
  if constexpr (std::is_same_v<T, double>) {
    return value.double_value();
  } else if constexpr (std::is_same_v<T, int32_t>) {
    return static_cast<int32_t>(value.int_value());
  } else {
    const Coordinates shape = CoordinatesOf(T::kOid, value);
    const std::vector<double>& n = shape.numbers;
    if constexpr (T::kOid == Point::kOid) {
      return {n[0], n[1]};
    } else if constexpr (T::kOid == Line::kOid) {
      return {n[0], n[1], n[2]};
    } else if constexpr (T::kOid == Circle::kOid) {
      return {{n[0], n[1]}, n[2]};
    } else if constexpr (T::kOid == Box::kOid || T::kOid == Segment::kOid) {
      return {{n[0], n[1]}, {n[2], n[3]}};
    } else {
      T out;
      for (size_t i = 0; i < n.size(); i += 2) out.points.push_back({n[i], n[i + 1]});
      if constexpr (T::kOid == Path::kOid) out.closed = shape.closed;
      if constexpr (requires { out.meter; }) out.meter = meter;
      return out;
    }
  }
}

inline Datum PointsDatum(TypeOid type, const std::vector<Point>& points, bool closed = false) {
  Coordinates shape{{}, closed};
  for (const Point point : points) shape.numbers.insert(shape.numbers.end(), {point.x, point.y});
  return ShapeDatum(type, shape);
}

template <typename T>
SqlResult<Datum> ResultDatum(const T& v) {
  if constexpr (requires { v.status(); }) {
    SQL_RETURN_IF_ERROR(v.status());
    return ResultDatum(*v);
  } else if constexpr (requires { v.has_value(); }) {
    if (!v) return Datum();
    return ResultDatum(*v);
  } else if constexpr (std::is_same_v<T, bool>) {
    return Datum::Bool(v);
  } else if constexpr (std::is_same_v<T, int32_t>) {
    return Datum::Int(v);
  } else if constexpr (std::is_same_v<T, double>) {
    return Datum::Double(v);
  } else if constexpr (T::kOid == Point::kOid) {
    return PointsDatum(T::kOid, {v});
  } else if constexpr (T::kOid == Segment::kOid) {
    return PointsDatum(T::kOid, {v.from, v.to});
  } else if constexpr (T::kOid == Box::kOid) {
    return PointsDatum(T::kOid, {v.high, v.low});
  } else if constexpr (T::kOid == Line::kOid) {
    return ShapeDatum(T::kOid, {{v.a, v.b, v.c}});
  } else if constexpr (T::kOid == Circle::kOid) {
    return ShapeDatum(T::kOid, {{v.center.x, v.center.y, v.radius}});
  } else if constexpr (T::kOid == Path::kOid) {
    return PointsDatum(T::kOid, v.points, v.closed);
  } else {
    return PointsDatum(T::kOid, v.points);
  }
}

// With kSwapped, the SQL function takes its two arguments in the other order.
template <typename Method, bool kSwapped>
struct Binding;
template <typename F, typename R, typename... Args, bool kSwapped>
struct Binding<R (F::*)(Args...) const, kSwapped> {
  static Function& AddTo(RegistryBuilder* b, std::string_view op, std::string name) {
    std::vector<TypeOid> args = {SqlTypeOf<std::decay_t<Args>>::kOid...};
    if (kSwapped) std::swap(args.front(), args.back());
    return b->Op(op, b->Intern(std::move(name)), std::move(args), kResult, Body);
  }

  // The processor's flag stands in for a check after each operation.
  static SqlStatus Body(CallInfo& call, const Datum* a, size_t n, Datum* out) {
    WorkMeter meter(call.context.session);
    std::feclearexcept(FE_OVERFLOW);
    SQL_ASSIGN_OR_RETURN(*out, Call(a, &meter, std::index_sequence_for<Args...>()));
    if (std::fetestexcept(FE_OVERFLOW) == 0) return {};
    return {"22003", "value out of range: overflow"};
  }

  template <size_t... kIndex>
  static SqlResult<Datum> Call(const Datum* a, WorkMeter* meter, std::index_sequence<kIndex...>) {
    return ResultDatum(
        F()(ArgumentAs<std::decay_t<Args>>(a[kSwapped ? 1 - kIndex : kIndex], meter)...));
  }

  static constexpr TypeOid kResult = SqlTypeOf<R>::kOid;
};

class ShapeRegistry {
 public:
  explicit ShapeRegistry(RegistryBuilder* b) : b_(b) {}

  template <typename F>
  void Op(std::string_view op, std::string name, F) {
    Binding<decltype(&F::operator()), false>::AddTo(b_, op, std::move(name));
  }
  template <typename F>
  void Add(std::string name, F f) {
    Op("", std::move(name), f);
  }
  // Adds an operator, and the one that takes the arguments in the other order.
  template <typename F>
  void Commuting(std::string_view op, std::string name, std::string_view other_op,
                 std::string other_name, F f) {
    Op(op, std::move(name), f);
    Binding<decltype(&F::operator()), true>::AddTo(b_, other_op, std::move(other_name));
  }
  template <typename From, typename F>
  void Cast(CastContext context, F) {
    using Bound = Binding<decltype(&F::operator()), false>;
    b_->AddCast(From::kOid, Bound::kResult, context, Bound::Body);
  }

 private:
  RegistryBuilder* const b_;
};

}  // namespace borealis::sql::geometry
