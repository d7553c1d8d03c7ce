#include "server/service/access/session_cache.h"

#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

TEST(Sessions, ReuseTheSessionOfAVerifiedCredential) {
  TestNode node;
  const std::string token = node.make_bearer_token("admin");
  EXPECT_EQ(node.make_context(token).session, node.make_context(token).session);
  EXPECT_EQ(node.make_context(token).caller, node.make_context(token).caller);
  EXPECT_NE(node.make_context(node.make_bearer_token("admin")).session, node.make_context(token).session);
}

TEST(Sessions, RejectAnExpiredTokenAlsoFromTheCache) {
  TestNode node;
  const std::string token = node.make_bearer_token("admin", std::chrono::minutes(5));
  auto& services = node.services();
  ASSERT_TRUE(services.sessions.get_or_create(services.user_directory, token, "10.0.0.1", node.clock().wall_time()));
  node.clock().advance(std::chrono::minutes(6));
  const auto session =
      services.sessions.get_or_create(services.user_directory, token, "10.0.0.1", node.clock().wall_time());
  ASSERT_FALSE(session);
  EXPECT_EQ(session.error().code, Code::unauthenticated);
}

TEST(Sessions, RejectARevokedTokenAlsoFromTheCache) {
  TestNode node;
  const std::string token = node.make_bearer_token("admin");
  const RequestContext before = node.make_context(token);
  log::Command command;
  command.mutable_revoke_token()->set_token_id(node.last_token_id());
  command.mutable_revoke_token()->set_user("admin");
  command.mutable_revoke_token()->set_expires_ms(
      (node.clock().wall_time() + std::chrono::hours(1)).time_since_epoch().count());
  node.must_propose(std::move(command));
  auto& services = node.services();
  EXPECT_FALSE(services.sessions.get_or_create(services.user_directory, token, "10.0.0.1", node.clock().wall_time()));
  EXPECT_FALSE(before.session->resolve_caller(services.user_directory, node.clock().wall_time()));
}

TEST(Sessions, RejectAKeyFromAnotherAddressAlsoFromTheCache) {
  TestNode node;
  const auto key = identity::generate_access_key();
  log::Command command;
  auto& create = *command.mutable_create_access_key();
  create.set_id(key.id);
  create.set_secret_hash(key.secret_hash);
  create.add_applications("shop");
  create.add_allowed_ips("10.0.0.0/24");
  log::Command application;
  application.mutable_put_application()->set_name("shop");
  node.must_propose(std::move(application));
  node.must_propose(std::move(command));
  auto& services = node.services();
  const std::string bearer = "Bearer " + key.plaintext;
  EXPECT_TRUE(services.sessions.get_or_create(services.user_directory, bearer, "10.0.0.1", node.clock().wall_time()));
  EXPECT_FALSE(services.sessions.get_or_create(services.user_directory, bearer, "10.0.1.1", node.clock().wall_time()));
  EXPECT_TRUE(services.sessions.get_or_create(services.user_directory, bearer, "10.0.0.2", node.clock().wall_time()));
}

TEST(Sessions, OfSignedRequestsAreNotFoundByTheIdOfTheirKey) {
  TestNode node;
  const auto key = identity::generate_access_key();
  log::Command command;
  auto& create = *command.mutable_create_access_key();
  create.set_id(key.id);
  create.set_secret_hash(key.secret_hash);
  create.add_applications("shop");
  log::Command application;
  application.mutable_put_application()->set_name("shop");
  node.must_propose(std::move(application));
  node.must_propose(std::move(command));
  auto& services = node.services();
  const Timestamp now = node.clock().wall_time();
  ASSERT_TRUE(services.sessions.get_or_create(services.user_directory, services.user_directory->access_keys().at(0),
                                              "10.0.0.1", now));
  EXPECT_FALSE(services.sessions.get_or_create(services.user_directory, key.id, "10.0.0.1", now));
}

TEST(Sessions, KeepOnlyUsedOnesBeyondTheLimit) {
  TestNode node;
  auto& services = node.services();
  SessionCache sessions(4);
  std::vector<SessionPtr> held;
  const auto open = [&](int host) {
    return *sessions.get_or_create(services.user_directory, "", "10.0.0." + std::to_string(host),
                                   node.clock().wall_time());
  };
  for (int i = 0; i < 4; ++i)
    open(i);
  for (int i = 4; i < 20; ++i) {
    held.push_back(open(i));
    EXPECT_LE(sessions.size(), std::max<std::size_t>(4, held.size() + 4));
  }
  EXPECT_EQ(open(10), held[6]);
  held.clear();
  for (int i = 20; i < 100; ++i)
    open(i);
  EXPECT_LE(sessions.size(), 4u) << "as few as before there were so many in use";
}

// A waiting task in a session; counts how often it was woken.
class SessionWaiter {
 public:
  explicit SessionWaiter(SessionPtr session) : session_(std::move(session)) {}
  int woken = 0;

 private:
  SessionPtr session_;
  SessionListener listener_{*session_, [this] { ++woken; }};
};

TEST(Sessions, WakeWaitingRequestsOnlyForChangesOfTheirOwnPermissions) {
  TestNode node;
  node.create_user("vera", {{.role = Role::viewer}});
  node.create_user("paul", {{.role = Role::publisher}});
  SessionWaiter vera(node.make_context(node.make_bearer_token("vera")).session),
      paul(node.make_context(node.make_bearer_token("paul")).session);
  node.change_grant("paul", {.role = Role::admin});
  EXPECT_EQ(paul.woken, 1);
  EXPECT_EQ(vera.woken, 0);
  node.change_grant("vera", {.role = Role::developer});
  EXPECT_EQ(paul.woken, 1);
  EXPECT_EQ(vera.woken, 1);
}

TEST(Sessions, WakeWaitingRequestsForChangesOfTeams) {
  TestNode node;
  node.create_teams({"sales", "finance"});
  node.create_user("vera", {{.role = Role::viewer, .scope = {.team = "sales"}}});
  SessionWaiter vera(node.make_context(node.make_bearer_token("vera")).session);
  const auto put = [&](const std::string& description, const std::string& team) {
    log::Command command;
    command.mutable_put_application()->set_name("shop");
    command.mutable_put_application()->set_description(description);
    command.mutable_put_application()->set_team(team);
    node.must_propose(std::move(command));
  };
  put("ann", "sales");
  EXPECT_EQ(vera.woken, 1);
  const auto teams = node.services().user_directory->application_teams();
  put("bob", "sales");
  EXPECT_EQ(node.services().user_directory->application_teams(), teams)
      << "equal ones are not even compared by each session";
  EXPECT_EQ(vera.woken, 1);
  put("bob", "finance");
  EXPECT_EQ(vera.woken, 2);
}

TEST(Sessions, EndOnlyTheSessionsOfALoggedOutToken) {
  TestNode node;
  const std::string token = node.make_bearer_token("admin"), id = node.last_token_id(),
                    other = node.make_bearer_token("admin");
  RequestContext ctx = node.make_context(token);
  SessionWaiter waiter(ctx.session), others(node.make_context(other).session);
  const auto directory = node.services().user_directory;
  log::Command command;
  command.mutable_revoke_token()->set_token_id(id);
  command.mutable_revoke_token()->set_user("admin");
  command.mutable_revoke_token()->set_expires_ms(
      (node.clock().wall_time() + std::chrono::hours(1)).time_since_epoch().count());
  node.must_propose(std::move(command));
  EXPECT_EQ(node.services().user_directory, directory) << "the users were not read again";
  EXPECT_EQ(waiter.woken, 1);
  EXPECT_EQ(others.woken, 0);
  EXPECT_FALSE(ctx.session->resolve_caller(node.services().user_directory, node.clock().wall_time()));
  EXPECT_ANY_THROW(node.make_context(token));
  EXPECT_NO_THROW(node.make_context(other));

  node.create_user("ann", {});
  EXPECT_NE(node.services().user_directory, directory);
  EXPECT_ANY_THROW(node.make_context(token)) << "the new directory knows";
}

TEST(Sessions, WakeAllWaitingRequestsAtShutdown) {
  TestNode node;
  SessionWaiter first(node.make_context(node.make_bearer_token("admin")).session),
      other(node.anonymous_context().session);
  cancel_waiting_requests(node.services());
  EXPECT_EQ(first.woken, 1);
  EXPECT_EQ(other.woken, 1);
}

}  // namespace
}  // namespace cc::service
