#include "storage-node/columns/segment_view.h"

#include <algorithm>

#include "common/fragment/portable.h"

namespace borealis::columns {
namespace {

constexpr size_t kRowHeaderBytesMax = 11;
constexpr size_t kValueBytesMax = 1u << 20;  // that functions are given, as from stored rows

}  // namespace

SegmentView::SegmentView(const Segment& segment, std::span<const sql::RowColumn> columns)
    : declared_(columns), rows_(segment.rows()), stored_bytes_max_(kRowHeaderBytesMax) {
  for (const sql::RowColumn& declared : columns) {
    const Column* column = segment.Find(declared.id.value());
    if (column == nullptr) column = &derived_.emplace_back(Column::Constant({}));
    if (!declared.missing.is_null() && segment.schema_versions().min() < declared.added) {
      column = WithDefault(segment, column, declared);
    }
    columns_.push_back(column);
    newest_added_ = std::max(newest_added_, declared.added);
    stored_bytes_max_ += column->stored_bytes_max();
  }
}

const Column* SegmentView::WithDefault(const Segment& segment, const Column* stored,
                                       const sql::RowColumn& declared) {
  Bytes encoded;
  sql::EncodeDatum(declared.missing, &encoded);
  Cell missing{static_cast<uint8_t>(encoded[0]), ByteView(encoded).substr(1)};
  if (missing.form == sql::row_format::kFormInterval) missing.form = sql::row_format::kFormString;
  const Column& versions = segment.schema_versions();
  if (versions.max() < declared.added) return &derived_.emplace_back(Column::Constant(missing));

  std::vector<Cell> cells(rows_, missing);
  // Numbers are written out again, each after a head of one byte that is just its form.
  Bytes numbers(stored->has_numbers() ? rows_ * stored->stored_bytes_max() : 0, '\0');
  char* at = numbers.data();
  for (size_t row = 0; row < rows_; ++row) {
    if (versions.min() + static_cast<int64_t>(versions.CodeAt(row)) < declared.added) continue;
    const uint64_t code = stored->CodeAt(row);
    if (stored->IsNull(code)) {
      cells[row] = {};
    } else if (stored->has_numbers()) {
      const char* const head = std::exchange(at, stored->WriteStored(0, code, at));
      cells[row] = {static_cast<uint8_t>(*head), {head + 1, at}};
    } else {
      cells[row] = stored->Entry(code);
    }
  }
  return &derived_.emplace_back(Column::Encode(cells));
}

bool SegmentView::Borrow(size_t slot, uint64_t code, sql::Datum* out) const {
  return columns_[slot]->Borrow(code, out) && out->memory_bytes() <= kValueBytesMax &&
         fragment::IsPortableValue(declared_[slot].type.oid, *out);
}

sql::SqlResult<sql::RowBatch> SegmentView::Decode(std::span<const uint32_t> slots, size_t first_row,
                                                  Selection rows, sql::BatchBuffer* buffer) const {
  buffer->Reserve(rows.size());
  for (const uint32_t slot : slots) {
    const Column& values = *columns_[slot];
    for (size_t i = 0; i < rows.size(); ++i) {
      if (!Borrow(slot, values.CodeAt(first_row + rows[i]), buffer->row(i) + slot)) {
        return sql::SqlStatus("54000", "a stored value is too large, or not of its column's type");
      }
    }
  }
  return buffer->First(rows.size());
}

char* SegmentView::WriteStored(size_t row, char* out) const {
  size_t count = columns_.size();
  for (const Column* values : columns_) {
    if (values->has_nulls() && values->IsNull(values->CodeAt(row))) --count;
  }
  *out++ = sql::row_format::kRowFormat;
  out = WriteVarint(count, WriteVarint(newest_added_, out));
  for (size_t slot = 0; slot < columns_.size(); ++slot) {
    const Column& values = *columns_[slot];
    const uint64_t code = values.CodeAt(row);
    if (values.has_nulls() && values.IsNull(code)) continue;
    out = values.WriteStored(declared_[slot].id.value(), code, out);
  }
  return out;
}

void AddSlots(const sql::Expr& expr, std::vector<uint32_t>* slots) {
  sql::Visit(expr, [slots](const sql::Expr& node) {
    if (node.kind == sql::ExprKind::kColumn && std::ranges::count(*slots, node.slot) == 0) {
      slots->push_back(node.slot);
    }
    return true;
  });
}

}  // namespace borealis::columns
