#include "common/sql/key.h"

#include <algorithm>
#include <cmath>

#include "common/sql/collation.h"
#include "common/sql/numeric.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

// The byte in front of each column.
constexpr uint8_t kNullFirst = 0x00;
constexpr uint8_t kValue = 0x01;
constexpr uint8_t kNullLast = 0x02;
// Strings: 00 is written as 00 ff, the end as 00 01.
constexpr char kEscapedNul = '\xff';
constexpr char kEnd = '\x01';

int IntBytes(TypeOid type) {
  switch (type) {
    case oid::kInt2:
      return 2;
    case oid::kInt4:
    case oid::kDate:
      return 4;
    default:
      return 8;
  }
}

void PutInt(TypeOid type, int64_t v, Bytes* out) {
  const int bytes = IntBytes(type);
  const uint64_t flipped = static_cast<uint64_t>(v) ^ (1ull << (bytes * 8 - 1));
  for (int i = bytes; i-- > 0;) out->push_back(static_cast<char>(flipped >> (i * 8)));
}

// In the order of the values; zeros are one, and so are NaNs.
uint64_t OrderedBits(double v) {
  if (v == 0) v = 0;
  if (std::isnan(v)) v = std::nan("");
  uint64_t bits;
  std::memcpy(&bits, &v, 8);
  return (bits >> 63) != 0 && !std::isnan(v) ? ~bits : bits | (1ull << 63);
}

void PutEscaped(ByteView v, Bytes* out) {
  for (char c : v) {
    out->push_back(c);
    if (c == 0) out->push_back(kEscapedNul);
  }
  out->push_back(0);
  out->push_back(kEnd);
}

Status BadKey(const char* what) {
  return Corruption(std::string("key column: ") + what);
}

// Undoes the complement of descending columns byte by byte while reading.
struct KeyReader {
  ByteView* in;
  uint8_t flip;
  bool Next(uint8_t* out) {
    if (in->empty()) return false;
    *out = static_cast<uint8_t>(in->front()) ^ flip;
    in->remove_prefix(1);
    return true;
  }
  bool Word(int bytes, uint64_t* out) {
    if (in->size() < static_cast<size_t>(bytes)) return false;
    uint64_t v = 0;
    for (int i = 0; i < bytes; ++i) v = v << 8 | (static_cast<uint8_t>((*in)[i]) ^ flip);
    in->remove_prefix(bytes);
    *out = v;
    return true;
  }
};

Status DecodeString(const Type& type, KeyReader reader, Datum* out) {
  std::string text;
  for (;;) {
    uint8_t c, next;
    if (!reader.Next(&c)) return BadKey("string without end");
    if (c != 0) {
      text.push_back(static_cast<char>(c));
      continue;
    }
    if (!reader.Next(&next)) return BadKey("string without end");
    if (next == static_cast<uint8_t>(kEnd)) break;
    if (next != static_cast<uint8_t>(kEscapedNul)) return BadKey("bad escape");
    text.push_back('\0');
  }
  if (type.oid == oid::kBpchar) {
    const int length = TypmodLength(type.typmod);
    const size_t now = Utf8Length(text);
    if (length > 0 && now < static_cast<size_t>(length)) text.append(length - now, ' ');
  }
  *out = Datum::String(text);
  return Status::Ok();
}

Status DecodeNumeric(KeyReader reader, Datum* out) {
  Numeric value;
  if (reader.flip == 0) {
    if (!Numeric::DecodeKey(reader.in, &value)) return BadKey("bad numeric");
  } else {
    Bytes plain(*reader.in);
    for (char& c : plain) c = static_cast<char>(~c);
    ByteView view = plain;
    if (!Numeric::DecodeKey(&view, &value)) return BadKey("bad numeric");
    reader.in->remove_prefix(plain.size() - view.size());
  }
  *out = Datum::Of(value);
  return Status::Ok();
}

// Nested values have nulls last. A list ends with kNullFirst, so that a prefix sorts first.
void PutKeyItem(const Type& type, const Datum& value, Bytes* out) {
  EncodeKeyColumn({type, false, false}, value, out);
}

void PutArrayKey(const Type& type, const ArrayValue& array, Bytes* out) {
  const Type element = ElementType(type);
  for (const Datum& each : array.elements) PutKeyItem(element, each, out);
  PutU8(out, kNullFirst);
  PutU8(out, static_cast<uint8_t>(array.rank()));
  for (size_t d = 0; d < array.rank(); ++d) PutInt(oid::kInt4, array.dimension(d).length, out);
  for (size_t d = 0; d < array.rank(); ++d) PutInt(oid::kInt4, array.dimension(d).lower, out);
}

// Appends the ordered bytes of a value that has a one-way encoding.
void PutOpaqueKey(const Type& type, const Datum& value, Bytes* out) {
  const TypeInfo* info = FindType(type);
  if (info->encode_key != nullptr) {
    info->encode_key(type, value, out);
  } else if (value.kind() == DatumKind::kArray) {
    PutArrayKey(type, value.array_value(), out);
  } else if (value.kind() == DatumKind::kRecord) {
    const TypeDefinitionPtr row = RecordFields(type, value);
    for (size_t i = 0; i < row->fields.size(); ++i) {
      PutKeyItem(row->fields[i].type, value.record_value().fields[i], out);
    }
  } else if (value.kind() == DatumKind::kInterval) {
    const Interval v = ToInterval(value);
    const __int128 length = (__int128{v.months} * 30 + v.days) * kMicrosPerDay + v.micros;
    PutInt(oid::kInt8, static_cast<int64_t>(length >> 64), out);
    PutU64BE(out, static_cast<uint64_t>(length));
  } else {
    Bytes sort_key;
    type.collation->collator->AppendSortKey(SignificantText(type, value), &sort_key);
    PutEscaped(sort_key, out);
    if (type.collation->deterministic) out->append(SignificantText(type, value));
  }
}

void PutPlainKey(const Type& type, const Datum& value, Bytes* out) {
  switch (value.kind()) {
    case DatumKind::kBool:
      return PutU8(out, value.bool_value() ? 1 : 0);
    case DatumKind::kInt:
      return PutInt(type.oid, value.int_value(), out);
    case DatumKind::kDouble:
      return PutU64BE(out, OrderedBits(value.double_value()));
    case DatumKind::kNumeric:
      return value.numeric_value().EncodeKeyTo(out);
    case DatumKind::kString:
      return PutEscaped(SignificantText(type, value), out);
    case DatumKind::kNull:
    case DatumKind::kInterval:
    case DatumKind::kArray:
    case DatumKind::kRecord:
      BOREALIS_CHECK(false);
  }
}

}  // namespace

bool IsKeyType(const Type& type) {
  const Type& base = BaseType(type);
  const TypeInfo* info = FindType(base);
  if (info == nullptr || info->type_type == 'p' || info->compare == nullptr) return false;
  if (info->element != 0) return IsKeyType(ElementType(base));
  if (const std::vector<RecordField>* fields = FieldsOf(base)) {
    return std::all_of(fields->begin(), fields->end(),
                       [](const RecordField& field) { return IsKeyType(field.type); });
  }
  return info->compare == CompareByKind || info->encode_key != nullptr ||
         info->compare == FindType(oid::kText)->compare;
}

bool IsKeyType(TypeOid type) {
  return IsKeyType(Type{type, -1});
}

bool IsKeyDecodable(const Type& type) {
  const TypeInfo* info = FindType(BaseType(type));
  return info == nullptr || (info->encode_key == nullptr && info->kind < DatumKind::kInterval &&
                             (!info->collatable || IsBytewise(type.collation.get())));
}

void EncodeKeyColumn(const KeyColumn& column, const Datum& value, Bytes* out) {
  if (value.is_null()) {
    PutU8(out, column.nulls_first ? kNullFirst : kNullLast);
    return;
  }
  PutU8(out, kValue);
  const size_t start = out->size();
  if (IsKeyDecodable(column.type)) {
    PutPlainKey(BaseType(column.type), value, out);
  } else {
    Bytes ordered;
    PutOpaqueKey(CollatedBaseType(column.type), value, &ordered);
    PutEscaped(ordered, out);
  }
  if (column.descending) {
    for (size_t i = start; i < out->size(); ++i) (*out)[i] = static_cast<char>(~(*out)[i]);
  }
}

Status DecodeKeyColumn(const KeyColumn& column, ByteView* in, Datum* out) {
  *out = Datum();
  if (in->empty()) return BadKey("missing");
  const auto marker = static_cast<uint8_t>(in->front());
  in->remove_prefix(1);
  if (marker == (column.nulls_first ? kNullFirst : kNullLast)) return Status::Ok();
  if (marker != kValue) return BadKey("bad marker");
  const Type& type = BaseType(column.type);
  const TypeInfo* info = FindType(type);
  if (info == nullptr) return BadKey("unknown type");
  KeyReader reader{in, static_cast<uint8_t>(column.descending ? 0xff : 0)};
  if (!IsKeyDecodable(column.type)) {
    Datum ignored;
    return DecodeString(Type{oid::kBytea, -1}, reader, &ignored);
  }
  uint64_t raw = 0;
  switch (info->kind) {
    case DatumKind::kBool:
      if (!reader.Word(1, &raw) || raw > 1) return BadKey("bad bool");
      *out = Datum::Bool(raw != 0);
      return Status::Ok();
    case DatumKind::kInt: {
      const int bytes = IntBytes(type.oid);
      if (!reader.Word(bytes, &raw)) return BadKey("short integer");
      raw ^= 1ull << (bytes * 8 - 1);
      const int shift = 64 - bytes * 8;
      *out = Datum::Int(static_cast<int64_t>(raw << shift) >> shift);
      return Status::Ok();
    }
    case DatumKind::kDouble: {
      if (!reader.Word(8, &raw)) return BadKey("short double");
      const uint64_t bits = (raw >> 63) != 0 ? raw & ~(1ull << 63) : ~raw;
      double v;
      std::memcpy(&v, &bits, 8);
      if (OrderedBits(v) != raw) return BadKey("a double that nobody writes");
      *out = Datum::Double(v);
      return Status::Ok();
    }
    case DatumKind::kString:
      return DecodeString(type, reader, out);
    case DatumKind::kNumeric:
      return DecodeNumeric(reader, out);
    case DatumKind::kNull:
    case DatumKind::kInterval:
    case DatumKind::kArray:
    case DatumKind::kRecord:
      break;
  }
  return BadKey("not a key type");
}

Status SkipKeyColumn(const KeyColumn& column, ByteView* in) {
  Datum ignored;
  return DecodeKeyColumn(column, in, &ignored);
}

}  // namespace borealis::sql
