#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class Users : public StateTest {
 protected:
  log::Command set_password(const std::string& name, const std::string& hash) {
    auto command = commands.make();
    command.mutable_set_password()->set_name(name);
    command.mutable_set_password()->set_password_hash(hash);
    return command;
  }
  log::Command delete_user(const std::string& name) {
    auto command = commands.make();
    command.mutable_delete_user()->set_name(name);
    return command;
  }
  log::Command disable(const std::string& name, bool disabled = true) {
    auto command = commands.put_user(name, "");
    command.mutable_put_user()->set_disabled(disabled);
    return command;
  }
  User user(const std::string& name) {
    for (User& each : state->identity().value().users) {
      if (each.name == name) return each;
    }
    ADD_FAILURE() << "no user " << name;
    return {};
  }
};

TEST_F(Users, AreCreatedChangedAndDeleted) {
  auto command = commands.put_user("li", "$argon2id$1");
  command.mutable_put_user()->set_display_name("李四");
  EXPECT_TRUE(apply(command).created());
  EXPECT_TRUE(commit().identity);
  User li = user("li");
  EXPECT_EQ(li.display_name, "李四");
  EXPECT_EQ(li.password_hash, "$argon2id$1");
  EXPECT_EQ(li.revision, revision());
  EXPECT_EQ(li.created.time_since_epoch().count(), command.time_ms());

  command = commands.put_user("li", "");  // no password: unchanged
  command.mutable_put_user()->set_display_name("Li Si");
  EXPECT_FALSE(done(command).created());
  EXPECT_EQ(user("li").password_hash, "$argon2id$1");
  EXPECT_EQ(user("li").token_epoch, li.token_epoch);

  done(delete_user("li"));
  EXPECT_THAT(state->identity().value().users, SizeIs(1));
  EXPECT_THAT(run(delete_user("li")), IsRefused(Code::not_found));
}

TEST_F(Users, KeepOmittedFields) {
  auto command = commands.put_user("li");
  command.mutable_put_user()->set_display_name("Li Si");
  done(command);
  done(disable("li"));
  done(commands.put_user("li", "$argon2id$2"));  // the other fields are absent
  EXPECT_TRUE(user("li").disabled);
  EXPECT_EQ(user("li").display_name, "Li Si");
  EXPECT_EQ(audit({.action = "user.update"}).at(0).after,
            R"({"display_name":"Li Si","disabled":true,"password":"changed"})");
}

TEST_F(Users, RequireAPasswordWhenCreated) {
  EXPECT_THAT(run(commands.put_user("li", "")), IsRefused(Code::invalid_argument));
}

TEST_F(Users, AreNotOverwrittenByACreation) {
  auto command = commands.put_user("admin");
  command.mutable_put_user()->set_create_only(true);
  EXPECT_THAT(run(command), IsRefused(Code::already_exists));
}

TEST_F(Users, LoseAllTokensWithANewPassword) {
  done(commands.put_user("li"));
  EXPECT_EQ(user("li").token_epoch, revision());
  done(set_password("li", "$argon2id$2"));
  EXPECT_EQ(user("li").password_hash, "$argon2id$2");
  EXPECT_EQ(user("li").token_epoch, revision());

  done(commands.put_user("li", "$argon2id$3"));
  EXPECT_EQ(user("li").token_epoch, revision());
  EXPECT_THAT(run(set_password("nobody", "x")), IsRefused(Code::not_found));
}

TEST_F(Users, RejectAPasswordChangeBasedOnAnOldPassword) {
  done(commands.put_user("li"));
  const Revision seen = user("li").token_epoch;
  auto first = set_password("li", "$argon2id$2"), second = set_password("li", "$argon2id$3");
  for (auto* command : {&first, &second})
    command->mutable_set_password()->set_epoch(seen);
  done(first);
  EXPECT_THAT(run(second), IsRefused(Code::conflict));
  EXPECT_EQ(user("li").password_hash, "$argon2id$2");
  done(set_password("li", "$argon2id$4"));  // without an epoch, the password is always replaced
}

TEST_F(Users, LoseAllTokensWhenDisabledAndDoNotGetThemBack) {
  done(commands.put_user("li"));
  done(disable("li"));
  const Revision disabled = revision();
  EXPECT_EQ(user("li").token_epoch, disabled);
  done(disable("li", false));
  EXPECT_FALSE(user("li").disabled);
  EXPECT_EQ(user("li").token_epoch, disabled);
}

TEST_F(Users, DoNotInheritTokensOrGrantsOfADeletedUserWithTheSameName) {
  done(commands.put_user("li"));
  done(commands.grant("li", "publisher", "prod"));
  const Revision before = user("li").token_epoch;
  done(delete_user("li"));
  auto command = commands.put_user("li");
  command.set_time_ms(kStart);  // the clock was set back
  done(command);
  EXPECT_THAT(user("li").grants, IsEmpty());
  EXPECT_GT(user("li").token_epoch, before);
}

TEST_F(Users, GetAndLoseRoles) {
  done(commands.put_user("li"));
  EXPECT_TRUE(done(commands.grant("li", "developer", "dev")).created());
  done(commands.grant("li", "viewer"));
  EXPECT_THAT(user("li").grants, ElementsAre(Grant{Role::developer, {.environment = "dev"}}, Grant{Role::viewer, {}}));
  EXPECT_EQ(user("li").revision, revision());

  const auto was = revision();
  EXPECT_FALSE(done(commands.grant("li", "viewer")).created());  // the user already has this role
  EXPECT_EQ(revision(), was);

  done(commands.grant("li", "viewer", "", true));
  EXPECT_THAT(user("li").grants, SizeIs(1));
  EXPECT_THAT(run(commands.grant("li", "viewer", "", true)), IsRefused(Code::not_found));
}

TEST_F(Users, RejectGrantsForUnknownPlaces) {
  EXPECT_THAT(run(commands.grant("nobody", "viewer")), IsRefused(Code::not_found));
  EXPECT_THAT(run(commands.grant("admin", "emperor")), IsRefused(Code::invalid_argument));
  EXPECT_THAT(run(commands.grant("admin", "viewer", "pord")), IsRefused(Code::not_found));
}

TEST_F(Users, KeepTheLastEnabledAdministrator) {
  EXPECT_THAT(run(delete_user("admin")), IsRefused(Code::conflict));
  EXPECT_THAT(run(disable("admin")), IsRefused(Code::conflict));
  EXPECT_THAT(run(commands.grant("admin", "admin", "", true)), IsRefused(Code::conflict));

  done(commands.put_user("li"));
  done(commands.grant("li", "admin", "prod"));  // for one environment only
  EXPECT_THAT(run(delete_user("admin")), IsRefused(Code::conflict));

  done(commands.grant("li", "admin"));
  done(disable("li"));
  EXPECT_THAT(run(delete_user("admin")), IsRefused(Code::conflict));

  done(disable("li", false));
  done(delete_user("admin"));
  EXPECT_THAT(run(delete_user("li")), IsRefused(Code::conflict));
}

TEST_F(Users, AreDisabledByTheDirectoryEvenAsTheLastAdministratorUntilAnAdministratorDecides) {
  auto command = disable("admin");
  command.mutable_put_user()->set_by_directory(true);
  done(command);
  EXPECT_TRUE(user("admin").disabled_by_directory);

  done(disable("admin"));
  EXPECT_TRUE(user("admin").disabled);
  EXPECT_FALSE(user("admin").disabled_by_directory);
}

class UsersOfADirectory : public Users {
 protected:
  void create(const std::string& account) {
    auto command = commands.put_user("li", "");
    command.mutable_put_user()->set_account(account);
    done(command);
  }
  log::Command from_directory(bool disabled) {
    auto command = disable("li", disabled);
    command.mutable_put_user()->set_by_directory(true);
    command.mutable_put_user()->set_expected_account("ldap:1");
    return command;
  }
};

TEST_F(UsersOfADirectory, AreDisabledAlthoughTheirRolesHaveJustChanged) {
  create("ldap:1");
  done(commands.grant("li", "viewer"));
  done(from_directory(true));
  EXPECT_TRUE(user("li").disabled);
  done(from_directory(false));
  EXPECT_FALSE(user("li").disabled);
}

TEST_F(UsersOfADirectory, AreNotMistakenForAnotherUserOfTheSameName) {
  EXPECT_THAT(run(from_directory(true)), IsRefused(Code::conflict));
  create("ldap:2");
  EXPECT_THAT(run(from_directory(true)), IsRefused(Code::conflict));
}

TEST_F(UsersOfADirectory, StayDisabledByAnAdministrator) {
  create("ldap:1");
  done(disable("li"));
  EXPECT_THAT(run(from_directory(true)), IsRefused(Code::conflict));
  EXPECT_THAT(run(from_directory(false)), IsRefused(Code::conflict));
}

TEST_F(Users, KeepPasswordHashesOutOfTheAuditLog) {
  done(commands.put_user("li", "$argon2id$secret"));
  done(set_password("li", "$argon2id$secret"));
  done(commands.put_user("li", "$argon2id$secret2"));
  for (const AuditRecord& record : audit())
    EXPECT_THAT(record.before + record.after + record.message, Not(HasSubstr("argon2id")));
  EXPECT_THAT(audit({.action = "user.password"}), SizeIs(1));
}

class Keys : public StateTest {
 protected:
  explicit Keys(Options options = {}) : StateTest(options) {}
  log::Command create(const std::string& id) {
    auto command = commands.make();
    auto& what = *command.mutable_create_access_key();
    what.set_id(id);
    what.set_secret_hash("hash-of-" + id);
    what.set_description("for the pods");
    what.add_applications("shop");
    what.set_environment("prod");
    what.add_addresses("10.0.0.0/8");
    what.add_addresses("fd00::/8");
    what.set_expires_ms(kStart + 1'000'000);
    return command;
  }
  log::Command revoke(const std::string& id) {
    auto command = commands.make();
    command.mutable_revoke_access_key()->set_id(id);
    return command;
  }
};

TEST_F(Keys, AreCreatedWithTheirLimits) {
  EXPECT_TRUE(apply(create("ck_1")).created());
  EXPECT_TRUE(commit().identity);
  const AccessKey key = state->identity().value().keys.at(0);
  EXPECT_EQ(key.id, "ck_1");
  EXPECT_EQ(key.secret_hash, "hash-of-ck_1");
  EXPECT_EQ(key.description, "for the pods");
  EXPECT_THAT(key.applications, ElementsAre("shop"));
  EXPECT_TRUE(key.secrets);
  EXPECT_EQ(key.environment, "prod");
  EXPECT_THAT(key.addresses, ElementsAre("10.0.0.0/8", "fd00::/8"));
  EXPECT_EQ(key.expires->time_since_epoch().count(), kStart + 1'000'000);
  EXPECT_EQ(key.created_by, "wang");
  EXPECT_FALSE(key.revoked);
  EXPECT_THAT(audit({.action = "key.create"}).at(0).after, Not(HasSubstr("hash-of")));
  EXPECT_THAT(run(create("ck_1")), IsRefused(Code::already_exists));
}

TEST_F(Keys, CanBeUnlimited) {
  auto command = commands.make();
  command.mutable_create_access_key()->set_id("ck_2");
  command.mutable_create_access_key()->add_applications("shop");
  done(command);
  const AccessKey key = state->identity().value().keys.at(0);
  EXPECT_THAT(key.addresses, IsEmpty());
  EXPECT_FALSE(key.expires);
  command = create("ck_3");
  command.mutable_create_access_key()->set_environment("pord");
  EXPECT_THAT(run(command), IsRefused(Code::not_found));
}

TEST_F(Keys, CanBeRevoked) {
  done(create("ck_1"));
  done(revoke("ck_1"));
  EXPECT_TRUE(state->identity().value().keys.at(0).revoked);
  const auto was = revision();
  done(revoke("ck_1"));
  EXPECT_EQ(revision(), was);
  EXPECT_THAT(run(revoke("ck_9")), IsRefused(Code::not_found));
}

TEST_F(Keys, DeleteTheOldestExpiredOnes) {
  for (const char* id : {"ck_1", "ck_2", "ck_3", "ck_4", "ck_5"})
    done(create(id));
  for (const char* id : {"ck_4", "ck_1", "ck_2"})
    done(revoke(id));
  const Wall year_ahead(std::chrono::milliseconds(kStart) + std::chrono::hours(24 * 365));
  const auto forgettable = [&] { return Queries(file).forgettable({.ended_keys = 2}, year_ahead, 100).value().keys; };
  EXPECT_THAT(forgettable(), ElementsAre("ck_4")) << "the others expire by a clock that may be wrong";
  for (const std::uint64_t elapsed : {1u, 2'000'000u}) {
    done(commands.publish(kKey, std::to_string(elapsed), "text"));
    auto command = commands.make();
    command.mutable_forget_history()->set_elapsed_ms(elapsed);
    done(command);
  }
  EXPECT_THAT(forgettable(), ElementsAre("ck_4", "ck_5", "ck_3"));

  auto command = commands.make();
  for (const char* id : {"ck_4", "ck_9"})
    command.mutable_forget_history()->add_keys(id);
  done(command);
  EXPECT_THAT(state->identity().value().keys, SizeIs(4));
}

class Tokens : public StateTest {
 protected:
  explicit Tokens(Options options = {}) : StateTest(options) {}
  log::Command revoke(const std::string& id, std::int64_t expires, const std::string& user = "li") {
    auto command = commands.make();
    command.mutable_revoke_token()->set_token_id(id);
    command.mutable_revoke_token()->set_user(user);
    command.mutable_revoke_token()->set_expires_ms(expires);
    return command;
  }
};

TEST_F(Tokens, RemainRevokedUntilTheyExpire) {
  auto command = revoke("t1", 0);
  command.mutable_revoke_token()->set_expires_ms(command.time_ms() + 500);
  apply(command);
  const Changes changes = commit();
  EXPECT_FALSE(changes.identity) << "nothing else needs to be loaded again";
  ASSERT_THAT(changes.revoked_tokens, SizeIs(1));
  EXPECT_EQ(changes.revoked_tokens[0].id, "t1");
  EXPECT_EQ(changes.revoked_tokens[0].expires.time_since_epoch().count(), command.time_ms() + 500);
  ASSERT_THAT(state->identity().value().revoked_tokens, SizeIs(1));
  EXPECT_EQ(state->identity().value().revoked_tokens[0].id, "t1");
}

TEST_F(Tokens, RemainRevokedDespiteAClockThatIsAhead) {
  done(revoke("t1", kStart + 1'000'000));
  const Wall year_ahead(std::chrono::milliseconds(kStart) + std::chrono::hours(24 * 365));
  const auto forgettable = [&] { return Queries(file).forgettable({}, year_ahead, 100).value().tokens; };
  const auto elapsed = [&](std::chrono::hours hours) {
    auto command = commands.make();
    command.mutable_forget_history()->set_elapsed_ms(
        static_cast<std::uint64_t>(std::chrono::milliseconds(hours).count()));
    return command;
  };
  auto late = revoke("t2", kStart + 1'000'000'000'000);
  late.set_time_ms(year_ahead.time_since_epoch().count());
  done(late);
  done(elapsed(std::chrono::hours(1)));
  EXPECT_THAT(state->identity().value().revoked_tokens, SizeIs(2));
  EXPECT_THAT(forgettable(), IsEmpty());
  done(elapsed(std::chrono::hours(26)));
  EXPECT_THAT(forgettable(), ElementsAre("t1"));
  auto forget = commands.make();
  forget.mutable_forget_history()->add_tokens("t1");
  done(forget);
  EXPECT_THAT(state->identity().value().revoked_tokens, SizeIs(1));
}

TEST_F(Tokens, AreDeletedWithTheirUserAndEpoch) {
  for (const char* user : {"li", "wu"}) {
    done(commands.put_user(user));
    done(revoke(std::string("t1 of ") + user, kStart + 1'000'000, user));
    done(revoke(std::string("t2 of ") + user, kStart + 1'000'000, user));
  }
  auto command = commands.make();
  command.mutable_delete_user()->set_name("wu");
  done(command);
  EXPECT_THAT(state->identity().value().revoked_tokens, SizeIs(2));
  done(commands.put_user("li", "$argon2id$2"));
  EXPECT_THAT(state->identity().value().revoked_tokens, IsEmpty());
}

class LimitedTokens : public Tokens {
 protected:
  LimitedTokens() : Tokens({.revoked_tokens_per_user = 3}) { done(commands.put_user("li")); }
};

TEST_F(LimitedTokens, AllEndWhenOneUserHasRevokedTooMany) {
  const Revision epoch = state->identity().value().users.at(1).token_epoch;
  for (const char* id : {"t1", "t2", "t3"})
    done(revoke(id, kStart + 1'000'000));
  EXPECT_THAT(state->identity().value().revoked_tokens, SizeIs(3));
  EXPECT_EQ(state->identity().value().users.at(1).token_epoch, epoch);

  apply(revoke("t4", kStart + 1'000'000));
  const Changes changes = commit();
  EXPECT_TRUE(changes.identity);
  EXPECT_THAT(changes.revoked_tokens, IsEmpty());
  const Identity identity = state->identity().value();
  EXPECT_THAT(identity.revoked_tokens, IsEmpty());
  EXPECT_EQ(identity.users.at(1).token_epoch, revision());
  EXPECT_EQ(audit({.action = "token.revoke"}).at(0).after, R"({"token_id":"t4","all_tokens":"ended"})");
}

TEST_F(LimitedTokens, DoNotCountAfterTheirExpiry) {
  for (int i = 0; i < 10; ++i) {
    auto command = revoke("t" + std::to_string(i), 0);
    command.mutable_revoke_token()->set_expires_ms(command.time_ms() + 2500);
    apply(command);
    EXPECT_FALSE(commit().identity);
  }
}

class Audit : public StateTest {};

TEST_F(Audit, RecordsAttemptsWithoutARevision) {
  auto command = commands.make();
  for (const char* outcome : {"done", "unauthenticated"}) {
    auto& one = *command.mutable_record_audit()->add_records();
    one.set_time_ms(kStart + 5);
    one.set_actor("li");
    one.set_address("10.1.1.1");
    one.set_request_id("login-1");
    one.set_action("login");
    one.set_target("li");
    one.set_outcome(outcome);
    one.set_message("wrong password");
  }
  command.mutable_record_audit()->mutable_records(1)->set_count(7);
  const auto was = revision();
  const auto before = audit().size();
  apply(command);
  EXPECT_FALSE(commit().identity);
  EXPECT_EQ(revision(), was);
  const auto records = audit();
  ASSERT_EQ(records.size(), before + 2);
  EXPECT_EQ(records[0].outcome, "unauthenticated");
  EXPECT_EQ(records[0].count, 7u);
  EXPECT_EQ(records[1].count, 1u);
  EXPECT_EQ(records[0].actor, "li");
  EXPECT_EQ(records[0].address, "10.1.1.1");
  EXPECT_EQ(records[0].request_id, "login-1");
  EXPECT_EQ(records[0].message, "wrong password");
  EXPECT_EQ(records[0].time.time_since_epoch().count(), kStart + 5);
  EXPECT_GT(records[0].id, records[1].id);
}

TEST_F(Audit, StoresOnlyWhatTheArchiveAccepts) {
  auto command = commands.make();
  auto& one = *command.mutable_record_audit()->add_records();
  const std::string endless(8000, 'x');
  one.set_actor(endless);
  one.set_action(endless);
  one.set_outcome(endless);
  one.set_target(std::string(1000, '\xff'));
  one.set_message("\xff");
  one.set_time_ms(-(std::int64_t{1} << 62));
  one.set_count(~std::uint64_t{0});
  apply(command);
  commit();
  const AuditRecord stored = audit().front();
  EXPECT_LT(stored.actor.size() + stored.action.size() + stored.outcome.size() + stored.target.size(), 2500u);
  EXPECT_EQ(stored.message, R"(\xFF)");
  EXPECT_EQ(stored.time, Wall{});
  EXPECT_EQ(stored.count, std::uint64_t{1} << 32);
}

TEST_F(Audit, KnowsWhereUsersHaveLoggedIn) {
  const auto login = [&](const char* actor, const char* address, const char* outcome) {
    auto command = commands.make();
    auto& one = *command.mutable_record_audit()->add_records();
    one.set_actor(actor);
    one.set_address(address);
    one.set_action("login");
    one.set_outcome(outcome);
    apply(command);
    return commit().logins;
  };
  const auto logins = login("li", "10.1.1.1", "done");
  ASSERT_EQ(logins.size(), 1u);
  EXPECT_EQ(logins[0].user, "li");
  EXPECT_EQ(logins[0].address, "10.1.1.1");
  EXPECT_THAT(login("anonymous", "10.1.1.2", "unauthenticated"), IsEmpty());
  login("wu", "10.1.1.3", "done");
  login("li", "10.1.1.1", "done");
  std::vector<std::string> known;
  for (const LoginAddress& place : queries.recent_logins(10).value())
    known.push_back(place.user + " " + place.address);
  EXPECT_THAT(known, ElementsAre("li 10.1.1.1", "wu 10.1.1.3"));
  EXPECT_THAT(queries.recent_logins(1).value(), SizeIs(1));
}

TEST_F(Audit, RecordsWhoUnlockedAUser) {
  auto command = commands.make();
  command.mutable_record_audit()->set_unlocked_user("admin");
  apply(command);
  EXPECT_THAT(commit().unlocked_users, ElementsAre("admin"));
  EXPECT_EQ(audit().at(0).action, "user.unlock");
  EXPECT_EQ(audit().at(0).target, "admin");
  EXPECT_EQ(audit().at(0).outcome, "done");
  auto unlock = commands.make();
  unlock.mutable_record_audit()->set_unlocked_user("nobody");
  EXPECT_THAT(run(unlock), IsRefused(Code::not_found));
}

}  // namespace
}  // namespace cc::state
