#include "server/service/access/login.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/identity/login_code.h"
#include "server/identity/password.h"
#include "server/service/access/errors.h"
#include "server/service/access/sso.h"
#include "server/service/access/users.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

std::vector<User> all_users(const ServiceContext& services) {
  return {services.user_directory->users().begin(), services.user_directory->users().end()};
}

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

class LoginTest : public testing::Test {
 protected:
  LoginTest() { make("ann", "password of ann"); }

  void make(const std::string& name, const std::string& password) {
    ASSERT_TRUE(node.run(put_user(node.services(), admin, {.name = name, .display_name = {}, .password = password})));
    admin = node.admin_context();
  }
  Result<contract::LoginResponse> log_in(const std::string& user, const std::string& password,
                                         const std::string& address = "10.0.0.1") {
    RequestContext ctx = node.anonymous_context();
    ctx.client_ip = address;
    return node.run(service::log_in(node.services(), ctx, user, password));
  }
  Result<contract::LoginResponse> sign_on(const std::string& subject, const std::string& name) {
    const RequestContext ctx = node.anonymous_context();
    return node.run(log_in_with_sso(node.services(), ctx, {.subject = subject, .username = name}));
  }
  Result<identity::CallerPtr> authenticate(const contract::LoginResponse& login) {
    ServiceContext& services = node.services();
    auto session = services.sessions.get_or_create(services.user_directory, "Bearer " + login.token, "10.0.0.1",
                                                   node.clock().wall_time());
    if (!session) return fail(std::move(session).error());
    return (*session)->resolve_caller(services.user_directory, node.clock().wall_time());
  }
  AuditRecord last(const std::string& action) {
    const auto records = node.audit_records({.action = action});
    return records.empty() ? AuditRecord{} : records.front();
  }

  TestNode node;
  RequestContext admin = node.admin_context();
};

TEST_F(LoginTest, ReturnsAValidTokenForTheCorrectPassword) {
  const contract::LoginResponse login = log_in("ann", "password of ann").value();
  EXPECT_EQ(login.user, "ann");
  EXPECT_EQ(login.expires_at, node.clock().wall_time() + 24h);
  const auto caller = authenticate(login).value();
  EXPECT_EQ(caller->name, "ann");
  EXPECT_EQ(caller->expires_at, login.expires_at);
  const AuditRecord record = last("login");
  EXPECT_EQ(record.actor, "ann");
  EXPECT_EQ(record.target, "ann");
  EXPECT_EQ(record.outcome, "done");
  EXPECT_EQ(record.client_ip, "10.0.0.1");
}

TEST_F(LoginTest, ReturnsTheSameErrorForWrongPasswordsAndUnknownOrDisabledUsers) {
  make("bob", "password of bob");
  ASSERT_TRUE(node.run(put_user(node.services(), admin, {.name = "bob", .disabled = true})));
  const auto wrong = log_in("ann", "a wrong password"), unknown = log_in("carl", "a wrong password"),
             disabled = log_in("bob", "password of bob"), empty = log_in("", "");
  for (const auto* result : {&wrong, &unknown, &disabled, &empty}) {
    ASSERT_FALSE(*result);
    EXPECT_EQ(result->error().code, Code::unauthenticated);
    EXPECT_EQ(result->error().message, english_message(errors::WrongUserOrPassword{}));
  }
}

TEST_F(LoginTest, RecordsAFailureWithTheNameOnlyIfTheUserExists) {
  ASSERT_FALSE(log_in("ann", "a wrong password"));
  AuditRecord record = last("login");
  EXPECT_EQ(record.actor, "anonymous");
  EXPECT_EQ(record.target, "ann");
  EXPECT_EQ(record.outcome, "unauthenticated");
  ASSERT_FALSE(log_in("oops my password", "ann"));
  record = last("login");
  EXPECT_EQ(record.target, "(no such user)");
  for (const AuditRecord& item : node.audit_records()) {
    for (const std::string& text : {item.actor, item.target, item.message, item.before_json, item.after_json})
      EXPECT_THAT(text, Not(testing::AnyOf(HasSubstr("password of"), HasSubstr("wrong password"), HasSubstr("oops"),
                                           HasSubstr("argon2"))));
  }
}

TEST_F(LoginTest, DelaysAfterFailuresOnlyThatUserAtThatAddress) {
  make("bob", "password of bob");
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(log_in("ann", "a wrong password").error().code, Code::unauthenticated);
  const auto locked = log_in("ann", "password of ann");
  ASSERT_FALSE(locked);
  EXPECT_EQ(locked.error().code, Code::exhausted);
  EXPECT_EQ(locked.error().details_json, R"({"retry_after_seconds":10})");
  EXPECT_EQ(last("login").outcome, "exhausted");
  EXPECT_TRUE(log_in("ann", "password of ann", "10.0.0.2"))
      << "an attacker at another address does not lock out the user";
  EXPECT_TRUE(log_in("bob", "password of bob"));
  node.clock().advance(10s);
  EXPECT_TRUE(log_in("ann", "password of ann"));
}

// All users of an office have the same address.
TEST_F(LoginTest, DoesNotDelayKnownDevicesForOthersAtTheSameAddress) {
  const contract::LoginResponse before = log_in("ann", "password of ann").value();
  for (int i = 0; i < 5; ++i)
    ASSERT_FALSE(log_in("ann", "a wrong password"));
  ASSERT_EQ(log_in("ann", "password of ann").error().code, Code::exhausted);
  const auto on_device = [&](const std::string& user, const std::string& password, const std::string& mark) {
    return node.run(service::log_in(node.services(), node.anonymous_context(), user, password, mark));
  };
  EXPECT_EQ(on_device("ann", "password of ann", before.device_token).value().device_token, before.device_token);
  EXPECT_EQ(on_device("ann", "password of ann", "x" + before.device_token).error().code, Code::exhausted);
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(on_device("ann", "a wrong password", before.device_token).error().code, Code::unauthenticated);
  EXPECT_EQ(on_device("ann", "password of ann", before.device_token).error().code, Code::exhausted)
      << "who has the device guesses no more than others";
}

TEST_F(LoginTest, LetsAnAdministratorUnlockAUser) {
  for (int i = 0; i < 5; ++i)
    ASSERT_FALSE(log_in("ann", "a wrong password"));
  ASSERT_EQ(log_in("ann", "password of ann").error().code, Code::exhausted);
  EXPECT_EQ(
      node.run(unlock_user(node.services(), node.make_context(node.make_bearer_token("ann")), "ann")).error().code,
      Code::permission_denied);
  EXPECT_EQ(node.run(unlock_user(node.services(), node.admin_context(), "nobody")).error().code, Code::not_found);
  ASSERT_TRUE(node.run(unlock_user(node.services(), node.admin_context(), "ann")));
  EXPECT_TRUE(log_in("ann", "password of ann"));
  // The refusals are recorded a moment later, and may come last.
  EXPECT_TRUE(std::ranges::any_of(node.audit_records({.action = "user.unlock"}), [](const AuditRecord& record) {
    return record.actor == "admin" && record.outcome == "done";
  }));
}

TEST_F(LoginTest, LocksAnUnknownUserLikeAKnownOne) {
  for (int i = 0; i < 5; ++i)
    ASSERT_FALSE(log_in("carl", "a wrong password"));
  EXPECT_EQ(log_in("carl", "a wrong password").error().code, Code::exhausted);
}

TEST_F(LoginTest, ResetsTheCountAfterALogin) {
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 4; ++i)
      ASSERT_FALSE(log_in("ann", "a wrong password"));
    ASSERT_TRUE(log_in("ann", "password of ann")) << round;
  }
}

TEST_F(LoginTest, LimitsConcurrentAttempts) {
  const RequestContext ctx = node.anonymous_context();
  std::vector<decltype(node.start(service::log_in(node.services(), ctx, "", "")))> tries;
  for (int i = 0; i < 30; ++i)
    tries.push_back(node.start(service::log_in(node.services(), ctx, "ann", "a wrong password")));
  int checked = 0;
  for (const auto& item : tries)
    checked += item->wait_for_result().error().code == Code::unauthenticated ? 1 : 0;
  EXPECT_GE(checked, 5);
  EXPECT_LE(checked, 6) << "one more for each further worker";
}

TEST_F(LoginTest, ServesManyLoginsAtOnce) {
  const RequestContext ctx = node.anonymous_context();
  std::vector<decltype(node.start(service::log_in(node.services(), ctx, "", "")))> logins;
  logins.reserve(500);
  for (int i = 0; i < 500; ++i)
    logins.push_back(node.start(service::log_in(node.services(), ctx, "ann", "password of ann")));
  for (const auto& login : logins)
    ASSERT_TRUE(login->wait_for_result());
  EXPECT_EQ(node.services().audit_writer.stats().logins_by_outcome.at("done"), 500u);
}

TEST_F(LoginTest, DoesNotAcceptARememberedPasswordAfterAChangeOfTheUser) {
  ASSERT_TRUE(log_in("ann", "password of ann"));
  ASSERT_TRUE(node.run(put_user(node.services(), node.admin_context(), {.name = "ann", .disabled = true})));
  EXPECT_FALSE(log_in("ann", "password of ann"));
  ASSERT_TRUE(node.run(put_user(node.services(), node.admin_context(), {.name = "ann", .disabled = false})));
  ASSERT_TRUE(node.run(set_password(node.services(), node.admin_context(), "ann", "a new password", {})));
  EXPECT_FALSE(log_in("ann", "password of ann"));
  ASSERT_TRUE(log_in("ann", "a new password"));
  ASSERT_TRUE(node.run(delete_user(node.services(), node.admin_context(), "ann")));
  EXPECT_FALSE(log_in("ann", "a new password"));
}

TEST_F(LoginTest, RejectsAUserWhoIsDisabledDuringTheCheck) {
  const RequestContext ctx = node.anonymous_context();
  const auto trying = node.start(service::log_in(node.services(), ctx, "ann", "password of ann"));
  auto directory = identity::UserDirectory::Snapshot{.users = all_users(node.services())};
  for (User& user : directory.users)
    user.disabled = true;
  replace_user_directory(node.services(),
                         std::make_shared<identity::UserDirectory>(std::move(directory), identity::AuthPolicy{}));
  EXPECT_EQ(trying->wait_for_result().error().code, Code::unauthenticated);
}

TEST_F(LoginTest, RejectsASingleSignOnOfAUserWhoIsDeletedMeanwhile) {
  const RequestContext ctx = node.anonymous_context();
  node.state_machine().pause();
  const auto trying = node.start(log_in_with_sso(node.services(), ctx, {.subject = "1", .username = "mei"}));
  node.run_until([&] { return node.state_machine().has_pending_batches(); });
  const auto deleting = node.start(delete_user(node.services(), admin, "mei"));
  node.run_until([&] { return node.state_machine().has_pending_batches(2); });
  node.state_machine().resume();
  EXPECT_EQ(trying->wait_for_result().error().code, Code::conflict);
  EXPECT_TRUE(deleting->wait_for_result());
}

TEST_F(LoginTest, FindsTheUserOfASingleSignOnByItsSubject) {
  EXPECT_EQ(sign_on("1", "mei").value().user, "mei");
  EXPECT_EQ(sign_on("1", "mei.lin").value().user, "mei");
  EXPECT_EQ(sign_on("1", "ann").value().user, "mei") << "the new name is that of another user";
  EXPECT_EQ(sign_on("2", "mei").error().code, Code::permission_denied);
  EXPECT_EQ(sign_on("2", "Mei").error().code, Code::invalid_argument);
  ASSERT_TRUE(node.run(set_password(node.services(), admin, "mei", "a new password", {})));
  EXPECT_EQ(sign_on("1", "mei.lin").value().user, "mei") << "a password does not separate user and account";
  ASSERT_TRUE(node.run(put_user(node.services(), node.admin_context(), {.name = "mei", .disabled = true})));
  EXPECT_EQ(sign_on("1", "mei.wu").error().code, Code::permission_denied);
}

TEST_F(LoginTest, StoresTheGroupsOfASingleSignOnIfTheyHaveChanged) {
  const RequestContext ctx = node.anonymous_context();
  const auto with_groups = [&](std::vector<std::string> groups) {
    SsoIdentity mei{.subject = "1", .username = "mei", .groups = std::move(groups)};
    return node.run(provision_sso_user(node.services(), ctx, std::move(mei))).value();
  };
  const User first = with_groups({"shop", "ops", "shop", "", "x\nplatform"});
  EXPECT_THAT(first.groups, testing::ElementsAre("ops", "shop"));
  EXPECT_EQ(with_groups({"shop", "ops"}).revision, first.revision);
  EXPECT_TRUE(with_groups({}).groups.empty());
}

TEST_F(LoginTest, ConfirmsTheAccountOfASingleSignOnOnceADay) {
  const auto confirmed_at_login = [&] {
    EXPECT_TRUE(sign_on("1", "mei"));
    return node.services().user_directory->find_user("mei")->confirmed_at;
  };
  const Timestamp first = confirmed_at_login();
  node.clock().advance(std::chrono::hours(23));
  EXPECT_EQ(confirmed_at_login(), first);
  node.clock().advance(std::chrono::hours(1));
  EXPECT_EQ(confirmed_at_login(), first + std::chrono::hours(24));
}

TEST_F(LoginTest, EnablesAnExpiredUserAtTheNextSingleSignOn) {
  ASSERT_TRUE(sign_on("1", "mei"));
  log::Command expiry;
  expiry.mutable_put_user()->set_name("mei");
  expiry.mutable_put_user()->set_disabled(true);
  expiry.mutable_put_user()->set_disabled_by_directory(true);
  node.must_propose(std::move(expiry));
  EXPECT_TRUE(authenticate(sign_on("1", "mei").value()));
}

TEST_F(LoginTest, RedeemsACodeForOneLoginOfAnEnabledUser) {
  ASSERT_TRUE(sign_on("1", "mei"));
  const identity::LoginCode login_code{.server_url = "https://config.example",
                                       .user = "mei",
                                       .token_epoch = node.services().user_directory->find_user("mei")->token_epoch,
                                       .issued_at = node.clock().wall_time()};
  const std::string code =
      identity::sign_login_code(login_code, identity::compute_pkce_challenge("mine"), node.services().jwt_secret);
  const RequestContext ctx = node.anonymous_context();
  const auto redeem = [&](const std::string& verifier) {
    return node.run(log_in_with_code(node.services(), ctx, code, verifier));
  };
  EXPECT_EQ(redeem("another").error().code, Code::unauthenticated);
  const contract::LoginResponse first = redeem("mine").value();
  EXPECT_TRUE(authenticate(first));
  ASSERT_TRUE(node.run(log_out(node.services(), node.make_context("Bearer " + first.token))));
  node.clock().advance(1s);
  EXPECT_FALSE(authenticate(redeem("mine").value())) << "the logout has ended all tokens of the code";
  ASSERT_TRUE(node.run(put_user(node.services(), node.admin_context(), {.name = "mei", .disabled = true})));
  EXPECT_FALSE(redeem("mine"));
}

TEST_F(LoginTest, AcceptsOnlyARecentlyResetPasswordWhileLocalPasswordsAreOff) {
  const contract::LoginResponse before = log_in("ann", "password of ann").value();
  node.services().allow_local_passwords = false;
  EXPECT_EQ(log_in("ann", "password of ann").error().code, Code::unauthenticated);
  EXPECT_FALSE(node.run(set_password(node.services(), admin, "ann", "a new password", {})));
  node.clock().advance(1h);
  EXPECT_EQ(service::renew_login(node.services(), node.make_context("Bearer " + before.token)).value().expires_at,
            before.expires_at);

  std::vector<User> users = all_users(node.services());
  for (User& user : users)
    user.password_reset_at = node.clock().wall_time();
  replace_user_directory(node.services(),
                         std::make_shared<identity::UserDirectory>(
                             identity::UserDirectory::Snapshot{.users = std::move(users)}, identity::AuthPolicy{}));
  EXPECT_TRUE(log_in("ann", "password of ann"));
  node.clock().advance(1h);
  EXPECT_FALSE(log_in("ann", "password of ann"));
}

TEST_F(LoginTest, HandlesAClockThatWasSetBack) {
  const contract::LoginResponse old = log_in("ann", "password of ann").value();
  node.clock().advance(-1h);
  ASSERT_TRUE(node.run(set_password(node.services(), admin, "ann", "a new password", {})));
  EXPECT_FALSE(authenticate(old)) << "issued an hour after the password was changed, by the clock";
  EXPECT_TRUE(authenticate(log_in("ann", "a new password").value()));
}

TEST_F(LoginTest, EndsATokenIssuedForTheOldPasswordDuringItsChange) {
  node.state_machine().pause();
  const auto changing = node.start(set_password(node.services(), admin, "ann", "a new password", {}));
  // Committed, but not applied to the directory yet.
  node.run_until([&] { return node.state_machine().has_pending_batches(); });
  node.clock().advance(1ms);
  const contract::LoginResponse late = log_in("ann", "password of ann").value();
  EXPECT_TRUE(authenticate(late));
  node.state_machine().resume();
  ASSERT_TRUE(changing->wait_for_result());
  EXPECT_FALSE(authenticate(late));
}

TEST_F(LoginTest, DoesNotRestoreTokensWhenAUserIsEnabledAgain) {
  const contract::LoginResponse stolen = log_in("ann", "password of ann").value();
  ASSERT_TRUE(node.run(put_user(node.services(), admin, {.name = "ann", .disabled = true})));
  admin = node.admin_context();
  ASSERT_TRUE(node.run(put_user(node.services(), admin, {.name = "ann", .disabled = false})));
  EXPECT_FALSE(authenticate(stolen));
  EXPECT_TRUE(authenticate(log_in("ann", "password of ann").value()));
}

TEST_F(LoginTest, EndsOnlyThisTokenAtLogout) {
  const contract::LoginResponse first = log_in("ann", "password of ann").value(),
                                other = log_in("ann", "password of ann").value();
  ASSERT_TRUE(node.run(log_out(node.services(), node.make_context("Bearer " + first.token))));
  EXPECT_FALSE(authenticate(first));
  EXPECT_TRUE(authenticate(other));
  EXPECT_EQ(last("token.revoke").actor, "ann");
}

TEST_F(LoginTest, RenewsALoginForTheFullDuration) {
  const contract::LoginResponse first = log_in("ann", "password of ann").value();
  node.clock().advance(23h);
  const contract::LoginResponse renewed =
      service::renew_login(node.services(), node.make_context("Bearer " + first.token)).value();
  EXPECT_EQ(renewed.expires_at, first.expires_at + 23h);
  node.clock().advance(2h);
  EXPECT_FALSE(authenticate(first));
  EXPECT_EQ(authenticate(renewed).value()->name, "ann");
}

TEST_F(LoginTest, EndsALoginWithAPasswordAfterSevenLifetimesOfAToken) {
  const Timestamp end = node.clock().wall_time() + 7 * 24h;
  contract::LoginResponse login = log_in("ann", "password of ann").value();
  while (node.clock().wall_time() + 23h < end) {
    node.clock().advance(23h);
    login = service::renew_login(node.services(), node.make_context("Bearer " + login.token)).value();
  }
  EXPECT_EQ(login.expires_at, end);
  node.clock().advance(23h);
  EXPECT_FALSE(authenticate(login));
}

TEST_F(LoginTest, DoesNotExtendASingleSignOn) {
  const contract::LoginResponse first = sign_on("1", "mei").value();
  node.clock().advance(23h);
  const contract::LoginResponse renewed =
      service::renew_login(node.services(), node.make_context("Bearer " + first.token)).value();
  EXPECT_EQ(renewed.expires_at, first.expires_at);
  node.clock().advance(1h);
  EXPECT_FALSE(authenticate(renewed));
}

TEST_F(LoginTest, EndsAllRenewedTokensOfThisLoginAtLogout) {
  const contract::LoginResponse first = log_in("ann", "password of ann").value(),
                                other = log_in("ann", "password of ann").value();
  node.clock().advance(1h);
  const contract::LoginResponse renewed =
      service::renew_login(node.services(), node.make_context("Bearer " + first.token)).value();
  ASSERT_TRUE(node.run(log_out(node.services(), node.make_context("Bearer " + first.token))));
  EXPECT_FALSE(authenticate(first));
  EXPECT_FALSE(authenticate(renewed));
  EXPECT_TRUE(authenticate(other));
  // This also holds after the token of the logout would have expired, and the directory is rebuilt.
  node.clock().advance(23h + 30min);
  admin = node.admin_context();
  make("bob", "password of bob");
  EXPECT_FALSE(authenticate(renewed));
}

TEST_F(LoginTest, RenewsLoginsOnlyOfUsers) {
  EXPECT_EQ(service::renew_login(node.services(), node.anonymous_context()).error().code, Code::unauthenticated);
}

TEST_F(LoginTest, RejectsALogoutWithoutALogin) {
  EXPECT_EQ(node.run(log_out(node.services(), node.anonymous_context())).error().code, Code::unauthenticated);
  RequestContext key = node.system_context();
  key.caller = std::make_shared<identity::Caller>(
      identity::Caller{.kind = identity::Caller::Kind::access_key, .name = "key:ck_1"});
  EXPECT_EQ(node.run(log_out(node.services(), key)).error().code, Code::invalid_argument);
}

TEST_F(LoginTest, EndsAllTokensWhenAUserChangesTheirPassword) {
  const contract::LoginResponse login = log_in("ann", "password of ann").value();
  const RequestContext ann = node.make_context("Bearer " + login.token);
  EXPECT_EQ(node.run(set_password(node.services(), ann, "ann", "a new password", {})).error().code,
            Code::invalid_argument);
  EXPECT_EQ(node.run(set_password(node.services(), ann, "ann", "a new password", "wrong password")).error().code,
            Code::permission_denied);
  EXPECT_EQ(last("user.password").outcome, "permission_denied");
  EXPECT_EQ(node.run(set_password(node.services(), ann, "ann", "short", "password of ann")).error().code,
            Code::invalid_argument);
  EXPECT_TRUE(authenticate(login));
  ASSERT_TRUE(node.run(set_password(node.services(), ann, "ann", "a new password", "password of ann")));
  EXPECT_FALSE(authenticate(login));
  EXPECT_FALSE(log_in("ann", "password of ann"));
  EXPECT_TRUE(log_in("ann", "a new password"));
}

TEST_F(LoginTest, RequiresTheCurrentPasswordAlsoFromAdministratorsForTheirOwn) {
  node.create_user("bob", {{.role = Role::admin, .scope = {}}});
  const RequestContext bob = node.make_context(node.make_bearer_token("bob"));
  EXPECT_EQ(node.run(set_password(node.services(), bob, "bob", "a thief's password", {})).error().code,
            Code::invalid_argument);
  EXPECT_EQ(node.run(set_password(node.services(), bob, "bob", "a thief's password", "a guess")).error().code,
            Code::permission_denied);
  EXPECT_EQ(node.run(put_user(node.services(), bob, {.name = "bob", .password = "a thief's password"})).error().code,
            Code::invalid_argument);
  EXPECT_TRUE(node.run(set_password(node.services(), bob, "ann", "another password", {})));
}

TEST_F(LoginTest, RejectsAPasswordChangeBasedOnAnOldPassword) {
  const RequestContext victim = node.make_context(node.make_bearer_token("ann")),
                       thief = node.make_context(node.make_bearer_token("ann"));
  node.state_machine().pause();
  const auto changing =
      node.start(set_password(node.services(), victim, "ann", "the victim's new one", "password of ann"));
  // Committed, but not applied to the directory yet.
  node.run_until([&] { return node.state_machine().has_pending_batches(); });
  // This thread still accepts the old password.
  const auto stealing = node.start(set_password(node.services(), thief, "ann", "the thief's own", "password of ann"));
  node.run_until([&] { return node.state_machine().has_pending_batches(2); });
  node.state_machine().resume();
  ASSERT_TRUE(changing->wait_for_result());
  EXPECT_EQ(stealing->wait_for_result().error().code, Code::conflict);
  EXPECT_FALSE(log_in("ann", "the thief's own"));
  EXPECT_TRUE(log_in("ann", "the victim's new one"));
}

TEST_F(LoginTest, LetsAnAdministratorSetAPasswordDuringAChangeByTheUser) {
  const RequestContext ann = node.make_context(node.make_bearer_token("ann"));
  node.state_machine().pause();
  const auto changing = node.start(set_password(node.services(), ann, "ann", "a new password", "password of ann"));
  node.run_until([&] { return node.state_machine().has_pending_batches(); });
  const auto taking = node.start(set_password(node.services(), admin, "ann", "the administrator's", {}));
  node.run_until([&] { return node.state_machine().has_pending_batches(2); });
  node.state_machine().resume();
  ASSERT_TRUE(changing->wait_for_result());
  EXPECT_TRUE(taking->wait_for_result());
  EXPECT_TRUE(log_in("ann", "the administrator's"));
}

TEST_F(LoginTest, RejectsAPasswordChangeAfterALogoutDuringTheCheck) {
  const contract::LoginResponse login = log_in("ann", "password of ann").value();
  const RequestContext ann = node.make_context("Bearer " + login.token);
  const auto changing = node.start(set_password(node.services(), ann, "ann", "a new password", "password of ann"));
  EXPECT_FALSE(changing->done()) << "a worker looks at the password";
  auto content = identity::UserDirectory::Snapshot{.users = all_users(node.services())};
  content.revoked_tokens.emplace(ann.caller->token_id, ann.caller->expires_at);
  replace_user_directory(node.services(), std::make_shared<identity::UserDirectory>(
                                              std::move(content), node.services().user_directory->auth_policy()));
  EXPECT_EQ(changing->wait_for_result().error().code, Code::unauthenticated);
  EXPECT_TRUE(log_in("ann", "password of ann"));
}

TEST_F(LoginTest, LimitsGuessesOfTheCurrentPasswordInPasswordChanges) {
  const RequestContext ann = node.make_context(node.make_bearer_token("ann"));
  for (int i = 0; i < 5; ++i)
    ASSERT_FALSE(node.run(set_password(node.services(), ann, "ann", "a new password", "wrong password")));
  EXPECT_EQ(node.run(set_password(node.services(), ann, "ann", "a new password", "password of ann")).error().code,
            Code::exhausted);
}

TEST_F(LoginTest, LetsOnlyAdministratorsSetPasswordsOfOthers) {
  make("bob", "password of bob");
  const RequestContext bob = node.make_context(node.make_bearer_token("bob"));
  EXPECT_EQ(node.run(set_password(node.services(), bob, "ann", "a new password", "password of ann")).error().code,
            Code::permission_denied);
  EXPECT_EQ(last("user.password").actor, "bob");
  ASSERT_TRUE(node.run(set_password(node.services(), admin, "ann", "a new password", {})));
  EXPECT_TRUE(log_in("ann", "a new password"));
  EXPECT_EQ(node.run(set_password(node.services(), admin, "carl", "a new password", {})).error().code, Code::not_found);
}

}  // namespace
}  // namespace cc::service
