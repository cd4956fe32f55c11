// Keeps what a statement's functions and triggers write from that statement's own scans.
//
// Scans merge with the transaction's write buffer, and a nested statement writes to the same buffer
// while the outer one is still reading. So before a key of one of the outer statement's tables is
// written, what it held is saved here, and the outer scans put that in its place.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/error.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/txn/txn.h"

namespace borealis::executor {

class ExecState;

// Belongs to one turn of an execution that runs code, and is among CodeHost::readers while it
// lives.
class BeforeImages {
 public:
  explicit BeforeImages(ExecState* state);
  ~BeforeImages();
  BeforeImages(const BeforeImages&) = delete;
  BeforeImages& operator=(const BeforeImages&) = delete;

  // Tells all executions that are reading that `writer` is about to write the key.
  static sql::SqlStatus BeforeWrite(ExecState* writer, const Bytes& key);

  const planner::Plan& plan() const;
  // Hides the statement's own writes too. Such a statement cannot hold them back, as its code must
  // see them.
  void HideOwnWrites() { hides_own_ = true; }
  // Says that no scan follows, and then that no change of a row that was read earlier does.
  void StopHiding() { hides_ = false; }
  void StopWatching() { hides_ = watches_ = false; }

  // Replace what a read of the transaction has returned.
  void Restore(std::span<const Bytes> keys, std::vector<std::optional<Bytes>>* values) const;
  void Restore(const txn::ScanSpec& spec, txn::ScanPage* page) const;

  // Requires HideOwnWrites() before the write.
  bool WrittenByStatement(const Bytes& key) const;
  // Counts the writes of nested statements.
  uint64_t clock() const { return clock_; }
  bool WrittenByCodeSince(const Bytes& key, uint64_t since) const;

 private:
  struct Image {
    bool saved = false;
    std::optional<Bytes> value;
    bool own = false;
    uint64_t written_at = 0;  // by a nested statement
  };

  sql::SqlStatus Note(const Bytes& key, bool own);

  ExecState* const state_;
  const Version snapshot_;  // of its scans
  std::map<Bytes, Image, std::less<>> images_;
  bool hides_ = true;
  bool hides_own_;
  bool watches_ = true;
  uint64_t clock_ = 0;
};

}  // namespace borealis::executor
