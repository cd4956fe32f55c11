#include "backup/jobs/base_backup.h"

#include <algorithm>

#include "storage-node/apply/saved_state.h"

namespace borealis::backup {
namespace {

// Returns the object that holds this file already; null if there is none. A member never changes a
// table file and never uses its name twice, unless its store was replaced, which the size and the
// checksum show.
const Base::Stored* FindUploaded(const Base* last, const RemoteSnapshot& snapshot, size_t file,
                                 const std::vector<std::string>& objects) {
  const wire::SnapshotFile& wanted = snapshot.manifest.files[file];
  if (last == nullptr || last->member != snapshot.member->id() || !wanted.name.ends_with(".sst")) {
    return nullptr;
  }
  const auto same = std::ranges::find(last->snapshot.files, wanted);
  if (same == last->snapshot.files.end()) return nullptr;
  const Base::Stored& stored =
      last->stored[static_cast<size_t>(same - last->snapshot.files.begin())];
  return std::ranges::binary_search(objects, stored.object) ? &stored : nullptr;
}

Status UploadFile(const RemoteSnapshot& snapshot, const Archive& archive, size_t file,
                  Progress* progress, Base* base) {
  const wire::SnapshotFile& described = snapshot.manifest.files[file];
  const bool is_state = described.name == "state";
  Bytes state;
  if (is_state) state.reserve(described.bytes);
  const auto content = [&](const ByteSink& sink) {
    return snapshot.Fetch(file, progress->Counting([&](ByteView piece) {
      if (is_state) state.append(piece);
      return sink(piece);
    }));
  };
  ASSIGN_OR_RETURN(base->stored[file], archive.WriteFile(described, content));
  if (is_state) {
    ASSIGN_OR_RETURN(base->mark, apply::MarkOfSavedState(state));
  }
  return Status::Ok();
}

Status UploadSnapshot(const RemoteSnapshot& snapshot, const Archive& archive, const Base* last,
                      Progress* progress, Base* base) {
  base->snapshot = snapshot.manifest;
  base->member = snapshot.member->id();
  base->stored.assign(snapshot.manifest.files.size(), {});
  ASSIGN_OR_RETURN(const std::vector<std::string> objects, archive.ListFiles());
  std::vector<size_t> new_files;
  uint64_t new_bytes = 0;
  for (size_t file = 0; file < base->stored.size(); ++file) {
    if (const Base::Stored* uploaded = FindUploaded(last, snapshot, file, objects)) {
      base->stored[file] = *uploaded;
    } else {
      new_files.push_back(file);
      new_bytes += snapshot.manifest.files[file].bytes;
    }
  }
  progress->Begin(new_bytes);
  RETURN_IF_ERROR(ForEachInParallel(new_files.size(), [&](size_t i) {
    return UploadFile(snapshot, archive, new_files[i], progress, base);
  }));
  for (const size_t file : new_files) base->uploaded_bytes += base->stored[file].bytes;
  return Status::Ok();
}

}  // namespace

Result<Base> TakeBase(Source* source, const Archive& archive, const std::string& name,
                      Progress* progress) {
  RETURN_IF_ERROR(CheckBackupName(name));
  ASSIGN_OR_RETURN(const Inventory inventory, archive.Load());
  const auto existing = std::ranges::find(inventory.bases, name, &Base::name);
  if (existing != inventory.bases.end()) return *existing;
  const Base* last = inventory.bases.empty() ? nullptr : &inventory.bases.back();
  Base base;
  base.name = name;
  RETURN_IF_ERROR(WithSnapshot(source, last == nullptr ? MemberId() : last->member,
                               [&](const RemoteSnapshot& snapshot) {
                                 return UploadSnapshot(snapshot, archive, last, progress, &base);
                               }));
  RETURN_IF_ERROR(archive.WriteBase(base));
  return base;
}

std::string AutomaticBaseName(env::WallTime now) {
  std::string time = env::FormatWallTime(now);
  std::erase_if(time, [](char c) { return c == '-' || c == ':' || c == 'Z'; });
  std::ranges::replace(time, 'T', '-');
  return "auto-" + time;
}

}  // namespace borealis::backup
