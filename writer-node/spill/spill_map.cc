#include "writer-node/spill/spill_map.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/checksum.h"
#include "common/env/give_way.h"
#include "writer-node/spill/sorted_run.h"

namespace borealis::spill {
namespace {

constexpr size_t kRunsPerMerge = 16;
// Merging only speeds up searches. Without any it is put off until the open files become many.
constexpr size_t kUnsearchedRunsPerMerge = 256;
// A node of the tree, and the allocator's rounding of it and of two strings.
constexpr size_t kMemtableEntryBytes = 144;
constexpr size_t kRecordsPerYield = 256;

size_t MemtableBytes(ByteView key, const std::optional<Bytes>& value) {
  return kMemtableEntryBytes + key.size() + (value ? value->size() : 0);
}

}  // namespace

SpillMap::SpillMap(Space space, size_t memory_bytes)
    : space_(std::move(space)), allowance_(memory_bytes) {}

SpillMap::~SpillMap() = default;

// Most keys are the one before, or the next in order, and need no walk down the tree.
SpillMap::Memtable::iterator SpillMap::LowerBound(ByteView key) const {
  const auto is_below = [&](Memtable::iterator at) {
    return at != memtable_.end() && at->first < key;
  };
  if (recent_ != memtable_.end() && recent_->first == key) return recent_;
  const bool near = is_below(recent_)
                        ? !is_below(++recent_)
                        : recent_ == memtable_.begin() || is_below(std::prev(recent_));
  if (!near) recent_ = memtable_.lower_bound(key);
  return recent_;
}

Result<std::optional<ByteView>> SpillMap::Find(ByteView key) const {
  const std::optional<ByteView> none;
  const auto entry = LowerBound(key);
  if (entry != memtable_.end() && entry->first == key) {
    return entry->second ? ByteView(*entry->second) : none;
  }
  if (runs_.empty() || key > last_in_runs_) return none;
  searched_ = true;
  const uint64_t hash = Hash64(key);
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run) {
    ASSIGN_OR_RETURN(const SortedRun::Record* record, (*run)->Find(key, hash));
    if (record == nullptr) continue;
    if (record->erased) break;
    ASSIGN_OR_RETURN(const ByteView value, (*run)->ValueOf(*record, &long_value_));
    return std::optional(value);
  }
  return none;
}

void SpillMap::Store(ByteView key, std::optional<Bytes> value) {
  if (const auto at = LowerBound(key); at == memtable_.end() || at->first != key) {
    recent_ = memtable_.emplace_hint(at, Bytes(key), std::nullopt);
    memtable_bytes_ += MemtableBytes(key, std::nullopt);
  }
  memtable_bytes_ += MemtableBytes(key, value) - MemtableBytes(key, recent_->second);
  recent_->second.swap(value);
}

void SpillMap::Put(ByteView key, Bytes value) {
  Store(key, std::move(value));
}

void SpillMap::Erase(ByteView key) {
  if (!runs_.empty()) return Store(key, std::nullopt);
  const auto entry = memtable_.find(key);
  if (entry == memtable_.end()) return;
  memtable_bytes_ -= MemtableBytes(key, entry->second);
  memtable_.erase(entry);
  recent_ = memtable_.end();
}

Status SpillMap::Spill() {
  if (!space_.workspace->ShouldSpill(memtable_bytes_, allowance_)) return Status::Ok();
  RETURN_IF_ERROR(Flush());
  const size_t runs_max = searched_ ? kRunsPerMerge : kUnsearchedRunsPerMerge;
  for (;;) {
    const auto level = std::ranges::find(runs_, runs_.back()->level(), &SortedRun::level);
    if (static_cast<size_t>(runs_.end() - level) < runs_max) break;
    RETURN_IF_ERROR(MergeFrom(static_cast<size_t>(level - runs_.begin())));
  }
  searched_ = false;
  return Status::Ok();
}

Status SpillMap::Flush() {
  auto run = std::make_unique<SortedRun>(space_, memtable_.size(), /*level=*/0);
  for (const auto& [key, value] : memtable_) {
    RETURN_IF_ERROR(run->Add(key, value ? std::optional<ByteView>(*value) : std::nullopt));
    if (run->keys() % kRecordsPerYield == 0) env::GiveWay();
  }
  RETURN_IF_ERROR(run->Finish());
  runs_.push_back(std::move(run));
  if (!memtable_.empty()) last_in_runs_ = std::max(last_in_runs_, memtable_.rbegin()->first);
  Memtable written = std::move(memtable_);
  DropMemtable();
  while (!written.empty()) {
    written.erase(written.begin());
    if (written.size() % kRecordsPerYield == 0) env::GiveWay();
  }
  return Status::Ok();
}

// Requires that the tree in memory is empty.
Status SpillMap::MergeFrom(size_t first_run) {
  size_t keys = 0;
  for (size_t i = first_run; i < runs_.size(); ++i) keys += runs_[i]->keys();
  auto merged = std::make_unique<SortedRun>(space_, keys, runs_.back()->level() + 1);
  Cursor cursor(*this, {}, {}, /*reverse=*/false);
  cursor.first_run_ = first_run;
  for (size_t count = 1;; ++count) {
    ASSIGN_OR_RETURN(const bool more, cursor.NextRecord());
    if (!more) break;
    // The record of an erased key is needed only to hide one in an older run.
    if (cursor.value_ || first_run > 0) RETURN_IF_ERROR(merged->Add(cursor.key_, cursor.value_));
    if (count % kRecordsPerYield == 0) env::GiveWay();
  }
  RETURN_IF_ERROR(merged->Finish());
  runs_.resize(first_run);
  runs_.push_back(std::move(merged));
  return Status::Ok();
}

void SpillMap::DropMemtable() {
  memtable_.clear();
  memtable_bytes_ = 0;
  recent_ = memtable_.end();
}

void SpillMap::Clear() {
  DropMemtable();
  runs_.clear();
  last_in_runs_.clear();
  Bytes().swap(long_value_);
}

// A position in one run, or in the tree in memory. Like an iterator of the standard library it lies
// between two records, and Advance() steps over one of them.
struct SpillMap::Cursor::Source {
  size_t age = 0;                  // the highest is the newest
  const SortedRun* run = nullptr;  // null for the tree
  size_t block_number = 0;
  SortedRun::BlockPtr block;
  size_t position = 0;
  Memtable::const_iterator entry;
  SortedRun::Record record;  // the one that was stepped over last

  bool StepInTree(const Memtable& tree, bool reverse) {
    if (entry == (reverse ? tree.begin() : tree.end())) return false;
    const auto& [key, value] = reverse ? *--entry : *entry++;
    record.key = key;
    record.erased = !value;
    record.value = value ? ByteView(*value) : ByteView();
    return true;
  }

  Result<bool> StepInRun(bool reverse) {
    if (position == (reverse ? 0 : block->records.size())) {
      if (block_number == (reverse ? 0 : run->blocks() - 1)) return false;
      ASSIGN_OR_RETURN(block, run->Load(reverse ? --block_number : ++block_number));
      position = reverse ? block->records.size() : 0;
    }
    record = block->records[reverse ? --position : position++];
    return true;
  }
};

SpillMap::Cursor::Cursor(const SpillMap& map, ByteView start, ByteView end, bool reverse)
    : map_(map), start_(start), end_(end), reverse_(reverse) {}

SpillMap::Cursor::~Cursor() = default;

Status SpillMap::Cursor::Start() {
  const ByteView from = reverse_ ? end_ : start_;
  const bool from_the_end = reverse_ && end_.empty();
  const bool one_key =
      end_.size() == start_.size() + 1 && end_.back() == 0 && end_.starts_with(start_);
  const uint64_t hash = one_key ? Hash64(start_) : 0;
  for (size_t i = first_run_; i < map_.runs_.size(); ++i) {
    const SortedRun& run = *map_.runs_[i];
    if (one_key ? !run.MayContain(start_, hash) : !run.Overlaps(start_, end_)) continue;
    Source& source = sources_.emplace_back();
    source.age = i;
    source.run = &run;
    source.block_number = from_the_end ? run.blocks() - 1 : run.BlockOf(from);
    ASSIGN_OR_RETURN(source.block, run.Load(source.block_number));
    source.position =
        from_the_end ? source.block->records.size() : SortedRun::LowerBound(*source.block, from);
  }
  map_.searched_ |= one_key || sources_.size() >= kRunsPerMerge;
  if (!map_.memtable_.empty()) {
    Source& source = sources_.emplace_back();
    source.age = map_.runs_.size();
    source.entry = from_the_end ? map_.memtable_.end() : map_.memtable_.lower_bound(from);
  }
  for (Source& source : sources_) RETURN_IF_ERROR(Advance(&source));
  return Status::Ok();
}

bool SpillMap::Cursor::Later(const Source* a, const Source* b) const {
  const int order = a->record.key.compare(b->record.key);
  if (order == 0) return a->age < b->age;
  return reverse_ ? order < 0 : order > 0;
}

// Puts the source into the heap with its next record, if that is within the range.
Status SpillMap::Cursor::Advance(Source* source) {
  ASSIGN_OR_RETURN(const bool more, source->run != nullptr ? source->StepInRun(reverse_)
                                                           : Result<bool>(source->StepInTree(
                                                                 map_.memtable_, reverse_)));
  const ByteView key = source->record.key;
  if (!more || (reverse_ ? key < start_ : !end_.empty() && key >= end_)) return Status::Ok();
  heap_.push_back(source);
  std::push_heap(heap_.begin(), heap_.end(), [this](auto* a, auto* b) { return Later(a, b); });
  return Status::Ok();
}

Result<bool> SpillMap::Cursor::NextRecord() {
  if (!std::exchange(started_, true)) RETURN_IF_ERROR(Start());
  if (current_ != nullptr) RETURN_IF_ERROR(Advance(std::exchange(current_, nullptr)));
  if (heap_.empty()) return false;
  const auto pop = [this] {
    std::pop_heap(heap_.begin(), heap_.end(), [this](auto* a, auto* b) { return Later(a, b); });
    Source* const first = heap_.back();
    heap_.pop_back();
    return first;
  };
  current_ = pop();
  key_ = current_->record.key;
  while (!heap_.empty() && heap_.front()->record.key == key_) RETURN_IF_ERROR(Advance(pop()));
  if (current_->record.erased) {
    value_.reset();
  } else if (current_->run == nullptr) {
    value_ = current_->record.value;
  } else {
    ASSIGN_OR_RETURN(value_, current_->run->ValueOf(current_->record, &long_value_));
  }
  return true;
}

Result<bool> SpillMap::Cursor::Next() {
  for (;;) {
    ASSIGN_OR_RETURN(const bool more, NextRecord());
    if (!more || value_) return more;
  }
}

}  // namespace borealis::spill
