// Counts the waits for the rows that a writer's transactions wait for most. Loop thread only.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "common/base/bytes.h"
#include "common/env/clock.h"

namespace borealis::txn {

class HotRows {
 public:
  struct Waits {
    uint64_t count = 0;
    env::Duration time{};
  };

  void Add(const Bytes& key, Waits waits) {
    constexpr size_t kRowsMax = 512;
    if (rows_.size() == kRowsMax) Keep(kRowsMax / 2);
    Waits& sum = rows_[key];
    sum.count += waits.count;
    sum.time += waits.time;
  }

  // Forgets all but at most `count` rows with the longest waits.
  void Keep(size_t count) {
    if (rows_.size() <= count) return;
    std::vector<env::Duration> times;
    times.reserve(rows_.size());
    for (const auto& [key, waits] : rows_) times.push_back(waits.time);
    std::ranges::sort(times, std::greater());
    std::erase_if(rows_, [&](const auto& row) { return row.second.time <= times[count]; });
  }

  const std::map<Bytes, Waits>& rows() const { return rows_; }

 private:
  std::map<Bytes, Waits> rows_;
};

}  // namespace borealis::txn
