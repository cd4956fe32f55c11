// What the certifier remembers of requests that have left the window, as bytes
// (docs/formats/state.md, "Tables"). The window itself is saved as the list of its requests, and
// comes back by Record.
#include "storage-node/certifier/certifier.h"
#include "storage-node/certifier/retained_records.h"

namespace borealis::certifier {

void Certifier::SaveTables(Bytes* out) const {
  PutU64(out, floor_.value());
  PutU64(out, window_keys_max_);
  PutU64(out, bucket_mask_ + 1);
  const size_t count_at = out->size();
  PutU64(out, 0);
  uint64_t count = 0;
  for (size_t i = 0; i < buckets_.size(); ++i) {
    uint8_t used = 0;
    for (size_t slot = 0; slot < buckets_[i].size(); ++slot) {
      if (buckets_[i][slot] != 0) used |= static_cast<uint8_t>(1u << slot);
    }
    if (used == 0) continue;
    ++count;
    PutU32(out, static_cast<uint32_t>(i));
    PutU8(out, used);
    for (const uint64_t version : buckets_[i]) {
      if (version != 0) PutU64(out, version);
    }
  }
  SetU64(out->data() + count_at, count);
  PutU64(out, indexes_.size() + (forgotten_ ? 1 : 0));
  if (forgotten_) {  // as one without a prefix
    PutString(out, "");
    PutU64(out, forgotten_.value());
    PutU64(out, forgotten_.value());
  }
  for (const auto& [prefix, index] : indexes_) {
    PutString(out, prefix);
    PutU64(out, index->first.value());
    PutU64(out, index->newest.value());
  }
}

Status Certifier::RestoreTables(ByteView bytes) {
  BOREALIS_CHECK(!version_ && indexes_.empty());
  const Status damaged = Corruption("saved state: the certifier's tables are damaged");
  ByteReader in(bytes);
  floor_ = version_ = Version(in.U64());
  window_keys_max_ = in.U64();
  const uint64_t buckets = in.U64();
  if (!in.ok() || window_keys_max_ == 0 || floor_.value() >= kVersionMax) return damaged;
  if (buckets != buckets_.size()) {
    return Unsupported("saved state: " + std::to_string(buckets) +
                       " buckets; this program works with " + std::to_string(buckets_.size()));
  }
  if (retained_ != nullptr)
    retained_ = std::make_unique<RetainedRecords>(floor_, retained_keys_max_);
  uint64_t next = 0;
  for (uint64_t n = in.U64(); n > 0; --n) {
    const uint32_t i = in.U32();
    const uint8_t used = in.U8();
    if (!in.ok() || i < next || i >= buckets_.size() || used == 0 || used >> 5 != 0) return damaged;
    next = uint64_t{i} + 1;
    for (size_t slot = 0; slot < buckets_[i].size(); ++slot) {
      if ((used >> slot & 1) == 0) continue;
      buckets_[i][slot] = in.U64();
      if (buckets_[i][slot] == 0 || buckets_[i][slot] > floor_.value()) return damaged;
    }
  }
  for (uint64_t n = in.U64(); n > 0 && in.ok(); --n) {
    const ByteView prefix = in.String();
    const Version first(in.U64());
    const Version newest(in.U64());
    if (!in.ok() || prefix.size() > kIndexPrefixBytes || !first || newest < first ||
        indexes_.contains(prefix)) {
      return damaged;
    }
    if (prefix.empty()) {
      if (forgotten_ || !indexes_.empty() || newest != first || newest > floor_) return damaged;
      forgotten_ = newest;
      continue;
    }
    Index& index = IndexOf(prefix);
    index.first = first;
    index.newest = newest;
  }
  return in.done() ? Status::Ok() : damaged;
}

}  // namespace borealis::certifier
