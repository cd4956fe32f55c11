// A file without a name, in a writer's temporary directory.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/base/work_context.h"
#include "writer-node/spill/workspace.h"

namespace borealis::spill {

// A limit on the total size of some files: temp_file_limit.
struct DiskQuota {
  uint64_t limit = UINT64_MAX;
  uint64_t used = 0;
};

// Where files go. Copyable; the files share the quota, which may be null.
struct Space {
  Workspace* workspace = Workspace::InMemory();
  std::shared_ptr<DiskQuota> quota = {};
};

// Returns the error of a write beyond the limit that `setting` sets.
Status OverQuota(std::string_view setting, uint64_t limit_bytes);
// Returns whether a write failed on a quota. Like a full disk, that is kResourceExhausted.
bool IsOverQuota(const Status& status);

// Created by the first write, and deleted with the object. It also counts toward the FileQuota of
// the connection that first writes it. Loop thread only.
class TempFile {
 public:
  explicit TempFile(Space space);
  ~TempFile();
  TempFile(const TempFile&) = delete;
  TempFile& operator=(const TempFile&) = delete;

  // Blocks the calling fiber, but not its loop. Requires Workspace::can_spill().
  Status Write(uint64_t offset, ByteView data);
  Status Append(ByteView data) { return Write(size_, data); }
  // Does not yield.
  Result<Bytes> Read(uint64_t offset, size_t bytes) const;
  // Deletes the file. The object can be used again.
  void Clear();
  uint64_t size() const { return size_; }
  Workspace& workspace() const { return *space_.workspace; }

 private:
  void Resize(uint64_t size);

  const Space space_;
  std::shared_ptr<FileQuota> tenant_quota_;  // may be null; changes only while the size is 0
  std::unique_ptr<env::File> file_;
  uint64_t size_ = 0;
};

}  // namespace borealis::spill
