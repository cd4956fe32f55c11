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

}  // namespace borealis::executor
