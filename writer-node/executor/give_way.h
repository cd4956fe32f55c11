// A long statement beside short ones of the same writer. They share its loop, and with it the timer
// that ends a statement and the messages that keep the writer from being fenced.
#pragma once

#include <cstddef>

#include "common/env/give_way.h"

namespace borealis::executor {

using env::GiveWay;

// For loops over rows that are written; `row` counts from 0.
inline void GiveWay(size_t row) {
  if (row % 4 == 3) GiveWay();
}

// Empties a vector or hash table whose destruction at once would hold up the loop.
template <typename Container>
void ClearInSlices(Container* container) {
  constexpr size_t kElementsPerSlice = 1024;
  while (container->size() > kElementsPerSlice) {
    for (size_t i = 0; i < kElementsPerSlice; ++i) {
      if constexpr (requires { container->pop_back(); }) {
        container->pop_back();
      } else {
        container->erase(container->begin());
      }
    }
    GiveWay();
  }
  container->clear();
}

}  // namespace borealis::executor
