#include "client/importers/move/plan.h"

#include <gtest/gtest.h>

namespace cc::importers {
namespace {

std::string in_english(const ErrorValue& remark) {
  return sentence_of(remark, ErrorLanguage::english);
}

TEST(MovePlanFile, NoNameOfTheOldServerChangesItsStructure) {
  for (const std::string name :
       {"a, admin", "x]\nusers: {root: }", "null", "~", "*", "a: b # c", "\"'", "007", "订单", "a\rb"}) {
    MovePlan plan;
    plan.environments[name] = {.to = "dev", .config_service = "http://a", .remarks = {ErrorValue(name)}};
    plan.users[name].display_name = name;
    plan.applications[name].team = name;
    plan.teams[name] = {.members = {name}, .roles = {{Role::viewer, {name, name}}}};
    plan.left_behind.emplace_back(name);
    const auto read = read_plan(write_plan(plan, in_english), "move.yaml");
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(read->users.size(), 1u);
    EXPECT_EQ(read->teams.at(name).members, plan.teams[name].members);
    EXPECT_EQ(read->teams.at(name).roles, plan.teams[name].roles);
  }
}

TEST(MovePlanFile, AllMistakesAreNamedWithTheirLines) {
  const auto read = read_plan(R"(from: nacos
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
