// Decodes several stored rows column by column. Within a row each value can be found only after the
// one before it. Across rows the processor can overlap that work, and the loops stay short.
#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "common/base/check.h"
#include "common/sql/row.h"
#include "common/sql/row_format.h"

namespace borealis::sql {
namespace {

// The columns of a row that are still to be read.
struct UnreadColumns {
  const char* at;
  const char* end;
  uint64_t count;
};

// Skips a row's header. Returns false unless the row is of at least that schema version.
inline bool SkipRowHeader(UnreadColumns* row, uint64_t version_min) {
  uint64_t version = 0;
  return row->at != row->end && *row->at++ == row_format::kRowFormat &&
         row_format::ReadSmallAt(&row->at, row->end, &version) && version >= version_min &&
         row_format::ReadSmallAt(&row->at, row->end, &row->count);
}

// Steps over the columns before `id` and reads that one. Returns false if it is not of a common
// kind, or if the row is damaged.
[[gnu::always_inline]] inline bool ReadAnyColumn(uint64_t id, DatumKind kind, ByteView whole,
                                                 UnreadColumns* row, Datum* out) {
  const char* const last = whole.size() >= 8 ? row->end - 8 : nullptr;
  for (const char* at = row->at;; row->at = at) {
    if (at == row->end) {
      if (row->count != 0) return false;
      break;
    }
    uint64_t head = 0;
    if (!row_format::ReadSmallAt(&at, row->end, &head)) return false;
    if (head >> 3 > id) break;
    --row->count;
    if (head >> 3 == id) {
      row->at = at;
      return row_format::ReadValueAt<true>(head & 7, kind, &row->at, row->end, last, out);
    }
    if (!row_format::ReadValueAt<true>(head & 7, kind, &at, row->end, last, nullptr)) return false;
  }
  out->SetNull();
  return true;
}

// Steps over integers as long as they have a head of one byte below `head_limit` and are not near
// the row's end. Returns true if it came to `wanted_head`, and has read its value.
[[gnu::always_inline]] inline bool ReadLeadingIntegers(uint64_t head_limit, uint64_t wanted_head,
                                                       UnreadColumns* row, Datum* out) {
  while (row->end - row->at > 8) {
    const uint64_t head = static_cast<uint8_t>(*row->at);
    const uint64_t word = GetU64(row->at + 1);
    const uint64_t ends = row_format::LastBytesOf(word);
    if (ends == 0) break;
    const char* const next = row->at + 2 + static_cast<unsigned>(std::countr_zero(ends)) / 8;
    if (head == wanted_head) {
      out->SetInt(row_format::UnZigZag(row_format::VarintOfWord(word, ends)));
      row->at = next;
      --row->count;
      return true;
    }
    if (head >= head_limit || (head & 7) != row_format::kFormInt) break;
    row->at = next;
    --row->count;
  }
  return false;
}

}  // namespace

Status RowDecoder::BorrowRows(std::span<const ByteView> rows, std::span<const ByteView> later,
                              Datum* out, size_t width) const {
  constexpr uint64_t kLongHead = 0x80, kNoHead = 0x100;
  constexpr size_t kSecondPrefetchOffset = 32;
  static_assert(kRowsTogether <= 32);
  BOREALIS_CHECK(rows.size() <= kRowsTogether);
  std::array<UnreadColumns, kRowsTogether> unread;
  uint32_t uncommon = 0;  // a bit for each row that is left to BorrowValues()
  const auto give_up = [&](size_t i) {
    uncommon |= 1u << i;
    unread[i].at = unread[i].end;
  };
  for (size_t i = 0; i < rows.size(); ++i) {
    UnreadColumns row{rows[i].data(), rows[i].data() + rows[i].size(), 0};
    const bool common = SkipRowHeader(&row, newest_added_);
    unread[i] = row;
    if (!common) give_up(i);
  }
  // A burst of prefetches would stall the processor, so they are spread over the first two columns.
  size_t prefetch_offset = 0;
  for (const Wanted column : by_id_) {
    const uint64_t head_limit = std::min(uint64_t{column.id} << 3, kLongHead);
    const bool is_short_integer = column.kind == DatumKind::kInt && head_limit < kLongHead;
    const uint64_t head = is_short_integer ? head_limit | row_format::kFormInt : kNoHead;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (i < later.size()) {
        __builtin_prefetch(later[i].data() + std::min(later[i].size(), prefetch_offset));
      }
      Datum* const value = out + i * width + column.slot;
      UnreadColumns row = unread[i];
      const bool read = ReadLeadingIntegers(head_limit, head, &row, value) ||
                        ReadAnyColumn(column.id, column.kind, rows[i], &row, value);
      unread[i] = row;
      if (!read) give_up(i);
    }
    if (std::exchange(prefetch_offset, kSecondPrefetchOffset) != 0) later = {};
  }
  for (; uncommon != 0; uncommon &= uncommon - 1) {
    const auto i = static_cast<size_t>(std::countr_zero(uncommon));
    RETURN_IF_ERROR(BorrowValues(rows[i], out + i * width));
  }
  return Status::Ok();
}

}  // namespace borealis::sql
