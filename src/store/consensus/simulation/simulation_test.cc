// Simulated clusters under random faults: the nodes agree at any time, and work again when the faults end.
//
// Each test runs 5 clusters, 2 with a sanitizer, with new seeds in each run. CC_SEEDS=1000 runs more; CC_SEED=17
// repeats one; both together run 1000 from seed 17 on. CC_LOG=1 prints the logs of the nodes. script/soak --simulation
// runs thousands.
#include "store/consensus/simulation/simulation.h"

#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <random>
#include <string>

#include <gtest/gtest.h>

#include "base/log.h"
#include "store/consensus/errors.h"
#include "store/consensus/messages.h"
#include "store/consensus/simulation/cluster.h"

namespace cc::consensus::simulation {
namespace {

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* const value = std::getenv(name);
  return value ? std::strtoull(value, nullptr, 10) : otherwise;
}

std::string reproduction_hint(std::uint64_t seed) {
  const testing::TestInfo& test = *testing::UnitTest::GetInstance()->current_test_info();
  return "CC_SEED=" + std::to_string(seed) + " " + std::filesystem::read_symlink("/proc/self/exe").string() +
         " --gtest_filter=" + test.test_suite_name() + "." + test.name();
}

// A CHECK that fails ends the process, so there is no failure of the test to print the seed.
std::string hint_after_abort;
void print_hint(int /*signal*/) {
  static_cast<void>(::write(STDERR_FILENO, hint_after_abort.data(), hint_after_abort.size()) < 0);
}

void run(const Scenario& scenario) {
  ::signal(SIGABRT, print_hint);
  set_log_level(std::getenv("CC_LOG") ? LogLevel::info : LogLevel::off);
  const std::uint64_t first = from_environment("CC_SEED", std::random_device()());
  const std::uint64_t seeds = from_environment("CC_SEEDS", std::getenv("CC_SEED") ? 1 : CC_CLUSTERS);
  EventCounts sum;
  std::uint64_t failed = 0;
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    if ((seed - first) % 100 == 0) std::cout << "from seed " << seed << std::endl;
    hint_after_abort = "Repeat it: " + reproduction_hint(seed) + "\n";
    const auto violation = find_invariant_violation(scenario, seed, {}, sum);
    if (violation && ++failed <= 5) ADD_FAILURE() << *violation << "\nRepeat it: " << reproduction_hint(seed);
  }
  std::cout << seeds << " clusters, " << failed << " failed; " << sum.commands << " commands, " << sum.responses
            << " acknowledged, " << sum.reads << " reads, " << sum.elections << " elections, " << sum.snapshots
            << " snapshots restored, " << sum.membership_changes << " membership changes, " << sum.data_dir_losses
            << " directories lost, " << sum.state_file_losses << " states lost, " << sum.leadership_transfers
            << " transfers, " << sum.log_reopens << " logs reopened, " << sum.lagging_steps
            << " steps with a node behind its site" << std::endl;
}

TEST(Simulation, ThreeNodesAgree) {
  run({.node_count = 3});
}
TEST(Simulation, FiveNodesAgree) {
  run({.node_count = 5});
}
TEST(Simulation, ThreeNodesWorkWhileOneIsDown) {
  run({.node_count = 3, .minority_down = true});
}
TEST(Simulation, FiveNodesWorkWhileTwoAreDown) {
  run({.node_count = 5, .minority_down = true});
}
TEST(Simulation, ThreeNodesIgnoreLateTransfers) {
  run({.node_count = 3, .delay_leadership_transfers = true});
}
TEST(Simulation, ThreeNodesFailHalf) {
  run({.node_count = 3, .inject_partial_failures = true});
}
TEST(Simulation, FiveNodesFailHalf) {
  run({.node_count = 5, .inject_partial_failures = true});
}
TEST(Simulation, OneNodeGrowsToAGroup) {
  run({.node_count = 1, .inject_membership_changes = true});
}
TEST(Simulation, ThreeNodesChangeMembers) {
  run({.node_count = 3, .inject_membership_changes = true});
}
TEST(Simulation, FiveNodesChangeMembers) {
  run({.node_count = 5, .inject_membership_changes = true});
}
TEST(Simulation, OneNodeGrowsToAGroupThatLosesDirectories) {
  run({.node_count = 1, .inject_membership_changes = true, .inject_data_dir_loss = true});
}
TEST(Simulation, ThreeNodesLoseDirectories) {
  run({.node_count = 3, .inject_membership_changes = true, .inject_data_dir_loss = true});
}
TEST(Simulation, FiveNodesLoseDirectories) {
  run({.node_count = 5, .inject_membership_changes = true, .inject_data_dir_loss = true});
}
TEST(Simulation, OneVoterServesObservers) {
  run({.node_count = 1, .inject_membership_changes = true, .join_as_observers = true});
}
TEST(Simulation, TwoOfThreeNodesLoseTheirState) {
  run({.node_count = 3, .inject_state_file_loss = true});
}
TEST(Simulation, FourOfFiveNodesLoseTheirState) {
  run({.node_count = 5, .inject_state_file_loss = true});
}

// Three nodes without faults, which have elected a leader.
struct CalmCluster {
  CalmCluster() {
    set_log_level(LogLevel::off);
    cluster.hold_probability = 0;
    cluster.bootstrap(3);
    cluster.run(10 * kStepsPerElectionTimeout);
  }
  Node& follower() { return *cluster.nodes[cluster.nodes[0]->is_leader() ? 1 : 0]; }

  const Options settings = [] {
    Options options;
    options.directory = "/nonexistent";
    options.join_existing = true;
    options.cluster_secret = "not used";
    options.election_timeout = kStepsPerElectionTimeout * kStepDuration;
    options.heartbeat_interval = 2 * kStepsPerRaftTick * kStepDuration;
    return options;
  }();
  World world{1, {}};
  EventCounts counters;
  History history{counters};
  Cluster cluster{world, history, settings};
};

// Otherwise the follower is current for too long, and a slow one campaigns as early as the others.
TEST(SimulatedFollower, HearsNoLeaderInAMessageThatRaftIgnores) {
  CalmCluster calm;
  Node& leader = *calm.cluster.leader();
  Node& follower = calm.follower();
  leader.clock.simulate_stall(kStepsPerElectionTimeout);
  calm.cluster.run(kStepsPerElectionTimeout / 2);
  const SteadyTime last_contact = follower.raft()->last_leader_contact();

  constexpr std::string_view kHeartbeatResponse = "\x08\x09";  // eraftpb.Message with only its type
  follower.replica()->on_message(leader.id(),
                                 encode(cc_message{.bytes = {kHeartbeatResponse.data(), kHeartbeatResponse.size()}}));
  calm.cluster.run(1);

  ASSERT_EQ(follower.raft()->leader(), leader.id());
  if (follower.raft()->last_leader_contact() != last_contact) FAIL() << "the follower takes it for a heartbeat";
}

TEST(SimulatedFollower, DoesNotClaimThatAForwardedMembershipChangeNeverStarted) {
  std::string_view reason;
  CalmCluster calm;
  Node& leader = *calm.cluster.leader();
  Node& follower = calm.follower();
  leader.clock.simulate_stall(kStepsPerElectionTimeout / 2);
  follower.replica()->change_membership({.kind = MembershipChange::Kind::remove, .node_id = follower.id()},
                                        10 * kStepDuration,
                                        [&](const Result<>& result) { reason = result ? "" : result.error().reason; });
  calm.cluster.run(kStepsPerElectionTimeout);

  EXPECT_EQ(leader.raft()->members().items.size(), 2U) << "the leader applies the change after the timeout";
  EXPECT_EQ(reason, errors::MembershipChangeNotConfirmed::kReason);
}

// Whether a follower stays current for longer than a lease, only by the offers of a leader that then hangs.
bool takes_offered_leases(bool is_removed) {
  CalmCluster calm;
  Cluster& cluster = calm.cluster;
  Node& leader = *cluster.leader();
  Node& follower = calm.follower();
  if (is_removed) {
    leader.replica()->change_membership({.kind = MembershipChange::Kind::remove, .node_id = follower.id()},
                                        kRequestTimeout, [](const Result<>&) {});
    for (std::uint64_t step = 0; step < kStepsPerElectionTimeout && follower.raft()->members().items.size() == 3;
         ++step)
      cluster.run(1);
    EXPECT_EQ(follower.raft()->members().items.size(), 2U);
  }
  leader.clock.simulate_stall(kStepsPerElectionTimeout);
  const SteadyTime end = follower.clock.now() + ReadLease::lease_duration(calm.settings, true) + 10 * kStepDuration;
  while (follower.clock.now() < end) {
    const ProgressReport offer{.sent_at = leader.clock.now(),
                               .receiver_clock_lower_bound = follower.clock.now(),
                               .commit_index = follower.raft()->commit_index()};
    follower.replica()->on_message(leader.id(), encode(offer));
    cluster.run(1);
  }
  EXPECT_FALSE(follower.raft()->has_lost_leader_contact()) << "only the lease decides";
  return !follower.replica()->is_local_read_stale();
}

// No change waits for it, so it could count as up to date while lacking propagated entries.
TEST(SimulatedLease, IsNotTakenByARemovedNode) {
  EXPECT_TRUE(takes_offered_leases(false));
  EXPECT_FALSE(takes_offered_leases(true));
}

// It has dropped their reports, which does not show that they were silent.
TEST(SimulatedLease, OfOthersIsRespectedAfterTheLogHasReopened) {
  CalmCluster calm;
  Node& leader = *calm.cluster.leader();
  Node& follower = calm.follower();
  Node& other = *calm.cluster.nodes[calm.cluster.nodes[2]->is_leader() ? 1 : 2];
  const auto run_until = [&](const auto& is_true) {
    for (std::uint64_t step = 0; step < 10 * kStepsPerElectionTimeout && !is_true(); ++step)
      calm.cluster.run(1);
    return is_true();
  };
  follower.disk.faults.fail_next_write = true;
  leader.propose("first");
  ASSERT_TRUE(run_until([&] { return follower.raft() == nullptr; }));
  calm.cluster.run(calm.settings.reopen_delay / kStepDuration - kStepsPerRaftTick);
  ASSERT_EQ(follower.raft(), nullptr);

  other.clock.simulate_stall(kStepsPerElectionTimeout);  // it sends no further report, and its lease lasts
  leader.propose("second");
  ASSERT_TRUE(run_until([&] { return follower.visible_index() > other.visible_index(); }));
  calm.cluster.run(3 * kStepsPerRaftTick);  // for the report of the leader
  EXPECT_LT(follower.replica()->propagation_tracker().site_propagated_index(), follower.visible_index());
}

TEST(SimulationSeed, RepeatsTheSameRun) {
  set_log_level(LogLevel::off);
  const auto run_seed = [](std::uint64_t seed) {
    EventCounts counters;
    find_invariant_violation({.inject_membership_changes = true, .inject_data_dir_loss = true}, seed, {}, counters);
    return counters;
  };
  const EventCounts first = run_seed(1);
  EXPECT_TRUE(run_seed(1) == first);
  EXPECT_FALSE(run_seed(2) == first);
}

}  // namespace
}  // namespace cc::consensus::simulation
