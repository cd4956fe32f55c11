#include "storage-node/apply/timeline.h"

#include <algorithm>

namespace borealis::apply {

void Timeline::Record(Version version) {
  constexpr uint64_t kSecond = 1'000'000;
  if (!now_ || (!exact_.empty() && exact_.back().version == version)) return;
  exact_.push_back({now_, version});
  if (exact_.size() <= kExactSamplesMax) return;
  const Sample old = exact_.front();
  exact_.pop_front();
  // The very first sample stays, so that thinning does not shorten the history.
  if (thinned_.size() > 1 && thinned_.back().time.value() / kSecond == old.time.value() / kSecond) {
    thinned_.pop_back();
  }
  thinned_.push_back(old);
}

void Timeline::DropBelow(Version horizon) {
  while (!thinned_.empty() && thinned_.front().version < horizon) thinned_.pop_front();
  while (exact_.size() > 1 && exact_.front().version < horizon) exact_.pop_front();
}

std::optional<Version> Timeline::VersionAt(wire::LogTime time) const {
  for (const std::deque<Sample>* samples : {&exact_, &thinned_}) {
    const auto after =
        std::partition_point(samples->begin(), samples->end(),
                             [time](const Sample& sample) { return sample.time <= time; });
    if (after != samples->begin()) return std::prev(after)->version;
  }
  return std::nullopt;
}

wire::LogTime Timeline::oldest() const {
  if (!thinned_.empty()) return thinned_.front().time;
  return exact_.empty() ? wire::LogTime() : exact_.front().time;
}

void Timeline::Save(Bytes* out) const {
  PutU64(out, now_.value());
  for (const std::deque<Sample>* samples : {&thinned_, &exact_}) {
    PutU32(out, static_cast<uint32_t>(samples->size()));
    for (const Sample& sample : *samples) {
      PutU64(out, sample.time.value());
      PutU64(out, sample.version.value());
    }
  }
}

Status Timeline::Load(ByteView bytes) {
  ByteReader in(bytes);
  now_ = wire::LogTime(in.U64());
  wire::LogTime previous;
  for (std::deque<Sample>* samples : {&thinned_, &exact_}) {
    for (uint32_t left = in.U32(); left > 0 && in.ok(); --left) {
      const wire::LogTime time(in.U64());
      samples->push_back({time, Version(in.U64())});
      if (time < previous || time > now_) in.Fail();
      previous = time;
    }
  }
  return in.done() && now_ ? Status::Ok() : Corruption("saved state: the timeline is damaged");
}

}  // namespace borealis::apply
