// What the certifier keeps of records that have left its window, for transactions that are older
// than the window (docs/design/certification.md, "Below the floor"). Level 2.
//
// The buckets alone refuse nearly every large transaction whose base is below the floor. This class
// overrules a bucket when it can prove that the conflict is false, in one of two ways:
//  - by index: nothing that conflicts was recorded anywhere in the key's index after the base;
//  - by key: every record that left the window after the base was retained, and none is of this
//  key.
// Records are retained only while they are above the horizon, that is, while some transaction may
// have a base below them. Usually there is none, and nothing is retained.
//
// PURE, like the Certifier that owns it.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "storage-node/certifier/point_table.h"

namespace borealis::certifier {

class RetainedRecords {
 public:
  // Knows of what is recorded, or leaves the window, above `from`. Retains between `keys_max` and
  // twice as many different keys.
  RetainedRecords(Version from, uint64_t keys_max);

  // `modes` are bits of modes.h. Noting the same record twice changes nothing.
  void NoteRecorded(ByteView index_prefix, uint8_t modes, Version version);
  // These versions of a key have left the window, whose floor is now `floor`.
  void NoteFolded(uint64_t hash, const ModeVersions& versions, Version floor);
  void SetHorizon(Version horizon);
  Version horizon() const { return horizon_; }

  // Returns true only if none of `modes` was recorded on the key in (base, floor].
  bool RulesOut(ByteView index_prefix, uint64_t hash, uint8_t modes, Version base) const;

  // Equal states give equal bytes (docs/formats/state.md, "Retained records").
  void Save(Bytes* out) const;
  // Reads what Save() wrote, in place of the present state. kCorruption.
  Status Load(ByteReader* in);
  size_t memory_bytes() const;

 private:
  struct Generation {
    PointTable keys;
    Version newest;
  };
  void Drop(Generation* generation);
  static void SaveGeneration(const Generation& generation, Bytes* out);
  static void LoadGeneration(ByteReader* in, Generation* generation);

  const uint64_t keys_max_;
  Version horizon_;
  Version indexes_from_;               // all records above it are in indexes_
  std::vector<ModeVersions> indexes_;  // by the hash of the prefix
  Version keys_from_;                  // all records above it that were folded are in a generation
  Generation older_;
  Generation newer_;
};

}  // namespace borealis::certifier
