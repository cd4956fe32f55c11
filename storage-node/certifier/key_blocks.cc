#include "storage-node/certifier/key_blocks.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "storage-node/certifier/modes.h"

namespace borealis::certifier {
namespace {

// Equal on all members.
constexpr size_t kEntryBytes = 6;
constexpr size_t kKeysPerBlock = 256;
constexpr size_t kBlockOverheadBytes = 160;
constexpr uint64_t kEntryModes = (1 << kModes) - 1;

uint64_t EntryOfHash(uint64_t hash) {
  return hash >> 16 & ~kEntryModes;
}

}  // namespace

uint64_t KeyBlocks::BytesOf(const Block& block) const {
  if (coarse_) return 0;
  return kBlockOverheadBytes + block.first.size() + block.last.size() + block.entries.size();
}

bool KeyBlocks::Add(ByteView key, const KeySet::Key& added) {
  bool joins = false;
  if (!blocks_.empty()) {
    const Block& last = blocks_.back();
    const size_t count = last.entries.size() / kEntryBytes;
    joins = InSameIndex(key, last.first) &&
            (coarse_ || (count < kKeysPerBlock && added.access_index == last.access_index + count));
    // A key that is added twice must not lie in two blocks.
    if (joins ? key < last.last : key <= last.last) return false;
  }
  if (joins) {
    exact_bytes_ -= BytesOf(blocks_.back());
  } else {
    if (!blocks_.empty()) blocks_.back().entries.shrink_to_fit();
    blocks_.push_back({Bytes(key), {}, added.access_index, 0, {}});
  }
  Block& block = blocks_.back();
  block.last.assign(key);
  block.modes |= added.modes;
  if (!coarse_) {
    char entry[sizeof(uint64_t)];
    SetU64(entry, EntryOfHash(added.hash) | added.modes);
    block.entries.append(entry, kEntryBytes);
  }
  exact_bytes_ += BytesOf(block);
  return true;
}

KeySet::Key KeyBlocks::Find(ByteView key, uint64_t hash) const {
  KeySet::Key found{hash, 0, 0};
  if (blocks_.empty() || key < blocks_.front().first || key > blocks_.back().last) return found;
  const Block& block = *std::partition_point(blocks_.begin(), blocks_.end(),
                                             [key](const Block& b) { return b.last < key; });
  if (key < block.first) return found;
  if (coarse_) return {hash, block.access_index, block.modes};
  const uint64_t wanted = EntryOfHash(hash);
  for (size_t at = 0; at < block.entries.size(); at += kEntryBytes) {
    const char* bytes = block.entries.data() + at;
    const uint64_t entry = GetU32(bytes) | uint64_t{GetU16(bytes + 4)} << 32;
    if ((entry & ~kEntryModes) != wanted) continue;
    if (found.modes == 0) {
      found.access_index = block.access_index + static_cast<uint32_t>(at / kEntryBytes);
    }
    found.modes |= static_cast<uint8_t>(entry & kEntryModes);
  }
  return found;
}

void KeyBlocks::Coarsen() {
  if (std::exchange(coarse_, true)) return;
  std::deque<Block> ranges;
  for (const Block& block : blocks_) {
    if (ranges.empty() || !InSameIndex(ranges.back().first, block.first)) {
      ranges.push_back({block.first, {}, block.access_index, 0, {}});
    }
    ranges.back().last = block.last;
    ranges.back().modes |= block.modes;
  }
  blocks_ = std::move(ranges);
  exact_bytes_ = 0;
}

void KeyBlocks::Save(Bytes* out) const {
  PutU8(out, coarse_ ? 1 : 0);
  PutU32(out, static_cast<uint32_t>(blocks_.size()));
  for (const Block& block : blocks_) {
    PutString(out, block.first);
    PutString(out, block.last);
    PutU32(out, block.access_index);
    PutU8(out, block.modes);
    PutString(out, block.entries);
  }
}

Status KeyBlocks::Load(ByteReader* in) {
  coarse_ = in->U8() != 0;
  for (uint32_t n = in->U32(); n > 0 && in->ok(); --n) {
    Block block{Bytes(in->String()), Bytes(in->String()), in->U32(), in->U8(), Bytes(in->String())};
    if (block.last < block.first || (!blocks_.empty() && block.first <= blocks_.back().last) ||
        block.entries.size() % kEntryBytes != 0 || block.entries.empty() != coarse_) {
      in->Fail();
    }
    exact_bytes_ += BytesOf(block);
    blocks_.push_back(std::move(block));
  }
  return in->ok() ? Status::Ok() : Corruption("saved state: the key blocks are damaged");
}

}  // namespace borealis::certifier
