// The simulator's own operator new (allocator.cc).
#pragma once

namespace borealis::sim {

// Between two runs: the next one gets its blocks in the order of their addresses again, and not
// strewn about as the last one gave them back, which costs a cache miss each.
void TidyMemory();

}  // namespace borealis::sim
