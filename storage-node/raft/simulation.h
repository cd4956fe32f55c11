// A randomized simulation of a group: loss, duplication, reordering, partitions, crashes that lose
// what was not persisted; invariants are checked at each step; then everything heals and progress
// is demanded. With `membership` members come, are promoted, swapped and removed, logs are trimmed
// and snapshots installed. Deterministic by seed. Test code only.
#pragma once

#include <optional>
#include <random>
#include <set>
#include <sstream>

#include "storage-node/raft/message_codec.h"
#include "storage-node/raft/test_node.h"

namespace borealis::raft::test {

struct SimulationOptions {
  uint64_t seed = 1;
  int members = 3;
  int steps = 500;
  bool membership = false;
  Plants plants;
  // Half of the members count five voters of six: 3 of 6 can then decide on either side.
  bool half_is_a_majority = false;
};

class Simulation {
 public:
  explicit Simulation(SimulationOptions options) : options_(options), random_(options.seed) {
    for (int i = 1; i <= options.members; i++) {
      AddNode(MakeConfig(i));
      configs_[LogIndex(0)].voters.emplace_back(static_cast<uint64_t>(i));
    }
  }

  // The first violation found, with the seed; nothing if all is well.
  std::optional<std::string> Run() {
    for (int i = 0; i < options_.steps && !failure_; i++) RandomStep();
    if (!failure_) HealAndProgress();
    if (failure_) return "seed " + std::to_string(options_.seed) + ": " + *failure_;
    return std::nullopt;
  }

  uint64_t committed() const { return committed_.size(); }
  uint64_t reads_answered() const { return reads_answered_; }
  uint64_t configs_committed() const { return configs_.size() - 1; }
  uint64_t snapshots_installed() const { return snapshots_installed_; }
  bool lost_one() const { return lost_.has_value(); }

 private:
  struct Committed {
    Term term;
    EntryType type;
    Bytes payload;
    Term seen_in;  // term of the first member seen to have it committed
  };
  struct AskedRead {
    LogIndex at_least;
    size_t node;
    bool answered = false;
  };

  Config MakeConfig(int self) const {
    Config config;
    for (int i = 1; i <= options_.members; i++) {
      MemberId id(static_cast<uint64_t>(i));
      bool apart = options_.half_is_a_majority && i == (self <= 3 ? 6 : 1);
      (apart ? config.learners : config.voters).push_back(id);
    }
    return config;
  }

  void AddNode(const Config& config) {
    const uint64_t id = nodes_.size() + 1;
    Options node;
    node.id = MemberId(id);
    node.config.config = config;
    node.seed = options_.seed * 31 + id;
    node.election_timeout_ticks = 5;
    node.inflight_messages_max = 1 + static_cast<int>(options_.seed % 4);
    node.append_bytes_max = options_.seed % 3 == 0 ? 1 : 120;  // 1: one entry each
    node.memory_bytes_max = 200;  // so that old entries are read from the disk
    node.peer_memory_step = LogIndex(3);
    node.hold_back = options_.seed % 5 == 0;
    node.promote_lag_max = 5;
    node.voter_counts = {1, 2, 3, 4, 5, 6, 7};
    nodes_.push_back(std::make_unique<TestNode>(node, options_.plants));
    logs_.emplace_back();
  }

  uint64_t Uniform(uint64_t n) { return random_() % n; }
  bool Chance(uint64_t percent) { return Uniform(100) < percent; }
  size_t RandomNode() { return Uniform(nodes_.size()); }

  template <typename... Parts>
  void Fail(const Parts&... parts) {
    if (failure_) return;
    std::ostringstream out;
    (out << ... << parts);
    failure_ = out.str();
  }

  // --- What can happen ---

  void RandomStep() {
    uint64_t dice = Uniform(1000);
    size_t n = RandomNode();
    if (dice < 590) return DeliverOne();
    if (dice < 660) return Ticks(n);
    if (dice < 850) return WriteOne(n);
    if (dice < 890) return Propose();
    if (dice < 930) return Ask(n);
    if (dice < 955) return CrashOrRestart(n);
    if (dice < 960) return Repartition();
    if (dice < 963) return DropSome();
    if (dice < 966) return Transfer();
    if (dice < 970) return TimeoutOf(n);
    if (options_.membership) {
      if (dice < 984) return ChangeMembership();
      if (dice < 987) return Trim(n);
      if (dice < 991) return FetchSnapshot(n);
      if (dice < 995) return InstallSnapshot();
    }
    Report(n);
  }

  void Ticks(size_t n) {
    if (!nodes_[n]->alive()) return;
    nodes_[n]->raft->Tick();
    Pump(n);
  }

  void TimeoutOf(size_t n) {
    if (!nodes_[n]->alive()) return;
    for (int i = 0; i < 10; i++) nodes_[n]->raft->Tick();
    Pump(n);
  }

  void WriteOne(size_t n) {
    if (!nodes_[n]->alive() || nodes_[n]->writes.empty()) return;
    nodes_[n]->PersistOne();
    Pump(n);
    if (Chance(70)) Report(n);
  }

  void Report(size_t n) {
    if (!nodes_[n]->alive() || nodes_[n]->unreported.empty()) return;
    nodes_[n]->ReportDurable();
    if (options_.seed % 5 == 0) {
      nodes_[n]->raft->SetFeeding((n + proposals_ / 8) % 4 == 0);
      if (proposals_ % 2 == 0 && nodes_[n]->raft->HoldsBack()) nodes_[n]->raft->SendHeldBack();
    }
    Pump(n);
  }

  void DeliverOne() {
    if (network_.empty()) return;
    // Mostly in order, as a stream would; now and then not at all.
    size_t at = Chance(70) ? 0 : Uniform(network_.size());
    Bytes bytes = network_[at];
    if (!Chance(3)) network_.erase(network_.begin() + static_cast<ptrdiff_t>(at));
    if (!Chance(4)) Deliver(bytes);
  }

  void Deliver(const Bytes& bytes) {
    Result<Message> decoded = DecodeMessage(bytes);
    if (!decoded.ok()) return Fail("decode: ", decoded.status().ToString());
    size_t to = decoded->to.value() - 1;
    size_t from = decoded->from.value() - 1;
    if (!nodes_[to]->alive() || cut_.count(from) != cut_.count(to)) return;
    Status status = nodes_[to]->raft->Step(std::move(decoded).value());
    // A late message of a peer's life before is refused, and rightly; nothing else may be.
    if (!status.ok() && status.code() != Code::kUnauthenticated) {
      return Fail("step: ", status.ToString());
    }
    Pump(to);
  }

  void Propose() {
    size_t n = RandomNode();
    for (size_t i = 0; i < nodes_.size(); i++) {
      if (nodes_[i]->alive() && nodes_[i]->raft->role() == Role::kLeader && Chance(70)) n = i;
    }
    if (!nodes_[n]->alive()) return;
    std::vector<ProposedEntry> entries;
    for (uint64_t i = Uniform(3) + 1; i > 0; i--) {
      entries.push_back({EntryType::kData, Payload("p" + std::to_string(++proposals_))});
    }
    Result<Proposal> proposal = nodes_[n]->raft->Propose(std::move(entries));
    bool leads = nodes_[n]->raft->role() == Role::kLeader;
    if (!proposal.ok() && leads && proposal.code() == Code::kNotLeader) Fail("refused by a leader");
    Pump(n);
  }

  void Ask(size_t n) {
    if (!nodes_[n]->alive()) return;
    uint64_t context = ++contexts_;
    asked_[context] = {HighestCommit(), n};
    if (!nodes_[n]->AskRead(context).ok()) asked_.erase(context);
    Pump(n);
  }

  void CrashOrRestart(size_t n) {
    // Members are down a seventh of the time, so that mostly a quorum is up.
    if (nodes_[n]->alive()) {
      if (!Chance(15)) return;
      nodes_[n]->Crash(Uniform(nodes_[n]->writes.size() + 1));
      return;
    }
    Restart(n);
  }

  void Restart(size_t n) {
    TestNode& node = *nodes_[n];
    node.Restart();
    RebuildLog(n);
    Pump(n);
  }

  // What was trimmed is what was committed.
  void RebuildLog(size_t n) {
    const TestDisk& disk = nodes_[n]->disk;
    logs_[n].clear();
    for (LogIndex i(1); i < disk.FirstIndex(); i = i.Next()) {
      const Committed& entry = committed_.at(i);
      logs_[n].push_back({entry.term, i, entry.type, Payload(entry.payload)});
    }
    if (disk.LastIndex() < disk.FirstIndex()) return;
    auto rest = *disk.Entries(disk.FirstIndex(), disk.LastIndex().Next(), SIZE_MAX);
    logs_[n].insert(logs_[n].end(), rest.begin(), rest.end());
  }

  // --- Membership and snapshots ---

  void ChangeMembership() {
    for (size_t i = 0; i < nodes_.size(); i++) {
      if (!nodes_[i]->alive() || nodes_[i]->raft->role() != Role::kLeader) continue;
      (void)nodes_[i]->raft->ProposeConfigChange(RandomChange(i));
      Pump(i);
    }
  }

  // Most are refused: not caught up, one in progress, no such count.
  ConfigChange RandomChange(size_t leader) {
    const Config config = nodes_[leader]->raft->status().config.config;
    ConfigChange change;
    auto pick = [this](const std::vector<MemberId>& ids) { return ids[Uniform(ids.size())]; };
    const bool many = config.voters.size() > static_cast<size_t>(options_.members);
    if (config.learners.empty() || Chance(30)) {
      if (nodes_.size() < kNodesMax && Chance(50)) AddNode(Config());
      change.add_learners.push_back({MemberId(nodes_.size()), "", ""});
    } else if (Chance(15)) {
      change.remove.push_back(pick(config.learners));
    } else {
      change.promote = config.learners;
      if (Chance(50)) change.promote.resize(1);
      if (many || Chance(60)) change.remove.push_back(pick(config.voters));
    }
    if (many && change.remove.empty()) change = {{}, {}, {pick(config.voters)}};
    return change;
  }

  void Trim(size_t n) {
    TestNode& node = *nodes_[n];
    if (!node.alive() || node.applied.empty()) return;
    node.Trim(node.applied_base.Plus(1 + Uniform(node.applied.size())));
    node.applied.erase(
        node.applied.begin(),
        node.applied.begin() +
            static_cast<ptrdiff_t>(node.disk.FirstIndex().value() - 1 - node.applied_base.value()));
    node.applied_base = node.disk.FirstIndex().Prev();
  }

  // Of a random member, of a random position that it has applied; it arrives later, or never.
  void FetchSnapshot(size_t n) {
    if (!nodes_[n]->alive()) return;
    // Now and then the wish is over already.
    if (!nodes_[n]->raft->snapshot_wanted() && !Chance(30)) return;
    const TestNode& source = *nodes_[RandomNode()];
    if (!source.alive()) return;
    const LogIndex at = source.applied_base.Plus(Uniform(source.applied.size() + 1));
    Result<ConfigState> config = source.raft->ConfigAt(at);
    if (!config.ok()) return Fail("no configuration: ", config.status().ToString());
    if (config->config.voters.empty()) return;
    fetched_.push_back({n, {at, *source.disk.TermOf(at), *config}});
  }

  void InstallSnapshot() {
    if (fetched_.empty()) return;
    const size_t which = Uniform(fetched_.size());
    auto [n, meta] = fetched_[which];
    if (!nodes_[n]->alive()) return;
    fetched_.erase(fetched_.begin() + static_cast<ptrdiff_t>(which));
    Install(n, meta);
  }

  void Install(size_t n, const SnapshotMeta& meta) {
    if (nodes_[n]->Install(meta)) {
      snapshots_installed_++;
      RebuildLog(n);
    }
    Pump(n);
  }

  // After healing: whoever wants one gets one.
  void ServeSnapshots() {
    for (size_t n = 0; n < nodes_.size(); n++) {
      if (!nodes_[n]->alive()) continue;
      const auto wanted = nodes_[n]->raft->snapshot_wanted();
      if (!wanted) continue;
      for (size_t i = 0; i < nodes_.size(); i++) {
        const TestNode& source = *nodes_[i];
        if (!source.alive()) continue;
        const LogIndex at = source.applied_base.Plus(source.applied.size());
        const ConfigState config = source.raft->ConfigAt(at).value();
        if (at < wanted->at_least || config.config.voters.empty()) continue;
        Install(n, {at, *source.disk.TermOf(at), config});
        break;
      }
    }
  }

  void Repartition() {
    cut_.clear();
    if (Chance(65)) return;
    for (size_t i = 0; i < nodes_.size(); i++) {
      if (Chance(40)) cut_.insert(i);
    }
  }

  void DropSome() {
    std::vector<Bytes> kept;
    for (Bytes& bytes : network_) {
      if (Chance(50)) kept.push_back(std::move(bytes));
    }
    network_ = std::move(kept);
    for (auto& node : nodes_) {
      if (node->alive() && Chance(30)) node->raft->OnUnreachable(MemberId(1 + RandomNode()));
    }
  }

  void Transfer() {
    for (size_t i = 0; i < nodes_.size(); i++) {
      if (!nodes_[i]->alive() || nodes_[i]->raft->role() != Role::kLeader) continue;
      (void)nodes_[i]->raft->TransferLeadership(MemberId(1 + RandomNode()));
      Pump(i);
    }
  }

  // --- What must hold ---

  void Pump(size_t n) {
    TestNode& node = *nodes_[n];
    for (int i = 0; node.raft->HasReady(); i++) {
      if (i > 100) return Fail("member ", n + 1, " always has something to do");
      size_t applied_before = node.applied.size();
      Ready ready = node.Process();
      if (ready.persist) CheckLog(n, ready.persist->entries);
      if (ready.soft_state && ready.soft_state->role == Role::kLeader) CheckLeader(n);
      for (size_t k = applied_before; k < node.applied.size(); k++) CheckApplied(n, k);
      CheckReads(n);
    }
    if (options_.membership) CheckConfig(n);
    if (!node.raft->fault().ok()) Fail("fault: ", node.raft->fault().ToString());
    for (const Message& m : node.outbox) {
      Bytes bytes;
      EncodeMessage(m, &bytes);
      network_.push_back(std::move(bytes));
    }
    node.outbox.clear();
  }

  // Log matching: an entry is made once, with one predecessor.
  void CheckLog(size_t n, const std::vector<Entry>& entries) {
    std::vector<Entry>& log = logs_[n];
    for (const Entry& entry : entries) {
      if (entry.index.value() > log.size() + 1) return Fail("member ", n + 1, " left a gap");
      log.resize(entry.index.value() - 1);
      Term before = log.empty() ? Term(0) : log.back().term;
      auto [it, fresh] = made_.try_emplace({entry.term, entry.index}, before, entry.payload);
      if (!fresh && it->second != std::make_pair(before, entry.payload)) {
        Fail("two entries ", entry.term, "/", entry.index);
      }
      log.push_back(entry);
    }
  }

  // The newest configuration of the own log is in force, committed or not.
  void CheckConfig(size_t n) {
    const ConfigState state = nodes_[n]->raft->status().config;
    for (auto it = logs_[n].rbegin(); it != logs_[n].rend(); ++it) {
      if (it->type != EntryType::kConfig) continue;
      if (state.config == DecodeConfig(it->payload.view()).value()) return;
      return Fail("member ", n + 1, " goes by the configuration of entry ", state.index,
                  ", not of ", it->index);
    }
  }

  void CheckLeader(size_t n) {
    Term term = nodes_[n]->raft->term();
    auto [it, fresh] = leaders_.try_emplace(term, n);
    if (!fresh && it->second != n) {
      Fail("term ", term, " has leaders ", it->second + 1, " and ", n + 1);
    }
    // Leader completeness. What matters is the term in which an entry was committed, which may be
    // later than its own: a leader elected by late answers need not have what a later term
    // committed.
    for (const auto& [index, entry] : committed_) {
      if (entry.seen_in >= term) continue;
      bool has = index.value() <= logs_[n].size() && logs_[n][index.value() - 1].term == entry.term;
      if (!has) Fail("leader ", n + 1, " of term ", term, " lacks committed ", index);
    }
  }

  // State machine safety, and what commits is on the disks of a majority at that moment.
  void CheckApplied(size_t n, size_t k) {
    const Entry& entry = nodes_[n]->applied[k];
    const LogIndex before = nodes_[n]->applied_base.Plus(k);
    if (entry.index != before.Next()) {
      return Fail("member ", n + 1, " applied ", entry.index, " after ", before);
    }
    auto [it, fresh] = committed_.try_emplace(
        entry.index,
        Committed{entry.term, entry.type, Bytes(entry.payload.view()), nodes_[n]->raft->term()});
    if (it->second.term != entry.term || it->second.payload != entry.payload.view()) {
      Fail("entry ", entry.index, " was committed twice, with different contents");
    }
    if (!fresh) return;
    last_committed_ |= entry.payload.view() == kLast;
    if (entry.type == EntryType::kConfig) {
      configs_[entry.index] = DecodeConfig(entry.payload.view()).value();
    }
    CheckOnDisks(entry);
  }

  // The configuration that counts is the newest at or before the entry. If that is joint, the
  // leader may have gone on to the final one before the entry was committed, not further; if it is
  // not, the leader may have gone on to a joint one, which asks for more.
  void CheckOnDisks(const Entry& entry) {
    const Config& config = configs_.rbegin()->second;
    std::ostringstream where;
    size_t incoming = 0;
    size_t outgoing = 0;
    for (const auto& node : nodes_) {
      const bool trimmed = entry.index < node->disk.FirstIndex();
      if (!trimmed && !node->disk.Has(entry.index, entry.term)) continue;
      where << " " << node->id();
      incoming += std::count(config.voters.begin(), config.voters.end(), node->id());
      outgoing += std::count(config.outgoing.begin(), config.outgoing.end(), node->id());
    }
    bool enough = incoming >= config.voters.size() / 2 + 1;
    const bool is_joint_entry = entry.type == EntryType::kConfig && !config.outgoing.empty();
    if (is_joint_entry) enough &= outgoing >= config.outgoing.size() / 2 + 1;
    if (!enough) Fail("entry ", entry.index, " was committed on the disks of", where.str());
  }

  void CheckReads(size_t n) {
    for (const ReadState& read : nodes_[n]->reads) {
      auto it = asked_.find(read.context);
      if (it == asked_.end() || it->second.node != n) {
        Fail("read ", read.context, " was not asked");
        continue;
      }
      if (read.index < it->second.at_least) {
        Fail("read ", read.context, " at ", read.index, " but ", it->second.at_least,
             " was committed when it was asked");
      }
      // A question that was forwarded and duplicated on its way is answered twice, each time
      // rightly.
      if (!std::exchange(it->second.answered, true)) reads_answered_++;
    }
    nodes_[n]->reads.clear();
    for (uint64_t context : nodes_[n]->aborted_reads) asked_.erase(context);
    nodes_[n]->aborted_reads.clear();
  }

  LogIndex HighestCommit() const {
    LogIndex highest;
    for (const auto& node : nodes_) {
      if (node->alive()) highest = std::max(highest, node->raft->commit());
    }
    return highest;
  }

  // --- Healing ---

  void Settle() {
    for (int round = 0; round < 3000; round++) {
      bool busy = !network_.empty();
      for (size_t i = 0; i < nodes_.size(); i++) {
        if (!nodes_[i]->alive()) continue;
        while (!nodes_[i]->writes.empty()) nodes_[i]->PersistOne();
        Report(i);
        Pump(i);
        busy |= !nodes_[i]->writes.empty();
      }
      std::vector<Bytes> batch = std::exchange(network_, {});
      for (const Bytes& bytes : batch) Deliver(bytes);
      if (!busy || failure_) return;
    }
    Fail("messages never cease");
  }

  // One member never comes back, if every configuration in force anywhere has its majorities
  // without it: the others must go on all the same, also in the middle of a change.
  void LoseOneForGood() {
    const size_t n = RandomNode();
    const auto spared = [&](const std::vector<MemberId>& voters) {
      const auto gone = std::count(voters.begin(), voters.end(), nodes_[n]->id());
      return voters.size() - static_cast<size_t>(gone) >= MajoritySize(voters.size());
    };
    for (const auto& node : nodes_) {
      const Config config = node->raft->status().config.config;
      if (!config.voters.empty() && !spared(config.voters)) return;
      if (!config.outgoing.empty() && !spared(config.outgoing)) return;
    }
    nodes_[n]->Crash(Uniform(nodes_[n]->writes.size() + 1));
    lost_ = n;
  }

  // All members have everything, and no change is left half done. What follows `last` at the end
  // is at most a configuration.
  bool AllApplied(bool proposed) const {
    const Config& config = configs_.rbegin()->second;
    if (!proposed || !config.outgoing.empty() || !last_committed_) return false;
    for (MemberId id : AllMembers(config)) {
      const TestNode& node = *nodes_[id.value() - 1];
      if (!node.alive()) continue;
      if (node.applied_base.value() + node.applied.size() < committed_.size()) return false;
      if (node.raft->status().config.config != config && configs_.size() > 1) return false;
    }
    return true;
  }

  void HealAndProgress() {
    cut_.clear();
    for (size_t i = 0; i < nodes_.size(); i++) {
      if (!nodes_[i]->alive()) Restart(i);
    }
    if (options_.membership && Chance(50)) LoseOneForGood();
    bool proposed = false;
    for (int i = 0; i < 200 && !failure_; i++) {
      for (size_t n = 0; n < nodes_.size(); n++) Ticks(n);
      Settle();
      if (AllApplied(proposed)) return;
      ServeSnapshots();
      for (auto& node : nodes_) {
        if (proposed || !node->alive() || node->raft->role() != Role::kLeader) continue;
        proposed = node->raft->Propose({{EntryType::kData, Payload(Bytes(kLast))}}).ok();
      }
      // It may have been lost with a leader that was about to go.
      if (proposed && i % 50 == 49) proposed = false;
    }
    std::ostringstream state;
    for (const auto& node : nodes_) {
      if (!node->alive()) {
        state << "; " << node->id() << " is lost";
        continue;
      }
      const RaftStatus s = node->raft->status();
      state << "; " << s.id << " " << RoleName(s.role) << " term " << s.term << " leader "
            << s.leader << " commit " << s.commit << " last " << s.last << " of "
            << *node->disk.TermOf(node->disk.LastIndex()) << " base "
            << node->disk.FirstIndex().Prev() << " config " << s.config.index << " of";
      for (MemberId id : s.config.config.voters) state << " " << id;
      if (!s.config.config.outgoing.empty()) state << " from";
      for (MemberId id : s.config.config.outgoing) state << " " << id;
      if (node->raft->snapshot_wanted())
        state << " wants " << node->raft->snapshot_wanted()->at_least;
      for (MemberId id : s.refused_peers) state << " refuses " << id;
    }
    Fail("no progress after healing", state.str());
  }

  static constexpr size_t kNodesMax = 16;
  static constexpr ByteView kLast = "the last";

  const SimulationOptions options_;
  std::mt19937_64 random_;
  std::vector<std::unique_ptr<TestNode>> nodes_;
  std::vector<std::vector<Entry>> logs_;  // each member's log, as written or about to be
  std::vector<Bytes> network_;
  std::set<size_t> cut_;
  std::optional<size_t> lost_;
  uint64_t proposals_ = 0;
  uint64_t contexts_ = 0;
  uint64_t reads_answered_ = 0;
  std::map<uint64_t, AskedRead> asked_;
  std::map<Term, size_t> leaders_;
  std::map<std::pair<Term, LogIndex>, std::pair<Term, Payload>> made_;
  std::map<LogIndex, Committed> committed_;
  std::map<LogIndex, Config> configs_;  // committed, with the first one at 0
  bool last_committed_ = false;
  std::vector<std::pair<size_t, SnapshotMeta>> fetched_;  // for whom; not yet installed
  uint64_t snapshots_installed_ = 0;
  std::optional<std::string> failure_;
};

}  // namespace borealis::raft::test
