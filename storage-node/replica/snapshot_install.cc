#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

constexpr char kRemoveOldStore = 1;
constexpr char kMoveFiles = 2;

std::string MarkerPath(const std::string& data_dir) {
  return env::JoinPath(data_dir, "installing");
}

Status WriteMarker(env::FileSystem* files, const std::string& data_dir, char phase,
                   ByteView manifest) {
  Bytes bytes(1, phase);
  bytes.append(manifest);
  return files->WriteFileAtomic(MarkerPath(data_dir), bytes);
}

std::string DamagePath(const std::string& data_dir) {
  return env::JoinPath(data_dir, "damaged");
}

std::string LogOnlyPath(const std::string& data_dir) {
  return env::JoinPath(data_dir, "log-only");
}

Status ClearLogOnly(env::FileSystem* files, const std::string& data_dir) {
  ASSIGN_OR_RETURN(const bool marked, IsLogOnly(files, data_dir));
  if (!marked) return Status::Ok();
  RETURN_IF_ERROR(files->Remove(LogOnlyPath(data_dir)));
  return files->SyncDir(data_dir);
}

// Entries after the snapshot, on top of its last one: this member may have acknowledged them, and
// they may count towards a majority. Never so after a switch, which happens only without that one.
// Earlier entries are worth keeping too: an absent full member may lack them.
Result<bool> GoesOnAfter(const log::Log& log, const wire::SnapshotManifest& manifest) {
  if (manifest.index.Next() < log.FirstIndex() || manifest.index > log.LastIndex()) return false;
  ASSIGN_OR_RETURN(const Term term, log.TermOf(manifest.index));
  return term == manifest.term;
}

// A file that is not there any more was moved before a crash.
Status MoveFiles(env::FileSystem* files, const std::string& data_dir,
                 const wire::SnapshotManifest& manifest) {
  const std::string incoming = IncomingDir(data_dir);
  const std::string store = env::JoinPath(data_dir, "store");
  RETURN_IF_ERROR(files->MakeDirs(store));
  RETURN_IF_ERROR(files->MakeDirs(env::JoinPath(incoming, "store")));
  for (const wire::SnapshotFile& file : manifest.files) {
    const std::string from = env::JoinPath(incoming, file.name);
    const std::string to = env::JoinPath(data_dir, file.name);
    ASSIGN_OR_RETURN(const bool waiting, files->Exists(from));
    if (waiting) {
      RETURN_IF_ERROR(files->Rename(from, to));
      continue;
    }
    ASSIGN_OR_RETURN(const bool there, files->Exists(to));
    if (!there) return Corruption(to + " is missing from the snapshot that is being installed");
  }
  for (const std::string& dir : {store, data_dir, env::JoinPath(incoming, "store"), incoming}) {
    RETURN_IF_ERROR(files->SyncDir(dir));
  }
  return Status::Ok();
}

}  // namespace

std::string IncomingDir(const std::string& data_dir) {
  return env::JoinPath(data_dir, "incoming");
}

Status CommitInstall(env::FileSystem* files, const std::string& data_dir,
                     const wire::SnapshotManifest& manifest) {
  return WriteMarker(files, data_dir, kRemoveOldStore, wire::EncodeSnapshotManifest(manifest));
}

Result<bool> InstallPending(env::FileSystem* files, const std::string& data_dir) {
  return files->Exists(MarkerPath(data_dir));
}

Status MakeRoom(env::FileSystem* files, const std::string& data_dir, uint64_t bytes) {
  ASSIGN_OR_RETURN(const bool pending, InstallPending(files, data_dir));
  ASSIGN_OR_RETURN(const bool fetched, files->Exists(IncomingDir(data_dir)));
  if (pending || !fetched) return Status::Ok();
  ASSIGN_OR_RETURN(const uint64_t free, files->FreeBytes(data_dir));
  return free < bytes ? files->RemoveTree(IncomingDir(data_dir)) : Status::Ok();
}

Status FinishInstall(env::FileSystem* files, const std::string& data_dir, log::Log* log) {
  const std::string marker = MarkerPath(data_dir);
  ASSIGN_OR_RETURN(const bool pending, files->Exists(marker));
  if (!pending) return Status::Ok();
  ASSIGN_OR_RETURN(const Bytes bytes, files->ReadFile(marker));
  if (bytes.empty() || (bytes[0] != kRemoveOldStore && bytes[0] != kMoveFiles)) {
    return Corruption(marker + " is damaged");
  }
  const auto manifest = wire::DecodeSnapshotManifest(ByteView(bytes).substr(1));
  if (!manifest.ok()) return manifest.status().WithContext(marker);
  if (bytes[0] == kRemoveOldStore) {
    RETURN_IF_ERROR(files->RemoveTree(env::JoinPath(data_dir, "store")));
    RETURN_IF_ERROR(WriteMarker(files, data_dir, kMoveFiles, ByteView(bytes).substr(1)));
  }
  RETURN_IF_ERROR(MoveFiles(files, data_dir, *manifest));
  ASSIGN_OR_RETURN(const bool keep_log, GoesOnAfter(*log, *manifest));
  if (!keep_log) {
    RETURN_IF_ERROR(
        log->ResetTo(manifest->index, manifest->term, {manifest->config_index, manifest->config}));
  }
  RETURN_IF_ERROR(manifest->has_rows() ? ClearLogOnly(files, data_dir)
                                       : MarkLogOnly(files, data_dir));
  RETURN_IF_ERROR(ClearDamage(files, data_dir));
  RETURN_IF_ERROR(files->Remove(marker));
  RETURN_IF_ERROR(files->SyncDir(data_dir));
  return files->RemoveTree(IncomingDir(data_dir));
}

Status MarkLogOnly(env::FileSystem* files, const std::string& data_dir) {
  return files->WriteFileAtomic(LogOnlyPath(data_dir), "This member keeps the log and no rows.\n");
}

Result<bool> IsLogOnly(env::FileSystem* files, const std::string& data_dir) {
  return files->Exists(LogOnlyPath(data_dir));
}

Status MarkDamage(env::FileSystem* files, const std::string& data_dir, const Status& why) {
  return files->WriteFileAtomic(DamagePath(data_dir), why.ToString());
}

Status CheckDamage(env::FileSystem* files, const std::string& data_dir) {
  ASSIGN_OR_RETURN(const bool damaged, files->Exists(DamagePath(data_dir)));
  if (!damaged) return Status::Ok();
  const auto why = files->ReadFile(DamagePath(data_dir));
  return Corruption("the store was found damaged: " + (why.ok() ? *why : why.status().ToString()));
}

Status ClearDamage(env::FileSystem* files, const std::string& data_dir) {
  ASSIGN_OR_RETURN(const bool damaged, files->Exists(DamagePath(data_dir)));
  if (!damaged) return Status::Ok();
  RETURN_IF_ERROR(files->Remove(DamagePath(data_dir)));
  return files->SyncDir(data_dir);
}

}  // namespace borealis::replica
