// The types tid and pg_lsn, which columns of pg_catalog have. Both are held as their binary format.
#include <charconv>
#include <cstdio>

#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

// Reads two numbers around `separator` into 4 bytes and `low_bytes` bytes.
bool ReadNumberPair(std::string_view text, char separator, int base, int low_bytes, Bytes* out) {
  const char* const end = text.data() + text.size();
  uint32_t high = 0, low = 0;
  const auto first = std::from_chars(text.data(), end, high, base);
  if (first.ec != std::errc() || first.ptr == end || *first.ptr != separator) return false;
  const auto second = std::from_chars(first.ptr + 1, end, low, base);
  if (second.ec != std::errc() || second.ptr != end) return false;
  AppendBigEndian(high, 4, out);
  AppendBigEndian(low, low_bytes, out);
  return low_bytes == 4 || low <= UINT16_MAX;
}

SqlResult<Datum> ReadLocation(const Type& type, std::string_view text, const IoContext&) {
  Bytes bytes;
  // PostgreSQL ignores what stands around the parentheses of a tid.
  const size_t open = text.find('('), close = text.find(')');
  const bool valid =
      type.oid == oid::kPgLsn
          ? ReadNumberPair(text, '/', 16, 4, &bytes)
          : open < close && close != std::string_view::npos &&
                ReadNumberPair(text.substr(open + 1, close - open - 1), ',', 10, 2, &bytes);
  if (!valid) return InvalidInput(TypeName(type), text);
  return Datum::String(bytes);
}

void WriteLocation(const Type& type, const Datum& value, std::string* out, const IoContext&) {
  const std::string_view bytes = value.string_value();
  const auto high = static_cast<unsigned>(ReadBigEndian(bytes.substr(0, 4), false));
  const auto low = static_cast<unsigned>(ReadBigEndian(bytes.substr(bytes.empty() ? 0 : 4), false));
  char buffer[32];
  std::snprintf(buffer, sizeof(buffer), type.oid == oid::kPgLsn ? "%X/%X" : "(%u,%u)", high, low);
  *out += buffer;
}

void DefineAsLocation(TypeInfo* info, int16_t length, char align) {
  info->length = length;
  info->align = align;
  info->input = ReadLocation;
  info->output = WriteLocation;
  info->compare = CompareByKind;
  info->receive = [](const Type& type, ByteView bytes, const IoContext&) -> SqlResult<Datum> {
    const auto expected = static_cast<size_t>(FindType(type)->length);
    if (bytes.size() != expected) return WrongBinaryLength(bytes.size(), expected);
    return Datum::String(bytes);
  };
  info->send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
    return SqlStatus();
  };
}

}  // namespace

void RegisterCoreLocationTypes(TypeBuilder* b) {
  DefineAsLocation(&b->Add(oid::kTid, 1010, "tid"), 6, 's');
  DefineAsLocation(&b->Add(oid::kPgLsn, 3221, "pg_lsn"), 8, 'd');
}

}  // namespace borealis::sql
