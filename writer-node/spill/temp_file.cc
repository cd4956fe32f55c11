#include "writer-node/spill/temp_file.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "common/env/file.h"
#include "common/env/thread.h"

namespace borealis::spill {
namespace {

constexpr std::string_view kOverQuota = "temporary file size exceeds temp_file_limit";

}  // namespace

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
  size_ = size;
}

Status TempFile::Write(uint64_t offset, ByteView data) {
  const uint64_t size = std::max<uint64_t>(size_, offset + data.size());
  if (const DiskQuota* quota = space_.quota.get();
      quota != nullptr && quota->used + (size - size_) > quota->limit) {
    return ResourceExhausted(std::string(kOverQuota) + " (" + std::to_string(quota->limit >> 10) +
                             "kB)");
  }
  if (file_ == nullptr) {
    // Creating a file may wait for the file system's journal.
    Result<std::unique_ptr<env::File>> created = Internal("not run");
    workspace().RunBlocking([&] { created = workspace().CreateFile(); });
    ASSIGN_OR_RETURN(file_, std::move(created));
  }
  // The kernel stalls a process that dirties pages faster than the disk takes them.
  Status written;
  workspace().RunBlocking([&] { written = file_->Write(offset, data); });
  RETURN_IF_ERROR(written.WithContext("could not write to temporary file"));
  workspace().written_bytes_ += data.size();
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
