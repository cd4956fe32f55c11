// Finds the intervals of a table's keys that one writer asks for much more often than all others.
//
// It knows no schema. It sorts a sample of the requested keys and looks for runs of one writer, so
// ranges of integers, tenant prefixes and single hot rows all look alike. What it finds affects
// only speed. Pure and not thread-safe.
#pragma once

#include <chrono>
#include <vector>

#include "common/base/ids.h"
#include "common/locks/spans.h"

namespace borealis::locks {

// A lock in another writer's span costs about as much as this many in one's own span save.
inline constexpr int kLoanCost = 3;

struct DelegatedSpan {
  Bytes end;
  Incarnation writer;
  bool recalled = false;
};

class SpanFinder {
 public:
  using Time = std::chrono::milliseconds;

  // Records a request for a key that is in no span.
  void Note(ByteView key, Incarnation writer, Time now);
  // Returns new spans that overlap none of `taken`. In each, the writer's requests exceed the cost
  // of the others' by `evidence`. Most calls return at once, since it waits for the sample to grow.
  Spans<DelegatedSpan> Find(const Spans<DelegatedSpan>& taken, int evidence, Time now);
  // Takes no samples for a while, which doubles if this happens again soon.
  void BackOff(Time now);
  size_t samples() const { return samples_.size(); }

 private:
  struct Sample {
    Bytes key;
    Incarnation writer;
    Time at;
  };
  struct Run {
    size_t end = 0;  // of its samples
    int score = 0;
    Time duration{};  // between the writer's first and last request
  };

  // Returns the best run of the writer of sample `first`, among the keys below `limit`.
  Run BestRun(size_t first, ByteView limit) const;
  void Clear();

  std::vector<Sample> samples_;
  size_t sorted_ = 0;  // so many were left by the last search
  Time began_{};
  Time searched_{};
  Time paused_until_{};
  Time pause_{};
};

}  // namespace borealis::locks
