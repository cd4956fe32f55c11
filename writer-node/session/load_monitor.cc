#include "writer-node/session/load_monitor.h"

#include <algorithm>
#include <utility>

#include "common/env/cpu_limit.h"
#include "common/env/cpu_time.h"
#include "writer-node/session/peer_codec.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/storage_client/peers.h"

namespace borealis::session {
namespace {

constexpr std::chrono::seconds kMarkInterval{5};
constexpr size_t kHotKeysOfKindMax = 64;

double InSeconds(env::Duration time) {
  return std::chrono::duration<double>(time).count();
}

// A busy processor makes every wait longer, so it comes first.
std::string LimitOf(const sql::ThroughputRow& row) {
  constexpr double kBusyCpu = 0.85;
  constexpr double kWaitingSessionsMin = 0.5;
  if (row.cpu >= kBusyCpu) return "writer CPU";
  const std::pair<double, const char*> waits[] = {
      {kWaitingSessionsMin, "clients"},     {row.lock_holders, "lock holders"},
      {row.lock_requests, "lock requests"}, {row.commits, "commits"},
      {row.rounds, "read rounds"},          {row.member_reads, "member reads"}};
  return std::ranges::max(waits, {}, [](const auto& wait) { return wait.first; }).second;
}

template <typename T>
Result<std::vector<T>> AskAllWriters(storage_client::Peers* peers,
                                     storage_client::PeerTopic topic) {
  if (peers == nullptr) return std::vector<T>();
  ASSIGN_OR_RETURN(const auto answers, peers->Ask(topic, ""));
  return UnpackRecords<T>(answers);
}

}  // namespace

LoadMonitor::LoadMonitor(SessionManager* sessions) : sessions_(sessions) {
  storage_client::Peers* const peers = sessions_->services().peers;
  if (peers == nullptr) return;
  peers->Handle(storage_client::PeerTopic::kThroughput,
                [this](ByteView) { return PackRecords(std::vector{OwnThroughput()}); });
  peers->Handle(storage_client::PeerTopic::kHotKeys,
                [this](ByteView) { return PackRecords(OwnHotKeys()); });
  newer_ = Now();
  Tick();
}

LoadMonitor::~LoadMonitor() {
  const Services& services = sessions_->services();
  if (services.peers == nullptr) return;
  services.loop->Cancel(timer_);
  services.peers->Handle(storage_client::PeerTopic::kThroughput, nullptr);
  services.peers->Handle(storage_client::PeerTopic::kHotKeys, nullptr);
}

LoadMonitor::Mark LoadMonitor::Now() const {
  const Services& services = sessions_->services();
  Mark mark;
  mark.at = services.loop->clock().Monotonic();
  mark.cpu = env::ProcessCpuTime();
  mark.counts = services.txns->counts();
  mark.waits = *services.txns->storage()->wait_times();
  if (const locks::Client* const client = services.txns->storage()->lock_client()) {
    mark.lock_requests = client->requests_sent();
    mark.delegations = client->Delegations();
  }
  return mark;
}

void LoadMonitor::Tick() {
  timer_ = sessions_->services().loop->RunAfter(kMarkInterval, [this] { Tick(); });
  older_ = std::exchange(newer_, Now());
  earlier_rows_ = std::exchange(sessions_->services().txns->hot_rows(), {});
}

sql::ThroughputRow LoadMonitor::OwnThroughput() const {
  using enum storage_client::WaitCause;
  const Mark now = Now();
  const double seconds = InSeconds(std::max(now.at - older_.at, env::Duration(1)));
  const auto rate = [&](uint64_t count) { return static_cast<double>(count) / seconds; };
  const auto waiting = [&](storage_client::WaitCause cause) {
    const env::Duration time =
        now.waits.Total(cause, now.at) - older_.waits.Total(cause, older_.at);
    return std::max(InSeconds(time) / seconds, 0.0);
  };
  const auto loops =
      static_cast<double>(std::max<size_t>(sessions_->services().session_loops.size(), 1));
  const double cores = std::min(loops, env::CgroupCpuLimit().value_or(loops));
  sql::ThroughputRow row{
      .writer = sessions_->options().writer_name,
      .commit_rate = rate(now.counts.commits - older_.counts.commits),
      .shared_commit_rate = rate(now.counts.shared_commits - older_.counts.shared_commits),
      .lock_request_rate = rate(now.lock_requests - older_.lock_requests),
      .cpu = InSeconds(now.cpu - older_.cpu) / seconds / cores,
      .lock_holders = waiting(kLockHolder),
      .lock_requests = waiting(kLockRequest),
      .commits = waiting(kCommit),
      .rounds = waiting(kRound),
      .member_reads = waiting(kMemberRead)};
  row.limited_by = LimitOf(row);
  return row;
}

std::vector<HotKeyRecord> LoadMonitor::OwnHotKeys() const {
  const std::string& writer = sessions_->options().writer_name;
  std::vector<HotKeyRecord> records;
  for (auto& [start, use] : Now().delegations) {
    const auto before = older_.delegations.find(start);
    if (before != older_.delegations.end() && before->second.began == use.began) {
      use.grants -= before->second.grants;
      use.loans -= before->second.loans;
    }
    if (use.grants + use.loans == 0) continue;
    records.push_back(
        {writer, use.end.empty() ? "table" : "range", start, use.end, use.grants, use.loans});
  }
  std::ranges::sort(records, std::greater(), &HotKeyRecord::locks);
  records.resize(std::min(records.size(), kHotKeysOfKindMax));
  txn::HotRows rows = earlier_rows_;
  for (const auto& [key, waits] : sessions_->services().txns->hot_rows().rows())
    rows.Add(key, waits);
  rows.Keep(kHotKeysOfKindMax);
  for (const auto& [key, waits] : rows.rows()) {
    records.push_back({writer, "row", key, {}, waits.count, 0, waits.time.count()});
  }
  return records;
}

Result<std::vector<sql::ThroughputRow>> LoadMonitor::Throughput() const {
  return AskAllWriters<sql::ThroughputRow>(sessions_->services().peers,
                                           storage_client::PeerTopic::kThroughput);
}

Result<std::vector<HotKeyRecord>> LoadMonitor::HotKeys() const {
  return AskAllWriters<HotKeyRecord>(sessions_->services().peers,
                                     storage_client::PeerTopic::kHotKeys);
}

}  // namespace borealis::session
