// Maps log time to versions, as far back as the horizon (docs/design/history.md). It is part of
// the state machine: pure, and equal on all members.
#pragma once

#include <deque>
#include <optional>

#include "common/wire/log_entry.h"

namespace borealis::apply {

class Timeline {
 public:
  // The newest samples are exact. Of older ones only the last of each second is kept.
  static constexpr size_t kExactSamplesMax = 65536;

  // Moves time to that of a stamped entry, unless it is later already.
  void AdvanceTo(wire::LogTime time) { now_ = std::max(now_, time); }
  // Records the version after an entry.
  void Record(Version version);
  // Forgets the times at which the version was below `horizon`.
  void DropBelow(Version horizon);

  // Returns the greatest time of any entry; none before the first stamped one.
  wire::LogTime now() const { return now_; }
  // Returns a version without any commit after `time`: the newest one, or up to a second older
  // where samples were thinned out. None if `time` is before the first sample.
  std::optional<Version> VersionAt(wire::LogTime time) const;
  // Returns the time of the first sample; none if there is none.
  wire::LogTime oldest() const;

  void Save(Bytes* out) const;
  Status Load(ByteView bytes);

 private:
  struct Sample {
    wire::LogTime time;
    Version version;
  };

  wire::LogTime now_;
  // Times never fall and versions rise, through thinned_ and then exact_. While there is any
  // sample, the newest is in exact_.
  std::deque<Sample> thinned_;
  std::deque<Sample> exact_;
};

}  // namespace borealis::apply
