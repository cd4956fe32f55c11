// Declares the loops that scans of column segments spend their time in.
//
// Each works on one block of rows. A mask has a byte for each row, 0 or 1. A selection lists rows
// of the block by their ascending offsets. On x86-64 the loops are compiled twice, and the loader
// picks the AVX2 version where the processor has it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace borealis::columns {

inline constexpr size_t kBlockRows = 1024;

using Selection = std::span<const uint16_t>;

// Borrows the codes of a block: unsigned integers of `width` bytes each. All are 0 if that is 0.
struct CodeBlock {
  const char* data = nullptr;
  size_t width = 0;
};

// Clears the mask of each row whose code is not in [low, high]. Requires that both fit the width.
void KeepRange(CodeBlock codes, uint64_t low, uint64_t high, std::span<uint8_t> mask);
// Clears the mask of each row for which listed[code] is 0.
void KeepListed(CodeBlock codes, const uint8_t* listed, std::span<uint8_t> mask);
// Clears the mask of each row whose order is not among `orders`: 1 less, 2 equal, 4 greater.
void KeepOrdered(const int64_t* left, const int64_t* right, int orders, std::span<uint8_t> mask);
// Sets the rows of `found` in `matched`, and clears them in `untested`.
void MoveMatches(const uint8_t* found, uint8_t* matched, std::span<uint8_t> untested);

// Lists the rows whose mask is set, and returns their number. `out` has room for the whole block.
size_t SelectRows(std::span<const uint8_t> mask, uint16_t* out);

// Stores base + code, modulo 2^64, for each selected row.
void LoadNumbers(CodeBlock codes, Selection rows, int64_t base, int64_t* out);
// Computes `+`, `-` or `*`. Requires that no result overflows.
void Compute(char op, const int64_t* left, const int64_t* right, std::span<int64_t> out);
// Sets each combined[i] to combined[i] * radix + the code of rows[i].
void AppendDigits(CodeBlock codes, Selection rows, uint64_t radix, uint64_t* combined);

// Sets each slots[i] to groups[i] * lanes + i % lanes. Requires that `lanes` is a power of two.
void AssignLanes(std::span<const uint32_t> groups, uint32_t lanes, uint32_t* slots);

enum class Fold : uint8_t { kCount, kSum, kMin, kMax };
// Folds values[i] into cells[slots[i]]. kCount reads no values. Requires that no sum overflows.
void FoldInto(Fold fold, std::span<const uint32_t> slots, const int64_t* values, int64_t* cells);

}  // namespace borealis::columns
