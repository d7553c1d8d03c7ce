// Tests checking a command without applying it.
#include "base/crypto/crypto.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class CheckCommand : public StateTest {
 protected:
  CheckCommand() { run_ok(commands.publish(kTestConfigAddress, "a: 1\n")); }

  // Expects that dry_run_command() returns the same result as applying the command, and changes nothing.
  void expect_same(const log::Command& command) {
    const std::string before = checksum();
    const auto checked = queries.dry_run_command(command.SerializeAsString());
    EXPECT_EQ(checksum(), before);
    const log::Outcome outcome = run(command);
    EXPECT_EQ(checked.has_value(), outcome.code() == 0) << error_message(outcome);
    if (checked) return;
    EXPECT_THAT(outcome, IsRejected(checked.error().code));
    EXPECT_EQ(checked.error().message, error_message(outcome));
    EXPECT_EQ(checked.error().details_json, outcome.details());
  }
  log::Command publish_expecting(Revision revision) {
    log::Command command = commands.publish(kTestConfigAddress, "a: 2\n");
    command.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(revision);
    return command;
  }
  void require_approvals(std::uint32_t count) {
    log::Command command = commands.make_command();
    command.mutable_put_environment()->set_name("prod");
    command.mutable_put_environment()->set_approvals(count);
    run_ok(command);
  }
};

TEST_F(CheckCommand, AcceptsWhatApplyingAccepts) {
  expect_same(commands.publish(kTestConfigAddress, "a: 2\n"));
  expect_same(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  expect_same(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  expect_same(commands.start_gray_release(kTestConfigAddress, "a: 3\n", 2000));
  expect_same(commands.roll_back(kTestConfigAddress, 1));
  expect_same(commands.delete_config(kOtherTestConfigAddress));
}

TEST_F(CheckCommand, RejectsWhatApplyingRejects) {
  expect_same(publish_expecting(1'000'000));
  expect_same(commands.delete_config(kOtherTestConfigAddress));
  expect_same(commands.roll_back(kTestConfigAddress, 7));
  expect_same(commands.publish("nowhere/shop/default/a.yaml", "a: 1\n"));
}

TEST_F(CheckCommand, KnowsTheRulesOfTheEnvironment) {
  require_approvals(1);
  expect_same(commands.publish(kTestConfigAddress, "a: 2\n"));
  expect_same(commands.delete_config(kTestConfigAddress));
  expect_same(commands.start_gray_release(kTestConfigAddress, "a: 3\n", 2000));
  expect_same(commands.publish("dev/shop/default/a.yaml", "a: 1\n"));
  log::Command emergency = commands.publish(kTestConfigAddress, "a: 2\n");
  emergency.set_emergency_reason("the shop is down");
  expect_same(emergency);
}

TEST_F(CheckCommand, KnowsIdempotencyKeysOfEarlierRequests) {
  const auto with_key = [](log::Command command, const std::string& key) {
    command.set_idempotency_key(key);
    command.set_fingerprint(hash64(command.publish_configs().SerializeAsString()));
    return command;
  };
  run_ok(with_key(commands.publish(kTestConfigAddress, "a: 2\n"), "first"));
  EXPECT_THAT(run(with_key(commands.delete_config(kOtherTestConfigAddress), "second")), IsRejected(Code::not_found));
  run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  expect_same(with_key(commands.publish(kTestConfigAddress, "a: 2\n"), "first"));
  expect_same(with_key(commands.publish(kTestConfigAddress, "a: 3\n"), "first"));
  expect_same(with_key(commands.delete_config(kOtherTestConfigAddress), "second"));
  expect_same(with_key(commands.publish(kTestConfigAddress, "a: 3\n"), "third"));
  log::Command other_user_command = with_key(commands.publish(kTestConfigAddress, "a: 4\n"), "first");
  other_user_command.set_actor("li");
  expect_same(other_user_command);
}

TEST_F(CheckCommand, SeesTheLastCommit) {
  run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  EXPECT_TRUE(queries.dry_run_command(commands.delete_config(kOtherTestConfigAddress).SerializeAsString()));
  run_ok(commands.delete_config(kOtherTestConfigAddress));
  EXPECT_FALSE(queries.dry_run_command(commands.delete_config(kOtherTestConfigAddress).SerializeAsString()));
}

}  // namespace
}  // namespace cc::state
