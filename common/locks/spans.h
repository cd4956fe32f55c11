// A span is an interval of one index's keys whose row locks a writer grants itself
// (docs/design/row-and-table-locks.md, "Delegation").
#pragma once

#include <functional>
#include <map>

#include "common/base/bytes.h"

namespace borealis::locks {

// Holds disjoint spans by their first key. `Span::end` is the first key after one.
template <typename Span>
using Spans = std::map<Bytes, Span, std::less<>>;

// Returns the span that contains the key, or end().
template <typename Map>
auto FindSpan(Map& spans, ByteView key) {
  auto span = spans.upper_bound(key);
  return span != spans.begin() && key < (--span)->second.end ? span : spans.end();
}

}  // namespace borealis::locks
