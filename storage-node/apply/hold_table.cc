#include "storage-node/apply/hold_table.h"

namespace borealis::apply {

bool HoldTable::Apply(const wire::Hold& hold, wire::LogTime now) {
  const std::string name(hold.name);
  holds_.erase(name);
  if (hold.seconds == 0) return true;
  if (holds_.size() >= kHoldsMax) return false;
  holds_[name] = {hold.kind, hold.position, now.Plus(uint64_t{hold.seconds} * 1'000'000)};
  return true;
}

void HoldTable::Expire(wire::LogTime now) {
  std::erase_if(holds_, [now](const auto& named) { return named.second.expires <= now; });
}

std::optional<uint64_t> HoldTable::Least(wire::Hold::Kind kind, uint64_t from) const {
  std::optional<uint64_t> least;
  for (const auto& [name, held] : holds_) {
    if (held.kind != kind || held.position < from) continue;
    if (!least || held.position < *least) least = held.position;
  }
  return least;
}

std::vector<std::string> HoldTable::Names() const {
  std::vector<std::string> names;
  names.reserve(holds_.size());
  for (const auto& [name, held] : holds_) names.push_back(name);
  return names;
}

void HoldTable::Save(Bytes* out) const {
  for (const auto& [name, held] : holds_) {
    PutString(out, wire::EncodeHold({held.kind, name, held.position, 0}));
    PutU64(out, held.expires.value());
  }
}

Status HoldTable::Load(ByteView bytes) {
  Status damaged = Corruption("saved state: the holds are damaged");
  ByteReader in(bytes);
  do {
    const Result<wire::Hold> hold = wire::DecodeHold(in.String());
    if (!hold.ok() || hold->seconds != 0) return damaged;
    if (!holds_.empty() && holds_.rbegin()->first >= hold->name) return damaged;
    holds_[std::string(hold->name)] = {hold->kind, hold->position, wire::LogTime(in.U64())};
  } while (in.left() > 0);
  return in.done() ? Status::Ok() : damaged;
}

}  // namespace borealis::apply
