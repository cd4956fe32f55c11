#include "writer-node/executor/join_table.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "common/sql/registry.h"
#include "writer-node/executor/give_way.h"

namespace borealis::executor {
namespace {

constexpr size_t kJoinChunkValues = 4096;
// An entry with the spare capacity of its vector, and its share of the buckets.
constexpr size_t kJoinRowBytes = 32;

// Returns the number whose product with an odd number is 1, modulo 2^64, by Newton's method.
constexpr uint64_t InverseOfOdd(uint64_t odd) {
  uint64_t inverse = odd;
  for (int i = 0; i < 5; ++i) inverse *= 2 - odd * inverse;
  return inverse;
}

// Undoes sql::MixBits().
uint64_t UnmixBits(uint64_t bits) {
  constexpr uint64_t kSecond = InverseOfOdd(sql::kMixSecond), kFirst = InverseOfOdd(sql::kMixFirst);
  bits *= kSecond;
  return (bits ^ (bits >> 32)) * kFirst;
}

}  // namespace

bool IsHeldAsInteger(const sql::Type& type) {
  const sql::TypeInfo* info = sql::FindType(sql::BaseType(type));
  return info != nullptr && info->kind == sql::DatumKind::kInt;
}

JoinTable::JoinTable(ExecState* state, const std::vector<sql::Type>& key_types,
                     std::vector<size_t> kept_slots, bool distinct)
    : state_(state),
      orders_(key_types.begin(), key_types.end()),
      kept_slots_(std::move(kept_slots)),
      distinct_(distinct),
      key_is_hash_(key_types.size() == 1 && IsHeldAsInteger(key_types[0])),
      width_(kept_slots_.size() + (key_is_hash_ ? 0 : key_types.size())),
      chunk_bits_(std::countr_zero(std::bit_floor(kJoinChunkValues / (width_ + 1) + 1))),
      memory_(state) {}

void JoinTable::Narrow(const Datum* row, const Datum* key, Datum* out) const {
  for (const size_t slot : kept_slots_) out++->Alias(row[slot]);
  for (size_t i = 0; !key_is_hash_ && i < orders_.size(); ++i) out++->Alias(key[i]);
}

void JoinTable::Widen(size_t id, Datum* whole, Datum* key) const {
  const Datum* stored = row(id);
  for (const size_t slot : kept_slots_) whole[slot].Alias(*stored++);
  if (key_is_hash_) return key->SetInt(IntegerKey(id, 0));
  for (size_t i = 0; i < orders_.size(); ++i) key[i].Alias(*stored++);
}

int64_t JoinTable::IntegerKey(size_t id, size_t column) const {
  return key_is_hash_ ? static_cast<int64_t>(UnmixBits(entries_[id].hash))
                      : row(id)[kept_slots_.size() + column].int_value();
}

bool JoinTable::HasKey(uint32_t id, const Datum* key) const {
  const Datum* stored = row(id) + kept_slots_.size();
  for (const sql::ValueOrder& order : orders_) {
    if (!order.Same(*stored++, *key++)) return false;
  }
  return true;
}

inline uint32_t* JoinTable::LinkTo(uint64_t hash, const Datum* key) {
  uint32_t* link = &buckets_[hash >> shift_];
  while (*link != kNone) {
    Entry& entry = entries_[*link];
    if (entry.hash == hash && (key_is_hash_ || HasKey(*link, key))) break;
    link = &entry.next_key;
  }
  return link;
}

// Makes the row the first of its key.
void JoinTable::Link(uint32_t id) {
  Entry& entry = entries_[id];
  if (entry.next_row == kUnlinked) return;
  uint32_t* const link = LinkTo(entry.hash, row(id) + kept_slots_.size());
  entry.next_row = *link;
  entry.next_key = *link == kNone ? kNone : entries_[*link].next_key;
  *link = id;
}

void JoinTable::ResetBuckets(size_t keys) {
  const size_t count = std::bit_ceil(std::max<size_t>(keys + keys / 2, 16));
  buckets_.assign(count, kNone);
  shift_ = 64 - std::countr_zero(count);
}

void JoinTable::Add(std::optional<uint64_t> hash, const Datum* stored) {
  const auto id = static_cast<uint32_t>(size());
  if (distinct_ && id >= buckets_.size()) {
    constexpr uint32_t kRowsPerYield = 4096;
    ResetBuckets(id);
    for (uint32_t earlier = 0; earlier < id; ++earlier) {
      Link(earlier);
      if (earlier % kRowsPerYield == kRowsPerYield - 1) GiveWay();
    }
  }
  if (distinct_ && hash && *LinkTo(*hash, stored + kept_slots_.size()) != kNone) return;
  if ((id >> chunk_bits_) == chunks_.size()) {
    // The first chunk grows with its rows, as most tables are small.
    chunks_.emplace_back().reserve(id == 0 ? 0 : width_ << chunk_bits_);
  }
  std::vector<Datum>& chunk = chunks_.back();
  for (size_t i = 0; i < width_; ++i)
    uncharged_bytes_ += chunk.emplace_back(stored[i]).memory_bytes();
  uncharged_bytes_ += kJoinRowBytes;
  entries_.push_back({hash.value_or(0), kNone, hash ? kNone : kUnlinked});
  has_several_keys_ = has_several_keys_ || entries_.back().hash != entries_[0].hash;
  if (distinct_) Link(id);
}

SqlStatus JoinTable::Charge() {
  return memory_.Charge(std::exchange(uncharged_bytes_, 0));
}

// Rows are linked last to first, which leaves those of each key in their order.
SqlStatus JoinTable::Finish() {
  constexpr size_t kAhead = 16, kRowsPerCheck = 2048;
  if (!distinct_ || buckets_.empty()) ResetBuckets(size());
  for (size_t id = distinct_ ? 0 : size(); id-- > 0;) {
    if (id >= kAhead) __builtin_prefetch(&buckets_[entries_[id - kAhead].hash >> shift_]);
    if (id % kRowsPerCheck == kRowsPerCheck - 1) SQL_RETURN_IF_ERROR(state_->CheckCancelNow());
    Link(static_cast<uint32_t>(id));
  }
  return Charge();
}

void JoinTable::Clear() {
  while (!chunks_.empty()) {
    chunks_.pop_back();
    if (!chunks_.empty()) GiveWay();
  }
  entries_ = std::vector<Entry>();
  buckets_ = std::vector<uint32_t>();
  has_several_keys_ = false;
  uncharged_bytes_ = 0;
  memory_.ReleaseAll();
}

// Each pass starts the loads that the next one waits for.
void JoinTable::Probe(sql::RowBatch keys) {
  candidates_.resize(keys.size());
  uint32_t* const candidates = candidates_.data();
  const uint32_t* const buckets = buckets_.data();
  const Entry* const entries = entries_.data();
  uint64_t hashes[sql::kBatchRowsMax];
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::optional<uint64_t> hash = HashOf(keys[i]);
    hashes[i] = hash.value_or(0);
    candidates[i] = hash ? 0 : kNone;
    __builtin_prefetch(&buckets[hashes[i] >> shift_]);
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    candidates[i] |= buckets[hashes[i] >> shift_];
    __builtin_prefetch(entries + (candidates[i] == kNone ? 0 : candidates[i]));
  }
  for (size_t i = 0; i < keys.size(); ++i) {
    uint32_t id = candidates[i];
    while (id != kNone &&
           (entries[id].hash != hashes[i] || !(key_is_hash_ || HasKey(id, keys[i])))) {
      id = entries[id].next_key;
    }
    candidates[i] = id;
  }
}

size_t JoinTable::FindPairs(size_t from, size_t pairs_max, bool stop_early,
                            std::vector<JoinPair>* pairs) {
  constexpr size_t kEarlyPairs = 16;
  for (size_t left = from; left < candidates_.size(); ++left) {
    uint32_t& id = candidates_[left];
    for (size_t count = 0; id != kNone; ++count) {
      if (pairs->size() == pairs_max || (stop_early && count == kEarlyPairs)) return left;
      const Datum* const right = row(id);
      __builtin_prefetch(right);
      pairs->push_back({static_cast<uint32_t>(left), id, right});
      id = entries_[id].next_row;
    }
  }
  return candidates_.size();
}

}  // namespace borealis::executor
