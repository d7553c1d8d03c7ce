// Messages to the I/O threads about users and tokens.
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/identity/token.h"
#include "server/node/state_machine_fixture.h"
#include "server/service/access/load_user_directory.h"

namespace cc::node {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

class IdentityMessages : public StateMachineFixture {
 protected:
  IdentityMessages() {
    deliver({commands_.initialize()});
    EXPECT_TRUE(machine_.start_serving([this](MessagePtr message, std::move_only_function<void()> then) {
      last_ = std::move(message);
      if (then) then();
    }));
  }

  log::Command put_user(const std::string& name) { return commands_.put_user(name); }
  log::Command put_application(const std::string& name, const std::string& team) {
    log::Command command = commands_.make();
    command.mutable_put_application()->set_name(name);
    command.mutable_put_application()->set_team(team);
    return command;
  }
  log::Command revoke_token(const std::string& id) {
    log::Command command = commands_.make();
    command.mutable_revoke_token()->set_token_id(id);
    command.mutable_revoke_token()->set_user("admin");
    command.mutable_revoke_token()->set_expires_ms(state::kStart + 3'600'000);
    return command;
  }
  // Applies them as one batch, and returns the messages to the I/O threads.
  MessagePtr deliver(const std::vector<log::Command>& commands) {
    for (const log::Command& command : commands)
      apply(command);
    StateMachineFixture::deliver();
    return last_;
  }

 private:
  MessagePtr last_;
};

TEST_F(IdentityMessages, SendOneDirectoryForSeveralChanges) {
  const MessagePtr message = deliver({put_user("li"), put_user("wu")});
  ASSERT_TRUE(message->directory);
  EXPECT_THAT(message->directory->users(), SizeIs(3));
}

TEST_F(IdentityMessages, SendNothingWithoutChangesOfUsers) {
  EXPECT_FALSE(deliver({state::Commands().publish("dev/shop/default/a", "x", "text")})->directory);
}

TEST_F(IdentityMessages, ShareAllThatAChangeOfAUserHasNotTouched) {
  const auto before = deliver({put_user("li"), put_user("wu")})->directory;
  const auto after = deliver({commands_.grant("li", "viewer")})->directory;
  EXPECT_EQ(after->find_user("wu"), before->find_user("wu"));
  EXPECT_THAT(after->find_user("li")->grants, SizeIs(1));
  EXPECT_TRUE(after->keeps(before->caller_of(*before->find_user("wu")), *before));
  EXPECT_FALSE(after->keeps(before->caller_of(*before->find_user("li")), *before));
}

// What decides about access.
std::string access_summary(const identity::UserDirectory& directory) {
  std::string text;
  for (const User& user : directory.users()) {
    text += fmt::format("{} {} {} {}\n", user.name, user.disabled, user.token_epoch,
                        directory.caller_of(user).grants.size());
  }
  for (const AccessKey& key : directory.keys()) {
    const identity::Credential shown{.token = {}, .key_hash = key.secret_hash};
    text += fmt::format("{} {} {}\n", key.id, key.paused, directory.find_caller(shown, "10.0.0.1", Wall{}).has_value());
  }
  for (const std::string application : {"app0", "app1", "app2"}) {
    text += fmt::format("{} {}:", directory.application_named(application),
                        directory.application_teams()->contains(application));
    for (const AccessKey* key : directory.valid_keys("prod", application, Wall{}))
      text += ' ' + key->id;
  }
  return text;
}

TEST_F(IdentityMessages, HaveTheDirectoryThatAFullLoadGives) {
  std::mt19937 random(1);
  const auto random_command = [&] {
    const std::string user = fmt::format("user{}", random() % 3), application = fmt::format("app{}", random() % 3),
                      key = fmt::format("ck_{}", random() % 60);
    log::Command command = commands_.make();
    switch (random() % 12) {
      case 0:
      case 1:
        return commands_.put_user(user, fmt::format("$argon2id${}", random() % 2));
      case 2:
      case 3:
      case 4:
        command = commands_.grant(user, "admin", "", random() % 2 == 0);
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
        log::CreateAccessKey& what = *command.mutable_create_access_key();
        command.set_actor(user);
        what.set_id(key);
        what.set_secret_hash("hash of " + key);
        what.add_applications(application);
        if (random() % 2 == 0) what.set_role("publisher");
        return command;
    }
  };
  auto directory = deliver({commands_.put_team("sales")})->directory;
  for (int round = 0; round < 400; ++round) {
    if (const MessagePtr message = deliver({random_command()}); message->directory) directory = message->directory;
    ASSERT_EQ(access_summary(*directory),
              access_summary(*service::make_user_directory(state_->identity().value(), {})));
  }
  EXPECT_GT(directory->keys().size(), 10u);
}

TEST_F(IdentityMessages, ReuseUnchangedTeams) {
  deliver({commands_.put_team("sales"), commands_.put_team("finance")});
  const auto first = deliver({put_application("shop", "sales")})->directory->application_teams();
  EXPECT_EQ(first->at("shop"), "sales");
  EXPECT_EQ(deliver({put_user("li")})->directory->application_teams(), first);
  EXPECT_NE(deliver({put_application("shop", "finance")})->directory->application_teams(), first);
}

TEST_F(IdentityMessages, SendOnlyTheTokenIdAtLogout) {
  const MessagePtr message = deliver({revoke_token("t1"), revoke_token("t2")});
  EXPECT_FALSE(message->directory);
  EXPECT_THAT(message->revoked_tokens, SizeIs(2));
  EXPECT_TRUE(message->revoked_tokens.contains("t1"));
}

TEST_F(IdentityMessages, IncludeALogoutInTheDirectoryOfAnotherChange) {
  const MessagePtr message = deliver({revoke_token("t1"), put_user("li")});
  ASSERT_TRUE(message->directory);
  EXPECT_THAT(message->revoked_tokens, IsEmpty());
  const std::string token = identity::issue_token({.user = "admin",
                                                   .token_id = "t1",
                                                   .epoch = message->directory->find_user("admin")->token_epoch,
                                                   .issued = Wall{},
                                                   .expires = Wall{} + std::chrono::hours(1)},
                                                  "a secret that is long enough for tests");
  EXPECT_FALSE(message->directory->authenticate("Bearer " + token, "", Wall{}));
}

}  // namespace
}  // namespace cc::node
