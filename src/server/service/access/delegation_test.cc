// Nobody grants more than they have, or for longer.
#include <functional>
#include <map>
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/access/access_keys.h"
#include "server/service/access/access_report.h"
#include "server/service/access/teams.h"
#include "server/service/access/users.h"
#include "server/service/configs/configs.h"
#include "server/service/scopes/scopes.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

// The user "lead" administers the team sales, which has the application shop. The team retail has ledger and the shared
// config redis.yaml, and requires an approval in prod. So does prod itself. Ann and Bob have no roles.
class Company {
 public:
  using Flags = std::map<std::string, bool>;

  Company() {
    node.create_teams({"sales", "retail"});
    for (const char* const user : {"lead", "ann", "bob"})
      node.create_user(user, {});
    EXPECT_TRUE(add_member("admin", {.team = {"sales"}, .user = "lead", .admin = true}));
    EXPECT_TRUE(
        run("admin", put_environment, contract::PutEnvironmentRequest{.values = {.name = "prod", .approvals = 1}}));
    EXPECT_TRUE(run("admin", put_team_rules,
                    contract::PutTeamRulesRequest{.team = {"retail"}, .environment = "prod", .approvals = 1}));
    EXPECT_TRUE(put_app("admin", {.name = "shop", .team = "sales"}));
    EXPECT_TRUE(put_app("admin", {.name = "ledger", .team = "retail"}));
    EXPECT_TRUE(put_app("admin", {.name = "application", .config_teams = TeamByConfigName{{"redis.yaml", "retail"}}}));
  }

  // A principal is the name of a user, or an access key.
  std::string authorization(const std::string& principal) {
    return principal.starts_with("ck_") ? "Bearer " + principal : node.make_bearer_token(principal);
  }
  // Null for an access key that is paused or revoked.
  identity::CallerPtr find_caller(const std::string& principal) {
    return node.services()
        .user_directory->authenticate(authorization(principal), "10.0.0.1", node.clock().wall_time())
        .value_or(nullptr);
  }
  bool can(const std::string& principal, Permission permission, std::string_view environment,
           std::string_view application) {
    const identity::CallerPtr caller = find_caller(principal);
    return caller && caller->has_permission(permission, environment, application);
  }

  template <class T, class... Params, class... Args>
  Result<T> run(const std::string& principal,
                Task<Result<T>> (*operation)(ServiceContext&, const RequestContext&, Params...), Args... args) {
    const RequestContext ctx = node.make_context(authorization(principal));
    return node.run(operation(node.services(), ctx, std::move(args)...));
  }
  Result<PutResult<Application>> put_app(const std::string& principal, contract::PutApplicationRequest request) {
    return run(principal, put_application, std::move(request));
  }
  Result<CommitResult> add_member(const std::string& principal, contract::TeamMemberRequest request) {
    return run(principal, add_or_remove_team_member, std::move(request), false);
  }
  Result<CommitResult> grant(const std::string& principal, std::string user, Grant role) {
    return run(principal, add_or_revoke_grant, std::move(user), std::move(role), false);
  }
  std::string create_key(const std::string& principal, contract::CreateAccessKeyRequest request) {
    return run(principal, create_access_key, std::move(request)).value().token;
  }
  // Returns the environments in which the access report says that `user` reveals the shared application's secrets.
  std::vector<std::string> reported_shared_secrets(const std::string& user) {
    const auto report = run("admin", build_access_report, contract::AccessReportQuery{.application = "application"});
    const auto entry = std::ranges::find(report.value().items, user, &contract::AccessReportEntry::name);
    return entry == report->items.end() ? std::vector<std::string>() : entry->reveal_environments;
  }

  TestNode node;
};

class DelegationTest : public testing::Test, protected Company {
 protected:
  const Grant emergency_in_sales{.role = Role::emergency, .scope = {.environment = "prod", .team = "sales"}};
};

TEST_F(DelegationTest, OnlyAdministratorsOfAnEnvironmentBypassItsRules) {
  node.change_grant("ann", {.role = Role::admin, .scope = {.application = "shop"}});
  node.change_grant("bob", {.role = Role::admin, .scope = {.environment = "prod"}});
  EXPECT_FALSE(can("lead", Permission::emergency, "prod", "shop"));
  EXPECT_FALSE(can("ann", Permission::emergency, "prod", "shop"));
  EXPECT_TRUE(can("bob", Permission::emergency, "prod", "shop"));
}

TEST_F(DelegationTest, HoldingTheEmergencyRoleDoesNotAllowGrantingIt) {
  node.change_grant("bob", {.role = Role::admin, .scope = {.environment = "prod"}});
  ASSERT_TRUE(grant("bob", "lead", emergency_in_sales));
  EXPECT_TRUE(can("lead", Permission::emergency, "prod", "shop"));
  EXPECT_THAT(grant("lead", "ann", emergency_in_sales).error(), HasReason("emergency_needs_environment_administrator"));
}

TEST_F(DelegationTest, ATeamWithTheEmergencyRoleGetsNoMembersFromItsAdministratorUntilItGivesItUp) {
  const contract::TeamGrantRequest request{{"sales"}, emergency_in_sales};
  ASSERT_TRUE(run("admin", add_or_revoke_team_grant, request, false));
  EXPECT_THAT(add_member("lead", {.team = {"sales"}, .user = "ann"}).error(), HasReason("team_has_role_of_others"));
  ASSERT_TRUE(run("lead", add_or_revoke_team_grant, request, true));
  EXPECT_TRUE(add_member("lead", {.team = {"sales"}, .user = "ann"}));
}

TEST_F(DelegationTest, MovingAnApplicationDoesNotExtendTheEmergencyRole) {
  node.change_grant("lead", emergency_in_sales);
  ASSERT_TRUE(add_member("admin", {.team = {"retail"}, .user = "lead", .admin = true}));
  EXPECT_THAT(put_app("lead", {.name = "ledger", .team = "sales"}).error(), HasReason("team_has_emergency_role"));
  EXPECT_TRUE(put_app("lead", {.name = "shop", .team = "retail"}));
}

TEST_F(DelegationTest, NothingLeavesTheRulesOfATeamWithoutItsAdministrators) {
  for (const char* const application : {"ledger", "application"})
    node.change_grant("ann", {.role = Role::admin, .scope = {.application = application}});
  const auto assign = [&](const std::string& config, const std::string& team) {
    return put_app("ann", {.name = "application", .config_teams = TeamByConfigName{{config, team}}});
  };
  const HasReason is_denied("not_administrator_of_team", {{"name", "retail"}});
  EXPECT_THAT(run("ann", delete_application, contract::DeleteApplicationRequest{.name = "ledger"}).error(), is_denied);
  EXPECT_THAT(assign("redis.yaml", "").error(), is_denied);
  EXPECT_THAT(assign("redis-prod.yaml", "sales").error(), is_denied) << "a variant has the rules of redis.yaml";
  EXPECT_TRUE(assign("kafka.yaml", "sales"));
}

TEST_F(DelegationTest, AnAdministratorOfTheEnvironmentOpensAnApplicationAndItsOwnCanCloseIt) {
  node.change_grant("bob", {.role = Role::admin, .scope = {.environment = "prod"}});
  const Flags open{{"prod", true}};
  EXPECT_EQ(put_app("lead", {.name = "shop", .anonymous_read = open}).error().code, Code::permission_denied);
  EXPECT_EQ(put_app("lead", {.name = "toy", .team = "sales", .anonymous_read = open}).error().code,
            Code::permission_denied);
  EXPECT_THAT(put_app("bob", {.name = "toy", .anonymous_read = open}).error(), HasReason("no_application_to_change"));
  ASSERT_TRUE(put_app("bob", {.name = "shop", .anonymous_read = open}));
  EXPECT_TRUE(can("ann", Permission::read, "prod", "shop"));
  ASSERT_TRUE(put_app("lead", {.name = "shop", .anonymous_read = Flags{{"prod", false}}}));
  EXPECT_FALSE(can("ann", Permission::read, "prod", "shop"));
}

TEST_F(DelegationTest, NobodyGivesThemselvesARoleThatOutlastsTheirOwn) {
  node.change_grant("ann", {.role = Role::admin, .scope = {.team = "sales"}});
  EXPECT_THAT(grant("lead", "lead", {.role = Role::admin, .scope = {.application = "shop"}}).error(),
              HasReason("grant_to_self"));
  EXPECT_THAT(add_member("ann", {.team = {"sales"}, .user = "ann"}).error(), HasReason("grant_to_self"));
  EXPECT_TRUE(add_member("lead", {.team = {"sales"}, .user = "lead", .admin = false})) << "stepping down is allowed";
}

TEST_F(DelegationTest, NobodyKeepsARoleByGivingItToTheirOwnTeam) {
  node.change_grant("lead", {.role = Role::admin, .scope = {.application = "ledger"}});
  const auto grant_to_sales = [&](const char* application) {
    const Grant role{.role = Role::publisher, .scope = {.application = application}};
    return run("lead", add_or_revoke_team_grant, contract::TeamGrantRequest{.team = {"sales"}, .grant = role}, false);
  };
  EXPECT_THAT(grant_to_sales("ledger").error(), HasReason("grant_to_self"));
  EXPECT_TRUE(grant_to_sales("shop"));
}

TEST_F(DelegationTest, AKeyRevealsTheSharedSecretsThatItsCreatorCould) {
  const std::string of_admin = create_key("admin", {.applications = {"shop"}});
  const std::string of_lead = create_key("lead", {.applications = {"shop"}});
  EXPECT_TRUE(can(of_admin, Permission::reveal, "prod", "application"));
  EXPECT_TRUE(can(of_lead, Permission::reveal, "prod", "shop"));
  EXPECT_THAT(find_caller(of_lead)->require_permission(Permission::reveal, "prod", "application").error(),
              HasReason("key_without_shared_secrets", {{"application", "shop"}, {"environment", "prod"}}));
}

TEST_F(DelegationTest, AnApplicationsKeyKeepsTheSharedSecretsButIsListedOnceItsCreatorLosesThem) {
  const Grant secrets{.role = Role::secrets, .scope = {.application = "application"}};
  node.change_grant("lead", secrets);
  const std::string key = create_key("lead", {.applications = {"shop"}});
  const auto replace_reason = [&] {
    const std::vector<AccessKey> keys{*node.services().user_directory->access_keys().begin()};
    return run("admin", describe_access_keys, keys).value().front().replace_reason;
  };
  EXPECT_EQ(replace_reason(), "");
  node.change_grant("lead", secrets, true);
  EXPECT_TRUE(can(key, Permission::reveal, "prod", "application"));
  EXPECT_EQ(replace_reason(), "creator_left");
}

TEST_F(DelegationTest, TheOwnerGrantsSharedSecretsToAnApplicationInOneEnvironment) {
  node.change_grant("ann", {.role = Role::admin, .scope = {.environment = "prod", .application = "application"}});
  ASSERT_TRUE(put_app("lead", {.name = "toy", .team = "sales"}));
  const std::string key = create_key("lead", {.applications = {"shop"}});
  const Flags in_prod{{"prod", true}};
  EXPECT_EQ(put_app("lead", {.name = "shop", .shared_secrets = in_prod}).error().code, Code::permission_denied);
  EXPECT_THAT(reported_shared_secrets("lead"), testing::IsEmpty());

  EXPECT_EQ(put_app("ann", {.name = "shop", .shared_secrets = in_prod}).value().item.team, "") << "Ann cannot see shop";
  EXPECT_TRUE(can(key, Permission::reveal, "prod", "application"));
  EXPECT_FALSE(can(key, Permission::reveal, "dev", "application"));
  for (const contract::CreateAccessKeyRequest& other :
       std::vector<contract::CreateAccessKeyRequest>{{.applications = {"toy"}},
                                                     {.applications = {"shop"}, .environment = "dev"},
                                                     {.applications = {"shop"}, .role = Role::publisher},
                                                     {.applications = {"shop"}, .can_read_secrets = false}})
    EXPECT_FALSE(can(create_key("lead", other), Permission::reveal, "prod", "application"));
  EXPECT_THAT(reported_shared_secrets("lead"), testing::ElementsAre("prod"));

  ASSERT_TRUE(put_app("ann", {.name = "shop", .shared_secrets = Flags{{"prod", false}}}));
  EXPECT_FALSE(can(key, Permission::reveal, "prod", "application"));
}

// The team's administrator, everybody to whom they give something, and all their access keys act at random.
class RandomTeamActions : private Company {
 public:
  explicit RandomTeamActions(unsigned seed) : random_(seed), has_shared_secrets_in_dev_(seed % 2 == 0) {
    if (!has_shared_secrets_in_dev_) return;
    EXPECT_TRUE(put_app("admin", {.name = "shop", .shared_secrets = Flags{{"dev", true}}}));
  }

  // Counts the actions that were accepted, by name.
  void run_and_check(int steps, std::map<std::string, int>& accepted) {
    const std::vector<std::string> reported = reported_shared_secrets("lead");
    ASSERT_EQ(reported, has_shared_secrets_in_dev_ ? std::vector<std::string>{"dev"} : std::vector<std::string>());
    const std::vector<Action> all_actions = actions();
    std::string history;
    for (int step = 0; step < steps; ++step) {
      const std::string actor = one_in(2) ? "lead" : pick(principals_);
      if (!find_caller(actor)) continue;
      const Action& action = all_actions[random_() % all_actions.size()];
      const bool is_accepted = action.attempt(actor);
      accepted[action.name] += is_accepted ? 1 : 0;
      if (!is_accepted) continue;
      history += fmt::format("{}: {}\n", actor, action.name);
      ASSERT_EQ(find_gained_permission(), "") << history;
    }
  }

 private:
  struct Action {
    std::string name;
    std::function<bool(const std::string& actor)> attempt;
  };

  // States what the administrator has at first, independently of the code that decides it.
  bool lead_had(Permission permission, const ConfigAddress& address) const {
    if (address.application == "shop" || address.application == "toy") return permission != Permission::emergency;
    if (address.application != "application") return false;
    return permission == Permission::read ||
           (permission == Permission::reveal && has_shared_secrets_in_dev_ && address.environment == "dev");
  }

  std::string find_gained_permission() {
    if (node.services().user_directory->anonymous_caller().has_permission_anywhere(Permission::read))
      return "anonymous callers can read";
    for (const std::string& principal : principals_) {
      const identity::CallerPtr caller = find_caller(principal);
      if (!caller) continue;
      for (const char* const environment : {"", "dev", "prod"}) {
        for (const char* const application : {"", "shop", "toy", "ledger", "Ledger", "application"}) {
          const ConfigAddress address{environment, application, "default", "redis.yaml"};
          for (const Permission permission : kAllPermissions) {
            if (caller->has_permission(permission, address) && !lead_had(permission, address))
              return fmt::format("{} has {} for {}", caller->name, to_string(permission), address.to_string());
          }
        }
      }
    }
    return "";
  }

  bool one_in(unsigned count) { return random_() % count == 0; }
  std::string pick(const std::vector<std::string>& names) { return names[random_() % names.size()]; }
  // Most choices stay within the team, so that sequences get far.
  std::string any_application() {
    return one_in(3) ? pick({"ledger", "Ledger", "application"}) : pick({"shop", "toy"});
  }
  std::string any_team() { return one_in(4) ? pick({"retail", ""}) : "sales"; }
  std::string any_user() { return pick({"ann", "bob", "ann", "bob", "lead"}); }
  Role any_role() { return static_cast<Role>(random_() % static_cast<unsigned>(Role::key_admin)); }
  Grant any_grant() {
    Grant chosen{.role = any_role(), .scope = {.environment = pick({"", "dev", "prod"})}};
    if (one_in(2)) {
      chosen.scope.application = any_application();
    } else {
      chosen.scope.team = any_team();
    }
    return chosen;
  }

  bool attempt_put_application(const std::string& actor) {
    contract::PutApplicationRequest request{.name = any_application()};
    if (one_in(2)) request.team = any_team();
    if (one_in(4)) request.anonymous_read = Flags{{pick({"dev", "prod"}), !one_in(4)}};
    if (one_in(4)) request.shared_secrets = Flags{{pick({"dev", "prod"}), !one_in(4)}};
    if (one_in(8)) request.config_teams = TeamByConfigName{{"redis.yaml", any_team()}};
    return put_app(actor, std::move(request)).has_value();
  }
  bool attempt_create_key(const std::string& actor) {
    contract::CreateAccessKeyRequest request{.environment = pick({"", "dev", "prod"})};
    for (auto count = random_() % 3; count > 0; --count)
      request.applications.push_back(any_application());
    if (one_in(3)) request.role = any_role();
    if (one_in(3)) request.can_read_secrets = one_in(2);
    const auto created = run(actor, create_access_key, std::move(request));
    if (created) principals_.push_back(created->token);
    return created.has_value();
  }
  bool attempt_publish(const std::string& actor) {
    const ConfigAddress address{pick({"dev", "prod"}), any_application(), "default", "a.txt"};
    RequestContext ctx = node.make_context(authorization(actor));
    if (one_in(2)) ctx.emergency_reason = "quicker";
    const auto published = node.run(
        publish_config(node.services(), ctx, {.address = address, .source = NewContent{std::to_string(random_())}}));
    EXPECT_FALSE(published && address.environment == "prod") << actor << " has skipped the approval";
    return published.has_value();
  }

  std::vector<Action> actions() {
    using Actor = const std::string&;
    return {{"put an application", [this](Actor actor) { return attempt_put_application(actor); }},
            {"create a key", [this](Actor actor) { return attempt_create_key(actor); }},
            {"publish", [this](Actor actor) { return attempt_publish(actor); }},
            {"delete an application",
             [this](Actor actor) {
               const contract::DeleteApplicationRequest request{.name = any_application(), .with_configs = true};
               return one_in(4) && run(actor, delete_application, request).has_value();
             }},
            {"change a user's role",
             [this](Actor actor) {
               const std::string user = any_user();
               const Grant role = any_grant();
               return run(actor, add_or_revoke_grant, user, role, one_in(8)).has_value();
             }},
            {"change a team's role",
             [this](Actor actor) {
               const contract::TeamGrantRequest request{{any_team()}, any_grant()};
               return run(actor, add_or_revoke_team_grant, request, one_in(8)).has_value();
             }},
            {"change a member",
             [this](Actor actor) {
               const contract::TeamMemberRequest request{.team = {any_team()}, .user = any_user(), .admin = !one_in(3)};
               return run(actor, add_or_remove_team_member, request, one_in(8)).has_value();
             }},
            {"lower the approvals", [this](Actor actor) {
               if (one_in(2))
                 return run(actor, put_environment,
                            contract::PutEnvironmentRequest{.values = {.name = "prod", .approvals = 0}})
                     .has_value();
               const contract::PutTeamRulesRequest request{.team = {any_team()}, .environment = "prod", .approvals = 0};
               return run(actor, put_team_rules, request).has_value();
             }}};
  }

  std::mt19937 random_;
  const bool has_shared_secrets_in_dev_;
  std::vector<std::string> principals_{"lead", "ann", "bob"};
};

TEST(DelegationProperty, NoSequenceOfATeamAdministratorsActionsYieldsAPermissionThatTheyLacked) {
  std::map<std::string, int> accepted;
  for (unsigned seed = 0; seed < 12 && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    RandomTeamActions(seed).run_and_check(200, accepted);
  }
  EXPECT_THAT(accepted, testing::Each(testing::Pair(testing::_, testing::Gt(0)))) << "each kind of action took effect";
}

}  // namespace
}  // namespace cc::service
