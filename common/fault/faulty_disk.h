// A file system that can be made slow, failing, full or powerless while the program runs.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "common/env/clock.h"
#include "common/env/file.h"

namespace borealis::fault {

// Thread-safe. `below` is borrowed, and the disk outlives its files. Each fault replaces an earlier
// one of its kind.
class FaultyDisk : public env::FileSystem {
 public:
  explicit FaultyDisk(env::FileSystem& below) : below_(below) {}

  // Makes every File::Sync take `sync_delay` longer.
  void SlowDown(env::Duration sync_delay, env::Duration duration);
  // Makes every change and every sync fail with kIoError.
  void Fail(env::Duration duration);
  // Reports no free space, and makes every write fail with kResourceExhausted. Overwriting fails
  // too, as it does on a copy-on-write file system. Files can still be removed.
  void Fill(env::Duration duration);
  // While the result exists, a call that is going to fail blocks first.
  std::shared_ptr<void> DeferFailures();
  // Lets nothing reach the disk any more; the caller then ends the process. Writes succeed, as they
  // would into the page cache, and are dropped. Every call that would make a change durable or
  // reveal a dropped write blocks for ever. So whatever the process acknowledges without a sync is
  // lost, and nothing else is.
  void CutPower() { powerless_ = true; }

  Result<std::unique_ptr<env::File>> Open(const std::string& path, env::OpenMode mode) override;
  Result<std::unique_ptr<env::File>> CreateZeroFilled(const std::string& path,
                                                      uint64_t size) override;
  Status Rename(const std::string& from, const std::string& to) override;
  Status Remove(const std::string& path) override;
  Result<bool> Exists(const std::string& path) const override { return below_.Exists(path); }
  Result<std::vector<std::string>> ListDir(const std::string& path) const override {
    return below_.ListDir(path);
  }
  Status MakeDirs(const std::string& path) override;
  Status RemoveTree(const std::string& path) override;
  Status SyncDir(const std::string& path) override;
  Result<std::unique_ptr<env::FileLock>> Lock(const std::string& path) override {
    return below_.Lock(path);
  }
  Result<uint64_t> FreeBytes(const std::string& path) const override;

 private:
  class FaultyFile;

  // Returns the error of a failing disk, and for CheckWrite also that of a full one.
  Status CheckChange(const std::string& path) const;
  Status CheckWrite(const std::string& path) const;
  void BlockWhileDeferred() const;
  void BlockIfPowerless() const;
  Result<std::unique_ptr<env::File>> Wrap(Result<std::unique_ptr<env::File>> file) const;

  env::FileSystem& below_;
  std::atomic<env::Duration> sync_delay_{env::Duration()};
  std::atomic<env::MonotonicTime> slow_until_{env::MonotonicTime()};
  std::atomic<env::MonotonicTime> failing_until_{env::MonotonicTime()};
  std::atomic<env::MonotonicTime> full_until_{env::MonotonicTime()};
  std::atomic<int> deferrals_{0};
  std::atomic<bool> powerless_{false};
};

}  // namespace borealis::fault
