#include "server/service/instances/process_table.h"

#include <array>
#include <string>

#include <gmock/gmock.h>

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::IsEmpty;
using testing::SizeIs;

// The processes of one host, behind a load balancer with two nodes.
class ProcessTableTest : public testing::Test {
 protected:
  void poll(const std::string& id, std::size_t node = 0) {
    nodes_.at(node).record({.id = id, .says_goodbye = true}, true, true, now_ += 1ms);
    nodes_.at(node).begin_wait(hash_process_id(id));
  }
  void disconnect(const std::string& id) { nodes_[0].end_wait(hash_process_id(id), now_ += 1ms); }
  void say_goodbye(const std::string& id, std::size_t node, std::optional<bool> is_healthy = {}) {
    nodes_.at(node).record({.id = id, .is_goodbye = true, .is_healthy = is_healthy}, true, true, now_ += 1ms);
    disconnect(id);
  }
  ClientInstance describe_after(std::chrono::milliseconds time) {
    ProcessTable table = nodes_[0];
    table.merge(nodes_[1]);
    ClientInstance instance{.config_address = {}, .last_seen_at = now_, .max_poll_gap = 5s};
    describe_processes(std::move(table), known_since_, now_ += time, instance);
    return instance;
  }

  Timestamp now_{1000h}, known_since_{};
  std::array<ProcessTable, 2> nodes_;
};

TEST_F(ProcessTableTest, AWorkerThatFallsSilentBesideItsMasterHasCrashed) {
  poll("master");
  poll("worker");
  disconnect("worker");
  EXPECT_TRUE(describe_after(2s).has_silent_process);
  EXPECT_THAT(describe_after(0s).restart_times, IsEmpty());
  EXPECT_THAT(describe_after(4s).restart_times, SizeIs(1));
}

TEST_F(ProcessTableTest, AGoodbyeAtAnyNodeIsNoCrash) {
  poll("master");
  poll("worker");
  say_goodbye("worker", 1);
  EXPECT_THAT(describe_after(10s).restart_times, IsEmpty());
  EXPECT_FALSE(describe_after(0s).has_left);
  say_goodbye("master", 1);
  EXPECT_TRUE(describe_after(0s).has_left);
}

TEST_F(ProcessTableTest, AGoodbyeOfAnUnhealthyProcessIsACrash) {
  poll("master");
  poll("worker");
  say_goodbye("worker", 0, false);
  EXPECT_THAT(describe_after(10s).restart_times, SizeIs(1));
}

TEST_F(ProcessTableTest, AGoodbyeErasesNoEarlierCrash) {
  poll("first");
  disconnect("first");
  poll("second");
  say_goodbye("second", 0);
  EXPECT_THAT(describe_after(6s).restart_times, SizeIs(1));
}

TEST_F(ProcessTableTest, ProcessesThatWereCutOffTogetherGetTimeToReturn) {
  poll("a");
  poll("b");
  disconnect("a");
  disconnect("b");
  EXPECT_THAT(describe_after(20s).restart_times, IsEmpty());
  poll("a", 1);
  EXPECT_THAT(describe_after(2s).restart_times, IsEmpty());
}

TEST_F(ProcessTableTest, ASilenceProvesNothingIfANodeMayHaveForgottenTheGoodbye) {
  poll("master");
  poll("worker");
  disconnect("worker");
  known_since_ = now_ + 1s;
  EXPECT_THAT(describe_after(10s).restart_times, IsEmpty());
}

TEST_F(ProcessTableTest, AGoodbyeThatFindsNoRoomIsNoCrash) {
  for (std::size_t i = 0; i < ProcessTable::kMaxProcesses; ++i)
    poll(std::to_string(i), 1);
  poll("worker");
  disconnect("worker");
  say_goodbye("worker", 1);
  EXPECT_THAT(nodes_[1].records, SizeIs(ProcessTable::kMaxProcesses));
  EXPECT_THAT(describe_after(10s).restart_times, IsEmpty());
}

TEST_F(ProcessTableTest, AFewSamplesCoverTheLastMinutes) {
  for (std::uint64_t count = 0; count < 1000; ++count) {
    nodes_[0].record({.id = "a", .requests = RequestCounts{.completed = count}}, true, true, now_ += 10s);
    const std::vector<WorkSample>& samples = nodes_[0].records.at(0).samples;
    ASSERT_LE(samples.size(), ProcessTable::kMaxSamples);
    if (count < 100) continue;
    ASSERT_EQ(samples.end()[-2].time, now_ - 10s);
    ASSERT_THAT(now_ - samples.front().time, testing::AllOf(testing::Ge(5min), testing::Le(20min)));
  }
}

}  // namespace
}  // namespace cc::service
