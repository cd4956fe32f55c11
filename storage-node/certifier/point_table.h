// Open-addressing table from a key's 64-bit hash to the newest version recorded in each mode.
//
// Certification waits for memory more than for anything else, so a slot is 16 bytes, and probing
// starts at the first of the four slots of a cache line: most searches end in that line. Nearly all
// keys have one version: the newest request that recorded the key recorded all modes that any
// request of the window did (an update after an update). Such a slot holds the modes and the
// version; a key whose modes have different versions has its five versions in an array beside the
// table, and goes back to one when the window has left it with one.
//
// Linear probing, backward-shift deletion (no tombstones, so it never degrades), at most 3/4 full.
// Two keys with one hash share a slot: their versions mix, which can only add conflicts.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace borealis::certifier {

// Newest version by mode: [0..3] the lock modes KEY SHARE, SHARE, NO KEY UPDATE, UPDATE, [4]
// modification. 0 = never.
using ModeVersions = std::array<uint64_t, 5>;
inline constexpr size_t kModes = 5;
inline constexpr size_t kModificationSlot = 4;
// Versions stay below it: at a million a second for nine thousand years.
inline constexpr uint64_t kVersionMax = uint64_t{1} << 58;

class PointTable {
 public:
  PointTable();

  // The five versions of a hash; all 0 if it has no entry.
  ModeVersions Find(uint64_t hash) const;
  // The newest version above `after` of the modes in `modes` (bit m: mode m), and the mode that has
  // it, of several the highest; 0 if there is none. What Find() says, without copying it.
  uint64_t Newest(uint64_t hash, uint8_t modes, uint64_t after, int* mode) const;
  // Sets the modes in `modes` to `version`, which is at least as high as any recorded before, and
  // below kVersionMax. `modes` is not empty.
  void Record(uint64_t hash, uint8_t modes, uint64_t version);
  // Moves the versions at or below `floor` into `bucket`, which keeps the higher one of each mode,
  // and removes the entry if nothing is left of it. Does nothing to a hash without an entry.
  void Fold(uint64_t hash, uint64_t floor, ModeVersions* bucket);
  // Starts loading a hash's slot into the CPU's cache.
  void Prefetch(uint64_t hash) const { __builtin_prefetch(&At(Home(hash)), 1); }
  // The same for what lies beside the table. Looks at the slot.
  void PrefetchMixed(uint64_t hash) const {
    const uint64_t content = At(Probe(hash)).content;
    if (IsMixed(content)) __builtin_prefetch(&mixed_[content >> 1], 1);
  }

  // Returns the hashes that have an entry, in ascending order.
  std::vector<uint64_t> SortedHashes() const;
  size_t size() const { return size_; }
  size_t mixed() const { return mixed_.size() - free_.size(); }  // entries with several versions
  size_t memory_bytes() const {
    return lines_.capacity() * sizeof(Line) + mixed_.capacity() * sizeof(ModeVersions) +
           free_.capacity() * sizeof(uint32_t);
  }

 private:
  // `content` is 0 in an empty slot, else version << 6 | modes << 1, or index in mixed_ << 1 | 1.
  struct Slot {
    uint64_t hash = 0;
    uint64_t content = 0;
  };

  static constexpr size_t kLineSlots = 4;
  struct alignas(64) Line {
    std::array<Slot, kLineSlots> slots;
  };

  static bool IsMixed(uint64_t content) { return (content & 1) != 0; }
  static uint64_t VersionOf(uint64_t content) { return content >> 6; }
  static uint8_t ModesOf(uint64_t content) { return content >> 1 & 31; }
  static uint64_t Single(uint64_t version, uint8_t modes) { return version << 6 | modes << 1; }

  const Slot& At(size_t i) const { return lines_[i / kLineSlots].slots[i % kLineSlots]; }
  Slot& At(size_t i) { return lines_[i / kLineSlots].slots[i % kLineSlots]; }
  size_t Home(uint64_t hash) const { return hash * kLineSlots & mask_; }
  // The slot of a hash, or the empty one where it would be put.
  size_t Probe(uint64_t hash) const {
    size_t i = Home(hash);
    while (At(i).content != 0 && At(i).hash != hash) i = (i + 1) & mask_;
    return i;
  }
  uint64_t MakeMixed(const ModeVersions& versions);
  void FoldMixed(size_t slot, uint64_t floor, ModeVersions* bucket);
  void Erase(size_t slot);
  void Grow();

  std::vector<Line> lines_;
  size_t mask_;  // number of slots - 1
  size_t size_ = 0;
  std::vector<ModeVersions> mixed_;
  std::vector<uint32_t> free_;  // unused entries of mixed_
};

}  // namespace borealis::certifier
