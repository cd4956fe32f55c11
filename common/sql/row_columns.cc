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

// The bytes in front of the values of one column. Ids from 2048 on have none of these heads.
class ColumnHeads {
 public:
  explicit ColumnHeads(uint32_t id)
      : bytes_(id < 16 ? 1 : 2),
        mask_(id < 16 ? 0xff : 0xffff),
        base_(id < 16     ? id << 3
              : id < 2048 ? (id << 3 & 0x7f) | 0x80 | (id >> 4) << 8
                          : UINT32_MAX) {}

  // Steps over the column if it comes next, is an integer or a short string or numeric, and is not
  // near the row's end. Returns whether it has. With kRead it stores the value, which must then be
  // of that kind. Otherwise the row is unchanged.
  template <bool kRead>
  [[gnu::always_inline]] bool Step(DatumKind kind, UnreadColumns* row, Datum* out) const {
    if (row->end - row->at < 10) return false;
    const uint32_t form = (GetU16(row->at) & mask_) ^ base_;
    const char* const value = row->at + bytes_;
    const uint64_t word = GetU64(value);
    if (form == row_format::kFormInt) {
      const uint64_t ends = row_format::LastBytesOf(word);
      if (ends == 0 || (kRead && kind != DatumKind::kInt)) return false;
      if (kRead) out->SetInt(row_format::UnZigZag(row_format::VarintOfWord(word, ends)));
      row->at = value + 1 + static_cast<unsigned>(std::countr_zero(ends)) / 8;
    } else {
      const bool numeric = form == row_format::kFormNumeric;
      const auto size = static_cast<ptrdiff_t>(word & 0xff);
      if ((!numeric && form != row_format::kFormString) || size >= 0x80 ||
          size >= row->end - value) {
        return false;
      }
      if (kRead && !BorrowBytes(numeric, kind, {value + 1, static_cast<size_t>(size)}, out)) {
        return false;
      }
      row->at = value + 1 + size;
    }
    --row->count;
    return true;
  }

 private:
  [[gnu::always_inline]] static bool BorrowBytes(bool numeric, DatumKind kind, ByteView bytes,
                                                 Datum* out) {
    int64_t units = 0;
    int scale = 0;
    if (numeric ? kind != DatumKind::kNumeric || !ReadShortNumeric(bytes, &units, &scale)
                : kind != DatumKind::kString) {
      return false;
    }
    out->Borrow(kind, bytes);
    return true;
  }

  const size_t bytes_;
  const uint32_t mask_;
  const uint32_t base_;  // the head with form 0
};

// Brings the rows of the next call into the cache. A burst of prefetches would stall the processor,
// so each pass over the rows asks for one more line of each.
class RowPrefetcher {
 public:
  explicit RowPrefetcher(std::span<const ByteView> rows) : rows_(rows) {}

  void Touch(size_t i) const {
    if (i >= rows_.size()) return;
    const ByteView row = rows_.data()[i];
    __builtin_prefetch(row.data() + std::min(row.size(), offset_));
  }
  void EndPass() {
    constexpr size_t kStepBytes = 48, kOffsetMax = 96;
    offset_ += kStepBytes;
    if (offset_ > kOffsetMax) rows_ = {};
  }

 private:
  std::span<const ByteView> rows_;
  size_t offset_ = 0;
};

}  // namespace

Status RowDecoder::BorrowRows(std::span<const ByteView> rows, std::span<const ByteView> later,
                              Datum* out, size_t width) const {
  constexpr uint32_t kSkippedIdsMax = 64;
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
  RowPrefetcher prefetcher(later);
  UnreadColumns* const states = unread.data();
  const size_t count = rows.size();
  uint32_t next_id = 1;
  for (const Wanted column : by_id_) {
    // What these passes leave, such as a long string, ReadAnyColumn() steps over.
    for (uint32_t id = next_id; id < column.id && id < next_id + kSkippedIdsMax; ++id) {
      const ColumnHeads heads(id);
      for (size_t i = 0; i < count; ++i) {
        prefetcher.Touch(i);
        heads.Step<false>(DatumKind::kNull, &states[i], nullptr);
      }
      prefetcher.EndPass();
    }
    next_id = column.id + 1;
    const ColumnHeads heads(column.id);
    for (size_t i = 0; i < count; ++i) {
      prefetcher.Touch(i);
      Datum* const value = out + i * width + column.slot;
      if (heads.Step<true>(column.kind, &states[i], value)) continue;
      if (!ReadAnyColumn(column.id, column.kind, rows[i], &states[i], value)) give_up(i);
    }
    prefetcher.EndPass();
  }
  for (; uncommon != 0; uncommon &= uncommon - 1) {
    const auto i = static_cast<size_t>(std::countr_zero(uncommon));
    RETURN_IF_ERROR(BorrowValues(rows[i], out + i * width));
  }
  return Status::Ok();
}

}  // namespace borealis::sql
