// Computes count, sum, avg, min and max over the integers and decimals of one segment.
#pragma once

#include <optional>
#include <vector>

#include "common/fragment/runner.h"
#include "storage-node/columns/arithmetic.h"
#include "storage-node/columns/predicate.h"

namespace borealis::columns {

// Keeps 64-bit totals for each combination of a Grouping, and hands them to the runner at the end.
// Serves one scan of one segment. Borrows the view and the runner.
class Accumulators {
 public:
  // Returns none if a call of the runner's fragment cannot be computed in this way. With
  // `other_rows`, the runner also gets rows that lie between those of the segment.
  static std::optional<Accumulators> Make(const SegmentView& view, fragment::Runner* runner,
                                          bool other_rows);

  // Returns whether the totals of so many combinations stay within their bound of memory.
  bool HasRoomFor(size_t combinations) const;
  // Adds the selected rows of a block. `numbers` has their combinations, of which there are `size`.
  void Add(size_t first_row, Selection rows, const uint32_t* numbers, uint32_t size);
  // Merges the totals of combination i + 1 into the runner's group groups[i], unless that is
  // KeyTable::kAbsent.
  sql::SqlStatus Flush(std::span<const uint32_t> groups);

 private:
  struct Total {
    Fold fold = Fold::kCount;
    size_t step = 0;                  // unless it counts
    std::vector<int64_t> cells = {};  // by combination, and then by lane
  };
  // The totals over the rows for which `keep` holds. The first one counts them.
  struct Subset {
    Predicate keep;
    std::vector<Total> totals;
  };
  // Where the result of a call is found, or with CASE the part of it that one branch contributes.
  struct Source {
    size_t call = 0;
    size_t subset = 0;
    size_t total = 0;
    bool numeric = false;
  };

  Accumulators(const SegmentView& view, fragment::Runner* runner)
      : view_(&view), runner_(runner), arithmetic_(&view) {}
  bool AddCall(size_t index, bool other_rows);
  // Adds the total of `arg`, which may be null, for a branch of the call's CASE or for all of it.
  bool AddSource(size_t index, Fold fold, const sql::Expr* arg, std::optional<size_t> branch);
  std::optional<Predicate> RowsOf(const fragment::Call& call, std::optional<size_t> branch) const;
  void AddToSubset(Subset* subset, size_t first_row, Selection rows, const uint32_t* numbers,
                   uint32_t size);
  sql::Datum SavedState(const Source& source, uint32_t number) const;

  const SegmentView* view_;
  fragment::Runner* runner_;
  Arithmetic arithmetic_;
  std::vector<Subset> subsets_;
  std::vector<Source> sources_;
};

}  // namespace borealis::columns
