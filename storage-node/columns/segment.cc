#include "storage-node/columns/segment.h"

#include <algorithm>
#include <utility>

namespace borealis::columns {
namespace {

// A column is kept although no scan has asked for it if it takes at most so much for each row.
constexpr size_t kNarrowColumnBytes = 9;
constexpr size_t kSmallColumnBytes = 1024;  // in all
// Sparse columns can take far more than the stored rows do.
constexpr size_t kUnwantedBytesMax = 16u << 20, kSegmentBytesMax = 128u << 20;

// Walks over the values of one stored row.
class RowCursor {
 public:
  static constexpr uint64_t kEnd = UINT64_MAX;

  // Reads the header, and stores the schema version as an integer's cell in `version`.
  bool Open(ByteView row, Bytes* version) {
    at_ = row.data();
    end_ = at_ + row.size();
    uint64_t number = 0;
    if (at_ == end_ || *at_++ != sql::row_format::kRowFormat || !ReadVarint(&number) ||
        number > UINT32_MAX || !ReadVarint(&left_)) {
      return false;
    }
    PutVarint(version, sql::row_format::ZigZag(static_cast<int64_t>(number)));
    return ReadHead();
  }

  // Returns the id of the next value, or kEnd.
  uint64_t id() const { return id_; }

  bool Take(Cell* cell) {
    const char* const start = at_;
    if (!sql::row_format::ReadValueAt<true>(form_, sql::DatumKind::kNull, &at_, end_, nullptr,
                                            nullptr)) {
      return false;
    }
    *cell = {form_, {start, at_}};
    return ReadHead();
  }

 private:
  bool ReadVarint(uint64_t* out) { return sql::row_format::ReadSmallAt(&at_, end_, out); }

  bool ReadHead() {
    if (left_ == 0) {
      id_ = kEnd;
      return true;
    }
    --left_;
    uint64_t head = 0;
    if (!ReadVarint(&head) || head >> 3 <= id_ || head >> 3 > UINT32_MAX) return false;
    id_ = head >> 3;
    form_ = head & 7;
    return true;
  }

  const char* at_ = nullptr;
  const char* end_ = nullptr;
  uint64_t left_ = 0;
  uint64_t id_ = 0;
  uint8_t form_ = 0;
};

Status MalformedRow() {
  return Corruption("cannot build a column segment: a stored row is malformed");
}

}  // namespace

KeyList::KeyList(StringPool keys) : size_(keys.size()) {
  if (size_ == 0) return;
  pattern_ = keys[0];
  Bytes differs(pattern_.size(), '\0');
  for (size_t row = 1; row < size_; ++row) {
    const ByteView key = keys[row];
    if (key.size() != pattern_.size()) {
      whole_ = std::move(keys);
      whole_.ShrinkToFit();
      return;
    }
    for (size_t i = 0; i < key.size(); ++i) differs[i] |= static_cast<char>(key[i] ^ pattern_[i]);
  }
  for (uint32_t i = 0; i < differs.size(); ++i) {
    if (differs[i] != 0) varying_.push_back(i);
  }
  varying_bytes_.reserve(size_ * varying_.size());
  for (size_t row = 0; row < size_; ++row) {
    for (const uint32_t position : varying_) varying_bytes_ += keys[row][position];
  }
}

void KeyList::Read(size_t row, Bytes* out) const {
  out->assign(whole_.size() > 0 ? whole_[row] : ByteView(pattern_));
  const char* byte = varying_bytes_.data() + row * varying_.size();
  for (const uint32_t position : varying_) (*out)[position] = *byte++;
}

size_t KeyList::LowerBound(ByteView key) const {
  Bytes probe;
  size_t low = 0;
  for (size_t high = size_; low < high;) {
    const size_t middle = (low + high) / 2;
    Read(middle, &probe);
    if (probe < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

size_t KeyList::memory_bytes() const {
  return whole_.memory_bytes() + pattern_.size() + varying_.size() * sizeof(uint32_t) +
         varying_bytes_.capacity();
}

bool Segment::Has(const ColumnIds& ids) const {
  return std::ranges::none_of(left_out_, [&ids](uint32_t id) { return ids.contains(id); });
}

const Column* Segment::Find(uint32_t id) const {
  const auto found = columns_.find(id);
  return found == columns_.end() ? nullptr : &found->second;
}

size_t Segment::memory_bytes() const {
  size_t bytes = sizeof(*this) + keys_.memory_bytes() + schema_versions_.memory_bytes();
  for (const auto& [id, column] : columns_) bytes += column.memory_bytes();
  return bytes;
}

void SegmentBuilder::Add(ByteView key, ByteView value) {
  keys_.Add(key);
  values_.Add(value);
  bytes_ += key.size() + value.size();
}

Result<Segment> SegmentBuilder::Finish(const ColumnIds& wanted) {
  Segment segment{KeyList(std::move(keys_))};
  segment.stored_bytes_ = bytes_;
  if (rows() == 0) return segment;
  std::vector<RowCursor> cursors(rows());
  std::vector<Bytes> versions(rows());
  std::vector<Cell> cells(rows());
  uint64_t next_id = RowCursor::kEnd;
  for (size_t row = 0; row < rows(); ++row) {
    if (!cursors[row].Open(values_[row], &versions[row])) return MalformedRow();
    cells[row] = {sql::row_format::kFormInt, versions[row]};
    next_id = std::min(next_id, cursors[row].id());
  }
  segment.schema_versions_ = Column::Encode(cells);
  // One column at a time, so that the memory does not depend on the number of columns.
  for (size_t kept_bytes = 0; next_id != RowCursor::kEnd;) {
    const auto id = static_cast<uint32_t>(std::exchange(next_id, RowCursor::kEnd));
    for (size_t row = 0; row < rows(); ++row) {
      cells[row] = {};
      if (cursors[row].id() == id && !cursors[row].Take(&cells[row])) return MalformedRow();
      next_id = std::min(next_id, cursors[row].id());
    }
    Column column = Column::Encode(cells);
    const size_t size = column.memory_bytes();
    if (wanted.contains(id) || (size <= kSmallColumnBytes + kNarrowColumnBytes * rows() &&
                                kept_bytes + size <= kUnwantedBytesMax)) {
      kept_bytes += size;
      if (kept_bytes > kSegmentBytesMax) return ResourceExhausted("a column segment is too large");
      segment.columns_.emplace(id, std::move(column));
    } else {
      segment.left_out_.insert(id);
    }
  }
  return segment;
}

}  // namespace borealis::columns
