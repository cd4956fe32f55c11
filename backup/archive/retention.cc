// Retention keeps the newest base that is older than the window, and everything after it.
//
// A base expires in two steps. Its manifest moves to the folder "expired", where no restore looks
// for it; only after the grace period is it removed, and then the files and log that no remaining
// manifest needs. So no listed base ever lacks an object, wherever this is interrupted, and a
// restore or an incremental upload that has read a manifest has that long to finish.
#include <algorithm>
#include <cstdlib>
#include <set>

#include "backup/archive/archive.h"

namespace borealis::backup {
namespace {

// Returns whether a name that begins with a UniquePrefix was made before `time`.
bool MadeBefore(const std::string& name, env::WallTime time) {
  const uint64_t made = std::strtoull(name.c_str(), nullptr, 10);
  return made != 0 && wire::LogTime(made) < ToLogTime(time);
}

}  // namespace

Result<size_t> Archive::ExpireBases(Inventory* inventory, env::Duration window,
                                    env::WallTime now) const {
  std::vector<Base>& bases = inventory->bases;
  if (bases.empty()) return size_t{0};
  // The window ends with the archive, so a clock that is far ahead expires nothing.
  const env::WallTime end = std::min(now, ToWallTime(RestorableRanges(*inventory).back().to.time));
  size_t expired = 0;
  for (; bases.size() > 1 && ToWallTime(bases[1].mark.time) <= end - window; ++expired) {
    RETURN_IF_ERROR(WriteManifest(kExpired, UniquePrefix(now), bases.front()));
    RETURN_IF_ERROR(store_->Remove(Path(kBases, bases.front().name)));
    bases.erase(bases.begin());
  }
  return expired;
}

Result<std::vector<Base>> Archive::BasesInGrace(env::WallTime since) const {
  std::vector<Base> bases;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, store_->List(Folder(kExpired)));
  for (const std::string& name : names) {
    if (MadeBefore(name, since)) {
      RETURN_IF_ERROR(store_->Remove(Path(kExpired, name)));
    } else {
      ASSIGN_OR_RETURN(bases.emplace_back(), ReadManifest(kExpired, name));
    }
  }
  return bases;
}

Result<Pruned> Archive::Prune(const Retention& retention, env::WallTime now) const {
  ASSIGN_OR_RETURN(Inventory inventory, Load());
  if (!inventory.unreadable.empty()) return inventory.unreadable.front();
  Pruned pruned;
  ASSIGN_OR_RETURN(pruned.bases, ExpireBases(&inventory, retention.window, now));
  const env::WallTime grace_start = now - retention.grace;
  ASSIGN_OR_RETURN(std::vector<Base> kept, BasesInGrace(grace_start));
  kept.insert(kept.end(), inventory.bases.begin(), inventory.bases.end());

  std::set<std::string> needed_files;
  LogIndex oldest = kept.empty() ? LogIndex() : kept.front().mark.index;
  for (const Base& base : kept) {
    oldest = std::min(oldest, base.mark.index);
    for (const Base::Stored& stored : base.stored) needed_files.insert(stored.object);
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> files, ListFiles());
  for (const std::string& file : files) {
    // A young file may belong to a base whose manifest is yet to be written.
    if (needed_files.contains(file) || !MadeBefore(file, grace_start)) continue;
    RETURN_IF_ERROR(store_->Remove(Path(kFiles, file)));
    ++pruned.objects;
  }
  for (const SegmentName& segment : inventory.segments) {
    if (segment.last > oldest) continue;
    RETURN_IF_ERROR(store_->Remove(PathOf(segment)));
    ++pruned.objects;
  }
  for (const char* folder : {kFiles, kLog, kBases, kExpired}) {
    RETURN_IF_ERROR(store_->AbortStaleUploads(Folder(folder), grace_start));
  }
  return pruned;
}

}  // namespace borealis::backup
