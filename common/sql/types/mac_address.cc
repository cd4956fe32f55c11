// The types macaddr and macaddr8, held as their 6 or 8 bytes, with their operators and functions.
#include <algorithm>
#include <optional>

#include "common/base/bytes.h"
#include "common/sql/registry.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

constexpr std::string_view kEui64Filler = "\xff\xfe";  // widens 6 bytes to 8, after the third

// In a layout, x is a byte of two digits and y one of one or two.
std::optional<Bytes> MatchMacLayout(std::string_view text, std::string_view layout) {
  Bytes bytes;
  for (const char part : layout) {
    if (text.empty()) return std::nullopt;
    size_t length = 1;
    if (part == 'x' || part == 'y') {
      const int high = ascii::HexValue(text[0]),
                low = text.size() > 1 ? ascii::HexValue(text[1]) : -1;
      if (high < 0 || (low < 0 && part == 'x')) return std::nullopt;
      PutU8(&bytes, static_cast<uint8_t>(low < 0 ? high : high * 16 + low));
      if (low >= 0) length = 2;
    } else if (text[0] != part) {
      return std::nullopt;
    }
    text.remove_prefix(length);
  }
  return text.empty() ? std::optional(bytes) : std::nullopt;
}

std::optional<Bytes> ParseMacaddr(std::string_view text) {
  for (const char* layout :
       {"y:y:y:y:y:y", "y-y-y-y-y-y", "xxx:xxx", "xxx-xxx", "xx.xx.xx", "xx-xx-xx", "xxxxxy"}) {
    if (std::optional<Bytes> bytes = MatchMacLayout(text, layout)) return bytes;
  }
  return std::nullopt;
}

// Any byte may be followed by a separator, but all separators must be alike.
std::optional<Bytes> ParseMacaddr8(std::string_view text) {
  const size_t first = text.find_first_of(":-.");
  std::string layout;
  for (size_t at = 0; at < text.size() && layout.size() <= 16;) {
    layout += 'x';
    at += 2;
    if (first != std::string_view::npos && at < text.size() && text[at] == text[first])
      layout += text[at++];
  }
  std::optional<Bytes> bytes = MatchMacLayout(text, layout);
  if (bytes && bytes->size() == 6) bytes->insert(3, kEui64Filler);
  return bytes && bytes->size() == 8 ? bytes : std::nullopt;
}

SqlResult<Datum> MacInput(const Type& type, std::string_view text, const IoContext&) {
  const std::string_view trimmed = ascii::Trim(text);
  const std::optional<Bytes> bytes =
      type.oid == oid::kMacaddr ? ParseMacaddr(trimmed) : ParseMacaddr8(trimmed);
  if (bytes) return Datum::String(*bytes);
  return SqlStatus("22P02", "invalid input syntax for type " + TypeName(type) + ": \"" +
                                std::string(text) + "\"");
}

void MacOutput(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const std::string_view bytes = value.string_value();
  for (size_t i = 0; i < bytes.size(); ++i)
    out->append(i > 0 ? ":" : "").append(ToHex(bytes.substr(i, 1)));
}

SqlResult<Datum> MacReceive(const Type& type, std::string_view data, const IoContext&) {
  Bytes bytes(data);
  const size_t size = type.oid == oid::kMacaddr ? 6 : 8;
  if (size == 8 && bytes.size() == 6) bytes.insert(3, kEui64Filler);
  if (bytes.size() == size) return Datum::String(bytes);
  return SqlStatus("22P03", "incorrect binary data format for type " + TypeName(type));
}

template <char kOp>
SqlStatus MacBitwise(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  Bytes bytes(a[0].string_value());
  for (size_t i = 0; i < bytes.size(); ++i) {
    const char other = a[n - 1].string_value()[i];
    bytes[i] = static_cast<char>(kOp == '~'   ? ~other
                                 : kOp == '&' ? bytes[i] & other
                                              : bytes[i] | other);
  }
  *out = Datum::String(bytes);
  return {};
}

SqlStatus NarrowMacaddr8(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  Bytes bytes(a[0].string_value());
  if (bytes.compare(3, 2, kEui64Filler) != 0) {
    return SqlStatus("22003", "macaddr8 data out of range to convert to macaddr")
        .WithHint(
            "Only addresses that have FF and FE as values in the 4th and 5th bytes from the left, "
            "for example xx:xx:xx:ff:fe:xx:xx:xx, are eligible to be converted from macaddr8 to "
            "macaddr.");
  }
  *out = Datum::String(bytes.erase(3, 2));
  return {};
}

}  // namespace

void RegisterMacAddressTypes(TypeBuilder* builder) {
  for (TypeInfo* info : {&builder->Add(oid::kMacaddr, oid::kMacaddrArray, "macaddr"),
                         &builder->Add(oid::kMacaddr8, oid::kMacaddr8Array, "macaddr8")}) {
    info->length = info->oid == oid::kMacaddr ? 6 : 8;
    info->input = MacInput;
    info->output = MacOutput;
    info->receive = MacReceive;
    info->send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
      out->append(value.string_value());
      return SqlStatus();
    };
    info->compare = CompareByKind;
  }
}

void RegisterMacAddressFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid t : {kMacaddr, kMacaddr8}) {
    b->Op("~", b->Intern(FormatType(t) + "_not"), {t}, t, MacBitwise<'~'>);
    b->Op("&", b->Intern(FormatType(t) + "_and"), {t, t}, t, MacBitwise<'&'>);
    b->Op("|", b->Intern(FormatType(t) + "_or"), {t, t}, t, MacBitwise<'|'>);
    b->Add(
        "trunc", {t}, t, SQL_BODY {
          Bytes bytes(a[0].string_value().substr(0, 3));
          bytes.resize(a[0].string_value().size());
          *out = Datum::String(bytes);
          return {};
        });
  }
  b->Add(
      "macaddr8_set7bit", {kMacaddr8}, kMacaddr8, SQL_BODY {
        Bytes bytes(a[0].string_value());
        bytes[0] |= 2;
        *out = Datum::String(bytes);
        return {};
      });
  b->AddCast(kMacaddr8, kMacaddr, CastContext::kImplicit, NarrowMacaddr8);
  b->AddCast(
      kMacaddr, kMacaddr8, CastContext::kImplicit, SQL_BODY {
        *out = Datum::String(Bytes(a[0].string_value()).insert(3, kEui64Filler));
        return {};
      });
}

}  // namespace borealis::sql
