// How far the garbage of old versions may be collected: the leader's part.
// docs/design/garbage.md.
//
// Each writer promises, again and again, never to read below a version. The leader proposes the
// least promise of all incarnations that live as the new horizon. An incarnation from which it has
// heard nothing for too long holds everything back, so it is fenced: then it can commit nothing and
// its reads below the horizon are refused.
//
// Why no live writer's read is overtaken. The horizon is at most the promise of every incarnation
// that was allocated in the state that the leader had certified, and at most that state's version.
// One that was allocated later takes its first version by a ReadIndex after its allocation; that
// version is at least what was certified then, so not below the horizon. What a deposed leader
// proposes is not committed. And if all of this were wrong, a read would be refused, not wrong: a
// store checks each read against its horizon.
//
// Pure: no clock, no I/O. Belongs to the replica's loop. Promises are not state of the log: a new
// leader waits until it has heard from everybody.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/env/clock.h"

namespace borealis::replica {

class HorizonKeeper {
 public:
  // `silence_max`: fence who was silent that long; 0: nobody.
  explicit HorizonKeeper(env::Duration silence_max) : silence_max_(silence_max) {}

  // A new leader has heard from nobody.
  void Reset() { heard_.clear(); }
  void OnPromise(Incarnation incarnation, Version version, env::MonotonicTime now);

  struct Decision {
    std::optional<Version> propose;  // above the horizon
    std::vector<Incarnation> fence;
  };
  // `live`: allocated and not fenced, ascending; `certified`: the state machine's version,
  // `horizon` its horizon.
  Decision Decide(const std::vector<Incarnation>& live, Version certified, Version horizon,
                  env::MonotonicTime now);

 private:
  struct Heard {
    std::optional<Version> promise;  // none: it is only known to live
    env::MonotonicTime at;
  };
  const env::Duration silence_max_;
  std::map<Incarnation, Heard> heard_;
};

}  // namespace borealis::replica
