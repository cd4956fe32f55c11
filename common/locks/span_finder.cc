#include "common/locks/span_finder.h"

#include <algorithm>
#include <iterator>

#include "common/wire/keys.h"

namespace borealis::locks {
namespace {

using std::chrono_literals::operator""ms;

constexpr size_t kSamplesMax = 16'384;
constexpr size_t kSampledKeyBytes = 64;
constexpr auto kSearchInterval = 250ms;
constexpr auto kSampleAgeMax = 60'000ms;
constexpr auto kSamplingPauseMax = 8000ms;
// A shorter run is a burst, such as a batch of serial keys, and predicts nothing.
constexpr auto kRunDurationMin = 200ms;
// A run ends where its score has fallen by this much: another writer's keys begin there.
constexpr int kScoreDropMax = 8 * kLoanCost;

// Returns the shortest prefix of `key` that tells it from `neighbor`, and at least its index. Where
// writers differ in the first column, a span that is bounded so includes future keys of its
// tenants.
ByteView DistinctPrefix(ByteView key, ByteView neighbor) {
  const auto common = static_cast<size_t>(std::ranges::mismatch(key, neighbor).in1 - key.begin());
  return key.substr(0, std::max(common + 1, wire::kIndexPrefixBytes));
}

// Pads the end to the length of the shortest key, which messages require.
Bytes EndOfPrefix(ByteView prefix) {
  Bytes end = wire::PrefixEnd(prefix);
  end.resize(std::max(end.size(), wire::kIndexPrefixBytes));
  return end;
}

}  // namespace

void SpanFinder::Note(ByteView key, Incarnation writer, Time now) {
  if (now < paused_until_ || samples_.size() == kSamplesMax) return;
  if (samples_.empty()) began_ = searched_ = now;
  samples_.push_back({Bytes(key.substr(0, kSampledKeyBytes)), writer, now});
}

void SpanFinder::Clear() {
  samples_ = std::vector<Sample>();
  sorted_ = 0;
}

void SpanFinder::BackOff(Time now) {
  if (now < paused_until_) return;
  const bool again = now - paused_until_ < kSamplingPauseMax;
  pause_ = std::clamp(again ? 2 * pause_ : 0ms, kSearchInterval, kSamplingPauseMax);
  paused_until_ = now + pause_;
  Clear();
}

SpanFinder::Run SpanFinder::BestRun(size_t first, ByteView limit) const {
  Run best;
  int score = 0;
  Time earliest = Time::max();
  Time latest = Time::min();
  for (size_t i = first; i < samples_.size() && (i == first || samples_[i].key < limit);) {
    for (const Bytes& key = samples_[i].key; i < samples_.size() && samples_[i].key == key; ++i) {
      const bool own = samples_[i].writer == samples_[first].writer;
      score += own ? 1 : -kLoanCost;
      if (own) earliest = std::min(earliest, samples_[i].at);
      if (own) latest = std::max(latest, samples_[i].at);
    }
    if (best.end == 0 || score > best.score) best = {i, score, latest - earliest};
    if (score <= 0 || score <= best.score - kScoreDropMax) break;
  }
  return best;
}

Spans<DelegatedSpan> SpanFinder::Find(const Spans<DelegatedSpan>& taken, int evidence, Time now) {
  if (now - began_ > kSampleAgeMax) Clear();
  const size_t wanted = std::clamp(2 * sorted_, static_cast<size_t>(evidence), kSamplesMax);
  if (samples_.size() < wanted || now - searched_ < kSearchInterval) return {};
  searched_ = now;
  const auto fresh = samples_.begin() + static_cast<ptrdiff_t>(sorted_);
  std::ranges::stable_sort(fresh, samples_.end(), {}, &Sample::key);
  std::ranges::inplace_merge(samples_, fresh, {}, &Sample::key);

  Spans<DelegatedSpan> found;
  for (size_t first = 0; first < samples_.size();) {
    const Bytes& key = samples_[first].key;
    const auto next = taken.upper_bound(key);
    Bytes end = EndOfPrefix(wire::IndexPrefixOf(key));
    if (next != taken.end()) end = std::min(end, next->first);
    const Run run = BestRun(first, end);
    if (run.score >= evidence && run.duration >= kRunDurationMin) {
      Bytes start(DistinctPrefix(key, first > 0 ? ByteView(samples_[first - 1].key) : ByteView()));
      if (next != taken.begin()) start = std::max(start, std::prev(next)->second.end);
      if (!found.empty()) start = std::max(start, found.rbegin()->second.end);
      if (run.end < samples_.size()) {
        const ByteView last = DistinctPrefix(samples_[run.end - 1].key, samples_[run.end].key);
        end = std::min(end, EndOfPrefix(last));
      }
      if (start < end) found.emplace(start, DelegatedSpan{end, samples_[first].writer});
    }
    first = run.end;
  }
  const bool was_full = samples_.size() == kSamplesMax;
  std::erase_if(samples_, [&](const Sample& s) { return FindSpan(found, s.key) != found.end(); });
  sorted_ = samples_.size();
  if (was_full && sorted_ > kSamplesMax / 8 * 7) BackOff(now);
  return found;
}

}  // namespace borealis::locks
