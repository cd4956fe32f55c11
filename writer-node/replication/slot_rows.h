// The system rows of replication slots, and of how far the feed is trimmed (docs/formats/feed.md).
#pragma once

#include <cstdint>
#include <string>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/wire/feed.h"
#include "writer-node/catalog/access_descriptors.h"

namespace borealis::replication {

struct Slot {
  std::string name = {};
  catalog::Oid database = 0;
  // The UUID of the cluster that made it. A restored or cloned cluster has another history from
  // some position on, so there the slot is lost.
  std::string cluster = {};
  wire::Lsn confirmed = {};  // transactions that end up to here are not sent again
  uint64_t epoch = 0;        // chosen by the session that took it last
  bool temporary = false;
  bool lost = false;
};

Bytes SlotKey(std::string_view name);
Bytes EncodeSlot(const Slot& slot);
Result<Slot> DecodeSlot(ByteView bytes);

// Of the transactions up to `position` only the last head is left. Of the next one, the pages
// before the key `next_page` are gone.
struct TrimState {
  wire::Lsn position = {};
  Bytes next_page = {};
};

Bytes TrimStateKey();
Bytes EncodeTrimState(const TrimState& state);
Result<TrimState> DecodeTrimState(ByteView bytes);

}  // namespace borealis::replication
