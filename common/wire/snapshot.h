// Snapshots between members: the manifest, and the payloads of its frames
// (docs/formats/snapshot.md).
//
// Decoders check everything, names of files included, before anything is done with it: kCorruption;
// kUnsupported for a later format.
#pragma once

#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::wire {

struct SnapshotFile {
  std::string name;  // "state", or "store/" and a name of letters, digits, '.', '-' and '_'
  uint64_t bytes = 0;
  uint32_t crc = 0;  // CRC-32C of the content
  friend bool operator==(const SnapshotFile&, const SnapshotFile&) = default;
};

// What a snapshot is: everything up to log entry `index`.
struct SnapshotManifest {
  ClusterId cluster;
  LogIndex index;
  Term term;              // of that entry
  LogIndex config_index;  // the membership in force there: its entry, and that entry's payload
  Bytes config;
  std::vector<SnapshotFile> files;
  // Returns false for a snapshot of a log-only member, whose only file is "state".
  bool has_rows() const { return files.size() > 1; }
  friend bool operator==(const SnapshotManifest&, const SnapshotManifest&) = default;
};
// Payload of kSnapshotManifest, and the file "manifest".
Bytes EncodeSnapshotManifest(const SnapshotManifest& manifest);
Result<SnapshotManifest> DecodeSnapshotManifest(ByteView bytes);

// kSnapshotOpen: asks for the manifest of a snapshot as of an entry not before `at_least`.
Bytes EncodeSnapshotOpen(LogIndex at_least);
Result<LogIndex> DecodeSnapshotOpen(ByteView payload);

// kSnapshotRead: `length` bytes of file number `file` of the manifest with that index.
// kSnapshotData, its answer, is just those bytes.
struct SnapshotRead {
  LogIndex index;
  uint32_t file = 0;
  uint64_t offset = 0;
  uint32_t length = 0;
};
Bytes EncodeSnapshotRead(const SnapshotRead& read);
Result<SnapshotRead> DecodeSnapshotRead(ByteView payload);

}  // namespace borealis::wire
