#include "storage-node/columns/kernels.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "common/base/bytes.h"

// A program under ThreadSanitizer crashes in the resolver, which runs before the sanitizer starts.
#if defined(__x86_64__) && !defined(__clang__) && !defined(__SANITIZE_THREAD__)
#define BOREALIS_VECTORISED [[gnu::target_clones("avx2", "default"), gnu::flatten]]
#else
#define BOREALIS_VECTORISED
#endif

namespace borealis::columns {
namespace {

template <typename Code>
struct CodeReader {
  using Type = Code;
  Code operator()(size_t row) const {
    Code code;
    std::memcpy(&code, data + row * sizeof(Code), sizeof(Code));
    return code;
  }
  const char* data;
};

struct ZeroReader {
  using Type = uint8_t;
  uint8_t operator()(size_t) const { return 0; }
};

// Calls `loop` with a function that returns the code of a row in its own width.
template <typename Loop>
void WithReader(CodeBlock codes, Loop loop) {
  if (codes.width == 0) return loop(ZeroReader());
  if (codes.width == 1) return loop(CodeReader<uint8_t>{codes.data});
  if (codes.width == 2) return loop(CodeReader<uint16_t>{codes.data});
  if (codes.width == 4) return loop(CodeReader<uint32_t>{codes.data});
  loop(CodeReader<uint64_t>{codes.data});
}

// Calls `use` with the position and the code of each selected row.
template <typename Use>
void ForEachSelected(CodeBlock codes, Selection rows, Use use) {
  const size_t count = rows.size();
  const uint16_t* const offsets = rows.data();
  WithReader(codes, [=](auto code) {
    if (count > 0 && size_t{offsets[count - 1]} + 1 == count) {
      for (size_t i = 0; i < count; ++i) use(i, code(i));
    } else {
      for (size_t i = 0; i < count; ++i) use(i, code(offsets[i]));
    }
  });
}

}  // namespace

BOREALIS_VECTORISED void KeepRange(CodeBlock codes, uint64_t low, uint64_t high,
                                   std::span<uint8_t> mask) {
  WithReader(codes, [=](auto code) {
    using Code = typename decltype(code)::Type;
    const auto from = static_cast<Code>(low), span = static_cast<Code>(high - low);
    uint8_t* const keep = mask.data();
    for (size_t i = 0, count = mask.size(); i < count; ++i) {
      keep[i] &= static_cast<Code>(code(i) - from) <= span;
    }
  });
}

BOREALIS_VECTORISED void KeepListed(CodeBlock codes, const uint8_t* listed,
                                    std::span<uint8_t> mask) {
  WithReader(codes, [=](auto code) {
    uint8_t* const keep = mask.data();
    for (size_t i = 0, count = mask.size(); i < count; ++i) keep[i] &= listed[code(i)];
  });
}

BOREALIS_VECTORISED void KeepOrdered(const int64_t* left, const int64_t* right, int orders,
                                     std::span<uint8_t> mask) {
  const uint8_t less = orders & 1, equal = orders >> 1 & 1, greater = orders >> 2 & 1;
  uint8_t* const keep = mask.data();
  for (size_t i = 0, count = mask.size(); i < count; ++i) {
    keep[i] &= left[i] < right[i] ? less : left[i] == right[i] ? equal : greater;
  }
}

BOREALIS_VECTORISED void MoveMatches(const uint8_t* found, uint8_t* matched,
                                     std::span<uint8_t> untested) {
  uint8_t* const left = untested.data();
  for (size_t i = 0, count = untested.size(); i < count; ++i) {
    matched[i] |= found[i];
    left[i] &= found[i] ^ 1;
  }
}

BOREALIS_VECTORISED size_t SelectRows(std::span<const uint8_t> mask, uint16_t* out) {
  const char* const bytes = reinterpret_cast<const char*>(mask.data());
  size_t count = 0, row = 0;
  for (; row + 64 <= mask.size(); row += 64) {
    uint64_t bits = 0;
    for (size_t word = 0; word < 8; ++word) {
      // The product has the lowest bit of each byte in its top byte.
      bits |= (GetU64(bytes + row + word * 8) * 0x0102040810204080ull >> 56) << (word * 8);
    }
    if (bits == UINT64_MAX) {
      for (size_t i = 0; i < 64; ++i) out[count + i] = static_cast<uint16_t>(row + i);
      count += 64;
      continue;
    }
    for (; bits != 0; bits &= bits - 1) {
      out[count++] = static_cast<uint16_t>(row + static_cast<size_t>(std::countr_zero(bits)));
    }
  }
  for (; row < mask.size(); ++row) {
    out[count] = static_cast<uint16_t>(row);
    count += mask[row];
  }
  return count;
}

BOREALIS_VECTORISED void LoadNumbers(CodeBlock codes, Selection rows, int64_t base, int64_t* out) {
  ForEachSelected(codes, rows, [=](size_t i, uint64_t code) {
    out[i] = static_cast<int64_t>(static_cast<uint64_t>(base) + code);
  });
}

BOREALIS_VECTORISED void Compute(char op, const int64_t* left, const int64_t* right,
                                 std::span<int64_t> out) {
  int64_t* const results = out.data();
  const size_t count = out.size();
  if (op == '+') {
    for (size_t i = 0; i < count; ++i) results[i] = left[i] + right[i];
  } else if (op == '-') {
    for (size_t i = 0; i < count; ++i) results[i] = left[i] - right[i];
  } else {
    for (size_t i = 0; i < count; ++i) results[i] = left[i] * right[i];
  }
}

BOREALIS_VECTORISED void AppendDigits(CodeBlock codes, Selection rows, uint64_t radix,
                                      uint64_t* combined) {
  ForEachSelected(codes, rows,
                  [=](size_t i, uint64_t code) { combined[i] = combined[i] * radix + code; });
}

BOREALIS_VECTORISED void AssignLanes(std::span<const uint32_t> groups, uint32_t lanes,
                                     uint32_t* slots) {
  const uint32_t* const group = groups.data();
  const auto count = static_cast<uint32_t>(groups.size());
  for (uint32_t i = 0; i < count; ++i) slots[i] = group[i] * lanes + (i & (lanes - 1));
}

BOREALIS_VECTORISED void FoldInto(Fold fold, std::span<const uint32_t> slots, const int64_t* values,
                                  int64_t* cells) {
  const uint32_t* const slot = slots.data();
  const size_t count = slots.size();
  switch (fold) {
    case Fold::kCount:
      for (size_t i = 0; i < count; ++i) ++cells[slot[i]];
      return;
    case Fold::kSum:
      for (size_t i = 0; i < count; ++i) cells[slot[i]] += values[i];
      return;
    case Fold::kMin:
      for (size_t i = 0; i < count; ++i) cells[slot[i]] = std::min(cells[slot[i]], values[i]);
      return;
    case Fold::kMax:
      for (size_t i = 0; i < count; ++i) cells[slot[i]] = std::max(cells[slot[i]], values[i]);
      return;
  }
}

}  // namespace borealis::columns
