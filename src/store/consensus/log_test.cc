#include "store/consensus/log.h"

#include <future>
#include <latch>

#include "base/mutex.h"
#include "store/consensus/log_fixture.h"

namespace cc::consensus {
namespace {

class LogTest : public LogFixture {};

TEST_F(LogTest, ReturnsTheResultOfApplying) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_EQ(propose_async(*log, "hello").get().value(), "did hello");
  ASSERT_TRUE(log->flush());
  EXPECT_EQ(applied_commands(state_machine), std::vector<std::string>{"hello"});
}

TEST_F(LogTest, SingleNodeLeadsWhenOpenReturns) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  const Status status = log->status();
  EXPECT_EQ(status.role, Role::leader);
  EXPECT_EQ(status.leader_id, 1);
  EXPECT_EQ(status.election_count, 1u);
  EXPECT_EQ(status.error, "");
  ASSERT_EQ(status.members.size(), 1u);
  EXPECT_EQ(status.members[0].type, MemberType::voter);
}

TEST_F(LogTest, AppliesAndAnswersInTheOrderOfProposals) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  Mutex mutex;  // guards `completed`
  std::vector<int> completed;
  std::latch all(1000);
  for (int i = 0; i < 1000; ++i) {
    log->propose(std::to_string(i), kRequestTimeout, [&, i](Result<std::string> result) {
      EXPECT_TRUE(result);
      const MutexLock lock(mutex);
      completed.push_back(i);
      all.count_down();
    });
  }
  all.wait();
  ASSERT_TRUE(log->flush());
  const auto applied = applied_commands(state_machine);
  ASSERT_EQ(applied.size(), 1000u);
  for (int i = 0; i < 1000; ++i) {
    EXPECT_EQ(applied[static_cast<std::size_t>(i)], std::to_string(i));
    EXPECT_EQ(completed[static_cast<std::size_t>(i)], i);
  }
}

TEST_F(LogTest, CombinesProposalsIntoOneCommit) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  std::promise<void> go;
  bool first = true;
  state_machine.on_deliver = [&, wait = go.get_future().share()] {
    if (std::exchange(first, false)) wait.wait();
    return Result<>{};
  };
  std::vector<std::future<Result<std::string>>> responses;
  for (int i = 0; i < 500; ++i)
    responses.push_back(propose_async(*log, std::to_string(i)));
  go.set_value();
  for (auto& response : responses)
    EXPECT_TRUE(response.get());
  EXPECT_LT(state_machine.batch_sizes().size(), 100u);
}

TEST_F(LogTest, CombinesBatchesIntoOneTransactionUnderLoad) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  constexpr int kInFlight = 64;  // each proposes its successor, so that there is always a next batch
  std::atomic<int> begun = kInFlight;
  std::latch all(kInFlight);
  std::function<void()> propose = [&] {
    log->propose("x", kRequestTimeout, [&](Result<std::string> result) {
      EXPECT_TRUE(result);
      ++begun <= 5000 ? propose() : all.count_down();
    });
  };
  for (int i = 0; i < kInFlight; ++i)
    propose();
  all.wait();
  log.reset();
  EXPECT_LT(state_machine.transaction_sizes().size(), state_machine.batch_sizes().size());
}

TEST_F(LogTest, CombinesBatchesIntoOneTransactionOnASlowMachine) {
  FakeStateMachine state_machine;
  state_machine.on_apply = [](auto) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));  // as if it waited for a processor
    return Result<>{};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(propose_async(*log, "x").get());
  log.reset();
  EXPECT_LT(state_machine.transaction_sizes().size(), state_machine.batch_sizes().size());
}

TEST_F(LogTest, HasAnsweredCommandsInTheFileAfterTheTransaction) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  for (int i = 0; i < 200; ++i) {
    auto further = propose_async(*log, "further " + std::to_string(i));  // keeps the log busy
    ASSERT_TRUE(propose_async(*log, std::to_string(i)).get());
    ASSERT_TRUE(log->flush());
    EXPECT_EQ(std::ranges::count(applied_commands(state_machine), std::to_string(i)), 1);
    ASSERT_TRUE(further.get());
  }
}

TEST_F(LogTest, ReportsCommittedChangesOnTheLogThread) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  ASSERT_TRUE(propose_async(*log, "x").get());
  std::promise<std::size_t> seen;
  log->flush([&](const Result<>& flushed) {
    EXPECT_TRUE(flushed);
    seen.set_value(state_machine.committed_commands().size());
  });
  EXPECT_EQ(seen.get_future().get(), 1u);
}

TEST_F(LogTest, BarrierWaitsForRunningDeliveriesWithoutOneOfItsOwn) {
  FakeStateMachine state_machine;
  std::promise<std::move_only_function<void()>> delivery;
  state_machine.on_delivered = [&](auto callback) { delivery.set_value(std::move(callback)); };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  auto response = propose_async(*log, "x");
  auto end_delivery = delivery.get_future().get();
  std::promise<Result<>> reached, seen_by_the_log_thread;
  auto barrier = reached.get_future();
  log->read_barrier(kRequestTimeout, [&](Result<> result) { reached.set_value(std::move(result)); });
  log->flush([&](Result<> result) { seen_by_the_log_thread.set_value(std::move(result)); });
  ASSERT_TRUE(seen_by_the_log_thread.get_future().get());
  EXPECT_EQ(barrier.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
  end_delivery();
  EXPECT_TRUE(barrier.get());
  EXPECT_TRUE(response.get());
  EXPECT_EQ(state_machine.batch_sizes(), std::vector<std::size_t>{1});
}

TEST_F(LogTest, AnswersEveryProposalOnceAtShutdown) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  std::atomic<int> done = 0;
  std::atomic<int> rejected = 0;
  for (int i = 0; i < 5000; ++i) {
    log->propose(std::to_string(i), kRequestTimeout, [&](Result<std::string> result) {
      ++(result ? done : rejected);
      if (!result) EXPECT_EQ(result.error().code, Code::unavailable);
    });
  }
  log.reset();
  EXPECT_EQ(done + rejected, 5000);
  EXPECT_EQ(static_cast<int>(state_machine.committed_commands().size()), done);
}

TEST_F(LogTest, AcceptsACommandLargerThanASegment) {
  const std::string large = std::string(64u << 20, 'x') + "end";
  {
    FakeStateMachine state_machine;
    auto log = open_log(options(), state_machine);
    ASSERT_TRUE(log);
    auto before = propose_async(*log, "before");
    auto response = propose_async(*log, large);
    auto after = propose_async(*log, "after");
    EXPECT_TRUE(before.get());
    const auto result = response.get();
    ASSERT_TRUE(result) << result.error().message;
    EXPECT_TRUE(after.get());
  }
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  ASSERT_EQ(state_machine.committed_commands().size(), 3u);
  EXPECT_TRUE(applied_commands(state_machine)[1] == large);
}

TEST_F(LogTest, RejectsLargeCommandsWithTheLimit) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  const auto result = propose_async(*log, std::string((128u << 20) + 1, 'x')).get();
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Code::exhausted);
  EXPECT_THAT(result.error().message, testing::HasSubstr("128"));
  EXPECT_TRUE(propose_async(*log, "small").get());
}

TEST_F(LogTest, LimitsPendingProposals) {
  FakeStateMachine state_machine;
  Options limited = options();
  limited.max_pending_bytes = 1000;
  auto log = open_log(limited, state_machine);
  ASSERT_TRUE(log);
  std::promise<void> go;
  state_machine.on_deliver = [wait = go.get_future().share()] {
    wait.wait();
    return Result<>{};
  };
  auto first = propose_async(*log, std::string(600, 'a'));
  const auto second = propose_async(*log, std::string(600, 'b')).get();
  go.set_value();
  EXPECT_TRUE(first.get());
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Code::exhausted);
  EXPECT_TRUE(propose_async(*log, std::string(600, 'c')).get());
  EXPECT_EQ(log->status().failed_proposal_count, 1u);
}

TEST_F(LogTest, ReportsDurationAndSizeOfCommits) {
  FakeStateMachine state_machine;
  std::size_t committed = 0;
  std::size_t applied = 0;
  std::chrono::nanoseconds written{0};
  LogCallbacks observer;
  observer.on_committed = [&](auto) { ++committed; };
  observer.on_entries_written = [&](auto elapsed) { written += elapsed; };
  observer.on_applied = [&](auto, std::size_t commands) { applied += commands; };
  {
    auto log = Log::open(options(), state_machine, observer);
    ASSERT_TRUE(log);
    propose_many(**log, 0, 100);
  }
  EXPECT_EQ(committed, 100u);
  EXPECT_EQ(applied, 100u);
  EXPECT_GT(written.count(), 0);
}

TEST_F(LogTest, UpdatesItsStatus) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 50);
  // The first entry has the members, the second one is that of the new leader.
  ASSERT_TRUE(eventually([&] { return log->status().applied_index == 52; }));
  const Status status = log->status();
  EXPECT_EQ(status.first_index, 2u);
  EXPECT_EQ(status.last_index, 52u);
  EXPECT_EQ(status.commit_index, 52u);
  EXPECT_EQ(status.proposal_count, 50u);
  EXPECT_EQ(status.pending_proposal_count, 0u);
  EXPECT_TRUE(eventually([&] { return log->status().log_bytes > 0; }));
}

TEST_F(LogTest, RejectsAHeartbeatLongerThanTheElectionTimeout) {
  FakeStateMachine state_machine;
  Options invalid = options();
  invalid.heartbeat_interval = invalid.election_timeout;
  EXPECT_EQ(expect_open_error(invalid, state_machine).code, Code::invalid_argument);
}

}  // namespace
}  // namespace cc::consensus
