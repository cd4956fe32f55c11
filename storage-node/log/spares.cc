#include "storage-node/log/spares.h"

#include <algorithm>

namespace borealis::log {
namespace {

constexpr std::string_view kPrefix = "spare-";
constexpr uint64_t kStepBytesMax = 128u << 10;
// Where writes go through the page cache after all, a sync of the log may have to wait for these.
constexpr uint64_t kUnsyncedBytesMax = 1u << 20;

}  // namespace

uint64_t Spares::StepBytes() const {
  constexpr uint64_t kBlock = env::kDirectBlockBytes;
  return std::min(kStepBytesMax, options_.segment_bytes / 2 / kBlock * kBlock);
}

std::string Spares::NewPath() {
  return env::JoinPath(options_.dir, std::string(kPrefix) + std::to_string(next_number_++));
}

void Spares::Add(std::string path) {
  const std::lock_guard lock(ready_mu_);
  ready_.push_back(std::move(path));
  ready_count_ = ready_.size();
}

Status Spares::RemoveIfLeftOver(const std::string& name) {
  if (!name.starts_with(kPrefix)) return Status::Ok();
  return fs_->Remove(env::JoinPath(options_.dir, name));
}

void Spares::OnWritten(uint64_t offset) {
  due_ = 2 * (offset - std::min<uint64_t>(offset, options_.segment_bytes / 4));
}

void Spares::Fill() {
  const std::lock_guard lock(fill_mu_);
  while (Due()) {
    if (FillStep().ok()) continue;
    filling_.reset();
    filled_ = 0;
    failed_ = true;
    (void)fs_->Remove(filling_path_);
  }
}

// An empty file cannot be opened for direct writes.
Status Spares::BeginFilling() {
  filling_path_ = NewPath();
  RETURN_IF_ERROR(fs_->CreateZeroFilled(filling_path_, StepBytes()).status());
  ASSIGN_OR_RETURN(filling_, fs_->Open(filling_path_, env::OpenMode::kReadWriteDirect));
  filled_ = synced_ = StepBytes();
  return Status::Ok();
}

Status Spares::FillStep() {
  if (!filling_) return BeginFilling();
  static const Bytes kZeros(kStepBytesMax, '\0');
  const uint64_t step = std::min(StepBytes(), options_.segment_bytes - filled_);
  RETURN_IF_ERROR(filling_->Write(filled_, ByteView(kZeros).substr(0, step)));
  filled_ += step;
  const bool complete = filled_ == options_.segment_bytes;
  if (complete || filled_ - synced_ >= kUnsyncedBytesMax) {
    RETURN_IF_ERROR(filling_->Sync());
    synced_ = filled_;
  }
  if (!complete) return Status::Ok();
  filling_.reset();
  counters_.segments_created++;
  Add(filling_path_);
  filled_ = 0;
  return Status::Ok();
}

Result<std::string> Spares::Take(uint64_t bytes) {
  const bool usual = bytes == options_.segment_bytes;
  if (usual && ready_count_ == 0 && due_ > 0) {
    due_ = bytes;
    Fill();
  }
  due_ = 0;
  failed_ = false;
  if (usual && ready_count_ > 0) {
    const std::lock_guard lock(ready_mu_);
    std::string path = std::move(ready_.front());
    ready_.pop_front();
    ready_count_ = ready_.size();
    return path;
  }
  std::string path = NewPath();
  RETURN_IF_ERROR(fs_->CreateZeroFilled(path, bytes).status());
  counters_.segments_created++;
  return path;
}

Status Spares::Recycle(const std::string& path, uint64_t bytes) {
  if (bytes != options_.segment_bytes || ready_count_ >= options_.spare_segments_max) {
    return fs_->Remove(path);
  }
  std::string spare = NewPath();
  RETURN_IF_ERROR(fs_->Rename(path, spare));
  counters_.segments_recycled++;
  Add(std::move(spare));
  return Status::Ok();
}

}  // namespace borealis::log
