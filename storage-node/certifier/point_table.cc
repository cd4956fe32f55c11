#include "storage-node/certifier/point_table.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/huge_pages.h"

namespace borealis::certifier {
namespace {
constexpr size_t kInitialLines = 4;  // CommittedKeys makes 64 tables at once
}

PointTable::PointTable() : lines_(kInitialLines), mask_(kInitialLines * kLineSlots - 1) {}

ModeVersions PointTable::Find(uint64_t hash) const {
  const uint64_t content = At(Probe(hash)).content;
  if (IsMixed(content)) return mixed_[content >> 1];
  ModeVersions versions{};
  for (size_t m = 0; m < kModes; ++m) {
    if ((ModesOf(content) >> m & 1) != 0) versions[m] = VersionOf(content);
  }
  return versions;
}

uint64_t PointTable::Newest(uint64_t hash, uint8_t modes, uint64_t after, int* mode) const {
  const uint64_t content = At(Probe(hash)).content;
  if (!IsMixed(content)) {
    modes &= ModesOf(content);
    if (modes == 0 || VersionOf(content) <= after) return 0;
    *mode = 31 - __builtin_clz(modes);
    return VersionOf(content);
  }
  const ModeVersions& versions = mixed_[content >> 1];
  uint64_t newest = 0;
  for (int m = kModes - 1; m >= 0; --m) {
    if ((modes >> m & 1) == 0 || versions[m] <= std::max(after, newest)) continue;
    newest = versions[m];
    *mode = m;
  }
  return newest;
}

void PointTable::Record(uint64_t hash, uint8_t modes, uint64_t version) {
  BOREALIS_CHECK(version < kVersionMax);
  if ((size_ + 1) * 4 > (mask_ + 1) * 3) Grow();
  Slot& slot = At(Probe(hash));
  if (slot.content == 0) {
    slot = {hash, Single(version, modes)};
    ++size_;
  } else if (!IsMixed(slot.content)) {
    const uint8_t before = ModesOf(slot.content);
    if (VersionOf(slot.content) == version) {
      slot.content = Single(version, before | modes);
    } else if ((before & ~modes) == 0) {
      slot.content = Single(version, modes);
    } else {
      ModeVersions versions{};
      for (size_t m = 0; m < kModes; ++m) {
        if ((before >> m & 1) != 0) versions[m] = VersionOf(slot.content);
        if ((modes >> m & 1) != 0) versions[m] = version;
      }
      slot.content = MakeMixed(versions);
    }
  } else {
    ModeVersions& versions = mixed_[slot.content >> 1];
    for (size_t m = 0; m < kModes; ++m) {
      if ((modes >> m & 1) != 0) versions[m] = version;
    }
  }
}

uint64_t PointTable::MakeMixed(const ModeVersions& versions) {
  uint32_t at = 0;
  if (free_.empty()) {
    at = static_cast<uint32_t>(mixed_.size());
    mixed_.push_back(versions);
  } else {
    at = free_.back();
    free_.pop_back();
    mixed_[at] = versions;
  }
  return uint64_t{at} << 1 | 1;
}

void PointTable::Fold(uint64_t hash, uint64_t floor, ModeVersions* bucket) {
  const size_t i = Probe(hash);
  const uint64_t content = At(i).content;
  if (content == 0) return;  // folded with an earlier access of the same key
  if (IsMixed(content)) return FoldMixed(i, floor, bucket);
  const uint64_t version = VersionOf(content);
  if (version > floor) return;
  for (size_t m = 0; m < kModes; ++m) {
    if ((ModesOf(content) >> m & 1) != 0) (*bucket)[m] = std::max((*bucket)[m], version);
  }
  Erase(i);
}

void PointTable::FoldMixed(size_t slot, uint64_t floor, ModeVersions* bucket) {
  const auto at = static_cast<uint32_t>(At(slot).content >> 1);
  ModeVersions& versions = mixed_[at];
  uint8_t left = 0;
  uint64_t newest = 0;
  bool one = true;
  for (size_t m = 0; m < kModes; ++m) {
    if (versions[m] > floor) {
      one = one && (left == 0 || versions[m] == newest);
      left |= static_cast<uint8_t>(1 << m);
      newest = versions[m];
    } else if (versions[m] != 0) {
      (*bucket)[m] = std::max((*bucket)[m], versions[m]);
      versions[m] = 0;
    }
  }
  if (!one) return;
  free_.push_back(at);
  if (left == 0) {
    Erase(slot);
  } else {
    At(slot).content = Single(newest, left);
  }
}

void PointTable::Erase(size_t hole) {
  // Move later entries of the same run back into the hole, unless that would put one before its
  // home.
  for (size_t i = (hole + 1) & mask_; At(i).content != 0; i = (i + 1) & mask_) {
    const size_t distance_to_home = (i - Home(At(i).hash)) & mask_;
    const size_t distance_to_hole = (i - hole) & mask_;
    if (distance_to_home < distance_to_hole) continue;
    At(hole) = At(i);
    hole = i;
  }
  At(hole) = Slot{};
  --size_;
}

std::vector<uint64_t> PointTable::SortedHashes() const {
  std::vector<uint64_t> hashes;
  hashes.reserve(size_);
  for (size_t i = 0; i <= mask_; ++i) {
    if (At(i).content != 0) hashes.push_back(At(i).hash);
  }
  std::sort(hashes.begin(), hashes.end());
  return hashes;
}

void PointTable::Grow() {
  std::vector<Line> old = MakeLargeTable<Line>(lines_.size() * 2);
  old.swap(lines_);
  mask_ = mask_ * 2 + 1;
  for (const Line& line : old) {
    for (const Slot& slot : line.slots) {
      if (slot.content != 0) At(Probe(slot.hash)) = slot;
    }
  }
}

}  // namespace borealis::certifier
