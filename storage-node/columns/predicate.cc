#include "storage-node/columns/predicate.h"

#include <algorithm>
#include <array>
#include <utility>

namespace borealis::columns {
namespace {

constexpr std::array<uint16_t, kBlockRows> kWholeBlock = [] {
  std::array<uint16_t, kBlockRows> rows{};
  for (size_t i = 0; i < rows.size(); ++i) rows[i] = static_cast<uint16_t>(i);
  return rows;
}();

}  // namespace

Predicate Predicate::Range(const Column& column, uint64_t low, uint64_t high) {
  if (low == 0 && high == column.code_max()) return Always();
  Predicate range(Kind::kRange);
  range.column_ = &column;
  range.low_ = low;
  range.high_ = high;
  return range;
}

Predicate Predicate::Listed(const Column& column, std::vector<uint8_t> codes) {
  const auto first = std::ranges::find(codes, 1);
  if (first == codes.end()) return Never();
  const auto after = std::find(first, codes.end(), 0);
  if (std::find(after, codes.end(), 1) == codes.end()) {
    return Range(column, first - codes.begin(), after - codes.begin() - 1);
  }
  Predicate listed(Kind::kListed);
  listed.column_ = &column;
  listed.listed_ = std::move(codes);
  return listed;
}

Predicate Predicate::Nulls(const Column& column, bool null) {
  if (!column.has_nulls()) return null ? Never() : Always();
  if (column.has_numbers()) {
    return null ? Range(column, column.code_max(), column.code_max())
                : Range(column, 0, column.code_of_max());
  }
  if (!column.has_codes()) {
    return ByRow([&column, null](size_t row) { return column.IsNull(row) == null; });
  }
  std::vector<uint8_t> codes(column.code_max() + 1);
  for (size_t code = 0; code < codes.size(); ++code) codes[code] = column.IsNull(code) == null;
  return Listed(column, std::move(codes));
}

Predicate Predicate::Ordered(Arithmetic arithmetic, size_t left, size_t right, int orders) {
  Predicate ordered(Kind::kOrdered);
  ordered.arithmetic_ = std::make_unique<Arithmetic>(std::move(arithmetic));
  ordered.low_ = left;
  ordered.high_ = right;
  ordered.orders_ = orders;
  return ordered;
}

Predicate Predicate::ByRow(std::function<bool(size_t row)> test) {
  Predicate by_row(Kind::kByRow);
  by_row.test_ = std::move(test);
  return by_row;
}

Predicate Predicate::Except(Predicate other) {
  if (other.is_always()) return Never();
  if (other.is_never()) return Always();
  Predicate except(Kind::kExcept);
  except.parts_.push_back(std::move(other));
  return except;
}

Predicate Predicate::All(std::vector<Predicate> parts) {
  Predicate all = Always();
  for (Predicate& part : parts) {
    if (part.is_never()) return Never();
    if (!part.is_always()) all.parts_.push_back(std::move(part));
  }
  if (all.parts_.size() == 1) return std::move(all.parts_[0]);
  return all;
}

Predicate Predicate::Any(std::vector<Predicate> parts) {
  Predicate any = Never();
  for (Predicate& part : parts) {
    if (part.is_always()) return Always();
    if (!part.is_never()) any.parts_.push_back(std::move(part));
  }
  if (any.parts_.size() == 1) return std::move(any.parts_[0]);
  return any;
}

void Predicate::Apply(size_t first_row, std::span<uint8_t> mask) {
  switch (kind_) {
    case Kind::kRange:
      return KeepRange(column_->CodesFrom(first_row), low_, high_, mask);
    case Kind::kListed:
      return KeepListed(column_->CodesFrom(first_row), listed_.data(), mask);
    case Kind::kOrdered:
      return ApplyOrdered(first_row, mask);
    case Kind::kAll:
      for (Predicate& part : parts_) part.Apply(first_row, mask);
      return;
    case Kind::kAny:
      return ApplyAny(first_row, mask);
    case Kind::kExcept:
      return ApplyExcept(first_row, mask);
    case Kind::kByRow:
      return ApplyByRow(first_row, mask);
  }
}

void Predicate::ApplyAny(size_t first_row, std::span<uint8_t> mask) {
  std::array<uint8_t, kBlockRows> untested, found;
  std::ranges::copy(mask, untested.begin());
  std::ranges::fill(mask, 0);
  for (Predicate& part : parts_) {
    std::copy_n(untested.begin(), mask.size(), found.begin());
    part.Apply(first_row, {found.data(), mask.size()});
    MoveMatches(found.data(), mask.data(), {untested.data(), mask.size()});
  }
}

void Predicate::ApplyExcept(size_t first_row, std::span<uint8_t> mask) {
  std::array<uint8_t, kBlockRows> found, unused{};
  std::ranges::copy(mask, found.begin());
  parts_[0].Apply(first_row, {found.data(), mask.size()});
  MoveMatches(found.data(), unused.data(), mask);
}

void Predicate::ApplyOrdered(size_t first_row, std::span<uint8_t> mask) {
  arithmetic_->Run(first_row, {kWholeBlock.data(), mask.size()});
  KeepOrdered(arithmetic_->values(low_), arithmetic_->values(high_), orders_, mask);
}

void Predicate::ApplyByRow(size_t first_row, std::span<uint8_t> mask) const {
  std::array<uint16_t, kBlockRows> rows;
  for (const uint16_t row : Selection(rows.data(), SelectRows(mask, rows.data()))) {
    mask[row] = test_(first_row + row) ? 1 : 0;
  }
}

Predicate WithoutNulls(const sql::Expr& expr, const SegmentView& view) {
  std::vector<uint32_t> slots;
  AddSlots(expr, &slots);
  std::vector<Predicate> parts;
  for (const uint32_t slot : slots) parts.push_back(Predicate::Nulls(view.column(slot), false));
  return Predicate::All(std::move(parts));
}

}  // namespace borealis::columns
