// Puts a fetched snapshot in the place of a member's store, saved state and log. The steps and why
// a crash in any of them does no harm: docs/design/snapshots.md, "The switch". Blocking.
#pragma once

#include <string>

#include "common/env/file.h"
#include "common/wire/snapshot.h"
#include "storage-node/log/log.h"

namespace borealis::replica {

// Where a snapshot is fetched to: its files, by their names, under this folder.
std::string IncomingDir(const std::string& data_dir);

// Requires that all files of the manifest are whole and synced in IncomingDir. From its return on
// the snapshot is what this member has: nothing may be served until FinishInstall is done.
Status CommitInstall(env::FileSystem* files, const std::string& data_dir,
                     const wire::SnapshotManifest& manifest);

// Whether an installation was committed and is not finished.
Result<bool> InstallPending(env::FileSystem* files, const std::string& data_dir);

// What was fetched and not installed goes if less than that is free: a log that cannot be written
// would keep this member down. Before the log is opened.
Status MakeRoom(env::FileSystem* files, const std::string& data_dir, uint64_t bytes);

// Does what is left of it, if there is any. The store must be closed and the log not in use.
// Afterwards the log is empty and begins after the snapshot; but if it holds the snapshot's last
// entry (a store that is repaired: docs/design/repair.md), it stays as it is.
Status FinishInstall(env::FileSystem* files, const std::string& data_dir, log::Log* log);

// Records durably that this member has no rows, until it installs a snapshot that has some.
Status MarkLogOnly(env::FileSystem* files, const std::string& data_dir);
Result<bool> IsLogOnly(env::FileSystem* files, const std::string& data_dir);

// The store is damaged, for that reason: CheckDamage says so (kCorruption) at every start from now
// on, until a snapshot was installed or the mark is taken away.
Status MarkDamage(env::FileSystem* files, const std::string& data_dir, const Status& why);
Status CheckDamage(env::FileSystem* files, const std::string& data_dir);
Status ClearDamage(env::FileSystem* files, const std::string& data_dir);

}  // namespace borealis::replica
