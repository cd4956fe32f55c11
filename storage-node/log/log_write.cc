// Writing: batches into the active segment, beginning and recycling segments.
#include <algorithm>
#include <span>

#include "common/base/mutant.h"
#include "storage-node/log/log_impl.h"

namespace borealis::log {
namespace {

// Below this a copy costs less than another part of a gathering write.
constexpr size_t kCopyBytesMax = 1024;

// The smallest i with value < unit << i, at most `last`.
size_t Bucket(uint64_t value, uint64_t unit, size_t last) {
  size_t i = 0;
  while (i < last && value >= (unit << i)) i++;
  return i;
}

size_t Align(size_t bytes, size_t to) {
  return (bytes + to - 1) / to * to;
}

}  // namespace

std::string Log::Impl::PathOf(uint64_t sequence) const {
  return env::JoinPath(options_.dir, SegmentName(sequence));
}

Status Log::Impl::CheckBatches(const std::vector<const Batch*>& batches) const {
  LogIndex first;
  LogIndex next;
  {
    std::lock_guard lock(mu_);
    first = FirstIndexLocked();
    next = LastIndexLocked().Next();
  }
  for (const Batch* batch : batches) {
    if (batch->entries.empty()) continue;
    LogIndex index = batch->entries.front().index;
    if (index > next || index < first) {
      return InvalidArgument("entry " + std::to_string(index.value()) + " does not fit a log of " +
                             std::to_string(first.value()) + " to " +
                             std::to_string(next.value() - 1));
    }
    for (const raft::Entry& entry : batch->entries) {
      if (entry.index != index) return InvalidArgument("entries are not consecutive");
      if (entry.payload.size() > raft::kPayloadBytesMax) {
        return InvalidArgument("an entry of " + std::to_string(entry.payload.size()) + " bytes");
      }
      index = index.Next();
    }
    next = index;
  }
  if (BatchBytes(batches, true) > kBatchBytesMax) return InvalidArgument("a write of over 1 GiB");
  return Status::Ok();
}

Status Log::Impl::WriteBatches(const std::vector<const Batch*>& batches) {
  RETURN_IF_ERROR(failed_);
  RETURN_IF_ERROR(CheckBatches(batches));
  // A batch on disk states term and membership before its first entry, so a later one that replaces
  // entries of an earlier one begins a batch of its own.
  std::vector<const Batch*> run;
  LogIndex next;
  for (const Batch* batch : batches) {
    if (!batch->entries.empty()) {
      if (next && batch->entries.front().index < next) {
        if (failed_ = WriteRun(run); !failed_.ok()) return failed_;
        run.clear();
      }
      next = batch->entries.back().index.Next();
    }
    run.push_back(batch);
  }
  failed_ = WriteRun(run);
  return failed_;
}

Status Log::Impl::WriteRun(const std::vector<const Batch*>& batches) {
  size_t bytes = BatchBytes(batches, offset_ == kSegmentHeaderBytes);
  if (offset_ + bytes > segments_.back().file_bytes) {
    RETURN_IF_ERROR(BeginSegment(BatchBytes(batches, true)));
  }
  Remember(batches);
  Encoded encoded = Encode(batches);

  std::vector<ByteView> parts;
  size_t at = 0;
  for (const auto& [heads_before, payload] : encoded.parts) {
    parts.push_back(ByteView(encoded.heads).substr(at, heads_before - at));
    parts.push_back(payload);
    at = heads_before;
  }
  parts.push_back(ByteView(encoded.heads).substr(at));
  RETURN_IF_ERROR(segments_.back().file->WriteParts(offset_, parts));
  offset_ += encoded.bytes;
  chain_ = encoded.chain;
  CountBatch(batches, encoded.bytes);
  bool must_sync = std::any_of(batches.begin(), batches.end(),
                               [](const Batch* batch) { return batch->must_sync; });
  if (must_sync && !MutantIs(Mutant::kAcknowledgeBeforeFsync)) RETURN_IF_ERROR(SyncActive());
  Publish(batches, encoded);
  spares_.OnWritten(offset_);
  return Status::Ok();
}

void Log::Impl::CountBatch(const std::vector<const Batch*>& batches, size_t bytes) {
  counters_.batches++;
  counters_.bytes += bytes;
  for (const Batch* batch : batches) counters_.entries += batch->entries.size();
  counters_.batch_bytes[Bucket(bytes, 256, counters_.batch_bytes.size() - 1)]++;
}

Status Log::Impl::SyncActive() {
  if (durable_offset_ == offset_) return Status::Ok();
  env::MonotonicTime begin = clock_->Monotonic();
  counters_.sync_began = begin.time_since_epoch().count();
  RETURN_IF_ERROR(segments_.back().file->Sync());
  counters_.sync_began = 0;
  auto micros = static_cast<uint64_t>((clock_->Monotonic() - begin).count());
  counters_.syncs++;
  counters_.sync_us += micros;
  counters_.sync_latency[Bucket(micros, 16, counters_.sync_latency.size() - 1)]++;
  durable_offset_ = offset_;
  return Status::Ok();
}

// --- Encoding ---

size_t Log::Impl::BatchBytes(const std::vector<const Batch*>& batches,
                             bool first_in_segment) const {
  size_t bytes = RecordBytes(kBatchPayloadBytes);
  bool hard_state = first_in_segment;
  std::map<MemberId, raft::PeerMemory> peers;
  if (first_in_segment) peers = peer_memory_;
  for (const Batch* batch : batches) {
    hard_state = hard_state || batch->hard_state.has_value();
    for (const raft::PeerMemory& memory : batch->peer_memory) peers[memory.peer] = memory;
    for (const raft::Entry& entry : batch->entries) bytes += RecordBytes(entry.payload.size());
  }
  if (hard_state) bytes += RecordBytes(24);
  if (auto config = ConfigToWrite(batches, first_in_segment)) bytes += RecordBytes(config->size());
  return bytes + peers.size() * RecordBytes(24);
}

std::optional<Bytes> Log::Impl::ConfigToWrite(const std::vector<const Batch*>& batches,
                                              bool first_in_segment) const {
  auto with_entries = std::find_if(batches.begin(), batches.end(),
                                   [](const Batch* batch) { return !batch->entries.empty(); });
  std::lock_guard lock(mu_);
  LogIndex next = LastIndexLocked().Next();
  LogIndex first = with_entries == batches.end() ? next : (*with_entries)->entries.front().index;
  if (!first_in_segment && first == next) return std::nullopt;
  auto it = ConfigBeforeLocked(first);
  if (it == configs_.end()) return std::nullopt;
  return EncodeConfigRecord({it->first, it->second});
}

void Log::Impl::Remember(const std::vector<const Batch*>& batches) {
  for (const Batch* batch : batches) {
    if (batch->hard_state) hard_state_ = *batch->hard_state;
    for (const raft::PeerMemory& memory : batch->peer_memory) peer_memory_[memory.peer] = memory;
  }
}

// Payloads of entries are written from where they are; the little rest is copied among the heads.
void Log::Impl::EncodeRecord(const Record& record, bool copy, Encoded* out) const {
  EncodeRecordHead(record, segments_.back().sequence, &out->chain, &out->heads);
  if (copy) {
    out->heads.append(record.payload);
  } else if (!record.payload.empty()) {
    out->parts.emplace_back(out->heads.size(), record.payload);
  }
  size_t bytes = RecordBytes(record.payload.size());
  out->heads.append(bytes - kRecordHeaderBytes - record.payload.size(), '\0');
  out->bytes += bytes;
}

// The first batch of a segment repeats hard state and peer memory, so that older segments can go.
Log::Impl::Encoded Log::Impl::Encode(const std::vector<const Batch*>& batches) {
  bool first = offset_ == kSegmentHeaderBytes;
  bool hard_state = first;
  std::map<MemberId, raft::PeerMemory> peers;
  if (first) peers = peer_memory_;
  BatchHeader header;
  header.records = 0;
  for (const Batch* batch : batches) {
    hard_state = hard_state || batch->hard_state.has_value();
    for (const raft::PeerMemory& memory : batch->peer_memory) peers[memory.peer] = memory;
    if (header.records == 0 && !batch->entries.empty()) {
      std::lock_guard lock(mu_);
      header.previous_term = TermLocked(batch->entries.front().index.Prev());
    }
    header.records += static_cast<uint32_t>(batch->entries.size());
  }
  const std::optional<Bytes> config = ConfigToWrite(batches, first);
  header.records += static_cast<uint32_t>(hard_state) + static_cast<uint32_t>(peers.size()) +
                    static_cast<uint32_t>(config.has_value());
  header.sequence = segments_.back().sequence;
  header.boot_number = recovered_.boot_number;
  header.durable_offset = durable_offset_;
  header.offset = offset_;
  header.batch_bytes = static_cast<uint32_t>(BatchBytes(batches, first));

  Encoded out;
  out.chain = chain_;
  auto copied = [&](RecordType type, const Bytes& payload) {
    EncodeRecord(Record{type, {}, {}, {}, payload, 0}, /*copy=*/true, &out);
  };
  copied(RecordType::kBatch, EncodeBatchHeader(header));
  if (hard_state) copied(RecordType::kHardState, EncodeHardState(hard_state_));
  for (const auto& [id, memory] : peers) copied(RecordType::kPeerMemory, EncodePeerMemory(memory));
  if (config) copied(RecordType::kConfig, *config);
  for (const Batch* batch : batches) {
    for (const raft::Entry& entry : batch->entries) {
      EntryRef ref{static_cast<uint32_t>(offset_ + out.bytes),
                   static_cast<uint32_t>(entry.payload.size())};
      out.refs.emplace_back(entry.index, ref);
      EncodeRecord(
          Record{RecordType::kEntry, entry.type, entry.term, entry.index, entry.payload.view(), 0},
          /*copy=*/entry.payload.size() < kCopyBytesMax, &out);
    }
  }
  out.previous_term = header.previous_term;
  BOREALIS_CHECK(out.bytes == header.batch_bytes);
  return out;
}

void Log::Impl::Publish(const std::vector<const Batch*>& batches, const Encoded& encoded) {
  std::lock_guard lock(mu_);
  size_t i = 0;
  Term previous = encoded.previous_term;
  for (const Batch* batch : batches) {
    for (const raft::Entry& entry : batch->entries) {
      AppendRefLocked(entry.index, entry.term, encoded.refs[i++].second, previous);
      if (entry.type == raft::EntryType::kConfig) configs_[entry.index] = entry.payload.view();
      CacheLocked(entry);
      previous = entry.term;
    }
  }
}

// --- Segments ---

// Crash argument: the segment that ends is durable as a whole before the header that says so is
// written, and that header is durable under a spare's name before the rename makes it part of the
// log. A crash before the rename's SyncDir leaves either name; as a spare its content does not
// matter.
Status Log::Impl::BeginSegment(size_t batch_bytes) {
  RETURN_IF_ERROR(SyncActive());
  const SegmentHeader header = NextHeader(batch_bytes);
  const Bytes encoded = EncodeSegmentHeader(header);
  ASSIGN_OR_RETURN(std::shared_ptr<env::File> file, PlaceSegment(header, encoded));
  Segment segment;
  segment.sequence = header.sequence;
  segment.file_bytes = header.file_bytes;
  segment.file = std::move(file);
  segment.first = header.first_index;
  {
    std::lock_guard lock(mu_);
    segments_.push_back(std::move(segment));
  }
  offset_ = durable_offset_ = kSegmentHeaderBytes;
  chain_ = ChainStart(encoded);
  return Status::Ok();
}

SegmentHeader Log::Impl::NextHeader(size_t batch_bytes) const {
  SegmentHeader header;
  header.cluster_id = options_.cluster_id;
  header.member_id = options_.member_id;
  header.sequence = segments_.empty() ? 1 : segments_.back().sequence + 1;
  header.file_bytes =
      std::max<uint64_t>(options_.segment_bytes, Align(kSegmentHeaderBytes + batch_bytes, 4096));
  header.first_index = LogIndex(1);
  if (!segments_.empty()) {
    std::lock_guard lock(mu_);
    header.first_index = LastIndexLocked().Next();
    header.previous_term = TermLocked(LastIndexLocked());
    header.previous_end = offset_;
    header.previous_chain = chain_;
  }
  return header;
}

// A segment file whose durable beginning is `bytes`, under its own name.
Result<std::shared_ptr<env::File>> Log::Impl::PlaceSegment(const SegmentHeader& header,
                                                           ByteView bytes) {
  ASSIGN_OR_RETURN(std::string spare, spares_.Take(header.file_bytes));
  ASSIGN_OR_RETURN(std::shared_ptr<env::File> prepared,
                   fs_->Open(spare, env::OpenMode::kReadWrite));
  RETURN_IF_ERROR(prepared->Write(0, bytes));
  RETURN_IF_ERROR(prepared->Sync());
  prepared.reset();
  std::string path = PathOf(header.sequence);
  RETURN_IF_ERROR(fs_->Rename(spare, path));
  RETURN_IF_ERROR(fs_->SyncDir(options_.dir));
  ASSIGN_OR_RETURN(std::shared_ptr<env::File> file,
                   fs_->Open(path, env::OpenMode::kReadWriteDirect));
  return file;
}

// Oldest first, each durable before the next, so that a crash leaves a gapless run of segments. The
// active segment's first batch repeats hard state, peer memory and membership; it is made durable
// before what it replaces goes.
Status Log::Impl::TrimPrefix(LogIndex index) {
  RETURN_IF_ERROR(failed_);
  if (index > LastIndex().Next()) {
    return InvalidArgument("cannot trim up to " + std::to_string(index.value()) +
                           ", beyond the log's end");
  }
  failed_ = DropSegmentsBelow(index);
  return failed_;
}

Status Log::Impl::DropSegmentsBelow(LogIndex index) {
  while (segments_.size() > 1 && segments_.front().end() <= index) {
    if (offset_ == kSegmentHeaderBytes) return Status::Ok();
    RETURN_IF_ERROR(SyncActive());
    Segment oldest;
    {
      std::lock_guard lock(mu_);
      if (!segments_.front().refs.empty()) {
        LogIndex last = segments_.front().end().Prev();
        Term term = TermLocked(last);
        base_term_ = term;
        terms_.erase(terms_.begin(), terms_.upper_bound(last));
        // The run that goes on in the next segment begins there now.
        if (last < LastIndexLocked() && terms_.count(last.Next()) == 0) terms_[last.Next()] = term;
        while (!cache_.empty() && cache_.front().index <= last) {
          cache_bytes_ -= cache_.front().Size();
          cache_.pop_front();
        }
        auto base_config = ConfigBeforeLocked(last.Next());
        if (base_config != configs_.end()) configs_.erase(configs_.begin(), base_config);
      }
      oldest = std::move(segments_.front());
      segments_.pop_front();
    }
    RETURN_IF_ERROR(spares_.Recycle(PathOf(oldest.sequence), oldest.file_bytes));
    RETURN_IF_ERROR(fs_->SyncDir(options_.dir));
  }
  return Status::Ok();
}

Status Log::Impl::ResetTo(LogIndex index, Term term, const StoredConfig& config) {
  RETURN_IF_ERROR(failed_);
  if (config.index > index) return InvalidArgument("a membership of later than the log's base");
  bool there = false;
  {
    std::lock_guard lock(mu_);
    there = LastIndexLocked() == index && FirstIndexLocked() == index.Next() &&
            base_term_ == term && ConfigLocked(index) == config;
  }
  if (!there) failed_ = WriteReset(index, term, config);
  if (failed_.ok()) failed_ = DropSegmentsBelow(index.Next());
  return failed_;
}

// Crash argument: the new segment is durable, its first batch with hard state, peer memory and
// membership included, before the rename makes it part of the log; its header voids what the
// segments before hold, which go afterwards. So a crash leaves the log as it was or as it shall be.
Status Log::Impl::WriteReset(LogIndex index, Term term, const StoredConfig& config) {
  RETURN_IF_ERROR(SyncActive());
  const uint64_t old_offset = offset_;
  SegmentHeader header = NextHeader(64 << 10);
  header.first_index = index.Next();
  header.previous_term = term;
  header.previous_end = old_offset;
  header.reset = true;
  Bytes bytes = EncodeSegmentHeader(header);
  hard_state_.commit = std::max(hard_state_.commit, index);

  Segment segment;
  segment.sequence = header.sequence;
  segment.file_bytes = header.file_bytes;
  segment.first = header.first_index;
  {
    std::lock_guard lock(mu_);
    TruncateLocked(FirstIndexLocked());
    for (Segment& old : segments_) old.first = index.Next();
    terms_.clear();
    configs_.clear();
    if (!config.payload.empty()) configs_[config.index] = config.payload;
    base_term_ = term;
    segments_.push_back(std::move(segment));
  }
  offset_ = durable_offset_ = kSegmentHeaderBytes;
  chain_ = ChainStart(bytes);
  const Encoded first = Encode({});
  BOREALIS_CHECK(first.parts.empty());
  bytes += first.heads;
  ASSIGN_OR_RETURN(std::shared_ptr<env::File> file, PlaceSegment(header, bytes));
  std::lock_guard lock(mu_);
  segments_.back().file = std::move(file);
  offset_ = durable_offset_ = bytes.size();
  chain_ = first.chain;
  return Status::Ok();
}

}  // namespace borealis::log
