// Writes batches: small ones to the memtables, large ones as table files that RocksDB ingests.
//
// Crash argument for ingestion. The store on disk must show one moment between two batches. So the
// memtables are flushed first, and the files with rows, verdicts and the applied state then enter
// the manifest as one atomic group. Until then they are temporary files, which the next start
// removes. Rows must not get ahead of the applied state either: a backup that is restored to an
// earlier time would give their versions to other commits.
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "storage-node/mvcc/rocks_store_impl.h"

namespace borealis::mvcc::rocks {
namespace {

// Keys of one index share so many bytes. It only guides where files are cut.
constexpr size_t kRunPrefixBytes = 9;
constexpr size_t kOwnFileBytesMin = 1u << 20;
// RocksDB does not slow ingestion down when compactions fall behind, but it does slow the
// memtables, from 20 files on.
constexpr uint64_t kIngestLevel0FilesMax = 12;
// An ingestion syncs about ten files and flushes half-empty memtables, which delays the log's
// syncs. Beside other commits that pays only for a batch that is nearly as large as one can be.
constexpr uint64_t kFewCommits = 8;
constexpr size_t kIngestFactorBesideCommits = 3;

size_t StoredBytes(const Mutation& m) {
  return m.key.size() + kStampBytes + m.value.size();
}

// The order of KeyComparator.
bool IsStoredBefore(const Mutation* a, const Mutation* b) {
  if (const int order = a->key.compare(b->key); order != 0) return order < 0;
  if (a->version != b->version) return a->version > b->version;
  return !a->record && b->record;
}

// Returns the rows in the store's order. Of those with equal keys and stamps the last one counts.
// Sorted, each search in the memtable begins where the last one ended.
std::vector<const Mutation*> SortRows(const std::vector<Mutation>& mutations) {
  std::vector<const Mutation*> sorted;
  sorted.reserve(mutations.size());
  for (const Mutation& m : mutations) sorted.push_back(&m);
  const auto same = [](const Mutation* a, const Mutation* b) { return !IsStoredBefore(a, b); };
  if (std::adjacent_find(sorted.begin(), sorted.end(), same) == sorted.end()) return sorted;
  std::stable_sort(sorted.begin(), sorted.end(), IsStoredBefore);
  size_t kept = 0;
  for (size_t i = 0; i < sorted.size(); ++i) {
    if (i + 1 == sorted.size() || !same(sorted[i], sorted[i + 1])) sorted[kept++] = sorted[i];
  }
  sorted.resize(kept);
  return sorted;
}

// The three functions below call `put` with each key and value of one column family, in order.
template <typename Put>
Status PutRows(std::span<const Mutation* const> sorted, Put put) {
  Bytes key;
  Bytes value;
  for (const Mutation* m : sorted) {
    key.assign(m->key);
    AppendStamp(&key, m->version, m->record ? kFormLargeTxn : kFormVersion);
    value.assign(1, static_cast<char>(m->is_delete ? ValueKind::kDelete : ValueKind::kPut));
    if (m->record) PutU32(&value, m->record.value());
    value.append(m->value);
    if (const rocksdb::Status s = put(key, value); !s.ok()) return Map(s, "store rows");
  }
  return Status::Ok();
}

template <typename Put>
Status PutVerdicts(const ApplyBatch& batch, Put put) {
  Bytes key;
  for (const EntryVerdicts& verdicts : batch.verdicts) {
    key.clear();
    PutU64BE(&key, verdicts.index.value());
    RETURN_IF_ERROR(Map(put(key, SliceOf(verdicts.bytes)), "store verdicts"));
  }
  return Status::Ok();
}

ApplyState StateAfter(const ApplyBatch& batch) {
  return {batch.applied_index, batch.applied_version, batch.horizon, batch.verdict_hash};
}

template <typename Put>
Status PutMeta(const ApplyBatch& batch, Put put) {
  std::map<LargeRecord, Version> records;
  for (const EndedRecord& ended : batch.ended) records[ended.record] = ended.version;
  for (const auto& [record, version] : records) {
    Bytes key(kRecordPrefix);
    PutU32BE(&key, record.value());
    Bytes value;
    PutU64(&value, version.value());
    RETURN_IF_ERROR(Map(put(key, value), "store records"));
  }
  return Map(put(kStateKey, EncodeState(StateAfter(batch))), "store state");
}

// Gives each long run of one index a file of its own. If that overlaps nothing, as when a table is
// loaded, it goes to the last level and is not written again.
std::vector<std::span<const Mutation* const>> CutIntoFiles(std::span<const Mutation* const> rows) {
  std::vector<std::span<const Mutation* const>> files;
  size_t taken = 0;
  const auto cut_at = [&](size_t end) {
    if (end > taken) files.push_back(rows.subspan(taken, end - taken));
    taken = end;
  };
  for (size_t begin = 0, end = 0; begin < rows.size(); begin = end) {
    const ByteView prefix = rows[begin]->key.substr(0, kRunPrefixBytes);
    size_t bytes = 0;
    while (end < rows.size() && rows[end]->key.substr(0, kRunPrefixBytes) == prefix) {
      bytes += StoredBytes(*rows[end++]);
    }
    if (bytes < kOwnFileBytesMin) continue;
    cut_at(begin);
    cut_at(end);
  }
  cut_at(rows.size());
  return files;
}

// Writes a table file by `fill`, and adds it to the files of the family.
template <typename Fill>
Status WriteTableFile(rocksdb::DB* db, const std::string& path,
                      rocksdb::IngestExternalFileArg* family, Fill fill) {
  const rocksdb::Options options = db->GetOptions(family->column_family);
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(options), options, family->column_family,
                                /*invalidate_page_cache=*/false);
  RETURN_IF_ERROR(Map(writer.Open(path), "create table file"));
  RETURN_IF_ERROR(fill([&writer](const rocksdb::Slice& key, const rocksdb::Slice& value) {
    return writer.Put(key, value);
  }));
  rocksdb::ExternalSstFileInfo written;
  RETURN_IF_ERROR(Map(writer.Finish(&written), "write table file"));
  family->external_files.push_back(path);
  family->files_checksums.push_back(written.file_checksum);
  family->files_checksum_func_names.push_back(written.file_checksum_func_name);
  return Status::Ok();
}

rocksdb::IngestExternalFileArg IngestInto(rocksdb::ColumnFamilyHandle* family) {
  rocksdb::IngestExternalFileArg arg;
  arg.column_family = family;
  arg.options.move_files = true;
  // The file stays as it was written, so the checksum that was computed then is kept for it.
  arg.options.write_global_seqno = false;
  arg.options.verify_file_checksum = false;
  return arg;
}

uint64_t Level0Files(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family) {
  std::string files;
  const std::string property = rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0";
  return db->GetProperty(family, property, &files) ? std::stoull(files) : 0;
}

}  // namespace

Status RocksStore::Apply(const ApplyBatch& batch) {
  RETURN_IF_ERROR(CheckWritable());
  size_t bytes = 0;
  for (const Mutation& m : batch.mutations) {
    if (m.key.size() > kKeyBytesMax) return Internal("store: key too long");
    bytes += StoredBytes(m);
  }
  const std::vector<const Mutation*> sorted = SortRows(batch.mutations);
  const bool few_commits = batch.applied_version <= applied().version.Plus(kFewCommits);
  const bool large =
      bytes / (few_commits ? 1 : kIngestFactorBesideCommits) >= options_.ingest_bytes_min;
  const bool ingest = large && !sorted.empty() && MayIngest();
  RETURN_IF_ERROR(ingest ? Ingest(batch, sorted) : WriteToMemtables(batch, sorted));
  if (ingest) ingested_bytes_ += bytes;
  // Before the version that they commit at can be read.
  for (const EndedRecord& ended : batch.ended) records_.Add(ended);
  dead_.OnWritten(sorted);
  const std::lock_guard lock(mu_);
  applied_ = StateAfter(batch);
  return Status::Ok();
}

Status RocksStore::WriteToMemtables(const ApplyBatch& batch,
                                    std::span<const Mutation* const> sorted) {
  rocksdb::WriteBatch writes;
  const auto into = [&writes](rocksdb::ColumnFamilyHandle* family) {
    return [&writes, family](const rocksdb::Slice& key, const rocksdb::Slice& value) {
      return writes.Put(family, key, value);
    };
  };
  RETURN_IF_ERROR(PutRows(sorted, into(rows_)));
  RETURN_IF_ERROR(PutVerdicts(batch, into(verdicts_)));
  RETURN_IF_ERROR(RemoveDeadDeletes(sorted.size(), &writes));
  RETURN_IF_ERROR(PutMeta(batch, into(meta_)));
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return Map(db_->Write(options, &writes), "write store");
}

Backlog RocksStore::CurrentBacklog() const {
  rocksdb::DB* const db = opened_;
  if (db == nullptr) return {};
  Backlog backlog{.level0_files = Level0Files(db, rows_)};
  (void)db->GetIntProperty(rows_, rocksdb::DB::Properties::kNumImmutableMemTable,
                           &backlog.full_memtables);
  (void)db->GetIntProperty(rows_, rocksdb::DB::Properties::kEstimatePendingCompactionBytes,
                           &backlog.compaction_bytes);
  // One thread compacts all families, so a slow compaction of rows holds up the others too.
  for (rocksdb::ColumnFamilyHandle* family : {meta_, verdicts_}) {
    backlog.level0_files = std::max(backlog.level0_files, Level0Files(db, family));
  }
  return backlog;
}

bool RocksStore::MayIngest() const {
  uint64_t delayed = 0;
  (void)db_->GetIntProperty(rocksdb::DB::Properties::kActualDelayedWriteRate, &delayed);
  return delayed == 0 && CurrentBacklog().level0_files < kIngestLevel0FilesMax;
}

Status RocksStore::Ingest(const ApplyBatch& batch, std::span<const Mutation* const> sorted) {
  std::vector<rocksdb::IngestExternalFileArg> families;
  // No name is used twice: an old one may still be a link to a live table.
  const auto write_file = [&](auto fill) {
    const std::string name = std::string(kIngestPrefix) + std::to_string(++ingest_files_);
    return WriteTableFile(db_.get(), env::JoinPath(options_.directory, name), &families.back(),
                          fill);
  };
  families.push_back(IngestInto(rows_));
  for (const auto rows : CutIntoFiles(sorted)) {
    RETURN_IF_ERROR(write_file([rows](auto put) { return PutRows(rows, put); }));
  }
  if (!batch.verdicts.empty()) {
    families.push_back(IngestInto(verdicts_));
    RETURN_IF_ERROR(write_file([&](auto put) { return PutVerdicts(batch, put); }));
  }
  families.push_back(IngestInto(meta_));
  RETURN_IF_ERROR(write_file([&](auto put) { return PutMeta(batch, put); }));

  // Empty memtables also keep level 0 in order, which RocksDB before 7.10 does not if a memtable
  // has entries both older and newer than an ingested file.
  const std::lock_guard lock(ingest_mu_);
  const WritePacer::Hurry hurry(pacer_.get());
  RETURN_IF_ERROR(Map(db_->Flush(rocksdb::FlushOptions(), handles_), "flush store"));
  return Map(db_->IngestExternalFiles(families), "ingest table files");
}

Status RocksStore::RemoveIngestFiles() {
  rocksdb::Env* const files = db_->GetEnv();
  std::vector<std::string> names;
  RETURN_IF_ERROR(Map(files->GetChildren(options_.directory, &names), "list store"));
  for (const std::string& name : names) {
    if (!name.starts_with(kIngestPrefix)) continue;
    RETURN_IF_ERROR(
        Map(files->DeleteFile(env::JoinPath(options_.directory, name)), "remove " + name));
  }
  return Status::Ok();
}

}  // namespace borealis::mvcc::rocks
