#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

constexpr auto kPattern = "*/shop/*/application.yaml";

class ApplySchemas : public StateTest {
 protected:
  log::Command put_schema(const std::string& pattern, const std::string& content = R"({"type":"object"})") {
    log::Command command = commands.make_command();
    command.mutable_put_schema()->set_pattern(pattern);
    command.mutable_put_schema()->set_content(content);
    return command;
  }
  log::Command delete_schema(const std::string& pattern) {
    log::Command command = commands.make_command();
    command.mutable_delete_schema()->set_pattern(pattern);
    return command;
  }
  // A publish that was validated with the schemas up to this revision.
  log::Command publish(const std::string& content, Revision schemas) {
    log::Command command = commands.publish(kTestConfigAddress, content);
    command.mutable_publish_configs()->mutable_configs(0)->set_schema_revision(schemas);
    return command;
  }
  static bool is_outdated(const log::Outcome& outcome) { return outcome.details() == R"({"outdated":true})"; }
};

TEST_F(ApplySchemas, KeepsASchemaUntilItIsDeleted) {
  apply(put_schema(kPattern));
  EXPECT_TRUE(commit().schemas_changed);
  reopen();
  SchemaSet schemas = state->read_schemas().value();
  ASSERT_EQ(schemas.items.size(), 1);
  EXPECT_EQ(schemas.items.at(0).address_pattern, kPattern);
  EXPECT_EQ(schemas.items.at(0).content, R"({"type":"object"})");
  EXPECT_EQ(schemas.items.at(0).author, "wang");
  EXPECT_EQ(schemas.latest_revision, revision());
  EXPECT_EQ(audit_records({.action = "schema.put"}).front().target, kPattern);

  run_ok(delete_schema(kPattern));
  EXPECT_TRUE(state->read_schemas()->items.empty());
  EXPECT_EQ(audit_records({.action = "schema.delete"}).front().target, kPattern);
  EXPECT_THAT(run(delete_schema(kPattern)), IsRejected(Code::not_found));
}

TEST_F(ApplySchemas, IgnoresAnUnchangedSchema) {
  run_ok(put_schema(kPattern));
  const Revision before = revision();
  EXPECT_FALSE(run_ok(put_schema(kPattern)).created());
  EXPECT_EQ(revision(), before);
  run_ok(put_schema(kPattern, "{}"));
  EXPECT_GT(revision(), before);
}

TEST_F(ApplySchemas, RejectsAnOutdatedRevision) {
  run_ok(put_schema(kPattern));
  const Revision seen = revision();
  log::Command late = put_schema(kPattern, "{}");
  late.mutable_put_schema()->mutable_expected()->set_revision(seen - 1);
  EXPECT_THAT(run(late), IsRejected(Code::conflict));
  log::Command in_time = put_schema(kPattern, "{}");
  in_time.mutable_put_schema()->mutable_expected()->set_revision(seen);
  run_ok(in_time);
  EXPECT_THAT(run(put_schema("nowhere/shop/*/a.yaml")), IsRejected(Code::not_found));
}

TEST_F(ApplySchemas, RejectsContentCheckedWithAnOlderSchema) {
  run_ok(publish("a: 1\n", 0));
  run_ok(put_schema(kPattern));
  const Revision latest = revision();
  EXPECT_TRUE(is_outdated(run(publish("a: 2\n", 0))));
  EXPECT_TRUE(is_outdated(run(commands.roll_back(kTestConfigAddress, 1)))) << "rolling back is publishing, too";
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_EQ(revision(), latest) << "a command that is proposed again has no effect before";
  run_ok(publish("a: 2\n", latest));
}

TEST_F(ApplySchemas, IgnoresSchemasOfOtherConfigs) {
  run_ok(put_schema("*/mail/*/application.yaml"));
  run_ok(publish("a: 1\n", 0));
}

TEST_F(ApplySchemas, KeepsPublishedConfigs) {
  run_ok(publish("a: 1\n", 0));
  run_ok(put_schema(kPattern));
  log::Command same = publish("a: 1\n", 0);
  same.mutable_publish_configs()->set_skip_unchanged(true);
  EXPECT_TRUE(run_ok(same).published(0).unchanged());
  run_ok(commands.delete_config(kTestConfigAddress));
}

TEST_F(ApplySchemas, LimitsTheNumberOfSchemas) {
  const std::string large(kMaxSchemaBytesPerTeam / 4, ' ');
  for (const char* name : {"a", "b", "c"})
    run_ok(put_schema(std::string("dev/shop/default/") + name, large));
  EXPECT_THAT(run(put_schema("dev/shop/default/d", large + " ")), IsRejected(Code::exhausted));
  run_ok(put_schema("dev/shop/default/a", "{}"));
  run_ok(put_schema("dev/shop/default/d", large + " "));
}

TEST_F(ApplySchemas, GivesTheApplicationsOfATeamOneQuota) {
  run_ok(commands.put_team("sales"));
  for (const char* application : {"shop", "till"}) {
    log::Command command = commands.make_command();
    command.mutable_put_application()->set_name(application);
    command.mutable_put_application()->set_team("sales");
    run_ok(command);
  }
  run_ok(put_schema("dev/shop/default/a", std::string(kMaxSchemaBytesPerTeam, ' ')));
  EXPECT_THAT(run(put_schema("dev/till/default/a")), IsRejected(Code::exhausted));
  run_ok(put_schema("dev/mail/default/a"));
}

}  // namespace
}  // namespace cc::state
