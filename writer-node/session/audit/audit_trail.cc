#include "writer-node/session/audit/audit_trail.h"

#include <algorithm>

namespace borealis::session {

void AuditTrail::BeginStatement() {
  substatement_ = 0;
  position_ = 0;
  events_ = std::vector<Event>();  // an idle session keeps no memory for them
}

AuditTrail::Numbers AuditTrail::Add(uint64_t fingerprint) {
  if (position_ < events_.size() && events_[position_].fingerprint == fingerprint) {
    return {statement_, events_[position_++].substatement, true};
  }
  if (++substatement_ == 1) ++statement_;
  events_.resize(position_);
  if (position_ < kEventsMax) events_.push_back({fingerprint, substatement_});
  position_ = events_.size();
  return {statement_, substatement_, false};
}

void AuditTrail::Rewind(size_t position) {
  position_ = std::min(position, events_.size());
}

}  // namespace borealis::session
