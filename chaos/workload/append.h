// The Append workload: serializable transactions read lists and append their ids to lists.
//
// A list records the order of its own writes, so the final lists and the reads reveal every
// dependency between transactions: write-write, write-read and read-write. With an edge from each
// transaction to those that began after it was acknowledged, the history is strictly serializable
// only if this graph has no cycle. The method is that of Elle (Kingsbury and Alvaro, 2020).
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "chaos/workload/client.h"

namespace borealis::chaos {

using List = std::vector<int64_t>;

// A list as a transaction read it. Its digest stands for its elements, to keep the history small.
struct ListRead {
  int64_t key = 0;
  size_t length = 0;
  uint64_t digest = 0;
};

// A transaction reads a key or appends to it, never both.
struct AppendTxn {
  int64_t id = 0;
  Told told = Told::kAcknowledged;
  uint64_t began = 0;  // These two are ticks of one counter.
  uint64_t ended = 0;
  std::vector<int64_t> appended_to = {};
  std::vector<ListRead> reads = {};
};

// Parses numbers that are separated by spaces.
List ParseList(std::string_view text);
ListRead ReadOf(int64_t key, const List& list);

// Adds what is wrong to the run and the report. `txns` are those that were not refused.
void CheckAppends(WorkloadRun& run, const std::vector<AppendTxn>& txns,
                  const std::map<int64_t, List>& lists, WorkloadReport* report);

}  // namespace borealis::chaos
