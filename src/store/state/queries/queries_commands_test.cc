// Tests checking a command without applying it.
#include "base/crypto/crypto.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class CheckCommand : public StateTest {
 protected:
  CheckCommand() { done(commands.publish(kKey, "a: 1\n")); }

  // Expects that check_command() returns the same result as applying the command, and changes nothing.
  void expect_same(const log::Command& command) {
    const std::string before = checksum();
    const auto checked = queries.check_command(command.SerializeAsString());
    EXPECT_EQ(checksum(), before);
    const log::Outcome outcome = run(command);
    EXPECT_EQ(checked.has_value(), outcome.code() == 0) << message_of(outcome);
    if (checked) return;
    EXPECT_THAT(outcome, IsRefused(checked.error().code));
    EXPECT_EQ(checked.error().message, message_of(outcome));
    EXPECT_EQ(checked.error().details, outcome.details());
  }
  log::Command publish_expecting(Revision revision) {
    log::Command command = commands.publish(kKey, "a: 2\n");
    command.mutable_publish_configs()->mutable_configs(0)->mutable_expected()->set_revision(revision);
    return command;
  }
  log::Command start_gray_release(std::uint32_t share) {
    log::Command command = commands.make();
    log::PutGrayRelease& what = *command.mutable_put_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name("canary");
    what.set_share(share);
    log::PublishConfigs::One& one = *what.mutable_content();
    one.set_format("yaml");
    one.set_content("a: 3\n");
    one.set_md5(md5_hex("a: 3\n"));
    one.set_sha256(sha256_hex("a: 3\n"));
    return command;
  }
  void require_approvals(std::uint32_t count) {
    log::Command command = commands.make();
    command.mutable_put_environment()->set_name("prod");
    command.mutable_put_environment()->set_approvals(count);
    done(command);
  }
};

TEST_F(CheckCommand, AcceptsWhatApplyingAccepts) {
  expect_same(commands.publish(kKey, "a: 2\n"));
  expect_same(commands.publish(kOther, "b: 1\n"));
  expect_same(commands.publish(kOther, "b: 1\n"));
  expect_same(start_gray_release(2000));
  expect_same(commands.roll_back(kKey, 1));
  expect_same(commands.remove(kOther));
}

TEST_F(CheckCommand, RejectsWhatApplyingRejects) {
  expect_same(publish_expecting(1'000'000));
  expect_same(commands.remove(kOther));
  expect_same(commands.roll_back(kKey, 7));
  expect_same(commands.publish("nowhere/shop/default/a.yaml", "a: 1\n"));
}

TEST_F(CheckCommand, KnowsTheRulesOfTheEnvironment) {
  require_approvals(1);
  expect_same(commands.publish(kKey, "a: 2\n"));
  expect_same(commands.remove(kKey));
  expect_same(start_gray_release(2000));
  expect_same(commands.publish("dev/shop/default/a.yaml", "a: 1\n"));
  log::Command emergency = commands.publish(kKey, "a: 2\n");
  emergency.set_emergency("the shop is down");
  expect_same(emergency);
}

TEST_F(CheckCommand, KnowsIdempotencyKeysOfEarlierRequests) {
  const auto with_key = [](log::Command command, const std::string& key) {
    command.set_idempotency_key(key);
    command.set_fingerprint(hash64(command.publish_configs().SerializeAsString()));
    return command;
  };
  done(with_key(commands.publish(kKey, "a: 2\n"), "first"));
  EXPECT_THAT(run(with_key(commands.remove(kOther), "second")), IsRefused(Code::not_found));
  done(commands.publish(kOther, "b: 1\n"));
  expect_same(with_key(commands.publish(kKey, "a: 2\n"), "first"));
  expect_same(with_key(commands.publish(kKey, "a: 3\n"), "first"));
  expect_same(with_key(commands.remove(kOther), "second"));
  expect_same(with_key(commands.publish(kKey, "a: 3\n"), "third"));
  log::Command of_another_user = with_key(commands.publish(kKey, "a: 4\n"), "first");
  of_another_user.set_actor("li");
  expect_same(of_another_user);
}

TEST_F(CheckCommand, SeesTheLastCommit) {
  done(commands.publish(kOther, "b: 1\n"));
  EXPECT_TRUE(queries.check_command(commands.remove(kOther).SerializeAsString()));
  done(commands.remove(kOther));
  EXPECT_FALSE(queries.check_command(commands.remove(kOther).SerializeAsString()));
}

}  // namespace
}  // namespace cc::state
