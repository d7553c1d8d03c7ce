// Messages to the I/O threads, and the state of the node at that time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/mutex.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

class StateMachineTest : public StateMachineFixture {
 protected:
  void start_serving(StateMachine& state_machine) {
    EXPECT_TRUE(
        state_machine.start_serving([this](const StateUpdatePtr& message, std::move_only_function<void()> on_done) {
          delivered_.push_back(message->cluster_id);
          if (on_done) on_done();
        }));
  }
  void deliver(const log::Command& command) {
    apply(command);
    StateMachineFixture::deliver();
  }

  // The first message to the I/O threads.
  std::vector<std::string> contents_delivered() {
    std::vector<std::string> contents;
    EXPECT_TRUE(state_machine_.start_serving([&](const StateUpdatePtr& message, std::move_only_function<void()>) {
      EXPECT_TRUE(message->full_reload);
      for (const view::PackedReleasePtr& release : message->releases)
        contents.push_back(release->unpack()->content.unchecked_bytes());
    }));
    return contents;
  }

  std::vector<std::string> delivered_;  // the cluster id of each message
};

TEST_F(StateMachineTest, TellsIoThreadsOfANewCluster) {
  start_serving(state_machine_);
  EXPECT_THAT(delivered_, testing::ElementsAre(""));
  deliver(commands_.initialize_cluster());
  EXPECT_THAT(delivered_.back(), commands_.initialize_cluster().initialize_cluster().cluster_id());
  deliver(commands_.put_user("li"));
  EXPECT_THAT(delivered_.back(), "") << "they know";
}

TEST_F(StateMachineTest, TellsIoThreadsOfAnExistingCluster) {
  deliver(commands_.initialize_cluster());
  ASSERT_TRUE(state_machine_.commit());
  start_serving(state_machine_);
  EXPECT_THAT(delivered_.back(), commands_.initialize_cluster().initialize_cluster().cluster_id());
}

TEST_F(StateMachineTest, RejectsASecondCluster) {
  start_serving(state_machine_);
  deliver(commands_.initialize_cluster());
  log::Command second = commands_.initialize_cluster();
  second.mutable_initialize_cluster()->set_cluster_id("another");
  deliver(second);
  EXPECT_THAT(delivered_.back(), "");
  ASSERT_TRUE(state_machine_.commit());
  EXPECT_EQ(state_machine_.cluster_id(), commands_.initialize_cluster().initialize_cluster().cluster_id());
}

TEST_F(StateMachineTest, TellsIoThreadsOfTheClusterInASnapshot) {
  deliver(commands_.initialize_cluster());
  ASSERT_TRUE(state_machine_.commit());
  const Path file = directory_.path() / "snapshot";
  ASSERT_TRUE(state_machine_.begin_snapshot().value()->write(file));

  const auto fresh = state::State::open(directory_.path() / "other.db").value();
  StateMachine other(*fresh, node_stats_, commit_notifier_, identity::AuthPolicy{});
  start_serving(other);
  EXPECT_THAT(delivered_.back(), "");
  ASSERT_TRUE(other.restore(file));
  EXPECT_EQ(delivered_.back(), commands_.initialize_cluster().initialize_cluster().cluster_id());
}

TEST_F(StateMachineTest, BeginsWithAllReleasesInOrderOfKey) {
  deliver(commands_.initialize_cluster());
  deliver(commands_.publish("dev/shop/default/b", "1", "text"));
  deliver(commands_.publish("dev/shop/default/a", "2", "text"));
  EXPECT_THAT(contents_delivered(), testing::ElementsAre("2", "1"));
}

// A client may read the metrics as soon as it has the response to its publish.
TEST_F(StateMachineTest, CountsAChangeBeforeReportingIt) {
  deliver(commands_.initialize_cluster());
  std::uint64_t counted = 0;
  EXPECT_TRUE(state_machine_.start_serving([&](const StateUpdatePtr& message, std::move_only_function<void()>) {
    if (message->releases.empty()) return;
    const MutexLock lock(node_stats_.mutex);
    counted = node_stats_.publishes_by_environment["dev"];
  }));
  deliver(commands_.publish("dev/shop/default/a", "x", "text"));
  EXPECT_EQ(counted, 1u);
}

}  // namespace
}  // namespace cc::node
