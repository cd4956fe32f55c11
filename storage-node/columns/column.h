// Holds the values of one column of a segment, compressed. It needs no schema, because a stored row
// names the form of each of its values (docs/formats/rows.md).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/datum.h"
#include "common/sql/row_format.h"
#include "storage-node/columns/kernels.h"

namespace borealis::columns {

// Borrows one value of a stored row. `bytes` is all that follows its head.
struct Cell {
  uint8_t form = sql::row_format::kFormNull;
  ByteView bytes = {};
  friend bool operator==(const Cell&, const Cell&) = default;
};

// Returns the bytes that follow the length of a string or numeric.
inline std::optional<ByteView> ContentOf(ByteView bytes) {
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  uint64_t size = 0;
  const bool read = sql::row_format::ReadSmallAt(&at, end, &size);
  if (!read || size != static_cast<uint64_t>(end - at)) return std::nullopt;
  return ByteView(at, size);
}

// Decodes a cell. Strings and numerics borrow its bytes. Returns false if it is malformed.
bool BorrowCell(const Cell& cell, sql::Datum* out);

// Keeps strings side by side.
class StringPool {
 public:
  // Appends the concatenation of the two as one string.
  void Add(ByteView head, ByteView tail = {});
  void ShrinkToFit();

  size_t size() const { return ends_.size(); }
  ByteView operator[](size_t index) const {
    const uint32_t start = index == 0 ? 0 : ends_[index - 1];
    return {bytes_.data() + start, ends_[index] - start};
  }
  size_t memory_bytes() const { return bytes_.capacity() + ends_.capacity() * sizeof(uint32_t); }

 private:
  Bytes bytes_;
  std::vector<uint32_t> ends_;
};

// Is immutable, so any thread may read it. Except in kPlain, each row has a code of 0, 1, 2, 4 or 8
// bytes, and rows with equal codes have identical values.
class Column {
 public:
  enum class Encoding : uint8_t {
    // In these three a value is the number min() + code, and numbers are ordered like their values.
    // NULL has the code after that of max().
    kInteger,
    kDecimal,     // numerics of one scale and up to 18 digits, in units of their last digit
    kDouble,      // without NaN
    kDictionary,  // the code is the position of an entry, which may be NULL
    kPlain,       // there is an entry for each row
  };

  // Chooses the first encoding that fits. Requires less than 4 GiB of cells.
  static Column Encode(std::span<const Cell> cells);
  // Returns a column in which every row has that value.
  static Column Constant(const Cell& cell) { return Encode({&cell, 1}); }

  Encoding encoding() const { return encoding_; }
  bool has_numbers() const { return encoding_ <= Encoding::kDouble; }
  bool has_codes() const { return encoding_ != Encoding::kPlain; }
  bool has_nulls() const { return has_nulls_; }
  // These four require has_numbers().
  int64_t min() const { return min_; }
  int64_t max() const { return max_; }
  int scale() const { return scale_; }
  uint64_t code_of_max() const { return static_cast<uint64_t>(max_) - static_cast<uint64_t>(min_); }
  // Returns the largest code, that of NULL included.
  uint64_t code_max() const {
    return has_numbers() ? code_of_max() + (has_nulls_ ? 1 : 0) : entries_.size() - 1;
  }

  // Returns the codes from a row on. Requires has_codes().
  CodeBlock CodesFrom(size_t row) const { return {codes_.data() + row * width_, width_}; }
  // Returns the row's code, or in kPlain the row itself.
  uint64_t CodeAt(size_t row) const {
    const char* const at = codes_.data() + row * width_;
    if (width_ == 1) return static_cast<uint8_t>(*at);
    if (width_ == 2) return GetU16(at);
    if (width_ == 0) return has_codes() ? 0 : row;
    return width_ == 4 ? GetU32(at) : GetU64(at);
  }

  // Returns the entry of a code. Requires !has_numbers().
  Cell Entry(uint64_t code) const {
    const ByteView entry = entries_[code];
    return {static_cast<uint8_t>(entry[0]), {entry.data() + 1, entry.size() - 1}};
  }
  bool IsNull(uint64_t code) const {
    return has_numbers() ? code > code_of_max() : Entry(code).form == sql::row_format::kFormNull;
  }
  // Decodes the value of a code, which may borrow from the column. Returns false if it is
  // malformed.
  bool Borrow(uint64_t code, sql::Datum* out) const;

  // Writes the value of a code as a stored row has it, after the head of column `id`, and returns
  // the end. Requires that it is not NULL, and room for stored_bytes_max().
  char* WriteStored(uint32_t id, uint64_t code, char* out) const;
  size_t stored_bytes_max() const { return stored_bytes_max_; }

  size_t memory_bytes() const {
    return sizeof(*this) + codes_.capacity() + entries_.memory_bytes();
  }

 private:
  bool EncodeNumbers(std::span<const Cell> cells);
  bool EncodeDictionary(std::span<const Cell> cells);
  void AddEntry(const Cell& cell);
  void SetCodes(std::span<const uint64_t> codes);
  int64_t NumberOf(uint64_t code) const {
    return static_cast<int64_t>(static_cast<uint64_t>(min_) + code);
  }

  Encoding encoding_ = Encoding::kPlain;
  bool has_nulls_ = false;
  uint8_t width_ = 0;  // of a code
  int scale_ = 0;
  int64_t min_ = 0;
  int64_t max_ = 0;
  size_t stored_bytes_max_ = 0;
  Bytes codes_;
  StringPool entries_;  // each is a form and the bytes of a cell
};

// Writes a varint, and returns its end.
inline char* WriteVarint(uint64_t value, char* out) {
  for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out++ = static_cast<char>(value);
  return out;
}

}  // namespace borealis::columns
