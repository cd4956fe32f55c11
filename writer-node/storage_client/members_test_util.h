// Members that speak real frames over loopback; what they decide comes from FakeCluster. Test code
// only.
#pragma once

#include <gtest/gtest.h>

#include <future>
#include <set>

#include "writer-node/fake_storage/fake_storage.h"
#include "writer-node/storage_client/storage_client.h"

namespace borealis::storage_client::test {

using fake_storage::FakeCluster;
using fake_storage::FakeStorage;
using wire::FrameType;

inline const ClusterId kCluster = ClusterId::Parse("11111111-2222-4333-8444-555555555555").value();
inline const Bytes kPrefix = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(9), IndexId(1));

// Shared by the members of one test.
struct Group {
  explicit Group(env::Loop* loop) : cluster(loop) {}
  FakeCluster cluster;
  MemberId leader{1};
  certifier::LockTable locks;
  std::set<TxnId> locks_seen;  // each is acquired once
  int locks_asked = 0;
};

class FakeMember : public rpc::ChannelHandler, public StreamObserver {
 public:
  FakeMember(Group* group, env::Network& network, MemberId id)
      : group_(group), id_(id), view_(&group->cluster, "member") {
    view_.AddObserver(this);
    rpc::Hello hello;
    hello.cluster = kCluster;
    hello.id = id.value();
    auto server = rpc::ChannelServer::Start(
        network, "127.0.0.1:0", [hello] { return hello; },
        [this](std::unique_ptr<rpc::Channel> channel) {
          channel->SetHandler(this);
          channels_.push_back(std::move(channel));
        });
    BOREALIS_CHECK(server.ok());
    server_ = std::move(*server);
    address = "127.0.0.1:" + std::to_string(server_->port());
  }
  ~FakeMember() override { view_.RemoveObserver(this); }

  void Kill() {
    server_.reset();
    channels_.clear();
    subscribers_.clear();
  }
  // Answers nothing and streams nothing any more, as a stopped process.
  bool mute = false;
  std::set<FrameType> ignored;  // meanwhile
  // Certifies, but the verdicts get lost with the channel.
  bool lose_verdicts = false;
  // Certifies, and keeps the verdicts to itself; everything else is answered.
  bool keep_verdicts = false;
  // Does nothing with this request the first time that it comes.
  TxnId refuse_once;
  // Has no versions of the stream at or below it.
  Version trimmed;
  // Works so long on each batch of commits, one after the other.
  env::Duration work{0};
  // All other answers take so long.
  env::Duration answers_after{0};
  // Does what it is told and answers nothing; the stream flows.
  bool lose_answers = false;
  // Lacks the versions that are read.
  bool lose_reads = false;
  // Answers reads with this error.
  Code read_error = Code::kOk;
  // Leads, and cannot confirm it.
  bool lose_read_indexes = false;
  int reads = 0;
  void HoldStream(bool hold) {
    hold_stream_ = hold;
    Pump();
  }
  size_t live_subscriptions() const { return subscribers_.size(); }
  int read_indexes = 0;
  int commit_frames = 0;
  uint64_t watermark = 0;  // of the last request
  int subscriptions = 0;
  std::string address;

  void OnFrame(rpc::Channel& channel, uint8_t type, uint64_t id, ByteView payload) override {
    if (mute) {
      ignored.insert(static_cast<FrameType>(type));
      return;
    }
    auto reply = [&](FrameType t, Bytes bytes) {
      if (lose_answers) return;
      if (answers_after.count() == 0) {
        channel.Send(static_cast<uint8_t>(t), id, std::move(bytes));
        return;
      }
      channel.loop().RunAfter(answers_after, [&channel, t, id, bytes = std::move(bytes)]() mutable {
        channel.Send(static_cast<uint8_t>(t), id, std::move(bytes));
      });
    };
    const bool leads = group_->leader == id_;
    auto not_leader = [&] {
      reply(FrameType::kError,
            wire::EncodeError({Code::kNotLeader, group_->leader, "not the leader"}));
    };
    switch (static_cast<FrameType>(type)) {
      case FrameType::kCommitBatch:
        return Commit(channel, id, payload);
      case FrameType::kReadIndex:
        ++read_indexes;
        if (lose_read_indexes) return;
        return reply(FrameType::kReadIndexReply,
                     wire::EncodeReadIndexReply(
                         {leads, leads ? group_->cluster.version() : Version(), group_->leader}));
      case FrameType::kGet: {
        ++reads;
        if (lose_reads) return;
        if (read_error != Code::kOk)
          return reply(FrameType::kError,
                       wire::EncodeError({read_error, MemberId(), "bad sector"}));
        auto request = wire::DecodeGet(payload);
        const std::vector<Bytes> keys(request->keys.begin(), request->keys.end());
        auto values = view_.MultiGet(request->version, keys);
        wire::GetReply out;
        for (const auto& v : *values)
          out.values.push_back({v.has_value(), v ? ByteView(*v) : ByteView()});
        return reply(FrameType::kGetReply, wire::EncodeGetReply(out));
      }
      case FrameType::kScan: {
        auto request = wire::DecodeScan(payload);
        auto page =
            view_.Scan(request->version, {Bytes(request->start), Bytes(request->end),
                                          request->reverse, request->rows_max, request->bytes_max});
        wire::ScanReply out;
        out.more = page->more;
        out.resume = page->resume;
        for (const auto& row : page->rows) out.rows.push_back({row.key, row.value});
        return reply(FrameType::kScanReply, wire::EncodeScanReply(out));
      }
      case FrameType::kSubscribe: {
        ++subscriptions;
        auto request = wire::DecodeSubscribe(payload);
        std::erase_if(subscribers_, [&](const Subscriber& s) { return s.channel == &channel; });
        if (request->after.value() == UINT64_MAX) return;
        if (request->after < trimmed)
          return reply(FrameType::kError, wire::EncodeError({Code::kBelowHorizon, MemberId(), ""}));
        subscribers_.push_back({&channel, id, request->after, request->origin});
        return Pump();
      }
      case FrameType::kAllocateIncarnation:
        if (!leads) return not_leader();
        return reply(FrameType::kAllocateIncarnationReply,
                     wire::EncodeIncarnationId(group_->cluster.Allocate()));
      case FrameType::kResolveTxn: {
        if (!leads) return not_leader();
        const wire::ResolveTxn resolve = *wire::DecodeResolveTxn(payload);
        const Result<wire::Verdict> verdict = resolve.record ? group_->cluster.Resolve(resolve.txn)
                                                             : group_->cluster.Inquire(resolve.txn);
        if (!verdict.ok())
          return reply(FrameType::kError, wire::EncodeError({verdict.code(), MemberId(), ""}));
        Bytes out;
        wire::AppendVerdict(&out, *verdict);
        return reply(FrameType::kResolveTxnReply, out);
      }
      case FrameType::kLock: {
        if (!leads) return not_leader();
        return reply(FrameType::kLockReply, wire::EncodeLockState(Lock(payload)));
      }
      case FrameType::kLockWatch: {
        const TxnId lock = *wire::DecodeLockWatch(payload);
        channel.loop().RunAfter(std::chrono::milliseconds(5), [&channel, id, lock, this] {
          const auto state = static_cast<wire::LockState>(group_->locks.StateOf(lock));
          channel.Send(static_cast<uint8_t>(FrameType::kLockWatchReply), id,
                       wire::EncodeLockState(state));
        });
        return;
      }
      case FrameType::kWatchGroup:
        watchers_.emplace_back(&channel, id);
        return reply(FrameType::kGroup, wire::EncodeGroup({}));
      default:
        return;
    }
  }
  // To all that asked.
  void Tell(const wire::Group& group) {
    for (const auto& [channel, id] : watchers_) {
      channel->Send(static_cast<uint8_t>(FrameType::kGroup), id, wire::EncodeGroup(group));
    }
  }
  void OnClose(rpc::Channel& channel, const Status&) override {
    std::erase_if(subscribers_, [&](const Subscriber& s) { return s.channel == &channel; });
    std::erase_if(watchers_, [&](const auto& w) { return w.first == &channel; });
    std::erase_if(channels_, [&](const auto& c) { return c.get() == &channel; });
  }
  void OnApplied(const wire::StreamRequest& request) override {
    Logged logged{request.version, request.txn, {}};
    for (const auto& a : request.accesses)
      logged.accesses.emplace_back(a.op, Bytes(a.key), Bytes(a.value));
    log_.push_back(std::move(logged));
  }
  void OnAdvanced(Version) override { Pump(); }
  void OnGap(Version) override {}

 private:
  struct Subscriber {
    rpc::Channel* channel;
    uint64_t id;
    Version after;
    Incarnation origin;
  };
  struct Logged {
    Version version;
    TxnId txn;
    std::vector<std::tuple<wire::Op, Bytes, Bytes>> accesses;
  };

  wire::LockState Lock(ByteView payload) {
    ++group_->locks_asked;
    const wire::LockEntry lock = *wire::DecodeLock(payload);
    const bool first = group_->locks_seen.insert(lock.id).second;
    if (lock.action == wire::LockEntry::Action::kRelease) {
      group_->locks.Release(lock.id);
    } else if (first) {
      const bool wait = lock.action == wire::LockEntry::Action::kAcquire;
      group_->locks.Acquire(lock.id, {lock.session, static_cast<certifier::LockMode>(lock.mode),
                                      Bytes(lock.object), wait});
    }
    return static_cast<wire::LockState>(group_->locks.StateOf(lock.id));
  }
  void Commit(rpc::Channel& channel, uint64_t id, ByteView payload) {
    ++commit_frames;
    std::vector<wire::Verdict> verdicts;
    const Result<std::vector<ByteView>> requests = wire::ParseCommitBody(payload);
    for (ByteView request : *requests) {
      watermark = wire::RequestView::Parse(request)->acked_watermark();
      const bool refused = wire::RequestView::Parse(request)->txn_id() == refuse_once;
      if (refused) refuse_once = {};
      if (group_->leader == id_ && !refused) {
        verdicts.push_back(group_->cluster.Certify(request));
      } else {
        wire::Verdict verdict;
        verdict.txn = wire::RequestView::Parse(request)->txn_id();
        verdict.leader = group_->leader;
        verdicts.push_back(verdict);
      }
    }
    if (lose_answers || keep_verdicts) return;
    if (work.count() > 0) {
      const env::MonotonicTime now = channel.loop().clock().Monotonic();
      busy_until_ = std::max(busy_until_, now) + work;
      channel.loop().RunAfter(busy_until_ - now, [&channel, id, verdicts] {
        channel.Send(static_cast<uint8_t>(FrameType::kVerdicts), id,
                     wire::EncodeVerdicts(verdicts));
      });
    } else if (!lose_verdicts) {
      channel.Send(static_cast<uint8_t>(FrameType::kVerdicts), id, wire::EncodeVerdicts(verdicts));
    } else {
      lose_verdicts = false;
      channel.loop().Post([this] {
        channels_.clear();
        subscribers_.clear();
      });
    }
  }
  void Pump() {
    if (mute || hold_stream_) return;
    for (Subscriber& s : subscribers_) {
      wire::StreamBatch batch;
      batch.certified_up_to = group_->cluster.version();
      for (const Logged& logged : log_) {
        if (logged.version <= s.after) continue;
        wire::StreamRequest request{
            logged.version, logged.txn, logged.txn.incarnation == s.origin, {}};
        if (!request.own) {
          for (const auto& [op, key, value] : logged.accesses)
            request.accesses.push_back({op, key, value});
        }
        batch.requests.push_back(std::move(request));
        s.after = logged.version;
      }
      s.channel->Send(static_cast<uint8_t>(FrameType::kStreamBatch), s.id,
                      wire::EncodeStreamBatch(batch));
    }
  }

  Group* const group_;
  const MemberId id_;
  FakeStorage view_;
  bool hold_stream_ = false;
  env::MonotonicTime busy_until_;
  std::vector<Logged> log_;
  std::unique_ptr<rpc::ChannelServer> server_;
  std::vector<std::unique_ptr<rpc::Channel>> channels_;
  std::vector<Subscriber> subscribers_;
  std::vector<std::pair<rpc::Channel*, uint64_t>> watchers_;  // with the id of their question
};

// Notes what the stream brings.
struct Recorder : StreamObserver {
  void OnApplied(const wire::StreamRequest& request) override {
    versions.push_back(request.version.value());
    for (const auto& a : request.accesses) rows[Bytes(a.key)] = Bytes(a.value);
  }
  void OnAdvanced(Version) override {}
  void OnGap(Version) override { ++gaps; }
  std::vector<uint64_t> versions;
  std::map<Bytes, Bytes> rows;
  int gaps = 0;
};

struct Fixture {
  Fixture(env::Loop& loop, env::Network& network, Milliseconds resolve_timeout)
      : loop(loop), network(network), group(&loop), random(1) {
    for (uint64_t id = 1; id <= 3; ++id) {
      members.push_back(std::make_unique<FakeMember>(&group, network, MemberId(id)));
    }
    options.cluster = kCluster;
    options.writer_name = "w-0";
    options.zone = "z2";
    options.read_timeout = Milliseconds(1500);
    options.resolve_timeout = resolve_timeout;
    for (uint64_t id = 1; id <= 3; ++id) {
      options.members.push_back({MemberId(id), members[id - 1]->address, "z" + std::to_string(id)});
    }
    client =
        std::make_unique<StorageClient>(loop, network, random, obs::Logger(), &metrics, options);
    client->AddObserver(&recorder);
    // The stream is to come from the member of the writer's zone: it must be there first.
    for (int i = 0; i < 500 && client->members_up() < 3; ++i) {
      EXPECT_TRUE(env::FiberSleep(std::chrono::milliseconds(2)).ok());
    }
    const Status opened = client->Open(Milliseconds(3000));
    EXPECT_TRUE(opened.ok()) << opened.ToString();
  }
  ~Fixture() { client->Stop(); }

  FakeMember& member(uint64_t id) { return *members[id - 1]; }
  Result<wire::Verdict> Put(const std::string& key, const std::string& value,
                            Milliseconds timeout = Milliseconds(3000)) {
    wire::RequestBuilder builder;
    builder.AddPoint(wire::AccessKind::kUpdate, wire::Op::kPut, kPrefix + key, value,
                     group.cluster.version());
    return client->Commit(client->NextTxnId(), builder, timeout);
  }

  env::Loop& loop;
  env::Network& network;
  StorageClientOptions options;
  Group group;
  env::SeededRandom random;
  obs::Registry metrics;
  Recorder recorder;
  std::vector<std::unique_ptr<FakeMember>> members;
  std::unique_ptr<StorageClient> client;
};

inline void WithMembers(const std::function<void(Fixture&)>& body,
                        Milliseconds resolve_timeout = Milliseconds(200)) {
  env::AsioLoop loop("test");
  std::unique_ptr<env::Network> network = env::MakeAsioNetwork(loop);
  std::promise<void> done;
  loop.Post([&] {
    env::Spawn(loop, "test", [&] {
      {
        Fixture fixture(loop, *network, resolve_timeout);
        body(fixture);
      }
      loop.Post([&] { done.set_value(); });
    });
  });
  loop.Start();
  done.get_future().wait();
  loop.Stop();
}

}  // namespace borealis::storage_client::test
