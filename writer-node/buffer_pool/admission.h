// Decides what may displace pages once the pool is full (docs/design/buffer-pool.md, "Admission").
// While there is room, everything is admitted without asking here.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <utility>

#include "common/base/bytes.h"

namespace borealis::buffer_pool {

// Loading a page costs about as much as eight point misses, so loads are paid for with credit. A
// miss earns very little. A hit on a page that was just loaded earns an eighth of a load: where
// loads pay off they finance the next ones, and where reads are spread evenly they stay rare.
class LoadCredit {
 public:
  // So many hits of a new page earn credit, within so many reads for each page of the pool.
  static constexpr uint8_t kTrialHits = 16;
  static constexpr uint64_t kTrialReadsPerPage = 2;

  void OnMiss() { Earn(1); }
  void OnTrialHit() { Earn(kLoadCost / 8); }
  size_t loads_affordable() const { return credit_ / kLoadCost; }
  // Pays for one load; returns false if it cannot.
  bool Spend() {
    if (credit_ < kLoadCost) return false;
    credit_ -= kLoadCost;
    return true;
  }

 private:
  static constexpr size_t kLoadCost = 256;
  static constexpr size_t kCreditMax = 32 * kLoadCost;
  void Earn(size_t credit) { credit_ = std::min(credit_ + credit, kCreditMax); }

  size_t credit_ = 0;
};

// Recognises a scan that repeats an earlier one soon enough that the pool could have served it. It
// remembers where pieces of scans began that were read from members, and how many bytes all such
// pieces had until then: the difference at the next visit is the reuse distance.
class ScanHistory {
 public:
  // Records a piece that began at `from` and goes on at `next`. Returns whether it began there
  // before, at most `distance_max` bytes ago.
  bool Repeats(ByteView from, ByteView next, uint64_t bytes, uint64_t distance_max) {
    const Visit here{std::hash<ByteView>()(from), scanned_bytes_};
    const Visit before = std::exchange(visits_[here.hash % kVisits], here);
    const bool repeats = before.hash == here.hash && here.at - before.at <= distance_max;
    scanned_bytes_ += bytes;
    // Inserts shift the pieces of a scan, so the next one inherits this one's distance.
    const size_t next_hash = std::hash<ByteView>()(next);
    if (Visit& slot = visits_[next_hash % kVisits]; repeats && slot.hash != next_hash) {
      slot = {next_hash, before.at};
    }
    return repeats;
  }

 private:
  static constexpr size_t kVisits = 8192;
  struct Visit {
    size_t hash = 0;
    uint64_t at = 0;
  };
  std::array<Visit, kVisits> visits_{};
  uint64_t scanned_bytes_ = 0;
};

}  // namespace borealis::buffer_pool
