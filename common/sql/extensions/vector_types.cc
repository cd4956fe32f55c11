// Defines the text and binary formats and the order of vector, halfvec and sparsevec, as pgvector
// has them.
#include <algorithm>
#include <bit>
#include <cerrno>
#include <cmath>
#include <cstdlib>

#include "common/sql/extensions/vector.h"
#include "common/sql/types/compare_by_key.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql::vectors {
namespace {

// Reads "[1,2]" or "{1:1,3:2}/4".
class VectorParser {
 public:
  VectorParser(TypeOid type, std::string_view text) : type_(type), text_(text) {}

  SqlResult<Vector> Dense() {
    Vector vector;
    if (!Take('[')) return Invalid();
    if (Take(']')) return vector;
    do {
      SQL_ASSIGN_OR_RETURN(vector.values.emplace_back(), Value());
      SQL_RETURN_IF_ERROR(CheckDimensions(type_, ++vector.dimensions));
    } while (Take(','));
    if (!Take(']') || !Take('\0')) return Invalid();
    return vector;
  }

  SqlResult<Vector> Sparse() {
    std::vector<std::pair<int32_t, float>> elements;
    if (!Take('{')) return Invalid();
    while (!Take('}')) {
      if (!elements.empty() && !Take(',')) return Invalid();
      if (elements.size() == kElementsMax)
        return SqlStatus("54000", "sparsevec has too many elements");
      SQL_ASSIGN_OR_RETURN(const int32_t number, Integer());
      if (!Take(':')) return Invalid();
      SQL_ASSIGN_OR_RETURN(const float value, Value());
      elements.emplace_back(number - 1, value);
    }
    if (!Take('/')) return Invalid();
    Vector vector;
    SQL_ASSIGN_OR_RETURN(vector.dimensions, Integer());
    if (!Take('\0')) return Invalid();
    std::ranges::sort(elements, {}, &std::pair<int32_t, float>::first);
    for (const auto& [index, value] : elements) {
      if (value == 0) continue;
      vector.indexes.push_back(index);
      vector.values.push_back(value);
    }
    return vector;
  }

 private:
  SqlStatus Invalid() const { return InvalidInput(FormatType(type_), text_); }

  bool Take(char wanted) {
    while (IsInputSpace(*at_)) ++at_;
    if (*at_ != wanted) return false;
    ++at_;
    return true;
  }

  SqlResult<int32_t> Integer() {
    const char* const start = at_;
    const int64_t value = std::strtoll(start, &at_, 10);
    if (at_ == start) return Invalid();
    return static_cast<int32_t>(std::clamp<int64_t>(value, 0, INT32_MAX));
  }

  // Only a sparse vector refuses a value that is too small, which it would lose.
  SqlResult<float> Value() {
    char* const start = at_;
    errno = 0;
    const float value = std::strtof(start, &at_);
    if (at_ == start) return Invalid();
    if (errno == ERANGE && (std::isinf(value) || (value == 0 && type_ == oid::kSparsevec)))
      return SqlStatus("22003", "\"" + std::string(start, at_) + "\" is out of range for type " +
                                    FormatType(type_));
    return value;
  }

  const TypeOid type_;
  std::string text_;
  char* at_ = text_.data();
};

SqlResult<Datum> ReadVector(const Type& type, std::string_view text, const IoContext&) {
  VectorParser parser(type.oid, text);
  SQL_ASSIGN_OR_RETURN(const Vector vector,
                       type.oid == oid::kSparsevec ? parser.Sparse() : parser.Dense());
  return Pack(type.oid, vector);
}

void WriteVector(const Type& type, const Datum& value, std::string* out, const IoContext&) {
  const bool sparse = type.oid == oid::kSparsevec;
  const Vector vector = Unpack(type.oid, value);
  *out += sparse ? '{' : '[';
  for (size_t i = 0; i < vector.values.size(); ++i) {
    if (i > 0) *out += ',';
    if (sparse) *out += std::to_string(vector.index(i) + 1) + ":";
    TextOutput({oid::kFloat4}, Datum::Double(vector.values[i]), out);
  }
  *out += sparse ? "}/" + std::to_string(vector.dimensions) : "]";
}

// Dense: i16 dimensions, i16 0, the values. Sparse: i32 dimensions, count and 0, the indexes, the
// values.
SqlResult<Datum> ReceiveVector(const Type& type, ByteView bytes, const IoContext&) {
  const bool sparse = type.oid == oid::kSparsevec, half = type.oid == oid::kHalfvec;
  const size_t header = sparse ? 12 : 4, width = sparse ? 8 : (half ? 2 : 4);
  if (bytes.size() < header) return WrongBinaryLength(bytes.size(), header);
  ByteReader in(bytes);
  const auto take = [&in](size_t length) { return ReadBigEndian(in.Take(length), true); };
  Vector vector{take(sparse ? 4 : 2)};
  SQL_RETURN_IF_ERROR(CheckDimensions(type.oid, vector.dimensions));
  const auto count = static_cast<uint32_t>(sparse ? take(4) : vector.dimensions);
  if (take(sparse ? 4 : 2) != 0) return SqlStatus("22000", "expected unused to be 0");
  if (in.left() != count * width) return WrongBinaryLength(in.left(), count * width);
  for (size_t i = 0; sparse && i < count; ++i)
    vector.indexes.push_back(static_cast<int32_t>(take(4)));
  for (size_t i = 0; i < count; ++i) {
    vector.values.push_back(half ? FromHalf(static_cast<uint16_t>(take(2)))
                                 : std::bit_cast<float>(in.U32BE()));
  }
  return Pack(type.oid, vector);
}

SqlStatus SendVector(const Type& type, const Datum& value, std::string* out, const IoContext&) {
  const bool sparse = type.oid == oid::kSparsevec, half = type.oid == oid::kHalfvec;
  const Vector vector = Unpack(type.oid, value);
  AppendBigEndian(static_cast<uint64_t>(vector.dimensions), sparse ? 4 : 2, out);
  if (sparse) AppendBigEndian(vector.values.size(), 4, out);
  AppendBigEndian(0, sparse ? 4 : 2, out);
  for (const int32_t index : vector.indexes) PutU32BE(out, static_cast<uint32_t>(index));
  for (const float element : vector.values)
    AppendBigEndian(half ? ToHalf(element) : std::bit_cast<uint32_t>(element), half ? 2 : 4, out);
  return {};
}

// Vectors sort as the lists of all their elements. Against the 0 that another sparse vector has
// there, a negative element is the less and a positive one the greater the earlier it comes. The
// end counts as a negative element that is less than any.
void AppendVectorKey(const Type& type, const Datum& value, std::string* out) {
  const bool sparse = BaseType(type).oid == oid::kSparsevec;
  const Vector vector = Unpack(BaseType(type).oid, value);
  for (size_t i = 0; i < vector.values.size(); ++i) {
    const bool negative = vector.values[i] < 0;
    const auto index = static_cast<uint32_t>(vector.index(i));
    const auto bits = std::bit_cast<uint32_t>(vector.values[i]);
    if (sparse) PutU32BE(out, negative ? index : ~index);
    PutU32BE(out, negative ? ~bits : bits | 1U << 31);
  }
  if (sparse) PutU32BE(out, static_cast<uint32_t>(vector.dimensions));
}

void DefineAsVector(TypeInfo* info, std::string_view operator_prefix) {
  info->input = ReadVector;
  info->output = WriteVector;
  info->receive = ReceiveVector;
  info->send = SendVector;
  info->make_typmod = [](const TypeInfo& type,
                         std::span<const int32_t> given) -> SqlResult<int32_t> {
    if (given.size() != 1) return SqlStatus("22023", "invalid type modifier");
    const SqlStatus valid = CheckDimensions(type.oid, given[0]);
    if (!valid.ok()) return SqlStatus("22023", valid.message());
    return given[0];
  };
  info->format_typmod = [](const TypeInfo& type, int32_t typmod) {
    return std::string(type.name) + "(" + std::to_string(typmod) + ")";
  };
  info->apply_typmod = [](const Type& type, Datum value, bool) -> SqlResult<Datum> {
    const int64_t dimensions = DimensionsOf(type.oid, value);
    if (dimensions == type.typmod) return value;
    return SqlStatus("22000", "expected " + std::to_string(type.typmod) + " dimensions, not " +
                                  std::to_string(dimensions));
  };
  info->operator_prefix = operator_prefix;
  CompareByKey<AppendVectorKey>(info);
}

}  // namespace
}  // namespace borealis::sql::vectors

namespace borealis::sql {

void RegisterPgvectorTypes(TypeBuilder* b) {
  using namespace oid;
  vectors::DefineAsVector(&b->Add(kVector, kVector + 1, "vector"), "vector.vector_");
  vectors::DefineAsVector(&b->Add(kHalfvec, kHalfvec + 1, "halfvec"), "vector.halfvec_");
  vectors::DefineAsVector(&b->Add(kSparsevec, kSparsevec + 1, "sparsevec"), "vector.sparsevec_");
}

}  // namespace borealis::sql
