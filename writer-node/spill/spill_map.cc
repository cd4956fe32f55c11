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
constexpr size_t kRecordsPerYield = 256;

}  // namespace

SpillMap::SpillMap(Space space, size_t memory_bytes)
    : space_(std::move(space)), allowance_(memory_bytes) {}

SpillMap::~SpillMap() = default;

Result<std::optional<ByteView>> SpillMap::Find(ByteView key) const {
  const std::optional<ByteView> none;
  if (const Memtable::Record* record = memtable_.Find(key)) return record->value();
  if (runs_.empty() || key > last_in_runs_) return none;
  searched_ = true;
  const uint64_t hash = Hash64(key);
  for (const SortedRun* run : CandidatesFor(key)) {
    ASSIGN_OR_RETURN(const SortedRun::Record* record, run->Find(key, hash));
    if (record == nullptr) continue;
    if (record->erased) break;
    ASSIGN_OR_RETURN(const ByteView value, run->ValueOf(*record, &long_value_));
    return std::optional(value);
  }
  return none;
}

const std::vector<const SortedRun*>& SpillMap::CandidatesFor(ByteView key) const {
  auto& [above, below, runs] = candidates_;
  if (above < key && key < below) return runs;
  above = {};
  below = last_in_runs_;
  runs.clear();
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run) {
    if ((*run)->keys() == 0) continue;
    const ByteView first = (*run)->first_key();
    const ByteView last = (*run)->last_key();
    if (key < first) {
      below = std::min(below, first);
    } else if (key > last) {
      above = std::max(above, last);
    } else {
      above = std::max(above, first);
      below = std::min(below, last);
      runs.push_back(run->get());
    }
  }
  return runs;
}

void SpillMap::Put(ByteView key, ByteView head, ByteView tail) {
  memtable_.Store({key, head, tail});
}

void SpillMap::Erase(ByteView key) {
  if (runs_.empty()) return memtable_.Remove(key);
  memtable_.Store({key, std::nullopt, {}});
}

Status SpillMap::Spill() {
  if (!space_.workspace->ShouldSpill(memtable_.memory_bytes(), allowance_)) return Status::Ok();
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
  for (auto at = Memtable::begin(); at != memtable_.end(); at = memtable_.After(at)) {
    RETURN_IF_ERROR(run->Add(memtable_.At(at).key(), memtable_.At(at).value()));
    if (run->keys() % kRecordsPerYield == 0) env::GiveWay();
  }
  RETURN_IF_ERROR(run->Finish());
  runs_.push_back(std::move(run));
  candidates_ = {};
  if (!memtable_.empty()) {
    const ByteView last = memtable_.At(memtable_.Before(memtable_.end())).key();
    if (last > last_in_runs_) last_in_runs_ = last;
  }
  for (Memtable written = std::exchange(memtable_, {}); !written.empty(); env::GiveWay()) {
    written.DropSome();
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
  candidates_ = {};
  return Status::Ok();
}

void SpillMap::Clear() {
  memtable_ = {};
  runs_.clear();
  candidates_ = {};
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
  Memtable::Position entry;
  SortedRun::Record record;  // the one that was stepped over last

  bool StepInTree(const Memtable& tree, bool reverse) {
    if (entry == (reverse ? Memtable::begin() : tree.end())) return false;
    if (reverse) entry = tree.Before(entry);
    const Memtable::Record& stored = tree.At(entry);
    if (!reverse) entry = tree.After(entry);
    const std::optional<ByteView> value = stored.value();
    record.key = stored.key();
    record.erased = !value;
    record.value = value.value_or(ByteView());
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
    source.entry = from_the_end ? map_.memtable_.end() : map_.memtable_.LowerBound(from);
  }
  for (Source& source : sources_) RETURN_IF_ERROR(Advance(&source));
  return Status::Ok();
}

bool SpillMap::Cursor::Later(const Source* a, const Source* b) const {
  const int order = a->record.key.compare(b->record.key);
  if (order == 0) return a->age < b->age;
  return reverse_ ? order < 0 : order > 0;
}

Result<bool> SpillMap::Cursor::Step(Source* source) const {
  ASSIGN_OR_RETURN(const bool more, source->run != nullptr ? source->StepInRun(reverse_)
                                                           : Result<bool>(source->StepInTree(
                                                                 map_.memtable_, reverse_)));
  const ByteView key = source->record.key;
  return more && (reverse_ ? key >= start_ : end_.empty() || key < end_);
}

void SpillMap::Cursor::Push(Source* source) {
  heap_.push_back(source);
  std::push_heap(heap_.begin(), heap_.end(), [this](auto* a, auto* b) { return Later(a, b); });
}

// Puts the source into the heap with its next record, if that is within the range.
Status SpillMap::Cursor::Advance(Source* source) {
  ASSIGN_OR_RETURN(const bool more, Step(source));
  if (more) Push(source);
  return Status::Ok();
}

Result<bool> SpillMap::Cursor::NextRecord() {
  if (!std::exchange(started_, true)) RETURN_IF_ERROR(Start());
  if (current_ != nullptr) {
    ASSIGN_OR_RETURN(const bool more, Step(current_));
    if (more) {
      // Keys that were added in order come from one source for long.
      const ByteView key = current_->record.key;
      const bool first = heap_.empty() || (reverse_ ? key > heap_.front()->record.key
                                                    : key < heap_.front()->record.key);
      if (first) return TakeCurrent();
      Push(current_);
    }
    current_ = nullptr;
  }
  if (heap_.empty()) return false;
  const auto pop = [this] {
    std::pop_heap(heap_.begin(), heap_.end(), [this](auto* a, auto* b) { return Later(a, b); });
    Source* const first = heap_.back();
    heap_.pop_back();
    return first;
  };
  current_ = pop();
  while (!heap_.empty() && heap_.front()->record.key == current_->record.key) {
    RETURN_IF_ERROR(Advance(pop()));
  }
  return TakeCurrent();
}

Result<bool> SpillMap::Cursor::TakeCurrent() {
  key_ = current_->record.key;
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
