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
    auto command = commands.make_command();
    command.mutable_set_password()->set_name(name);
    command.mutable_set_password()->set_password_hash(hash);
    return command;
  }
  log::Command delete_user(const std::string& name) {
    auto command = commands.make_command();
    command.mutable_delete_user()->set_name(name);
    return command;
  }
  log::Command disable(const std::string& name, bool disabled = true) {
    auto command = commands.put_user(name, "");
    command.mutable_put_user()->set_disabled(disabled);
    return command;
  }
  User user(const std::string& name) {
    for (User& entry : state->read_identity_data().value().users) {
      if (entry.name == name) return entry;
    }
    ADD_FAILURE() << "no user " << name;
    return {};
  }
};

TEST_F(Users, AreCreatedChangedAndDeleted) {
  auto command = commands.put_user("li", "$argon2id$1");
  command.mutable_put_user()->set_display_name("李四");
  EXPECT_TRUE(apply(command).created());
  EXPECT_TRUE(commit().identity_changed);
  User li = user("li");
  EXPECT_EQ(li.display_name, "李四");
  EXPECT_EQ(li.password_hash, "$argon2id$1");
  EXPECT_EQ(li.revision, revision());
  EXPECT_EQ(li.created_at.time_since_epoch().count(), command.time_ms());

  command = commands.put_user("li", "");  // no password: unchanged
  command.mutable_put_user()->set_display_name("Li Si");
  EXPECT_FALSE(run_ok(command).created());
  EXPECT_EQ(user("li").password_hash, "$argon2id$1");
  EXPECT_EQ(user("li").token_epoch, li.token_epoch);

  run_ok(delete_user("li"));
  EXPECT_THAT(state->read_identity_data().value().users, SizeIs(1));
  EXPECT_THAT(run(delete_user("li")), IsRejected(Code::not_found));
}

TEST_F(Users, KeepOmittedFields) {
  auto command = commands.put_user("li");
  command.mutable_put_user()->set_display_name("Li Si");
  run_ok(command);
  run_ok(disable("li"));
  run_ok(commands.put_user("li", "$argon2id$2"));  // the other fields are absent
  EXPECT_TRUE(user("li").disabled);
  EXPECT_EQ(user("li").display_name, "Li Si");
  EXPECT_EQ(audit_records({.action = "user.update"}).at(0).after_json,
            R"({"display_name":"Li Si","disabled":true,"password":"changed"})");
}

TEST_F(Users, RequireAPasswordWhenCreated) {
  EXPECT_THAT(run(commands.put_user("li", "")), IsRejected(Code::invalid_argument));
}

TEST_F(Users, AreNotOverwrittenByACreation) {
  auto command = commands.put_user("admin");
  command.mutable_put_user()->set_create_only(true);
  EXPECT_THAT(run(command), IsRejected(Code::already_exists));
}

TEST_F(Users, LoseAllTokensWithANewPassword) {
  run_ok(commands.put_user("li"));
  EXPECT_EQ(user("li").token_epoch, revision());
  run_ok(set_password("li", "$argon2id$2"));
  EXPECT_EQ(user("li").password_hash, "$argon2id$2");
  EXPECT_EQ(user("li").token_epoch, revision());

  run_ok(commands.put_user("li", "$argon2id$3"));
  EXPECT_EQ(user("li").token_epoch, revision());
  EXPECT_THAT(run(set_password("nobody", "x")), IsRejected(Code::not_found));
}

TEST_F(Users, RejectAPasswordChangeBasedOnAnOldPassword) {
  run_ok(commands.put_user("li"));
  const Revision seen = user("li").token_epoch;
  auto first = set_password("li", "$argon2id$2"), second = set_password("li", "$argon2id$3");
  for (auto* command : {&first, &second})
    command->mutable_set_password()->set_epoch(seen);
  run_ok(first);
  EXPECT_THAT(run(second), IsRejected(Code::conflict));
  EXPECT_EQ(user("li").password_hash, "$argon2id$2");
  run_ok(set_password("li", "$argon2id$4"));  // without an epoch, the password is always replaced
}

TEST_F(Users, LoseAllTokensWhenDisabledAndDoNotGetThemBack) {
  run_ok(commands.put_user("li"));
  run_ok(disable("li"));
  const Revision disabled = revision();
  EXPECT_EQ(user("li").token_epoch, disabled);
  run_ok(disable("li", false));
  EXPECT_FALSE(user("li").disabled);
  EXPECT_EQ(user("li").token_epoch, disabled);
}

TEST_F(Users, DoNotInheritTokensOrGrantsOfADeletedUserWithTheSameName) {
  run_ok(commands.put_user("li"));
  run_ok(commands.change_grant("li", "publisher", "prod"));
  const Revision before = user("li").token_epoch;
  run_ok(delete_user("li"));
  auto command = commands.put_user("li");
  command.set_time_ms(kTestClockStartMs);  // the clock was set back
  run_ok(command);
  EXPECT_THAT(user("li").grants, IsEmpty());
  EXPECT_GT(user("li").token_epoch, before);
}

TEST_F(Users, GetAndLoseRoles) {
  run_ok(commands.put_user("li"));
  EXPECT_TRUE(run_ok(commands.change_grant("li", "developer", "dev")).created());
  run_ok(commands.change_grant("li", "viewer"));
  EXPECT_THAT(user("li").grants, ElementsAre(Grant{Role::developer, {.environment = "dev"}}, Grant{Role::viewer, {}}));
  EXPECT_EQ(user("li").revision, revision());

  const auto was = revision();
  EXPECT_FALSE(run_ok(commands.change_grant("li", "viewer")).created());  // the user already has this role
  EXPECT_EQ(revision(), was);

  run_ok(commands.change_grant("li", "viewer", "", true));
  EXPECT_THAT(user("li").grants, SizeIs(1));
  EXPECT_THAT(run(commands.change_grant("li", "viewer", "", true)), IsRejected(Code::not_found));
}

TEST_F(Users, RejectGrantsForUnknownPlaces) {
  EXPECT_THAT(run(commands.change_grant("nobody", "viewer")), IsRejected(Code::not_found));
  EXPECT_THAT(run(commands.change_grant("admin", "emperor")), IsRejected(Code::invalid_argument));
  EXPECT_THAT(run(commands.change_grant("admin", "viewer", "pord")), IsRejected(Code::not_found));
}

TEST_F(Users, KeepTheLastEnabledAdministrator) {
  EXPECT_THAT(run(delete_user("admin")), IsRejected(Code::conflict));
  EXPECT_THAT(run(disable("admin")), IsRejected(Code::conflict));
  EXPECT_THAT(run(commands.change_grant("admin", "admin", "", true)), IsRejected(Code::conflict));

  run_ok(commands.put_user("li"));
  run_ok(commands.change_grant("li", "admin", "prod"));  // for one environment only
  EXPECT_THAT(run(delete_user("admin")), IsRejected(Code::conflict));

  run_ok(commands.change_grant("li", "admin"));
  run_ok(disable("li"));
  EXPECT_THAT(run(delete_user("admin")), IsRejected(Code::conflict));

  run_ok(disable("li", false));
  run_ok(delete_user("admin"));
  EXPECT_THAT(run(delete_user("li")), IsRejected(Code::conflict));
}

TEST_F(Users, AreDisabledByTheDirectoryEvenAsTheLastAdministratorUntilAnAdministratorDecides) {
  auto command = disable("admin");
  command.mutable_put_user()->set_disabled_by_directory(true);
  run_ok(command);
  EXPECT_TRUE(user("admin").disabled_by_directory);

  run_ok(disable("admin"));
  EXPECT_TRUE(user("admin").disabled);
  EXPECT_FALSE(user("admin").disabled_by_directory);
}

class DirectoryUsers : public Users {
 protected:
  void create(const std::string& account) {
    auto command = commands.put_user("li", "");
    command.mutable_put_user()->set_account(account);
    run_ok(command);
  }
  log::Command from_directory(bool disabled) {
    auto command = disable("li", disabled);
    command.mutable_put_user()->set_disabled_by_directory(true);
    command.mutable_put_user()->set_expected_account("ldap:1");
    return command;
  }
};

TEST_F(DirectoryUsers, AreDisabledAlthoughTheirRolesHaveJustChanged) {
  create("ldap:1");
  run_ok(commands.change_grant("li", "viewer"));
  run_ok(from_directory(true));
  EXPECT_TRUE(user("li").disabled);
  run_ok(from_directory(false));
  EXPECT_FALSE(user("li").disabled);
}

TEST_F(DirectoryUsers, AreNotMistakenForAnotherUserOfTheSameName) {
  EXPECT_THAT(run(from_directory(true)), IsRejected(Code::conflict));
  create("ldap:2");
  EXPECT_THAT(run(from_directory(true)), IsRejected(Code::conflict));
}

TEST_F(DirectoryUsers, StayDisabledByAnAdministrator) {
  create("ldap:1");
  run_ok(disable("li"));
  EXPECT_THAT(run(from_directory(true)), IsRejected(Code::conflict));
  EXPECT_THAT(run(from_directory(false)), IsRejected(Code::conflict));
}

TEST_F(Users, KeepPasswordHashesOutOfTheAuditLog) {
  run_ok(commands.put_user("li", "$argon2id$secret"));
  run_ok(set_password("li", "$argon2id$secret"));
  run_ok(commands.put_user("li", "$argon2id$secret2"));
  for (const AuditRecord& record : audit_records())
    EXPECT_THAT(record.before_json + record.after_json + record.message, Not(HasSubstr("argon2id")));
  EXPECT_THAT(audit_records({.action = "user.password"}), SizeIs(1));
}

class Keys : public StateTest {
 protected:
  explicit Keys(StateOptions options = {}) : StateTest(options) {}
  log::Command create(const std::string& id) {
    auto command = commands.make_command();
    auto& op = *command.mutable_create_access_key();
    op.set_id(id);
    op.set_secret_hash("hash-of-" + id);
    op.set_description("for the pods");
    op.add_applications("shop");
    op.set_environment("prod");
    op.add_allowed_ips("10.0.0.0/8");
    op.add_allowed_ips("fd00::/8");
    op.set_expires_ms(kTestClockStartMs + 1'000'000);
    return command;
  }
  log::Command revoke(const std::string& id) {
    auto command = commands.make_command();
    command.mutable_revoke_access_key()->set_id(id);
    return command;
  }
};

TEST_F(Keys, AreCreatedWithTheirLimits) {
  EXPECT_TRUE(apply(create("ck_1")).created());
  EXPECT_TRUE(commit().identity_changed);
  const AccessKey key = state->read_identity_data().value().access_keys.at(0);
  EXPECT_EQ(key.id, "ck_1");
  EXPECT_EQ(key.secret_hash, "hash-of-ck_1");
  EXPECT_EQ(key.description, "for the pods");
  EXPECT_THAT(key.applications, ElementsAre("shop"));
  EXPECT_TRUE(key.can_read_secrets);
  EXPECT_EQ(key.environment, "prod");
  EXPECT_THAT(key.allowed_ips, ElementsAre("10.0.0.0/8", "fd00::/8"));
  EXPECT_EQ(key.expires_at->time_since_epoch().count(), kTestClockStartMs + 1'000'000);
  EXPECT_EQ(key.created_by, "wang");
  EXPECT_FALSE(key.revoked);
  EXPECT_THAT(audit_records({.action = "key.create"}).at(0).after_json, Not(HasSubstr("hash-of")));
  EXPECT_THAT(run(create("ck_1")), IsRejected(Code::already_exists));
}

TEST_F(Keys, CanBeUnlimited) {
  auto command = commands.make_command();
  command.mutable_create_access_key()->set_id("ck_2");
  command.mutable_create_access_key()->add_applications("shop");
  run_ok(command);
  const AccessKey key = state->read_identity_data().value().access_keys.at(0);
  EXPECT_THAT(key.allowed_ips, IsEmpty());
  EXPECT_FALSE(key.expires_at);
  command = create("ck_3");
  command.mutable_create_access_key()->set_environment("pord");
  EXPECT_THAT(run(command), IsRejected(Code::not_found));
}

TEST_F(Keys, CanBeRevoked) {
  run_ok(create("ck_1"));
  run_ok(revoke("ck_1"));
  EXPECT_TRUE(state->read_identity_data().value().access_keys.at(0).revoked);
  const auto was = revision();
  run_ok(revoke("ck_1"));
  EXPECT_EQ(revision(), was);
  EXPECT_THAT(run(revoke("ck_9")), IsRejected(Code::not_found));
}

TEST_F(Keys, DeleteTheOldestExpiredOnes) {
  for (const char* id : {"ck_1", "ck_2", "ck_3", "ck_4", "ck_5"})
    run_ok(create(id));
  for (const char* id : {"ck_4", "ck_1", "ck_2"})
    run_ok(revoke(id));
  const Timestamp year_ahead(std::chrono::milliseconds(kTestClockStartMs) + std::chrono::hours(24 * 365));
  const auto forgettable = [&] {
    return Queries(file).find_purge_candidates({.max_inactive_access_keys = 2}, year_ahead, 100).value().access_key_ids;
  };
  EXPECT_THAT(forgettable(), ElementsAre("ck_4")) << "the others expire by a clock that may be wrong";
  for (const std::uint64_t elapsed : {1u, 2'000'000u}) {
    run_ok(commands.publish(kTestConfigAddress, std::to_string(elapsed), "text"));
    auto command = commands.make_command();
    command.mutable_purge_history()->set_elapsed_ms(elapsed);
    run_ok(command);
  }
  EXPECT_THAT(forgettable(), ElementsAre("ck_4", "ck_5", "ck_3"));

  auto command = commands.make_command();
  for (const char* id : {"ck_4", "ck_9"})
    command.mutable_purge_history()->add_access_keys(id);
  run_ok(command);
  EXPECT_THAT(state->read_identity_data().value().access_keys, SizeIs(4));
}

class Tokens : public StateTest {
 protected:
  explicit Tokens(StateOptions options = {}) : StateTest(options) {}
  log::Command revoke(const std::string& id, std::int64_t expires, const std::string& user = "li") {
    auto command = commands.make_command();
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
  const ChangeSet changes = commit();
  EXPECT_FALSE(changes.identity_changed) << "nothing else needs to be loaded again";
  ASSERT_THAT(changes.revoked_tokens, SizeIs(1));
  EXPECT_EQ(changes.revoked_tokens[0].id, "t1");
  EXPECT_EQ(changes.revoked_tokens[0].expires_at.time_since_epoch().count(), command.time_ms() + 500);
  ASSERT_THAT(state->read_identity_data().value().revoked_tokens, SizeIs(1));
  EXPECT_EQ(state->read_identity_data().value().revoked_tokens[0].id, "t1");
}

TEST_F(Tokens, RemainRevokedDespiteAClockThatIsAhead) {
  run_ok(revoke("t1", kTestClockStartMs + 1'000'000));
  const Timestamp year_ahead(std::chrono::milliseconds(kTestClockStartMs) + std::chrono::hours(24 * 365));
  const auto forgettable = [&] {
    return Queries(file).find_purge_candidates({}, year_ahead, 100).value().revoked_token_ids;
  };
  const auto elapsed = [&](std::chrono::hours hours) {
    auto command = commands.make_command();
    command.mutable_purge_history()->set_elapsed_ms(
        static_cast<std::uint64_t>(std::chrono::milliseconds(hours).count()));
    return command;
  };
  auto late = revoke("t2", kTestClockStartMs + 1'000'000'000'000);
  late.set_time_ms(year_ahead.time_since_epoch().count());
  run_ok(late);
  run_ok(elapsed(std::chrono::hours(1)));
  EXPECT_THAT(state->read_identity_data().value().revoked_tokens, SizeIs(2));
  EXPECT_THAT(forgettable(), IsEmpty());
  run_ok(elapsed(std::chrono::hours(26)));
  EXPECT_THAT(forgettable(), ElementsAre("t1"));
  auto purge = commands.make_command();
  purge.mutable_purge_history()->add_tokens("t1");
  run_ok(purge);
  EXPECT_THAT(state->read_identity_data().value().revoked_tokens, SizeIs(1));
}

TEST_F(Tokens, AreDeletedWithTheirUserAndEpoch) {
  for (const char* user : {"li", "wu"}) {
    run_ok(commands.put_user(user));
    run_ok(revoke(std::string("t1 of ") + user, kTestClockStartMs + 1'000'000, user));
    run_ok(revoke(std::string("t2 of ") + user, kTestClockStartMs + 1'000'000, user));
  }
  auto command = commands.make_command();
  command.mutable_delete_user()->set_name("wu");
  run_ok(command);
  EXPECT_THAT(state->read_identity_data().value().revoked_tokens, SizeIs(2));
  run_ok(commands.put_user("li", "$argon2id$2"));
  EXPECT_THAT(state->read_identity_data().value().revoked_tokens, IsEmpty());
}

class LimitedTokens : public Tokens {
 protected:
  LimitedTokens() : Tokens({.max_revoked_tokens_per_user = 3}) { run_ok(commands.put_user("li")); }
};

TEST_F(LimitedTokens, AllEndWhenOneUserHasRevokedTooMany) {
  const Revision epoch = state->read_identity_data().value().users.at(1).token_epoch;
  for (const char* id : {"t1", "t2", "t3"})
    run_ok(revoke(id, kTestClockStartMs + 1'000'000));
  EXPECT_THAT(state->read_identity_data().value().revoked_tokens, SizeIs(3));
  EXPECT_EQ(state->read_identity_data().value().users.at(1).token_epoch, epoch);

  apply(revoke("t4", kTestClockStartMs + 1'000'000));
  const ChangeSet changes = commit();
  EXPECT_TRUE(changes.identity_changed);
  EXPECT_THAT(changes.revoked_tokens, IsEmpty());
  const IdentityData identity = state->read_identity_data().value();
  EXPECT_THAT(identity.revoked_tokens, IsEmpty());
  EXPECT_EQ(identity.users.at(1).token_epoch, revision());
  EXPECT_EQ(audit_records({.action = "token.revoke"}).at(0).after_json, R"({"token_id":"t4","all_tokens":"ended"})");
}

TEST_F(LimitedTokens, DoNotCountAfterTheirExpiry) {
  for (int i = 0; i < 10; ++i) {
    auto command = revoke("t" + std::to_string(i), 0);
    command.mutable_revoke_token()->set_expires_ms(command.time_ms() + 2500);
    apply(command);
    EXPECT_FALSE(commit().identity_changed);
  }
}

class Audit : public StateTest {};

TEST_F(Audit, RecordsAttemptsWithoutARevision) {
  auto command = commands.make_command();
  for (const char* outcome : {"done", "unauthenticated"}) {
    auto& item = *command.mutable_record_audit()->add_records();
    item.set_time_ms(kTestClockStartMs + 5);
    item.set_actor("li");
    item.set_client_ip("10.1.1.1");
    item.set_request_id("login-1");
    item.set_action("login");
    item.set_target("li");
    item.set_outcome(outcome);
    item.set_message("wrong password");
  }
  command.mutable_record_audit()->mutable_records(1)->set_count(7);
  const auto was = revision();
  const auto before = audit_records().size();
  apply(command);
  EXPECT_FALSE(commit().identity_changed);
  EXPECT_EQ(revision(), was);
  const auto records = audit_records();
  ASSERT_EQ(records.size(), before + 2);
  EXPECT_EQ(records[0].outcome, "unauthenticated");
  EXPECT_EQ(records[0].attempt_count, 7u);
  EXPECT_EQ(records[1].attempt_count, 1u);
  EXPECT_EQ(records[0].actor, "li");
  EXPECT_EQ(records[0].client_ip, "10.1.1.1");
  EXPECT_EQ(records[0].request_id, "login-1");
  EXPECT_EQ(records[0].message, "wrong password");
  EXPECT_EQ(records[0].time.time_since_epoch().count(), kTestClockStartMs + 5);
  EXPECT_GT(records[0].id, records[1].id);
}

TEST_F(Audit, StoresOnlyWhatTheArchiveAccepts) {
  auto command = commands.make_command();
  auto& item = *command.mutable_record_audit()->add_records();
  const std::string endless(8000, 'x');
  item.set_actor(endless);
  item.set_action(endless);
  item.set_outcome(endless);
  item.set_target(std::string(1000, '\xff'));
  item.set_message("\xff");
  item.set_time_ms(-(std::int64_t{1} << 62));
  item.set_count(~std::uint64_t{0});
  apply(command);
  commit();
  const AuditRecord stored = audit_records().front();
  EXPECT_LT(stored.actor.size() + stored.action.size() + stored.outcome.size() + stored.target.size(), 2500u);
  EXPECT_EQ(stored.message, R"(\xFF)");
  EXPECT_EQ(stored.time, Timestamp{});
  EXPECT_EQ(stored.attempt_count, std::uint64_t{1} << 32);
}

TEST_F(Audit, KnowsWhereUsersHaveLoggedIn) {
  const auto login = [&](const char* actor, const char* address, const char* outcome) {
    auto command = commands.make_command();
    auto& item = *command.mutable_record_audit()->add_records();
    item.set_actor(actor);
    item.set_client_ip(address);
    item.set_action("login");
    item.set_outcome(outcome);
    apply(command);
    return commit().logins;
  };
  const auto logins = login("li", "10.1.1.1", "done");
  ASSERT_EQ(logins.size(), 1u);
  EXPECT_EQ(logins[0].user, "li");
  EXPECT_EQ(logins[0].client_ip, "10.1.1.1");
  EXPECT_THAT(login("anonymous", "10.1.1.2", "unauthenticated"), IsEmpty());
  login("wu", "10.1.1.3", "done");
  login("li", "10.1.1.1", "done");
  std::vector<std::string> known;
  for (const LoginRecord& login_record : queries.list_recent_logins(10).value())
    known.push_back(login_record.user + " " + login_record.client_ip);
  EXPECT_THAT(known, ElementsAre("li 10.1.1.1", "wu 10.1.1.3"));
  EXPECT_THAT(queries.list_recent_logins(1).value(), SizeIs(1));
}

TEST_F(Audit, RecordsWhoUnlockedAUser) {
  auto command = commands.make_command();
  command.mutable_record_audit()->set_unlocked_user("admin");
  apply(command);
  EXPECT_THAT(commit().unlocked_users, ElementsAre("admin"));
  EXPECT_EQ(audit_records().at(0).action, "user.unlock");
  EXPECT_EQ(audit_records().at(0).target, "admin");
  EXPECT_EQ(audit_records().at(0).outcome, "done");
  auto unlock = commands.make_command();
  unlock.mutable_record_audit()->set_unlocked_user("nobody");
  EXPECT_THAT(run(unlock), IsRejected(Code::not_found));
}

}  // namespace
}  // namespace cc::state
