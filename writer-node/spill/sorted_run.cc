#include "writer-node/spill/sorted_run.h"

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"

namespace borealis::spill {
namespace {

constexpr size_t kRunBlockBytes = 4u << 10;
// Long keys get longer blocks, which keeps the index small beside the file.
constexpr size_t kBlockToKeyRatio = 64;
constexpr size_t kRunWriteBytes = 256u << 10;
// A merge holds one block of each run, but only one long value.
constexpr size_t kLongValueBytes = 32u << 10;
constexpr size_t kKeysPerFilterWord = 4;

constexpr uint64_t kTagErased = 0;
constexpr uint64_t kTagLong = 1;
constexpr uint64_t kTagInline = 2;

// Five bits of one word, so that a test costs one cache miss.
uint64_t FilterBits(uint64_t hash) {
  uint64_t bits = 0;
  for (int i = 0; i < 5; ++i, hash >>= 6) bits |= uint64_t{1} << (hash & 63);
  return bits;
}

}  // namespace

SortedRun::SortedRun(Space space, size_t keys_max, int level)
    : level_(level), file_(std::move(space)), filter_(keys_max / kKeysPerFilterWord + 1) {}

Status SortedRun::Add(ByteView key, std::optional<ByteView> value) {
  if (block_.empty()) {
    index_.push_back({0, first_keys_.size(), 0, static_cast<uint32_t>(key.size())});
    first_keys_.append(key);
  }
  const uint64_t hash = Hash64(key);
  filter_[FilterWord(hash)] |= FilterBits(hash);
  last_key_.assign(key);
  ++keys_;
  PutVarint(&block_, key.size());
  block_.append(key);
  if (!value) {
    PutVarint(&block_, kTagErased);
  } else if (value->size() < kLongValueBytes) {
    PutVarint(&block_, kTagInline + value->size());
    block_.append(*value);
  } else {
    RETURN_IF_ERROR(WritePending());
    PutVarint(&block_, kTagLong);
    PutVarint(&block_, file_.size());
    PutVarint(&block_, value->size());
    RETURN_IF_ERROR(file_.Append(*value));
  }
  if (block_.size() >= std::max(kRunBlockBytes, kBlockToKeyRatio * index_.back().key_bytes)) {
    EndBlock();
  }
  return pending_.size() < kRunWriteBytes ? Status::Ok() : WritePending();
}

void SortedRun::EndBlock() {
  index_.back().offset = file_.size() + pending_.size();
  index_.back().bytes = static_cast<uint32_t>(block_.size());
  pending_.append(block_);
  block_.clear();
}

Status SortedRun::WritePending() {
  if (!pending_.empty()) RETURN_IF_ERROR(file_.Append(pending_));
  pending_.clear();
  return Status::Ok();
}

Status SortedRun::Finish() {
  if (!block_.empty()) EndBlock();
  RETURN_IF_ERROR(WritePending());
  Bytes().swap(block_);
  Bytes().swap(pending_);
  index_.shrink_to_fit();
  first_keys_.shrink_to_fit();
  return Status::Ok();
}

bool SortedRun::Overlaps(ByteView start, ByteView end) const {
  return keys_ > 0 && start <= last_key_ && (end.empty() || FirstKey(index_.front()) < end);
}

size_t SortedRun::BlockOf(ByteView key) const {
  const auto after = std::partition_point(index_.begin() + 1, index_.end(),
                                          [&](const IndexEntry& e) { return FirstKey(e) <= key; });
  return static_cast<size_t>(after - index_.begin()) - 1;
}

size_t SortedRun::LowerBound(const Block& block, ByteView key) {
  const auto at = std::partition_point(block.records.begin(), block.records.end(),
                                       [&](const Record& record) { return record.key < key; });
  return static_cast<size_t>(at - block.records.begin());
}

Result<SortedRun::BlockPtr> SortedRun::Load(size_t block) const {
  if (cached_ != nullptr && cached_block_ == block) return cached_;
  auto loaded = std::make_shared<Block>();
  ASSIGN_OR_RETURN(loaded->bytes, file_.Read(index_[block].offset, index_[block].bytes));
  loaded->records.reserve(keys_ / index_.size() + 1);
  ByteReader in(loaded->bytes);
  while (in.left() > 0) {
    Record& record = loaded->records.emplace_back();
    record.key = in.Take(in.Varint());
    const uint64_t tag = in.Varint();
    record.erased = tag == kTagErased;
    if (tag >= kTagInline) record.value = in.Take(tag - kTagInline);
    if (tag != kTagLong) continue;
    record.long_offset = in.Varint();
    record.long_bytes = in.Varint();
  }
  if (!in.ok()) return Corruption("a temporary file is damaged");
  cached_ = std::move(loaded);
  cached_block_ = block;
  return cached_;
}

bool SortedRun::MayContain(ByteView key, uint64_t hash) const {
  if (keys_ == 0 || key > last_key_ || key < FirstKey(index_.front())) return false;
  const uint64_t bits = FilterBits(hash);
  return (filter_[FilterWord(hash)] & bits) == bits;
}

Result<const SortedRun::Record*> SortedRun::Find(ByteView key, uint64_t hash) const {
  const Record* const none = nullptr;
  // Searches in key order stay in one block for long. That spares them the filter and the index,
  // which outgrow the processor's caches with the run.
  if (cached_ == nullptr || key < cached_->records.front().key ||
      key > cached_->records.back().key) {
    if (!MayContain(key, hash)) return none;
    RETURN_IF_ERROR(Load(BlockOf(key)).status());
  }
  const std::vector<Record>& records = cached_->records;
  const size_t at = LowerBound(*cached_, key);
  return at < records.size() && records[at].key == key ? &records[at] : none;
}

Result<ByteView> SortedRun::ValueOf(const Record& record, Bytes* buffer) const {
  if (record.long_bytes == 0) return record.value;
  ASSIGN_OR_RETURN(*buffer, file_.Read(record.long_offset, record.long_bytes));
  return ByteView(*buffer);
}

}  // namespace borealis::spill
