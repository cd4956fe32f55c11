// An external merge sort. Internal to the executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "writer-node/executor/sort.h"
#include "writer-node/executor/spool.h"

namespace borealis::executor {

// Sorts in memory; with a limit it keeps only the best rows, in a heap. Beyond work_mem it writes
// sorted runs to a file and merges them all at once, which takes one page of memory for each.
// The sort is stable if there is no limit.
class Sorter {
 public:
  Sorter(ExecState* state, RowLess less);

  // Forgets all rows. Only the first `keep` of the next result have to be right.
  void Reset(size_t keep = SIZE_MAX);
  SqlStatus Add(std::span<const Datum> row);
  // Follows the last Add().
  SqlStatus Sort();
  // Returns false at the end.
  SqlResult<bool> Next(Row* row);
  const RowLess& less() const { return less_; }

 private:
  struct Run {
    RowStore::Reader reader;
    size_t next = 0;
    size_t end = 0;
    const Row* head = nullptr;
  };
  // Of equal rows the one of the earlier run comes first, which keeps the sort stable.
  struct Later {
    const RowLess& less;
    bool operator()(const Run* a, const Run* b) const {
      const int order = less.Compare(*a->head, *b->head);
      return order != 0 ? order > 0 : a > b;
    }
  };

  SqlStatus WriteRun();
  SqlStatus Advance(Run* run);

  ExecState* const state_;
  const RowLess less_;
  size_t keep_ = SIZE_MAX;
  MemoryAccount memory_;
  std::vector<Row> rows_;
  size_t position_ = 0;
  Spool spilled_;
  std::vector<Run> runs_;
  std::vector<Run*> unfinished_;  // a heap
};

}  // namespace borealis::executor
