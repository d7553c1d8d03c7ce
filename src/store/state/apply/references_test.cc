// Nothing refers to an environment or an application that does not exist: the view `reference` of the state.
#include <set>

#include "base/test_errors.h"
#include "model/encrypted_content.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/state_fixture.h"
#include "store/state/tables/environment_rows.h"

namespace cc::state {
namespace {

using testing::IsEmpty;

class References : public StateTest {
 protected:
  References() {
    run_ok(commands.put_team("interns"));
    run_ok(make([](log::Command& c) { c.mutable_put_environment()->set_name("qa"); }));
  }

  log::Command make(const std::function<void(log::Command&)>& fill) {
    log::Command command = commands.make_command();
    fill(command);
    return command;
  }

  // Returns, by kind of reference, a command that names the application, and the environment qa where it can.
  std::map<std::string, log::Command> commands_that_name(const std::string& application) {
    const std::string address = "qa/" + application + "/default/a.yaml";
    std::map<std::string, log::Command> all{{"config", commands.publish(address, "a: 1")},
                                            {"draft", commands.save_draft(address, "a: 2")},
                                            {"role", commands.change_grant("admin", "viewer", "qa")},
                                            {"mapping", put_mapping("nacos-group", "G", application)}};
    const auto add = [&](const char* kind) -> log::Command& { return all[kind] = commands.make_command(); };
    all["role"].mutable_change_grant()->mutable_scope()->set_application(application);

    log::CreateAccessKey& key = *add("access_key").mutable_create_access_key();
    key.set_id("ck_" + application);
    key.set_environment("qa");
    key.add_applications("first");
    key.add_applications(application);

    log::ChangeTeamGrant& grant = *add("team_role").mutable_change_team_grant();
    grant.set_team("interns");
    grant.set_role("viewer");
    *grant.mutable_scope() = all["role"].change_grant().scope();

    log::PutEnvironment& exemption = *add("exemption").mutable_put_environment();
    exemption.set_name("prod");
    exemption.set_exempt_applications("first\n" + application);

    log::PutCluster& cluster = *add("cluster").mutable_put_cluster();
    cluster.set_environment("qa");
    cluster.set_application(application);
    cluster.set_name("east");

    log::PutChange::Edit& item = *add("change").mutable_put_change()->add_edits();
    set_address(*item.mutable_address(), address);
    item.set_format("yaml");
    item.set_content("a: 3");

    add("schema").mutable_put_schema()->set_pattern("qa/" + application + "/*/a.yaml");
    return all;
  }

  // Makes each kind of reference to qa/shop that does not prevent a deletion.
  void refer_to_shop() {
    for (const auto& [kind, command] : commands_that_name("shop")) {
      if (kind != "config" && kind != "draft" && kind != "change" && kind != "mapping") run_ok(command);
    }
    run_ok(make([](log::Command& c) {
      c.mutable_put_application()->set_name("shop");
      c.mutable_put_application()->add_allow_anonymous_read("qa");
    }));
    run_ok(make([](log::Command& c) { c.mutable_put_environment_keys()->set_application("shop"); }));
    run_ok(make([](log::Command& c) {
      c.mutable_put_team_rules()->set_team("interns");
      c.mutable_put_team_rules()->mutable_rules()->set_name("qa");
      c.mutable_put_team_rules()->mutable_rules()->set_approvals(1);
    }));
    run_ok(make([](log::Command& c) {
      log::PutSubscription& op = *c.mutable_put_subscription();
      op.set_name("chat");
      op.set_environment("qa");
      op.set_application("shop");
      op.set_receiver_type("webhook");
      op.set_language("en");
      op.set_url(std::string(kEncryptedContentMagic) + "address");
    }));
  }

  log::Command put_mapping(const std::string& kind, const std::string& name, const std::string& target) {
    return make([&](log::Command& c) {
      c.mutable_put_mapping()->set_kind(kind);
      c.mutable_put_mapping()->set_name(name);
      c.mutable_put_mapping()->set_target(target);
    });
  }
  log::Command create_in_team(const std::string& application) {
    return make([&](log::Command& c) {
      c.mutable_put_application()->set_name(application);
      c.mutable_put_application()->set_team("interns");
      c.mutable_put_application()->set_create_only(true);
    });
  }
  log::Command delete_shop() {
    return make([](log::Command& c) { c.mutable_delete_application()->set_name("shop"); });
  }
  log::Command delete_qa() {
    return make([](log::Command& c) { c.mutable_delete_environment()->set_name("qa"); });
  }

  Error rejection_of(const log::Command& command) {
    const log::Outcome outcome = run(command);
    return outcome.code() == 0 ? Error{Code::internal, "accepted"} : outcome_to_error(outcome);
  }
  std::vector<std::string> dangling() const { return find_dangling_references(*open_read_connection(file)); }
  bool is_listed(const std::string& kind, const std::string& application) const {
    return open_read_connection(file)
        ->query("SELECT 1 FROM reference WHERE kind = ? AND application = ?", kind, application)
        .next();
  }
};

TEST_F(References, CreateTheirApplicationSoThatNoTeamCanTakeIt) {
  for (const auto& [kind, unused] : commands_that_name("any")) {
    const std::string application = "app-of-" + kind;
    run_ok(commands_that_name(application).at(kind));
    EXPECT_TRUE(is_listed(kind, application)) << kind;
    EXPECT_THAT(dangling(), IsEmpty());
    EXPECT_THAT(rejection_of(create_in_team(application)), HasReason("application_exists")) << kind;
  }
}

TEST_F(References, CreateNoApplicationThatDiffersFromAnotherOnlyInCase) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1"));
  auto attempts = commands_that_name("Shop");
  attempts["team"] = create_in_team("Shop");
  for (const auto& [kind, command] : attempts)
    EXPECT_THAT(rejection_of(command), HasReason("application_name_differs_in_case")) << kind;

  run_ok(make([](log::Command& c) { c.mutable_put_application()->set_name("Shop"); }));  // by a global administrator
  run_ok(commands.publish("qa/Shop/default/a.yaml", "a: 1"));
}

TEST_F(References, EndWithTheirApplication) {
  refer_to_shop();
  run_ok(delete_shop());
  EXPECT_THAT(dangling(), IsEmpty());
  EXPECT_TRUE(is_listed("exemption", "first"));
  EXPECT_TRUE(is_listed("access_key", "first"));
}

TEST_F(References, EndWithTheirEnvironment) {
  refer_to_shop();
  run_ok(make([](log::Command& c) { c.mutable_put_schema()->set_pattern("*/shop/*/a.yaml"); }));
  run_ok(delete_qa());
  EXPECT_THAT(dangling(), IsEmpty());
  EXPECT_EQ(state->read_schemas().value().items.size(), 1u) << "the one for all environments";
}

TEST_F(References, OfMappingsPreventADeletion) {
  run_ok(put_mapping("nacos-namespace", "5c1e", "qa"));
  run_ok(put_mapping("nacos-group", "DEFAULT_GROUP", "shop"));
  for (const auto& [deletion, name] : {std::pair(delete_qa(), "5c1e"), std::pair(delete_shop(), "DEFAULT_GROUP")}) {
    const Error error = rejection_of(deletion);
    EXPECT_THAT(error, HasReason("scope_has_mappings"));
    EXPECT_THAT(error.message, testing::HasSubstr(name));
  }
}

TEST_F(References, OfTheFirstCommandCreateWhatTheyName) {
  const Path other = directory.path() / "other.db";
  log::Command first = commands.initialize_cluster();
  *first.mutable_initialize_cluster()->add_mappings() = put_mapping("nacos-namespace", "5c1e", "qa").put_mapping();
  *first.mutable_initialize_cluster()->add_mappings() = put_mapping("nacos-group", "G", "shop").put_mapping();
  const std::unique_ptr<State> fresh = State::open(other, {}).value();
  ASSERT_TRUE(fresh->apply(1, first.SerializeAsString()));
  ASSERT_TRUE(fresh->commit());
  EXPECT_EQ(fresh->read_name_mappings().value().list().size(), 2u);
  EXPECT_THAT(find_dangling_references(*open_read_connection(other)), IsEmpty());
}

TEST_F(References, OfAnOlderStateGetWhatTheyName) {
  const Path old = directory.path() / "old.db";
  Database database(old, Database::OpenMode::write);
  ASSERT_TRUE(migrate_schema(database, old, kLatestCommandVersion, schema_migrations().first(2)));
  database.execute_script(R"sql(
    INSERT INTO access_key VALUES
      ('ck_1', '', '', 'billing' || char(10) || 'mail', '', '', NULL, 0, '', 0, 0, x'', 'viewer', 1, 0, '', 0, 0),
      ('ck_2', '', '', 'revoked', '', '', NULL, 1, '', 0, 0, x'', 'viewer', 1, 0, '', 0, 0);
    INSERT INTO name_mapping VALUES ('nacos-namespace', '5c1e', 'qa', 0), ('nacos-group', 'G', 'billing', 0);
    INSERT INTO json_schema VALUES ('*/shop/*/a.yaml', 0, '', 0, '{}'), ('*/shop-*/*/a.yaml', 0, '', 0, '{}'))sql");
  ASSERT_TRUE(migrate_schema(database, old));
  EXPECT_THAT(find_dangling_references(database), IsEmpty());
  const auto named = [](const char* name) { return testing::Field(&Application::name, name); };
  EXPECT_THAT(load_applications(database), testing::ElementsAre(named("billing"), named("mail"), named("shop")));

  database.execute_script("DELETE FROM environment; DELETE FROM application WHERE name = 'mail'");
  EXPECT_THAT(find_dangling_references(database), testing::SizeIs(2));
}

// A new table that names an environment or an application must be added to the view, or be declared to be history.
TEST_F(References, AreListedForEachTableThatIsNotHistory) {
  const auto database = open_read_connection(file);
  std::set<std::string> unlisted;
  for (RowCursor rows = database->query(
           "SELECT t.name FROM sqlite_master t, pragma_table_info(t.name) c, sqlite_master v WHERE t.type = 'table' "
           "AND c.name IN ('environment', 'application', 'applications', 'key', 'pattern', 'target') "
           "AND v.name = 'reference' AND v.sql NOT GLOB '*FROM ' || t.name || '[^a-z_]*' "
           "AND v.sql NOT GLOB '*FROM ' || t.name");
       rows.next();)
    unlisted.insert(rows.get_string(0));
  EXPECT_THAT(unlisted, testing::IsSubsetOf({"attempt", "audit", "change_edit", "change_event", "delivery", "imported",
                                             "overlay", "pipeline_mark", "promotion"}));
}

}  // namespace
}  // namespace cc::state
