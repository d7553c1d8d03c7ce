#include "importers/migration/plan.h"

#include <gtest/gtest.h>

namespace cc::importers {
namespace {

std::string to_english(const MessageArg& remark) {
  return format_message(remark, MessageLanguage::english);
}

TEST(MovePlanFile, NoNameOfTheOldServerChangesItsStructure) {
  for (const std::string name :
       {"a, admin", "x]\nusers: {root: }", "null", "~", "*", "a: b # c", "\"'", "007", "订单", "a\rb"}) {
    MigrationPlan plan;
    plan.environments[name] = {.target = "dev", .config_service_url = "http://a", .comments = {MessageArg(name)}};
    plan.users[name].display_name = name;
    plan.applications[name].team = name;
    plan.teams[name] = {.members = {name}, .roles = {{Role::viewer, {name, name}}}};
    plan.not_migrated.emplace_back(name);
    const auto read = parse_plan(serialize_plan(plan, to_english), "move.yaml");
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(read->users.size(), 1u);
    EXPECT_EQ(read->teams.at(name).members, plan.teams[name].members);
    EXPECT_EQ(read->teams.at(name).roles, plan.teams[name].roles);
  }
}

TEST(MovePlanFile, AllMistakesAreNamedWithTheirLines) {
  const auto read = parse_plan(R"(from: nacos
server: nacos
environments: {dev: {to: dev, namespace: a}, other: {to: dev, namespace: b}}
applications: {shop: {team: missing}}
teams: {sales: {roles: [{role: admin}]}}
exclud: []
)",
                               "move.yaml");
  ASSERT_FALSE(read);
  for (int line = 2; line <= 6; ++line)
    EXPECT_TRUE(read.error().message.contains("move.yaml line " + std::to_string(line))) << read.error().message;
}

}  // namespace
}  // namespace cc::importers
