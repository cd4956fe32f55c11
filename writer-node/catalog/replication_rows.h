// The rows of pg_replication_slots and pg_stat_replication. LSNs are plain numbers here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>

#include "writer-node/catalog/access_descriptors.h"

namespace borealis::catalog {

struct SlotRow {
  std::string name = {};
  Oid database = 0;
  bool temporary = false;
  int32_t active_pid = 0;  // 0: nobody uses it
  uint64_t confirmed = 0;
  bool lost = false;
  int64_t safe_bytes = 0;  // how much may be published before it is lost
};

// A session that holds a slot. Times are microseconds, `reply_time` since 2000-01-01 UTC.
struct SlotUserRow {
  std::string slot = {};
  uint64_t epoch = 0;
  int32_t pid = 0;
  std::string state = {};  // catchup or streaming; empty unless it serves START_REPLICATION
  uint64_t sent = 0;
  uint64_t written = 0;
  uint64_t flushed = 0;
  uint64_t replayed = 0;
  std::optional<int64_t> write_lag = {};
  std::optional<int64_t> flush_lag = {};
  std::optional<int64_t> replay_lag = {};
  std::optional<int64_t> reply_time = {};

  // Lists what writers send one another.
  static auto Fields(auto& r) {
    return std::tie(r.slot, r.epoch, r.pid, r.state, r.sent, r.written, r.flushed, r.replayed,
                    r.write_lag, r.flush_lag, r.replay_lag, r.reply_time);
  }
};

}  // namespace borealis::catalog
