// Defines the geometric types: their text and binary formats, and their subscripts.
#include <algorithm>
#include <bit>
#include <string>

#include "common/sql/functions_internal.h"
#include "common/sql/geometry/shapes.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace geometry {
namespace {

bool HasPointCount(TypeOid type) {
  return type == Path::kOid || type == Polygon::kOid;
}

// Requires a type without a count.
size_t NumbersOfType(TypeOid type) {
  return type == Point::kOid ? 2 : type == Line::kOid || type == Circle::kOid ? 3 : 4;
}

// Returns false unless the bytes are exactly one value.
bool ReadCoordinates(TypeOid type, ByteView bytes, Coordinates* out) {
  ByteReader in(bytes);
  if (type == Path::kOid) out->closed = in.U8() != 0;
  const size_t count = HasPointCount(type) ? 2 * size_t{in.U32BE()} : NumbersOfType(type);
  if (count == 0 || in.left() != count * sizeof(double)) return false;
  for (size_t i = 0; i < count; ++i) out->numbers.push_back(std::bit_cast<double>(in.U64BE()));
  return true;
}

// Puts a box's upper right corner first. Returns false for a line or circle that cannot exist.
bool Canonicalize(TypeOid type, std::vector<double>* numbers) {
  std::vector<double>& n = *numbers;
  for (size_t axis = 0; type == Box::kOid && axis < 2; ++axis) {
    if (FloatLess(n[axis], n[axis + 2])) std::swap(n[axis], n[axis + 2]);
  }
  if (type == Line::kOid) return !Near(n[0], 0) || !Near(n[1], 0);
  return type != Circle::kOid || !(n[2] < 0);
}

// Parses numbers that are separated by commas. Each point may be in parentheses, and the whole in
// one pair of brackets.
class ShapeParser {
 public:
  ShapeParser(TypeOid type, std::string_view text) : type_(type), text_(text) {}

  SqlResult<Datum> Parse() {
    const std::string_view all = TrimInputSpace(text_);
    if (all.empty()) return Malformed();
    const std::string ends = {all.front(), all.back()};
    const bool has_ends = type_ == Segment::kOid || type_ == Path::kOid || type_ == Line::kOid;
    const bool equation = type_ == Line::kOid && ends == "{}";
    // The first parenthesis may also be that of the first point.
    const size_t second = all.find_first_of("()", 1);
    const bool wrapped =
        ends == "()" && type_ != Point::kOid && (all[second] == '(' || second + 1 == all.size());
    const bool bracketed = wrapped || equation || (has_ends && ends == "[]") ||
                           (type_ == Circle::kOid && ends == "<>");
    rest_ = bracketed ? all.substr(1, all.size() - 2) : all;
    shape_.closed = ends != "[]";
    SQL_RETURN_IF_ERROR(equation ? ParseNumbers(3) : ParsePoints());
    if (!TrimInputSpace(rest_).empty()) return Malformed();
    std::vector<double>& n = shape_.numbers;
    if (type_ == Line::kOid && !equation) {
      if (n.size() != 4 || Same(Point{n[0], n[1]}, Point{n[2], n[3]})) return Malformed();
      const Line line = LineThrough({n[0], n[1]}, Slope({n[0], n[1]}, {n[2], n[3]}));
      n = {line.a, line.b, line.c};
    }
    if (!HasPointCount(type_) && n.size() != NumbersOfType(type_)) return Malformed();
    if (!Canonicalize(type_, &n)) return Malformed();
    return ShapeDatum(type_, shape_);
  }

 private:
  SqlStatus Malformed() const { return InvalidInput(FormatType(type_), text_); }

  bool Take(char c) {
    rest_ = TrimInputSpace(rest_);
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  SqlStatus ParseNumbers(int count) {
    for (int i = 0; i < count; ++i) {
      if (i > 0 && !Take(',')) return Malformed();
      const std::string_view number = rest_.substr(0, rest_.find_first_of(",)"));
      rest_.remove_prefix(number.size());
      const SqlResult<Datum> value = TextInput({oid::kFloat8}, number);
      if (!value.ok()) return value.sqlstate() == "22P02" ? Malformed() : value.status();
      shape_.numbers.push_back(value->double_value());
    }
    return {};
  }

  SqlStatus ParsePoints() {
    for (;;) {
      const bool parenthesized = Take('(');
      SQL_RETURN_IF_ERROR(ParseNumbers(2));
      if (parenthesized && !Take(')')) return Malformed();
      const bool more = Take(',');
      if (type_ == Circle::kOid) return ParseNumbers(1);
      if (!more && (rest_.empty() || HasPointCount(type_))) return {};
    }
  }

  const TypeOid type_;
  const std::string_view text_;
  std::string_view rest_;
  Coordinates shape_;
};

void WriteShape(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const Coordinates shape = CoordinatesOf(type.oid, value);
  const std::vector<double>& n = shape.numbers;
  const bool bare = type.oid == Point::kOid || type.oid == Box::kOid;
  const bool open = type.oid == Segment::kOid || (type.oid == Path::kOid && !shape.closed);
  const std::string_view ends = type.oid == Line::kOid     ? "{}"
                                : type.oid == Circle::kOid ? "<>"
                                : open                     ? "[]"
                                                           : "()";
  if (!bare) *out += ends[0];
  for (size_t i = 0; i < n.size(); ++i) {
    const bool in_point = type.oid != Line::kOid && (i | 1) < n.size();
    if (i > 0) *out += ',';
    if (in_point && i % 2 == 0) *out += '(';
    TextOutput({oid::kFloat8}, Datum::Double(n[i]), out, io);
    if (in_point && i % 2 == 1) *out += ')';
  }
  if (!bare) *out += ends[1];
}

SqlResult<Datum> ReceiveShape(const Type& type, std::string_view bytes, const IoContext&) {
  Coordinates shape;
  if (ReadCoordinates(type.oid, bytes, &shape) && Canonicalize(type.oid, &shape.numbers))
    return ShapeDatum(type.oid, shape);
  return SqlStatus("22P03", "incorrect binary data format in a value of type " + TypeName(type));
}

// Subscripts count from 0. A point or line consists of numbers, a segment or box of points.
template <size_t kPartBytes>
SqlStatus FetchShapePart(const Datum& shape, std::span<const Datum> subscripts, Datum* out) {
  const auto at = static_cast<uint64_t>(subscripts[0].int_value());
  if (subscripts.size() > 1 || at >= shape.string_value().size() / kPartBytes) return {};
  const ByteView part = shape.string_value().substr(at * kPartBytes, kPartBytes);
  *out = kPartBytes == sizeof(double)
             ? Datum::Double(std::bit_cast<double>(ByteReader(part).U64BE()))
             : Datum::String(part);
  return {};
}

template <TypeOid kType, size_t kPartBytes>
SqlStatus AssignShapePart(const Datum& shape, std::span<const Datum> subscripts, const Datum& value,
                          Datum* out) {
  if (subscripts[0].is_null()) return {"22004", "array subscript in assignment must not be null"};
  *out = shape;
  if (shape.is_null() || value.is_null()) return {};
  Bytes bytes(shape.string_value()), part;
  const auto at = static_cast<uint64_t>(subscripts[0].int_value());
  if (subscripts.size() > 1 || at >= bytes.size() / kPartBytes)
    return {"2202E", "array subscript out of range"};
  if (kPartBytes == sizeof(double)) {
    PutU64BE(&part, std::bit_cast<uint64_t>(value.double_value()));
  } else {
    part = value.string_value();
  }
  SQL_ASSIGN_OR_RETURN(*out,
                       ReceiveShape({kType}, bytes.replace(at * kPartBytes, kPartBytes, part), {}));
  return {};
}

template <typename Shape, size_t kPartBytes = 0>
void AddShapeType(TypeBuilder* b, TypeOid array, std::string_view name) {
  TypeInfo& info = b->Add(Shape::kOid, array, name);
  info.category = TypeCategory{'G'};
  info.align = 'd';
  if (!HasPointCount(Shape::kOid))
    info.length = static_cast<int16_t>(NumbersOfType(Shape::kOid) * sizeof(double));
  info.input = [](const Type& type, std::string_view text, const IoContext&) {
    return ShapeParser(type.oid, text).Parse();
  };
  info.output = WriteShape;
  info.receive = ReceiveShape;
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
    return SqlStatus();
  };
  if constexpr (kPartBytes > 0) {
    info.fetch_subscript = FetchShapePart<kPartBytes>;
    info.assign_subscript = AssignShapePart<Shape::kOid, kPartBytes>;
  }
}

}  // namespace

Coordinates CoordinatesOf(TypeOid type, const Datum& value) {
  Coordinates shape;
  if (!ReadCoordinates(type, value.string_value(), &shape))
    shape.numbers.resize(NumbersOfType(type));
  return shape;
}

Datum ShapeDatum(TypeOid type, const Coordinates& coordinates) {
  Bytes bytes;
  if (type == Path::kOid) PutU8(&bytes, coordinates.closed ? 1 : 0);
  if (HasPointCount(type)) PutU32BE(&bytes, static_cast<uint32_t>(coordinates.numbers.size() / 2));
  for (const double number : coordinates.numbers) PutU64BE(&bytes, std::bit_cast<uint64_t>(number));
  return Datum::String(bytes);
}

}  // namespace geometry

void RegisterShapeTypes(TypeBuilder* b) {
  using namespace geometry;
  AddShapeType<Point, 8>(b, 1017, "point");
  AddShapeType<Segment, 16>(b, 1018, "lseg");
  AddShapeType<Path>(b, 1019, "path");
  AddShapeType<Box, 16>(b, 1020, "box");
  AddShapeType<Polygon>(b, 1027, "polygon");
  AddShapeType<Line, 8>(b, 629, "line");
  AddShapeType<Circle>(b, 719, "circle");
}

}  // namespace borealis::sql
