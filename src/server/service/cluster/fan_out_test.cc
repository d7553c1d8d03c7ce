#include "server/service/cluster/fan_out.h"

#include <array>
#include <functional>
#include <limits>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "server/service/cluster/cluster_metrics.h"
#include "server/service/configs/configs.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/test_node.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// Node 1 is asked. The clock of node 2 is an hour ahead, and node 3 is in another site.
class FanOutTest : public testing::Test {
 protected:
  static constexpr auto kKey = "dev/shop/default/a.yaml";

  FanOutTest() {
    // Instances are listed only for configs that exist.
    for (const char* address : {"dev/bill/default/a", "dev/hidden/default/a", "prod/mail/default/a", kKey}) {
      EXPECT_TRUE(
          node.run(publish_config(node.services(), node.admin_context(),
                                  {.address = ConfigAddress::parse(address).value(), .source = NewContent{"a: 1\n"}})));
    }
    ahead.advance(1h);
    node.services().instances = &tables[1];
    node.services().recent_metrics = &metrics[1];
    node.cluster().status_hook = [](consensus::Status& status) {
      status.members.clear();
      for (const int id : {1, 2, 3})
        status.members.push_back({.id = id, .address = {}, .type = {}, .site = id == 3 ? "east" : ""});
    };
    node.cluster().peer_handler = [this](const consensus::PeerQuery& request) -> Result<std::string> {
      if (request.target_node == down) return fail(Code::unavailable, "down");
      const std::size_t id = request.target_node.to_number_or_zero();
      TRY(std::string response, handle_peer_request({.clock = node_clock(id),
                                                     .cluster = node.cluster(),
                                                     .instances = &tables.at(id),
                                                     .metrics = &metrics.at(id)},
                                                    request.payload + unknown_field, {"*"}));
      response += unknown_field;
      if (rewrite) response = rewrite(response);
      EXPECT_LE(response.size(), request.max_response_bytes);
      sent += response;
      return response;
    };
  }

  const Clock& node_clock(std::size_t id) { return id == 2 ? ahead : node.clock(); }
  void read(std::size_t at, std::string name, ReleaseNumber release_number, std::chrono::seconds ago = {},
            std::string key = kKey) {
    const InstanceDescriptor sender{
        .instance_name = std::move(name), .credential_id = "key:1", .has_explicit_name = true};
    tables.at(at).record_read(
        sender, key, {.release_number = release_number, .revision = release_number, .content_id = release_number}, true,
        {.time = node_clock(at).wall_time() - ago});
  }
  RequestContext call_with(std::vector<Grant> grants) {
    identity::Caller caller;
    caller.kind = identity::Caller::Kind::user;
    caller.grants = std::move(grants);
    caller.application_teams =
        std::make_shared<const identity::TeamByApplication>(identity::TeamByApplication{{"bill", "finance"}});
    RequestContext ctx;
    ctx.caller = std::make_shared<const identity::Caller>(std::move(caller));
    ctx.deadline = node.clock().now() + 1min;
    return ctx;
  }
  InstancePage list(const RequestContext& ctx, std::size_t limit = 100, std::string after = {}) {
    return node
        .run(
            list_instances(node.services(), ctx, {.address = "", .is_prefix = true, .cursor = std::move(after)}, limit))
        .value();
  }
  CountInstancesResult count(const RequestContext& ctx) {
    return node.run(count_instances(node.services(), ctx, {kKey})).value();
  }

  std::array<InstanceRegistry, 4> tables;  // by node
  std::array<RecentMetrics, 4> metrics;
  ManualClock ahead;
  NodeId down;
  std::string sent;           // by the other nodes
  std::string unknown_field;  // in their questions and answers
  std::function<std::string(const std::string& response)> rewrite;
  TestNode node;
  const RequestContext admin = call_with({{.role = Role::admin, .scope = {}}});
};

TEST_F(FanOutTest, TakesTheLatestRecordWhateverTheClocksSay) {
  read(2, "a", 2, 30s);
  read(3, "a", 1, 10s);  // from a node that is behind
  const InstancePage found = list(admin);
  ASSERT_THAT(found.items, SizeIs(1));
  EXPECT_EQ(found.items[0].release_number, 1u);
  EXPECT_EQ(found.items[0].node, 3);
  EXPECT_EQ(found.items[0].site, "east");
  EXPECT_EQ(found.items[0].last_seen_at, node.clock().wall_time() - 10s);
  EXPECT_THAT(count(admin).items,
              ElementsAre(ReleaseInstanceCounts{.address = kKey, .release_number = 1, .state_counts = {.unknown = 1}}));
}

TEST_F(FanOutTest, TakesTheHigherRevisionOfRecordsOfTheSameSecond) {
  read(1, "a", 2, 1s);
  read(2, "a", 1);
  EXPECT_EQ(list(admin).items.at(0).release_number, 2u);
}

TEST_F(FanOutTest, NamesTheNodesThatDoNotAnswer) {
  read(2, "a", 1);
  read(3, "b", 1, 10min);
  down = 2;
  EXPECT_THAT(list(admin).missing_nodes, ElementsAre(NodeId(2)));
  const CountInstancesResult counts = count(admin);
  EXPECT_THAT(counts.missing_nodes, ElementsAre(NodeId(2)));
  EXPECT_THAT(counts.items,
              ElementsAre(ReleaseInstanceCounts{.address = kKey, .release_number = 1, .state_counts = {.unknown = 1}}));
}

TEST_F(FanOutTest, AnInstanceThatWasEvictedForLackOfRoomIsNotAbsent) {
  InstanceRegistry small(1);
  node.services().instances = &small;
  const InstanceDescriptor sender{.instance_name = "a", .credential_id = "key:1"};
  for (const char* address : {kKey, "dev/bill/default/a"})
    small.record_read(sender, address, {}, true, {.time = node.clock().wall_time()});
  EXPECT_THAT(node.run(find_configs_without_instances(node.services(), admin,
                                                      {{kKey, std::nullopt}, {"prod/mail/default/a", std::nullopt}})),
              ElementsAre("prod/mail/default/a"));
  const FanOutDependencies own{.clock = node.clock(), .cluster = node.cluster(), .instances = &small};
  EXPECT_FALSE(query_config_instances(own, {{kKey, std::nullopt}}).at(kKey).is_known_to_have_no_instances());
  EXPECT_THAT(small.forgotten_scopes("dev/", 10, node.clock().wall_time() + 16min), IsEmpty());
  node.services().instances = &tables[1];
}

TEST_F(FanOutTest, AListIsIncompleteForThoseWhoCanReadAnApplicationWithEvictedInstances) {
  InstanceRegistry small(1);
  node.services().instances = &small;
  for (const char* name : {"a", "b"})
    small.record_read({.instance_name = name, .credential_id = "key:1"}, kKey, {}, true,
                      {.time = node.clock().wall_time()});
  const auto viewer_of = [&](std::string_view application) {
    Grant grant{.role = Role::viewer, .scope = {}};
    grant.scope.application = application;
    return call_with({grant});
  };
  EXPECT_TRUE(list(admin).is_incomplete());
  EXPECT_TRUE(list(viewer_of(split_config_address(kKey).application)).has_forgotten);
  EXPECT_FALSE(list(viewer_of("bill")).is_incomplete());
  const FanOutDependencies own{.clock = node.clock(), .cluster = node.cluster(), .instances = &small};
  const InstancesByConfig fleets =
      query_config_instances(own, {{kKey, std::nullopt}, {"dev/bill/default/a", std::nullopt}});
  EXPECT_TRUE(fleets.at(kKey).has_forgotten);
  EXPECT_FALSE(fleets.at("dev/bill/default/a").has_forgotten);
  node.services().instances = &tables[1];
}

TEST_F(FanOutTest, AConfigHasInstancesUntilAWholeListHasNotEvenLostOnes) {
  const auto without = [&] {
    return node.run(find_configs_without_instances(node.services(), admin, {{kKey, std::nullopt}}));
  };
  EXPECT_THAT(without(), ElementsAre(kKey));
  down = 2;
  EXPECT_THAT(without(), SizeIs(0));
  down = {};
  tables[2].start(node_clock(2).wall_time(), true);
  EXPECT_THAT(without(), SizeIs(0)) << "the list is still filling";
  tables[2].start(node_clock(2).wall_time() - 1h, true);

  const InstanceDescriptor sender{
      .instance_name = "a", .credential_id = "key:1", .traits = {.reads_consul_directories = true}};
  const Timestamp outage = node_clock(3).wall_time() - 2min;
  tables[3].record_read(sender, kKey, {.release_number = 1, .revision = 1, .content_id = 1}, true,
                        {.time = outage - 1s});
  tables[3].finish_poll(tables[3].record_poll(sender, kConsulDirectoryWildcard, nullptr, {}, {.time = outage - 1s}),
                        true, false, outage);
  ASSERT_THAT(count(admin).items,
              ElementsAre(ReleaseInstanceCounts{.address = kKey, .release_number = 1, .state_counts = {.lost = 1}}));
  EXPECT_THAT(without(), SizeIs(0));
}

TEST_F(FanOutTest, CountsTheWaitForAnotherDirectoryAtAnotherNode) {
  const InstanceDescriptor sender{.instance_name = "a",
                                  .credential_id = "key:1",
                                  .traits = {.protocol = "consul", .reads_consul_directories = true}};
  const FanOutDependencies own{.clock = node.clock(), .cluster = node.cluster(), .instances = &tables[1]};
  node.cluster().status_hook = [inner = node.cluster().status_hook](consensus::Status& status) {
    inner(status);
    for (consensus::Status::MemberStatus& item : status.members)
      item.reachable = true;
  };
  tables[3].record_read(sender, kKey, {.release_number = 1, .revision = 1, .content_id = 1}, true,
                        {.time = node_clock(3).wall_time() - 2min});
  const InstanceRegistry::RecordHandle wait =
      tables[2].record_poll(sender, kConsulDirectoryWildcard, nullptr, {}, {.time = node_clock(2).wall_time() - 50s});
  EXPECT_THAT(query_config_instances(own, {{kKey, std::nullopt}}).at(kKey).instances,
              ElementsAre(testing::Field(&ClientInstance::state, InstanceState::running)));
  EXPECT_THAT(list(admin).items, SizeIs(1)) << "the wait itself is no instance";
  tables[2].finish_poll(wait, true, false, node_clock(2).wall_time() - 11s);
  EXPECT_THAT(query_config_instances(own, {{kKey, std::nullopt}}).at(kKey).instances,
              ElementsAre(testing::Field(&ClientInstance::state, InstanceState::lost)));
  down = 2;
  EXPECT_TRUE(query_config_instances(own, {{kKey, std::nullopt}}).at(kKey).has_missing_nodes);
}

TEST_F(FanOutTest, GivesTheWaitsFromAProxyToNoneOfSeveralInstancesBehindIt) {
  const InstanceDescriptor poller{.instance_name = "192.0.2.1", .credential_id = "key:1"};
  const auto read_behind_proxy = [&](const char* address) {
    tables[1].record_read(
        {.instance_name = address, .credential_id = "key:1", .traits = {.poll_ip = poller.instance_name}}, kKey,
        {.release_number = 1, .revision = 1, .content_id = 1}, true, {.time = node_clock(1).wall_time()});
    return count(admin).items.at(0).state_counts;
  };
  Release release;
  release.address_text = kKey;
  release.address = ConfigAddress::from_parts(split_config_address(kKey));
  release.number = release.revision = 1;
  release.etag = "\"1\"";
  const view::PackedReleasePtr published = view::PackedRelease::pack(std::move(release));
  const InstanceRegistry::RecordHandle wait = tables[3].record_poll(
      poller, published->address(), published.get(), {.known_revision = 1}, {.time = node_clock(3).wall_time()});
  EXPECT_EQ(read_behind_proxy("10.0.0.7"), InstanceStateCounts{.running = 1});
  EXPECT_EQ(read_behind_proxy("10.0.0.8"), InstanceStateCounts{.unknown = 2});
  tables[3].finish_poll(wait, false, false, node_clock(3).wall_time());
}

TEST_F(FanOutTest, IsCutOffIfANodeStopsAnsweringBeforeItsLastRecord) {
  node.cluster().status_hook = [inner = node.cluster().status_hook](consensus::Status& status) {
    inner(status);
    for (consensus::Status::MemberStatus& item : status.members)
      item.reachable = true;
  };
  const FanOutDependencies own{.clock = node.clock(), .cluster = node.cluster(), .instances = &tables[1]};
  for (int i = 0; i < 3000; ++i)
    read(2, std::to_string(i) + std::string(190, 'x'), 1);
  down = 2;
  EXPECT_FALSE(query_config_instances(own, {{kKey, std::nullopt}}).at(kKey).is_truncated);
  down = NodeId();
  rewrite = [this](const std::string& response) {
    down = 2;
    return response;
  };
  EXPECT_TRUE(query_config_instances(own, {{kKey, std::nullopt}}).at(kKey).is_truncated);
}

TEST_F(FanOutTest, IsFillingForAMinuteAfterTheRestartOfANode) {
  tables[2].start(node_clock(2).wall_time(), false);
  tables[3].start(node_clock(3).wall_time() - 61s, true);
  EXPECT_FALSE(list(admin).is_warming_up);
  tables[2].start(node_clock(2).wall_time() - 59s, true);
  EXPECT_TRUE(list(admin).is_warming_up);
  EXPECT_TRUE(count(admin).is_warming_up);
}

TEST_F(FanOutTest, GetsFromOtherNodesOnlyWhatTheCallerMayRead) {
  for (const char* key : {"dev/bill/default/a", "dev/hidden/default/a", "prod/mail/default/a", kKey})
    read(2, "a", 1, {}, key);
  const RequestContext ctx = call_with({{.scope = {.environment = "prod", .application = {}, .team = {}}},
                                        {.scope = {.environment = {}, .application = {}, .team = "finance"}}});
  EXPECT_THAT(list(ctx).items, ElementsAre(testing::Field(&ClientInstance::config_address, "dev/bill/default/a"),
                                           testing::Field(&ClientInstance::config_address, "prod/mail/default/a")));
  EXPECT_THAT(count(ctx).items, IsEmpty());
  EXPECT_FALSE(sent.contains("hidden") || sent.contains("shop"));
}

TEST_F(FanOutTest, ListsEachInstanceOnceInFullPages) {
  constexpr std::size_t kInstances = 2500;
  for (std::size_t i = 0; i < kInstances; ++i) {
    const std::string name = fmt::format("{:0600}", i);  // a page needs several rounds
    read(i < 1500 ? 2 : 3, name, 2);
    if (i % 3 == 0) read(1, name, 1, 10s);
  }
  std::vector<std::size_t> sizes;
  std::set<std::string> names;
  std::string after;
  do {
    const InstancePage page = list(admin, 1000, after);
    sizes.push_back(page.items.size());
    for (const ClientInstance& item : page.items) {
      if (item.release_number == 2) names.insert(item.name);
    }
    after = page.next_cursor;
  } while (!after.empty());
  EXPECT_THAT(sizes, ElementsAre(1000, 1000, 500));
  EXPECT_EQ(names.size(), kInstances);
}

TEST_F(FanOutTest, CountsMoreInstancesThanOneAnswerHolds) {
  for (int i = 0; i < 22'000; ++i) {
    read(2, std::to_string(i), 1, 10s);
    if (i % 100 == 0) read(3, std::to_string(i), 2);
  }
  EXPECT_THAT(
      count(admin).items,
      ElementsAre(ReleaseInstanceCounts{.address = kKey, .release_number = 1, .state_counts = {.unknown = 21'780}},
                  ReleaseInstanceCounts{.address = kKey, .release_number = 2, .state_counts = {.unknown = 220}}));
}

TEST_F(FanOutTest, CombinesTheMetricsOfAllNodesOrShowsThoseOfOne) {
  constexpr float kNone = std::numeric_limits<float>::quiet_NaN();
  metrics[1].add(node_clock(1).wall_time(), {10, 0, kNone, 1, kNone, 3, 100, 5, 70});
  metrics[2].add(node_clock(2).wall_time() - 10s, {7, 0, 2, 0, 2, 4, 200, 6, 90});
  metrics[2].add(node_clock(2).wall_time(), {20, 1, 2, 1, 2, 4, 200, 6, 90});
  down = 3;
  const ClusterMetrics all = node.run(query_cluster_metrics(node.services(), admin, {}, 10)).value();
  EXPECT_THAT(all.window.samples,
              ElementsAre(ElementsAre(7, 0, 2, 0, 2, 4, 200, 6, 90), ElementsAre(30, 1, 2, 1, 2, 7, 200, 6, 70)));
  EXPECT_EQ(all.window.start, node.clock().wall_time() - 10s);
  EXPECT_THAT(all.missing_nodes, ElementsAre(NodeId(3)));
  EXPECT_THAT(node.run(query_cluster_metrics(node.services(), admin, 2, 10)).value().responding_nodes,
              ElementsAre(NodeId(2)));
  EXPECT_EQ(node.run(query_cluster_metrics(node.services(), admin, 9, 10)).error().code, Code::not_found);
}

TEST_F(FanOutTest, IgnoresFieldsOfALaterRelease) {
  unknown_field = "\xc0\x3e\x01";  // field 1000
  read(2, "a", 1);
  EXPECT_THAT(list(admin).items, SizeIs(1));
  EXPECT_THAT(count(admin).items, SizeIs(1));
  EXPECT_THAT(node.run(query_cluster_metrics(node.services(), admin, {}, 10)).value().responding_nodes, SizeIs(3));
  peer::Query members;
  members.mutable_members();
  const FanOutDependencies own{.clock = node.clock(), .cluster = node.cluster()};
  EXPECT_TRUE(handle_peer_request(own, members.SerializeAsString() + unknown_field, {}));
  EXPECT_FALSE(handle_peer_request(own, unknown_field, {})) << "an unknown topic";
}

TEST_F(FanOutTest, FindsTheSeriesOfAnotherReleaseByTheirNames) {
  rewrite = [](const std::string&) {
    peer::MetricsResponse other;
    for (const char* name : {"of_a_later_release", "errors_per_second"}) {
      peer::MetricsResponse::Series& series = *other.add_series();
      series.set_name(name);
      series.add_values(static_cast<float>(other.series_size()));
    }
    return other.SerializeAsString();
  };
  const auto none = testing::IsNan();
  EXPECT_THAT(node.run(query_cluster_metrics(node.services(), admin, 2, 10)).value().window.samples,
              ElementsAre(ElementsAre(none, 2, none, none, none, none, none, none, none)));
}

TEST_F(FanOutTest, NamesTheNodesWhoseAnswersAreInvalid) {
  rewrite = [](const std::string&) { return "\xff"; };
  EXPECT_THAT(list(admin).missing_nodes, SizeIs(2));
  EXPECT_THAT(count(admin).missing_nodes, SizeIs(2));
  EXPECT_THAT(node.run(query_cluster_metrics(node.services(), admin, {}, 10)).value().missing_nodes, SizeIs(2));
}

}  // namespace
}  // namespace cc::service
