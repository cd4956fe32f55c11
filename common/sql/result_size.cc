#include "common/sql/result_size.h"

#include <algorithm>

namespace borealis::sql {
namespace {

size_t result_bytes_max = 256u << 20;

}  // namespace

size_t ResultBytesMax() {
  return result_bytes_max;
}

void LowerResultBytesMax(size_t bytes) {
  result_bytes_max = std::min(result_bytes_max, bytes);
}

}  // namespace borealis::sql
