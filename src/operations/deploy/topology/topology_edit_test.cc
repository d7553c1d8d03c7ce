#include "operations/deploy/topology/topology_edit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;

Topology parse_test_topology(std::string_view text) {
  return parse_topology(text, "t").value();
}

std::string make_topology_yaml(std::string_view database) {
  return "name: shop\nhosts: {a: {address: 10.0.0.1}, b: {address: 10.0.0.2}, c: {address: 10.0.0.3}}\n"
         "components:\n  app: {hosts: [a, b, c]}\n" +
         std::string(database);
}

TEST(TopologyEdit, SwapsPrimaryAndReplicaAndKeepsEverythingElse) {
  const std::string text =
      make_topology_yaml("  database:\n    primary: a  # the fast one\n    replicas: [b, \"c\"]\n");
  EXPECT_EQ(set_database_primary(text, parse_test_topology(text), "b").value(),
            make_topology_yaml("  database:\n    primary: b  # the fast one\n    replicas: [a, \"c\"]\n"));
  EXPECT_EQ(set_database_primary(text, parse_test_topology(text), "c").value(),
            make_topology_yaml("  database:\n    primary: c  # the fast one\n    replicas: [b, \"a\"]\n"));
}

TEST(TopologyEdit, SupportsAnyOrder) {
  const std::string text = make_topology_yaml("  database:\n    replicas:\n      - b\n      - c\n    primary: a\n");
  EXPECT_EQ(set_database_primary(text, parse_test_topology(text), "c").value(),
            make_topology_yaml("  database:\n    replicas:\n      - b\n      - a\n    primary: c\n"));
}

TEST(TopologyEdit, SupportsNamesOfDifferentLengths) {
  std::string text =
      "name: shop\nhosts: {one: {address: 10.0.0.1}, another: {address: 10.0.0.2}}\ncomponents: {app: {hosts: [one]}, "
      "database: {primary: one, replicas: [another]}}\n";
  EXPECT_THAT(set_database_primary(text, parse_test_topology(text), "another").value(),
              HasSubstr("database: {primary: another, replicas: [one]}}"));
}

TEST(TopologyEdit, AcceptsOnlyAReplicaAsTheNewPrimary) {
  const std::string text = make_topology_yaml("  database: {primary: a, replicas: [b]}\n");
  const auto changed = set_database_primary(text, parse_test_topology(text), "c");
  ASSERT_FALSE(changed);
  EXPECT_THAT(changed.error().message, HasSubstr("replicas: b"));
}

TEST(TopologyEdit, AddsAndRemovesHostsInBothKindsOfLists) {
  const std::string flow = make_topology_yaml("  database: {primary: a, replicas: [b]}  # two\n");
  const std::string more = add_hosts_to_list(flow, "database.replicas", {"c"}).value();
  EXPECT_EQ(more, make_topology_yaml("  database: {primary: a, replicas: [b, c]}  # two\n"));
  EXPECT_EQ(remove_hosts_from_list(more, "database.replicas", {"c"}).value(), flow);
  EXPECT_EQ(remove_hosts_from_list(more, "database.replicas", {"b"}).value(),
            make_topology_yaml("  database: {primary: a, replicas: [c]}  # two\n"));

  const std::string block = make_topology_yaml("  database:\n    primary: a\n    replicas:\n      - b  # slow\n");
  const std::string longer = add_hosts_to_list(block, "database.replicas", {"c"}).value();
  EXPECT_EQ(longer, make_topology_yaml("  database:\n    primary: a\n    replicas:\n      - b  # slow\n      - c\n"));
  EXPECT_EQ(remove_hosts_from_list(longer, "database.replicas", {"c"}).value(), block);
}

TEST(TopologyEdit, RemovesTheLastHostOfAListAndAddsTheFirst) {
  for (const char* replicas : {" [b]", " [ b, ]", "\n      - b  # slow", "\n    - b"}) {
    const std::string text =
        make_topology_yaml(std::string("  database:\n    primary: a\n    replicas:") + replicas + "\n");
    const std::string none = remove_hosts_from_list(text, "database.replicas", {"b"}).value();
    EXPECT_THAT(parse_test_topology(none).database->replicas, testing::IsEmpty()) << none;
    EXPECT_THAT(
        parse_test_topology(add_hosts_to_list(none, "database.replicas", {"c", "b"}).value()).database->replicas,
        testing::ElementsAre("c", "b"));
  }
}

TEST(TopologyEdit, MovesTheDatabaseToOtherHosts) {
  const std::string text = make_topology_yaml("  database: {primary: a, replicas: [b]}  # archive\n");
  EXPECT_EQ(set_database_hosts(text, parse_test_topology(text), {"c"}).value(),
            make_topology_yaml("  database: {primary: c, replicas: []}  # archive\n"));
  EXPECT_EQ(set_database_hosts(text, parse_test_topology(text), {"b", "c"}).value(),
            make_topology_yaml("  database: {primary: b, replicas: [c]}  # archive\n"));
}

TEST(TopologyEdit, ReportsHostsThatExistAlreadyOrAreMissing) {
  const std::string text = make_topology_yaml("");
  EXPECT_THAT(add_hosts_to_list(text, "app.hosts", {"a"}).error(),
              HasReason("topology_list_has_host", {{"host", "a"}}));
  EXPECT_THAT(remove_hosts_from_list(text, "app.hosts", {"x"}).error(),
              HasReason("topology_list_missing_host", {{"host", "x"}}));
  EXPECT_FALSE(add_hosts_to_list(text, "cache.replicas", {"a"})) << "there is no cache";
}

}  // namespace
}  // namespace cc::deploy
