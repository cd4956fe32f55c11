// A bounded log: real members on loopback that trim theirs, fall behind it, and catch up by
// snapshots, while writes go on. Killed with SIGKILL.
#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <filesystem>
#include <fstream>

#include "common/env/thread.h"
#include "common/rpc/admin_client.h"
#include "proto/admin.pb.h"
#include "storage-node/main/test_cluster.h"

namespace borealis::storage_main {
namespace {

using wire::AccessKind;
using wire::Op;
using wire::VerdictKind;

constexpr uint64_t kBatch = 32;
constexpr uint64_t kKeys = 20000;

Bytes Key(const std::string& name) {
  return wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(1), IndexId(1)) + name;
}

double Seconds(env::Duration d) {
  return static_cast<double>(d.count()) / 1e6;
}
env::MonotonicTime Now() {
  return env::SystemClock().Monotonic();
}

double Metric(const TestCluster& cluster, int member, const std::string& name) {
  const std::string text = cluster.HttpGet(member, "/metrics");
  const size_t at = text.find("\n" + name + " ");
  return at == std::string::npos ? -1 : std::stod(text.substr(at + name.size() + 2));
}

// One for the process: a client keeps its connections.
rpc::AdminClient& Admin() {
  static rpc::AdminClient admin;
  return admin;
}

v1::StorageStatusResponse StatusOf(const TestCluster& cluster, int member) {
  auto answer = Admin().Call<v1::StorageStatusRequest, v1::StorageStatusResponse>(
      cluster.admin_address(member), "/borealis.v1.StorageAdmin/Status", {},
      std::chrono::seconds(5));
  return answer.ok() ? *answer : v1::StorageStatusResponse();
}

// Polls until the condition holds; false after that time.
bool Await(int seconds, const std::function<bool()>& condition) {
  const auto deadline = Now() + std::chrono::seconds(seconds);
  while (!condition()) {
    if (Now() > deadline) return false;
    env::BlockThreadFor(std::chrono::milliseconds(20));
  }
  return true;
}

// Writers that send batches, each key by blind puts of its own incarnation, at most at a given
// rate. A batch without an answer is sent again, with the same ids, to whoever leads.
class Load {
 public:
  Load(TestCluster& cluster, int writers, size_t value_bytes)
      : cluster_(cluster), value_(value_bytes, 'v') {
    for (int i = 0; i < writers; ++i) {
      incarnations_.push_back(cluster.Allocate("load-" + std::to_string(i), 1));
      sequences_.push_back(0);
    }
  }
  ~Load() { Stop(); }

  // `rate`: commits a second of all writers together; 0: as fast as they can.
  void Start(double rate) {
    stop_ = false;
    for (size_t i = 0; i < incarnations_.size(); ++i) {
      threads_.emplace_back("load", [this, i, rate] { Run(i, rate / incarnations_.size()); });
    }
  }
  void Stop() {
    stop_ = true;
    for (env::Thread& thread : threads_) thread.Join();
    threads_.clear();
  }

  uint64_t commits() const { return commits_; }
  uint64_t failures() const { return failures_; }
  // The longest time between two answers to one writer, since the last call.
  double TakeLongestGap() { return static_cast<double>(longest_us_.exchange(0)) / 1e6; }
  // Percentile of the answers' times since the last call, in ms.
  double TakeP99() {
    const std::lock_guard lock(mu_);
    if (times_.empty()) return 0;
    std::sort(times_.begin(), times_.end());
    const double p99 = times_[times_.size() * 99 / 100] * 1e3;
    times_.clear();
    return p99;
  }
  TxnId SomeTxn() const { return {incarnations_[0], sequences_[0]}; }
  Bytes Request(size_t writer, uint64_t sequence) const {
    wire::RequestBuilder builder;
    builder.AddPoint(AccessKind::kWriteUnchecked, Op::kPut,
                     Key(std::to_string((sequence * 7919 + writer) % kKeys)), value_, Version(0));
    const uint64_t acked = sequence > 3 * kBatch ? sequence - 3 * kBatch : 0;
    return builder.Finish({incarnations_[writer], sequence}, acked);
  }

 private:
  bool SendBatch(size_t writer, std::unique_ptr<TestClient>* client) {
    wire::CommitBodyBuilder body;
    for (uint64_t n = 1; n <= kBatch; ++n) body.Add(Request(writer, sequences_[writer] + n));
    const Bytes payload = body.Take();
    const auto deadline = Now() + std::chrono::seconds(30);
    while (Now() < deadline) {
      if (*client == nullptr) {
        const int leader = cluster_.Leader(5);
        if (leader != 0) *client = cluster_.Client(leader, 1);
        if (*client == nullptr) continue;
      }
      const auto frame = (*client)->Call(wire::FrameType::kCommitBatch, payload, 2000);
      if (frame.ok() && frame->type == wire::FrameType::kVerdicts) {
        const auto verdicts = wire::DecodeVerdicts(frame->payload);
        if (verdicts.ok() && std::all_of(verdicts->begin(), verdicts->end(), [](const auto& v) {
              return v.kind == VerdictKind::kAccepted;
            })) {
          sequences_[writer] += kBatch;
          return true;
        }
      }
      client->reset();
      env::BlockThreadFor(std::chrono::milliseconds(20));
    }
    return false;
  }

  void Run(size_t writer, double rate) {
    std::unique_ptr<TestClient> client;
    auto due = Now();
    while (!stop_) {
      const auto start = Now();
      if (!SendBatch(writer, &client)) {
        ++failures_;
        continue;
      }
      const auto took = Now() - start;
      commits_ += kBatch;
      {
        const std::lock_guard lock(mu_);
        times_.push_back(Seconds(took));
      }
      uint64_t longest = longest_us_;
      const auto us = static_cast<uint64_t>(took.count());
      while (us > longest && !longest_us_.compare_exchange_weak(longest, us)) {
      }
      if (rate <= 0) continue;
      due = std::max(due, Now() - std::chrono::seconds(1)) +
            env::Duration(static_cast<int64_t>(1e6 * kBatch / rate));
      const auto wait = due - Now();
      if (wait.count() > 0) env::BlockThreadFor(wait);
    }
  }

  TestCluster& cluster_;
  const Bytes value_;
  std::vector<Incarnation> incarnations_;
  std::vector<uint64_t> sequences_;
  std::atomic<bool> stop_{false};
  std::atomic<uint64_t> commits_{0}, failures_{0}, longest_us_{0};
  std::mutex mu_;
  std::vector<double> times_;  // guarded by mu_
  std::vector<env::Thread> threads_;
};

int OtherThan(int leader) {
  return leader % 3 + 1;
}

// What a leader keeps of its log in memory, and can send although it is trimmed on disk.
constexpr double kRaftMemoryBytes = 64 << 20;

// Stops a follower and lets the others write until nobody has what it needs next.
int LoseAMember(TestCluster& cluster) {
  const int leader = cluster.Leader();
  EXPECT_NE(leader, 0);
  const int away = OtherThan(leader);
  cluster.Kill(away, SIGKILL);
  // Nothing above this can be on its disk.
  const uint64_t last = StatusOf(cluster, leader).durable_index();
  EXPECT_GT(last, 0u);
  for (int member = 1; member <= cluster.members(); ++member) {
    if (member == away) continue;
    const auto metric = [&](const std::string& name) { return Metric(cluster, member, name); };
    const double written = metric("borealis_storage_log_written_bytes");
    EXPECT_TRUE(Await(
        100,
        [&] {
          return metric("borealis_storage_log_first_index") > static_cast<double>(last + 1) &&
                 metric("borealis_storage_log_written_bytes") > written + 1.2 * kRaftMemoryBytes;
        }))
        << "member " << member << " does not trim its log";
  }
  return away;
}

// All members have decided the same: equal hashes at one index.
void ExpectEqualHashes(TestCluster& cluster) {
  std::string seen;
  EXPECT_TRUE(Await(20, [&] {
    seen.clear();
    bool equal = true;
    const auto first = StatusOf(cluster, 1);
    for (int member = 1; member <= cluster.members(); ++member) {
      const auto status = StatusOf(cluster, member);
      seen += " " + std::to_string(status.verdict_hash_index()) + ":" + status.verdict_hash();
      equal = equal && status.verdict_hash_index() == first.verdict_hash_index() &&
              status.verdict_hash() == first.verdict_hash() && status.verdict_hash_index() > 0 &&
              status.applied_version() == status.certified_version();
    }
    return equal;
  })) << seen;
}

// Everything that the log decided is the restored member's too: it leads, answers resent requests
// with their first verdicts, sees conflicts, and reads what all read.
void CheckTheRestored(TestCluster& cluster, Load& load, int restored, TxnId witness,
                      const wire::Verdict& first) {
  ExpectEqualHashes(cluster);
  EXPECT_TRUE(cluster.MakeLeader(restored));
  wire::RequestBuilder again;
  again.AddPoint(AccessKind::kUpdate, Op::kPut, Key("witness"), "once", Version(0));
  const auto verdict = cluster.CommitAnywhere(again.Finish(witness, 0));
  ASSERT_TRUE(verdict.ok());
  EXPECT_EQ(*verdict, first) << "a resent request gets its first verdict";
  wire::RequestBuilder later;
  later.AddPoint(AccessKind::kUpdate, Op::kPut, Key("witness"), "twice", Version(0));
  const auto conflict =
      cluster.CommitAnywhere(later.Finish({witness.incarnation, witness.sequence + 1}, 0));
  ASSERT_TRUE(conflict.ok());
  EXPECT_EQ(conflict->kind, VerdictKind::kConflict) << "the window, or what left it";
  const auto version = cluster.Client(restored)->ReadIndex();
  ASSERT_TRUE(version.ok());
  for (int member = 1; member <= cluster.members(); ++member) {
    const auto value = cluster.Client(member)->GetInTime(Key("witness"), *version);
    ASSERT_TRUE(value.ok()) << value.status().ToString();
    EXPECT_EQ(**value, "once");
  }
  EXPECT_EQ(load.failures(), 0u);
  ExpectEqualHashes(cluster);
}

wire::Verdict CommitWitness(TestCluster& cluster, TxnId* txn) {
  *txn = {cluster.Allocate("witness", 9), 1};
  wire::RequestBuilder builder;
  builder.AddPoint(AccessKind::kUpdate, Op::kPut, Key("witness"), "once", Version(0));
  const auto verdict = cluster.CommitAnywhere(builder.Finish(*txn, 0));
  EXPECT_TRUE(verdict.ok());
  EXPECT_EQ(verdict->kind, VerdictKind::kAccepted);
  return verdict.ok() ? *verdict : wire::Verdict();
}

bool CaughtUp(TestCluster& cluster, int member, int leader) {
  const auto theirs = StatusOf(cluster, leader);
  const auto mine = StatusOf(cluster, member);
  return mine.applied_version() > 0 && mine.applied_version() >= theirs.applied_version();
}

TEST(SnapshotTest, AMemberThatWasAwayTooLongCatchesUpWhileWritesGoOn) {
  TestCluster cluster(SizeFromEnvironment("BOREALIS_MEMBERS", 3),
                      {"--chaos-enabled", "--log-bytes-max=64MiB", "--window-keys=100000"});
  TxnId witness;
  const wire::Verdict first = CommitWitness(cluster, &witness);
  Load load(cluster, 4, 512);
  load.Start(0);
  env::BlockThreadFor(std::chrono::seconds(1));
  const uint64_t before = load.commits();
  env::BlockThreadFor(std::chrono::seconds(3));
  const double peak = static_cast<double>(load.commits() - before) / 3;
  load.Stop();
  load.Start(peak * 0.7);
  const int away = LoseAMember(cluster);
  ASSERT_FALSE(HasFailure());
  (void)load.TakeLongestGap();
  (void)load.TakeP99();

  const uint64_t commits = load.commits();
  const auto start = Now();
  cluster.Start(away);
  const int leader = cluster.Leader();
  ASSERT_TRUE(Await(120, [&] { return CaughtUp(cluster, away, leader); }));
  const double took = Seconds(Now() - start);
  const double rate = static_cast<double>(load.commits() - commits) / took;
  const double gap = load.TakeLongestGap();
  const double p99 = load.TakeP99();
  load.Stop();
  EXPECT_NE(cluster.LogOf(away).find("snapshot installed"), std::string::npos);
  const double snapshot_bytes = Metric(cluster, away, "borealis_storage_snapshot_received_bytes");
  printf(
      "caught up in %.1f s by %.0f MB of snapshot at %.0f commits/s (peak %.0f/s); p99 of a "
      "batch of %lu %.1f ms, longest %.0f ms; logs take",
      took, snapshot_bytes / 1e6, rate, peak, static_cast<unsigned long>(kBatch), p99, gap * 1e3);
  for (int member = 1; member <= cluster.members(); ++member) {
    const double bytes = Metric(cluster, member, "borealis_storage_log_disk_bytes");
    printf(" %.0f", bytes / 1e6);
    EXPECT_LT(bytes, 2.0 * (64 << 20)) << member;
  }
  printf(" MB\n");
  RecordProperty("seconds", std::to_string(took));
  RecordProperty("rate", std::to_string(rate));
  RecordProperty("peak", std::to_string(peak));
  RecordProperty("snapshot_bytes", std::to_string(snapshot_bytes));
  EXPECT_LT(took, 120);
  CheckTheRestored(cluster, load, away, witness, first);
}

TEST(SnapshotTest, SenderAndReceiverMayDieInTheMiddle) {
  TestCluster cluster(3, {"--chaos-enabled", "--log-bytes-max=8MiB", "--window-keys=20000",
                          "--snapshot-bytes-per-second=6MiB"});
  TxnId witness;
  const wire::Verdict first = CommitWitness(cluster, &witness);
  Load load(cluster, 2, 1024);
  load.Start(0);
  const int away = LoseAMember(cluster);
  ASSERT_FALSE(HasFailure());
  load.Stop();
  load.Start(500);
  cluster.Start(away);
  const auto received = [&] {
    return Metric(cluster, away, "borealis_storage_snapshot_received_bytes");
  };
  ASSERT_TRUE(Await(30, [&] { return received() > 6e6; }));
  // Until it has the data it is not ready: nobody may take away a second one.
  const bool serving = StatusOf(cluster, away).serving();
  EXPECT_TRUE(!serving || cluster.LogOf(away).find("snapshot installed") != std::string::npos);
  cluster.Kill(away, SIGKILL);
  cluster.Start(away);
  ASSERT_TRUE(Await(30, [&] { return received() > 2e6; }));
  const int sender = cluster.Leader();
  cluster.Kill(sender, SIGKILL);
  env::BlockThreadFor(std::chrono::seconds(1));
  cluster.Start(sender);
  ASSERT_TRUE(Await(90, [&] {
    const int leader = cluster.Leader();
    return leader != 0 && leader != away && CaughtUp(cluster, away, leader);
  }));
  load.Stop();
  const std::string log = cluster.LogOf(away);
  EXPECT_NE(log.find("snapshot installed"), std::string::npos);
  EXPECT_NE(log.find("already_here="), std::string::npos);
  CheckTheRestored(cluster, load, away, witness, first);
}

// The work of a start depends on the window and the bound, not on how much was ever written.
TEST(SnapshotTest, ARestartTakesBoundedTime) {
  const char* wanted = getenv("BOREALIS_RESTART_COMMITS");
  const uint64_t commits = wanted == nullptr ? 150000 : std::stoull(wanted);
  const char* bound = getenv("BOREALIS_RESTART_LOG");
  TestCluster cluster(3, {"--chaos-enabled",
                          std::string("--log-bytes-max=") + (bound == nullptr ? "32MiB" : bound)});
  TxnId witness;
  const wire::Verdict first = CommitWitness(cluster, &witness);
  Load load(cluster, 4, 256);
  load.Start(0);
  ASSERT_TRUE(Await(600, [&] { return load.commits() >= commits; }));
  printf("p99 of a batch of %lu while states are saved: %.1f ms, longest %.0f ms\n",
         static_cast<unsigned long>(kBatch), load.TakeP99(), load.TakeLongestGap() * 1e3);
  load.Stop();
  const int member = OtherThan(cluster.Leader());
  const double saved = Metric(cluster, member, "borealis_storage_states_saved");
  if (bound == nullptr) {
    EXPECT_GT(saved, 2);
  }
  cluster.Kill(member, SIGKILL);
  const auto start = Now();
  cluster.Start(member);
  ASSERT_TRUE(Await(60, [&] { return StatusOf(cluster, member).applied_version() > 0; }));
  const double up = Seconds(Now() - start);
  ASSERT_TRUE(Await(60, [&] { return CaughtUp(cluster, member, cluster.Leader()); }));
  printf("%lu commits, %.0f states saved: up after %.2f s, caught up after %.2f s\n",
         static_cast<unsigned long>(load.commits()), saved, up, Seconds(Now() - start));
  EXPECT_LT(up, 10);
  CheckTheRestored(cluster, load, member, witness, first);
}

// Overwrites some bytes of the largest file of the member's store whose name holds that.
void Damage(const TestCluster& cluster, int member, const std::string& name) {
  const std::string store = cluster.folder() + "/" + std::to_string(member) + "/store";
  std::filesystem::directory_entry largest;
  for (const auto& file : std::filesystem::directory_iterator(store)) {
    if (file.path().filename().string().find(name) == std::string::npos) continue;
    if (!largest.exists() || file.file_size() > largest.file_size()) largest = file;
  }
  ASSERT_TRUE(largest.exists()) << name;
  std::fstream out(largest.path(), std::ios::in | std::ios::out | std::ios::binary);
  out.seekp(static_cast<std::streamoff>(largest.file_size() / 3));
  out << std::string(64, '\x5a');
}

// Damage that the start finds, and damage that a read finds.
TEST(RepairTest, ADamagedStoreIsReplacedByAPeers) {
  TestCluster cluster(3, {"--chaos-enabled", "--log-bytes-max=8MiB", "--window-keys=20000"});
  TxnId witness;
  const wire::Verdict first = CommitWitness(cluster, &witness);
  Load load(cluster, 2, 1024);
  load.Start(0);
  ASSERT_TRUE(Await(60, [&] { return load.commits() >= 15000; }));
  load.Stop();
  const int member = OtherThan(cluster.Leader());
  cluster.Kill(member, SIGKILL);
  Damage(cluster, member, "MANIFEST");
  cluster.Start(member);
  ASSERT_TRUE(Await(60, [&] { return CaughtUp(cluster, member, cluster.Leader()); }));
  EXPECT_NE(cluster.LogOf(member).find("data is damaged"), std::string::npos);

  cluster.Kill(member, SIGTERM);
  Damage(cluster, member, ".sst");
  cluster.Start(member);
  // A compaction may find the damage, and stop the member, before any read does.
  const int leader = cluster.Leader();
  const auto stopped = [&] {
    return cluster.LogOf(member).find("stopping at once") != std::string::npos;
  };
  ASSERT_TRUE(Await(60, [&] { return stopped() || CaughtUp(cluster, member, leader); }));
  const Version now(StatusOf(cluster, leader).applied_version());
  if (const auto client = cluster.Client(member, 1); client != nullptr) {
    Status read;
    for (uint64_t key = 0; key < kKeys && read.ok(); ++key) {
      read = client->Get(Key(std::to_string(key)), now).status();
    }
    EXPECT_FALSE(read.ok()) << "nothing read what was damaged";
  }
  EXPECT_EQ(cluster.WaitForExit(member), 78);
  cluster.Start(member);
  ASSERT_TRUE(Await(60, [&] { return CaughtUp(cluster, member, cluster.Leader()); }));
  CheckTheRestored(cluster, load, member, witness, first);
}

// The end of a log that is damaged looks like a write that was cut short; the store knows better.
TEST(RepairTest, AStoreIsNotRepairedWhenItIsTheLogThatLostEntries) {
  TestCluster cluster(3, {"--chaos-enabled", "--log-bytes-max=8MiB"});
  TxnId witness;
  CommitWitness(cluster, &witness);
  const int member = OtherThan(cluster.Leader());
  ASSERT_TRUE(Await(20, [&] { return CaughtUp(cluster, member, cluster.Leader()); }));
  cluster.Kill(member, SIGTERM);  // flushes the store
  std::string path, content;
  size_t entry = std::string::npos;
  const std::string log = cluster.folder() + "/" + std::to_string(member) + "/log";
  for (const auto& segment : std::filesystem::directory_iterator(log)) {
    if (entry != std::string::npos) break;
    path = segment.path();
    std::ifstream in(path, std::ios::binary);
    content.assign(std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>());
    entry = content.find("witness");
  }
  ASSERT_NE(entry, std::string::npos);
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(static_cast<std::streamoff>(entry));
  file << std::string(content.size() - entry, '\0');
  file.close();
  cluster.Start(member);
  EXPECT_EQ(cluster.WaitForExit(member, 30), 78);
  EXPECT_NE(cluster.LogOf(member).find("replace this member"), std::string::npos);
}

v1::ScrubState ScrubOf(const TestCluster& cluster, int member) {
  return StatusOf(cluster, member).scrub();
}

// The pass that begins now.
uint64_t BeginScrub(const TestCluster& cluster, int member) {
  const auto begun = Admin().Call<v1::ScrubRequest, v1::ScrubResponse>(
      cluster.admin_address(member), "/borealis.v1.StorageAdmin/Scrub", {},
      std::chrono::seconds(5));
  EXPECT_TRUE(begun.ok()) << begun.status().ToString();
  return begun.ok() ? begun->pass() : 0;
}

// Returns the sizes of the store's tables by their paths.
std::map<std::string, uintmax_t> TablesOf(const TestCluster& cluster, int member) {
  std::map<std::string, uintmax_t> tables;
  const std::string store = cluster.folder() + "/" + std::to_string(member) + "/store";
  for (const auto& file : std::filesystem::directory_iterator(store)) {
    std::error_code gone;
    if (file.path().extension() == ".sst") tables[file.path()] = file.file_size(gone);
  }
  return tables;
}

// Nothing is flushed or compacted any more: its tables, with their sizes, stay the same for a
// while.
bool StoreIsQuiet(const TestCluster& cluster, int member) {
  std::map<std::string, uintmax_t> before;
  auto since = Now();
  return Await(60, [&] {
    std::map<std::string, uintmax_t> now = TablesOf(cluster, member);
    if (now != before) since = Now();
    before = std::move(now);
    return Now() - since > std::chrono::seconds(2);
  });
}

// Damage in data that nobody asks for.
TEST(RepairTest, TheScrubberFindsDamageBeforeAnybodyElse) {
  TestCluster cluster(3, {"--chaos-enabled", "--log-bytes-max=8MiB", "--window-keys=20000",
                          "--scrub-bytes-per-second=1GiB"});
  TxnId witness;
  const wire::Verdict first = CommitWitness(cluster, &witness);
  Load load(cluster, 2, 1024);
  load.Start(0);
  ASSERT_TRUE(Await(60, [&] { return load.commits() >= 5000; }));
  load.Stop();
  const int member = OtherThan(cluster.Leader());
  ASSERT_TRUE(Await(20, [&] { return CaughtUp(cluster, member, cluster.Leader()); }));
  ASSERT_TRUE(StoreIsQuiet(cluster, member));
  // How much of the load is in tables by now depends on when the member saved its state.
  uintmax_t largest_table = 0;
  for (const auto& [path, bytes] : TablesOf(cluster, member))
    largest_table = std::max(largest_table, bytes);
  ASSERT_GT(largest_table, 0u);
  uint64_t pass = BeginScrub(cluster, member);
  ASSERT_TRUE(Await(30, [&] { return ScrubOf(cluster, member).finished_pass() >= pass; }));
  EXPECT_EQ(ScrubOf(cluster, member).repaired_pass(), 0u);
  EXPECT_EQ(ScrubOf(cluster, member).log_damage(), "");
  EXPECT_GT(ScrubOf(cluster, member).read_bytes(), largest_table);

  Damage(cluster, member, ".sst");
  pass = BeginScrub(cluster, member);
  EXPECT_EQ(cluster.WaitForExit(member, 60), 78);
  cluster.Start(member);
  ASSERT_TRUE(Await(60, [&] { return ScrubOf(cluster, member).finished_pass() >= pass; }));
  EXPECT_EQ(ScrubOf(cluster, member).repaired_pass(), pass) << "it tells what it found";
  CheckTheRestored(cluster, load, member, witness, first);

  // A damaged log ends nothing, but the member could not start again.
  const int other = OtherThan(cluster.Leader());
  std::filesystem::path oldest;
  const std::string log = cluster.folder() + "/" + std::to_string(other) + "/log";
  for (const auto& file : std::filesystem::directory_iterator(log)) {
    if (file.path().extension() == ".seg" && (oldest.empty() || file.path() < oldest)) {
      oldest = file.path();
    }
  }
  std::fstream out(oldest, std::ios::in | std::ios::out | std::ios::binary);
  out.seekp(8000);
  out << std::string(64, '\x5a');
  out.close();
  pass = BeginScrub(cluster, other);
  ASSERT_TRUE(Await(30, [&] { return ScrubOf(cluster, other).finished_pass() >= pass; }));
  EXPECT_NE(ScrubOf(cluster, other).log_damage().find(oldest.filename().string()),
            std::string::npos)
      << ScrubOf(cluster, other).log_damage();
  EXPECT_TRUE(StatusOf(cluster, other).serving());
  cluster.Kill(other, SIGTERM);
  cluster.Start(other);
  EXPECT_EQ(cluster.WaitForExit(other, 60), 78);
}

}  // namespace
}  // namespace borealis::storage_main
