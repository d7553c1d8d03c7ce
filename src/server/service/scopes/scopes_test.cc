#include "server/service/scopes/scopes.h"

#include <memory>
#include <utility>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/audit/audit_queries.h"
#include "server/service/cluster/status.h"
#include "server/service/configs/configs.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ScopesTest : public testing::Test {
 protected:
  template <class T>
  static std::vector<std::string> item_names(const Result<Page<T>>& page) {
    std::vector<std::string> names;
    for (const T& item : page.value().items)
      names.push_back(item.name);
    return names;
  }
  Result<PutResult<Environment>> put_env(const RequestContext& ctx, EnvironmentUpdate change) {
    return node.run(put_environment(node.services(), ctx, {.values = std::move(change)}));
  }
  Result<PutResult<Application>> put_app(const RequestContext& ctx, PutApplicationRequest change) {
    return node.run(put_application(node.services(), ctx, std::move(change)));
  }
  std::vector<std::string> environments(const RequestContext& ctx) {
    return item_names(node.run(list_environments(node.services(), ctx, {})));
  }
  std::vector<std::string> applications(const RequestContext& ctx) {
    return item_names(node.run(list_applications(node.services(), ctx, {})));
  }
  RequestContext user(const std::string& name, Grant grant) {
    node.create_user(name, {std::move(grant)});
    return node.make_context(node.make_bearer_token(name));
  }

  TestNode node;
};

TEST_F(ScopesTest, ACopyOfASecretNeedsThePermissionToRevealIt) {
  const ConfigAddress address = ConfigAddress::parse("dev/shop/default/a.properties").value();
  ASSERT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = address, .source = NewContent{"a=1\n"}, .secret = true})));
  RequestContext ctx = user("vera", {.role = Role::viewer, .scope = {}});
  const auto copy_with = [&](Role role, const char* environment) {
    identity::Caller caller = *ctx.caller;
    caller.grants.push_back({.role = role, .scope = {.environment = environment, .application = {}, .team = {}}});
    ctx.caller = std::make_shared<const identity::Caller>(std::move(caller));
    return node.run(copy_environment(node.services(), ctx, {.target = {.values = {.name = "test"}}, .source = "dev"}));
  };
  const auto refused = copy_with(Role::admin, "test");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::permission_denied);
  EXPECT_THAT(environments(node.admin_context()), testing::Not(testing::Contains("test")));
  EXPECT_TRUE(copy_with(Role::secrets, "dev"));
}

TEST_F(ScopesTest, CreatesChangesReadsAndDeletesAnEnvironment) {
  const auto created = put_env(node.admin_context(), {.name = "test", .description = "for tests"}).value();
  EXPECT_TRUE(created.created);
  EXPECT_EQ(created.item.description, "for tests");
  const auto same = put_env(node.admin_context(), {.name = "test", .description = {}}).value();
  EXPECT_FALSE(same.created);
  EXPECT_EQ(same.item.description, "for tests") << "what is absent stays";
  EXPECT_EQ(put_env(node.admin_context(), {.name = "test", .description = ""}).value().item.description, "");
  EXPECT_THAT(environments(node.admin_context()), ElementsAre("dev", "prod", "test"));
  EXPECT_EQ(node.run(read_environment(node.services(), node.admin_context(), "test")).value().name, "test");
  EXPECT_TRUE(node.run(delete_environment(node.services(), node.admin_context(), "test")));
  EXPECT_EQ(node.run(read_environment(node.services(), node.admin_context(), "test")).error().code, Code::not_found);
  EXPECT_EQ(node.run(delete_environment(node.services(), node.admin_context(), "test")).error().code, Code::not_found);
  for (const char* bad : {"", "a/b", "..", "a\nb"})
    EXPECT_EQ(put_env(node.admin_context(), {.name = bad, .description = {}}).error().code, Code::invalid_argument);
  EXPECT_EQ(put_env(node.admin_context(), {.name = "x", .description = std::string(5000, 'x')}).error().code,
            Code::invalid_argument);
}

TEST_F(ScopesTest, ListsEnvironmentsByOrderThenByName) {
  EXPECT_TRUE(put_env(node.admin_context(),
                      {.name = "prod", .description = {}, .sort_order = 3, .color = "red", .production = true}));
  EXPECT_TRUE(put_env(node.admin_context(), {.name = "test", .description = {}, .sort_order = 2}));
  EXPECT_TRUE(put_env(node.admin_context(), {.name = "late", .description = {}, .sort_order = 12}));
  EXPECT_TRUE(put_env(node.admin_context(), {.name = "all", .description = {}}));
  EXPECT_THAT(environments(node.admin_context()), ElementsAre("test", "prod", "late", "all", "dev"));
  std::vector<std::string> one_by_one;
  for (PageRequest page{.limit = 1};;) {
    const auto found = node.run(list_environments(node.services(), node.admin_context(), page)).value();
    one_by_one.push_back(found.items.at(0).name);
    if (found.next_cursor.empty()) break;
    page.cursor = found.next_cursor;
  }
  EXPECT_THAT(one_by_one, ElementsAre("test", "prod", "late", "all", "dev"));
  const Environment prod = node.run(read_environment(node.services(), node.admin_context(), "prod")).value();
  EXPECT_EQ(prod.color, "red");
  EXPECT_TRUE(prod.production);
}

TEST_F(ScopesTest, AcceptsOnlyKnownColors) {
  EXPECT_EQ(put_env(node.admin_context(), {.name = "dev", .description = {}, .color = "#ff0000"}).error().code,
            Code::invalid_argument);
  EXPECT_EQ(put_env(node.admin_context(), {.name = "dev", .description = {}, .sort_order = 1'000'001}).error().code,
            Code::invalid_argument);
  EXPECT_TRUE(put_env(node.admin_context(), {.name = "dev", .description = {}, .color = "blue"}));
  EXPECT_EQ(put_env(node.admin_context(), {.name = "dev", .description = {}, .color = ""}).value().item.color, "");
}

TEST_F(ScopesTest, KeepsOmittedFieldsOfAnApplication) {
  node.create_teams({"sales", "finance"});
  EXPECT_TRUE(put_app(node.admin_context(), {.name = "shop", .team = "sales"}).value().created);
  const auto changed = put_app(node.admin_context(), {.name = "shop", .team = {}, .description = "d"}).value();
  EXPECT_FALSE(changed.created);
  EXPECT_EQ(changed.item.team, "sales");
  EXPECT_EQ(changed.item.description, "d");
  EXPECT_EQ(node.services().user_directory->application_teams()->at("shop"), "sales");
  EXPECT_TRUE(node.run(delete_application(node.services(), node.admin_context(), {"shop"})));
  EXPECT_EQ(node.run(read_application(node.services(), node.admin_context(), "shop")).error().code, Code::not_found);
}

TEST_F(ScopesTest, RejectsATeamThatDoesNotExist) {
  const auto refused = put_app(node.admin_context(), {.name = "shop", .team = "sales"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::not_found);
}

TEST_F(ScopesTest, MovesAnApplicationOnlyWithThePermissionForBothTeams) {
  node.create_teams({"sales", "finance"});
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "shop", .team = "sales"}));
  const RequestContext shop_user = user("ann", {.role = Role::admin, .scope = {.application = "shop"}});
  EXPECT_EQ(put_app(shop_user, {.name = "shop", .team = ""}).error().code, Code::permission_denied);
  const RequestContext sales_user = user("bob", {.role = Role::admin, .scope = {.team = "sales"}});
  EXPECT_EQ(put_app(sales_user, {.name = "shop", .team = "finance"}).error().code, Code::permission_denied);
  EXPECT_EQ(put_app(sales_user, {.name = "shop", .team = ""}).error().code, Code::permission_denied)
      << "it would get quotas of its own";
  node.change_grant("bob", {.role = Role::admin, .scope = {.team = "finance"}});
  EXPECT_TRUE(put_app(node.make_context(node.make_bearer_token("bob")), {.name = "shop", .team = "finance"}));
}

TEST_F(ScopesTest, CreatesListsAndDeletesClusters) {
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "shop"}));
  const auto created =
      node.run(put_cluster(node.services(), node.admin_context(), {"dev", "shop", "shanghai"}, "the site")).value();
  EXPECT_TRUE(created.created);
  EXPECT_EQ(created.item.name, "shanghai");
  EXPECT_EQ(node.run(put_cluster(node.services(), node.admin_context(), {"dev", "shop", "shanghai"}, {}))
                .value()
                .item.description,
            "the site");
  EXPECT_THAT(item_names(node.run(list_clusters(node.services(), node.admin_context(), "dev", "", {}))),
              ElementsAre("shanghai"));
  EXPECT_THAT(item_names(node.run(list_clusters(node.services(), node.admin_context(), "prod", "", {}))), IsEmpty());
  EXPECT_EQ(node.run(put_cluster(node.services(), node.admin_context(), {"pord", "shop", "x"}, {})).error().code,
            Code::not_found);
  EXPECT_TRUE(node.run(delete_cluster(node.services(), node.admin_context(), {"dev", "shop", "shanghai"})));
  EXPECT_THAT(item_names(node.run(list_clusters(node.services(), node.admin_context(), "", "", {}))), IsEmpty());
}

TEST_F(ScopesTest, RejectsDeletionOfInvalidNames) {
  for (const char* bad : {"\xff", "", "..", "a\nb"}) {
    EXPECT_EQ(node.run(delete_environment(node.services(), node.admin_context(), bad)).error().code,
              Code::invalid_argument);
    EXPECT_EQ(node.run(delete_application(node.services(), node.admin_context(), {bad})).error().code,
              Code::invalid_argument);
    for (const ConfigClusterRef& name : {ConfigClusterRef{bad, "a", "b"}, {"dev", bad, "b"}, {"dev", "a", bad}})
      EXPECT_EQ(node.run(delete_cluster(node.services(), node.admin_context(), name)).error().code,
                Code::invalid_argument);
  }
}

TEST_F(ScopesTest, ListsOnlyPlacesWithReadableConfigs) {
  node.create_teams({"sales", "finance"});
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "shop", .team = "sales"}));
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "ledger", .team = "finance"}));
  ASSERT_TRUE(node.run(put_cluster(node.services(), node.admin_context(), {"dev", "shop", "a"}, {})));
  ASSERT_TRUE(node.run(put_cluster(node.services(), node.admin_context(), {"prod", "ledger", "b"}, {})));
  const RequestContext in_dev = user("ann", {.role = Role::viewer, .scope = {.environment = "dev"}});
  EXPECT_THAT(environments(in_dev), ElementsAre("dev"));
  EXPECT_THAT(applications(in_dev), ElementsAre("ledger", "shop"));
  EXPECT_THAT(item_names(node.run(list_clusters(node.services(), in_dev, "", "", {}))), ElementsAre("a"));
  EXPECT_EQ(node.run(read_environment(node.services(), in_dev, "prod")).error().code, Code::permission_denied);
  const RequestContext sales_user = user("bob", {.role = Role::viewer, .scope = {.team = "sales"}});
  EXPECT_THAT(environments(sales_user), ElementsAre("dev", "prod"));
  EXPECT_THAT(applications(sales_user), ElementsAre("shop"));
  EXPECT_EQ(node.run(read_application(node.services(), sales_user, "ledger")).error().code, Code::permission_denied);
  const RequestContext operating = user("otto", {.role = Role::operator_, .scope = {}});
  EXPECT_THAT(environments(operating), IsEmpty());
  EXPECT_THAT(applications(operating), IsEmpty());
}

TEST_F(ScopesTest, RejectsAnonymousLists) {
  const RequestContext nobody = node.anonymous_context();
  EXPECT_EQ(node.run(list_environments(node.services(), nobody, {})).error().code, Code::unauthenticated);
  EXPECT_EQ(node.run(list_applications(node.services(), nobody, {})).error().code, Code::unauthenticated);
  EXPECT_EQ(node.run(list_clusters(node.services(), nobody, "", "", {})).error().code, Code::unauthenticated);
  node.create_user("ann", {});
  EXPECT_THAT(environments(node.make_context(node.make_bearer_token("ann"))), IsEmpty());
}

TEST_F(ScopesTest, RequiresPermissionForChanges) {
  const RequestContext publisher = user("ann", {.role = Role::publisher, .scope = {}});
  EXPECT_EQ(put_env(publisher, {.name = "test"}).error().code, Code::permission_denied);
  EXPECT_EQ(put_app(publisher, {.name = "shop"}).error().code, Code::permission_denied);
  EXPECT_EQ(node.run(put_cluster(node.services(), publisher, {"dev", "shop", "a"}, {})).error().code,
            Code::permission_denied);
  EXPECT_EQ(node.run(delete_environment(node.services(), publisher, "dev")).error().code, Code::permission_denied);
  EXPECT_EQ(node.audit_records({.actor = "ann", .outcome = "permission_denied"}).size(), 4u);
}

TEST_F(ScopesTest, ChecksPermissionBeforeAnyQuery) {
  for (WorkerQueueUsage& working : node.services().worker_queue_usage)
    working.used_slots = 10'000;  // all callers are rejected
  const RequestContext nobody = node.anonymous_context();
  EXPECT_EQ(put_env(nobody, {.name = "test"}).error().code, Code::unauthenticated);
  EXPECT_EQ(put_app(nobody, {.name = "shop", .team = "sales"}).error().code, Code::unauthenticated);
  EXPECT_EQ(node.run(put_cluster(node.services(), nobody, {"dev", "shop", "a"}, {})).error().code,
            Code::unauthenticated);
  EXPECT_EQ(node.run(read_environment(node.services(), node.admin_context(), "dev")).error().code, Code::exhausted);
  EXPECT_TRUE(put_env(node.admin_context(), {.name = "test"})) << "created, although the current state cannot be read";
  node.services().worker_queue_usage = {};
}

TEST_F(ScopesTest, LetsATeamAdministratorManageOnlyItsApplications) {
  node.create_teams({"sales", "finance"});
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "ledger", .team = "finance"}));
  node.create_user("ann", {{.role = Role::admin, .scope = {.team = "sales"}}});
  const std::string ann = node.make_bearer_token("ann");
  EXPECT_TRUE(put_app(node.make_context(ann), {.name = "shop", .team = "sales"}));
  EXPECT_TRUE(put_app(node.make_context(ann), {.name = "shop", .team = {}, .description = "ann"}));
  EXPECT_EQ(put_app(node.make_context(ann), {.name = "other", .team = "finance"}).error().code,
            Code::permission_denied);
  EXPECT_EQ(put_app(node.make_context(ann), {.name = "other"}).error().code, Code::permission_denied);
  EXPECT_EQ(put_app(node.make_context(ann), {.name = "ledger", .team = "sales"}).error().code, Code::permission_denied);
}

TEST_F(ScopesTest, LetsOnlyAnAdministratorOfAllApplicationsGiveTheSharedOneATeam) {
  node.create_teams({"sales", "finance"});
  node.create_user("ann", {{.role = Role::admin, .scope = {.team = "sales"}}});
  const std::string ann = node.make_bearer_token("ann");
  const auto ann_puts_it_in = [&](const std::string& team) {
    return put_app(node.make_context(ann), {.name = "application", .team = team});
  };
  EXPECT_EQ(ann_puts_it_in("sales").error().code, Code::permission_denied);
  EXPECT_EQ(put_app(node.make_context(ann), {.name = "Application", .team = "sales"}).error().code,
            Code::permission_denied);
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "application", .team = "sales"}));
  EXPECT_TRUE(ann_puts_it_in("sales"));
  EXPECT_EQ(ann_puts_it_in("games").error().code, Code::permission_denied);
}

TEST_F(ScopesTest, HidesTheHistoryOfADeletedApplicationFromOtherTeams) {
  node.create_teams({"sales", "finance"});
  node.create_user("ann", {{.role = Role::admin, .scope = {.team = "sales"}}});
  const auto put_in_sales = [&](const std::string& name) {
    return put_app(node.make_context(node.make_bearer_token("ann")), {.name = name, .team = "sales"});
  };
  const auto publish = [&](const std::string& application) {
    log::Command command;
    auto& config = *command.mutable_publish_configs()->add_configs();
    config.mutable_address()->set_environment("dev");
    config.mutable_address()->set_application(application);
    config.mutable_address()->set_cluster("default");
    config.mutable_address()->set_name("a");
    config.set_format("text");
    config.set_content("a");
    node.must_propose(command);
    log::Command removal;
    *removal.mutable_delete_config()->mutable_address() = config.address();
    node.must_propose(removal);
  };
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "ledger", .team = "finance"}));
  ASSERT_TRUE(put_app(node.admin_context(), {.name = "payroll", .team = "finance"}));
  publish("ledger");
  for (const char* name : {"ledger", "payroll"}) {
    ASSERT_TRUE(node.run(delete_application(node.services(), node.admin_context(), {name})));
    const auto refused = put_in_sales(name);
    ASSERT_FALSE(refused) << name;
    EXPECT_EQ(refused.error().code, Code::permission_denied);
    EXPECT_THAT(refused.error(), HasReason("application_name_has_history"));
  }
  for (const char* other : {"ledger2", "ledge", "dev", "default", "a"})
    EXPECT_TRUE(put_in_sales(other)) << other;
  EXPECT_TRUE(put_app(node.admin_context(), {.name = "ledger", .team = "sales"}));
}

TEST_F(ScopesTest, DoesNotChangeAnApplicationThatIsCreatedMeanwhile) {
  node.create_teams({"sales", "finance"});
  node.create_user("ann", {{.role = Role::admin, .scope = {.team = "sales"}}});
  const std::string token = node.make_bearer_token("ann");
  for (int i = 0; i < 10; ++i) {
    const std::string name = "shop" + std::to_string(i);
    const RequestContext ann = node.make_context(token), admin = node.admin_context();
    const auto hers =
        node.start(put_application(node.services(), ann, {.name = name, .team = "sales", .description = "ann"}));
    const auto other = node.start(put_application(node.services(), admin, {.name = name, .team = "finance"}));
    ASSERT_TRUE(other->wait_for_result());
    // The result depends on the order of the requests: this one has either created the item, or changed nothing.
    if (const auto created = hers->wait_for_result()) {
      EXPECT_TRUE(created->created);
    } else {
      EXPECT_THAT(created.error().code, testing::AnyOf(Code::already_exists, Code::permission_denied));
      EXPECT_EQ(node.run(read_application(node.services(), node.admin_context(), name)).value().description, "");
    }
    EXPECT_EQ(node.services().user_directory->application_teams()->at(name), "finance");
  }
}

TEST_F(ScopesTest, ShowsAuditRecordsOfAPlaceToItsAdministrators) {
  ASSERT_TRUE(node.run(put_cluster(node.services(), node.admin_context(), {"dev", "shop", "a"}, {})));
  ASSERT_TRUE(node.run(put_cluster(node.services(), node.admin_context(), {"dev", "shop2", "a"}, {})));
  const auto query = [&](const RequestContext& ctx, const std::string& target) {
    return node.run(list_audit_records(node.services(), ctx, {.target = target}, {}));
  };
  EXPECT_GE(query(node.admin_context(), "").value().value.items.size(), 3u);
  EXPECT_TRUE(query(user("otto", {.role = Role::operator_, .scope = {}}), ""));
  const RequestContext shop_user = user("ann", {.role = Role::admin, .scope = {.application = "shop"}});
  EXPECT_EQ(query(shop_user, "dev/shop/").value().value.items.size(), 1u);
  EXPECT_EQ(query(shop_user, "dev/shop").value().value.items.size(), 1u) << "none of shop2's";
  EXPECT_EQ(query(shop_user, "dev/shop2").error().code, Code::permission_denied);
  EXPECT_EQ(query(shop_user, "dev/").error().code, Code::permission_denied);
  EXPECT_EQ(query(shop_user, "").error().code, Code::permission_denied);
  const RequestContext publisher = user("bob", {.role = Role::publisher, .scope = {.application = "shop"}});
  EXPECT_EQ(query(publisher, "dev/shop").value().value.items.size(), 1u);
  EXPECT_EQ(query(publisher, "dev/shop2").error().code, Code::permission_denied);
  EXPECT_THAT(query(publisher, "").error(), HasReason("audit_of_own_applications"));
  EXPECT_EQ(query(user("dora", {.role = Role::developer, .scope = {}}), "dev/shop").error().code,
            Code::permission_denied);
}

TEST_F(ScopesTest, ShowsTheStatusOfTheNodeToAllUsers) {
  node.services().cluster_id = "c";
  node.services().node_version = "1.2.3";
  const RequestContext ann = user("ann", {.role = Role::viewer, .scope = {}});
  ASSERT_TRUE(node.queries().list_environments()) << "the counts are as last committed: let that be now";
  const auto status = node.run(read_node_status(node.services(), ann)).value();
  EXPECT_EQ(status.cluster_id, "c");
  EXPECT_EQ(status.version, "1.2.3");
  EXPECT_EQ(status.cluster.role, "leader");
  EXPECT_EQ(status.counts->configs, 0u);
  EXPECT_EQ(status.counts->environments, 2u);
  EXPECT_EQ(status.counts->users, 2u);
  EXPECT_EQ(node.run(read_node_status(node.services(), node.anonymous_context())).error().code, Code::unauthenticated);
}

TEST_F(ScopesTest, ReportsANodeAsHealthyUntilItStops) {
  NodeHealth now = check_health(node.services());
  EXPECT_TRUE(now.serves_reads);
  EXPECT_FALSE(now.degraded);
  EXPECT_EQ(now.checks.size(), 4u);
  node.services().stopping = true;
  now = check_health(node.services());
  EXPECT_FALSE(now.serves_reads);
  EXPECT_TRUE(now.degraded);
  EXPECT_EQ(now.checks.front().message, "the node is stopping");
}

}  // namespace
}  // namespace cc::service
