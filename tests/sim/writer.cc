#include "tests/sim/writer.h"

#include <algorithm>
#include <sstream>

#include "common/base/check.h"
#include "common/wire/keys.h"

namespace borealis::sim {

using wire::FrameType;

namespace {

constexpr env::Duration kPatienceMax = std::chrono::milliseconds(2500);
constexpr env::Duration kStreamWait = std::chrono::seconds(4);
constexpr double kCreditMax = 60;

}  // namespace

Writer::Writer(World& world, int number)
    : world_(world), number_(number), host_("w" + std::to_string(number)) {}

Writer::~Writer() {
  Die();
}

void Writer::Start() {
  if (running()) return;
  process_ = std::make_unique<Process>();
  Process& p = *process_;
  p.number = ++lives_;
  p.loop = std::make_unique<testing::SimLoop>(world_.time, host_);
  p.network = world_.fabric.MakeNetwork(*p.loop, host_);
  p.random = std::make_unique<env::SeededRandom>(world_.random.U64());
  p.nonce = p.random->U64();
  p.patience = kPatienceMax / static_cast<int>(1 + p.random->Uniform(8));
  p.to_fence = last_incarnation_;
  p.leader = AnyMember();
  for (const MemberId member : world_.group) Connect(member);
  p.loop->RunAfter(env::Duration(static_cast<int64_t>(p.random->Uniform(50'000))),
                   [this] { Round(); });
  if (holds_leases()) ReadUnderLease();
}

void Writer::Die() {
  if (!running()) return;
  world_.fabric.KillHost(host_);
  process_->clients.clear();
  process_->calls.clear();
  process_->network.reset();
  process_->loop.reset();
  process_.reset();
}

bool Writer::drained() const {
  return !running() || (process_->open.empty() && !process_->to_fence);
}

std::string Writer::ToString() const {
  if (!running()) return host_ + " is down";
  const Process& p = *process_;
  std::ostringstream out;
  out << host_ << " (incarnation " << p.incarnation << (p.begun ? "" : ", has not begun")
      << ", has " << p.open.size() << " transactions open and " << p.calls.size()
      << " calls, asks member " << p.leader << ")";
  return out.str();
}

void Writer::Connect(MemberId member) {
  rpc::ChannelClientOptions options;
  options.address = [member] { return World::AddressOf(member); };
  options.hello = [this] {
    rpc::Hello hello;
    hello.cluster = kCluster;
    hello.role = rpc::Role::kWriter;
    hello.id = process_->incarnation.value();
    hello.name = host_;
    return hello;
  };
  rpc::ChannelClient::Events events;
  events.on_down = [this, member](const Status&) { OnDown(member); };
  events.on_frame = [this, member](uint8_t type, uint64_t request_id, ByteView payload) {
    OnFrame(member, type, request_id, payload);
  };
  process_->clients[member] =
      rpc::ChannelClient::Start(*process_->network, *process_->random, options, events);
}

MemberId Writer::AnyMember() {
  return world_.group[process_->random->Uniform(world_.group.size())];
}

void Writer::NextLeader() {
  const auto it = std::find(world_.group.begin(), world_.group.end(), process_->leader);
  const bool last = it == world_.group.end() || std::next(it) == world_.group.end();
  process_->leader = last ? world_.group.front() : *std::next(it);
}

void Writer::LearnLeader(MemberId asked, MemberId hint) {
  if (asked != process_->leader) return;  // that was found out before
  if (process_->clients.contains(hint) && hint != asked) {
    process_->leader = hint;
  } else {
    NextLeader();
  }
}

bool Writer::Send(MemberId to, FrameType type, Bytes payload,
                  std::function<void(FrameType, ByteView)> done, std::optional<Version> reads) {
  const auto client = process_->clients.find(to);  // none yet to a new member
  rpc::Channel* channel = client == process_->clients.end() ? nullptr : client->second->channel();
  if (channel == nullptr) return false;
  const uint64_t id = process_->next_request++;
  process_->calls[id] = {to, world_.Now(), std::move(done), reads};
  channel->Send(static_cast<uint8_t>(type), id, std::move(payload));
  return true;
}

void Writer::OnFrame(MemberId from, uint8_t type, uint64_t request_id, ByteView payload) {
  const auto frame = static_cast<FrameType>(type);
  if (frame == FrameType::kLeaseNotice) return OnLeaseNotice(from, payload);
  if (request_id == process_->subscription) return OnStreamFrame(frame, payload);
  const auto it = process_->calls.find(request_id);
  // A late answer: its call was given up. Verdicts count all the same.
  if (it == process_->calls.end()) {
    if (frame == FrameType::kVerdicts) OnVerdicts(from, payload);
    return;
  }
  BOREALIS_CHECK(it->second.to == from);
  Call call = std::move(it->second);
  process_->calls.erase(it);
  if (frame == FrameType::kError) {
    const auto error = wire::DecodeError(payload);
    if (error.ok() && error->code == Code::kNotLeader) LearnLeader(from, error->leader);
  }
  call.done(frame, payload);
}

void Writer::OnDown(MemberId member) {
  std::vector<Call> lost;
  for (auto it = process_->calls.begin(); it != process_->calls.end();) {
    if (it->second.to == member) {
      lost.push_back(std::move(it->second));
      it = process_->calls.erase(it);
    } else {
      ++it;
    }
  }
  if (member == process_->leader) NextLeader();
  if (member == process_->source) process_->subscription = 0;
  for (Call& call : lost) call.done(FrameType::kError, ByteView());
}

void Writer::GiveUpOldCalls() {
  std::vector<Call> old;
  const env::MonotonicTime now = world_.Now();
  // Ascending ids were sent in that order.
  while (!process_->calls.empty() &&
         process_->calls.begin()->second.sent + process_->patience < now) {
    old.push_back(std::move(process_->calls.begin()->second));
    process_->calls.erase(process_->calls.begin());
  }
  if (!old.empty()) NextLeader();
  for (Call& call : old) call.done(FrameType::kError, ByteView());
}

// One round: what is to be sent goes, new transactions begin.
void Writer::Round() {
  process_->loop->RunAfter(
      world_.plan.round / 2 + env::Duration(static_cast<int64_t>(process_->random->Uniform(
                                  static_cast<uint64_t>(world_.plan.round.count())))),
      [this] { Round(); });
  for (const MemberId member : world_.group) {
    if (!process_->clients.contains(member)) Connect(member);
  }
  GiveUpOldCalls();
  if (!process_->incarnation) return Identify();
  if (process_->to_fence) FencePredecessor();
  if (!process_->begun) return Begin();
  Promise();
  KeepStream();
  SendOpen();
  EarnCredit();
  if (draining_) return;
  AskQuestions();
  StartTransactions();
}

void Writer::EarnCredit() {
  Process& p = *process_;
  const env::Duration passed = world_.Now() - std::exchange(p.last_round, world_.Now());
  const auto rate = static_cast<double>(world_.plan.commits_per_second);
  p.credit = std::min(p.credit + static_cast<double>(passed.count()) / 1e6 * rate, kCreditMax);
}

void Writer::Identify() {
  if (process_->allocating) return;
  wire::AllocateIncarnation request;
  request.nonce = process_->nonce;
  request.writer_name = host_;
  process_->allocating =
      Send(process_->leader, FrameType::kAllocateIncarnation,
           wire::EncodeAllocateIncarnation(request), [this](FrameType type, ByteView payload) {
             process_->allocating = false;
             if (type != FrameType::kAllocateIncarnationReply) return;
             const auto incarnation = wire::DecodeIncarnationId(payload);
             BOREALIS_CHECK(incarnation.ok());
             process_->incarnation = last_incarnation_ = *incarnation;
           });
  if (!process_->allocating) NextLeader();
}

void Writer::FencePredecessor() {
  if (process_->fencing) return;
  process_->fencing =
      Send(process_->leader, FrameType::kFenceIncarnation,
           wire::EncodeIncarnationId(process_->to_fence), [this](FrameType type, ByteView) {
             process_->fencing = false;
             if (type == FrameType::kFenceIncarnationReply) process_->to_fence = Incarnation();
           });
  if (!process_->fencing) NextLeader();
}

// Where it begins to read and to follow the stream, it asks after its incarnation was allocated: so
// no horizon overtakes it (storage-node/replica/horizon.h).
void Writer::Begin() {
  const Version least = world_.strong_reads.Ask();
  const bool sent = Send(process_->leader, FrameType::kReadIndex, Bytes(),
                         [this, least, to = process_->leader](FrameType type, ByteView payload) {
                           if (type != FrameType::kReadIndexReply || process_->begun) return;
                           const auto reply = wire::DecodeReadIndexReply(payload);
                           BOREALIS_CHECK(reply.ok());
                           if (!reply->is_leader) return LearnLeader(to, reply->leader);
                           world_.strong_reads.OnAnswer(least, reply->version);
                           process_->begun = true;
                           process_->seen = process_->streamed = reply->version;
                         });
  if (!sent) NextLeader();
}

// Nothing is read below the newest version known, but for what is on its way.
void Writer::Promise() {
  constexpr env::Duration kEvery = std::chrono::milliseconds(300);
  Process& p = *process_;
  if (world_.Now() - p.last_promise < kEvery) return;
  wire::Promise promise{p.incarnation, p.seen};
  for (const auto& [id, call] : p.calls) {
    if (call.reads) promise.version = std::min(promise.version, *call.reads);
  }
  const bool sent = Send(p.leader, FrameType::kPromise, wire::EncodePromise(promise),
                         [this](FrameType type, ByteView payload) {
                           if (type != FrameType::kError) return;
                           const auto error = wire::DecodeError(payload);
                           if (error.ok() && error->code == Code::kFenced) StartAnew();
                         });
  if (sent) p.last_promise = world_.Now();
}

void Writer::StartAnew() {
  if (std::exchange(process_->ending, true)) return;
  world_.control.RunAfter(std::chrono::milliseconds(1), [this, number = process_->number] {
    if (!running() || process_->number != number) return;
    ++world_.faults["writer fenced for its silence"];
    Die();
    Start();
  });
}

void Writer::KeepStream() {
  Process& p = *process_;
  if (p.subscription != 0 && world_.Now() - p.last_batch < kStreamWait) return;
  p.source = AnyMember();
  p.subscription = 0;
  if (!p.clients.contains(p.source)) return;
  rpc::Channel* channel = p.clients.at(p.source)->channel();
  if (channel == nullptr) return;
  p.subscription = p.next_request++;
  p.last_batch = world_.Now();
  channel->Send(static_cast<uint8_t>(FrameType::kSubscribe), p.subscription,
                wire::EncodeSubscribe({p.streamed, p.incarnation}));
}

void Writer::OnStreamFrame(FrameType type, ByteView payload) {
  Process& p = *process_;
  p.last_batch = world_.Now();
  if (type == FrameType::kStreamBatch) {
    const auto batch = wire::DecodeStreamBatch(payload);
    if (!batch.ok()) return world_.findings.Fail("stream", "a batch cannot be decoded");
    p.streamed = world_.stream.OnBatch(p.streamed, p.incarnation, *batch);
    p.seen = std::max(p.seen, p.streamed);
    return;
  }
  const auto error = wire::DecodeError(payload);
  if (!error.ok() || error->code != Code::kBelowHorizon) {
    return world_.findings.Fail(
        "stream", "a subscription was refused: ", error.ok() ? Bytes(error->message) : Bytes("?"));
  }
  // As a writer that drops what it cached: it goes on from a version of now.
  p.subscription = 0;
  p.streamed = std::max(p.streamed, p.seen);
}

}  // namespace borealis::sim
