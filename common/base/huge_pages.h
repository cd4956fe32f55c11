// Huge pages for large tables that are read at random, where most accesses would miss the TLB.
#pragma once

#include <cstddef>
#include <vector>

namespace borealis {

// Asks the kernel to use huge pages for those parts of the range that fill one. It is only a hint.
void AdviseHugePages(void* start, size_t bytes);

// Returns `size` value-initialized elements. All of their memory is written, so huge pages do not
// make more of it resident.
template <typename T>
std::vector<T> MakeLargeTable(size_t size) {
  std::vector<T> table;
  table.reserve(size);
  AdviseHugePages(table.data(), size * sizeof(T));
  table.resize(size);
  return table;
}

}  // namespace borealis
