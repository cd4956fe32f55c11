// IP addresses of clients, and ranges of them.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

namespace borealis::connection_rules {

struct IpAddress {
  // Returns 32 or 128.
  int bits() const { return is_v6 ? 128 : 32; }
  // Returns the address with all but its first `prefix` bits cleared.
  IpAddress Masked(int prefix) const;
  friend bool operator==(const IpAddress&, const IpAddress&) = default;
  friend bool operator<(const IpAddress& a, const IpAddress& b) {
    return a.is_v6 != b.is_v6 ? b.is_v6 : std::memcmp(&a.bytes, &b.bytes, a.bytes.size()) < 0;
  }

  bool is_v6 = false;
  std::array<uint8_t, 16> bytes = {};  // an IPv4 address uses the first four
};

// Reads "10.0.0.7" or "fd00::7".
std::optional<IpAddress> ParseIpAddress(std::string_view text);
// Reads the host of "10.0.0.7:5432" or "[fd00::7]:5432". An IPv4 client of an IPv6 socket is
// returned as IPv4.
std::optional<IpAddress> HostOfPeer(std::string_view peer);
// Returns whether it has the form ::ffff:a.b.c.d.
bool IsMappedIpv4(const IpAddress& address);

struct IpRange {
  bool Contains(const IpAddress& address) const {
    return address.Masked(prefix) == base.Masked(prefix);
  }

  IpAddress base;
  int prefix = 0;
};

}  // namespace borealis::connection_rules
