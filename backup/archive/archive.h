// One cluster's folder in an object store (docs/formats/archive.md). Blocking and thread-safe.
// Errors are those of ReadObject and of the store.
#pragma once

#include <string>
#include <vector>

#include "backup/archive/envelope.h"
#include "backup/archive/inventory.h"

namespace borealis::backup {

// Returns the clusters that have a folder in the store.
Result<std::vector<ClusterId>> ListClusters(ObjectStore* store);

struct Retention {
  env::Duration window{};  // every time within it stays restorable
  // What an expired base needs stays so much longer, for restores and uploads that are under way.
  env::Duration grace = std::chrono::hours(24);
};
struct Pruned {
  size_t bases = 0;
  size_t objects = 0;
};

class Archive {
 public:
  // `store` is borrowed.
  Archive(ObjectStore* store, Keyring keys, const ClusterId& cluster)
      : store_(store), keys_(std::move(keys)), cluster_(cluster) {}

  const ClusterId& cluster() const { return cluster_; }
  // Lists the log and reads every manifest.
  Result<Inventory> Load() const;
  // Returns the size of all its objects.
  Result<uint64_t> StoredBytes() const;

  // Returns the name under which it is listed.
  Result<SegmentName> WriteSegment(const Segment& segment) const;
  // The segment borrows from `*bytes`.
  Result<Segment> ReadSegment(const SegmentName& name, Bytes* bytes) const;
  std::string PathOf(const SegmentName& name) const { return Path(kLog, name.ToString()); }

  // Uploads a file of a snapshot under a name that was never used.
  Result<Base::Stored> WriteFile(const wire::SnapshotFile& file, const ByteSource& content) const;
  // Reads file number `file` of the base, and compares its size and checksum with the manifest's.
  Status ReadFile(const Base& base, size_t file, const ByteSink& sink) const;
  Result<std::vector<std::string>> ListFiles() const { return store_->List(Folder(kFiles)); }
  // Writes the manifest, which makes the base exist. All its files must be stored.
  Status WriteBase(const Base& base) const { return WriteManifest(kBases, base.name, base); }

  // Removes what the retention no longer needs: retention.cc. Removes nothing while a manifest
  // cannot be read, because that may refer to anything.
  Result<Pruned> Prune(const Retention& retention, env::WallTime now) const;

 private:
  static constexpr char kBases[] = "bases";
  static constexpr char kExpired[] = "expired";
  static constexpr char kFiles[] = "files";
  static constexpr char kLog[] = "log";

  std::string Folder(const char* folder) const { return cluster_.ToString() + "/" + folder; }
  std::string Path(const char* folder, const std::string& name) const {
    return Folder(folder) + "/" + name;
  }
  Result<uint64_t> WriteWhole(const std::string& path, ByteView content) const;
  Result<Bytes> ReadWhole(const std::string& path) const;
  Status WriteManifest(const char* folder, const std::string& name, const Base& base) const;
  Result<Base> ReadManifest(const char* folder, const std::string& name) const;
  // Returns "<microseconds>-<random>", the beginning of the names in "files" and "expired".
  static std::string UniquePrefix(env::WallTime now);
  // retention.cc
  Result<size_t> ExpireBases(Inventory* inventory, env::Duration window, env::WallTime now) const;
  Result<std::vector<Base>> BasesInGrace(env::WallTime since) const;

  ObjectStore* const store_;
  const Keyring keys_;
  const ClusterId cluster_;
};

}  // namespace borealis::backup
