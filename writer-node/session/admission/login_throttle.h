// Slows down the guessing of passwords. docs/design/authentication.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string_view>

#include "common/connection_rules/address.h"
#include "common/env/clock.h"

namespace borealis::session {

// Counts wrong passwords by source (an IPv4 address, or an IPv6 /64) and role name. After a few,
// each further one closes that pair for a time in which no password of it is checked. Pure.
//
// The caller checks a password and reports the failure without blocking after Wait() has returned
// zero, so parallel connections get no more guesses than one.
class LoginThrottle {
 public:
  static constexpr int kFreeFailures = 5;
  static constexpr env::Duration kFirstDelay = std::chrono::milliseconds(50);
  static constexpr env::Duration kDelayMax = std::chrono::seconds(2);
  static constexpr env::Duration kForgetAfter = std::chrono::minutes(5);
  // Further names of a source share one count, so that new names neither evict nor escape.
  static constexpr size_t kNamesPerSourceMax = 16;
  // Beyond these, the source that has not failed for longest is forgotten.
  static constexpr size_t kSourcesMax = 10000;

  // Returns how long it is until a password may be checked. `peer` is "host:port".
  env::Duration Wait(std::string_view peer, std::string_view role, env::MonotonicTime now) const;
  void NoteFailure(std::string_view peer, std::string_view role, env::MonotonicTime now);
  size_t sources() const { return sources_.size(); }

 private:
  struct Failures {
    int count = 0;
    env::MonotonicTime last = {};
  };
  struct Source {
    connection_rules::IpAddress address;
    std::map<uint64_t, Failures> by_name = {};  // by the name's hash
    Failures others = {};
  };

  Source& Touch(const connection_rules::IpAddress& address);

  std::list<Source> sources_;  // the one that failed last is in front
  std::map<connection_rules::IpAddress, std::list<Source>::iterator> by_address_;
};

}  // namespace borealis::session
