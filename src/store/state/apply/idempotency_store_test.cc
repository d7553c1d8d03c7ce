#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

class IdempotencyTest : public StateTest {
 protected:
  explicit IdempotencyTest(StateOptions options = {}) : StateTest(options) {}
};

TEST_F(IdempotencyTest, ReturnTheFirstResultAndChangeNothing) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  const auto first = run_ok(command);
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  const auto was = revision();

  command.set_time_ms(command.time_ms() + 60'000);  // time of the repeated request
  const auto again = apply(command);
  EXPECT_TRUE(again.is_duplicate());
  EXPECT_EQ(again.revision(), first.revision());
  EXPECT_EQ(again.published(0).release_number(), 1);
  EXPECT_TRUE(again.created());
  EXPECT_THAT(commit().events, IsEmpty());
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
  EXPECT_EQ(revision(), was);
  EXPECT_THAT(audit_records({.action = "config.publish"}), SizeIs(2));
}

TEST_F(IdempotencyTest, AreRecognisedWithinABatchAndAfterARestart) {
  const auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  EXPECT_FALSE(apply(command).is_duplicate());
  EXPECT_TRUE(apply(command).is_duplicate());
  commit();
  reopen();
  EXPECT_TRUE(run(command).is_duplicate());
}

TEST_F(IdempotencyTest, RemainRejectedAfterTheReasonIsGone) {
  const auto command = commands.delete_config(kTestConfigAddress);
  EXPECT_THAT(run(command), IsRejected(Code::not_found));
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const auto again = run(command);
  EXPECT_THAT(again, IsRejected(Code::not_found));
  EXPECT_TRUE(again.is_duplicate());
  EXPECT_FALSE(find_release(kTestConfigAddress)->deleted);
}

TEST_F(IdempotencyTest, AreRecognisedDespiteDifferentHashesAndIds) {
  auto command = commands.make_command();
  command.mutable_create_access_key()->set_id("ck_1");
  command.mutable_create_access_key()->add_applications("shop");
  run_ok(command);
  command.mutable_create_access_key()->set_id("ck_2");
  EXPECT_TRUE(run(command).is_duplicate());
  EXPECT_THAT(state->read_identity_data().value().access_keys, SizeIs(1));
}

TEST_F(IdempotencyTest, BelongToOneActor) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  run_ok(command);
  command.set_actor("li");
  EXPECT_FALSE(run_ok(command).is_duplicate());
  EXPECT_EQ(find_release(kTestConfigAddress)->number, 2);
}

log::Command with_fingerprint(log::Command command, std::uint64_t fingerprint) {
  command.set_idempotency_key("used");
  command.set_fingerprint(fingerprint);
  return command;
}

TEST_F(IdempotencyTest, RejectTheKeyOfAnotherRequest) {
  const auto first = with_fingerprint(commands.publish(kTestConfigAddress, "a: 1\n"), 1);
  run_ok(first);
  EXPECT_THAT(run(with_fingerprint(commands.publish(kTestConfigAddress, "a: 2\n"), 2)),
              IsRejected(Code::invalid_argument));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_TRUE(run(first).is_duplicate());
}

TEST_F(IdempotencyTest, NeverGiveACommandTheOutcomeOfAnotherType) {
  run_ok(with_fingerprint(commands.publish(kTestConfigAddress, "a: 1\n"), 1));
  EXPECT_THAT(run(with_fingerprint(commands.delete_config(kTestConfigAddress), 1)), IsRejected(Code::invalid_argument));
}

TEST_F(IdempotencyTest, NeedAKey) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  command.clear_request_id();
  run_ok(command);
  EXPECT_FALSE(run_ok(command).is_duplicate());
  EXPECT_EQ(find_release(kTestConfigAddress)->number, 2);
}

TEST_F(IdempotencyTest, AreRecognisedDespiteAClockJump) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  run_ok(command);
  const auto time = command.time_ms();
  for (const int hours : {1, -1, 72, -72, 24 * 366}) {
    auto other = commands.publish("prod/shop/default/other.yaml", std::to_string(hours));
    other.set_time_ms(time + hours * 3'600'000LL);
    run_ok(other);
    command.set_time_ms(other.time_ms());
    EXPECT_TRUE(run(command).is_duplicate()) << hours;
  }
  EXPECT_EQ(find_release(kTestConfigAddress)->number, 1);
}

class ShortIdempotencyTest : public IdempotencyTest {
 protected:
  ShortIdempotencyTest() : IdempotencyTest({.idempotency_ttl = std::chrono::milliseconds(1500)}) {}
};

TEST_F(ShortIdempotencyTest, ExpireWithClockGapsCountedAsOneSecond) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  run_ok(command);
  const auto again = [&](std::int64_t after_ms) {
    auto later = command;
    later.set_time_ms(command.time_ms() + after_ms);
    return run(later).is_duplicate();
  };
  auto other = commands.publish("prod/shop/default/other.yaml", "a: 1\n");
  other.set_time_ms(command.time_ms() + 3'600'000);
  run_ok(other);
  EXPECT_TRUE(again(3'600'000 + 500)) << "exactly that old is not older";
  reopen();
  EXPECT_TRUE(again(3'600'000 + 500));
  EXPECT_FALSE(again(3'600'000 + 501));
  EXPECT_TRUE(again(3'600'000 + 501)) << "now it is the newer one that is known";
}

TEST_F(IdempotencyTest, EndWithTheHistoryButLastAMinute) {
  auto command = commands.publish(kTestConfigAddress, "a: 1\n");
  run_ok(command);
  const auto pass_seconds = [&](int seconds) {
    for (int second = 0; second < seconds; ++second) {
      command.set_time_ms(command.time_ms() + 1000);
      auto other = commands.publish(kOtherTestConfigAddress, "a: 1\n");
      other.set_time_ms(command.time_ms());
      run_ok(other);
    }
    log::Command purge = commands.make_command();
    purge.set_time_ms(command.time_ms());
    purge.mutable_purge_history()->set_outcome_ttl_ms(1000);
    run_ok(purge);
  };
  pass_seconds(60);
  EXPECT_TRUE(run(command).is_duplicate());
  pass_seconds(1);
  EXPECT_FALSE(run(command).is_duplicate());
}

class LimitedIdempotencyTest : public IdempotencyTest {
 protected:
  static constexpr std::int64_t kShort = 600;  // ms; younger outcomes are always kept

  LimitedIdempotencyTest()
      : IdempotencyTest({.max_idempotency_keys = 3, .min_idempotency_ttl = std::chrono::milliseconds(kShort)}) {}

  log::Command publish(std::int64_t after_ms) {
    log::Command command = commands.publish(kTestConfigAddress, "a: 1\n");
    command.set_time_ms(kTestClockStartMs + after_ms);
    return command;
  }
  void publish_at(std::int64_t after_ms) {
    created.push_back(publish(after_ms));
    run_ok(created.back());
  }
  // Whether the command is recognized as repeated at this time.
  bool repeated(log::Command command, std::int64_t after_ms) {
    command.set_time_ms(kTestClockStartMs + after_ms);
    return run(command).is_duplicate();
  }
  std::uint64_t rows() {
    Database reader(file, Database::OpenMode::read);
    RowCursor counted = reader.query("SELECT count(*) FROM answered");
    return counted.next() ? counted.get_uint(0) : 0;
  }

  std::vector<log::Command> created;
};

TEST_F(LimitedIdempotencyTest, DeleteTheOldestBeyondTheLimit) {
  for (int i = 0; i < 5; ++i)
    publish_at(i * kShort);
  const auto later = 5 * kShort + 1;
  reopen();
  for (std::size_t i = 2; i < 5; ++i)
    EXPECT_TRUE(repeated(created[i], later)) << i;
  EXPECT_FALSE(repeated(created[1], later));
}

TEST_F(LimitedIdempotencyTest, KeepEachKeyForAShortTimeWhateverTheNumber) {
  for (int i = 0; i < 200; ++i)  // more than the number of new rows after which old rows are removed
    publish_at(i);
  reopen();
  EXPECT_TRUE(repeated(created[0], kShort)) << "exactly that old is not older";
  EXPECT_TRUE(repeated(created[150], kShort));
  EXPECT_FALSE(repeated(created[0], kShort + 1));
  EXPECT_TRUE(repeated(created[2], kShort + 1));
}

TEST_F(LimitedIdempotencyTest, LimitTheirSize) {
  for (int i = 0; i < 300; ++i)
    publish_at(i * 10);
  EXPECT_LE(rows(), 64u + 61u) << "those of the short time, and what was added since rows were removed";
}

TEST_F(LimitedIdempotencyTest, DeleteTheKeysOfABurstGradually) {
  constexpr int kBurst = 3000;
  for (int i = 0; i < kBurst; ++i)
    apply(publish(0));
  commit();
  EXPECT_EQ(rows(), kBurst + 1u);
  std::uint64_t before = rows();
  for (int i = 0; i < 64 * 4; ++i) {
    publish_at(2 * kShort);
    EXPECT_LE(before, rows() + 1024) << "one command does not do all of it";
    before = rows();
  }
  EXPECT_LE(rows(), 64u * 4 + 3);
}

}  // namespace
}  // namespace cc::state
