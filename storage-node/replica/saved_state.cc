#include "storage-node/replica/saved_state.h"

#include <algorithm>

#include "common/base/mutant.h"

namespace borealis::replica {
namespace {

constexpr size_t kReplayChunkBytes = 8u << 20;
constexpr uint64_t kStateBytesMax = uint64_t{16} << 30;
// Synced in pieces: one large sync would hold up those of the log.
constexpr size_t kWritePieceBytes = 1u << 20;

}  // namespace

Result<std::unique_ptr<apply::StateMachine>> SavedState::Rebuild(std::optional<LogIndex> at,
                                                                 bool recording) const {
  std::unique_ptr<apply::StateMachine> machine;
  ASSIGN_OR_RETURN(const bool found, files_->Exists(path_));
  if (found) {
    ASSIGN_OR_RETURN(const Bytes bytes, files_->ReadFile(path_, kStateBytesMax));
    auto loaded = apply::StateMachine::Load(bytes, options_, recording, level_max_);
    if (!loaded.ok()) return loaded.status().WithContext(path_);
    machine = std::move(*loaded);
  } else {
    machine = std::make_unique<apply::StateMachine>(options_, recording, level_max_);
  }
  const LogIndex index = at.value_or(machine->index());
  if (machine->index() > index) {
    return Corruption(path_ + " is as of entry " + std::to_string(machine->index().value()) +
                      ", the store only as of " + std::to_string(index.value()));
  }
  if (machine->index().Next() < log_->FirstIndex()) {
    return Corruption("the log begins at " + std::to_string(log_->FirstIndex().value()) +
                      " but the saved state ends at " + std::to_string(machine->index().value()));
  }
  if (index > log_->LastIndex()) {
    return Corruption("the store has applied entry " + std::to_string(index.value()) +
                      " but the log ends at " + std::to_string(log_->LastIndex().value()));
  }
  RETURN_IF_ERROR(Replay(index, machine.get()));
  return machine;
}

Status SavedState::Replay(LogIndex index, apply::StateMachine* machine) const {
  while (machine->index() < index) {
    const LogIndex next = machine->index().Next();
    ASSIGN_OR_RETURN(const std::vector<raft::Entry> entries,
                     log_->Entries(next, index.Next(), kReplayChunkBytes));
    ASSIGN_OR_RETURN(const std::vector<mvcc::StoredVerdicts> verdicts,
                     store_->VerdictsBetween(next, entries.back().index.Next()));
    auto stored = verdicts.begin();
    for (const raft::Entry& entry : entries) {
      ByteView bytes;
      if (stored != verdicts.end() && stored->index == entry.index) bytes = (stored++)->bytes;
      // The membership is Raft's; to the state machine it is an entry without effect.
      const bool data = entry.type == raft::EntryType::kData;
      const ByteView payload = data ? entry.payload.view() : ByteView();
      RETURN_IF_ERROR(machine->Replay(entry.index, payload, bytes));
    }
    if (stored != verdicts.end()) {
      return Corruption("the store has verdicts of an entry that the log does not have");
    }
  }
  return Status::Ok();
}

Status SavedState::Write(ByteView bytes) const {
  const std::string temporary = path_ + ".tmp";
  if (const auto old = files_->Exists(temporary); old.ok() && *old) {
    RETURN_IF_ERROR(files_->Remove(temporary));
  }
  ASSIGN_OR_RETURN(auto file, files_->Open(temporary, env::OpenMode::kCreateNew));
  for (size_t at = 0; at < bytes.size(); at += kWritePieceBytes) {
    RETURN_IF_ERROR(file->Write(at, bytes.substr(at, kWritePieceBytes)));
    if (!MutantIs(Mutant::kStateNotSynced)) RETURN_IF_ERROR(file->Sync());
  }
  file.reset();
  RETURN_IF_ERROR(files_->Rename(temporary, path_));
  return files_->SyncDir(env::DirName(path_));
}

}  // namespace borealis::replica
