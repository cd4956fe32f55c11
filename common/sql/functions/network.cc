// Operators, functions and casts of inet and cidr.
#include <algorithm>
#include <charconv>

#include "common/sql/io.h"
#include "common/sql/registry.h"
#include "common/sql/types/network_address.h"

namespace borealis::sql {
namespace {

using AddressNumber = unsigned __int128;

AddressNumber NumberOf(const NetworkAddress& value) {
  AddressNumber number = 0;
  for (const char byte : value.address) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

// Returns `value` with the low bits of `number` as its address.
NetworkAddress WithNumber(NetworkAddress value, AddressNumber number) {
  for (size_t i = value.address.size(); i-- > 0; number >>= 8) {
    value.address[i] = static_cast<char>(number);
  }
  return value;
}

// Returns whether the networks have the same first `length` bits.
bool SharePrefix(const NetworkAddress& a, const NetworkAddress& b, int length) {
  return a.Masked(length) == b.Masked(length);
}

template <size_t kOuter, bool kOrEqual>
SqlStatus NetworkContains(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const NetworkAddress outer = NetworkAddress::Of(a[kOuter]),
                       inner = NetworkAddress::Of(a[1 - kOuter]);
  *out = Datum::Bool(outer.prefix < inner.prefix + int{kOrEqual} &&
                     SharePrefix(outer, inner, outer.prefix));
  return {};
}

template <char kOp>
SqlStatus NetworkBitwise(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  NetworkAddress x = NetworkAddress::Of(a[0]);
  const NetworkAddress y = NetworkAddress::Of(a[1]);
  if (x.version() != y.version()) {
    return {"22023", std::string("cannot ") + (kOp == '&' ? "AND" : "OR") +
                         " inet values of different sizes"};
  }
  x.prefix = std::max(x.prefix, y.prefix);
  *out =
      WithNumber(x, kOp == '&' ? NumberOf(x) & NumberOf(y) : NumberOf(x) | NumberOf(y)).ToDatum();
  return {};
}

SqlStatus AddToAddress(const Datum& datum, __int128 offset, Datum* out) {
  const NetworkAddress value = NetworkAddress::Of(datum);
  AddressNumber sum = 0;
  if (__builtin_add_overflow(NumberOf(value), static_cast<AddressNumber>(offset), &sum) !=
          (offset < 0) ||
      (value.version() == 4 && sum > UINT32_MAX)) {
    return {"22003", "result is out of range"};
  }
  *out = WithNumber(value, sum).ToDatum();
  return {};
}

SqlStatus AddressDistance(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const NetworkAddress x = NetworkAddress::Of(a[0]), y = NetworkAddress::Of(a[1]);
  if (x.version() != y.version())
    return {"22023", "cannot subtract inet values of different sizes"};
  const auto distance = static_cast<__int128>(NumberOf(x) - NumberOf(y));
  if (distance != static_cast<int64_t>(distance)) return {"22003", "result is out of range"};
  *out = Datum::Int(static_cast<int64_t>(distance));
  return {};
}

SqlStatus SetMaskLength(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  NetworkAddress value = NetworkAddress::Of(a[0]);
  const int64_t length = a[1].int_value() == -1 ? value.bits() : a[1].int_value();
  if (length < 0 || length > value.bits())
    return {"22023", "invalid mask length: " + std::to_string(length)};
  value.prefix = static_cast<int>(length);
  *out = (call.function.result == oid::kCidr ? value.Network() : value).ToDatum();
  return {};
}

SqlStatus MergeNetworks(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  NetworkAddress x = NetworkAddress::Of(a[0]);
  const NetworkAddress y = NetworkAddress::Of(a[1]);
  if (x.version() != y.version())
    return {"22023", "cannot merge addresses from different families"};
  x.prefix = std::min(x.prefix, y.prefix);
  while (!SharePrefix(x, y, x.prefix)) --x.prefix;
  *out = x.Network().ToDatum();
  return {};
}

// Writes the groups that the prefix reaches, with the longest run of zeros as "::".
std::string AbbreviatedIpv6(const NetworkAddress& value) {
  if (value.prefix == 0 || value.prefix > 112) return value.HostText();
  const size_t count = std::max<size_t>(2, static_cast<size_t>(value.prefix + 15) / 16);
  const auto group = [&](size_t i) {
    return static_cast<uint16_t>(NumberOf(value) >> (112 - 16 * i));
  };
  size_t run_start = count, run_length = 0;
  for (size_t i = 0, length = 0; i < count; ++i) {
    length = group(i) == 0 ? length + 1 : 0;
    if (length <= run_length) continue;
    run_length = length;
    run_start = i + 1 - length;
  }
  std::string text;
  for (size_t i = 0; i < count; ++i) {
    if (i == run_start) text += "::";
    if (i >= run_start && i < run_start + run_length) continue;
    if (!text.empty() && text.back() != ':') text += ':';
    char digits[4];
    text.append(digits, std::to_chars(digits, digits + 4, group(i), 16).ptr);
  }
  return text;
}

Datum AbbreviatedCidr(const NetworkAddress& value) {
  std::string text = value.version() == 6 ? AbbreviatedIpv6(value) : value.HostText();
  for (int bits = 24; value.version() == 4 && bits >= std::max(value.prefix, 8); bits -= 8) {
    text.erase(text.rfind('.'));
  }
  return Datum::String(text + "/" + std::to_string(value.prefix));
}

Datum AbbreviatedInet(const NetworkAddress& v) {
  return Datum::String(v.prefix == v.bits() ? v.HostText() : v.TextWithPrefix());
}
Datum AddressText(const NetworkAddress& v) {
  return Datum::String(v.TextWithPrefix());
}
Datum AddressHost(const NetworkAddress& v) {
  return Datum::String(v.HostText());
}
Datum AddressFamily(const NetworkAddress& v) {
  return Datum::Int(v.version());
}
Datum AddressMaskLength(const NetworkAddress& v) {
  return Datum::Int(v.prefix);
}
Datum AddressNetwork(const NetworkAddress& v) {
  return v.Network().ToDatum();
}
Datum AddressInverted(const NetworkAddress& v) {
  return WithNumber(v, ~NumberOf(v)).ToDatum();
}
Datum AddressBroadcast(const NetworkAddress& v) {
  return NetworkAddress{v.Masked(v.prefix, true), v.prefix}.ToDatum();
}
Datum AddressNetmask(const NetworkAddress& v) {
  return NetworkAddress{WithNumber(v, ~AddressNumber{0}).Masked(v.prefix), v.bits()}.ToDatum();
}
Datum AddressHostmask(const NetworkAddress& v) {
  return NetworkAddress{WithNumber(v, 0).Masked(v.prefix, true), v.bits()}.ToDatum();
}

template <Datum (*kFunction)(const NetworkAddress&)>
SqlStatus OfAddress(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = kFunction(NetworkAddress::Of(a[0]));
  return {};
}

void AddNetworkOperators(RegistryBuilder* b) {
  using namespace oid;
  const std::vector<TypeOid> two{kInet, kInet};
  b->Op("<<", "network_sub", two, kBool, NetworkContains<1, false>);
  b->Op("<<=", "network_subeq", two, kBool, NetworkContains<1, true>);
  b->Op(">>", "network_sup", two, kBool, NetworkContains<0, false>);
  b->Op(">>=", "network_supeq", two, kBool, NetworkContains<0, true>);
  b->Op(
      "&&", "network_overlap", two, kBool, SQL_BODY {
        const NetworkAddress x = NetworkAddress::Of(a[0]), y = NetworkAddress::Of(a[1]);
        *out = Datum::Bool(SharePrefix(x, y, std::min(x.prefix, y.prefix)));
        return {};
      });
  b->Op("~", "inetnot", {kInet}, kInet, OfAddress<AddressInverted>);
  b->Op("&", "inetand", two, kInet, NetworkBitwise<'&'>);
  b->Op("|", "inetor", two, kInet, NetworkBitwise<'|'>);
  b->Op("-", "inetmi", two, kInt8, AddressDistance);
  b->Op(
      "+", "inetpl", {kInet, kInt8}, kInet,
      SQL_BODY { return AddToAddress(a[0], a[1].int_value(), out); });
  b->Op(
      "+", "int8pl_inet", {kInt8, kInet}, kInet,
      SQL_BODY { return AddToAddress(a[1], a[0].int_value(), out); });
  b->Op(
      "-", "inetmi_int8", {kInet, kInt8}, kInet,
      SQL_BODY { return AddToAddress(a[0], -static_cast<__int128>(a[1].int_value()), out); });
}

}  // namespace

void RegisterNetworkFunctions(RegistryBuilder* b) {
  using namespace oid;
  AddNetworkOperators(b);
  b->Add("abbrev", {kInet}, kText, OfAddress<AbbreviatedInet>);
  b->Add("abbrev", {kCidr}, kText, OfAddress<AbbreviatedCidr>);
  b->Add("broadcast", {kInet}, kInet, OfAddress<AddressBroadcast>);
  b->Add("family", {kInet}, kInt4, OfAddress<AddressFamily>);
  b->Add("host", {kInet}, kText, OfAddress<AddressHost>);
  b->Add("hostmask", {kInet}, kInet, OfAddress<AddressHostmask>);
  b->Add("masklen", {kInet}, kInt4, OfAddress<AddressMaskLength>);
  b->Add("netmask", {kInet}, kInet, OfAddress<AddressNetmask>);
  b->Add("network", {kInet}, kCidr, OfAddress<AddressNetwork>);
  b->Add("set_masklen", {kInet, kInt4}, kInet, SetMaskLength);
  b->Add("set_masklen", {kCidr, kInt4}, kCidr, SetMaskLength);
  b->Add("inet_merge", {kInet, kInet}, kCidr, MergeNetworks);
  b->Add(
      "inet_same_family", {kInet, kInet}, kBool, SQL_BODY {
        *out =
            Datum::Bool(NetworkAddress::Of(a[0]).version() == NetworkAddress::Of(a[1]).version());
        return {};
      });
  b->AddRelabel(kCidr, kInet, CastContext::kImplicit);
  b->AddCast(kInet, kCidr, CastContext::kAssignment, OfAddress<AddressNetwork>);
  for (const TypeOid string : {kText, kVarchar, kBpchar}) {
    b->AddCast(kInet, string, CastContext::kAssignment, OfAddress<AddressText>);
  }
}

}  // namespace borealis::sql
