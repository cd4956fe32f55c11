// The store's files with their checksums: for a snapshot, and for the scrubber.
#include <rocksdb/utilities/checkpoint.h>

#include <algorithm>

#include "common/base/checksum.h"
#include "storage-node/mvcc/rocks_store_impl.h"

namespace borealis::mvcc::rocks {

// Flushed by this store itself and not by RocksDB's checkpoint. That lists the families with
// unflushed data first and flushes later, so rows written between the two are left out while the
// applied index that counts them is not (RocksDB before 8.0 without a log of its own; its pull
// request 11148).
Result<Checkpoint> RocksStore::MakeCheckpoint(const std::string& directory) {
  constexpr uint64_t kNoFlush = UINT64_MAX;
  RETURN_IF_ERROR(Flush());
  rocksdb::Checkpoint* raw = nullptr;
  RETURN_IF_ERROR(Map(rocksdb::Checkpoint::Create(db_.get(), &raw), "checkpoint"));
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(raw);
  RETURN_IF_ERROR(
      Map(checkpoint->CreateCheckpoint(directory, kNoFlush), "checkpoint " + directory));
  return Describe(directory);
}

namespace {

Result<CheckpointFile> DescribeByReading(env::FileSystem& files, const std::string& directory,
                                         const std::string& name) {
  CheckpointFile out;
  out.name = name;
  ASSIGN_OR_RETURN(const auto file,
                   files.Open(env::JoinPath(directory, name), env::OpenMode::kRead));
  ASSIGN_OR_RETURN(out.bytes, file->Size());
  for (uint64_t at = 0; at < out.bytes; at += 1 << 20) {
    ASSIGN_OR_RETURN(const Bytes part,
                     file->ReadExactly(at, std::min<uint64_t>(1 << 20, out.bytes - at)));
    out.crc = Crc32cExtend(out.crc, part);
  }
  return out;
}

}  // namespace

// What moment it shows, and its files; read from the checkpoint itself.
Result<Checkpoint> RocksStore::Describe(const std::string& directory) {
  Checkpoint out;
  rocksdb::Options db_options = DbOptions(options_);
  db_options.create_if_missing = false;
  db_options.listeners.clear();
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* raw = nullptr;
  RETURN_IF_ERROR(Map(rocksdb::DB::OpenForReadOnly(db_options, directory,
                                                   Families(options_, db_options), &handles, &raw),
                      "open checkpoint " + directory));
  const std::unique_ptr<rocksdb::DB> db(raw);
  std::string state;
  const rocksdb::Status read = db->Get({}, handles[0], kStateKey, &state);
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  for (auto* handle : handles) (void)db->DestroyColumnFamilyHandle(handle);
  if (!read.IsNotFound()) {
    RETURN_IF_ERROR(Map(read, "read checkpoint state"));
    ASSIGN_OR_RETURN(out.state, DecodeState(state));
  }
  env::FileSystem& files = options_.files != nullptr ? *options_.files : env::PosixFileSystem();
  ASSIGN_OR_RETURN(const std::vector<std::string> names, files.ListDir(directory));
  for (const std::string& name : names) {
    const auto table = std::find_if(tables.begin(), tables.end(), [&](const auto& t) {
      return t.relative_filename == name && t.file_checksum.size() == 4;
    });
    if (table != tables.end()) {
      out.files.push_back({name, table->size, GetU32BE(table->file_checksum.data())});
    } else {
      ASSIGN_OR_RETURN(CheckpointFile file, DescribeByReading(files, directory, name));
      out.files.push_back(std::move(file));
    }
  }
  return out;
}

// RocksDB reads its manifest when it opens, and never again: so it is made to read it here. The
// record at its end may be half written at that moment; that is no damage, and a second look, which
// does not meet the same moment, tells it apart.
Result<std::vector<CheckpointFile>> RocksStore::DataFiles() const {
  rocksdb::DBOptions db_options;
  if (env_ != nullptr) db_options.env = env_;
  std::vector<std::string> families;
  rocksdb::Status manifest;
  for (int look = 0; look < 3; ++look) {
    manifest = rocksdb::DB::ListColumnFamilies(db_options, options_.directory, &families);
    if (!manifest.IsCorruption()) break;
  }
  if (manifest.IsCorruption()) return Map(manifest, "read manifest of " + options_.directory);
  std::vector<rocksdb::LiveFileMetaData> tables;
  db_->GetLiveFilesMetaData(&tables);
  std::vector<CheckpointFile> out;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    if (table.file_checksum.size() != 4) continue;  // every table is written with one
    out.push_back({table.relative_filename, table.size, GetU32BE(table.file_checksum.data())});
  }
  return out;
}

}  // namespace borealis::mvcc::rocks
