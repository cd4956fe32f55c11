#include "storage-node/replica/seed.h"

#include "storage-node/raft/message_codec.h"
#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

constexpr size_t kSeedBatchBytes = 2u << 20;
constexpr size_t kSeedBatchEntries = 4096;
constexpr Term kSeedTerm(1);

std::string SeedPath(const std::string& data_dir) {
  return env::JoinPath(data_dir, "seed");
}

mvcc::Options SeedStoreOptions(const Options& options, const Environment& env) {
  mvcc::Options store;
  store.directory = env::JoinPath(options.data_dir, "store");
  store.cluster = options.cluster;
  store.files = env.files;
  return store;
}

// The new log begins with entries that end whatever the old cluster's processes left behind: its
// writers, with their locks and unfinished transactions, and its holds. The counter of incarnations
// goes on, because hidden row ids are made of it.
log::Batch FirstEntries(const apply::StateMachine& machine) {
  log::Batch batch;
  LogIndex index = machine.index();
  const auto add = [&](Bytes payload) {
    index = index.Next();
    batch.entries.push_back(
        {kSeedTerm, index, raft::EntryType::kData, raft::Payload(std::move(payload))});
  };
  for (const Incarnation incarnation : machine.verdict_table().Live()) {
    wire::IncarnationEntry fence;
    fence.action = wire::IncarnationEntry::Action::kFence;
    fence.target = incarnation;
    add(wire::EncodeIncarnation(fence));
  }
  for (const std::string& name : machine.holds().Names()) {
    add(wire::EncodeEntry(wire::EntryType::kHold, wire::EncodeHold({.name = name})));
  }
  batch.hard_state = raft::HardState{kSeedTerm, MemberId(), index};
  return batch;
}

Status WriteFirstLog(const Options& options, const Environment& env,
                     const apply::StateMachine& machine) {
  log::Options log_options = LogOptions(options);
  log_options.first_boot = raft::FirstBoot(env.random->U64());
  RETURN_IF_ERROR(env.files->RemoveTree(log_options.dir));
  ASSIGN_OR_RETURN(const auto log, log::Log::Open(env.files, env.clock, log_options));
  const auto zone = options.zones.find(options.id);
  raft::Config config;
  config.voters = {options.id};
  config.info = {{options.id, options.members.at(options.id),
                  zone == options.zones.end() ? "" : zone->second}};
  config.highest_id = options.id;
  Bytes payload;
  raft::EncodeConfig(config, &payload);
  RETURN_IF_ERROR(log->ResetTo(machine.index(), kSeedTerm, {machine.index(), payload}));
  return log->WriteBatch(FirstEntries(machine));
}

}  // namespace

Status SeedBuilder::Add(std::shared_ptr<const void> owner, ByteView payload) {
  ASSIGN_OR_RETURN(apply::Decided decided,
                   machine_->Decide(machine_->index().Next(), std::move(owner), payload));
  pending_.push_back(std::move(decided.entry));
  pending_bytes_ += payload.size();
  const bool full = pending_bytes_ >= kSeedBatchBytes || pending_.size() >= kSeedBatchEntries;
  return full ? WritePending() : Status::Ok();
}

Status SeedBuilder::WritePending() {
  if (pending_.empty()) return Status::Ok();
  RETURN_IF_ERROR(store_->Apply(apply::BatchOf(pending_)));
  pending_.clear();
  pending_bytes_ = 0;
  return Status::Ok();
}

Status SeedBuilder::Finish(env::FileSystem* files, const std::string& data_dir) {
  RETURN_IF_ERROR(WritePending());
  RETURN_IF_ERROR(store_->Flush());
  return files->WriteFileAtomic(env::JoinPath(data_dir, "state"), machine_->Save());
}

Status MarkSeed(env::FileSystem* files, const std::string& data_dir, const ClusterId& source) {
  return files->WriteFileAtomic(SeedPath(data_dir), source.ToString());
}

Status SeedFromMember(const Options& options, const Environment& env, const ClusterId& source) {
  ASSIGN_OR_RETURN(const bool is_seed, env.files->Exists(SeedPath(options.data_dir)));
  if (is_seed) return Status::Ok();
  Options old = options;
  old.cluster = source;
  ASSIGN_OR_RETURN(const bool has_log, env.files->Exists(LogOptions(old).dir));
  if (!has_log) return InvalidArgument(options.data_dir + " holds no member to bootstrap from");
  auto log = log::Log::Open(env.files, env.clock, LogOptions(old));
  if (log.code() == Code::kInvalidArgument) {
    return log::Log::Open(env.files, env.clock, LogOptions(options)).status();
  }
  RETURN_IF_ERROR(log.status());
  RETURN_IF_ERROR(FinishInstall(env.files, options.data_dir, log->get()));
  RETURN_IF_ERROR(CheckDamage(env.files, options.data_dir));
  ASSIGN_OR_RETURN(const bool log_only, IsLogOnly(env.files, options.data_dir));
  if (log_only) {
    return InvalidArgument(options.data_dir +
                           " belongs to a log-only member: first run it in the old cluster without "
                           "--log-only, beside a full member, until it has the rows");
  }
  ASSIGN_OR_RETURN(const auto store, env.open_store(SeedStoreOptions(old, env)));
  const SavedState state(env.files, options.data_dir, log->get(), store.get(),
                         {.bucket_bits = options.bucket_bits}, options.level_max);
  ASSIGN_OR_RETURN(auto machine, state.Rebuild(store->applied().index, /*recording=*/true));
  SeedBuilder seed(store.get(), std::move(machine));
  // An entry that this member does not know to be committed may have been acknowledged.
  while (seed.machine().index() < (*log)->LastIndex()) {
    ASSIGN_OR_RETURN(const std::vector<raft::Entry> entries,
                     (*log)->Entries(seed.machine().index().Next(), (*log)->LastIndex().Next(),
                                     kSeedBatchBytes));
    for (const raft::Entry& entry : entries) {
      const auto owner = std::make_shared<const raft::Payload>(entry.payload);
      const bool is_data = entry.type == raft::EntryType::kData;
      RETURN_IF_ERROR(seed.Add(owner, is_data ? owner->view() : ByteView()));
    }
  }
  RETURN_IF_ERROR(seed.Finish(env.files, options.data_dir));
  return MarkSeed(env.files, options.data_dir, source);
}

Status AdoptSeed(const Options& options, const Environment& env) {
  const std::string& dir = options.data_dir;
  ASSIGN_OR_RETURN(const bool restoring, env.files->Exists(env::JoinPath(dir, kRestoringFolder)));
  if (restoring) return Unavailable("a restore into " + dir + " has not finished: run it again");
  ASSIGN_OR_RETURN(const bool is_seed, env.files->Exists(SeedPath(dir)));
  if (!is_seed) return Status::Ok();
  ASSIGN_OR_RETURN(const Bytes text, env.files->ReadFile(SeedPath(dir)));
  ASSIGN_OR_RETURN(const ClusterId source, ClusterId::Parse(text));
  if (source == options.cluster) {
    return InvalidArgument(dir + " holds a copy of cluster " + text +
                           ", which must go on under a new --cluster-id");
  }
  if (options.join || options.members.size() != 1) {
    return InvalidArgument(dir + " holds a copy of another cluster: start this member as the " +
                           "only --peer, and add the others afterwards");
  }
  mvcc::Options store_options = SeedStoreOptions(options, env);
  store_options.adopt = true;
  ASSIGN_OR_RETURN(const auto store, env.open_store(store_options));
  ASSIGN_OR_RETURN(const Bytes state, env.files->ReadFile(env::JoinPath(dir, "state"), UINT64_MAX));
  ASSIGN_OR_RETURN(const auto machine,
                   apply::StateMachine::Load(state, {.bucket_bits = options.bucket_bits}));
  if (machine->index() != store->applied().index) {
    return InvalidArgument("the saved state and the store in " + dir + " do not belong together");
  }
  RETURN_IF_ERROR(WriteFirstLog(options, env, *machine));
  env.logger.Info("the data of another cluster was adopted",
                  {{"source", text}, {"entry", machine->index()}, {"version", machine->version()}});
  RETURN_IF_ERROR(env.files->Remove(SeedPath(dir)));
  return env.files->SyncDir(dir);
}

}  // namespace borealis::replica
