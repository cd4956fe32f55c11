#include "writer-node/replication/slot_rows.h"

#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/tagged.h"

namespace borealis::replication {

template <typename V>
void Fields(V& v, Slot*) {
  v(1, &Slot::name);
  v(2, &Slot::database);
  v(3, &Slot::cluster);
  v(4, &Slot::confirmed);
  v(5, &Slot::epoch);
  v(6, &Slot::temporary);
  v(7, &Slot::lost);
}

template <typename V>
void Fields(V& v, TrimState*) {
  v(1, &TrimState::position);
  v(2, &TrimState::next_page);
}

namespace {

constexpr char kSlotRowFormat = 1;

template <typename T>
Result<T> DecodeTaggedRow(ByteView bytes, const std::string& what) {
  T row;
  if (bytes.starts_with(kSlotRowFormat) && catalog::tagged::Decode(bytes.substr(1), &row)) {
    return row;
  }
  return Corruption("catalog row of " + what + " is malformed");
}

}  // namespace

Bytes SlotKey(std::string_view name) {
  return catalog::SystemPrefix(catalog::kSlotsTable).append(name);
}

Bytes EncodeSlot(const Slot& slot) {
  return kSlotRowFormat + catalog::tagged::Encode(slot);
}

Result<Slot> DecodeSlot(ByteView bytes) {
  return DecodeTaggedRow<Slot>(bytes, "a replication slot");
}

Bytes TrimStateKey() {
  return catalog::SystemPrefix(catalog::kFeedStateTable) + "trimmed";
}

Bytes EncodeTrimState(const TrimState& state) {
  return kSlotRowFormat + catalog::tagged::Encode(state);
}

Result<TrimState> DecodeTrimState(ByteView bytes) {
  return DecodeTaggedRow<TrimState>(bytes, "the change feed");
}

}  // namespace borealis::replication
