// Messages to the I/O threads about users and tokens.
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/identity/token.h"
#include "server/node/state_machine_fixture.h"
#include "server/service/access/user_directory_builder.h"

namespace cc::node {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

class IdentityUpdateTest : public StateMachineFixture {
 protected:
  IdentityUpdateTest() {
    deliver({commands_.initialize_cluster()});
    EXPECT_TRUE(state_machine_.start_serving([this](StateUpdatePtr message, std::move_only_function<void()> on_done) {
      last_ = std::move(message);
      if (on_done) on_done();
    }));
  }

  log::Command put_user(const std::string& name) { return commands_.put_user(name); }
  log::Command put_application(const std::string& name, const std::string& team) {
    log::Command command = commands_.make_command();
    command.mutable_put_application()->set_name(name);
    command.mutable_put_application()->set_team(team);
    return command;
  }
  log::Command revoke_token(const std::string& id) {
    log::Command command = commands_.make_command();
    command.mutable_revoke_token()->set_token_id(id);
    command.mutable_revoke_token()->set_user("admin");
    command.mutable_revoke_token()->set_expires_ms(state::kTestClockStartMs + 3'600'000);
    return command;
  }
  // Applies them as one batch, and returns the messages to the I/O threads.
  StateUpdatePtr deliver(const std::vector<log::Command>& commands) {
    for (const log::Command& command : commands)
      apply(command);
    StateMachineFixture::deliver();
    return last_;
  }

 private:
  StateUpdatePtr last_;
};

TEST_F(IdentityUpdateTest, SendOneDirectoryForSeveralChanges) {
  const StateUpdatePtr message = deliver({put_user("li"), put_user("wu")});
  ASSERT_TRUE(message->user_directory);
  EXPECT_THAT(message->user_directory->users(), SizeIs(3));
}

TEST_F(IdentityUpdateTest, SendNothingWithoutChangesOfUsers) {
  EXPECT_FALSE(deliver({state::TestCommandFactory().publish("dev/shop/default/a", "x", "text")})->user_directory);
}

TEST_F(IdentityUpdateTest, ShareAllThatAChangeOfAUserHasNotTouched) {
  const auto before = deliver({put_user("li"), put_user("wu")})->user_directory;
  const auto after = deliver({commands_.change_grant("li", "viewer")})->user_directory;
  EXPECT_EQ(after->find_user("wu"), before->find_user("wu"));
  EXPECT_THAT(after->find_user("li")->grants, SizeIs(1));
  EXPECT_TRUE(after->is_caller_unchanged(before->make_caller(*before->find_user("wu")), *before));
  EXPECT_FALSE(after->is_caller_unchanged(before->make_caller(*before->find_user("li")), *before));
}

// What decides about access.
std::string access_summary(const identity::UserDirectory& directory) {
  std::string text;
  for (const User& user : directory.users()) {
    text += fmt::format("{} {} {} {}\n", user.name, user.disabled, user.token_epoch,
                        directory.make_caller(user).grants.size());
  }
  for (const AccessKey& key : directory.access_keys()) {
    const identity::VerifiedCredential credential{.token_claims = {}, .access_key_hash = key.secret_hash};
    text += fmt::format("{} {} {}\n", key.id, key.paused,
                        directory.resolve_caller(credential, "10.0.0.1", Timestamp{}).has_value());
  }
  for (const std::string application : {"app0", "app1", "app2"}) {
    text += fmt::format("{} {}:", directory.canonical_application_name(application),
                        directory.application_teams()->contains(application));
    for (const AccessKey* key : directory.find_signing_keys("prod", application, Timestamp{}))
      text += ' ' + key->id;
  }
  return text;
}

TEST_F(IdentityUpdateTest, HaveTheDirectoryThatAFullLoadGives) {
  std::mt19937 random(1);
  const auto random_command = [&] {
    const std::string user = fmt::format("user{}", random() % 3), application = fmt::format("app{}", random() % 3),
                      key = fmt::format("ck_{}", random() % 60);
    log::Command command = commands_.make_command();
    switch (random() % 12) {
      case 0:
      case 1:
        return commands_.put_user(user, fmt::format("$argon2id${}", random() % 2));
      case 2:
      case 3:
      case 4:
        command = commands_.change_grant(user, "admin", "", random() % 2 == 0);
        command.mutable_change_grant()->mutable_scope()->set_application(application);
        return command;
      case 5:
        command.mutable_delete_user()->set_name(user);
        return command;
      case 6:
        command.mutable_revoke_access_key()->set_id(key);
        return command;
      case 7:
        return put_application(application, random() % 2 == 0 ? "sales" : "");
      case 8:
        command.mutable_delete_application()->set_name(application);
        return command;
      default:
        log::CreateAccessKey& operation = *command.mutable_create_access_key();
        command.set_actor(user);
        operation.set_id(key);
        operation.set_secret_hash("hash of " + key);
        operation.add_applications(application);
        if (random() % 2 == 0) operation.set_role("publisher");
        return command;
    }
  };
  auto directory = deliver({commands_.put_team("sales")})->user_directory;
  for (int round = 0; round < 400; ++round) {
    if (const StateUpdatePtr message = deliver({random_command()}); message->user_directory)
      directory = message->user_directory;
    ASSERT_EQ(access_summary(*directory),
              access_summary(*service::make_user_directory(state_->read_identity_data().value(), {})));
  }
  EXPECT_GT(directory->access_keys().size(), 10u);
}

TEST_F(IdentityUpdateTest, ReuseUnchangedTeams) {
  deliver({commands_.put_team("sales"), commands_.put_team("finance")});
  const auto first = deliver({put_application("shop", "sales")})->user_directory->application_teams();
  EXPECT_EQ(first->at("shop"), "sales");
  EXPECT_EQ(deliver({put_user("li")})->user_directory->application_teams(), first);
  EXPECT_NE(deliver({put_application("shop", "finance")})->user_directory->application_teams(), first);
}

TEST_F(IdentityUpdateTest, SendOnlyTheTokenIdAtLogout) {
  const StateUpdatePtr message = deliver({revoke_token("t1"), revoke_token("t2")});
  EXPECT_FALSE(message->user_directory);
  EXPECT_THAT(message->revoked_tokens, SizeIs(2));
  EXPECT_TRUE(message->revoked_tokens.contains("t1"));
}

TEST_F(IdentityUpdateTest, IncludeALogoutInTheDirectoryOfAnotherChange) {
  const StateUpdatePtr message = deliver({revoke_token("t1"), put_user("li")});
  ASSERT_TRUE(message->user_directory);
  EXPECT_THAT(message->revoked_tokens, IsEmpty());
  const std::string token =
      identity::issue_token({.user = "admin",
                             .token_id = "t1",
                             .token_epoch = message->user_directory->find_user("admin")->token_epoch,
                             .issued_at = Timestamp{},
                             .expires_at = Timestamp{} + std::chrono::hours(1)},
                            "a secret that is long enough for tests");
  EXPECT_FALSE(message->user_directory->authenticate("Bearer " + token, "", Timestamp{}));
}

}  // namespace
}  // namespace cc::node
