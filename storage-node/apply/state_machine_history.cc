// What the state machine does with time, holds and the horizon: docs/design/history.md.
#include "storage-node/apply/state_machine.h"
#include "storage-node/certifier/retained_records.h"

namespace borealis::apply {

Status StateMachine::AdvanceTime(wire::LogTime time) {
  if (!time) return Status::Ok();
  if (level_ < wire::kLevel2) return Unsupported("an entry with a time is not allowed at level 1");
  timeline_.AdvanceTo(time);
  holds_.Expire(timeline_.now());
  return Status::Ok();
}

// The leader proposes a horizon without knowing the holds that are ahead of it in the log, so they
// are applied here.
Status StateMachine::HorizonEntry(ByteView body) {
  ASSIGN_OR_RETURN(Version horizon, wire::DecodeHorizon(body));
  if (horizon > version()) return Corruption("horizon above the version");
  if (const auto held = holds_.Least(wire::Hold::Kind::kVersion)) {
    horizon = std::min(horizon, Version(*held));
  }
  horizon_ = std::max(horizon_, horizon);
  timeline_.DropBelow(horizon_);
  if (level_ >= wire::kLevel2) ForgetBasesBelow(horizon_);
  return Status::Ok();
}

// History keeps the horizon an hour behind the transactions that can still commit. The certifier
// need not remember for that long.
Status StateMachine::OldestBaseEntry(ByteView body) {
  ASSIGN_OR_RETURN(const Version base, wire::DecodeHorizon(body));
  if (base > version()) return Corruption("oldest base above the version");
  ForgetBasesBelow(base);
  return Status::Ok();
}

void StateMachine::ForgetBasesBelow(Version base) {
  base = std::max(base, certifier_.retained()->horizon());
  certifier_.retained()->SetHorizon(base);
  large_.CoarsenTo(base);
}

Status StateMachine::HoldEntry(ByteView body, Decided* decided) {
  ASSIGN_OR_RETURN(const wire::Hold hold, wire::DecodeHold(body));
  const bool keeps_version = hold.kind == wire::Hold::Kind::kVersion && hold.seconds > 0;
  if (keeps_version && Version(hold.position) < horizon_) {
    decided->hold = Code::kBelowHorizon;
  } else if (!holds_.Apply(hold, timeline_.now())) {
    decided->hold = Code::kResourceExhausted;
  }
  return Status::Ok();
}

wire::LogMark StateMachine::mark() const {
  return {index_, version(), timeline_.now(), hash_.value()};
}

}  // namespace borealis::apply
