#include "operations/drill/faults.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/files/monitoring.h"
#include "operations/drill/target.h"

namespace cc::drill {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::vector<std::string> names_of(const std::vector<Fault>& faults, bool Fault::* flag = nullptr) {
  std::vector<std::string> names;
  for (const Fault& fault : faults)
    if (flag == nullptr || fault.*flag) names.push_back(fault.name);
  return names;
}

std::vector<Fault> playground_faults() {
  return faults_of(parts_of_playground(3), "node1");
}

TEST(FaultList, OnlyTheLossOfAllNodesOrAllLoadBalancersIsAnOutage) {
  EXPECT_THAT(names_of(playground_faults(), &Fault::outage), ElementsAre("all-nodes", "all-load-balancers"));
}

TEST(FaultList, WithoutRedundancyEachFaultOfANodeOrLoadBalancerIsAnOutage) {
  const auto faults = faults_of({.nodes = {"a"}, .load_balancers = {"b"}}, "a");
  EXPECT_THAT(names_of(faults), ElementsAre("leader", "load-balancer/b", "full-disk", "backup"));
  EXPECT_EQ(names_of(faults, &Fault::outage), names_of(faults));
}

TEST(FaultList, TheEdgeCopySurvivesItsPrimaryOnlyWithSentinels) {
  EXPECT_THAT(names_of(playground_faults(), &Fault::stops_edge_copy), ElementsAre("all-caches", "cache-password"));
  EXPECT_THAT(names_of(faults_of({.nodes = {"a"}, .caches = {"p", "r"}}, "a"), &Fault::stops_edge_copy),
              ElementsAre("cache/p", "all-caches"));
}

TEST(FaultList, ServersOfTheOperatorAreNotStopped) {
  EXPECT_THAT(names_of(faults_of({.nodes = {"a"}, .archive = true}, "a")),
              ElementsAre("leader", "database-password", "full-disk", "backup"));
}

TEST(FaultList, FollowsTheLeader) {
  const auto faults = choose(faults_of(parts_of_playground(3), "node1"), {"node", "leader"}, false).value();
  EXPECT_THAT(faults.at(0).hosts, ElementsAre("node2"));
  EXPECT_THAT(faults.at(1).hosts, ElementsAre("node1"));
}

TEST(FaultList, NamesOnlyAlertsThatHaveARule) {
  std::string rules;
  for (const deploy::NamedText& file : deploy::rule_texts({}, {}))
    rules += file.text;
  for (const Fault& fault : playground_faults()) {
    EXPECT_FALSE(fault.required.empty()) << fault.name;
    for (const auto& patterns : {fault.required, fault.allowed})
      for (const AlertPattern& each : patterns)
        EXPECT_TRUE(rules.contains("alert: " + each.name + "\n")) << each.name;
  }
}

TEST(ChooseFaults, RunsAnOutageOnlyIfItIsAskedFor) {
  EXPECT_TRUE(names_of(choose(playground_faults(), {}, false).value(), &Fault::outage).empty());
  EXPECT_EQ(names_of(choose(playground_faults(), {}, true).value()), names_of(playground_faults()));
  EXPECT_THAT(names_of(choose(playground_faults(), {"all-nodes"}, false).value()), ElementsAre("all-nodes"));
}

TEST(ChooseFaults, AKindStandsForEachOfItsHosts) {
  EXPECT_THAT(names_of(choose(playground_faults(), {"cache", "cache/redis1"}, false).value()),
              ElementsAre("cache/redis1", "cache/redis2"));
  EXPECT_THAT(choose(playground_faults(), {"cach"}, false).error().message, HasSubstr("cache/redis1"));
}

}  // namespace
}  // namespace cc::drill
