// Rows as stored: docs/formats/rows.md has them byte by byte.
//
//   u8 format = 1, varint schema version, varint count, then for each column that is not null, by
//   rising column id: varint (column id * 8 + value form), and the value
//
// A column that is absent reads as null, or in a row from before the column as its DEFAULT of then
// (RowColumn::missing). Key columns are stored too, so that a row can be read
// without its key and keeps what a key does not (a numeric's display scale).
#pragma once

#include <span>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/sql/datum.h"

namespace borealis::sql {

struct RowColumn {
  ColumnId id;
  Type type;
  // What rows of schema versions below `added` have for it.
  uint32_t added = 0;
  Datum missing = {};
};

// Holds the stamp of the transaction that wrote a row, as an integer. No column has so high an id.
inline constexpr ColumnId kStampColumn{(1U << 18) - 1};

// Appends a row. columns and values are parallel; columns in any order of id. Requires values of
// the kinds of their types. A stamp of 0 is none.
void EncodeRow(uint32_t schema_version, std::span<const RowColumn> columns, const Datum* values,
               Bytes* out, int32_t stamp = 0);

// Decodes the wanted columns of a row: prepared once for each plan, used for each row.
class RowDecoder {
 public:
  RowDecoder() = default;
  // wanted[i] goes to out[slots[i]]; slots empty: to out[i].
  explicit RowDecoder(std::span<const RowColumn> wanted, std::span<const uint32_t> slots = {});
  // Absent columns become null. kCorruption, kUnsupported (a newer format).
  Status Decode(ByteView row, Datum* out) const;
  // Does the same, but strings and numerics borrow from `row` (datum.h).
  Status BorrowValues(ByteView row, Datum* out) const {
    return ReadCommon<true>(row, out) ? Status() : ReadAny(row, out);
  }
  // Does that for up to kRowsTogether rows, and faster. rows[i] goes to out + i * width. The
  // `later` rows, which the next call will decode, are brought into the cache meanwhile.
  static constexpr size_t kRowsTogether = 32;
  Status BorrowRows(std::span<const ByteView> rows, std::span<const ByteView> later, Datum* out,
                    size_t width) const;
  size_t wanted() const { return by_id_.size(); }

 private:
  struct Wanted {
    uint32_t id;
    DatumKind kind;  // kNull: any
    uint32_t slot;
  };
  struct Missing {
    uint32_t slot;
    uint32_t added;
    Datum value;
  };
  // Handles valid rows whose wanted columns are no arrays or records. Returns false for any other.
  template <bool kBorrow>
  bool ReadCommon(ByteView row, Datum* out) const;
  Status ReadAny(ByteView row, Datum* out) const;

  std::vector<Wanted> by_id_;
  std::vector<Missing> missing_;
  uint32_t newest_added_ = 0;  // of missing_
};

// The schema version a row was written under; kCorruption, kUnsupported.
Result<uint32_t> RowSchemaVersion(ByteView row);

// One value on its own, as in a row but with its form in front (u8): spill files, statistics,
// defaults. A record comes back without its definition.
void EncodeDatum(const Datum& value, Bytes* out);
Status DecodeDatum(ByteReader* in, Datum* out);

}  // namespace borealis::sql
