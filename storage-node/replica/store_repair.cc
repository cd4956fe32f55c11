#include "storage-node/replica/store_repair.h"

#include "storage-node/raft/message_codec.h"
#include "storage-node/replica/snapshot_install.h"

namespace borealis::replica {
namespace {

constexpr env::Duration kPollInterval = std::chrono::milliseconds(100);
// A peer may take so long to make its snapshot before another one is asked.
constexpr env::Duration kPatience = std::chrono::seconds(60);
// Without a byte from anybody for so long it says what can be done: perhaps all wait for one
// another.
constexpr env::Duration kSayAgain = std::chrono::minutes(10);

// Returns the entry of the saved state, or none if that cannot be read.
LogIndex SavedIndexOf(const Options& options, const Environment& environment) {
  const Result<Bytes> state =
      environment.files->ReadFile(env::JoinPath(options.data_dir, "state"), UINT64_MAX);
  if (!state.ok()) return {};
  const auto machine = apply::StateMachine::Load(*state, {.bucket_bits = options.bucket_bits});
  return machine.ok() ? (*machine)->index() : LogIndex();
}

// A log whose end is damaged or gone looks like one that ends before. What was known to be
// committed here, and what the store has applied, was durable in this log (raft/ready.cc): if it is
// not there any more, entries are gone that this member may have acknowledged, and with a snapshot
// from a peer that never had them it would help to forget them (docs/design/repair.md, "The log").
Status CheckNothingIsLost(const Options& options, const Environment& environment,
                          const log::Log& log) {
  const raft::HardState& state = log.recovered().hard_state;
  const LogIndex last = log.LastIndex();
  LogIndex had = state.commit;
  // Of an installation that was cut short the store is a part.
  ASSIGN_OR_RETURN(const bool installing, InstallPending(environment.files, options.data_dir));
  ASSIGN_OR_RETURN(const bool log_only, IsLogOnly(environment.files, options.data_dir));
  if (!installing && log_only) {
    had = std::max(had, SavedIndexOf(options, environment));
  } else if (!installing) {
    mvcc::Options store;
    store.directory = env::JoinPath(options.data_dir, "store");
    store.cluster = options.cluster;
    store.files = environment.files;
    store.on_background_error = [](const Status&) {};  // its damage is why it is replaced
    const auto opened = environment.open_store(store);
    if (opened.ok()) {
      had = std::max(had, (*opened)->applied().index);
    } else if (opened.code() != Code::kCorruption) {
      return opened.status();
    }
  }
  const auto lost = [](const std::string& what) {
    return Corruption("the log has lost " + what +
                      ", and with it perhaps what this member acknowledged: replace this member, "
                      "and keep its disk until the new one is a voter");
  };
  if (had > last) {
    return lost("the entries from " + std::to_string(last.value() + 1) + " to " +
                std::to_string(had.value()));
  }
  if (last < log.FirstIndex()) return Status::Ok();  // a snapshot's term may come before a vote
  ASSIGN_OR_RETURN(const Term term, log.TermOf(last));
  return term > state.term ? lost("its newest term and vote") : Status::Ok();
}

}  // namespace

Result<std::unique_ptr<StoreRepair>> StoreRepair::Begin(const Options& options,
                                                        const Environment& environment,
                                                        std::function<void()> done) {
  // Open reads all of it. The snapshot has to reach to where it begins.
  ASSIGN_OR_RETURN(const auto log,
                   log::Log::Open(environment.files, environment.clock, LogOptions(options)));
  RETURN_IF_ERROR(CheckNothingIsLost(options, environment, *log));
  std::map<MemberId, std::string> peers;
  const log::StoredConfig config = log->ConfigAt(log->LastIndex());
  if (!config.payload.empty()) {
    ASSIGN_OR_RETURN(const raft::Config group, raft::DecodeConfig(config.payload));
    for (const raft::MemberInfo& info : group.info) peers[info.id] = info.address;
  }
  peers.erase(options.id);
  if (peers.empty()) {
    return Corruption("the store is damaged, and there is no other member to repair it from");
  }
  return std::unique_ptr<StoreRepair>(new StoreRepair(options, environment, std::move(peers),
                                                      log->FirstIndex().Prev(), std::move(done)));
}

StoreRepair::StoreRepair(const Options& options, const Environment& environment,
                         std::map<MemberId, std::string> peers, LogIndex at_least,
                         std::function<void()> done)
    : options_(options),
      env_(environment),
      peers_(std::move(peers)),
      at_least_(at_least),
      done_(std::move(done)),
      alive_(std::make_shared<StoreRepair*>(this)) {
  PeerLinks::Options links;
  links.id = options_.id;
  links.cluster = options_.cluster;
  links.greeting = [] { return Bytes(); };
  links.on_frame = [this](MemberId peer, wire::FrameType type, uint64_t request_id,
                          ByteView payload) {
    if (fetch_ != nullptr) fetch_->OnFrame(peer, type, request_id, payload);
  };
  links.on_unreachable = [](MemberId) {};
  links_ = std::make_unique<PeerLinks>(*env_.network, *env_.random, env_.logger, std::move(links));
  links_->SetMembers(peers_);

  SnapshotFetch::Options fetch;
  fetch.loop = env_.loop;
  fetch.files = env_.files;
  fetch.data_dir = options_.data_dir;
  fetch.cluster = options_.cluster;
  fetch.logger = env_.logger;
  fetch.io = env_.post_io;
  if (!fetch.io) {
    io_ = std::make_unique<env::WorkerPool>("snapshot-io", 1, 4096);
    fetch.io = [pool = io_.get()](env::Task task) { (void)pool->Submit(std::move(task)); };
  }
  fetch.send = [this](MemberId to, wire::FrameType type, uint64_t request_id, Bytes payload) {
    return links_->SendFrame(to, type, request_id, std::move(payload));
  };
  fetch.others = [this] { return links_->peers(); };
  fetch.reserve_bytes = options_.log_reserve_bytes();
  fetch.wants_rows = [this] {
    const Result<bool> rowless = IsLogOnly(env_.files, options_.data_dir);
    return !options_.log_only || !rowless.ok() || !*rowless;
  };
  fetch.on_ready = [this](const wire::SnapshotManifest& manifest) {
    Finish(CommitInstall(env_.files, options_.data_dir, manifest));
  };
  fetch.on_fatal = env_.on_fatal;
  fetch_ = std::make_unique<SnapshotFetch>(std::move(fetch));
  last_progress_ = said_at_ = env_.loop->clock().Monotonic();
  env_.loop->Post([alive = alive_] {
    if (*alive != nullptr) (*alive)->Poll();
  });
}

StoreRepair::~StoreRepair() {
  *alive_ = nullptr;
  if (io_ != nullptr) io_->Stop();
}

void StoreRepair::Poll() {
  if (!done_) return;
  const env::MonotonicTime now = env_.loop->clock().Monotonic();
  if (fetch_->bytes_received() != bytes_ || fetch_->waits_for_disk()) {
    bytes_ = fetch_->bytes_received();
    last_progress_ = now;
  }
  // A store that is known to be damaged is never used because nobody answers.
  if (now - std::max(last_progress_, said_at_) > kSayAgain) {
    said_at_ = now;
    env_.logger.Warning(
        "nobody has a snapshot to repair this member's store from; it goes on asking. Should all "
        "members wait like this, see docs/design/repair.md",
        {});
  }
  if (const MemberId source = Choose()) fetch_->Want(source, at_least_);
  fetch_->Poll();
  env_.loop->RunAfter(kPollInterval, [alive = alive_] {
    if (*alive != nullptr) (*alive)->Poll();
  });
}

MemberId StoreRepair::Choose() {
  const env::MonotonicTime now = env_.loop->clock().Monotonic();
  const bool patient = now - std::max(last_progress_, chosen_at_) < kPatience;
  if (source_ && links_->connected(source_) && patient) return source_;
  // The next one after it that is connected, itself at last.
  auto at = peers_.upper_bound(source_);
  for (size_t i = 0; i < peers_.size(); ++i, ++at) {
    if (at == peers_.end()) at = peers_.begin();
    if (!links_->connected(at->first)) continue;
    source_ = at->first;
    chosen_at_ = now;
    return source_;
  }
  return MemberId();
}

void StoreRepair::Finish(const Status& status) {
  if (!status.ok()) return env_.on_fatal(status);
  const auto done = std::exchange(done_, nullptr);
  if (done) env_.loop->Post(done);
}

}  // namespace borealis::replica
