#include "base/test_errors.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class ApplyEnvironments : public StateTest {
 protected:
  log::Command put_environment(const std::string& name, const std::string& description, bool create_only = false) {
    auto command = commands.make_command();
    auto& op = *command.mutable_put_environment();
    op.set_name(name);
    op.set_description(description);
    op.set_create_only(create_only);
    return command;
  }
  log::Command delete_environment(const std::string& name) {
    auto command = commands.make_command();
    command.mutable_delete_environment()->set_name(name);
    return command;
  }
  log::Command put_application(const std::string& name, const std::string& team) {
    auto command = commands.make_command();
    command.mutable_put_application()->set_name(name);
    command.mutable_put_application()->set_team(team);
    return command;
  }
  log::Command delete_application(const std::string& name) {
    auto command = commands.make_command();
    command.mutable_delete_application()->set_name(name);
    return command;
  }
  log::Command put_cluster(const std::string& environment, const std::string& application, const std::string& name,
                           const std::string& description = "") {
    auto command = commands.make_command();
    auto& op = *command.mutable_put_cluster();
    op.set_environment(environment);
    op.set_application(application);
    op.set_name(name);
    op.set_description(description);
    return command;
  }
  log::Command delete_cluster(const std::string& environment, const std::string& application, const std::string& name) {
    auto command = commands.make_command();
    auto& op = *command.mutable_delete_cluster();
    op.set_environment(environment);
    op.set_application(application);
    op.set_name(name);
    return command;
  }
  log::Command grant(const std::string& user, const AccessScope& scope) {
    auto command = commands.change_grant(user, "publisher", scope.environment);
    command.mutable_change_grant()->mutable_scope()->set_application(scope.application);
    return command;
  }
  log::Command create_key(const std::string& id, const std::string& application, const std::string& environment = "") {
    auto command = commands.make_command();
    command.mutable_create_access_key()->set_id(id);
    command.mutable_create_access_key()->add_applications(application);
    command.mutable_create_access_key()->set_environment(environment);
    return command;
  }
  std::vector<std::string> environments() {
    std::vector<std::string> names;
    for (const auto& entry : queries.list_environments().value())
      names.push_back(entry.name);
    return names;
  }
};

// Nodes that are upgraded one after the other must store the same for an application that is created meanwhile.
TEST_F(ApplyEnvironments, AnApplicationIsUndeclaredOnlyOnceAllNodesAreUpgraded) {
  file = directory.path() / "older.db";
  reopen();
  log::Command initialize = commands.initialize_cluster();
  initialize.mutable_initialize_cluster()->set_version(kCommandVersion21 - 1);
  run_ok(initialize);
  run_ok(commands.publish("dev/older/default/a.yaml", "a: 1\n"));
  run_ok(commands.raise_command_version(kCommandVersion21));
  run_ok(commands.publish("dev/newer/default/a.yaml", "a: 1\n"));
  log::Command strict = put_environment("prod", "");
  strict.mutable_put_environment()->set_declared_applications_only(true);
  run_ok(strict);
  run_ok(commands.publish("prod/older/default/a.yaml", "a: 1\n"));
  EXPECT_EQ(run(commands.publish("prod/newer/default/a.yaml", "a: 1\n")).reason(), "application_only_named");
}

TEST_F(ApplyEnvironments, KeepOmittedFieldsOfAnEnvironment) {
  auto look = commands.make_command();
  auto& op = *look.mutable_put_environment();
  op.set_name("prod");
  op.set_order(3);
  op.set_color("red");
  op.set_production(true);
  run(look);
  run(put_environment("prod", "what customers use"));
  const Environment prod = queries.list_environments().value().at(1);
  EXPECT_EQ(prod.name, "prod");
  EXPECT_EQ(prod.description, "what customers use");
  EXPECT_EQ(prod.sort_order, 3u);
  EXPECT_EQ(prod.color, "red");
  EXPECT_TRUE(prod.production);
  EXPECT_EQ(audit_records().front().before_json, R"({"description":"","order":3,"color":"red","production":true})");
  run(put_environment("dev", "x"));
  EXPECT_EQ(audit_records().front().after_json, R"({"description":"x"})") << "fields without a value are left out";
}

TEST_F(ApplyEnvironments, InitializeTheAppearanceOfEnvironments) {
  TempDirectory other;
  auto fresh = State::open(other.path() / "state.db").value();
  auto command = commands.initialize_cluster();
  auto& prod = *command.mutable_initialize_cluster()->add_environment_details();
  prod.set_name("prod");
  prod.set_order(3);
  prod.set_production(true);
  ASSERT_TRUE(fresh->apply(1, command.SerializeAsString()));
  ASSERT_TRUE(fresh->commit());
  const auto found = Queries(other.path() / "state.db").list_environments().value();
  EXPECT_EQ(found.at(0).sort_order, 0u);
  EXPECT_FALSE(found.at(0).production);
  EXPECT_EQ(found.at(1).sort_order, 3u);
  EXPECT_TRUE(found.at(1).production);
}

TEST_F(ApplyEnvironments, InitializeEnvironmentsAndTheAdministrator) {
  EXPECT_THAT(environments(), ElementsAre("dev", "prod", "staging"));
  EXPECT_EQ(state->applied_position().cluster_id, "01J0000000000000000000CLUS");
  const IdentityData identity = state->read_identity_data().value();
  ASSERT_THAT(identity.users, SizeIs(1));
  EXPECT_EQ(identity.users[0].name, "admin");
  EXPECT_EQ(identity.users[0].password_hash, "$argon2id$of-admin");
  EXPECT_THAT(identity.users[0].grants, ElementsAre(Grant{Role::admin, {}}));
  EXPECT_THAT(run(commands.initialize_cluster()), IsRejected(Code::already_exists));
}

TEST_F(ApplyEnvironments, CreateChangeAndDeleteAnEnvironment) {
  EXPECT_TRUE(run_ok(put_environment("test", "one")).created());
  const auto was = revision();
  EXPECT_FALSE(run_ok(put_environment("test", "two")).created());
  EXPECT_EQ(revision(), was + 1);
  EXPECT_EQ(queries.list_environments().value().back().description, "two");
  EXPECT_THAT(run(put_environment("test", "three", true)), IsRejected(Code::already_exists));

  const auto records = audit_records({.action = "environment.update"});
  ASSERT_THAT(records, SizeIs(1));
  EXPECT_EQ(records[0].before_json, R"({"description":"one"})");
  EXPECT_EQ(records[0].after_json, R"({"description":"two"})");

  run_ok(delete_environment("test"));
  EXPECT_THAT(environments(), ElementsAre("dev", "prod", "staging"));
  EXPECT_THAT(run(delete_environment("test")), IsRejected(Code::not_found));
}

TEST_F(ApplyEnvironments, KeepOmittedFieldsAtTheTimeOfTheCommand) {
  run_ok(commands.put_team("sales"));
  auto application = put_application("shop", "sales"), cluster = put_cluster("dev", "shop", "beijing", "the site");
  run_ok(application);
  run_ok(cluster);
  run_ok(put_environment("test", "for tests"));

  auto change = commands.make_command();
  change.mutable_put_application()->set_name("shop");
  change.mutable_put_application()->set_description("sells");
  run_ok(change);
  const Application shop = queries.get_application("shop").value();
  EXPECT_EQ(shop.team, "sales");
  EXPECT_EQ(shop.description, "sells");
  EXPECT_EQ(audit_records({.action = "application.update"}).at(0).after_json,
            R"({"description":"sells","team":"sales"})");

  const auto was = revision();
  change = commands.make_command();
  change.mutable_put_environment()->set_name("test");
  EXPECT_FALSE(run_ok(change).created());
  change = put_cluster("dev", "shop", "beijing");
  change.mutable_put_cluster()->clear_description();
  EXPECT_FALSE(run_ok(change).created());
  EXPECT_EQ(revision(), was) << "they change nothing";
  EXPECT_EQ(queries.list_environments().value().back().description, "for tests");
  EXPECT_EQ(queries.list_clusters("dev", "shop").value().at(0).description, "the site");
}

TEST_F(ApplyEnvironments, CreateAnApplicationWithoutChangingAnExistingOne) {
  run_ok(commands.put_team("finance"));
  run_ok(put_application("shop", "finance"));
  auto command = put_application("shop", "sales");
  command.mutable_put_application()->set_create_only(true);
  EXPECT_THAT(run(command), IsRejected(Code::already_exists));
  EXPECT_EQ(queries.get_application("shop").value().team, "finance");
}

TEST_F(ApplyEnvironments, UseNoRevisionForAnUnchangedPlace) {
  run_ok(put_environment("test", "one"));
  const auto was = revision();
  run_ok(put_environment("test", "one"));
  EXPECT_EQ(revision(), was);
}

TEST_F(ApplyEnvironments, RejectTheDeletionOfPlacesWithConfigsOrDrafts) {
  run_ok(commands.publish("dev/shop/default/a.txt", "x", "text"));
  run_ok(commands.save_draft("dev/shop/default/b.txt", "x", "text"));
  for (const auto& command :
       {delete_environment("dev"), delete_application("shop"), delete_cluster("dev", "shop", "default")}) {
    const auto outcome = run(command);
    EXPECT_THAT(outcome, IsRejected(Code::conflict));
    EXPECT_THAT(error_message(outcome), HasReason("not_empty", {{"configs", 1}, {"drafts", 1}}));
  }
  run_ok(commands.delete_config("dev/shop/default/a.txt"));
  EXPECT_THAT(run(delete_cluster("dev", "shop", "default")), IsRejected(Code::conflict));
  run_ok(commands.discard_draft("dev/shop/default/b.txt"));
  run_ok(delete_cluster("dev", "shop", "default"));
  run_ok(delete_application("shop"));
  run_ok(delete_environment("dev"));
}

TEST_F(ApplyEnvironments, DistinguishNamesWithACommonPrefix) {
  run_ok(commands.publish("dev/shop2/default/a.txt", "x", "text"));
  run_ok(commands.publish("dev/shop/default2/a.txt", "x", "text"));
  run_ok(put_cluster("dev", "shop", "default"));
  run_ok(delete_cluster("dev", "shop", "default"));
  run_ok(put_application("sho", ""));
  run_ok(delete_application("sho"));
}

TEST_F(ApplyEnvironments, AddTheTeamOfAnApplicationToTheIdentity) {
  run_ok(commands.put_team("sales"));
  run_ok(commands.put_team("logistics"));
  EXPECT_TRUE(apply(put_application("shop", "sales")).created());
  EXPECT_TRUE(commit().identity_changed);
  const auto applications = state->read_identity_data().value().applications;
  ASSERT_THAT(applications, SizeIs(1));
  EXPECT_EQ(applications[0].team, "sales");
  EXPECT_FALSE(run_ok(put_application("shop", "logistics")).created());
  EXPECT_EQ(queries.get_application("shop").value().team, "logistics");
  EXPECT_THAT(run(delete_application("none")), IsRejected(Code::not_found));
}

TEST_F(ApplyEnvironments, DeleteGrantsWithTheirApplication) {
  run_ok(put_application("shop", ""));
  run_ok(commands.put_user("li"));
  run_ok(grant("li", {.application = "shop"}));
  run_ok(grant("li", {.environment = "prod", .application = "shop"}));
  run_ok(grant("li", {.application = "ledger"}));
  run_ok(create_key("ck_1", "shop"));
  run_ok(create_key("ck_2", "ledger"));
  const auto outcome = run_ok(delete_application("shop"));

  const IdentityData identity = state->read_identity_data().value();
  EXPECT_THAT(identity.users.at(1).grants, ElementsAre(Grant{Role::publisher, {.application = "ledger"}}));
  EXPECT_EQ(identity.users.at(1).revision, outcome.revision());
  EXPECT_TRUE(identity.access_keys.at(0).revoked);
  EXPECT_FALSE(identity.access_keys.at(1).revoked);
  EXPECT_EQ(audit_records({.action = "application.delete"}).at(0).after_json,
            R"({"removed_grants":2,"revoked_keys":1})");
}

TEST_F(ApplyEnvironments, TakeADeletedApplicationFromItsKeysAndRevokeThemWithTheLast) {
  log::Command several = create_key("ck_1", "my-shop");
  several.mutable_create_access_key()->add_applications("shop");
  several.mutable_create_access_key()->add_applications("shop2");
  run_ok(several);
  const auto key_after_deleting = [&](const std::string& application) {
    run_ok(put_application(application, ""));
    run_ok(delete_application(application));
    return state->read_identity_data().value().access_keys.at(0);
  };
  EXPECT_THAT(key_after_deleting("shop").applications, ElementsAre("my-shop", "shop2"));
  EXPECT_FALSE(key_after_deleting("my-shop").revoked);
  const AccessKey key = key_after_deleting("shop2");
  EXPECT_TRUE(key.revoked);
  EXPECT_THAT(key.applications, ElementsAre("shop2")) << "no application would mean all of them";
}

TEST_F(ApplyEnvironments, DeleteGrantsWithTheirEnvironment) {
  run_ok(commands.put_user("li"));
  run_ok(grant("li", {.environment = "staging"}));
  run_ok(grant("li", {.environment = "staging", .application = "shop"}));
  run_ok(grant("li", {}));
  run_ok(create_key("ck_1", "shop", "staging"));
  run_ok(create_key("ck_2", "shop"));
  apply(delete_environment("staging"));
  EXPECT_TRUE(commit().identity_changed);

  const IdentityData identity = state->read_identity_data().value();
  EXPECT_THAT(identity.users.at(1).grants, ElementsAre(Grant{Role::publisher, {}}));
  EXPECT_TRUE(identity.access_keys.at(0).revoked);
  EXPECT_FALSE(identity.access_keys.at(1).revoked);
  EXPECT_EQ(audit_records({.action = "environment.delete"}).at(0).after_json,
            R"({"removed_grants":2,"revoked_keys":1})");

  apply(delete_environment("dev"));
  EXPECT_FALSE(commit().identity_changed) << "nothing was granted there";
  EXPECT_EQ(audit_records({.action = "environment.delete"}).at(0).after_json, "");
}

TEST_F(ApplyEnvironments, CreateChangeAndDeleteClusters) {
  EXPECT_TRUE(run_ok(put_cluster("dev", "shop", "beijing", "one")).created());
  EXPECT_FALSE(run_ok(put_cluster("dev", "shop", "beijing", "two")).created());
  EXPECT_EQ(queries.list_clusters("dev", "shop").value().at(0).description, "two");
  EXPECT_TRUE(queries.get_application("shop"));
  EXPECT_THAT(run(put_cluster("pord", "shop", "beijing")), IsRejected(Code::not_found));
  run_ok(delete_cluster("dev", "shop", "beijing"));
  EXPECT_THAT(run(delete_cluster("dev", "shop", "beijing")), IsRejected(Code::not_found));
  EXPECT_THAT(queries.list_clusters("", "").value(), IsEmpty());
}

}  // namespace
}  // namespace cc::state
