// The types inet and cidr.
#include "common/sql/types/network_address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "common/sql/registry.h"

namespace borealis::sql {
namespace {

// The address families of PostgreSQL's binary format.
constexpr char kWireIpv4 = 2, kWireIpv6 = 3;

std::optional<int> ParseSmallDecimal(std::string_view text, unsigned max) {
  unsigned value = 0;
  const char* end = text.data() + text.size();
  const std::from_chars_result read = std::from_chars(text.data(), end, value);
  if (read.ec != std::errc() || read.ptr != end || value > max) return std::nullopt;
  return static_cast<int>(value);
}

// Reads one to four decimal octets or, for cidr, "0x" and hexadecimal digits.
std::optional<Bytes> ParseOctets(std::string_view text, bool cidr) {
  Bytes octets;
  if (cidr && text.size() > 2 && (text.starts_with("0x") || text.starts_with("0X"))) {
    const std::string digits = std::string(text.substr(2)) + "0";
    for (const char* at = digits.data(); at + 1 < digits.data() + digits.size(); at += 2) {
      uint8_t octet = 0;
      if (std::from_chars(at, at + 2, octet, 16).ptr != at + 2) return std::nullopt;
      PutU8(&octets, octet);
    }
  } else {
    for (size_t begin = 0; begin <= text.size() && octets.size() <= 4;) {
      const size_t end = std::min(text.find('.', begin), text.size());
      const std::optional<int> octet = ParseSmallDecimal(text.substr(begin, end - begin), 255);
      if (!octet) return std::nullopt;
      PutU8(&octets, static_cast<uint8_t>(*octet));
      begin = end + 1;
    }
  }
  return octets.size() <= 4 ? std::optional(octets) : std::nullopt;
}

// Returns the prefix of the address class, widened to cover all octets that were written.
int ClassfulPrefix(const Bytes& octets) {
  const auto first = static_cast<uint8_t>(octets[0]);
  if (first == 224 && octets.size() == 1) return 4;
  const int of_class = first >= 240   ? 32
                       : first >= 224 ? 8
                       : first >= 192 ? 24
                       : first >= 128 ? 16
                                      : 8;
  return std::max(of_class, static_cast<int>(octets.size()) * 8);
}

std::optional<NetworkAddress> ParseNetworkAddress(std::string_view text, bool cidr) {
  const size_t slash = text.find('/');
  const std::string host(text.substr(0, slash));
  const bool v6 = host.find(':') != std::string::npos;
  std::optional<int> prefix;
  if (slash != std::string_view::npos) {
    prefix = ParseSmallDecimal(text.substr(slash + 1), v6 ? 128 : 32);
    if (!prefix) return std::nullopt;
  }
  if (v6) {
    Bytes address(16, '\0');
    if (inet_pton(AF_INET6, host.c_str(), address.data()) != 1) return std::nullopt;
    return NetworkAddress{address, prefix.value_or(128)};
  }
  std::optional<Bytes> octets = ParseOctets(host, cidr);
  if (!octets) return std::nullopt;
  if (!prefix) prefix = cidr ? ClassfulPrefix(*octets) : 32;
  if (!cidr && *prefix / 8 > std::ssize(*octets)) return std::nullopt;
  octets->resize(4);
  return NetworkAddress{*octets, *prefix};
}

SqlResult<Datum> NetworkInput(const Type& type, std::string_view text, const IoContext&) {
  const bool cidr = type.oid == oid::kCidr;
  const std::optional<NetworkAddress> value = ParseNetworkAddress(text, cidr);
  if (!value) {
    return SqlStatus("22P02", "invalid input syntax for type " + TypeName(type) + ": \"" +
                                  std::string(text) + "\"");
  }
  if (cidr && value->Masked(value->prefix) != value->address) {
    return SqlStatus("22P02", "invalid cidr value: \"" + std::string(text) + "\"")
        .WithDetail("Value has bits set to right of mask.");
  }
  return value->ToDatum();
}

void NetworkOutput(const Type& type, const Datum& datum, std::string* out, const IoContext&) {
  const NetworkAddress value = NetworkAddress::Of(datum);
  const bool bare = type.oid != oid::kCidr && value.prefix == value.bits();
  out->append(bare ? value.HostText() : value.TextWithPrefix());
}

SqlResult<Datum> NetworkReceive(const Type& type, std::string_view bytes, const IoContext&) {
  const auto invalid = [&](const char* what) {
    return SqlStatus(
        "22P03", std::string("invalid ") + what + " in external \"" + TypeName(type) + "\" value");
  };
  if (bytes.size() < 4) return invalid("length");
  if (bytes[0] != kWireIpv4 && bytes[0] != kWireIpv6) return invalid("address family");
  const size_t size = bytes[0] == kWireIpv4 ? 4 : 16;
  if (static_cast<uint8_t>(bytes[3]) != size || bytes.size() != 4 + size) return invalid("length");
  const NetworkAddress value{Bytes(bytes.substr(4)), static_cast<uint8_t>(bytes[1])};
  if (value.prefix > value.bits()) return invalid("bits");
  if (type.oid == oid::kCidr && value.Masked(value.prefix) != value.address) {
    return SqlStatus("22P03", "invalid external \"cidr\" value")
        .WithDetail("Value has bits set to right of mask.");
  }
  return value.ToDatum();
}

SqlStatus NetworkSend(const Type& type, const Datum& datum, std::string* out, const IoContext&) {
  const NetworkAddress value = NetworkAddress::Of(datum);
  out->push_back(value.version() == 4 ? kWireIpv4 : kWireIpv6);
  PutU8(out, static_cast<uint8_t>(value.prefix));
  PutU8(out, type.oid == oid::kCidr ? 1 : 0);
  PutU8(out, static_cast<uint8_t>(value.address.size()));
  out->append(value.address);
  return {};
}

}  // namespace

NetworkAddress NetworkAddress::Of(const Datum& value) {
  ByteReader in(value.string_value());
  const size_t size = in.U8() == 4 ? 4 : 16;
  in.Take(size);
  NetworkAddress result;
  result.prefix = in.U8();
  result.address = in.Take(size);
  result.address.resize(size);
  return result;
}

Datum NetworkAddress::ToDatum() const {
  return Datum::String(static_cast<char>(version()) + Masked(prefix) + static_cast<char>(prefix) +
                       address);
}

Bytes NetworkAddress::Masked(int length, bool set) const {
  Bytes masked = address;
  for (char& byte : masked) {
    const int host_bits = 0xff >> std::clamp(length, 0, 8);
    byte = static_cast<char>(set ? byte | host_bits : byte & ~host_bits);
    length -= 8;
  }
  return masked;
}

std::string NetworkAddress::HostText() const {
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(version() == 4 ? AF_INET : AF_INET6, address.data(), text, sizeof(text));
  return text;
}

void RegisterNetworkTypes(TypeBuilder* builder) {
  for (TypeInfo* info : {&builder->Add(oid::kInet, oid::kInetArray, "inet"),
                         &builder->Add(oid::kCidr, oid::kCidrArray, "cidr")}) {
    info->category = TypeCategory::kNetwork;
    info->preferred = info->oid == oid::kInet;
    info->input = NetworkInput;
    info->output = NetworkOutput;
    info->receive = NetworkReceive;
    info->send = NetworkSend;
    info->compare = CompareByKind;
    info->operator_prefix = "network_";
  }
}

}  // namespace borealis::sql
