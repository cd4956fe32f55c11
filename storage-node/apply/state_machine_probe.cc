// Answers the leader's lock service from the certifier, without changing any later decision.
#include "storage-node/apply/state_machine.h"

namespace borealis::apply {

certifier::Decision StateMachine::Probe(const certifier::Access& access) {
  const certifier::Decision decision = certifier_.Check({&access, 1});
  if (decision.outcome != certifier::Outcome::kAccepted || large_.unused()) return decision;
  return large_.CheckCommitted({&access, 1});
}

}  // namespace borealis::apply
