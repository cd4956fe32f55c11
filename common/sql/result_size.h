// Bounds what one function call may make, so that repeat() and its like cannot take all memory.
#pragma once

#include <cstddef>

namespace borealis::sql {

// Returns 256 MiB, unless it was lowered.
size_t ResultBytesMax();
// For a program's start, before it has other threads that evaluate expressions.
void LowerResultBytesMax(size_t bytes);

}  // namespace borealis::sql
