// Sorts a list that may be as long as a user's array.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <vector>

#include "common/env/give_way.h"

namespace borealis::executor {

// As std::sort(), but lets other fibers run meanwhile. None of them may use `values`.
template <typename T, typename Less = std::less<T>>
void YieldingSort(std::vector<T>* values, Less less = {}) {
  constexpr size_t kComparisonsAtOnce = 4096;
  size_t comparisons = 0;
  std::sort(values->begin(), values->end(), [&](const T& a, const T& b) {
    if (++comparisons % kComparisonsAtOnce == 0) env::GiveWay();
    return less(a, b);
  });
}

}  // namespace borealis::executor
