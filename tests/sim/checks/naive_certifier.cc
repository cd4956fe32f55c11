#include "tests/sim/checks/naive_certifier.h"

#include <algorithm>

#include "common/base/check.h"

namespace borealis::sim {
namespace {

constexpr uint32_t Bit(wire::AccessKind kind) {
  return 1u << static_cast<uint32_t>(kind);
}
constexpr uint32_t kKeyShare = Bit(wire::AccessKind::kKeyShare);
constexpr uint32_t kShare = Bit(wire::AccessKind::kShare);
constexpr uint32_t kNoKeyUpdate = Bit(wire::AccessKind::kNoKeyUpdate);
constexpr uint32_t kUpdate = Bit(wire::AccessKind::kUpdate);

}  // namespace

uint32_t NaiveCertifier::ModesOf(const wire::Access& access) {
  if (access.kind == wire::AccessKind::kRead) return 0;
  if (access.kind == wire::AccessKind::kWriteUnchecked) return kModification;
  return Bit(access.kind) | (access.op == wire::Op::kNone ? 0 : kModification);
}

uint32_t NaiveCertifier::ConflictsWith(wire::AccessKind kind) {
  switch (kind) {
    case wire::AccessKind::kKeyShare:
      return kUpdate;
    case wire::AccessKind::kShare:
      return kNoKeyUpdate | kUpdate;
    case wire::AccessKind::kNoKeyUpdate:
      return kShare | kNoKeyUpdate | kUpdate;
    case wire::AccessKind::kUpdate:
      return kKeyShare | kShare | kNoKeyUpdate | kUpdate;
    case wire::AccessKind::kRead:
      return kModification;
    case wire::AccessKind::kWriteUnchecked:
      return 0;
  }
  return 0;
}

Version NaiveCertifier::Newest(const Entries& entries, uint32_t modes, Version after) {
  for (auto it = entries.rbegin(); it != entries.rend() && it->version > after; ++it) {
    if ((it->modes & modes) != 0) return it->version;
  }
  return Version();
}

std::optional<NaiveCertifier::Conflict> NaiveCertifier::Check(
    const wire::RequestView& request) const {
  auto cursor = request.accesses();
  wire::Access access;
  for (uint32_t i = 0; cursor.Next(&access); ++i) {
    const uint32_t modes = ConflictsWith(access.kind);
    Version newest;
    if (access.shape == wire::AccessShape::kPoint) {
      const auto it = keys_.find(access.key);
      if (it != keys_.end()) newest = Newest(it->second, modes, access.base_version);
    } else {
      const auto end = keys_.lower_bound(access.end);
      for (auto it = keys_.lower_bound(access.key); it != end; ++it) {
        newest = std::max(newest, Newest(it->second, modes, access.base_version));
      }
    }
    if (newest) return Conflict{i, newest, txn_at(newest)};
  }
  return std::nullopt;
}

void NaiveCertifier::Record(std::span<const wire::RequestView> parts, Version version) {
  BOREALIS_CHECK(version == version_.Next());
  version_ = version;
  txns_.push_back(parts.back().txn_id());
  uint64_t sum = (sums_.empty() ? 0 : sums_.back()) + 1;
  for (const wire::RequestView& part : parts) {
    auto cursor = part.accesses();
    wire::Access access;
    while (cursor.Next(&access)) {
      const uint32_t modes = ModesOf(access);
      if (modes == 0) continue;
      // Keys of chunks do not count in the window; others for one, and one more each 64 bytes.
      if (part.part().part != wire::Part::kChunk) sum += 1 + access.key.size() / 64;
      auto it = keys_.find(access.key);
      if (it == keys_.end()) it = keys_.emplace(Bytes(access.key), Entries()).first;
      it->second.push_back({version, modes});
    }
  }
  sums_.push_back(sum);
  MoveFloor();
}

void NaiveCertifier::SetWindowKeys(uint64_t keys) {
  window_keys_ = keys;
  MoveFloor();
}

void NaiveCertifier::MoveFloor() {
  const auto left = [this] { return floor_ ? sums_[floor_.value() - 1] : 0; };
  while (floor_ < version_ && sums_.back() - left() > window_keys_) floor_ = floor_.Next();
}

bool NaiveCertifier::ConflictsBelowFloorWith(const wire::Access& access, TxnId txn) const {
  const auto it = keys_.find(access.key);
  const uint32_t modes = ConflictsWith(access.kind);
  if (it == keys_.end() || Newest(it->second, modes, floor_)) return false;
  return std::any_of(it->second.begin(), it->second.end(), [&](const Entry& entry) {
    return entry.version > access.base_version && (entry.modes & modes) != 0 &&
           txn_at(entry.version) == txn;
  });
}

bool NaiveCertifier::ReadsBelowFloor(const wire::RequestView& request) const {
  auto cursor = request.accesses();
  wire::Access access;
  while (cursor.Next(&access)) {
    if (access.base_version < floor_) return true;
  }
  return false;
}

}  // namespace borealis::sim
