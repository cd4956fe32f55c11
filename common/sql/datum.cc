#include "common/sql/datum.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "common/base/checksum.h"
#include "common/sql/io.h"
#include "common/sql/long_work.h"
#include "common/sql/numbers/small_numeric.h"
#include "common/sql/numeric.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {

struct Datum::ArrayBlock {
  std::atomic<uint32_t> refs{1};
  ArrayValue value;
};

struct Datum::RecordBlock {
  std::atomic<uint32_t> refs{1};
  RecordValue value;
};

Datum Datum::Bytes(DatumKind kind, std::string_view v) {
  Datum d;
  d.kind_ = kind;
  if (v.size() <= kInlineBytes) {
    d.length_ = static_cast<uint8_t>(v.size());
    // inline_ and u_ are adjacent (asserted below): one run of 14 bytes.
    if (!v.empty()) {  // an empty view may have no address at all
      std::memcpy(reinterpret_cast<char*>(&d) + offsetof(Datum, inline_), v.data(), v.size());
    }
    return d;
  }
  void* memory = ::operator new(sizeof(Block) + v.size());
  Block* block = new (memory) Block;
  block->size = static_cast<uint32_t>(v.size());
  std::memcpy(block->data(), v.data(), v.size());
  d.length_ = kOnHeap;
  d.u_.block = block;
  return d;
}

void Datum::Own() {
  static_assert(offsetof(Datum, inline_) == 2 && offsetof(Datum, u_) == 8);
  if (length_ == kOnHeap) return Ref();
  *this = Bytes(kind_, bytes());
}

void Datum::Ref() const {
  auto& refs = kind_ == DatumKind::kArray    ? u_.array->refs
               : kind_ == DatumKind::kRecord ? u_.record->refs
                                             : u_.block->refs;
  refs.fetch_add(1, std::memory_order_relaxed);
}

void Datum::Unref() const {
  if (kind_ == DatumKind::kArray) {
    if (u_.array->refs.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    std::vector<Datum>& elements = u_.array->value.elements;
    const auto is_by_value = [](const Datum& d) {
      return !d.is_null() && d.kind_ < DatumKind::kString;
    };
    if (!elements.empty() && !is_by_value(elements.back())) DisposeIfLarge(&elements);
    delete u_.array;
    return;
  }
  if (kind_ == DatumKind::kRecord) {
    if (u_.record->refs.fetch_sub(1, std::memory_order_acq_rel) == 1) delete u_.record;
    return;
  }
  if (u_.block->refs.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    u_.block->~Block();
    ::operator delete(u_.block);
  }
}

Datum Datum::Of(const Numeric& v) {
  borealis::Bytes encoded;
  v.EncodeTo(&encoded);
  return EncodedNumeric(encoded);
}

Datum Datum::Array(TypeOid element, std::vector<Datum> elements) {
  Datum d;
  d.kind_ = DatumKind::kArray;
  d.length_ = kOnHeap;
  d.u_.array = new ArrayBlock;
  d.u_.array->value = {element, std::move(elements)};
  return d;
}

Datum Datum::Array(TypeOid element, std::vector<Datum> elements,
                   std::vector<ArrayDimension> dimensions) {
  // An empty array has no dimensions, except the [0:-1] of an empty int2vector or oidvector.
  const bool is_list = dimensions.size() == 1;
  const bool plain =
      elements.empty() ? !is_list || dimensions[0].lower != 0 : is_list && dimensions[0].lower == 1;
  Datum d = Array(element, std::move(elements));
  if (!plain) d.u_.array->value.shape = std::move(dimensions);
  return d;
}

Datum Datum::Record(TypeDefinitionPtr definition, std::vector<Datum> fields) {
  Datum d;
  d.kind_ = DatumKind::kRecord;
  d.length_ = kOnHeap;
  d.u_.record = new RecordBlock;
  d.u_.record->value = {std::move(definition), std::move(fields)};
  return d;
}

const RecordValue& Datum::record_value() const {
  BOREALIS_CHECK(kind_ == DatumKind::kRecord);
  return u_.record->value;
}

Numeric Datum::numeric_value() const {
  Numeric out;
  BOREALIS_CHECK(Numeric::Decode(encoded_numeric(), &out));
  return out;
}

ArrayValue* Datum::unshared_array() {
  BOREALIS_CHECK(kind_ == DatumKind::kArray);
  return u_.array->refs.load(std::memory_order_acquire) == 1 ? &u_.array->value : nullptr;
}

RecordValue* Datum::unshared_record() {
  BOREALIS_CHECK(kind_ == DatumKind::kRecord);
  return u_.record->refs.load(std::memory_order_acquire) == 1 ? &u_.record->value : nullptr;
}

const ArrayValue& Datum::array_value() const {
  BOREALIS_CHECK(kind_ == DatumKind::kArray);
  return u_.array->value;
}

size_t Datum::IndirectBytes() const {
  if (kind_ < DatumKind::kArray) {
    return bytes().size() <= kInlineBytes ? 0 : sizeof(Block) + bytes().size();
  }
  size_t total = sizeof(ArrayBlock);
  const bool is_array = kind_ == DatumKind::kArray;
  for (const Datum& e : is_array ? u_.array->value.elements : u_.record->value.fields) {
    total += e.memory_bytes();
  }
  return total;
}

namespace {

int CompareDoubles(double a, double b) {
  if (std::isnan(a) || std::isnan(b)) {
    return static_cast<int>(std::isnan(a)) - static_cast<int>(std::isnan(b));
  }
  return a < b ? -1 : (a > b ? 1 : 0);
}

// Microseconds, with months of 30 days and days of 24 hours.
__int128 LengthOf(const Datum& interval) {
  const Interval v = ToInterval(interval);
  return (static_cast<__int128>(v.months) * 30 + v.days) * kMicrosPerDay + v.micros;
}

bool AllIdentical(const std::vector<Datum>& a, const std::vector<Datum>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), Identical);
}

uint64_t Mix(uint64_t h) {
  h ^= h >> 33;
  h *= 0xff51afd7ed558ccdull;
  h ^= h >> 33;
  h *= 0xc4ceb9fe1a85ec53ull;
  return h ^ (h >> 33);
}

}  // namespace

int CompareDatums(const Datum& a, const Datum& b) {
  BOREALIS_CHECK(a.kind() == b.kind());
  switch (a.kind()) {
    case DatumKind::kNull:
      return 0;
    case DatumKind::kBool:
      return static_cast<int>(a.bool_value()) - static_cast<int>(b.bool_value());
    case DatumKind::kInt: {
      const int64_t x = a.int_value(), y = b.int_value();
      return x < y ? -1 : (x > y ? 1 : 0);
    }
    case DatumKind::kDouble:
      return CompareDoubles(a.double_value(), b.double_value());
    case DatumKind::kString: {
      const int c = a.string_value().compare(b.string_value());
      return c < 0 ? -1 : (c > 0 ? 1 : 0);
    }
    case DatumKind::kNumeric:
      return CompareNumericDatums(a, b);
    case DatumKind::kInterval: {
      const __int128 x = LengthOf(a), y = LengthOf(b);
      return x < y ? -1 : (x > y ? 1 : 0);
    }
    case DatumKind::kArray:
      return CompareTyped(oid::kAnyArray, a, b);
    case DatumKind::kRecord:
      return CompareTyped(oid::kRecord, a, b);
  }
  return 0;
}

int CompareByKind(const Type&, const Datum& a, const Datum& b) {
  return CompareDatums(a, b);
}

int CompareTyped(const Type& type, const Datum& a, const Datum& b) {
  SpendWork(8 + (a.kind() == DatumKind::kString ? a.string_value().size() / 16 : 0));
  if (a.kind() == DatumKind::kInt && b.kind() == DatumKind::kInt) return CompareDatums(a, b);
  // Anonymous records of different shapes can meet in one column.
  if (a.kind() != b.kind()) return a.kind() < b.kind() ? -1 : 1;
  const Type& base = BaseType(type);
  const TypeInfo* info = FindType(base);
  if (info == nullptr || info->compare == nullptr || info->kind != a.kind()) {
    return CompareDatums(a, b);
  }
  return info->compare(base.collation == type.collation ? base : CollatedBaseType(type), a, b);
}

int CompareTyped(TypeOid type, const Datum& a, const Datum& b) {
  return CompareTyped(Type{type, -1}, a, b);
}

uint64_t HashDatum(const Type& type, const Datum& d) {
  const Type& base = BaseType(type);
  const TypeInfo* info = FindType(base);
  if (info == nullptr || info->hash == nullptr || info->kind != d.kind()) return HashDatum(d);
  return info->hash(base.collation == type.collation ? base : CollatedBaseType(type), d);
}

uint64_t HashDatum(const Datum& d) {
  switch (d.kind()) {
    case DatumKind::kNull:
      return 0x9E3779B97F4A7C15ull;
    case DatumKind::kBool:
      return Mix(d.bool_value() ? 3 : 5);
    case DatumKind::kInt:
      return Mix(static_cast<uint64_t>(d.int_value()) + 0x1234567);
    case DatumKind::kDouble: {
      double v = d.double_value();
      if (v == 0) v = 0;  // -0 equals 0
      if (std::isnan(v)) return 77;
      uint64_t bits;
      std::memcpy(&bits, &v, 8);
      return Mix(bits);
    }
    case DatumKind::kString:
      return std::hash<std::string_view>{}(TrimPadding(d.string_value()));
    case DatumKind::kNumeric:
      return Mix(HashNumericDatum(d));
    case DatumKind::kInterval: {
      const __int128 length = LengthOf(d);
      return Mix(static_cast<uint64_t>(length) ^ Mix(static_cast<uint64_t>(length >> 64)));
    }
    case DatumKind::kArray:
    case DatumKind::kRecord:
      return HashDatum({TypeOfKind(d.kind()), -1}, d);
  }
  return 0;
}

bool Identical(const Datum& a, const Datum& b) {
  if (a.kind() != b.kind()) return false;
  switch (a.kind()) {
    case DatumKind::kDouble:
      return std::bit_cast<uint64_t>(a.double_value()) == std::bit_cast<uint64_t>(b.double_value());
    case DatumKind::kNumeric:
      return a.encoded_numeric() == b.encoded_numeric();
    case DatumKind::kInterval:
      return a.encoded_interval() == b.encoded_interval();
    case DatumKind::kArray: {
      const ArrayValue& x = a.array_value();
      const ArrayValue& y = b.array_value();
      return x.element == y.element && x.shape == y.shape && AllIdentical(x.elements, y.elements);
    }
    case DatumKind::kRecord:
      return AllIdentical(a.record_value().fields, b.record_value().fields);
    default:
      return CompareDatums(a, b) == 0;
  }
}

int CompareForSort(TypeOid type, const Datum& a, const Datum& b, bool descending,
                   bool nulls_first) {
  return CompareForSort(Type{type, -1}, a, b, descending, nulls_first);
}

int CompareForSort(const Type& type, const Datum& a, const Datum& b, bool descending,
                   bool nulls_first) {
  if (a.is_null() || b.is_null()) {
    if (a.is_null() && b.is_null()) return 0;
    return a.is_null() == nulls_first ? -1 : 1;
  }
  const int c = CompareTyped(type, a, b);
  return descending ? -c : c;
}

}  // namespace borealis::sql
