// The formats and the order of arrays, and the types int2vector and oidvector.
#include <algorithm>

#include "common/sql/arrays.h"
#include "common/sql/geometry/shapes.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

// Reads [1:2][0:1]={{a,"b c"},{NULL,d}}. The structure is checked before any element is converted.
class ArrayLiteral {
 public:
  ArrayLiteral(std::string_view text, char delimiter)
      : text_(text), rest_(text), delimiter_(delimiter) {}

  SqlStatus Parse() {
    std::vector<ArrayDimension> declared;
    SQL_RETURN_IF_ERROR(ParseBounds(&declared));
    if (!declared.empty() && !Take('=')) return Malformed("Missing \"=\" after array dimensions.");
    if (!Take('{')) {
      return Malformed(declared.empty()
                           ? "Array value must start with \"{\" or dimension information."
                           : "Array contents must start with \"{\".");
    }
    if (!Take('}')) SQL_RETURN_IF_ERROR(ParseLevel(0));
    SkipSpace();
    if (!rest_.empty()) return Malformed("Junk after closing right brace.");
    if (declared.empty()) return {};
    const auto same_length = [](const auto& a, const auto& b) { return a.length == b.length; };
    if (!std::equal(declared.begin(), declared.end(), dimensions.begin(), dimensions.end(),
                    same_length)) {
      return Malformed("Specified array dimensions do not match array contents.");
    }
    dimensions = std::move(declared);
    return {};
  }

  std::vector<ArrayDimension> dimensions;
  std::vector<Datum> items;  // strings and nulls

 private:
  SqlStatus Malformed(std::string detail) const {
    return SqlStatus("22P02", "malformed array literal: \"" + std::string(text_) + "\"")
        .WithDetail(std::move(detail));
  }
  SqlStatus Unexpected() const {
    if (rest_.empty()) return Malformed("Unexpected end of input.");
    if (std::string_view("{},\\").find(rest_[0]) == std::string_view::npos) {
      return Malformed("Unexpected array element.");
    }
    return Malformed(std::string("Unexpected \"") + rest_[0] + "\" character.");
  }
  SqlStatus Ragged() const {
    return Malformed("Multidimensional arrays must have sub-arrays with matching dimensions.");
  }
  void SkipSpace() {
    while (!rest_.empty() && IsInputSpace(rest_[0])) rest_.remove_prefix(1);
  }
  bool Take(char c) {
    SkipSpace();
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  SqlResult<int64_t> ParseBound() {
    const size_t length = std::min(rest_.find_first_not_of("+-0123456789"), rest_.size());
    if (length == 0) return Malformed("Missing array dimension value.");
    SQL_ASSIGN_OR_RETURN(const Datum bound, TextInput({oid::kInt4, -1}, rest_.substr(0, length)));
    rest_.remove_prefix(length);
    return bound.int_value();
  }

  SqlStatus ParseBounds(std::vector<ArrayDimension>* out) {
    while (Take('[')) {
      int64_t lower = 1;
      SQL_ASSIGN_OR_RETURN(int64_t upper, ParseBound());
      if (Take(':')) {
        lower = upper;
        SQL_ASSIGN_OR_RETURN(upper, ParseBound());
      }
      if (!Take(']')) return Malformed("Missing \"]\" after array dimensions.");
      if (upper < lower) return SqlStatus("2202E", "upper bound cannot be less than lower bound");
      const int64_t length = std::min<int64_t>(upper - lower + 1, INT32_MAX);
      out->push_back({static_cast<int32_t>(length), static_cast<int32_t>(lower)});
      SQL_RETURN_IF_ERROR(CheckDimensions(*out).status());
    }
    return {};
  }

  // Reads what follows an opening brace, through the closing one.
  SqlStatus ParseLevel(size_t depth) {
    if (depth == dimensions.size()) {
      if (!items.empty()) return Ragged();
      dimensions.emplace_back();
      SQL_RETURN_IF_ERROR(CheckDimensions(dimensions).status());
    }
    int32_t count = 0;
    const bool nested = Take('{');
    if (!nested && depth + 1 != dimensions.size()) return Ragged();
    do {
      if (nested && count > 0 && !Take('{')) return Unexpected();
      SQL_RETURN_IF_ERROR(nested ? ParseLevel(depth + 1) : ParseItem());
      ++count;
    } while (Take(delimiter_));
    if (!Take('}')) return Unexpected();
    int32_t& length = dimensions[depth].length;
    if (length != 0 && length != count) return Ragged();
    length = count;
    return {};
  }

  SqlStatus ParseItem() {
    const bool quoted = Take('"');
    const std::string ends = quoted ? "\"" : std::string("\"{}") + delimiter_;
    std::string item;
    size_t kept = 0;  // without trailing space that is neither quoted nor escaped
    bool escaped = false;
    while (!rest_.empty() && ends.find(rest_[0]) == std::string_view::npos) {
      const bool escape = rest_[0] == '\\';
      if (escape) rest_.remove_prefix(1);
      if (rest_.empty()) break;
      item += rest_[0];
      if (quoted || escape || !IsInputSpace(rest_[0])) kept = item.size();
      escaped |= escape;
      rest_.remove_prefix(1);
    }
    if (quoted ? !Take('"') : item.empty()) return Unexpected();
    item.resize(kept);
    const bool null = !quoted && !escaped && EqualsWord(item, "null");
    items.push_back(null ? Datum() : Datum::String(item));
    if (items.size() <= kArrayElementsMax) return {};
    return SqlStatus("54000", "array size exceeds the maximum allowed");
  }

  const std::string_view text_;
  std::string_view rest_;
  const char delimiter_;
};

// The text of a box has commas outside all brackets.
char ArrayDelimiter(const Type& element) {
  return BaseType(element).oid == geometry::Box::kOid ? ';' : ',';
}

// Returns the type of the elements, also where the static type is anyarray.
Type ElementTypeOf(const Type& type, const ArrayValue& array) {
  Type element = ElementType(type);
  if (element.oid == 0) element.oid = array.element;
  return element;
}

SqlResult<Datum> ReadArray(const Type& type, std::string_view text, const IoContext& io) {
  ArrayLiteral literal(text, ArrayDelimiter(ElementType(type)));
  SQL_RETURN_IF_ERROR(literal.Parse());
  const Type element = ElementType(type);
  for (Datum& item : literal.items) {
    if (item.is_null()) {
      SQL_RETURN_IF_ERROR(CheckDomain(element, item, io));
      continue;
    }
    SQL_ASSIGN_OR_RETURN(item, TextInput(element, item.string_value(), io));
  }
  return Datum::Array(element.oid, std::move(literal.items), std::move(literal.dimensions));
}

void AppendArrayItem(std::string_view item, char delimiter, std::string* out) {
  if (!item.empty() && !EqualsWord(item, "null") &&
      item.find(delimiter) == std::string_view::npos &&
      item.find_first_of("{}\"\\ \t\n\r\v\f") == std::string_view::npos) {
    out->append(item);
    return;
  }
  *out += '"';
  for (char c : item) {
    if (c == '"' || c == '\\') *out += '\\';
    *out += c;
  }
  *out += '"';
}

void WriteArray(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const ArrayValue& array = value.array_value();
  const Type element = ElementTypeOf(type, array);
  if (!array.elements.empty() &&
      std::any_of(array.shape.begin(), array.shape.end(), [](auto d) { return d.lower != 1; })) {
    for (const ArrayDimension& dimension : array.shape) {
      *out += "[" + std::to_string(dimension.lower) + ":" + std::to_string(dimension.upper()) + "]";
    }
    *out += '=';
  }
  const size_t braces = std::max<size_t>(array.rank(), 1);
  const char delimiter = ArrayDelimiter(element);
  out->append(braces, '{');
  std::string item;
  for (size_t i = 0; i < array.elements.size(); ++i) {
    if (i > 0) {
      size_t ended = 0;  // dimensions that the previous element completed
      for (size_t stride = 1; ended + 1 < braces; ++ended) {
        stride *= static_cast<size_t>(array.dimension(braces - 1 - ended).length);
        if (i % stride != 0) break;
      }
      out->append(ended, '}').append(1, delimiter).append(ended, '{');
    }
    if (array.elements[i].is_null()) {
      *out += "NULL";
      continue;
    }
    item.clear();
    TextOutput(element, array.elements[i], &item, io);
    AppendArrayItem(item, delimiter, out);
  }
  out->append(braces, '}');
}

SqlResult<Datum> ReceiveArray(const Type& type, std::string_view bytes, const IoContext& io) {
  const Type element = ElementType(type);
  ByteReader in(bytes);
  const uint32_t rank = in.U32BE(), flags = in.U32BE(), element_oid = in.U32BE();
  if (!in.ok()) return WrongBinaryLength(0, 1);
  if (rank > kArrayDimensionsMax) {
    return SqlStatus("22P03", "invalid number of dimensions: " + std::to_string(rank));
  }
  if (flags > 1) return SqlStatus("22P03", "invalid array flags");
  // The OIDs of user-defined types differ between databases, so only built-in ones are compared.
  if (element_oid != element.oid && element.definition == nullptr) {
    return SqlStatus("42804", "binary data has array element type " + std::to_string(element_oid) +
                                  " (" + FormatType(element_oid) + ") instead of expected " +
                                  std::to_string(element.oid) + " (" + TypeName(element) + ")");
  }
  std::vector<ArrayDimension> dimensions(rank);
  for (ArrayDimension& dimension : dimensions) {
    dimension.length = static_cast<int32_t>(in.U32BE());
    dimension.lower = static_cast<int32_t>(in.U32BE());
  }
  SQL_ASSIGN_OR_RETURN(const size_t count, CheckDimensions(dimensions));
  if (!in.ok() || count > in.left() / 4) return WrongBinaryLength(0, 1);
  std::vector<Datum> elements(count);
  for (Datum& each : elements) {
    SQL_ASSIGN_OR_RETURN(each, ReceiveItem(element, &in, io));
  }
  if (!in.done()) return WrongBinaryLength(1, 0);
  return Datum::Array(element.oid, std::move(elements), std::move(dimensions));
}

SqlStatus SendArray(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const ArrayValue& array = value.array_value();
  const Type element = ElementTypeOf(type, array);
  std::vector<ArrayDimension> dimensions = array.dimensions();
  if (type.oid == oid::kInt2Vector || type.oid == oid::kOidVector) {
    dimensions = {{static_cast<int32_t>(array.elements.size()), 0}};
  }
  const auto is_null = [](const Datum& each) { return each.is_null(); };
  PutU32BE(out, static_cast<uint32_t>(dimensions.size()));
  PutU32BE(out, std::any_of(array.elements.begin(), array.elements.end(), is_null) ? 1 : 0);
  PutU32BE(out, element.oid);
  for (const ArrayDimension& dimension : dimensions) {
    PutU32BE(out, static_cast<uint32_t>(dimension.length));
    PutU32BE(out, static_cast<uint32_t>(dimension.lower));
  }
  for (const Datum& each : array.elements) SQL_RETURN_IF_ERROR(SendItem(element, each, out, io));
  return {};
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): TypeInfo fixes the signature.
SqlResult<Datum> FitArray(const Type& type, Datum value, bool explicit_cast) {
  const Type element = ElementType(type);
  ArrayValue array = value.array_value();
  for (Datum& each : array.elements) {
    SQL_ASSIGN_OR_RETURN(each, ApplyTypmod(element, std::move(each), explicit_cast));
  }
  return Datum::Array(element.oid, std::move(array.elements), std::move(array.shape));
}

int CompareArrayValues(const Type& type, const Datum& a, const Datum& b) {
  return CompareArrays(ElementTypeOf(type, a.array_value()), a.array_value(), b.array_value());
}

uint64_t HashArray(const Type& type, const Datum& value) {
  const Type element = ElementTypeOf(type, value.array_value());
  uint64_t hash = 17;
  for (const Datum& each : value.array_value().elements)
    hash = hash * 31 + HashDatum(element, each);
  return hash;
}

SqlResult<Datum> ReadVector(const Type& type, std::string_view text, const IoContext& io) {
  const Type element = ElementType(type);
  std::vector<Datum> elements;
  for (text = TrimInputSpace(text); !text.empty(); text = TrimInputSpace(text)) {
    const auto length =
        static_cast<size_t>(std::find_if(text.begin(), text.end(), IsInputSpace) - text.begin());
    SQL_ASSIGN_OR_RETURN(elements.emplace_back(), TextInput(element, text.substr(0, length), io));
    text.remove_prefix(length);
  }
  return Datum::Array(element.oid, std::move(elements));
}

// A vector is held with lower bound 1; its cast to an array makes the bound 0.
SqlResult<Datum> ReceiveVector(const Type& type, std::string_view bytes, const IoContext& io) {
  SQL_ASSIGN_OR_RETURN(const Datum value, ReceiveArray(type, bytes, io));
  return Datum::Array(value.array_value().element, value.array_value().elements);
}

void WriteVector(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const Type element = ElementType(type);
  const char* separator = "";
  for (const Datum& each : value.array_value().elements) {
    *out += std::exchange(separator, " ");
    TextOutput(element, each, out, io);
  }
}

void DefineAsVector(TypeInfo* type, TypeOid element) {
  TypeInfo element_type;
  element_type.oid = element;
  DefineAsArray(type, element_type);
  type->input = ReadVector;
  type->receive = ReceiveVector;
  type->output = WriteVector;
  type->operator_prefix = type->name;
}

}  // namespace

// Elements decide first, with null above everything, and then the dimensions.
int CompareArrays(const Type& element, const ArrayValue& a, const ArrayValue& b) {
  const size_t shared = std::min(a.elements.size(), b.elements.size());
  for (size_t i = 0; i < shared; ++i) {
    const int order = CompareForSort(element, a.elements[i], b.elements[i], false, false);
    if (order != 0) return order;
  }
  if (a.elements.size() != b.elements.size()) return a.elements.size() < b.elements.size() ? -1 : 1;
  if (a.rank() != b.rank()) return a.rank() < b.rank() ? -1 : 1;
  for (const auto property : {&ArrayDimension::length, &ArrayDimension::lower}) {
    for (size_t d = 0; d < a.rank(); ++d) {
      const int32_t x = a.dimension(d).*property, y = b.dimension(d).*property;
      if (x != y) return x < y ? -1 : 1;
    }
  }
  return 0;
}

void DefineAsArray(TypeInfo* array, const TypeInfo& element) {
  array->category = element.oid == oid::kRecord ? TypeCategory::kPseudo : TypeCategory::kArray;
  array->type_type = element.oid == oid::kRecord ? 'p' : 'b';
  array->kind = DatumKind::kArray;
  array->element = element.oid;
  array->align = element.align == 'd' ? 'd' : 'i';
  array->collatable = element.collatable;
  array->input = ReadArray;
  array->output = WriteArray;
  array->receive = ReceiveArray;
  array->send = SendArray;
  array->input_is_stable = [](const Type& type, std::string_view) {
    return HasStableLiterals(type);
  };
  array->apply_typmod = FitArray;
  array->compare = CompareArrayValues;
  array->hash = HashArray;
}

void RegisterCoreVectorTypes(TypeBuilder* b) {
  DefineAsVector(&b->Add(oid::kInt2Vector, 1006, "int2vector"), oid::kInt2);
  DefineAsVector(&b->Add(oid::kOidVector, 1013, "oidvector"), oid::kOid);
  for (const auto& [type, name] : {std::pair{oid::kAnyArray, "anyarray"},
                                   std::pair{oid::kAnyCompatibleArray, "anycompatiblearray"}}) {
    TypeInfo& any = b->Add(type, 0, name);
    any.category = TypeCategory::kPseudo;
    any.type_type = 'p';
    any.align = 'd';
    any.kind = DatumKind::kArray;
    any.output = WriteArray;
    any.send = SendArray;
    any.compare = CompareArrayValues;
    any.hash = HashArray;
  }
}

}  // namespace borealis::sql
