#include "storage-node/columns/grouping.h"

#include <algorithm>
#include <array>
#include <bit>

#include "common/sql/batch/value_order.h"

namespace borealis::columns {

std::optional<Grouping> Grouping::Make(const SegmentView& view, std::span<const uint32_t> slots) {
  Grouping grouping;
  uint64_t combinations = 1;
  for (const uint32_t slot : slots) {
    const Column& column = view.column(slot);
    if (!column.has_codes() || column.code_max() == UINT64_MAX ||
        __builtin_mul_overflow(combinations, column.code_max() + 1, &combinations)) {
      return std::nullopt;
    }
    grouping.columns_.push_back(&column);
  }
  grouping.size_max_ = std::min<uint64_t>(combinations, view.rows());
  const size_t hashed_size = std::bit_ceil(view.rows() * 2);
  const bool direct = combinations <= hashed_size * 4;
  grouping.numbers_.resize(direct ? combinations : hashed_size);
  if (!direct) grouping.hashed_.resize(hashed_size);
  return grouping;
}

sql::SqlStatus Grouping::Assign(size_t first_row, Selection rows, const OnFirstRow& on_first_row,
                                uint32_t* numbers) {
  std::array<uint64_t, kBlockRows> block;
  uint64_t* const combined = block.data();
  std::fill_n(combined, rows.size(), 0);
  for (const Column* column : columns_) {
    AppendDigits(column->CodesFrom(first_row), rows, column->code_max() + 1, combined);
  }
  uint32_t* const direct = hashed_.empty() ? numbers_.data() : nullptr;
  for (size_t i = 0; i < rows.size(); ++i) {
    uint32_t* const number = direct != nullptr ? direct + combined[i] : FindHashed(combined[i]);
    if (*number == 0) [[unlikely]] {
      *number = ++size_;
      SQL_RETURN_IF_ERROR(on_first_row(rows[i]));
    }
    numbers[i] = *number;
  }
  return {};
}

uint32_t* Grouping::FindHashed(uint64_t combined) {
  const size_t last = numbers_.size() - 1;
  size_t at = sql::MixBits(combined) >> 32 & last;
  while (numbers_[at] != 0 && hashed_[at] != combined) at = (at + 1) & last;
  hashed_[at] = combined;
  return &numbers_[at];
}

}  // namespace borealis::columns
