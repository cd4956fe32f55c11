// Hands out sequence values from the leader's memory, in order. docs/design/sequences.md.
//
// A writer reserves a run of values with an ordinary transaction on the sequence's state row, and
// deposits it here once. So no value can be handed out twice, whatever is lost: losing this state
// only leaves a gap. Any later write of the row, such as setval, drops the run at the place where
// the log decides that write.
#pragma once

#include <functional>
#include <map>

#include "common/env/clock.h"
#include "common/wire/request.h"
#include "common/wire/sequences.h"

namespace borealis::service {

// Pure: reads no clock and does no I/O.
class SequenceDispenser {
 public:
  // Forgets all runs if the term has changed. Call it before Serve().
  void EnterTerm(Term term);
  wire::SequenceReply Serve(const wire::SequenceRequest& request, env::MonotonicTime now);
  // Must see every request that the log accepts.
  void OnAccepted(Version version, const wire::RequestView& request);

 private:
  struct Sequence {
    wire::SequenceRun left;
    uint64_t taken = 0;  // of the same reservation
    bool frozen = false;
    // Of the last write of the state row, unless its run has been deposited.
    Version written;
    env::MonotonicTime reserving_until;  // a writer has been told to reserve
    env::MonotonicTime deposited;
    uint64_t deposited_count = 0;
  };

  static wire::SequenceReply Take(Sequence* sequence, uint64_t count, env::MonotonicTime now);
  static void Deposit(Sequence* sequence, const wire::SequenceRequest& request,
                      env::MonotonicTime now);
  static void GiveBack(Sequence* sequence, const wire::SequenceRun& run);

  Term term_;
  std::map<Bytes, Sequence, std::less<>> sequences_;  // by the key of the state row
};

}  // namespace borealis::service
