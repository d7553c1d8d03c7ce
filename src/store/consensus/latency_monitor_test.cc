#include "store/consensus/latency_monitor.h"

#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;

// This node is one of three voters, and the election timeout is a second.
class LatencyMonitorTest : public testing::Test {
 protected:
  static constexpr LatencyMonitor::VoterStats kQuick{.delivered_index = 100,
                                                     .max_latencies = {.write = 5ms, .apply = 1ms}};

  void write(std::chrono::milliseconds takes, int times = 1, std::size_t bytes = 100) {
    for (; times > 0; --times) {
      latency_monitor.on_write_started(LatencyMonitor::WriteKind::append, bytes);
      pass(takes);
      latency_monitor.on_write_finished(LatencyMonitor::WriteKind::append);
    }
  }
  void apply(std::chrono::milliseconds takes, int times = 1, std::size_t commands = 1) {
    for (; times > 0; --times) {
      {
        const LatencyMonitor::ScopedApplyTimer applying(latency_monitor);
        clock.advance(takes);
      }
      latency_monitor.on_transaction_committed(100, commands, 100);
    }
  }
  void pass(std::chrono::milliseconds time) {
    clock.advance(time);
    latency_monitor.on_event_loop_iteration();
  }
  bool is_slow_beside(const std::vector<LatencyMonitor::VoterStats>& others) {
    latency_monitor.update_slow_status(others, 2);
    return latency_monitor.is_slower_than_peers();
  }
  bool is_slow() { return is_slow_beside({kQuick, kQuick}); }

  ManualClock clock;
  LatencyMonitor latency_monitor{clock, Options()};
};

TEST_F(LatencyMonitorTest, ThreeSlowWritesInARowMakeANodeSlowAndOneQuickWriteEndsThat) {
  write(500ms, 2);
  EXPECT_FALSE(is_slow());
  write(500ms);
  EXPECT_TRUE(is_slow());
  write(5ms);
  EXPECT_FALSE(is_slow());
}

TEST_F(LatencyMonitorTest, WritesBelowATenthOfTheTimeoutAreNeverSlow) {
  write(90ms, 3);
  EXPECT_FALSE(is_slow());
}

TEST_F(LatencyMonitorTest, WriteThatHangsMakesANodeSlowAfterATimeout) {
  latency_monitor.on_write_started(LatencyMonitor::WriteKind::append, 100);
  pass(900ms);
  EXPECT_FALSE(is_slow() || latency_monitor.is_disk_hung(clock.now()));
  pass(100ms);
  EXPECT_TRUE(is_slow() && latency_monitor.is_disk_hung(clock.now()));
}

TEST_F(LatencyMonitorTest, LargeWorkIsNotSlowWork) {
  write(2s, 3, 32u << 20);
  apply(2s, 3, 8192);
  EXPECT_FALSE(is_slow());
}

TEST_F(LatencyMonitorTest, LargeWriteHangsOnceTheOthersHaveWrittenIt) {
  latency_monitor.on_log_advanced(8, 7);
  latency_monitor.on_write_started(LatencyMonitor::WriteKind::append, 32u << 20, 8);
  pass(4s);
  EXPECT_FALSE(is_slow());
  latency_monitor.on_log_advanced(8, 8);
  EXPECT_TRUE(is_slow() && latency_monitor.is_disk_hung(clock.now()));
}

TEST_F(LatencyMonitorTest, TimeOfApplyingDoesNotCountForAWrite) {
  latency_monitor.on_write_started(LatencyMonitor::WriteKind::append, 100);
  apply(3s);
  EXPECT_FALSE(is_slow());
}

TEST_F(LatencyMonitorTest, OnlyANodeThatIsNotNeededBecomesSlowButItStaysSo) {
  write(500ms, 3);
  const LatencyMonitor::VoterStats alike{.delivered_index = 100, .max_latencies = {.write = 200ms}},
      fresh{.delivered_index = 100, .max_latencies = {}};
  EXPECT_FALSE(is_slow_beside({alike, alike}));
  EXPECT_FALSE(is_slow_beside({kQuick, alike}));
  EXPECT_FALSE(is_slow_beside({kQuick, fresh}));
  EXPECT_TRUE(is_slow());
  EXPECT_TRUE(is_slow_beside({kQuick})) << "the leader has failed, and this node must not follow it";
}

TEST_F(LatencyMonitorTest, ApplyingIsComparedWithNodesThatHaveAppliedTheSame) {
  apply(500ms, 3);
  const LatencyMonitor::VoterStats behind{.delivered_index = 99, .max_latencies = kQuick.max_latencies};
  EXPECT_FALSE(is_slow_beside({behind, behind}));
  EXPECT_TRUE(is_slow());
  pass(10s);
  EXPECT_FALSE(is_slow()) << "nothing shows that it still is";
}

TEST_F(LatencyMonitorTest, ProbesUntilItsRecentWritesAreQuick) {
  pass(1s);
  EXPECT_TRUE(latency_monitor.should_probe_disk()) << "a new process does not know its disk";
  write(5ms, 3);
  pass(1s);
  EXPECT_FALSE(latency_monitor.should_probe_disk());
  write(500ms);
  for (int probes = 0; probes < 3; ++probes) {
    EXPECT_FALSE(latency_monitor.should_probe_disk());
    pass(1s);
    EXPECT_TRUE(latency_monitor.should_probe_disk());
    latency_monitor.on_write_started(LatencyMonitor::WriteKind::probe, 0);
    latency_monitor.on_write_finished(LatencyMonitor::WriteKind::probe);
  }
  pass(1s);
  EXPECT_FALSE(latency_monitor.should_probe_disk());
}

TEST_F(LatencyMonitorTest, NamesTheOldestUnfinishedWork) {
  using Kind = PendingWork::Kind;
  const auto is_stalled_in = [&](Kind kind) {
    const auto oldest = latency_monitor.oldest_pending_work(clock.now());
    return latency_monitor.is_stalled(oldest) && oldest->kind == kind;
  };
  EXPECT_FALSE(latency_monitor.oldest_pending_work(clock.now()));
  latency_monitor.on_log_advanced(8, 7);
  latency_monitor.on_write_started(LatencyMonitor::WriteKind::append, 100);
  pass(3s);
  EXPECT_TRUE(is_stalled_in(Kind::write));
  latency_monitor.on_write_finished(LatencyMonitor::WriteKind::append);
  EXPECT_TRUE(is_stalled_in(Kind::commit));
  latency_monitor.on_log_advanced(8, 8);
  EXPECT_FALSE(latency_monitor.oldest_pending_work(clock.now()));
  {
    const LatencyMonitor::ScopedApplyTimer applying(latency_monitor);
    clock.advance(3s);
    EXPECT_TRUE(is_stalled_in(Kind::apply));
    EXPECT_FALSE(latency_monitor.is_disk_hung(clock.now()));
  }
  clock.advance(3s);
  EXPECT_TRUE(is_stalled_in(Kind::write)) << "the log thread itself waits for the disk";
  EXPECT_TRUE(latency_monitor.is_disk_hung(clock.now()));
}

}  // namespace
}  // namespace cc::consensus
