// Applies a fragment's filter to the blocks of a segment.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "common/fragment/runner.h"
#include "storage-node/columns/predicate.h"

namespace borealis::columns {

// Conjuncts that have a predicate come first, as those cannot fail. The others then see decoded
// rows, in their own order. None overtakes a barrier (fragment::IsBarrier()).
//
// Serves one request, and borrows the runner.
class BlockFilter {
 public:
  explicit BlockFilter(fragment::Runner* runner);

  // Prepares for the blocks of a segment, and borrows the view until the next call.
  void Bind(const SegmentView& view);
  // Returns whether the minima, maxima and dictionaries of the segment rule out all of its rows.
  bool rejects_all() const { return predicate_.is_never(); }
  // Returns the rows of a block that are in the mask and pass. They are stored in `out`.
  sql::SqlResult<Selection> Apply(size_t first_row, std::span<uint8_t> mask, uint16_t* out);

 private:
  struct Conjunct {
    Conjunct(const sql::Expr* condition, fragment::Runner* runner);
    const sql::Expr* expr;
    std::vector<uint32_t> slots;
    sql::BatchFilter filter;
  };

  void AddConjuncts(const sql::Expr& condition);
  void BindKeyFilters(std::vector<Predicate>* parts);
  size_t KeepMatching(const fragment::KeyFilter& filter, size_t first_row,
                      std::span<uint16_t> rows) const;
  Predicate WithinTopBound() const;
  sql::SqlResult<size_t> KeepPassing(Conjunct* conjunct, size_t first_row,
                                     std::span<uint16_t> rows);

  fragment::Runner* const runner_;
  std::deque<Conjunct> conjuncts_;
  sql::BatchBuffer decoded_;

  const SegmentView* view_ = nullptr;
  Predicate predicate_ = Predicate::Always();
  std::vector<Conjunct*> remaining_;  // those that are not part of predicate_
  bool behind_barrier_ = false;       // one of those is a barrier
  // The fragment's key filters that come before the remaining conjuncts, and the others.
  std::vector<const fragment::KeyFilter*> early_filters_, late_filters_;
  Predicate top_bound_ = Predicate::Always();
  size_t blocks_ = 0;  // since Bind()
};

}  // namespace borealis::columns
