// What a seed draws before anything runs: the cluster, its sizes, the load, and what may go wrong.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/status.h"
#include "common/env/clock.h"

namespace borealis::sim {

struct Plan {
  uint64_t seed = 1;
  env::Duration length = std::chrono::seconds(60);
  env::Duration calm = std::chrono::seconds(10);  // at the end, without faults

  int members = 6;
  int writers = 3;
  uint64_t log_only = 0;  // founders, of six, that begin with the flag; only set by name
  // How many members may be impaired at once (design.md, P7); with lose_quorum all of them.
  int impaired_max = 2;
  bool lose_quorum = false;

  size_t log_segment_bytes = 256 << 10;
  uint64_t log_bytes_max = 2 << 20;  // small ones make a member that was away need a snapshot
  uint64_t snapshot_bytes_per_second = 100 << 20;
  uint64_t window_keys = 20'000;
  int inflight_appends = 1;
  env::Duration append_delay = std::chrono::milliseconds(5);
  size_t entry_bytes_max = 1 << 20;
  size_t append_bytes_max = 1 << 20;
  uint64_t store_flush_one_in = 200;  // batches
  // How often the leader moves the horizon, and after what silence it fences a writer.
  env::Duration horizon_interval = std::chrono::milliseconds(500);
  env::Duration promise_silence_max = std::chrono::seconds(8);

  env::Duration latency_max = std::chrono::microseconds(150);  // one way

  uint64_t keys = 500;
  uint64_t value_bytes_max = 100;
  uint64_t commits_per_second = 70;                     // of a writer, at most
  int batch_max = 8;                                    // transactions a round of a writer
  env::Duration round = std::chrono::milliseconds(40);  // of a writer
  uint64_t questions = 0;                               // strong reads a round besides
  uint64_t lease_holders = 0;  // writers that take read leases; only set by name, never drawn
  uint64_t stray_percent = 2;  // of its rounds: what is open goes to another member, too
  env::Duration fault_every = std::chrono::milliseconds(2500);  // on average

  // Weights of kinds of faults: each seed has a mix of its own, as some bugs need many of one kind
  // and none of another.
  uint64_t crash_weight = 4;
  uint64_t network_weight = 4;
  uint64_t disk_weight = 3;
  uint64_t wipe_weight = 1;
  uint64_t pause_weight = 4;  // of processes
  uint64_t slow_weight = 4;   // of links
  uint64_t leader_weight = 2;
  uint64_t replace_weight = 0;
  uint64_t upgrade_weight = 0;
  uint64_t kind_weight = 0;      // restarts that add or remove --log-only
  uint64_t lie_weight = 0;       // misdirected writes, ignored syncs
  uint64_t leader_percent = 40;  // of the faults that hit the leader
  env::Duration outage_max = std::chrono::seconds(6);
  uint64_t ambush_percent = 0;        // of the leaders that have just begun
  uint64_t writers_cut_percent = 50;  // of the partitions that cut the writers off as well

  static Plan Draw(uint64_t seed);
  // Sets a field by its name, as a planted bug's file does (times in milliseconds).
  // kInvalidArgument for one that cannot be set.
  Status Set(const std::string& name, uint64_t value);
  // "6 members, 2 impaired at most, ..."
  std::string ToString() const;
};

}  // namespace borealis::sim
