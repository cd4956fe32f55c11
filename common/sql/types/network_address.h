// A value of inet or cidr. It is held in a form whose bytes sort as the values do: the IP version,
// the network part padded with zeros, the prefix length, and the whole address.
#pragma once

#include <string>

#include "common/base/bytes.h"
#include "common/sql/datum.h"

namespace borealis::sql {

struct NetworkAddress {
  static NetworkAddress Of(const Datum& value);
  Datum ToDatum() const;

  int version() const { return address.size() == 4 ? 4 : 6; }
  int bits() const { return static_cast<int>(address.size()) * 8; }
  // Returns the address with all bits from position `length` on cleared, or set.
  Bytes Masked(int length, bool set = false) const;
  NetworkAddress Network() const { return {Masked(prefix), prefix}; }
  std::string HostText() const;
  std::string TextWithPrefix() const { return HostText() + "/" + std::to_string(prefix); }

  Bytes address;  // 4 or 16 bytes
  int prefix = 0;
};

}  // namespace borealis::sql
