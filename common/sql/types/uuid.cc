// The type uuid, held as its 16 bytes.
#include <charconv>

#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

constexpr size_t kUuidBytes = 16;

// Accepts 32 hexadecimal digits, optionally in braces, with a hyphen after any group of four.
SqlResult<Datum> UuidInput(const Type&, std::string_view text, const IoContext&) {
  std::string_view rest = text;
  if (rest.starts_with('{') && rest.ends_with('}')) rest = rest.substr(1, rest.size() - 2);
  Bytes bytes;
  while (bytes.size() < kUuidBytes && rest.size() >= 2) {
    uint8_t byte = 0;
    if (std::from_chars(rest.data(), rest.data() + 2, byte, 16).ptr != rest.data() + 2) break;
    PutU8(&bytes, byte);
    const bool may_split = bytes.size() % 2 == 0 && bytes.size() < kUuidBytes;
    rest.remove_prefix(may_split && rest.substr(2).starts_with('-') ? 3 : 2);
  }
  if (bytes.size() == kUuidBytes && rest.empty()) return Datum::String(bytes);
  return SqlStatus("22P02", "invalid input syntax for type uuid: \"" + std::string(text) + "\"");
}

void UuidOutput(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const std::string hex = ToHex(value.string_value());
  for (size_t i = 0; i < hex.size(); ++i) {
    if (i == 8 || i == 12 || i == 16 || i == 20) out->push_back('-');
    out->push_back(hex[i]);
  }
}

// Makes a version 4 UUID (RFC 4122, section 4.4).
SqlStatus GenRandomUuid(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  Bytes bytes;
  PutU64BE(&bytes, (session->UnseededRandomBits() & ~uint64_t{0xf000}) | 0x4000);
  PutU64BE(&bytes, session->UnseededRandomBits() >> 2 | uint64_t{1} << 63);
  *out = Datum::String(bytes);
  return {};
}

}  // namespace

void RegisterUuidType(TypeBuilder* builder) {
  TypeInfo& info = builder->Add(oid::kUuid, oid::kUuidArray, "uuid");
  info.length = kUuidBytes;
  info.align = 'c';
  info.input = UuidInput;
  info.output = UuidOutput;
  info.receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    if (bytes.size() == kUuidBytes) return Datum::String(bytes);
    return SqlStatus("22P03", "incorrect binary data format for type uuid");
  };
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    out->append(value.string_value());
    return SqlStatus();
  };
  info.compare = CompareByKind;
}

void RegisterUuidFunctions(RegistryBuilder* builder) {
  builder->Volatile("gen_random_uuid", {}, oid::kUuid, GenRandomUuid);
  // In PostgreSQL this name belongs to the extension uuid-ossp. ORMs use it in column defaults.
  builder->Volatile("uuid_generate_v4", {}, oid::kUuid, GenRandomUuid);
}

}  // namespace borealis::sql
