#include "common/connection_rules/address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <string>

namespace borealis::connection_rules {
namespace {

constexpr std::array<uint8_t, 12> kMappedPrefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

IpAddress IpAddress::Masked(int prefix) const {
  IpAddress masked = *this;
  for (uint8_t& byte : masked.bytes) {
    byte &= static_cast<uint8_t>(0xff00 >> std::clamp(prefix, 0, 8));
    prefix -= 8;
  }
  return masked;
}

std::optional<IpAddress> ParseIpAddress(std::string_view text) {
  IpAddress address;
  address.is_v6 = text.find(':') != std::string_view::npos;
  const int family = address.is_v6 ? AF_INET6 : AF_INET;
  if (inet_pton(family, std::string(text).c_str(), address.bytes.data()) != 1) return std::nullopt;
  return address;
}

bool IsMappedIpv4(const IpAddress& address) {
  return address.is_v6 &&
         std::equal(kMappedPrefix.begin(), kMappedPrefix.end(), address.bytes.begin());
}

std::optional<IpAddress> HostOfPeer(std::string_view peer) {
  std::string_view host = peer.substr(0, peer.rfind(':'));
  if (host.starts_with('[')) host = host.substr(1, host.find_first_of("%]") - 1);
  std::optional<IpAddress> address = ParseIpAddress(host);
  if (!address || !IsMappedIpv4(*address)) return address;
  IpAddress v4;
  std::copy(address->bytes.begin() + kMappedPrefix.size(), address->bytes.end(), v4.bytes.begin());
  return v4;
}

}  // namespace borealis::connection_rules
