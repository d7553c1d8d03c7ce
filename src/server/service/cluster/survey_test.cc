#include "server/service/cluster/survey.h"

#include <array>
#include <functional>
#include <limits>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "server/service/cluster/cluster_instances.h"
#include "server/service/cluster/cluster_metrics.h"
#include "server/service/test_node.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// Node 1 is asked. The clock of node 2 is an hour ahead, and node 3 is in another site.
class SurveyOfThree : public testing::Test {
 protected:
  static constexpr auto kKey = "dev/shop/default/a.yaml";

  SurveyOfThree() {
    ahead.advance(1h);
    node.context().instances = &tables[1];
    node.context().recent_metrics = &metrics[1];
    node.group().pretend = [](consensus::Status& status) {
      status.servers.clear();
      for (const int id : {1, 2, 3})
        status.servers.push_back({.id = id, .address = {}, .membership = {}, .site = id == 3 ? "east" : ""});
    };
    node.group().others = [this](const consensus::PeerQuestion& question) -> Result<std::string> {
      if (question.to == down) return fail(Code::unavailable, "down");
      const std::size_t id = question.to.number();
      TRY(std::string answer,
          answer_question(
              {.clock = clock_of(id), .group = node.group(), .instances = &tables.at(id), .metrics = &metrics.at(id)},
              question.bytes + unknown_field, {"*"}));
      answer += unknown_field;
      if (rewrite) answer = rewrite(answer);
      EXPECT_LE(answer.size(), question.max_answer_bytes);
      sent += answer;
      return answer;
    };
  }

  const Clock& clock_of(std::size_t id) { return id == 2 ? ahead : node.clock(); }
  void read(std::size_t at, std::string name, Version version, std::chrono::seconds ago = {}, std::string key = kKey) {
    const InstanceSender sender{.member = std::move(name), .owner = "key:1", .has_name = true};
    tables.at(at).note_read(sender, key, {.version = version, .revision = version, .id = version}, true,
                            {.time = clock_of(at).wall() - ago});
  }
  Call call_with(std::vector<Grant> grants) {
    identity::Caller caller;
    caller.kind = identity::Caller::Kind::user;
    caller.grants = std::move(grants);
    caller.application_teams =
        std::make_shared<const identity::ApplicationTeams>(identity::ApplicationTeams{{"bill", "finance"}});
    Call call;
    call.caller = std::make_shared<const identity::Caller>(std::move(caller));
    call.deadline = node.clock().now() + 1min;
    return call;
  }
  InstanceListing list(const Call& call, std::size_t limit = 100, std::string after = {}) {
    return node
        .run(list_instances(node.context(), call, {.key = "", .is_prefix = true, .after = std::move(after)}, limit))
        .value();
  }
  InstanceCounts count(const Call& call) { return node.run(count_instances(node.context(), call, {kKey})).value(); }

  std::array<Instances, 4> tables;  // by node
  std::array<RecentMetrics, 4> metrics;
  ManualClock ahead;
  NodeId down;
  std::string sent;           // by the other nodes
  std::string unknown_field;  // in their questions and answers
  std::function<std::string(const std::string& answer)> rewrite;
  TestNode node;
  const Call admin = call_with({{.role = Role::admin, .scope = {}}});
};

TEST_F(SurveyOfThree, TakesTheNewestRecordWhateverTheClocksSay) {
  read(2, "a", 2, 30s);
  read(3, "a", 1, 10s);  // from a node that is behind
  const InstanceListing found = list(admin);
  ASSERT_THAT(found.items, SizeIs(1));
  EXPECT_EQ(found.items[0].version, 1u);
  EXPECT_EQ(found.items[0].node, 3);
  EXPECT_EQ(found.items[0].site, "east");
  EXPECT_EQ(found.items[0].seen, node.clock().wall() - 10s);
  EXPECT_THAT(count(admin).items, ElementsAre(InstanceCount{.key = kKey, .version = 1, .states = {.unknown = 1}}));
}

TEST_F(SurveyOfThree, TakesTheHigherRevisionOfRecordsOfTheSameSecond) {
  read(1, "a", 2, 1s);
  read(2, "a", 1);
  EXPECT_EQ(list(admin).items.at(0).version, 2u);
}

TEST_F(SurveyOfThree, NamesTheNodesThatDoNotAnswer) {
  read(2, "a", 1);
  read(3, "b", 1, 10min);
  down = 2;
  EXPECT_THAT(list(admin).missing_nodes, ElementsAre(NodeId(2)));
  const InstanceCounts counts = count(admin);
  EXPECT_THAT(counts.missing_nodes, ElementsAre(NodeId(2)));
  EXPECT_THAT(counts.items, ElementsAre(InstanceCount{.key = kKey, .version = 1, .states = {.unknown = 1}}));
}

TEST_F(SurveyOfThree, AConfigHasInstancesUntilAWholeListHasNotEvenLostOnes) {
  const auto without = [&] { return node.run(configs_without_instances(node.context(), admin, {kKey})); };
  EXPECT_THAT(without(), ElementsAre(kKey));
  down = 2;
  EXPECT_THAT(without(), SizeIs(0));
  down = {};
  tables[2].start(clock_of(2).wall(), true);
  EXPECT_THAT(without(), SizeIs(0)) << "the list is still filling";
  tables[2].start(clock_of(2).wall() - 1h, true);

  const InstanceSender sender{.member = "a", .owner = "key:1", .traits = {.reads_folders = true}};
  const Wall outage = clock_of(3).wall() - 2min;
  tables[3].note_read(sender, kKey, {.version = 1, .revision = 1, .id = 1}, true, {.time = outage - 1s});
  tables[3].release(tables[3].note_question(sender, nullptr, {}, {.time = outage - 1s}), true, false, outage);
  ASSERT_THAT(count(admin).items, ElementsAre(InstanceCount{.key = kKey, .version = 1, .states = {.lost = 1}}));
  EXPECT_THAT(without(), SizeIs(0));
}

TEST_F(SurveyOfThree, CountsTheWaitForAnotherFolderAtAnotherNode) {
  const InstanceSender sender{.member = "a", .owner = "key:1", .traits = {.protocol = "consul", .reads_folders = true}};
  const SurveySources own{.clock = node.clock(), .group = node.group(), .instances = &tables[1]};
  node.group().pretend = [inner = node.group().pretend](consensus::Status& status) {
    inner(status);
    for (consensus::Status::Server& each : status.servers)
      each.reachable = true;
  };
  tables[3].note_read(sender, kKey, {.version = 1, .revision = 1, .id = 1}, true, {.time = clock_of(3).wall() - 2min});
  const Instances::Hold wait = tables[2].note_question(sender, nullptr, {}, {.time = clock_of(2).wall() - 50s});
  EXPECT_THAT(survey_fleet(own, kKey).instances, ElementsAre(testing::Field(&Instance::state, InstanceState::running)));
  EXPECT_THAT(list(admin).items, SizeIs(1)) << "the wait itself is no instance";
  tables[2].release(wait, true, false, clock_of(2).wall() - 11s);
  EXPECT_THAT(survey_fleet(own, kKey).instances, ElementsAre(testing::Field(&Instance::state, InstanceState::lost)));
  down = 2;
  EXPECT_TRUE(survey_fleet(own, kKey).has_missing_nodes);
}

TEST_F(SurveyOfThree, GivesTheWaitsFromAProxyToNoneOfSeveralInstancesBehindIt) {
  const InstanceSender poller{.member = "192.0.2.1", .owner = "key:1"};
  const auto read_behind_proxy = [&](const char* address) {
    tables[1].note_read({.member = address, .owner = "key:1", .traits = {.waits_from = poller.member}}, kKey,
                        {.version = 1, .revision = 1, .id = 1}, true, {.time = clock_of(1).wall()});
    return count(admin).items.at(0).states;
  };
  Release release;
  release.key_text = kKey;
  release.key = ConfigKey::of(parts_of(kKey));
  release.version = release.revision = 1;
  release.etag = "\"1\"";
  const view::PackedPtr published = view::PackedRelease::pack(std::move(release));
  const Instances::Hold wait =
      tables[3].note_question(poller, published.get(), {.after = 1}, {.time = clock_of(3).wall()});
  EXPECT_EQ(read_behind_proxy("10.0.0.7"), StateCounts{.running = 1});
  EXPECT_EQ(read_behind_proxy("10.0.0.8"), StateCounts{.unknown = 2});
  tables[3].release(wait, false, false, clock_of(3).wall());
}

TEST_F(SurveyOfThree, IsCutOffIfANodeStopsAnsweringBeforeItsLastRecord) {
  node.group().pretend = [inner = node.group().pretend](consensus::Status& status) {
    inner(status);
    for (consensus::Status::Server& each : status.servers)
      each.reachable = true;
  };
  const SurveySources own{.clock = node.clock(), .group = node.group(), .instances = &tables[1]};
  for (int i = 0; i < 3000; ++i)
    read(2, std::to_string(i) + std::string(190, 'x'), 1);
  down = 2;
  EXPECT_FALSE(survey_fleet(own, kKey).is_cut_off);
  down = NodeId();
  rewrite = [this](const std::string& answer) {
    down = 2;
    return answer;
  };
  EXPECT_TRUE(survey_fleet(own, kKey).is_cut_off);
}

TEST_F(SurveyOfThree, IsFillingForAMinuteAfterTheRestartOfANode) {
  tables[2].start(clock_of(2).wall(), false);
  tables[3].start(clock_of(3).wall() - 61s, true);
  EXPECT_FALSE(list(admin).is_filling);
  tables[2].start(clock_of(2).wall() - 59s, true);
  EXPECT_TRUE(list(admin).is_filling);
  EXPECT_TRUE(count(admin).is_filling);
}

TEST_F(SurveyOfThree, GetsFromOtherNodesOnlyWhatTheCallerMayRead) {
  for (const char* key : {"dev/bill/default/a", "dev/hidden/default/a", "prod/mail/default/a", kKey})
    read(2, "a", 1, {}, key);
  const Call call = call_with({{.scope = {.environment = "prod", .application = {}, .team = {}}},
                               {.scope = {.environment = {}, .application = {}, .team = "finance"}}});
  EXPECT_THAT(list(call).items, ElementsAre(testing::Field(&Instance::key, "dev/bill/default/a"),
                                            testing::Field(&Instance::key, "prod/mail/default/a")));
  EXPECT_THAT(count(call).items, IsEmpty());
  EXPECT_FALSE(sent.contains("hidden") || sent.contains("shop"));
}

TEST_F(SurveyOfThree, ListsEachInstanceOnceInFullPages) {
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
    const InstanceListing page = list(admin, 1000, after);
    sizes.push_back(page.items.size());
    for (const Instance& each : page.items) {
      if (each.version == 2) names.insert(each.name);
    }
    after = page.next;
  } while (!after.empty());
  EXPECT_THAT(sizes, ElementsAre(1000, 1000, 500));
  EXPECT_EQ(names.size(), kInstances);
}

TEST_F(SurveyOfThree, CountsMoreInstancesThanOneAnswerHolds) {
  for (int i = 0; i < 22'000; ++i) {
    read(2, std::to_string(i), 1, 10s);
    if (i % 100 == 0) read(3, std::to_string(i), 2);
  }
  EXPECT_THAT(count(admin).items, ElementsAre(InstanceCount{.key = kKey, .version = 1, .states = {.unknown = 21'780}},
                                              InstanceCount{.key = kKey, .version = 2, .states = {.unknown = 220}}));
}

TEST_F(SurveyOfThree, CombinesTheMetricsOfAllNodesOrShowsThoseOfOne) {
  constexpr float kNone = std::numeric_limits<float>::quiet_NaN();
  metrics[1].add(clock_of(1).wall(), {10, 0, kNone, 1, kNone, 3, 100, 5, 70});
  metrics[2].add(clock_of(2).wall() - 10s, {7, 0, 2, 0, 2, 4, 200, 6, 90});
  metrics[2].add(clock_of(2).wall(), {20, 1, 2, 1, 2, 4, 200, 6, 90});
  down = 3;
  const ClusterMetrics all = node.run(cluster_metrics(node.context(), admin, {}, 10)).value();
  EXPECT_THAT(all.recent.samples,
              ElementsAre(ElementsAre(7, 0, 2, 0, 2, 4, 200, 6, 90), ElementsAre(30, 1, 2, 1, 2, 7, 200, 6, 70)));
  EXPECT_EQ(all.recent.start, node.clock().wall() - 10s);
  EXPECT_THAT(all.missing_nodes, ElementsAre(NodeId(3)));
  EXPECT_THAT(node.run(cluster_metrics(node.context(), admin, 2, 10)).value().nodes, ElementsAre(NodeId(2)));
  EXPECT_EQ(node.run(cluster_metrics(node.context(), admin, 9, 10)).error().code, Code::not_found);
}

TEST_F(SurveyOfThree, IgnoresFieldsOfALaterRelease) {
  unknown_field = "\xc0\x3e\x01";  // field 1000
  read(2, "a", 1);
  EXPECT_THAT(list(admin).items, SizeIs(1));
  EXPECT_THAT(count(admin).items, SizeIs(1));
  EXPECT_THAT(node.run(cluster_metrics(node.context(), admin, {}, 10)).value().nodes, SizeIs(3));
  peer::Question members;
  members.mutable_members();
  const SurveySources own{.clock = node.clock(), .group = node.group()};
  EXPECT_TRUE(answer_question(own, members.SerializeAsString() + unknown_field, {}));
  EXPECT_FALSE(answer_question(own, unknown_field, {})) << "an unknown topic";
}

TEST_F(SurveyOfThree, FindsTheSeriesOfAnotherReleaseByTheirNames) {
  rewrite = [](const std::string&) {
    peer::MetricsAnswer other;
    for (const char* name : {"of_a_later_release", "errors_per_second"}) {
      peer::MetricsAnswer::Series& series = *other.add_series();
      series.set_name(name);
      series.add_values(static_cast<float>(other.series_size()));
    }
    return other.SerializeAsString();
  };
  const auto none = testing::IsNan();
  EXPECT_THAT(node.run(cluster_metrics(node.context(), admin, 2, 10)).value().recent.samples,
              ElementsAre(ElementsAre(none, 2, none, none, none, none, none, none, none)));
}

TEST_F(SurveyOfThree, NamesTheNodesWhoseAnswersAreInvalid) {
  rewrite = [](const std::string&) { return "\xff"; };
  EXPECT_THAT(list(admin).missing_nodes, SizeIs(2));
  EXPECT_THAT(count(admin).missing_nodes, SizeIs(2));
  EXPECT_THAT(node.run(cluster_metrics(node.context(), admin, {}, 10)).value().missing_nodes, SizeIs(2));
}

}  // namespace
}  // namespace cc::service
