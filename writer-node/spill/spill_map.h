// An ordered map of byte strings that moves to temporary files when it outgrows its memory.
//
// It is a log-structured merge tree: changes go to a tree in memory, which Spill() writes out as a
// sorted run. Sixteen runs of one level are merged into one of the next; 256 if nobody searches
// them meanwhile. The newest record of a key counts.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "writer-node/spill/memtable.h"
#include "writer-node/spill/temp_file.h"

namespace borealis::spill {

class SortedRun;

// Loop thread only. Only Spill() blocks the fiber; other fibers may read the map meanwhile.
class SpillMap {
 public:
  // Keeps about `memory_bytes` in memory, and less when the workspace is tight.
  SpillMap(Space space, size_t memory_bytes);
  ~SpillMap();
  SpillMap(const SpillMap&) = delete;
  SpillMap& operator=(const SpillMap&) = delete;

  // Returns the key's value, which is valid until the next call.
  Result<std::optional<ByteView>> Find(ByteView key) const;
  // Both change only memory; call Spill() after one or a few. The value is `head` followed by
  // `tail`, which may be views of the old one.
  void Put(ByteView key, ByteView head, ByteView tail = {});
  void Erase(ByteView key);
  // Writes the tree in memory out if it is too large. After an error the content is unchanged.
  Status Spill();
  void Clear();
  size_t runs() const { return runs_.size(); }

  // Walks [start, end); an empty `end` is no bound. The map must not change meanwhile.
  class Cursor {
   public:
    Cursor(const SpillMap& map, ByteView start, ByteView end, bool reverse);
    ~Cursor();
    // Moves to the next entry. Returns false at the end.
    Result<bool> Next();
    // Both are valid until the next call of Next().
    ByteView key() const { return key_; }
    ByteView value() const { return *value_; }

   private:
    friend class SpillMap;
    struct Source;
    // As Next(), but also stops at erased keys.
    Result<bool> NextRecord();
    Status Start();
    // Returns whether the source has another record within the range.
    Result<bool> Step(Source* source) const;
    void Push(Source* source);
    Status Advance(Source* source);
    Result<bool> TakeCurrent();
    bool Later(const Source* a, const Source* b) const;

    const SpillMap& map_;
    const Bytes start_;
    const Bytes end_;
    const bool reverse_;
    size_t first_run_ = 0;  // a merge leaves out older runs
    bool started_ = false;
    std::vector<Source> sources_;
    std::vector<Source*> heap_;  // those that have a record, except current_
    Source* current_ = nullptr;
    ByteView key_;
    std::optional<ByteView> value_;
    Bytes long_value_;
  };

 private:
  // The runs whose ranges contain a key, newest first. No run begins or ends strictly between
  // `above` and `below`, so the list holds for all keys there. A change of the runs resets it.
  struct Candidates {
    ByteView above;
    ByteView below;
    std::vector<const SortedRun*> runs;
  };

  // Requires key <= last_in_runs_. Takes constant time for keys that come in order.
  const std::vector<const SortedRun*>& CandidatesFor(ByteView key) const;
  Status Flush();
  Status MergeFrom(size_t first_run);

  const Space space_;
  const size_t allowance_;
  Memtable memtable_;
  std::vector<std::unique_ptr<SortedRun>> runs_;  // oldest first
  Bytes last_in_runs_;                            // no run has a greater key
  mutable bool searched_ = false;                 // the runs, since the last Flush()
  mutable Candidates candidates_;
  mutable Bytes long_value_;
};

}  // namespace borealis::spill
