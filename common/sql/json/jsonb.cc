#include "common/sql/json/jsonb.h"

#include <algorithm>
#include <numeric>
#include <unordered_set>

#include "common/base/work_context.h"

namespace borealis::sql {
namespace {

constexpr size_t kContainerHeaderBytes = 3;  // the tag and the depth

// Members are stored shorter keys first, the order in which PostgreSQL shows them.
bool MemberKeyLess(std::string_view a, std::string_view b) {
  SpendWork(8);
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

Bytes Tagged(JsonKind kind) {
  return Bytes(1, static_cast<char>(kind));
}

// `indent` is the nesting level, or -1 for output on one line.
void AppendValueText(Jsonb value, int indent, std::string* out) {
  switch (value.kind()) {
    case JsonKind::kNull:
      out->append("null");
      return;
    case JsonKind::kString:
      AppendJsonString(value.string(), out);
      return;
    case JsonKind::kNumber:
      out->append(value.number().ToString());
      return;
    case JsonKind::kBool:
      out->append(value.boolean() ? "true" : "false");
      return;
    case JsonKind::kArray:
    case JsonKind::kObject:
      break;
  }
  const bool pretty = indent >= 0;
  out->push_back(value.is_array() ? '[' : '{');
  for (size_t i = 0; i < value.size(); ++i) {
    if (pretty && out->size() > kJsonBytesMax) return;
    if (i > 0) out->append(pretty ? "," : ", ");
    if (pretty) out->append("\n").append(4 * static_cast<size_t>(indent + 1), ' ');
    if (value.is_object()) {
      AppendJsonString(value.key(i), out);
      out->append(": ");
    }
    AppendValueText(value[i], pretty ? indent + 1 : -1, out);
  }
  if (pretty) out->append("\n").append(4 * static_cast<size_t>(indent), ' ');
  out->push_back(value.is_array() ? ']' : '}');
}

int CompareNested(Jsonb a, Jsonb b) {
  if (a.kind() != b.kind()) return a.kind() < b.kind() ? -1 : 1;
  if (a.kind() == JsonKind::kString) return a.string().compare(b.string());
  if (a.kind() == JsonKind::kNumber) return Numeric::Compare(a.number(), b.number());
  if (a.kind() == JsonKind::kBool) return int{a.boolean()} - int{b.boolean()};
  if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
  for (size_t i = 0; i < a.size(); ++i) {
    int order = a.is_object() ? a.key(i).compare(b.key(i)) : 0;
    if (order == 0) order = CompareNested(a[i], b[i]);
    if (order != 0) return order;
  }
  return 0;
}

// As in PostgreSQL, an empty array at the top level sorts before everything, even null.
bool SortsFirst(Jsonb value) {
  return value.is_array() && value.size() == 0;
}

void AppendNestedKey(Jsonb value, Bytes* out) {
  PutU8(out, static_cast<uint8_t>(static_cast<int>(value.kind()) + 1));
  if (value.kind() == JsonKind::kString) out->append(value.string()).push_back('\0');
  if (value.kind() == JsonKind::kNumber) value.number().EncodeKeyTo(out);
  if (value.kind() == JsonKind::kBool) PutU8(out, value.boolean() ? 1 : 0);
  if (value.is_scalar()) return;
  PutU32BE(out, static_cast<uint32_t>(value.size()));
  for (size_t i = 0; i < value.size(); ++i) {
    if (value.is_object()) out->append(value.key(i)).push_back('\0');
    AppendNestedKey(value[i], out);
  }
}

bool ContainsNested(Jsonb a, Jsonb b);

bool HasElementContaining(Jsonb array, Jsonb wanted) {
  for (size_t i = 0; i < array.size(); ++i) {
    if (ContainsNested(array[i], wanted)) return true;
  }
  return false;
}

Bytes ScalarKey(Jsonb scalar) {
  Bytes key;
  AppendNestedKey(scalar, &key);
  return key;
}

bool ArrayContains(Jsonb a, Jsonb b) {
  constexpr size_t kScansMax = 16;  // beyond that, hashing the scalars of `a` is cheaper
  const bool hashed = b.size() > kScansMax;
  std::unordered_set<Bytes> scalars;
  for (size_t i = 0; hashed && i < a.size(); ++i) {
    if (a[i].is_scalar()) scalars.insert(ScalarKey(a[i]));
  }
  for (size_t i = 0; i < b.size(); ++i) {
    const bool found = hashed && b[i].is_scalar() ? scalars.contains(ScalarKey(b[i]))
                                                  : HasElementContaining(a, b[i]);
    if (!found) return false;
  }
  return true;
}

bool ContainsNested(Jsonb a, Jsonb b) {
  SpendWork(32 + (a.is_scalar() ? a.bytes().size() / 16 : 0));
  if (a.kind() != b.kind()) return false;
  if (a.is_scalar()) return CompareNested(a, b) == 0;
  if (a.is_array()) return ArrayContains(a, b);
  for (size_t i = 0; i < b.size(); ++i) {
    const std::optional<Jsonb> member = a.Find(b.key(i));
    if (!member || !ContainsNested(*member, b[i])) return false;
  }
  return true;
}

}  // namespace

std::string_view JsonKindName(JsonKind kind) {
  static constexpr std::string_view kNames[] = {"null",    "string", "number",
                                                "boolean", "array",  "object"};
  return kNames[static_cast<size_t>(kind)];
}

SqlStatus JsonTooDeep() {
  return SqlStatus("54001", "stack depth limit exceeded")
      .WithDetail("JSON values may be nested " + std::to_string(kJsonDepthMax) + " levels deep.");
}

SqlStatus JsonTooLarge() {
  return {"54000", "JSON value exceeds the maximum of " + std::to_string(kJsonBytesMax) + " bytes"};
}

Jsonb::Jsonb(ByteView bytes) : bytes_(bytes.empty() ? ByteView("\0", 1) : bytes) {
  const auto tag = static_cast<uint8_t>(bytes_[0]);
  const auto kind = static_cast<JsonKind>(tag & 0x0f);
  if (kind < JsonKind::kArray) kind_ = kind;
  if (kind != JsonKind::kArray && kind != JsonKind::kObject) return;
  width_ = tag >> 4;
  if (width_ == 0 || width_ > 4 || bytes_.size() < kContainerHeaderBytes + width_) return;
  const size_t count = ReadOffset(0);
  const size_t items = kind == JsonKind::kObject ? 2 * count : count;
  const uint16_t depth = GetU16(bytes_.data() + 1);
  if (kContainerHeaderBytes + (items + 1) * width_ > bytes_.size()) return;
  if (depth == 0 || depth > kJsonDepthMax) return;
  kind_ = kind;
  depth_ = depth;
  size_ = static_cast<uint32_t>(count);
}

size_t Jsonb::ReadOffset(size_t slot) const {
  uint32_t offset = 0;
  std::memcpy(&offset, bytes_.data() + kContainerHeaderBytes + slot * width_, width_);
  return offset;
}

ByteView Jsonb::Item(size_t i) const {
  const size_t items = is_object() ? 2 * size_t{size_} : size_;
  const ByteView data = bytes_.substr(kContainerHeaderBytes + (items + 1) * width_);
  const size_t begin = i == 0 ? 0 : ReadOffset(i), end = ReadOffset(i + 1);
  return begin <= end && end <= data.size() ? data.substr(begin, end - begin) : ByteView();
}

Jsonb Jsonb::operator[](size_t i) const {
  const Jsonb part(Item(is_object() ? 2 * i + 1 : i));
  return part.depth_ < depth_ ? part : Jsonb();
}

Numeric Jsonb::number() const {
  Numeric value;
  return Numeric::Decode(bytes_.substr(1), &value) ? value : Numeric();
}

std::optional<Jsonb> Jsonb::Find(std::string_view name) const {
  if (!is_object()) return std::nullopt;
  for (size_t low = 0, high = size_; low < high;) {
    const size_t middle = (low + high) / 2;
    const std::string_view candidate = key(middle);
    if (candidate == name) return (*this)[middle];
    if (MemberKeyLess(candidate, name)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return std::nullopt;
}

std::optional<Jsonb> Jsonb::At(int64_t index) const {
  if (index < 0) index += size_;
  if (!is_array() || index < 0 || index >= int64_t{size_}) return std::nullopt;
  return (*this)[static_cast<size_t>(index)];
}

void Jsonb::AppendText(std::string* out, bool pretty) const {
  AppendValueText(*this, pretty ? 0 : -1, out);
}

std::string Jsonb::ToText() const {
  std::string text;
  AppendText(&text);
  return text;
}

Bytes JsonbNull() {
  return Tagged(JsonKind::kNull);
}

Bytes JsonbBool(bool value) {
  return Tagged(JsonKind::kBool) + static_cast<char>(value);
}

Bytes JsonbString(std::string_view value) {
  Bytes out = Tagged(JsonKind::kString);
  out.append(value);
  return out;
}

Bytes JsonbNumber(const Numeric& value) {
  Bytes out = Tagged(JsonKind::kNumber);
  value.EncodeTo(&out);
  return out;
}

void JsonbBuilder::Append(ByteView element) {
  data_.append(element);
  ends_.push_back(data_.size());
}

void JsonbBuilder::Set(std::string_view key, ByteView value) {
  Append(key);
  Append(value);
}

void JsonbBuilder::AddAll(Jsonb other) {
  for (size_t i = 0; i < other.size(); ++i) {
    if (object_) Append(other.key(i));
    Append(other[i].bytes());
  }
}

ByteView JsonbBuilder::Item(size_t i) const {
  const size_t begin = i == 0 ? 0 : ends_[i - 1];
  return ByteView(data_).substr(begin, ends_[i] - begin);
}

std::vector<ByteView> JsonbBuilder::SortedMembers() const {
  std::vector<size_t> order(ends_.size() / 2);
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(),
                   [&](size_t a, size_t b) { return MemberKeyLess(Item(2 * a), Item(2 * b)); });
  std::vector<ByteView> items;
  for (size_t i = 0; i < order.size(); ++i) {
    if (i + 1 < order.size() && Item(2 * order[i]) == Item(2 * order[i + 1])) continue;
    items.push_back(Item(2 * order[i]));
    items.push_back(Item(2 * order[i] + 1));
  }
  return items;
}

SqlResult<Bytes> JsonbBuilder::Finish() const {
  std::vector<ByteView> items;
  if (object_) items = SortedMembers();
  for (size_t i = 0; !object_ && i < ends_.size(); ++i) items.push_back(Item(i));
  size_t total = 0;
  int depth = 1;
  for (size_t i = 0; i < items.size(); ++i) {
    total += items[i].size();
    if (!object_ || i % 2 == 1) depth = std::max(depth, Jsonb(items[i]).depth() + 1);
  }
  if (depth > kJsonDepthMax) return JsonTooDeep();
  if (total > kJsonBytesMax) return JsonTooLarge();
  // Each value takes at least a byte, so the count is no wider than the offsets.
  const size_t width = total <= UINT8_MAX ? 1 : total <= UINT16_MAX ? 2 : 4;
  Bytes out;
  out.reserve(kContainerHeaderBytes + (items.size() + 1) * width + total);
  const auto put = [&](size_t value) { out.append(reinterpret_cast<const char*>(&value), width); };
  const JsonKind kind = object_ ? JsonKind::kObject : JsonKind::kArray;
  PutU8(&out, static_cast<uint8_t>(width << 4 | static_cast<size_t>(kind)));
  PutU16(&out, static_cast<uint16_t>(depth));
  put(object_ ? items.size() / 2 : items.size());
  size_t end = 0;
  for (ByteView item : items) put(end += item.size());
  for (ByteView item : items) out.append(item);
  return out;
}

int CompareJsonb(Jsonb a, Jsonb b) {
  if (SortsFirst(a) || SortsFirst(b)) return int{SortsFirst(b)} - int{SortsFirst(a)};
  return CompareNested(a, b);
}

void AppendJsonbKey(Jsonb value, Bytes* out) {
  if (SortsFirst(value)) return PutU8(out, 0);
  AppendNestedKey(value, out);
}

bool JsonbContains(Jsonb a, Jsonb b) {
  // Only at the top level does an array contain a bare scalar.
  if (a.is_array() && b.is_scalar()) return HasElementContaining(a, b);
  return ContainsNested(a, b);
}

void AppendJsonString(std::string_view text, std::string* out) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  out->push_back('"');
  for (const char c : text) {
    if (static_cast<uint8_t>(c) >= ' ' && c != '"' && c != '\\') {
      out->push_back(c);
    } else if (const size_t at = kEscaped.find(c); at != std::string_view::npos) {
      out->append("\\").push_back(kLetters[at]);
    } else {
      out->append("\\u00").append(ToHex(ByteView(&c, 1)));
    }
  }
  out->push_back('"');
}

}  // namespace borealis::sql
