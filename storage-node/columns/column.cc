#include "storage-node/columns/column.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>

#include "common/sql/numbers/small_numeric.h"
#include "common/sql/row.h"

namespace borealis::columns {
namespace {

namespace format = sql::row_format;

constexpr size_t kDictionaryEntriesMax = 4096;
constexpr size_t kHeadBytesMax = 5;
constexpr size_t kNumberBytesMax = 11;  // of a decimal, with its length

// Maps the bits of a double to an integer of the same order, and back.
int64_t FlipNegative(int64_t bits) {
  return bits < 0 ? bits ^ INT64_MAX : bits;
}

// Returns false if the cell has no place in an encoding of numbers.
bool ReadNumber(const Cell& cell, int64_t* number, int* scale) {
  if (cell.form == format::kFormInt) {
    const char* at = cell.bytes.data();
    uint64_t zigzag = 0;
    if (!format::ReadVarintAt(&at, at + cell.bytes.size(), &zigzag)) return false;
    *number = format::UnZigZag(zigzag);
    return true;
  }
  if (cell.form == format::kFormDouble && cell.bytes.size() == sizeof(double)) {
    const auto bits = static_cast<int64_t>(GetU64(cell.bytes.data()));
    *number = FlipNegative(bits);
    return !std::isnan(std::bit_cast<double>(bits));
  }
  if (cell.form != format::kFormNumeric) return false;
  const std::optional<ByteView> content = ContentOf(cell.bytes);
  return content && sql::ReadShortNumeric(*content, number, scale);
}

// Writes a numeric with its length, and returns the end. Requires room for kNumberBytesMax.
char* WriteDecimal(int64_t units, int scale, char* out) {
  const auto magnitude = static_cast<uint64_t>(std::abs(units));
  const size_t limbs = magnitude == 0 ? 0 : magnitude < sql::kSmallLimbBase ? 1 : 2;
  const size_t size = sql::kSmallHeaderBytes + limbs * 4;
  out[0] = static_cast<char>(size);
  out[1] = units < 0 ? sql::kSmallNegative : '\0';
  out[2] = static_cast<char>(scale);
  SetU32(out + 3, static_cast<uint32_t>(magnitude % sql::kSmallLimbBase));
  SetU32(out + 7, static_cast<uint32_t>(magnitude / sql::kSmallLimbBase));
  return out + 1 + size;
}

}  // namespace

bool BorrowCell(const Cell& cell, sql::Datum* out) {
  if (cell.form == format::kFormString || cell.form == format::kFormNumeric) {
    const std::optional<ByteView> content = ContentOf(cell.bytes);
    const bool numeric = cell.form == format::kFormNumeric;
    if (!content || (numeric && !format::IsValidNumeric(*content))) return false;
    out->Borrow(numeric ? sql::DatumKind::kNumeric : sql::DatumKind::kString, *content);
    return true;
  }
  Bytes encoded(1, static_cast<char>(cell.form));
  encoded += cell.bytes;
  ByteReader in(encoded);
  return sql::DecodeDatum(&in, out).ok();
}

void StringPool::Add(ByteView head, ByteView tail) {
  bytes_.append(head).append(tail);
  ends_.push_back(static_cast<uint32_t>(bytes_.size()));
}

void StringPool::ShrinkToFit() {
  bytes_.shrink_to_fit();
  ends_.shrink_to_fit();
}

Column Column::Encode(std::span<const Cell> cells) {
  Column column;
  column.has_nulls_ =
      std::ranges::any_of(cells, [](const Cell& cell) { return cell.form == format::kFormNull; });
  if (column.EncodeNumbers(cells)) return column;
  if (!column.EncodeDictionary(cells)) {
    for (const Cell& cell : cells) column.AddEntry(cell);
  }
  column.entries_.ShrinkToFit();
  return column;
}

bool Column::EncodeNumbers(std::span<const Cell> cells) {
  const auto first =
      std::ranges::find_if(cells, [](const Cell& cell) { return cell.form != format::kFormNull; });
  int scale = 0;
  int64_t low = 0;
  if (first == cells.end() || !ReadNumber(*first, &low, &scale)) return false;
  int64_t high = low;
  std::vector<uint64_t> codes(cells.size());
  for (size_t i = 0; i < cells.size(); ++i) {
    if (cells[i].form == format::kFormNull) continue;
    int64_t number = 0;
    int own_scale = 0;
    if (cells[i].form != first->form || !ReadNumber(cells[i], &number, &own_scale) ||
        own_scale != scale) {
      return false;
    }
    low = std::min(low, number);
    high = std::max(high, number);
    codes[i] = static_cast<uint64_t>(number);
  }
  if (low == INT64_MIN && high == INT64_MAX) return false;  // no code would be left for NULL
  encoding_ = first->form == format::kFormInt      ? Encoding::kInteger
              : first->form == format::kFormDouble ? Encoding::kDouble
                                                   : Encoding::kDecimal;
  min_ = low;
  max_ = high;
  scale_ = scale;
  stored_bytes_max_ = kHeadBytesMax + kNumberBytesMax;
  for (size_t i = 0; i < cells.size(); ++i) {
    const bool null = cells[i].form == format::kFormNull;
    codes[i] = null ? code_max() : codes[i] - static_cast<uint64_t>(low);
  }
  SetCodes(codes);
  return true;
}

bool Column::EncodeDictionary(std::span<const Cell> cells) {
  // Scans evaluate conditions once for each entry, which pays only if entries are much fewer.
  const size_t entries_max = std::clamp<size_t>(cells.size() / 4, 4, kDictionaryEntriesMax);
  std::vector<uint16_t> slots(std::bit_ceil(entries_max * 4));  // 1 + a code, or 0
  std::vector<Cell> distinct;
  std::vector<uint64_t> codes;
  codes.reserve(cells.size());
  for (const Cell& cell : cells) {
    size_t at = (std::hash<ByteView>()(cell.bytes) + cell.form) & (slots.size() - 1);
    while (slots[at] != 0 && distinct[slots[at] - 1] != cell) at = (at + 1) & (slots.size() - 1);
    if (slots[at] == 0) {
      if (distinct.size() == entries_max) return false;
      distinct.push_back(cell);
      slots[at] = static_cast<uint16_t>(distinct.size());
    }
    codes.push_back(slots[at] - 1);
  }
  encoding_ = Encoding::kDictionary;
  for (const Cell& cell : distinct) AddEntry(cell);
  SetCodes(codes);
  return true;
}

void Column::AddEntry(const Cell& cell) {
  const auto form = static_cast<char>(cell.form);
  entries_.Add({&form, 1}, cell.bytes);
  stored_bytes_max_ = std::max(stored_bytes_max_, kHeadBytesMax + cell.bytes.size());
}

void Column::SetCodes(std::span<const uint64_t> codes) {
  const auto bytes = static_cast<size_t>(std::bit_width(code_max()) + 7) / 8;
  width_ = static_cast<uint8_t>(bytes == 0 ? 0 : std::bit_ceil(bytes));
  if (width_ == 0) return;
  // Each code is written as a whole word, whose upper bytes the next one overwrites.
  codes_.resize(codes.size() * width_ + sizeof(uint64_t));
  for (size_t i = 0; i < codes.size(); ++i) SetU64(codes_.data() + i * width_, codes[i]);
}

bool Column::Borrow(uint64_t code, sql::Datum* out) const {
  if (!has_numbers()) return BorrowCell(Entry(code), out);
  if (IsNull(code)) {
    out->SetNull();
  } else if (encoding_ == Encoding::kInteger) {
    out->SetInt(NumberOf(code));
  } else if (encoding_ == Encoding::kDouble) {
    out->SetDouble(std::bit_cast<double>(FlipNegative(NumberOf(code))));
  } else {
    char bytes[kNumberBytesMax];
    const char* const end = WriteDecimal(NumberOf(code), scale_, bytes);
    *out = sql::Datum::EncodedNumeric({bytes + 1, end});
  }
  return true;
}

char* Column::WriteStored(uint32_t id, uint64_t code, char* out) const {
  const uint64_t head = uint64_t{id} << 3;
  switch (encoding_) {
    case Encoding::kInteger:
      return WriteVarint(format::ZigZag(NumberOf(code)), WriteVarint(head | format::kFormInt, out));
    case Encoding::kDecimal:
      return WriteDecimal(NumberOf(code), scale_, WriteVarint(head | format::kFormNumeric, out));
    case Encoding::kDouble:
      out = WriteVarint(head | format::kFormDouble, out);
      SetU64(out, static_cast<uint64_t>(FlipNegative(NumberOf(code))));
      return out + sizeof(double);
    case Encoding::kDictionary:
    case Encoding::kPlain:
      break;
  }
  const Cell cell = Entry(code);
  return std::ranges::copy(cell.bytes, WriteVarint(head | cell.form, out)).out;
}

}  // namespace borealis::columns
