// Adds up what the connections of each role and of each database use on this writer.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "common/env/clock.h"
#include "writer-node/catalog/descriptors.h"

namespace borealis::session {

// Shared by the connections that count toward it, and by their temporary files.
struct Usage {
  std::atomic<int64_t> memory_bytes = 0;
  std::atomic<int64_t> file_bytes = 0;
  // Until then the time on side threads has been given out. Only a role's is used.
  std::atomic<env::Duration::rep> side_time_booked_until = 0;
  std::atomic<int64_t> statements = 0;
  // Guarded by the loop lock.
  size_t side_threads = 0;
};

// Requires the loop lock.
class Tenants {
 public:
  std::shared_ptr<Usage> OfRole(catalog::Oid role) { return Find(&roles_, role); }
  std::shared_ptr<Usage> OfDatabase(catalog::Oid database) { return Find(&databases_, database); }
  // Returns the sum over all connections.
  Usage& total() { return total_; }

 private:
  using UsageByOid = std::map<catalog::Oid, std::weak_ptr<Usage>>;

  static std::shared_ptr<Usage> Find(UsageByOid* all, catalog::Oid oid) {
    if (std::shared_ptr<Usage> known = (*all)[oid].lock()) return known;
    std::erase_if(*all, [](const auto& entry) { return entry.second.expired(); });
    auto usage = std::make_shared<Usage>();
    (*all)[oid] = usage;
    return usage;
  }

  UsageByOid roles_;
  UsageByOid databases_;
  Usage total_;
};

}  // namespace borealis::session
