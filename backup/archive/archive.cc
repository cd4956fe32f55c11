#include "backup/archive/archive.h"

#include <algorithm>

#include "common/base/checksum.h"
#include "common/env/random.h"

namespace borealis::backup {
namespace {

// A segment ends with the entry that takes it past its bound, and an entry has 256 MiB at most.
constexpr size_t kWholeObjectBytesMax = 512u << 20;

SegmentName NameOf(const Segment& segment) {
  return {segment.first, segment.end.index, segment.end.version, segment.end.time};
}

}  // namespace

Result<std::vector<ClusterId>> ListClusters(ObjectStore* store) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, store->List(""));
  std::vector<ClusterId> clusters;
  for (const std::string& name : names) {
    if (const auto cluster = ClusterId::Parse(name); cluster.ok()) clusters.push_back(*cluster);
  }
  return clusters;
}

Result<uint64_t> Archive::WriteWhole(const std::string& path, ByteView content) const {
  return WriteObject(store_, keys_, path,
                     [content](const ByteSink& sink) { return sink(content); });
}

Result<Bytes> Archive::ReadWhole(const std::string& path) const {
  Bytes content;
  RETURN_IF_ERROR(ReadObject(store_, keys_, path, [&](ByteView piece) {
    content.append(piece);
    return content.size() <= kWholeObjectBytesMax ? Status::Ok() : Corruption("it is too large");
  }));
  return content;
}

Status Archive::WriteManifest(const char* folder, const std::string& name, const Base& base) const {
  return WriteWhole(Path(folder, name), EncodeBase(base)).status();
}

Result<Base> Archive::ReadManifest(const char* folder, const std::string& name) const {
  ASSIGN_OR_RETURN(const Bytes bytes, ReadWhole(Path(folder, name)));
  Result<Base> base = DecodeBase(bytes);
  if (!base.ok()) return base.status().WithContext("object " + Path(folder, name));
  base->name = name;
  return base;
}

Result<Inventory> Archive::Load() const {
  Inventory inventory;
  ASSIGN_OR_RETURN(const std::vector<std::string> bases, store_->List(Folder(kBases)));
  for (const std::string& name : bases) {
    Result<Base> base = ReadManifest(kBases, name);
    if (base.ok()) {
      inventory.bases.push_back(std::move(*base));
    } else if (base.code() == Code::kUnavailable) {
      return base.status();
    } else if (base.code() != Code::kNotFound) {  // else it has just expired
      inventory.unreadable.push_back(base.status());
    }
  }
  std::ranges::stable_sort(inventory.bases, {}, [](const Base& base) { return base.mark.index; });
  ASSIGN_OR_RETURN(const std::vector<std::string> segments, store_->List(Folder(kLog)));
  for (const std::string& name : segments) {
    if (const auto segment = SegmentName::Parse(name)) inventory.segments.push_back(*segment);
  }
  return inventory;
}

Result<uint64_t> Archive::StoredBytes() const {
  uint64_t total = 0;
  for (const char* folder : {kBases, kExpired, kFiles, kLog}) {
    ASSIGN_OR_RETURN(const uint64_t bytes, store_->FolderBytes(Folder(folder)));
    total += bytes;
  }
  return total;
}

Result<SegmentName> Archive::WriteSegment(const Segment& segment) const {
  RETURN_IF_ERROR(WriteWhole(PathOf(NameOf(segment)), EncodeSegment(segment)).status());
  return NameOf(segment);
}

Result<Segment> Archive::ReadSegment(const SegmentName& name, Bytes* bytes) const {
  ASSIGN_OR_RETURN(*bytes, ReadWhole(PathOf(name)));
  Result<Segment> segment = DecodeSegment(*bytes);
  if (!segment.ok()) return segment.status().WithContext("object " + PathOf(name));
  if (NameOf(*segment) != name) return Corruption("object " + PathOf(name) + " is another segment");
  return segment;
}

std::string Archive::UniquePrefix(env::WallTime now) {
  return std::to_string(ToLogTime(now).value()) + "-" + ToHex(env::SystemRandom().FillBytes(4));
}

Result<Base::Stored> Archive::WriteFile(const wire::SnapshotFile& file,
                                        const ByteSource& content) const {
  Base::Stored stored;
  stored.object =
      UniquePrefix(env::SystemClock().Wall()) + "-" + file.name.substr(file.name.find('/') + 1);
  ASSIGN_OR_RETURN(stored.bytes, WriteObject(store_, keys_, Path(kFiles, stored.object), content));
  return stored;
}

Status Archive::ReadFile(const Base& base, size_t file, const ByteSink& sink) const {
  const std::string path = Path(kFiles, base.stored[file].object);
  wire::SnapshotFile found{base.snapshot.files[file].name};
  RETURN_IF_ERROR(ReadObject(store_, keys_, path, [&](ByteView piece) {
    found.bytes += piece.size();
    found.crc = Crc32cExtend(found.crc, piece);
    return sink(piece);
  }));
  if (found == base.snapshot.files[file]) return Status::Ok();
  return Corruption("object " + path + " is not the file that backup " + base.name + " lists");
}

}  // namespace borealis::backup
