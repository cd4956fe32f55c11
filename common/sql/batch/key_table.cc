#include "common/sql/batch/key_table.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace borealis::sql {

KeyTable::KeyTable(const std::vector<Type>& types)
    : orders_(types.begin(), types.end()), single_(types.size() == 1), keys_(types.size()) {}

[[gnu::flatten]] void KeyTable::FindAll(RowBatch keys, Hash* hashes, uint32_t* ids) const {
  const bool exceeds_cache = slots_.size() > kSparseSlotsMax;
  for (size_t i = 0; i < keys.size(); ++i) {
    const bool is_integer = single_ && keys[i]->kind() == DatumKind::kInt;
    hashes[i] = is_integer ? Hash{MixBits(static_cast<uint64_t>(keys[i]->int_value())), true}
                           : HashOf(keys[i]);
    if (exceeds_cache) __builtin_prefetch(&slots_[hashes[i].bits >> shift_]);
  }
  for (size_t i = 0; i < keys.size(); ++i) ids[i] = Find(keys[i], hashes[i]);
}

uint32_t KeyTable::Add(const Datum* key, Hash hash) {
  constexpr size_t kFirstSlots = 16;
  if (size() * (slots_.size() < kSparseSlotsMax ? 4 : 2) >= slots_.size()) {
    const size_t count = std::max(kFirstSlots, 2 * slots_.size());
    const std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(count));
    shift_ = 64 - std::countr_zero(count);
    for (const Slot& slot : old) {
      if (slot.id != kAbsent) Place(slot);
    }
  }
  const auto id = static_cast<uint32_t>(size());
  std::copy_n(key, width(), keys_.Add());
  Place({hash.bits, id, hash.exact});
  return id;
}

bool KeyTable::ClearSome() {
  slots_ = std::vector<Slot>();
  return keys_.DropChunk();
}

void KeyTable::Place(const Slot& slot) {
  size_t at = slot.bits >> shift_;
  while (slots_[at].id != kAbsent) at = (at + 1) & (slots_.size() - 1);
  slots_[at] = slot;
}

}  // namespace borealis::sql
