#include "storage-node/mvcc/rocks_ingest_env.h"

#include <atomic>
#include <string>
#include <utility>

namespace borealis::mvcc::rocks {
namespace {

class WatchedFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  WatchedFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file, std::atomic<bool>* failed)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), failed_(failed) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t n, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    rocksdb::IOStatus status = target()->Read(offset, n, options, result, scratch, debug);
    if (!status.ok()) *failed_ = true;
    return status;
  }

 private:
  std::atomic<bool>* const failed_;
};

class IngestFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "borealis.ingest"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
    if (status.ok() && name.starts_with(kIngestPrefix)) {
      *file = std::make_unique<WatchedFile>(std::move(*file), &read_failed_);
    }
    return status;
  }

  // RocksDB tries a link before it copies.
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    if (read_failed_) return rocksdb::IOStatus::IOError("a file to be ingested could not be read");
    return target()->LinkFile(from, to, options, debug);
  }

 private:
  std::atomic<bool> read_failed_{false};  // final, like every error of the store
};

class IngestEnv final : public rocksdb::EnvWrapper {
 public:
  explicit IngestEnv(rocksdb::Env* base) : EnvWrapper(base) {
    file_system_ = std::make_shared<IngestFileSystem>(base->GetFileSystem());
    system_clock_ = base->GetSystemClock();
  }
};

}  // namespace

std::unique_ptr<rocksdb::Env> MakeIngestEnv(rocksdb::Env* base) {
  return std::make_unique<IngestEnv>(base != nullptr ? base : rocksdb::Env::Default());
}

}  // namespace borealis::mvcc::rocks
