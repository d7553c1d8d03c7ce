#include "store/consensus/simulation/half_failures.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace cc::consensus::simulation {
namespace {

constexpr std::uint64_t kSlowSync = kStepsOfATimeout / 2;

// One fault. It begins when the object is made.
class Trial {
 public:
  Trial(Cluster& cluster, const std::function<void()>& work)
      : cluster_(cluster),
        world_(cluster.world),
        work_(work),
        leader_(*cluster.leader()),
        follower_(other_than(leader_)),
        elections_(cluster.history.counters.elections) {}

  void disk_of_the_leader_hangs() {
    leader_.disk.hangs_until = world_.step + 12 * kStepsOfATimeout;
    if (!changes_within(3 * kStepsOfATimeout, follower_))
      violation(leader_.id(), "leads with a disk that hangs, and no change succeeds");
    work_for(8 * kStepsOfATimeout);
    expect_quick_changes_without(leader_);
  }

  void slow_follower_is_needed() {
    follower_.disk.faults.sync_steps = 3 * kStepsOfATimeout;
    work_for(2 * kStepsOfATimeout);
    for (std::size_t down = 0; down < cluster_.nodes.size() / 2;) {
      Node& other = other_than(leader_);
      if (&other == &follower_ || other.replica() == nullptr) continue;
      other.crash();
      ++down;
    }
    if (!changes_within(55 * kStepsOfATimeout, leader_)) violation(follower_.id(), "is slow, and no change succeeds");
    expect_no_election("a slow follower is needed for the majority");
  }

  void disk_of_the_leader_is_slow() {
    leader_.disk.faults.sync_steps = kSlowSync;
    changes_within(kStepsOfATimeout, follower_);
    world_.chance(0.5) ? work_for(10 * kStepsOfATimeout) : cluster_.run(10 * kStepsOfATimeout);
    expect_quick_changes_without(leader_);
    expect_left_behind(leader_);
    cluster_.run(kStepsOfATimeout);
    cluster_.leader()->crash();
    if (!comes_within(10 * kStepsOfATimeout, [this] { return cluster_.leader() != nullptr; }))
      throw Violation{"no leader is elected beside a slow node"};
    if (leader_.leads()) violation(leader_.id(), "is elected although it is slow");
  }

  // It is not so much slower that it hands over. Cluster::run() checks that it knows what it lacks.
  void leader_lags_behind_its_followers() {
    for (const auto& node : cluster_.nodes)
      node->disk.faults.sync_steps = kStepsOfATimeout;
    leader_.disk.faults.sync_steps = 3 * kStepsOfATimeout;
    work_for(10 * kStepsOfATimeout);
  }

  void leader_applies_slowly() {
    leader_.disk.faults.commit_steps = kSlowSync;
    work_for(10 * kStepsOfATimeout);
    expect_quick_changes_without(leader_);
  }

  void disk_of_a_follower_hangs() {
    follower_.disk.hangs_until = world_.step + 14 * kStepsOfATimeout;
    work_for(8 * kStepsOfATimeout);
    expect_quick_changes_without(follower_);
    expect_left_behind(follower_);
    if (const Status status = follower_.replica()->status(); !status.stalled || !status.slow)
      violation(follower_.id(), "does not say that its disk hangs");
    expect_no_election("the disk of a follower hangs");
  }

  void disk_of_a_follower_fails() {
    follower_.disk.faults.fails = true;
    work_for(8 * kStepsOfATimeout);
    expect_quick_changes_without(follower_);
    expect_left_behind(follower_);
    expect_no_election("the disk of a follower fails");
  }

  void all_disks_are_slow() {
    const std::uint64_t steps = kSlowSync / 2 + world_.random(3 * kStepsOfATimeout);
    for (const auto& node : cluster_.nodes)
      node->disk.faults.sync_steps = steps / 2 + world_.random(steps / 2);
    work_for(15 * kStepsOfATimeout);
    if (!changes_within(55 * kStepsOfATimeout, leader_)) throw Violation{"no change succeeds on slow disks"};
    expect_no_election("all disks are slow");
  }

  void large_change_crosses_thin_links() {
    cluster_.faults.bytes_in_a_step = kThinLink;
    if (world_.chance(0.5)) {  // the followers learn that the first is committed only after the others have arrived
      leader_.propose(fmt::format("{} {}", kLongCommand, world_.step));
      cluster_.run(1);
      for (std::uint64_t more = 1; more <= 5; ++more)
        leader_.propose(large_command(world_.step + more), 60 * kStepsOfATimeout * kStep);
    }
    if (!changes_within(60 * kStepsOfATimeout, cluster_.random_node(), large_command(world_.step)))
      throw Violation{"a large change does not cross thin links"};
    cluster_.run(5 * kStepsOfATimeout);
    expect_no_election("a large change crosses thin links");
  }

  // The leader announces the commit once, and is then silent. A follower that misses it may refuse changes meanwhile
  // (decision 0063). Reordering would cause that, but an open connection does not reorder.
  void change_takes_long_to_apply() {
    cluster_.keeps_order = true;
    if (!changes_within(15 * kStepsOfATimeout, cluster_.random_node(), fmt::format("{} {}", kLongCommand, world_.step)))
      throw Violation{"a change that takes long to apply does not succeed"};
    cluster_.run(8 * kStepsOfATimeout);
    expect_no_election("a change takes long to apply");
    cluster_.keeps_order = false;
  }

 private:
  Node& other_than(const Node& node) {
    for (;;) {
      if (Node& other = cluster_.random_node(); &other != &node) return other;
    }
  }

  void work_for(std::uint64_t steps) {
    for (const std::uint64_t end = world_.step + steps; world_.step < end;)
      work_();
  }

  bool changes_within(std::uint64_t steps, Node& at, std::string command = {}) {
    if (command.empty()) command = fmt::format("command of step {}", world_.step);
    const Node::Acknowledged acknowledged = at.propose(command, 60 * kStepsOfATimeout * kStep);
    return comes_within(steps, [&] { return *acknowledged; });
  }

  bool comes_within(std::uint64_t steps, const std::function<bool()>& event) {
    for (; steps > 0 && !event(); --steps)
      cluster_.run(1);
    return event();
  }

  void expect_quick_changes_without(const Node& node) {
    if (cluster_.leader() == &node) violation(node.id(), "goes on leading although it is slow");
    cluster_.run(kSlowSync);
    if (!changes_within(kSlowSync - 1, other_than(node))) violation(node.id(), "makes the changes at other nodes slow");
  }

  void expect_left_behind(const Node& node) {
    if (!comes_within(2 * kStepsOfATimeout, [&] { return node.replica()->status().left_behind; }))
      violation(node.id(), "keeps its clients although another node is current");
  }

  void expect_no_election(std::string_view fault) const {
    if (cluster_.history.counters.elections != elections_ || !leader_.leads())
      throw Violation{fmt::format("there is an election because {}", fault)};
  }

  Cluster& cluster_;
  World& world_;
  const std::function<void()>& work_;
  Node& leader_;
  Node& follower_;
  const std::uint64_t elections_;
};

}  // namespace

std::string large_command(std::uint64_t number) {
  return fmt::format("large command {:.<{}}", number, 3 * kStepsOfATimeout * kThinLink);
}

void try_half_failures(Cluster& cluster, const std::function<void()>& work, const std::function<void()>& recover) {
  std::array faults{&Trial::disk_of_the_leader_hangs,        &Trial::disk_of_the_leader_is_slow,
                    &Trial::leader_applies_slowly,           &Trial::disk_of_a_follower_hangs,
                    &Trial::disk_of_a_follower_fails,        &Trial::all_disks_are_slow,
                    &Trial::large_change_crosses_thin_links, &Trial::change_takes_long_to_apply,
                    &Trial::slow_follower_is_needed,         &Trial::leader_lags_behind_its_followers};
  for (std::size_t tried = 0; tried < faults.size(); ++tried) {
    std::swap(faults[tried], faults[tried + cluster.world.random(faults.size() - 1 - tried)]);
    recover();
    // The nodes forget the times of the fault before.
    for (const std::uint64_t end = cluster.world.step + 5 * kStepsOfATimeout; cluster.world.step < end;)
      work();
    cluster.run(kStepsOfATimeout);
    recover();
    (Trial(cluster, work).*faults[tried])();
  }
  recover();
}

}  // namespace cc::consensus::simulation
