// Whole runs, short ones: what the simulator itself promises, and plans that met a bug once.
#include "tests/sim/simulation.h"

#include <gtest/gtest.h>

#include <deque>

namespace borealis::sim {
namespace {

Plan MakePlan(uint64_t seed, const std::vector<std::pair<std::string, uint64_t>>& settings) {
  Plan plan = Plan::Draw(seed);
  plan.length = std::chrono::seconds(30);
  for (const auto& [name, value] : settings) EXPECT_TRUE(plan.Set(name, value).ok()) << name;
  return plan;
}

RunResult RunPlan(const Plan& plan) {
  RunResult result = Simulation(plan).Run();
  EXPECT_TRUE(result.ok) << result.check << ": " << result.what;
  return result;
}

// For members without writers and drawn faults.
struct QuietWorld : World {
  explicit QuietWorld(const Plan& plan) : World(plan) { sink = &nowhere; }
  explicit QuietWorld(int members) : QuietWorld(Plan{.members = members}) {}
  obs::LogSink nowhere{time.clock(), [](obs::Level, std::string_view) {}};
};

TEST(Member, AFaultOfItsDiskExcusesItForAMomentMore) {
  QuietWorld world(1);
  Member member(world, MemberId(1));
  member.Start();
  world.time.RunFor(std::chrono::seconds(1));
  EXPECT_FALSE(member.disk_faulty());
  member.FailFileCall(testing::FileOp::kWrite, 1'000'000'000, IoError("never met"));
  world.time.RunFor(std::chrono::seconds(5));
  EXPECT_TRUE(member.disk_faulty());
  member.Restore();
  world.time.RunFor(std::chrono::milliseconds(900));
  EXPECT_TRUE(member.disk_faulty());
  world.time.RunFor(std::chrono::seconds(5));
  EXPECT_FALSE(member.disk_faulty());
  member.Restore();  // of all, as at the end of a run
  EXPECT_FALSE(member.disk_faulty());
  EXPECT_TRUE(member.running());
}

TEST(Member, ALearnerVotesOnlyWhenItHasNamedTheLevel) {
  QuietWorld world(1);
  world.newest_program = 2;
  Member leader(world, MemberId(1)), learner(world, MemberId(2));
  leader.Start();
  learner.Start();
  world.time.RunFor(std::chrono::seconds(1));
  raft::ConfigChange add, promote;
  add.add_learners = {{learner.id(), World::AddressOf(learner.id()), ""}};
  promote.promote = {learner.id()};
  promote.remove = {leader.id()};
  ASSERT_TRUE(leader.replica().ChangeMembers(add).ok());
  world.time.RunFor(std::chrono::seconds(2));
  leader.replica().OnHealthFrame(learner.id(), wire::EncodeHealth({.level_max = 1}));
  EXPECT_EQ(leader.replica().ChangeMembers(promote).code(), Code::kUnavailable);
  world.time.RunFor(std::chrono::seconds(1));  // its own reports say 2
  EXPECT_TRUE(leader.replica().ChangeMembers(promote).ok());
}

class SixMembers : public ::testing::Test {
 protected:
  explicit SixMembers(const Plan& plan = {.members = 6}) : world_(plan) {
    for (const MemberId id : world_.group) members_.emplace_back(world_, id).Start();
    Settle();
    leader_ = &members_.at(members_[0].replica().leader().value() - 1);
    follower_ = &members_[leader_ == &members_[0] ? 1 : 0];
  }
  void Settle() { world_.time.RunFor(std::chrono::seconds(2)); }
  void LeaveFollowerOnlyTheLeader() {
    for (const Member& other : members_) {
      if (&other == leader_ || &other == follower_) continue;
      world_.fabric.Cut(follower_->host(), other.host());
    }
    Settle();
  }
  MemberId LeaderSoonAfter() {
    world_.time.RunFor(std::chrono::milliseconds(50));
    return leader_->replica().leader();
  }
  void ExpectFollowerRefused(const std::string& why) {
    const Status status = leader_->replica().TransferLeadership(follower_->id());
    EXPECT_EQ(status.code(), Code::kUnavailable);
    EXPECT_NE(status.message().find(why), std::string::npos) << status.message();
    EXPECT_FALSE(leader_->replica().status().raft.transfer_target) << "commits would wait";
    EXPECT_EQ(LeaderSoonAfter(), leader_->id());
  }
  // The first `count` members, one after the other.
  void RestartWithLevel(uint32_t level_max, size_t count) {
    world_.newest_program = level_max;
    for (size_t i = 0; i < count; ++i) {
      members_[i].Die(Death::kKilled);
      members_[i].Start();
      Settle();
    }
  }

  QuietWorld world_;
  std::deque<Member> members_;
  Member* leader_;
  Member* follower_;  // of equals, it would be handed the leadership
};

TEST_F(SixMembers, AnUpgradeCanBeTakenBackUntilTheLastOneHasIt) {
  RestartWithLevel(2, 5);
  RestartWithLevel(1, 5);
  EXPECT_EQ(world_.level.in_force(), 1u);
  for (Member& member : members_) EXPECT_TRUE(member.running() && member.replica().leader());
  RestartWithLevel(2, 6);
  EXPECT_EQ(world_.level.in_force(), 2u);
  ASSERT_TRUE(world_.findings.ok()) << world_.findings.what();
  RestartWithLevel(1, 1);
  EXPECT_FALSE(members_[0].running());
  EXPECT_NE(world_.findings.what().find("level 2"), std::string::npos) << world_.findings.what();
}

TEST_F(SixMembers, ANamedSuccessorTakesOver) {
  ASSERT_TRUE(leader_->replica().TransferLeadership(follower_->id()).ok());
  EXPECT_EQ(LeaderSoonAfter(), follower_->id());
}

TEST_F(SixMembers, AHandOverThatHasBegunKeepsItsSuccessor) {
  replica::Replica& leader = leader_->replica();
  const MemberId last = members_[leader_ == &members_[5] ? 4 : 5].id();
  ASSERT_TRUE(leader.TransferLeadership(last).ok());
  EXPECT_TRUE(leader.TransferLeadership(last).ok());
  EXPECT_TRUE(leader.TransferLeadership(MemberId()).ok());
  EXPECT_EQ(leader.TransferLeadership(follower_->id()).code(), Code::kUnavailable);
  EXPECT_EQ(leader.status().raft.transfer_target, last);
  EXPECT_EQ(LeaderSoonAfter(), last);
}

// Found the above: two successors shared the votes.
TEST(Simulation, Seed2808) {
  Plan plan = MakePlan(2808, {{"members", 6}});
  plan.length = std::chrono::seconds(7);
  RunPlan(plan);
}

TEST_F(SixMembers, ANamedSuccessorThatIsCutOffIsRefused) {
  world_.fabric.Cut(follower_->host(), leader_->host());
  Settle();
  ExpectFollowerRefused("not in contact");
}

TEST_F(SixMembers, ANamedSuccessorThatReachesOnlyTheLeaderIsRefused) {
  LeaveFollowerOnlyTheLeader();
  ExpectFollowerRefused("majority");
}

TEST_F(SixMembers, LeadershipIsNotHandedToOneThatReachesOnlyTheLeader) {
  LeaveFollowerOnlyTheLeader();
  ASSERT_TRUE(leader_->replica().TransferLeadership(MemberId()).ok());
  const MemberId next = LeaderSoonAfter();
  EXPECT_TRUE(next && next != leader_->id());
}

// Found the above, right after a partition had healed.
TEST(Simulation, Seed5418) {
  Plan plan = MakePlan(5418, {{"members", 6}});
  plan.length = Plan().length;
  RunPlan(plan);
}

// A spare whose sync had failed was taken for a segment by the member's next process.
TEST(Simulation, Seed726) {
  Plan plan = MakePlan(726, {{"members", 6}});
  plan.length = Plan().length;
  RunPlan(plan);
}

// The check's mistake: a store failed while it made a snapshot, and its next write came only when
// the disk had been well again for over a second. To stop then is right.
TEST(Simulation, Seed2189) {
  Plan plan = MakePlan(2189, {{"members", 6}});
  plan.length = Plan().length;
  RunPlan(plan);
}

// The follower is away while another member is replaced, and comes back when the newcomer leads.
class MissedReplacement : public SixMembers {
 protected:
  MissedReplacement() : SixMembers(EntryByEntry()) {}
  static Plan EntryByEntry() {
    Plan plan{.members = 6};
    plan.append_bytes_max = 1;
    plan.inflight_appends = 1;
    return plan;
  }
  void Change(const raft::ConfigChange& change) {
    const auto began = leader_->replica().ChangeMembers(change);
    EXPECT_TRUE(began.ok()) << began.status().ToString();
    Settle();
  }
  void AddLearner(MemberId id) {
    raft::ConfigChange change;
    change.add_learners = {{id, World::AddressOf(id), ""}};
    Change(change);
  }
  void ReplaceWithoutTheFollower() {
    for (const Member& other : members_) {
      if (&other != follower_) world_.fabric.Cut(follower_->host(), other.host());
    }
    members_.emplace_back(world_, kNewcomer).Start();
    AddLearner(kNewcomer);
    raft::ConfigChange change;
    change.promote = {kNewcomer};
    change.remove = {members_[leader_ == &members_[5] ? 4 : 5].id()};
    Change(change);
  }
  void ExpectFollowerToCatchUpWithTheNewcomer() {
    ASSERT_TRUE(leader_->replica().TransferLeadership(kNewcomer).ok());
    ASSERT_EQ(LeaderSoonAfter(), kNewcomer);
    world_.fabric.HealAll();
    Settle();
    EXPECT_EQ(follower_->replica().status().raft.last,
              members_.back().replica().status().raft.last);
  }

  static constexpr MemberId kNewcomer{25};
};

// As in seed 4544: copying the log, it passes through groups that don't name it, and dials those.
TEST_F(MissedReplacement, TheNewcomerHadDialledBeforeItWasInTheGroup) {
  for (uint64_t id = 20; id < 25; ++id) {
    AddLearner(MemberId(id));
    raft::ConfigChange change;
    change.remove = {MemberId(id)};
    Change(change);
  }
  ReplaceWithoutTheFollower();
  ExpectFollowerToCatchUpWithTheNewcomer();
}

TEST(Simulation, ASeedRunsAlikeEachTime) {
  const Plan plan = MakePlan(7, {{"members", 6}, {"fault_every_ms", 500}});
  const RunResult once = RunPlan(plan);
  const RunResult again = RunPlan(plan);
  EXPECT_EQ(once.trace, again.trace);
  EXPECT_EQ(once.commits, again.commits);
  EXPECT_NE(once.trace, RunPlan(MakePlan(8, {{"members", 6}, {"fault_every_ms", 500}})).trace);
}

// While requests waited for the next leader, the old one's loop turned without a pause.
TEST(Simulation, HandsOverLeadershipAgainAndAgain) {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    const Plan plan = MakePlan(seed, {{"members", 3},
                                      {"fault_every_ms", 200},
                                      {"leader_weight", 100},
                                      {"crash_weight", 0},
                                      {"network_weight", 0},
                                      {"disk_weight", 0},
                                      {"wipe_weight", 0},
                                      {"pause_weight", 0},
                                      {"slow_weight", 0},
                                      {"ambush_percent", 0}});
    EXPECT_GT(RunPlan(plan).fault_kinds["leadership transferred"], 30u);
  }
}

TEST(Simulation, ReplacesMembersWhileLeadersDie) {
  const Plan plan = MakePlan(5, {{"members", 3},
                                 {"fault_every_ms", 500},
                                 {"replace_weight", 30},
                                 {"leader_percent", 90},
                                 {"outage_max_ms", 1500}});
  EXPECT_GT(RunPlan(plan).fault_kinds["member replaced"], 2u);
}

// Saving takes a core for seconds. A majority hides one member that is busy, but not all.
TEST(Member, AllSaveTheirStatesInTurnsAlsoAfterARestart) {
  World world(Plan{.log_bytes_max = 512 << 10});
  std::vector<env::MonotonicTime> saves;
  obs::LogSink sink(world.time.clock(), [&](obs::Level, std::string_view line) {
    if (line.find("state saved") != line.npos) saves.push_back(world.Now());
  });
  world.sink = &sink;
  std::deque<Member> members;
  for (const MemberId id : world.group) members.emplace_back(world, id);
  Writer writer(world, 1);
  writer.Start();
  for (int life = 1; life <= 2; ++life) {
    for (Member& member : members) member.Start();
    world.time.RunFor(std::chrono::seconds(20));
    saves.clear();
    ASSERT_TRUE(world.time.RunUntil([&] { return saves.size() > 6; }, std::chrono::seconds(60)));
    const env::Duration round = saves[6] - saves[0];
    for (size_t i = 1; i <= 6; ++i) EXPECT_GT(saves[i] - saves[i - 1], round / 20) << life;
    for (Member& member : members) member.Die(Death::kKilled);
  }
  writer.Die();
}

TEST(Simulation, UpgradesRaiseTheLevel) {
  for (const uint64_t members : {1, 3, 6}) {
    const Plan plan = MakePlan(2, {{"members", members},
                                   {"lose_quorum", 1},
                                   {"upgrade_weight", 100},
                                   {"wipe_weight", 0},
                                   {"fault_every_ms", 500},
                                   {"outage_max_ms", 500}});
    EXPECT_GT(RunPlan(plan).level, 1u) << members;
  }
}

TEST(Simulation, OneOfSixMayLoseWhatItHasAcknowledged) {
  uint64_t unnoticed = 0, noticed = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    RunResult result =
        RunPlan(MakePlan(seed, {{"members", 6}, {"lose_quorum", 0}, {"lie_weight", 100}}));
    unnoticed += result.fault_kinds["end of a log lost"];
    noticed += result.fault_kinds["damage found at start"];
  }
  EXPECT_GT(unnoticed, 0u);
  EXPECT_GT(noticed, 0u);
}

TEST(Simulation, ReadsUnderALeaseAreFresh) {
  const Plan plan = MakePlan(1, {{"members", 6},
                                 {"lease_holders", 2},
                                 {"upgrade_weight", 0},
                                 {"replace_weight", 4},
                                 {"fault_every_ms", 1000}});
  EXPECT_GT(RunPlan(plan).leased_reads, 100u);
}

TEST(Simulation, MembersThatWereAwayGoOnFromSnapshots) {
  const Plan plan = MakePlan(3, {{"members", 6},
                                 {"log_bytes_max", 128 << 10},
                                 {"fault_every_ms", 1000},
                                 {"network_weight", 20},
                                 {"outage_max_ms", 8000}});
  EXPECT_GT(RunPlan(plan).snapshots, 0u);
}

}  // namespace
}  // namespace borealis::sim
