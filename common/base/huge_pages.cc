#include "common/base/huge_pages.h"

#include <sys/mman.h>

#include <memory>

namespace borealis {

void AdviseHugePages(void* start, size_t bytes) {
  constexpr size_t kHugePageBytes = 2u << 20;
  if (std::align(kHugePageBytes, kHugePageBytes, start, bytes) == nullptr) return;
  (void)madvise(start, bytes - bytes % kHugePageBytes, MADV_HUGEPAGE);
}

}  // namespace borealis
