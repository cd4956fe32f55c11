#include "storage-node/certifier/retained_records.h"

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"

namespace borealis::certifier {
namespace {

constexpr size_t kIndexSlots = 1 << 14;  // equal on all members

size_t IndexSlotOf(ByteView prefix) {
  return Hash64(prefix) % kIndexSlots;
}

uint8_t ModesAbove(const ModeVersions& versions, uint64_t version) {
  uint8_t modes = 0;
  for (size_t slot = 0; slot < kModes; ++slot) {
    if (versions[slot] > version) modes |= static_cast<uint8_t>(1u << slot);
  }
  return modes;
}

void PutModeVersions(const ModeVersions& versions, Bytes* out) {
  PutU8(out, ModesAbove(versions, 0));
  for (const uint64_t version : versions) {
    if (version != 0) PutVarint(out, version);
  }
}

ModeVersions TakeModeVersions(ByteReader* in) {
  ModeVersions versions{};
  const uint8_t modes = in->U8();
  for (size_t slot = 0; slot < kModes; ++slot) {
    if ((modes >> slot & 1) != 0) versions[slot] = in->Varint();
    if (versions[slot] >= kVersionMax) in->Fail();
  }
  if (modes == 0 || modes != ModesAbove(versions, 0)) in->Fail();
  return in->ok() ? versions : ModeVersions{};
}

}  // namespace

RetainedRecords::RetainedRecords(Version from, uint64_t keys_max)
    : keys_max_(keys_max), indexes_from_(from), indexes_(kIndexSlots), keys_from_(from) {}

void RetainedRecords::NoteRecorded(ByteView index_prefix, uint8_t modes, Version version) {
  ModeVersions& versions = indexes_[IndexSlotOf(index_prefix)];
  for (size_t slot = 0; slot < kModes; ++slot) {
    if ((modes >> slot & 1) != 0) versions[slot] = std::max(versions[slot], version.value());
  }
}

void RetainedRecords::NoteFolded(uint64_t hash, const ModeVersions& versions, Version floor) {
  if (floor <= horizon_) {
    keys_from_ = std::max(keys_from_, floor);
    return;
  }
  const uint8_t modes = ModesAbove(versions, 0);
  if (modes == 0) return;
  if (newer_.keys.size() >= keys_max_) {
    Drop(&older_);
    std::swap(older_, newer_);
  }
  newer_.keys.Record(hash, modes, floor.value());
  newer_.newest = floor;
}

void RetainedRecords::Drop(Generation* generation) {
  if (!generation->newest) return;
  keys_from_ = std::max(keys_from_, generation->newest);
  *generation = Generation();
}

void RetainedRecords::SetHorizon(Version horizon) {
  horizon_ = horizon;
  for (Generation* generation : {&older_, &newer_}) {
    if (generation->newest <= horizon) Drop(generation);
  }
}

bool RetainedRecords::RulesOut(ByteView index_prefix, uint64_t hash, uint8_t modes,
                               Version base) const {
  const auto has_none = [&](const ModeVersions& versions) {
    return (ModesAbove(versions, base.value()) & modes) == 0;
  };
  if (base >= indexes_from_ && has_none(indexes_[IndexSlotOf(index_prefix)])) return true;
  return base >= keys_from_ && has_none(older_.keys.Find(hash)) && has_none(newer_.keys.Find(hash));
}

void RetainedRecords::SaveGeneration(const Generation& generation, Bytes* out) {
  PutU64(out, generation.newest.value());
  PutU64(out, generation.keys.size());
  for (const uint64_t hash : generation.keys.SortedHashes()) {
    PutU64(out, hash);
    PutModeVersions(generation.keys.Find(hash), out);
  }
}

void RetainedRecords::Save(Bytes* out) const {
  PutU64(out, horizon_.value());
  PutU64(out, indexes_from_.value());
  PutU64(out, keys_from_.value());
  const auto used = [](const ModeVersions& versions) { return ModesAbove(versions, 0) != 0; };
  PutU32(out, static_cast<uint32_t>(std::ranges::count_if(indexes_, used)));
  for (size_t i = 0; i < indexes_.size(); ++i) {
    if (!used(indexes_[i])) continue;
    PutU32(out, static_cast<uint32_t>(i));
    PutModeVersions(indexes_[i], out);
  }
  SaveGeneration(older_, out);
  SaveGeneration(newer_, out);
}

void RetainedRecords::LoadGeneration(ByteReader* in, Generation* generation) {
  *generation = {{}, Version(in->U64())};
  const uint64_t keys = in->U64();
  for (uint64_t n = 0; n < keys && in->ok(); ++n) {
    const uint64_t hash = in->U64();
    const ModeVersions versions = TakeModeVersions(in);
    // The table takes the versions of a key in ascending order.
    ModeVersions ascending = versions;
    std::ranges::sort(ascending);
    if (ascending.back() > generation->newest.value()) return in->Fail();
    uint64_t last = 0;
    for (const uint64_t version : ascending) {
      if (std::exchange(last, version) == version) continue;
      const int modes = ModesAbove(versions, version - 1) & ~ModesAbove(versions, version);
      generation->keys.Record(hash, static_cast<uint8_t>(modes), version);
    }
    if (generation->keys.size() != n + 1) return in->Fail();
  }
}

Status RetainedRecords::Load(ByteReader* in) {
  horizon_ = Version(in->U64());
  indexes_from_ = Version(in->U64());
  keys_from_ = Version(in->U64());
  indexes_.assign(kIndexSlots, {});
  for (uint32_t n = in->U32(); n > 0 && in->ok(); --n) {
    const uint32_t i = in->U32();
    if (i >= indexes_.size()) in->Fail();
    if (in->ok()) indexes_[i] = TakeModeVersions(in);
  }
  LoadGeneration(in, &older_);
  LoadGeneration(in, &newer_);
  return in->ok() ? Status::Ok() : Corruption("saved state: the retained records are damaged");
}

size_t RetainedRecords::memory_bytes() const {
  return indexes_.size() * sizeof(ModeVersions) + older_.keys.memory_bytes() +
         newer_.keys.memory_bytes();
}

}  // namespace borealis::certifier
