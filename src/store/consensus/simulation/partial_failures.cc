#include "store/consensus/simulation/partial_failures.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace cc::consensus::simulation {
namespace {

constexpr std::uint64_t kSlowSync = kStepsPerElectionTimeout / 2;

// One fault. It begins when the object is made.
class FaultTrial {
 public:
  FaultTrial(Cluster& cluster, const std::function<void()>& run_workload)
      : cluster_(cluster),
        world_(cluster.world),
        workload_(run_workload),
        leader_(*cluster.leader()),
        follower_(random_node_except(leader_)),
        elections_(cluster.history.event_counts.elections) {}

  void test_hung_leader_disk() {
    leader_.disk.hangs_until_step = world_.current_step + 12 * kStepsPerElectionTimeout;
    if (!commits_within(3 * kStepsPerElectionTimeout, follower_))
      throw_violation(leader_.id(), "leads with a disk that hangs, and no change succeeds");
    run_workload(8 * kStepsPerElectionTimeout);
    expect_fast_commits_without(leader_);
  }

  void test_slow_follower_in_quorum() {
    follower_.disk.faults.sync_delay_steps = 3 * kStepsPerElectionTimeout;
    run_workload(2 * kStepsPerElectionTimeout);
    for (std::size_t down = 0; down < cluster_.nodes.size() / 2;) {
      Node& other = random_node_except(leader_);
      if (&other == &follower_ || other.replica() == nullptr) continue;
      other.crash();
      ++down;
    }
    if (!commits_within(55 * kStepsPerElectionTimeout, leader_))
      throw_violation(follower_.id(), "is slow, and no change succeeds");
    expect_no_election("a slow follower is needed for the majority");
  }

  void test_slow_leader_disk() {
    leader_.disk.faults.sync_delay_steps = kSlowSync;
    commits_within(kStepsPerElectionTimeout, follower_);
    world_.random_bool(0.5) ? run_workload(10 * kStepsPerElectionTimeout) : cluster_.run(10 * kStepsPerElectionTimeout);
    expect_fast_commits_without(leader_);
    expect_left_behind(leader_);
    cluster_.run(kStepsPerElectionTimeout);
    cluster_.leader()->crash();
    if (!run_until(10 * kStepsPerElectionTimeout, [this] { return cluster_.leader() != nullptr; }))
      throw InvariantViolation{"no leader is elected beside a slow node"};
    if (leader_.is_leader()) throw_violation(leader_.id(), "is elected although it is slow");
  }

  // The leader is not slow enough to transfer leadership. Cluster::run() checks that it reports itself stale.
  void test_lagging_leader() {
    for (const auto& node : cluster_.nodes)
      node->disk.faults.sync_delay_steps = kStepsPerElectionTimeout;
    leader_.disk.faults.sync_delay_steps = 3 * kStepsPerElectionTimeout;
    run_workload(10 * kStepsPerElectionTimeout);
  }

  void test_slow_leader_apply() {
    leader_.disk.faults.commit_delay_steps = kSlowSync;
    run_workload(10 * kStepsPerElectionTimeout);
    expect_fast_commits_without(leader_);
  }

  void test_hung_follower_disk() {
    follower_.disk.hangs_until_step = world_.current_step + 14 * kStepsPerElectionTimeout;
    run_workload(8 * kStepsPerElectionTimeout);
    expect_fast_commits_without(follower_);
    expect_left_behind(follower_);
    if (const Status status = follower_.replica()->status(); !status.stalled || !status.slow)
      throw_violation(follower_.id(), "does not say that its disk hangs");
    expect_no_election("the disk of a follower hangs");
  }

  void test_failed_follower_disk() {
    follower_.disk.faults.fail_all_writes = true;
    run_workload(8 * kStepsPerElectionTimeout);
    expect_fast_commits_without(follower_);
    expect_left_behind(follower_);
    expect_no_election("the disk of a follower fails");
  }

  void test_all_disks_slow() {
    const std::uint64_t steps = kSlowSync / 2 + world_.random_up_to(3 * kStepsPerElectionTimeout);
    for (const auto& node : cluster_.nodes)
      node->disk.faults.sync_delay_steps = steps / 2 + world_.random_up_to(steps / 2);
    run_workload(15 * kStepsPerElectionTimeout);
    if (!commits_within(55 * kStepsPerElectionTimeout, leader_))
      throw InvariantViolation{"no change succeeds on slow disks"};
    expect_no_election("all disks are slow");
  }

  void test_large_command_on_slow_links() {
    cluster_.faults.bytes_per_step = kSlowLinkBytesPerStep;
    if (world_.random_bool(
            0.5)) {  // the followers learn that the first is committed only after the others have arrived
      leader_.propose(fmt::format("{} {}", kSlowCommandPrefix, world_.current_step));
      cluster_.run(1);
      for (std::uint64_t more = 1; more <= 5; ++more)
        leader_.propose(make_large_command(world_.current_step + more), 60 * kStepsPerElectionTimeout * kStepDuration);
    }
    if (!commits_within(60 * kStepsPerElectionTimeout, cluster_.random_node(), make_large_command(world_.current_step)))
      throw InvariantViolation{"a large change does not cross thin links"};
    cluster_.run(5 * kStepsPerElectionTimeout);
    expect_no_election("a large change crosses thin links");
  }

  // The leader announces the commit once, and is then silent. A follower that misses it may reject changes meanwhile
  // (decision 0063). Reordering would cause that, but an open connection does not reorder.
  void test_long_apply() {
    cluster_.preserve_order = true;
    if (!commits_within(15 * kStepsPerElectionTimeout, cluster_.random_node(),
                        fmt::format("{} {}", kSlowCommandPrefix, world_.current_step)))
      throw InvariantViolation{"a change that takes long to apply does not succeed"};
    cluster_.run(8 * kStepsPerElectionTimeout);
    expect_no_election("a change takes long to apply");
    cluster_.preserve_order = false;
  }

 private:
  Node& random_node_except(const Node& node) {
    for (;;) {
      if (Node& other = cluster_.random_node(); &other != &node) return other;
    }
  }

  void run_workload(std::uint64_t steps) {
    for (const std::uint64_t end = world_.current_step + steps; world_.current_step < end;)
      workload_();
  }

  bool commits_within(std::uint64_t steps, Node& node, std::string command = {}) {
    if (command.empty()) command = fmt::format("command of step {}", world_.current_step);
    const Node::AckFlag acknowledged = node.propose(command, 60 * kStepsPerElectionTimeout * kStepDuration);
    return run_until(steps, [&] { return *acknowledged; });
  }

  bool run_until(std::uint64_t steps, const std::function<bool()>& condition) {
    for (; steps > 0 && !condition(); --steps)
      cluster_.run(1);
    return condition();
  }

  void expect_fast_commits_without(const Node& node) {
    if (cluster_.leader() == &node) throw_violation(node.id(), "goes on leading although it is slow");
    cluster_.run(kSlowSync);
    if (!commits_within(kSlowSync - 1, random_node_except(node)))
      throw_violation(node.id(), "makes the changes at other nodes slow");
  }

  void expect_left_behind(const Node& node) {
    if (!run_until(2 * kStepsPerElectionTimeout, [&] { return node.replica()->status().left_behind; }))
      throw_violation(node.id(), "keeps its clients although another node is current");
  }

  void expect_no_election(std::string_view fault) const {
    if (cluster_.history.event_counts.elections != elections_ || !leader_.is_leader())
      throw InvariantViolation{fmt::format("there is an election because {}", fault)};
  }

  Cluster& cluster_;
  World& world_;
  const std::function<void()>& workload_;
  Node& leader_;
  Node& follower_;
  const std::uint64_t elections_;
};

}  // namespace

std::string make_large_command(std::uint64_t sequence_number) {
  return fmt::format("large command {:.<{}}", sequence_number, 3 * kStepsPerElectionTimeout * kSlowLinkBytesPerStep);
}

void run_partial_failure_scenarios(Cluster& cluster, const std::function<void()>& run_workload,
                                   const std::function<void()>& clear_faults) {
  std::array faults{&FaultTrial::test_hung_leader_disk,
                    &FaultTrial::test_slow_leader_disk,
                    &FaultTrial::test_slow_leader_apply,
                    &FaultTrial::test_hung_follower_disk,
                    &FaultTrial::test_failed_follower_disk,
                    &FaultTrial::test_all_disks_slow,
                    &FaultTrial::test_large_command_on_slow_links,
                    &FaultTrial::test_long_apply,
                    &FaultTrial::test_slow_follower_in_quorum,
                    &FaultTrial::test_lagging_leader};
  for (std::size_t tried = 0; tried < faults.size(); ++tried) {
    std::swap(faults[tried], faults[tried + cluster.world.random_up_to(faults.size() - 1 - tried)]);
    clear_faults();
    // Let the latency samples from the previous fault age out.
    for (const std::uint64_t end = cluster.world.current_step + 5 * kStepsPerElectionTimeout;
         cluster.world.current_step < end;)
      run_workload();
    cluster.run(kStepsPerElectionTimeout);
    clear_faults();
    (FaultTrial(cluster, run_workload).*faults[tried])();
  }
  clear_faults();
}

}  // namespace cc::consensus::simulation
