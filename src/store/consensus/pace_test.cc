#include "store/consensus/pace.h"

#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;

// This node is one of three voters, and the election timeout is a second.
class PaceTest : public testing::Test {
 protected:
  static constexpr Pace::Voter kQuick{.delivered = 100, .longest = {.write = 5ms, .apply = 1ms}};

  void write(std::chrono::milliseconds takes, int times = 1, std::size_t bytes = 100) {
    for (; times > 0; --times) {
      pace.write_began(Pace::Write::append, bytes);
      pass(takes);
      pace.write_ended(Pace::Write::append);
    }
  }
  void apply(std::chrono::milliseconds takes, int times = 1, std::size_t commands = 1) {
    for (; times > 0; --times) {
      {
        const Pace::Applying applying(pace);
        clock.advance(takes);
      }
      pace.transaction_ended(100, commands, 100);
    }
  }
  void pass(std::chrono::milliseconds time) {
    clock.advance(time);
    pace.turn_began();
  }
  bool is_slow_beside(const std::vector<Pace::Voter>& others) {
    pace.compare(others, 2);
    return pace.slow();
  }
  bool is_slow() { return is_slow_beside({kQuick, kQuick}); }

  ManualClock clock;
  Pace pace{clock, Options()};
};

TEST_F(PaceTest, ThreeSlowWritesInARowMakeANodeSlowAndOneQuickWriteEndsThat) {
  write(500ms, 2);
  EXPECT_FALSE(is_slow());
  write(500ms);
  EXPECT_TRUE(is_slow());
  write(5ms);
  EXPECT_FALSE(is_slow());
}

TEST_F(PaceTest, WritesBelowATenthOfTheTimeoutAreNeverSlow) {
  write(90ms, 3);
  EXPECT_FALSE(is_slow());
}

TEST_F(PaceTest, WriteThatHangsMakesANodeSlowAfterATimeout) {
  pace.write_began(Pace::Write::append, 100);
  pass(900ms);
  EXPECT_FALSE(is_slow() || pace.disk_hangs(clock.now()));
  pass(100ms);
  EXPECT_TRUE(is_slow() && pace.disk_hangs(clock.now()));
}

TEST_F(PaceTest, LargeWorkIsNotSlowWork) {
  write(2s, 3, 32u << 20);
  apply(2s, 3, 8192);
  EXPECT_FALSE(is_slow());
}

TEST_F(PaceTest, LargeWriteHangsOnceTheOthersHaveWrittenIt) {
  pace.log_reached(8, 7);
  pace.write_began(Pace::Write::append, 32u << 20, 8);
  pass(4s);
  EXPECT_FALSE(is_slow());
  pace.log_reached(8, 8);
  EXPECT_TRUE(is_slow() && pace.disk_hangs(clock.now()));
}

TEST_F(PaceTest, TimeOfApplyingDoesNotCountForAWrite) {
  pace.write_began(Pace::Write::append, 100);
  apply(3s);
  EXPECT_FALSE(is_slow());
}

TEST_F(PaceTest, OnlyANodeThatIsNotNeededBecomesSlowButItStaysSo) {
  write(500ms, 3);
  const Pace::Voter alike{.delivered = 100, .longest = {.write = 200ms}}, new_one{.delivered = 100, .longest = {}};
  EXPECT_FALSE(is_slow_beside({alike, alike}));
  EXPECT_FALSE(is_slow_beside({kQuick, alike}));
  EXPECT_FALSE(is_slow_beside({kQuick, new_one}));
  EXPECT_TRUE(is_slow());
  EXPECT_TRUE(is_slow_beside({kQuick})) << "the leader has failed, and this node must not follow it";
}

TEST_F(PaceTest, ApplyingIsComparedWithNodesThatHaveAppliedTheSame) {
  apply(500ms, 3);
  const Pace::Voter behind{.delivered = 99, .longest = kQuick.longest};
  EXPECT_FALSE(is_slow_beside({behind, behind}));
  EXPECT_TRUE(is_slow());
  pass(10s);
  EXPECT_FALSE(is_slow()) << "nothing shows that it still is";
}

TEST_F(PaceTest, ProbesUntilItsRecentWritesAreQuick) {
  pass(1s);
  EXPECT_TRUE(pace.wants_probe()) << "a new process does not know its disk";
  write(5ms, 3);
  pass(1s);
  EXPECT_FALSE(pace.wants_probe());
  write(500ms);
  for (int probes = 0; probes < 3; ++probes) {
    EXPECT_FALSE(pace.wants_probe());
    pass(1s);
    EXPECT_TRUE(pace.wants_probe());
    pace.write_began(Pace::Write::probe, 0);
    pace.write_ended(Pace::Write::probe);
  }
  pass(1s);
  EXPECT_FALSE(pace.wants_probe());
}

TEST_F(PaceTest, NamesTheOldestUnfinishedWork) {
  using Kind = UnfinishedWork::Kind;
  const auto is_stalled_in = [&](Kind kind) {
    const auto oldest = pace.oldest_work(clock.now());
    return pace.is_stalled(oldest) && oldest->kind == kind;
  };
  EXPECT_FALSE(pace.oldest_work(clock.now()));
  pace.log_reached(8, 7);
  pace.write_began(Pace::Write::append, 100);
  pass(3s);
  EXPECT_TRUE(is_stalled_in(Kind::write));
  pace.write_ended(Pace::Write::append);
  EXPECT_TRUE(is_stalled_in(Kind::commit));
  pace.log_reached(8, 8);
  EXPECT_FALSE(pace.oldest_work(clock.now()));
  {
    const Pace::Applying applying(pace);
    clock.advance(3s);
    EXPECT_TRUE(is_stalled_in(Kind::apply));
    EXPECT_FALSE(pace.disk_hangs(clock.now()));
  }
  clock.advance(3s);
  EXPECT_TRUE(is_stalled_in(Kind::write)) << "the log thread itself waits for the disk";
  EXPECT_TRUE(pace.disk_hangs(clock.now()));
}

}  // namespace
}  // namespace cc::consensus
