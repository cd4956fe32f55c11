// A long statement beside short ones of the same writer. They share its loop, and with it the timer
// that ends a statement and the messages that keep the writer from being fenced.
#pragma once

#include <cstddef>

namespace borealis::executor {

// For loops that keep nothing which another session could change: once the fiber has had the loop
// for some 0.1 ms, the others go first. Asks the clock.
void GiveWay();

// The same for loops over rows that are written; `row` counts from 0.
inline void GiveWay(size_t row) {
  if (row % 4 == 3) GiveWay();
}

}  // namespace borealis::executor
