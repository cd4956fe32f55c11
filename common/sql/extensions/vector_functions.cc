// Defines the distances, arithmetic and casts of the extension `vector`.
#include <algorithm>
#include <cmath>
#include <functional>

#include "common/sql/extensions/vector.h"
#include "common/sql/functions_internal.h"

namespace borealis::sql::vectors {
namespace {

using namespace oid;

SqlStatus RequireSameDimensions(TypeOid type, const Datum* a) {
  const int64_t left = DimensionsOf(type, a[0]), right = DimensionsOf(type, a[1]);
  if (left == right) return {};
  return {"22000", "different " + FormatType(type) + " dimensions " + std::to_string(left) +
                       " and " + std::to_string(right)};
}

SqlStatus ReturnVector(const CallInfo& call, const Vector& vector, Datum* out) {
  SQL_ASSIGN_OR_RETURN(*out, Pack(call.function.result, vector));
  return {};
}

// Returns the floats of both at each index at which either has one.
std::pair<Bytes, Bytes> SideBySide(const Vector& a, const Vector& b) {
  std::pair<Bytes, Bytes> floats;
  for (size_t i = 0, j = 0; i < a.values.size() || j < b.values.size();) {
    const int32_t left = i < a.values.size() ? a.index(i) : INT32_MAX;
    const int32_t right = j < b.values.size() ? b.index(j) : INT32_MAX;
    PutU32(&floats.first, left <= right ? std::bit_cast<uint32_t>(a.values[i++]) : 0);
    PutU32(&floats.second, right <= left ? std::bit_cast<uint32_t>(b.values[j++]) : 0);
  }
  return floats;
}

double SquaredL2(ByteView a, ByteView b) {
  return SumOver(Sum::kSquaredDifferences, a, b);
}
double L2(ByteView a, ByteView b) {
  return std::sqrt(SquaredL2(a, b));
}
double L1(ByteView a, ByteView b) {
  return SumOver(Sum::kAbsoluteDifferences, a, b);
}
double InnerProduct(ByteView a, ByteView b) {
  return SumOver(Sum::kProducts, a, b);
}
double NegativeInnerProduct(ByteView a, ByteView b) {
  return -InnerProduct(a, b);
}
// NaN if either is 0.
double Cosine(ByteView a, ByteView b) {
  return 1 - std::clamp(InnerProduct(a, b) / std::sqrt(InnerProduct(a, a) * InnerProduct(b, b)),
                        -1.0, 1.0);
}

template <double (*kMeasure)(ByteView, ByteView)>
SqlStatus Measure(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const TypeOid type = call.function.args[0];
  SQL_RETURN_IF_ERROR(RequireSameDimensions(type, a));
  if (type == kVector) {
    *out = Datum::Double(kMeasure(a[0].string_value(), a[1].string_value()));
  } else {
    const auto [left, right] = SideBySide(Unpack(type, a[0]), Unpack(type, a[1]));
    *out = Datum::Double(kMeasure(left, right));
  }
  return {};
}

template <bool kJaccard>
SqlStatus MeasureBits(CallInfo&, const Datum* a, size_t, Datum* out) {
  const std::string_view left = a[0].string_value(), right = a[1].string_value();
  if (left.size() != right.size())
    return {"22000", "different bit lengths " + std::to_string(left.size()) + " and " +
                         std::to_string(right.size())};
  int32_t different = 0, common = 0;
  for (size_t i = 0; i < left.size(); ++i) {
    different += (left[i] ^ right[i]) & 1;
    common += left[i] & right[i] & 1;
  }
  *out = Datum::Double(kJaccard ? 1 - common / std::max<double>(common + different, 1) : different);
  return {};
}

// Serves the norm, and l2_normalize.
SqlStatus Norm(CallInfo& call, const Datum* a, size_t, Datum* out) {
  Vector vector = Unpack(call.function.args[0], a[0]);
  double squares = 0;
  for (const double value : vector.values) squares += value * value;
  const double norm = std::sqrt(squares);
  *out = Datum::Double(norm);
  if (call.function.result == kFloat8) return {};
  for (float& value : vector.values) value = norm > 0 ? static_cast<float>(value / norm) : 0;
  return ReturnVector(call, vector, out);
}

template <typename Operation>
SqlStatus ElementWise(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const TypeOid type = call.function.result;
  SQL_RETURN_IF_ERROR(RequireSameDimensions(type, a));
  Vector left = Unpack(type, a[0]);
  const Vector right = Unpack(type, a[1]);
  for (size_t i = 0; i < left.values.size(); ++i) {
    float value = Operation()(left.values[i], right.values[i]);
    if (type == kHalfvec) value = FromHalf(ToHalf(value));
    if (std::isinf(value)) return {"22003", "value out of range: overflow"};
    if (std::is_same_v<Operation, std::multiplies<>> && value == 0 && left.values[i] != 0 &&
        right.values[i] != 0) {
      return {"22003", "value out of range: underflow"};
    }
    left.values[i] = value;
  }
  return ReturnVector(call, left, out);
}

SqlStatus Concatenate(CallInfo& call, const Datum* a, size_t, Datum* out) {
  *out = Datum::String(Bytes(a[0].string_value()).append(a[1].string_value()));
  return CheckDimensions(call.function.result, DimensionsOf(call.function.result, *out));
}

SqlStatus Subvector(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const Vector whole = Unpack(call.function.result, a[0]);
  const int64_t first = std::max<int64_t>(a[1].int_value() - 1, 0);
  const int64_t end = std::min(a[1].int_value() - 1 + a[2].int_value(), whole.dimensions);
  SQL_RETURN_IF_ERROR(CheckDimensions(call.function.result, end - first));
  return ReturnVector(
      call, {end - first, {whole.values.begin() + first, whole.values.begin() + end}}, out);
}

SqlStatus Quantize(CallInfo& call, const Datum* a, size_t, Datum* out) {
  std::string bits;
  for (const float value : Unpack(call.function.args[0], a[0]).values)
    bits += value > 0 ? '1' : '0';
  *out = Datum::String(bits);
  return {};
}

SqlResult<std::vector<double>> NumbersOf(const Datum& array) {
  if (array.array_value().rank() > 1) return SqlStatus("22000", "array must be 1-D");
  std::vector<double> numbers;
  for (const Datum& element : array.array_value().elements) {
    if (element.is_null()) return SqlStatus("22004", "array must not contain nulls");
    numbers.push_back(element.kind() == DatumKind::kInt ? static_cast<double>(element.int_value())
                      : element.kind() == DatumKind::kDouble ? element.double_value()
                                                             : element.numeric_value().ToDouble());
  }
  return numbers;
}

template <typename Number>
Datum ArrayOf(TypeOid element, const std::vector<Number>& numbers) {
  std::vector<Datum> elements(numbers.size());
  std::ranges::transform(numbers, elements.begin(), Datum::Double);
  return Datum::Array(element, std::move(elements));
}

SqlStatus Convert(CallInfo& call, const Datum* a, size_t, Datum* out) {
  if (a[0].kind() == DatumKind::kArray) {
    SQL_ASSIGN_OR_RETURN(const std::vector<double> numbers, NumbersOf(a[0]));
    return ReturnVector(call, {std::ssize(numbers), {numbers.begin(), numbers.end()}}, out);
  }
  const Vector vector = Unpack(call.function.args[0], a[0]);
  if (call.function.result != kFloat4Array) return ReturnVector(call, vector, out);
  *out = ArrayOf(kFloat4, vector.values);
  return {};
}

// The state of avg is the count, followed by the sums.
SqlStatus Accumulate(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(std::vector<double> state, NumbersOf(a[0]));
  const std::vector<float> values = Unpack(call.function.args[1], a[1]).values;
  if (state.size() <= 1) state.resize(values.size() + 1);
  if (state.size() != values.size() + 1)
    return {"22000", "expected " + std::to_string(state.size() - 1) + " dimensions, not " +
                         std::to_string(values.size())};
  ++state[0];
  for (size_t i = 0; i < values.size(); ++i) state[i + 1] += values[i];
  *out = ArrayOf(kFloat8, state);
  return {};
}

SqlStatus Average(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const std::vector<double> state, NumbersOf(a[0]));
  if (state.empty() || state[0] == 0) return {};
  Vector mean{std::ssize(state) - 1};
  for (size_t i = 1; i < state.size(); ++i)
    mean.values.push_back(static_cast<float>(state[i] / state[0]));
  return ReturnVector(call, mean, out);
}

SqlStatus CompareVectors(CallInfo& call, const Datum* a, size_t, Datum* out) {
  const Type type{call.function.args[0]};
  *out = Datum::Int(std::clamp(FindType(type)->compare(type, a[0], a[1]), -1, 1));
  return {};
}

SqlStatus CountDimensions(CallInfo& call, const Datum* a, size_t, Datum* out) {
  *out = Datum::Int(DimensionsOf(call.function.args[0], a[0]));
  return {};
}

// Like all the extension's functions, that of a cast has a name only where it is installed.
void AddConversion(RegistryBuilder* b, TypeOid from, TypeOid to, bool implicit) {
  b->AddCast(from, to, implicit ? CastContext::kImplicit : CastContext::kAssignment, Convert).name =
      b->Intern("vector." + (IsArrayType(from) ? "array" : FormatType(from)) + "_to_" +
                (IsArrayType(to) ? "float4" : FormatType(to)));
}

void AddFunctionsOf(RegistryBuilder* b, TypeOid t) {
  const auto own = [&](const char* suffix) {
    return b->Intern("vector." + FormatType(t) + suffix);
  };
  b->Op("<->", "vector.l2_distance", {t, t}, kFloat8, Measure<L2>);
  b->Op("<=>", "vector.cosine_distance", {t, t}, kFloat8, Measure<Cosine>);
  b->Op("<+>", "vector.l1_distance", {t, t}, kFloat8, Measure<L1>);
  b->Op("<#>", own("_negative_inner_product"), {t, t}, kFloat8, Measure<NegativeInnerProduct>);
  b->Add("vector.inner_product", {t, t}, kFloat8, Measure<InnerProduct>);
  b->Add(own("_l2_squared_distance"), {t, t}, kFloat8, Measure<SquaredL2>);
  b->Add(own("_cmp"), {t, t}, kInt4, CompareVectors);
  b->Add(t == kVector ? "vector.vector_norm" : "vector.l2_norm", {t}, kFloat8, Norm);
  b->Add("vector.l2_normalize", {t}, t, Norm);
  for (const TypeOid array : {kInt4Array, kFloat4Array, kFloat8Array, kNumericArray})
    AddConversion(b, array, t, false);
  for (const TypeOid other : {kVector, kHalfvec, kSparsevec}) {
    if (other != t) AddConversion(b, t, other, /*implicit=*/t == kVector || other == kSparsevec);
  }
  if (t == kSparsevec) return;
  AddConversion(b, t, kFloat4Array, /*implicit=*/t == kVector);
  b->Op("+", own("_add"), {t, t}, t, ElementWise<std::plus<>>);
  b->Op("-", own("_sub"), {t, t}, t, ElementWise<std::minus<>>);
  b->Op("*", own("_mul"), {t, t}, t, ElementWise<std::multiplies<>>);
  b->Op("||", own("_concat"), {t, t}, t, Concatenate);
  b->Add("vector.vector_dims", {t}, kInt4, CountDimensions);
  b->Add("vector.subvector", {t, kInt4, kInt4}, t, Subvector);
  b->Add("vector.binary_quantize", {t}, kBit, Quantize);
  b->Add(own("_accum"), {kFloat8Array, t}, kFloat8Array, Accumulate);
  b->Add(own("_avg"), {kFloat8Array}, t, Average);
}

}  // namespace
}  // namespace borealis::sql::vectors

namespace borealis::sql {

void RegisterPgvectorFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid type : {kVector, kHalfvec, kSparsevec}) vectors::AddFunctionsOf(b, type);
  b->Op("<~>", "vector.hamming_distance", {kBit, kBit}, kFloat8, vectors::MeasureBits<false>);
  b->Op("<%>", "vector.jaccard_distance", {kBit, kBit}, kFloat8, vectors::MeasureBits<true>);
}

}  // namespace borealis::sql
