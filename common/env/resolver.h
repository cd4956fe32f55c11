// Resolves host names for a loop, so that a slow name delays nothing but itself.
//
// getaddrinfo(3) blocks and cannot be cancelled. Asio runs all lookups of a loop on one thread and
// joins it at shutdown; here each lookup has a detached thread of its own.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/env/loop.h"

namespace borealis::env {

// Loop thread only. The loop outlives it.
class Resolver {
 public:
  using Addresses = Result<std::vector<std::string>>;  // Numeric, without brackets.
  using Lookup = std::function<Addresses(const std::string& host)>;

  // A request shares the running lookups of its name, and takes the first result. It starts
  // another only if the newest is older than this, as that one may wait for a lost packet.
  static constexpr Duration kLookupAgainAfter = std::chrono::seconds(1);
  static constexpr size_t kLookupsPerNameMax = 8;

  // Blocks in getaddrinfo. Returns kUnavailable with the system's message on failure.
  static Addresses SystemLookup(const std::string& host);

  // `lookup` runs on other threads, and may outlive the resolver.
  explicit Resolver(Loop& loop, Lookup lookup = SystemLookup);
  // Drops the pending requests, without waiting for their lookups.
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // Runs `done` on the loop, never inside the call.
  void Resolve(const std::string& host, UniqueFunction<void(const Addresses&)> done);

 private:
  struct Names;
  struct Mailbox;

  Loop& loop_;
  const Lookup lookup_;
  const std::shared_ptr<Names> names_;      // Posted results hold it weakly.
  const std::shared_ptr<Mailbox> mailbox_;  // Shared with the lookups' threads.
};

}  // namespace borealis::env
