// Files for the segments to come: recycled ones, or one that is zero-filled in advance. Internal.
//
// All members come to the end of a segment with the same entry, so no majority hides a pause there.
// Hence the next file grows in step with the log, two bytes for each that the active segment takes
// between one and three quarters, and past the page cache.
//
// What a spare holds means nothing, but its length must be durable, and only the process that saw
// its sync succeed knows that: after a failed one Linux shows the file whole, and a later sync
// succeeds without writing it (Rebello et al., ATC 2020). So each opening removes all spares, and a
// crash may come at any point.
//
// Threads: Due, Fill and bytes from any thread, the rest from the log's writer, which waits for
// Fill only if it needs the very file that is being filled.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <string>

#include "common/env/file.h"
#include "storage-node/log/log.h"

namespace borealis::log {

class Spares {
 public:
  // All three are borrowed.
  Spares(env::FileSystem* fs, const Options* options, Counters* counters)
      : fs_(fs), options_(*options), counters_(*counters) {}

  // For each name in the log's directory when it is opened; leaves what is no spare.
  Status RemoveIfLeftOver(const std::string& name);

  // The active segment has so many bytes now.
  void OnWritten(uint64_t offset);
  // Whether Fill has something to do.
  bool Due() const { return ready_count_ == 0 && !failed_ && filled_ < due_; }
  // After a failure nothing is due until the next Take.
  void Fill();

  // The path of a synced file of this size, made or finished now if need be. It is the caller's.
  Result<std::string> Take(uint64_t bytes);
  // Keeps or removes the file of a segment that is not needed any more. Needs SyncDir.
  Status Recycle(const std::string& path, uint64_t bytes);

  // Of those that are ready. One more may be partly filled, and waits while these last.
  uint64_t bytes() const { return ready_count_ * options_.segment_bytes; }

 private:
  uint64_t StepBytes() const;
  std::string NewPath();
  void Add(std::string path);
  // These need fill_mu_.
  Status BeginFilling();
  Status FillStep();

  env::FileSystem* const fs_;
  const Options& options_;
  Counters& counters_;
  std::atomic<uint64_t> next_number_{1};
  std::atomic<uint64_t> due_{0};  // bytes that should be filled by now
  std::atomic<bool> failed_{false};

  std::mutex fill_mu_;  // held during I/O, before ready_mu_; guards what follows
  std::unique_ptr<env::File> filling_;
  std::string filling_path_;
  uint64_t synced_ = 0;
  std::atomic<uint64_t> filled_{0};  // read without it

  std::mutex ready_mu_;  // guards what follows
  std::deque<std::string> ready_;
  std::atomic<size_t> ready_count_{0};  // read without it; only Take lowers it
};

}  // namespace borealis::log
