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

TEST(Member, AFaultOfItsDiskExcusesItForAMomentMore) {
  Plan plan = Plan::Draw(1);
  plan.members = 1;
  World world(plan);
  obs::LogSink sink(world.time.clock(), [](obs::Level, std::string_view) {});
  world.sink = &sink;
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
  Plan plan = Plan::Draw(1);
  plan.members = 1;
  World world(plan);
  obs::LogSink sink(world.time.clock(), [](obs::Level, std::string_view) {});
  world.sink = &sink;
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

TEST(Member, LeadershipIsNotHandedToOneThatReachesOnlyTheLeader) {
  World world{Plan()};
  obs::LogSink sink(world.time.clock(), [](obs::Level, std::string_view) {});
  world.sink = &sink;
  std::deque<Member> members;
  for (const MemberId id : world.group) members.emplace_back(world, id).Start();
  world.time.RunFor(std::chrono::seconds(2));
  Member& leader = members.at(members[0].replica().leader().value() - 1);
  const Member& first = members[&leader == &members[0] ? 1 : 0];  // of equals, it would be taken
  for (const Member& other : members) {
    if (&other != &leader && &other != &first) world.fabric.Cut(first.host(), other.host());
  }
  world.time.RunFor(std::chrono::seconds(2));
  ASSERT_TRUE(leader.replica().TransferLeadership(MemberId()).ok());
  world.time.RunFor(std::chrono::milliseconds(50));
  EXPECT_NE(leader.replica().leader(), MemberId());
  EXPECT_NE(leader.replica().leader(), leader.id());
}

// Found the above, right after a partition had healed.
TEST(Simulation, Seed5418) {
  Plan plan = MakePlan(5418, {{"members", 6}});
  plan.length = Plan().length;
  RunPlan(plan);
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
