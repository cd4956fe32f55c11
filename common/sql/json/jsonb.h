// The stored form of jsonb (docs/formats/jsonb.md): a view that reads it in place, builders, and
// its order.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/error.h"
#include "common/sql/numeric.h"

namespace borealis::sql {

// In jsonb's sort order. The numbers are stored.
enum class JsonKind : uint8_t { kNull = 0, kString, kNumber, kBool, kArray, kObject };

// Bounds the nesting of json and jsonb values, and with it all recursion over them.
inline constexpr int kJsonDepthMax = 500;
inline constexpr size_t kJsonBytesMax = 256u << 20;

// Returns "null", "string", "number", "boolean", "array" or "object".
std::string_view JsonKindName(JsonKind kind);
SqlStatus JsonTooDeep();   // 54001
SqlStatus JsonTooLarge();  // 54000

// A view of one encoded value, which must outlive it. Each part of a container is itself an encoded
// value. Damaged bytes read as some value, never out of bounds.
class Jsonb {
 public:
  Jsonb() : Jsonb(ByteView()) {}  // JSON null
  explicit Jsonb(ByteView bytes);

  ByteView bytes() const { return bytes_; }
  JsonKind kind() const { return kind_; }
  bool is_array() const { return kind_ == JsonKind::kArray; }
  bool is_object() const { return kind_ == JsonKind::kObject; }
  bool is_scalar() const { return kind_ < JsonKind::kArray; }
  // Returns how many containers are nested here; 0 for a scalar.
  int depth() const { return depth_; }

  // Each requires its kind.
  bool boolean() const { return bytes_.size() > 1 && bytes_[1] != 0; }
  std::string_view string() const { return bytes_.substr(1); }
  Numeric number() const;

  // Returns the number of elements or members; 0 for a scalar.
  size_t size() const { return size_; }
  // Return an element, or a member's value or key. Require i < size().
  Jsonb operator[](size_t i) const;
  std::string_view key(size_t i) const { return Item(2 * i); }

  // Returns a member by binary search; none if it is absent or this is no object.
  std::optional<Jsonb> Find(std::string_view name) const;
  // Returns an element, counted from the end if negative; none if absent or this is no array.
  std::optional<Jsonb> At(int64_t index) const;

  // Appends the text form: on one line, or indented as by jsonb_pretty. Indented text can be
  // far longer than the value, so it is cut short once it exceeds kJsonBytesMax.
  void AppendText(std::string* out, bool pretty = false) const;
  std::string ToText() const;

 private:
  size_t ReadOffset(size_t slot) const;
  ByteView Item(size_t i) const;

  ByteView bytes_;
  JsonKind kind_ = JsonKind::kNull;
  uint8_t width_ = 0;  // bytes of each offset
  uint16_t depth_ = 0;
  uint32_t size_ = 0;
};

Bytes JsonbNull();
Bytes JsonbBool(bool value);
Bytes JsonbString(std::string_view value);
// Requires a finite value.
Bytes JsonbNumber(const Numeric& value);

// Builds one array or object out of encoded values, which it copies.
class JsonbBuilder {
 public:
  // Requires kArray or kObject.
  explicit JsonbBuilder(JsonKind kind) : object_(kind == JsonKind::kObject) {}

  // Adds an element to an array, or in turn a key and its value to an object.
  void Append(ByteView element);
  // Members may come in any order. Of equal keys the last one counts.
  void Set(std::string_view key, ByteView value);
  // Adds the elements or members of `other`, a container of the same kind.
  void AddAll(Jsonb other);
  size_t memory_bytes() const { return data_.size() + ends_.size() * sizeof(size_t); }
  // Returns the container so far. 54001 if it is nested too deeply, 54000 if it is too large.
  SqlResult<Bytes> Finish() const;

 private:
  ByteView Item(size_t i) const;
  std::vector<ByteView> SortedMembers() const;

  bool object_;
  Bytes data_;
  std::vector<size_t> ends_;  // of each item in data_; keys and values alternate
};

// Orders two values as jsonb's comparison operators do, with strings compared bytewise.
int CompareJsonb(Jsonb a, Jsonb b);
// Appends a self-delimiting form whose byte order is that of CompareJsonb. Equal values, such as
// 1.0 and 1.00, have the same one.
void AppendJsonbKey(Jsonb value, Bytes* out);
// Implements a @> b.
bool JsonbContains(Jsonb a, Jsonb b);

// Appends `text` as a JSON string, quoted and escaped.
void AppendJsonString(std::string_view text, std::string* out);

}  // namespace borealis::sql
