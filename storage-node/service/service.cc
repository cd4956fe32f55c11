#include "storage-node/service/service.h"

#include <atomic>

#include "common/wire/leases.h"
#include "common/wire/log_entry.h"
#include "common/wire/writer_level.h"
#include "storage-node/mvcc/rowless_store.h"

namespace borealis::service {

using wire::FrameType;

namespace {

// What they name is kept by the state machine, and written to the log in one piece. A writer's name
// is a parameter of at most 63 characters, an advisory lock's object has 10 bytes.
constexpr size_t kWriterNameBytesMax = 63;
constexpr size_t kLockObjectBytesMax = 64;

// Who may send what. With TLS the role is proved; without, it is a claim that guards against
// mistakes.
bool MaySend(rpc::Role role, FrameType type) {
  switch (type) {
    case FrameType::kRaft:
    case FrameType::kHealth:
    case FrameType::kGroup:
      return role == rpc::Role::kMember;
    case FrameType::kSnapshotOpen:
    case FrameType::kSnapshotRead:
    case FrameType::kHoldings:
      return role == rpc::Role::kMember || role == rpc::Role::kBackup;
    case FrameType::kLogRead:
    case FrameType::kHold:
      return role == rpc::Role::kBackup;
    case FrameType::kScan:
    case FrameType::kWatchGroup:
    case FrameType::kHistory:
      return role == rpc::Role::kWriter || role == rpc::Role::kBackup;
    case FrameType::kCommitBatch:
    case FrameType::kReadIndex:
    case FrameType::kGet:
    case FrameType::kFragment:
    case FrameType::kSubscribe:
    case FrameType::kAllocateIncarnation:
    case FrameType::kFenceIncarnation:
    case FrameType::kResolveTxn:
    case FrameType::kLockRequests:
    case FrameType::kLeaseMessage:
    case FrameType::kPromise:
    case FrameType::kWriterLevel:
    case FrameType::kPeerAttach:
    case FrameType::kPeerCall:
    case FrameType::kPeerResponse:
    case FrameType::kSequence:
    case FrameType::kLock:
    case FrameType::kLockWatch:
      return role == rpc::Role::kWriter;
    default:
      return true;  // unknown types are refused as such
  }
}

}  // namespace

class Service::Session : public rpc::ChannelHandler {
 public:
  Session(Service* service, SessionId id, std::unique_ptr<rpc::Channel> channel)
      : service_(service), id_(id), channel_(std::move(channel)) {
    channel_->SetHandler(this);
  }

  void OnFrame(rpc::Channel&, uint8_t type, uint64_t request_id, ByteView payload) override {
    service_->OnFrame(*this, static_cast<FrameType>(type), request_id, payload);
  }
  void OnPart(rpc::Channel&, size_t frame_bytes) override {
    if (role() != rpc::Role::kMember) return;
    service_->replica_.OnPeerPart(MemberId(peer_id()), frame_bytes);
  }
  void OnClose(rpc::Channel&, const Status& why) override { service_->OnClose(id_, why); }

  SessionId id() const { return id_; }
  rpc::Channel& channel() { return *channel_; }
  rpc::Role role() const { return channel_->peer().role; }
  uint64_t peer_id() const { return channel_->peer().id; }

  // One a connection: a later Subscribe takes the place of the one before. 0: none.
  StreamHub::SubscriptionId subscription = 0;
  size_t reads = 0;  // that wait or run
  // Of its kWatchGroup; 0: it did not ask.
  uint64_t group_request = 0;
  bool expects_rows = true;  // what a writer was last told of this member

 private:
  Service* const service_;
  const SessionId id_;
  const std::unique_ptr<rpc::Channel> channel_;
};

// A read from its arrival to its answer. `started` decides between the deadline and the worker.
struct Service::ReadTask {
  SessionId session = 0;
  uint64_t request_id = 0;
  FrameType type = FrameType::kGet;
  Bytes payload;
  Version version;
  std::atomic<bool> started{false};
  uint64_t waiter = 0;                          // loop thread only
  env::TimerId deadline = env::TimerId::kNone;  // loop thread only
  env::MonotonicTime arrived;
};

Service::Service(env::Loop& loop, replica::Replica& replica, env::WorkerPool& readers,
                 obs::Registry& metrics, obs::Logger logger, ServiceOptions options)
    : loop_(loop),
      replica_(replica),
      readers_(readers),
      logger_(logger),
      options_(options),
      hub_(loop, replica.certified_version(), options.stream),
      metrics_(metrics),
      frames_(&metrics.AddCounter("borealis_storage_frames_received_total",
                                  "Frames received from writers, members and tools.")),
      reads_(&metrics.AddCounter("borealis_storage_reads_total", "Reads answered.")),
      read_waits_(&metrics.AddCounter("borealis_storage_read_waits_total",
                                      "Reads that waited for their version.")),
      read_us_(&metrics.AddHistogram("borealis_storage_read_seconds",
                                     "Time of a read with its wait.", 1e-6)),
      locks_(loop, replica, metrics,
             [this](SessionId id, Bytes payload) {
               Send(id, 0, {FrameType::kLockEvents, std::move(payload)});
             }),
      alive_(std::make_shared<Service*>(this)) {
  replica_.SetSink([this](const std::shared_ptr<const apply::CertifiedEntry>& entry) {
    hub_.OnEntry(entry);
    replica_.SetFeedsStream(hub_.feeds());
    sequences_.EnterTerm(replica_.leading_term());
    for (const auto& accepted : entry->accepted) {
      sequences_.OnAccepted(accepted.version, accepted.request);
    }
    locks_.OnEntry(*entry);
  });
  replica_.SetLeaseSink([this](SessionId to, const wire::LeaseNotice& notice) {
    Send(to, 0, {FrameType::kLeaseNotice, wire::EncodeLeaseNotice(notice)});
  });
  replica_.SetResetSink([this](Version version) { hub_.Reset(version); });
  replica_.SetGroupSink([this] { SendGroups(); });
  RegisterMetrics();
}

void Service::RegisterMetrics() {
  const auto callback = [&](const char* name, const char* help, std::function<double()> read) {
    callbacks_.push_back(metrics_.AddCallback(name, help, {}, std::move(read)));
  };
  callback("borealis_storage_sessions", "Connections of writers, members and tools.",
           [this] { return static_cast<double>(sessions_.size()); });
  callback("borealis_storage_reads_outstanding", "Reads that wait for their version or run.",
           [this] { return static_cast<double>(reads_outstanding_); });
  callback("borealis_storage_reader_queue", "Reads that wait for a thread.",
           [this] { return static_cast<double>(readers_.queued()); });
  callback("borealis_storage_stream_subscribers", "Writers that follow the applied stream here.",
           [this] { return static_cast<double>(hub_.subscribers()); });
  callback("borealis_storage_stream_ring_bytes", "Recent entries kept for them.",
           [this] { return static_cast<double>(hub_.ring_bytes()); });
  callback("borealis_storage_unsent_bytes", "Answers that connections have not taken yet.", [this] {
    size_t bytes = 0;
    for (const auto& [id, session] : sessions_) bytes += session->channel().pending_bytes();
    return static_cast<double>(bytes);
  });
}

Service::~Service() {
  *alive_ = nullptr;
  replica_.SetSink(nullptr);
  replica_.SetLeaseSink(nullptr);
  replica_.SetResetSink(nullptr);
  replica_.SetGroupSink(nullptr);
  for (const uint64_t id : callbacks_) metrics_.RemoveCallback(id);
  Close();
}

void Service::OnChannel(std::unique_ptr<rpc::Channel> channel) {
  const rpc::Hello& peer = channel->peer();
  if (peer.role == rpc::Role::kMember) {
    replica_.OnPeerDialled(MemberId(peer.id), channel->peer_address());
  }
  const SessionId id = next_session_++;
  sessions_[id] = std::make_unique<Session>(this, id, std::move(channel));
}

void Service::Close() {
  for (auto& [id, session] : sessions_) {
    hub_.Remove(session->subscription);
    session->channel().Close();
  }
  sessions_.clear();
}

void Service::OnClose(SessionId id, const Status& why) {
  const auto it = sessions_.find(id);
  if (it == sessions_.end()) return;
  logger_.Debug("session ended", {{"peer", it->second->channel().peer().name}, {"why", why}});
  hub_.Remove(it->second->subscription);
  // The channel may be the caller: it allows that (ChannelHandler).
  sessions_.erase(it);
  peers_.OnClose(id);
}

void Service::OnFrame(Session& session, FrameType type, uint64_t request_id, ByteView payload) {
  frames_->Add();
  if (!MaySend(session.role(), type)) {
    return SendError(
        session.id(), request_id,
        Status(Code::kUnauthenticated, "a " + std::string(rpc::RoleName(session.role())) +
                                           " may not send frames of type " +
                                           std::to_string(static_cast<int>(type))));
  }
  switch (type) {
    case FrameType::kRaft:
      return replica_.OnRaftFrame(MemberId(session.channel().peer().id), payload);
    case FrameType::kGroup:
      return replica_.OnGroupFrame(MemberId(session.channel().peer().id), payload);
    case FrameType::kWatchGroup:
      session.group_request = request_id;
      return SendGroup(session);
    case FrameType::kHoldings:
      if (session.role() == rpc::Role::kBackup) return SendHoldings(session, request_id);
      return replica_.OnHoldingsFrame(MemberId(session.peer_id()), payload);
    case FrameType::kHealth:
      return replica_.OnHealthFrame(MemberId(session.channel().peer().id), payload);
    case FrameType::kSnapshotOpen:
    case FrameType::kSnapshotRead:
      return OnSnapshot(session, type, request_id, payload);
    case FrameType::kLockRequests:
      if (const Status status = locks_.OnFrame(session.id(), payload); !status.ok()) {
        SendError(session.id(), request_id, status);
      }
      return;
    case FrameType::kLeaseMessage:
      return OnLease(session, request_id, payload);
    case FrameType::kCommitBatch:
      return OnCommit(session, request_id, payload);
    case FrameType::kReadIndex:
      return replica_.ReadIndex(
          [alive = alive_, id = session.id(), request_id](const wire::ReadIndexReply& reply) {
            if (*alive == nullptr) return;
            (*alive)->Send(id, request_id,
                           {FrameType::kReadIndexReply, wire::EncodeReadIndexReply(reply)});
          });
    case FrameType::kGet:
    case FrameType::kScan:
      return OnRead(session, type, request_id, payload);
    case FrameType::kFragment:
      if (options_.fragment_threads == nullptr) break;
      return OnRead(session, type, request_id, payload);
    case FrameType::kSubscribe:
      return OnSubscribe(session, request_id, payload);
    case FrameType::kAllocateIncarnation:
      return OnAllocate(session, request_id, payload);
    case FrameType::kFenceIncarnation:
      return OnFence(session, request_id, payload);
    case FrameType::kPromise:
      return OnPromise(session, request_id, payload);
    case FrameType::kWriterLevel:
      return OnWriterLevel(session, request_id, payload);
    case FrameType::kLock:
    case FrameType::kLockWatch:
      return OnLock(session, type, request_id, payload);
    case FrameType::kResolveTxn:
      return OnResolve(session, request_id, payload);
    case FrameType::kPeerAttach:
    case FrameType::kPeerCall:
    case FrameType::kPeerResponse:
      return OnPeer(session, type, request_id, payload);
    case FrameType::kSequence:
      return OnSequence(session, request_id, payload);
    case FrameType::kLogRead:
    case FrameType::kHistory:
    case FrameType::kHold:
      return OnHistory(session.id(), type, request_id, payload);
    default:
      break;
  }
  SendError(session.id(), request_id,
            Unsupported("frame type " + std::to_string(static_cast<int>(type))));
}

void Service::OnSnapshot(Session& session, FrameType type, uint64_t request_id, ByteView payload) {
  const FrameType answer =
      type == FrameType::kSnapshotOpen ? FrameType::kSnapshotManifest : FrameType::kSnapshotData;
  replica_.OnSnapshotRequest(
      MemberId(session.channel().peer().id), type, payload,
      [alive = alive_, id = session.id(), request_id, answer](Result<Bytes> reply) {
        if (*alive == nullptr) return;
        if (!reply.ok()) return (*alive)->SendError(id, request_id, reply.status());
        (*alive)->Send(id, request_id, {answer, std::move(*reply)});
      });
}

void Service::OnLease(Session& session, uint64_t request_id, ByteView payload) {
  const auto message = wire::DecodeLeaseMessage(payload);
  if (!message.ok()) return SendError(session.id(), request_id, message.status());
  replica_.OnLeaseMessage(session.id(), *message);
}

void Service::OnCommit(Session& session, uint64_t request_id, ByteView payload) {
  const Status status = replica_.Commit(
      Bytes(payload),
      [alive = alive_, id = session.id(), request_id](const std::vector<wire::Verdict>& verdicts) {
        if (*alive == nullptr) return;
        (*alive)->Send(id, request_id, {FrameType::kVerdicts, wire::EncodeVerdicts(verdicts)});
      });
  if (!status.ok()) SendError(session.id(), request_id, status);
}

void Service::OnRead(Session& session, FrameType type, uint64_t request_id, ByteView payload) {
  if (!replica_.has_rows()) return SendError(session.id(), request_id, mvcc::NoRows());
  if (payload.size() < 8) {
    return SendError(session.id(), request_id, Corruption("read without a version"));
  }
  if (session.channel().pending_bytes() > options_.unsent_bytes_max) {
    return SendError(session.id(), request_id,
                     ResourceExhausted("too much is unsent on this connection"));
  }
  // One writer's flood of reads must not fill the queue that all share.
  if (session.reads >= options_.session_reads_max) {
    return SendError(session.id(), request_id,
                     ResourceExhausted("too many reads of this connection wait"));
  }
  ++session.reads;
  ++reads_outstanding_;
  auto task = std::make_shared<ReadTask>();
  task->session = session.id();
  task->request_id = request_id;
  task->type = type;
  task->payload = Bytes(payload);
  task->version = Version(GetU64(payload.data()));
  task->arrived = loop_.clock().Monotonic();
  // The waiter may run on the applier's thread: it only submits, and `this` outlives the applier's
  // tasks because the service's owner stops applier and pool first.
  task->waiter = replica_.applier().WhenApplied(task->version, [this, alive = alive_, task] {
    if (!task->started.exchange(true)) StartRead(task);
  });
  if (task->waiter == 0) return;
  read_waits_->Add();
  // Without a leader nobody tells this member of newer versions, while another may have this one.
  const bool may_come = replica_.leader() || task->version <= replica_.status().certified;
  const env::Duration wait = may_come ? options_.read_wait : options_.read_wait_leaderless;
  task->deadline = loop_.RunAfter(wait, [this, alive = alive_, task] {
    if (*alive == nullptr) return;
    replica_.applier().Forget(task->waiter);
    if (task->started.exchange(true)) return;
    FinishRead(task, ErrorOf(Unavailable("version " + std::to_string(task->version.value()) +
                                         " is not applied here yet")));
  });
}

// Any thread.
void Service::StartRead(const std::shared_ptr<ReadTask>& task) {
  env::WorkerPool& threads =
      task->type == FrameType::kFragment ? *options_.fragment_threads : readers_;
  const Status submitted = threads.Submit([this, alive = alive_, task] {
    Reply reply = Read(*task);
    loop_.Post([alive, task, reply = std::move(reply)]() mutable {
      if (*alive != nullptr) (*alive)->FinishRead(task, std::move(reply));
    });
  });
  if (submitted.ok()) return;
  loop_.Post([alive = alive_, task, submitted] {
    if (*alive != nullptr) (*alive)->FinishRead(task, (*alive)->ErrorOf(submitted));
  });
}

void Service::FinishRead(const std::shared_ptr<ReadTask>& task, Reply reply) {
  if (task->deadline != env::TimerId::kNone) loop_.Cancel(task->deadline);
  task->deadline = env::TimerId::kNone;
  --reads_outstanding_;
  if (const auto it = sessions_.find(task->session); it != sessions_.end()) {
    --it->second->reads;
    // Many that were let in while little was unsent may each answer with much.
    if (it->second->channel().pending_bytes() > options_.unsent_bytes_max) {
      reply = ErrorOf(ResourceExhausted("too much is unsent on this connection"));
    }
  }
  reads_->Add();
  read_us_->Record(static_cast<uint64_t>((loop_.clock().Monotonic() - task->arrived).count()));
  Send(task->session, task->request_id, std::move(reply));
}

Service::Reply Service::Read(const ReadTask& task) const {
  if (!replica_.has_rows()) return ErrorOf(mvcc::NoRows());
  if (task.type == FrameType::kFragment) {
    Result<Bytes> reply = options_.run_fragment(replica_.store(), task.payload);
    return reply.ok() ? Reply{FrameType::kFragmentReply, std::move(*reply)}
                      : ErrorOf(reply.status());
  }
  return task.type == FrameType::kGet ? ReadKeys(task.payload) : ReadRange(task.payload);
}

Service::Reply Service::ReadKeys(ByteView payload) const {
  const auto request = wire::DecodeGet(payload);
  if (!request.ok()) return ErrorOf(request.status());
  const auto values =
      replica_.store().MultiGet(request->keys, request->version, options_.get_bytes_max);
  if (!values.ok()) return ErrorOf(values.status());
  wire::GetReply reply;
  reply.values.reserve(values->size());
  for (const auto& value : *values) {
    reply.values.push_back({value.has_value(), value ? ByteView(*value) : ByteView()});
  }
  return {FrameType::kGetReply, wire::EncodeGetReply(reply)};
}

Service::Reply Service::ReadRange(ByteView payload) const {
  const auto request = wire::DecodeScan(payload);
  if (!request.ok()) return ErrorOf(request.status());
  const auto limit = [](uint32_t asked, uint32_t own) {
    return asked == 0 ? own : std::min(asked, own);
  };
  mvcc::ScanRequest scan;
  scan.start = request->start;
  scan.end = request->end;
  scan.reverse = request->reverse;
  scan.version = request->version;
  scan.rows_max = limit(request->rows_max, options_.scan_rows_max);
  scan.bytes_max = limit(request->bytes_max, options_.scan_bytes_max);
  scan.steps_max = options_.scan_steps_max;
  const auto page = replica_.store().Scan(scan);
  if (!page.ok()) return ErrorOf(page.status());
  wire::ScanReply reply;
  reply.rows.reserve(page->rows.size());
  for (const mvcc::Row& row : page->rows) reply.rows.push_back({row.key, row.value});
  reply.more = page->more;
  reply.resume = page->resume;
  return {FrameType::kScanReply, wire::EncodeScanReply(reply)};
}

void Service::OnSubscribe(Session& session, uint64_t request_id, ByteView payload) {
  const auto subscribe = wire::DecodeSubscribe(payload);
  if (!subscribe.ok()) return SendError(session.id(), request_id, subscribe.status());
  hub_.Remove(session.subscription);
  session.subscription = 0;
  const auto added = hub_.Add(&session.channel(), request_id, *subscribe);
  if (!added.ok()) return SendError(session.id(), request_id, added.status());
  session.subscription = *added;
}

void Service::OnAllocate(Session& session, uint64_t request_id, ByteView payload) {
  const auto request = wire::DecodeAllocateIncarnation(payload);
  if (!request.ok()) return SendError(session.id(), request_id, request.status());
  if (request->writer_name.size() > kWriterNameBytesMax) {
    return SendError(session.id(), request_id, InvalidArgument("the writer's name is too long"));
  }
  replica_.Allocate(
      *request, [alive = alive_, id = session.id(), request_id](Result<Incarnation> result) {
        if (*alive == nullptr) return;
        if (!result.ok()) {
          return (*alive)->SendError(id, request_id, result.status());
        }
        (*alive)->Send(id, request_id,
                       {FrameType::kAllocateIncarnationReply, wire::EncodeIncarnationId(*result)});
      });
}

void Service::OnFence(Session& session, uint64_t request_id, ByteView payload) {
  const auto incarnation = wire::DecodeIncarnationId(payload);
  if (!incarnation.ok()) return SendError(session.id(), request_id, incarnation.status());
  replica_.Fence(*incarnation, [alive = alive_, id = session.id(), request_id](Status status) {
    if (*alive == nullptr) return;
    if (!status.ok()) return (*alive)->SendError(id, request_id, status);
    (*alive)->Send(id, request_id, {FrameType::kFenceIncarnationReply, Bytes()});
  });
}

void Service::OnPromise(Session& session, uint64_t request_id, ByteView payload) {
  const auto promise = wire::DecodePromise(payload);
  if (!promise.ok()) return SendError(session.id(), request_id, promise.status());
  const auto horizon = replica_.Promise(promise->incarnation, promise->version);
  if (!horizon.ok()) return SendError(session.id(), request_id, horizon.status());
  Send(session.id(), request_id, {FrameType::kPromiseReply, wire::EncodePromiseReply(*horizon)});
}

void Service::OnWriterLevel(Session& session, uint64_t request_id, ByteView payload) {
  const auto report = wire::DecodeWriterLevel(payload);
  if (!report.ok()) return SendError(session.id(), request_id, report.status());
  const auto level = replica_.ReportWriterLevel(report->incarnation, report->level_max);
  if (!level.ok()) return SendError(session.id(), request_id, level.status());
  Send(session.id(), request_id, {FrameType::kWriterLevelReply, wire::EncodeLevelInForce(*level)});
}

void Service::OnResolve(Session& session, uint64_t request_id, ByteView payload) {
  const auto resolve = wire::DecodeResolveTxn(payload);
  if (!resolve.ok()) return SendError(session.id(), request_id, resolve.status());
  auto done = [alive = alive_, id = session.id(), request_id](Result<wire::Verdict> verdict) {
    if (*alive == nullptr) return;
    if (!verdict.ok()) return (*alive)->SendError(id, request_id, verdict.status());
    Bytes payload;
    wire::AppendVerdict(&payload, *verdict);
    (*alive)->Send(id, request_id, {FrameType::kResolveTxnReply, std::move(payload)});
  };
  if (resolve->record) return replica_.Resolve(resolve->txn, std::move(done));
  replica_.Inquire(resolve->txn, std::move(done));
}

void Service::OnPeer(Session& session, FrameType type, uint64_t request_id, ByteView payload) {
  const Status status = peers_.OnFrame(session.id(), type, request_id, payload);
  if (!status.ok()) SendError(session.id(), request_id, status);
}

void Service::OnSequence(Session& session, uint64_t request_id, ByteView payload) {
  const auto request = wire::DecodeSequenceRequest(payload);
  if (!request.ok()) return SendError(session.id(), request_id, request.status());
  const Term term = replica_.leading_term();
  if (!term) {
    return SendError(session.id(), request_id,
                     Status(Code::kNotLeader, "this member is not the leader"));
  }
  sequences_.EnterTerm(term);
  const wire::SequenceReply reply = sequences_.Serve(*request, loop_.clock().Monotonic());
  Send(session.id(), request_id, {FrameType::kSequenceReply, wire::EncodeSequenceReply(reply)});
}

void Service::SendHoldings(Session& session, uint64_t request_id) {
  session.expects_rows = replica_.has_rows();
  Send(session.id(), request_id, {FrameType::kHoldings, wire::EncodeHoldings(replica_.holdings())});
}

void Service::SendGroup(Session& session) {
  if (session.role() == rpc::Role::kWriter && session.expects_rows != replica_.has_rows()) {
    SendHoldings(session, 0);
  }
  Bytes group = replica_.group();
  if (group.empty()) return;  // sent when it is known
  session.channel().Send(static_cast<uint8_t>(FrameType::kGroup), session.group_request,
                         std::move(group));
}

void Service::SendGroups() {
  for (const auto& [id, session] : sessions_) {
    if (session->group_request != 0) SendGroup(*session);
  }
}

void Service::OnLock(Session& session, FrameType type, uint64_t request_id, ByteView payload) {
  const bool watch = type == FrameType::kLockWatch;
  const FrameType answer = watch ? FrameType::kLockWatchReply : FrameType::kLockReply;
  auto done = [alive = alive_, id = session.id(), request_id,
               answer](Result<wire::LockState> state) {
    if (*alive == nullptr) return;
    if (!state.ok()) return (*alive)->SendError(id, request_id, state.status());
    (*alive)->Send(id, request_id, {answer, wire::EncodeLockState(*state)});
  };
  if (watch) {
    const auto lock = wire::DecodeLockWatch(payload);
    return lock.ok() ? replica_.WatchLock(*lock, std::move(done)) : done(lock.status());
  }
  const auto lock = wire::DecodeLock(payload);
  if (!lock.ok()) return done(lock.status());
  if (lock->object.size() > kLockObjectBytesMax) {
    return done(InvalidArgument("the lock's object is too long"));
  }
  replica_.Lock(*lock, std::move(done));
}

void Service::Send(SessionId id, uint64_t request_id, Reply reply) {
  const auto it = sessions_.find(id);
  if (it == sessions_.end()) return;
  it->second->channel().Send(static_cast<uint8_t>(reply.type), request_id,
                             std::move(reply.payload));
}

Service::Reply Service::ErrorOf(const Status& status) const {
  wire::ErrorReply error;
  error.code = status.code();
  error.message = status.message();
  return {FrameType::kError, wire::EncodeError(error)};
}

void Service::SendError(SessionId id, uint64_t request_id, const Status& status) {
  wire::ErrorReply error;
  error.code = status.code();
  error.leader = replica_.leader();
  error.message = status.message();
  Send(id, request_id, {FrameType::kError, wire::EncodeError(error)});
}

}  // namespace borealis::service
