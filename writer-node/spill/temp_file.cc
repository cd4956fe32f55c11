#include "writer-node/spill/temp_file.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/io_counts.h"
#include "common/env/file.h"
#include "common/env/thread.h"

namespace borealis::spill {
namespace {

constexpr std::string_view kOverQuota = "temporary file size exceeds ";

}  // namespace

Status OverQuota(std::string_view setting, uint64_t limit_bytes) {
  return ResourceExhausted(std::string(kOverQuota).append(setting) + " (" +
                           std::to_string(limit_bytes >> 10) + "kB)");
}

bool IsOverQuota(const Status& status) {
  return status.code() == Code::kResourceExhausted && status.message().starts_with(kOverQuota);
}

TempFile::TempFile(Space space) : space_(std::move(space)) {}

TempFile::~TempFile() {
  Clear();
}

void TempFile::Resize(uint64_t size) {
  workspace().file_bytes_ += size - size_;
  if (space_.quota != nullptr) space_.quota->used += size - size_;
  if (tenant_quota_ != nullptr) tenant_quota_->Add(static_cast<int64_t>(size - size_));
  size_ = size;
}

Status TempFile::Write(uint64_t offset, ByteView data) {
  const uint64_t size = std::max<uint64_t>(size_, offset + data.size());
  if (const DiskQuota* quota = space_.quota.get();
      quota != nullptr && quota->used + (size - size_) > quota->limit) {
    return OverQuota("temp_file_limit", quota->limit);
  }
  if (size_ == 0 && work_context.owner != nullptr) tenant_quota_ = work_context.owner->file_quota();
  if (tenant_quota_ != nullptr && size > size_) RETURN_IF_ERROR(tenant_quota_->Check(size - size_));
  if (file_ == nullptr) {
    // Creating a file may wait for the file system's journal.
    Result<std::unique_ptr<env::File>> created = Internal("not run");
    workspace().RunBlocking([&] { created = workspace().CreateFile(); });
    ASSIGN_OR_RETURN(file_, std::move(created));
    CountIo(&IoCounts::temp_files);
  }
  // The kernel stalls a process that dirties pages faster than the disk takes them.
  Status written;
  workspace().RunBlocking([&] { written = file_->Write(offset, data); });
  RETURN_IF_ERROR(written.WithContext("could not write to temporary file"));
  workspace().written_bytes_ += data.size();
  CountIo(&IoCounts::temp_bytes, size - size_);
  Resize(size);
  return Status::Ok();
}

Result<Bytes> TempFile::Read(uint64_t offset, size_t bytes) const {
  return file_->ReadExactly(offset, bytes);
}

void TempFile::Clear() {
  if (file_ == nullptr) return;
  Resize(0);
  // Closing frees the file's pages and blocks, which takes long for a large one. A pool that
  // refuses the task destroys it, which closes the file here.
  if (env::WorkerPool* pool = workspace().io_.get()) {
    static_cast<void>(pool->Submit([file = std::move(file_)]() mutable { file.reset(); }));
  }
  file_.reset();
}

}  // namespace borealis::spill
