// A value, 16 bytes: null, bool, int64, double and strings or numerics of up to 14 bytes need no
// heap.
//
// A Datum does not know its SQL type, only how it is held; the type is static knowledge of the
// expression or column. Held as
//   kBool    bool
//   kInt     int2, int4, int8, oid, xid, reg*; date (days since 2000-01-01); timestamp, timestamptz
//   and time
//            (microseconds, since 2000-01-01 00:00 UTC or midnight; INT64_MIN/MAX =
//            -infinity/infinity)
//   kDouble  float4, float8
//   kNumeric numeric (numeric.h: the encoded form)
//   kString  text, varchar, char(n) (blank-padded), name, "char", bytea, unknown, pg_node_tree
//   kInterval interval (io.h: Interval, 16 bytes)
//   kArray   arrays, int2vector, oidvector
//   kRecord  record and composite types
// Enums (as the sort key of their label) and all further types are held as kString.
// Copies of long strings share one immutable block with an atomic count: plans are read by several
// threads.
//
// A borrowed Datum points to bytes that it does not own. A copy of it owns its bytes, so code that
// gets a `const Datum&` need not know. Only moves keep the loan: borrowed values therefore live in
// storage that others see as const (batch/row_batch.h).
#pragma once

#include <atomic>
#include <bit>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/types.h"

namespace borealis::sql {

class Numeric;
struct ArrayValue;
struct RecordValue;

struct ArrayDimension {
  int32_t length = 0;
  int32_t lower = 1;
  int64_t upper() const { return int64_t{lower} + length - 1; }
  friend bool operator==(const ArrayDimension&, const ArrayDimension&) = default;
};
inline constexpr size_t kArrayDimensionsMax = 6;

class Datum {
 public:
  static constexpr size_t kInlineBytes = 14;

  Datum() noexcept : kind_(DatumKind::kNull) {}
  ~Datum() {
    if (on_heap()) Unref();
  }
  Datum(const Datum& other) {
    Copy(other);
    if (indirect()) Own();
  }
  Datum(Datum&& other) noexcept {
    Copy(other);
    other.kind_ = DatumKind::kNull;
  }
  Datum& operator=(const Datum& other) {
    if (indirect() || other.indirect()) return *this = Datum(other);
    if (this != &other) Copy(other);
    return *this;
  }
  Datum& operator=(Datum&& other) noexcept {
    if (this != &other) {
      if (on_heap()) Unref();
      Copy(other);
      other.kind_ = DatumKind::kNull;
    }
    return *this;
  }

  static Datum Null() { return Datum(); }
  static Datum Bool(bool v) {
    Datum d;
    d.kind_ = DatumKind::kBool;
    d.u_.i = v ? 1 : 0;
    return d;
  }
  static Datum Int(int64_t v) {
    Datum d;
    d.kind_ = DatumKind::kInt;
    d.u_.i = v;
    return d;
  }
  static Datum Double(double v) {
    Datum d;
    d.kind_ = DatumKind::kDouble;
    d.u_.d = v;
    return d;
  }
  static Datum String(std::string_view v) { return Bytes(DatumKind::kString, v); }
  static Datum Of(const Numeric& v);
  // The bytes that encoded_numeric() returned.
  static Datum EncodedNumeric(std::string_view v) { return Bytes(DatumKind::kNumeric, v); }
  // 16 bytes: IntervalDatum() makes them.
  static Datum EncodedInterval(std::string_view v) { return Bytes(DatumKind::kInterval, v); }
  // Makes an array of one dimension with lower bound 1, or an empty one.
  static Datum Array(TypeOid element, std::vector<Datum> elements);
  // Requires that the lengths multiply to the number of elements, which are in row-major order.
  static Datum Array(TypeOid element, std::vector<Datum> elements,
                     std::vector<ArrayDimension> dimensions);
  // `definition` is that of the record's type; if it is null, readers use the static type's.
  static Datum Record(TypeDefinitionPtr definition, std::vector<Datum> fields);

  // These overwrite the value in place.
  void SetNull() { Reset(DatumKind::kNull, 0, 0); }
  void SetBool(bool v) { Reset(DatumKind::kBool, 0, v ? 1 : 0); }
  void SetInt(int64_t v) { Reset(DatumKind::kInt, 0, v); }
  void SetDouble(double v) { Reset(DatumKind::kDouble, 0, std::bit_cast<int64_t>(v)); }
  // Borrows the bytes of a kString, kNumeric or kInterval. They must outlive the value.
  void Borrow(DatumKind kind, std::string_view v) {
    Reset(kind, kBorrowed | uint64_t{static_cast<uint32_t>(v.size())} << 24,
          reinterpret_cast<intptr_t>(v.data()));
  }
  // Assigns another Datum, and borrows if that does.
  void Alias(const Datum& other) {
    if (other.on_heap()) other.Ref();
    if (on_heap()) Unref();
    Copy(other);
  }

  DatumKind kind() const { return kind_; }
  bool is_null() const { return kind_ == DatumKind::kNull; }

  // Each requires its kind (checked).
  bool bool_value() const {
    BOREALIS_CHECK(kind_ == DatumKind::kBool);
    return u_.i != 0;
  }
  int64_t int_value() const {
    BOREALIS_CHECK(kind_ == DatumKind::kInt);
    return u_.i;
  }
  double double_value() const {
    BOREALIS_CHECK(kind_ == DatumKind::kDouble);
    return u_.d;
  }
  // Borrowed from this Datum: an inline string moves with it.
  std::string_view string_value() const {
    BOREALIS_CHECK(kind_ == DatumKind::kString);
    return bytes();
  }
  std::string_view encoded_numeric() const {
    BOREALIS_CHECK(kind_ == DatumKind::kNumeric);
    return bytes();
  }
  std::string_view encoded_interval() const {
    BOREALIS_CHECK(kind_ == DatumKind::kInterval);
    return bytes();
  }
  Numeric numeric_value() const;
  const ArrayValue& array_value() const;
  // Returns the array for a change in place; null if another Datum shares it.
  ArrayValue* unshared_array();
  const RecordValue& record_value() const;
  // Returns the record for a change in place; null if another Datum shares it.
  RecordValue* unshared_record();

  // kBool and true: what WHERE keeps.
  bool is_true() const { return kind_ == DatumKind::kBool && u_.i != 0; }

  // Heap bytes held (shared ones counted whole), plus sizeof(Datum): for memory bounds.
  size_t memory_bytes() const { return sizeof(Datum) + (indirect() ? IndirectBytes() : 0); }

 private:
  // A counted, immutable string: header and bytes in one allocation.
  struct Block {
    std::atomic<uint32_t> refs{1};
    uint32_t size = 0;
    char* data() { return reinterpret_cast<char*>(this + 1); }
  };
  struct ArrayBlock;
  struct RecordBlock;
  static constexpr uint8_t kOnHeap = 0xff;
  static constexpr uint8_t kBorrowed = 0xfe;

  static Datum Bytes(DatumKind kind, std::string_view v);
  bool on_heap() const { return kind_ >= DatumKind::kString && length_ == kOnHeap; }
  bool indirect() const { return kind_ >= DatumKind::kString && length_ >= kBorrowed; }
  std::string_view bytes() const {
    if (length_ < kBorrowed) return {reinterpret_cast<const char*>(this) + 2, length_};
    if (length_ == kOnHeap) return {u_.block->data(), u_.block->size};
    uint32_t size;
    std::memcpy(&size, inline_ + 2, 4);
    return {u_.borrowed, size};
  }
  // `rest` is the seven bytes that follow kind_, in little-endian order.
  void Reset(DatumKind kind, uint64_t rest, int64_t word) {
    if (on_heap()) Unref();
    const uint64_t head = static_cast<uint8_t>(kind) | rest << 8;
    std::memcpy(static_cast<void*>(this), &head, 8);
    u_.i = word;
  }
  // Turns a bitwise copy of an indirect value into a value of its own.
  void Own();
  size_t IndirectBytes() const;
  void Copy(const Datum& other) noexcept {
    std::memcpy(static_cast<void*>(this), static_cast<const void*>(&other), sizeof(Datum));
  }
  void Ref() const;
  void Unref() const;

  DatumKind kind_;
  uint8_t length_ = 0;   // of an inline string; kOnHeap: u_.block; kBorrowed: u_.borrowed
  char inline_[6] = {};  // of a borrowed value, the last four hold its size
  union {
    int64_t i;
    double d;
    Block* block;
    const char* borrowed;
    ArrayBlock* array;
    RecordBlock* record;
    char tail[8];
  } u_{};
};
static_assert(sizeof(Datum) == 16);

// An element may be null.
struct ArrayValue {
  TypeOid element = 0;
  std::vector<Datum> elements;  // in row-major order
  // Empty for an empty array and for one dimension with lower bound 1; read it through the methods.
  std::vector<ArrayDimension> shape = {};

  // Returns the number of dimensions, 0 for an empty array.
  size_t rank() const { return shape.empty() ? (elements.empty() ? 0 : 1) : shape.size(); }
  // Requires i < rank().
  ArrayDimension dimension(size_t i) const {
    return shape.empty() ? ArrayDimension{static_cast<int32_t>(elements.size()), 1} : shape[i];
  }
  std::vector<ArrayDimension> dimensions() const {
    return rank() == 1 ? std::vector<ArrayDimension>{dimension(0)} : shape;
  }
};

// RecordFields() in user_types.h gives the names and types of the fields.
struct RecordValue {
  TypeDefinitionPtr definition;  // null in a record that was decoded from bytes
  std::vector<Datum> fields;
};

using Row = std::vector<Datum>;

// Total order of two values of one SQL type: <0, 0, >0. Requires the same kind and no null. Strings
// bytewise (collation "C"); NaN equals itself and sorts above everything; intervals by their
// length, a month of 30 days and a day of 24 hours. char(n) is padded, so trailing blanks do not
// count as long as both have the type's padding removed: CompareBpchar for that type.
int CompareDatums(const Datum& a, const Datum& b);
// The order of a SQL type: as above, but char(n) ignores trailing blanks.
int CompareTyped(TypeOid type, const Datum& a, const Datum& b);
// Equal values of one type (by CompareTyped) have equal hashes; nulls too. 1.0 and 1.00 are equal
// numerics. Trailing blanks of strings do not count, so that one hash serves text and char(n).
uint64_t HashDatum(const Datum& d);
// Null equals null here: grouping, DISTINCT, IS NOT DISTINCT FROM.
inline bool NotDistinct(const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  return CompareDatums(a, b) == 0;
}
inline bool NotDistinct(TypeOid type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  return CompareTyped(type, a, b) == 0;
}
// These follow the type's definition and collation, and are right for every type with IsOrdered().
// The forms above, which know at most an OID, are not right for domains, records and collations.
int CompareTyped(const Type& type, const Datum& a, const Datum& b);
uint64_t HashDatum(const Type& type, const Datum& d);
inline bool NotDistinct(const Type& type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  return CompareTyped(type, a, b) == 0;
}
int CompareForSort(const Type& type, const Datum& a, const Datum& b, bool descending,
                   bool nulls_first);
// Whether nothing can tell them apart, nulls included. 1.0 and 1.00 are equal, and so are 1 day and
// 24 hours, but they are not identical.
bool Identical(const Datum& a, const Datum& b);
// ORDER BY's order of one column of this type, nulls included.
int CompareForSort(TypeOid type, const Datum& a, const Datum& b, bool descending, bool nulls_first);

}  // namespace borealis::sql
