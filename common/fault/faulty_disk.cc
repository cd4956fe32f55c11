#include "common/fault/faulty_disk.h"

#include <utility>

#include "common/env/thread.h"

namespace borealis::fault {
namespace {

bool InForce(const std::atomic<env::MonotonicTime>& until) {
  return env::SystemClock().Monotonic() < until.load();
}

}  // namespace

class FaultyDisk::FaultyFile : public env::File {
 public:
  FaultyFile(std::unique_ptr<env::File> below, const FaultyDisk& disk)
      : below_(std::move(below)), disk_(disk) {}

  Result<size_t> Read(uint64_t offset, char* out, size_t n) const override {
    disk_.BlockIfPowerless();
    return below_->Read(offset, out, n);
  }
  Status Write(uint64_t offset, ByteView data) override {
    RETURN_IF_ERROR(disk_.CheckWrite(path()));
    return disk_.powerless_ ? Status::Ok() : below_->Write(offset, data);
  }
  Status WriteParts(uint64_t offset, std::span<const ByteView> parts) override {
    RETURN_IF_ERROR(disk_.CheckWrite(path()));
    return disk_.powerless_ ? Status::Ok() : below_->WriteParts(offset, parts);
  }
  // A write was dropped only if the power was cut before it returned, so the sync that is to cover
  // it sees the cut.
  Status Sync() override {
    if (InForce(disk_.slow_until_)) env::BlockThreadFor(disk_.sync_delay_);
    disk_.BlockIfPowerless();
    RETURN_IF_ERROR(disk_.CheckChange(path()));
    return below_->Sync();
  }
  Result<uint64_t> Size() const override {
    disk_.BlockIfPowerless();
    return below_->Size();
  }
  Status Truncate(uint64_t size) override {
    disk_.BlockIfPowerless();
    RETURN_IF_ERROR(disk_.CheckChange(path()));
    return below_->Truncate(size);
  }
  const std::string& path() const override { return below_->path(); }

 private:
  const std::unique_ptr<env::File> below_;
  const FaultyDisk& disk_;
};

void FaultyDisk::SlowDown(env::Duration sync_delay, env::Duration duration) {
  sync_delay_ = sync_delay;
  slow_until_ = env::SystemClock().Monotonic() + duration;
}

void FaultyDisk::Fail(env::Duration duration) {
  failing_until_ = env::SystemClock().Monotonic() + duration;
}

void FaultyDisk::Fill(env::Duration duration) {
  full_until_ = env::SystemClock().Monotonic() + duration;
}

std::shared_ptr<void> FaultyDisk::DeferFailures() {
  ++deferrals_;
  return {this, [](FaultyDisk* disk) {
            --disk->deferrals_;
            disk->deferrals_.notify_all();
          }};
}

void FaultyDisk::BlockWhileDeferred() const {
  for (int count = deferrals_; count > 0; count = deferrals_) deferrals_.wait(count);
}

Status FaultyDisk::CheckChange(const std::string& path) const {
  if (!InForce(failing_until_)) return Status::Ok();
  BlockWhileDeferred();
  return {Code::kIoError, path + ": Input/output error (injected fault)"};
}

Status FaultyDisk::CheckWrite(const std::string& path) const {
  if (!InForce(full_until_)) return CheckChange(path);
  BlockWhileDeferred();
  return ResourceExhausted(path + ": No space left on device (injected fault)");
}

void FaultyDisk::BlockIfPowerless() const {
  while (powerless_) env::BlockThreadFor(std::chrono::hours(1));
}

Result<std::unique_ptr<env::File>> FaultyDisk::Wrap(Result<std::unique_ptr<env::File>> file) const {
  if (!file.ok()) return file;
  return std::unique_ptr<env::File>(std::make_unique<FaultyFile>(std::move(*file), *this));
}

Result<std::unique_ptr<env::File>> FaultyDisk::Open(const std::string& path, env::OpenMode mode) {
  BlockIfPowerless();
  return Wrap(below_.Open(path, mode));
}

Result<std::unique_ptr<env::File>> FaultyDisk::CreateZeroFilled(const std::string& path,
                                                                uint64_t size) {
  BlockIfPowerless();
  RETURN_IF_ERROR(CheckWrite(path));
  return Wrap(below_.CreateZeroFilled(path, size));
}

Status FaultyDisk::Rename(const std::string& from, const std::string& to) {
  BlockIfPowerless();
  RETURN_IF_ERROR(CheckChange(from));
  return below_.Rename(from, to);
}

Status FaultyDisk::Remove(const std::string& path) {
  BlockIfPowerless();
  RETURN_IF_ERROR(CheckChange(path));
  return below_.Remove(path);
}

Status FaultyDisk::MakeDirs(const std::string& path) {
  BlockIfPowerless();
  RETURN_IF_ERROR(CheckChange(path));
  return below_.MakeDirs(path);
}

Status FaultyDisk::RemoveTree(const std::string& path) {
  BlockIfPowerless();
  RETURN_IF_ERROR(CheckChange(path));
  return below_.RemoveTree(path);
}

Status FaultyDisk::SyncDir(const std::string& path) {
  BlockIfPowerless();
  RETURN_IF_ERROR(CheckChange(path));
  return below_.SyncDir(path);
}

Result<uint64_t> FaultyDisk::FreeBytes(const std::string& path) const {
  if (InForce(full_until_)) return uint64_t{0};
  return below_.FreeBytes(path);
}

}  // namespace borealis::fault
