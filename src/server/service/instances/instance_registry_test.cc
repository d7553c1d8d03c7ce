#include "server/service/instances/instance_registry.h"

#include <array>
#include <optional>
#include <utility>

#include <gmock/gmock.h>

#include "server/service/instances/test_instances.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// One instance of one config, behind a load balancer. Release n has the revision 10 * n.
class ThreeNodeInstanceTest : public testing::Test {
 protected:
  static constexpr auto kConfig = "dev/shop/default/a.yaml";

  ThreeNodeInstanceTest() { publish(); }

  void publish() {
    Release release;
    release.address_text = kConfig;
    release.address = ConfigAddress::from_parts(split_config_address(kConfig));
    release.number = ++release_number;
    release.revision = 10 * release_number;
    release.etag = "\"" + std::to_string(release.revision) + "\"";
    published = view::PackedRelease::pack(std::move(release));
  }
  // Each request takes a millisecond.
  TimeAndRevision next() { return {.time = now += 1ms, .revision = published->revision()}; }
  void read(std::size_t node, bool is_fresh = true) {
    nodes.at(node).record_read(sender, kConfig, resolve_delivered_content(*published, sender.instance), is_fresh,
                               next());
  }
  // A wait, until the destructor answers it.
  struct Wait {
    ThreeNodeInstanceTest& test;
    InstanceRegistry& node;
    InstanceRegistry::RecordHandle hold;
    bool breaks = false;
    ~Wait() { node.finish_poll(hold, breaks, false, test.next().time); }
  };
  Wait wait(std::size_t node, std::optional<PollRequest> request = {}) {
    const PollRequest poll = request.value_or(PollRequest{.known_revision = published->revision()});
    return {*this, nodes.at(node), nodes.at(node).record_poll(sender, kConfig, published.get(), poll, next())};
  }
  void wait_and_end(std::size_t node) {
    Wait last = wait(node);
    last.breaks = true;
  }
  void report(std::size_t node, ReportedApplyState state, Revision revision, const std::string& reason = {}) {
    nodes.at(node).record_apply_report(sender, *published, state, revision,
                                       reason.empty() ? nullptr : std::make_shared<const ReportedText>(reason), {},
                                       next());
  }

  std::vector<InstanceRecord> records_at(const std::string& position) const {
    std::vector<InstanceRecord> records;
    for (const InstanceRegistry& node : nodes) {
      node.visit_records(position, "", {{"", ""}}, now, [&](const InstanceRecord& item) {
        records.push_back(item);
        return true;
      });
    }
    return records;
  }
  std::optional<MergedInstance> find() const {
    const auto records = records_at(make_instance_record_key(kConfig, sender.instance_name, sender.credential_id));
    if (records.empty()) return std::nullopt;
    const std::string link = linked_record_key(records);
    return merge_instance_records(
        records, link.empty() ? std::vector<InstanceRecord>() : records_at(link),
        {.now = now, .is_coverage_incomplete = is_incomplete, .last_node_started_at = last_start});
  }
  MergedInstance merged() const { return find().value(); }
  InstanceState state() const { return merged().state; }

  std::array<InstanceRegistry, 3> nodes;
  InstanceDescriptor sender{.instance_name = "shop-1",
                            .credential_id = "key:1",
                            .has_explicit_name = true,
                            .instance = make_instance_identity("shop-1", "", "")};
  Timestamp now{24h}, last_start{};
  bool is_incomplete = false;
  ReleaseNumber release_number = 0;
  view::PackedReleasePtr published;
};

TEST_F(ThreeNodeInstanceTest, IsUnknownIfItOnlyReadsAndIsThenForgotten) {
  read(0);
  now += 14min;
  EXPECT_EQ(state(), InstanceState::unknown);
  now += 2min;
  EXPECT_FALSE(find());
}

TEST_F(ThreeNodeInstanceTest, RunsAsLongAsItWaitsWithTheContentThatItNames) {
  const Wait open = wait(1);
  now += 3h;
  EXPECT_EQ(state(), InstanceState::running);
  EXPECT_EQ(merged().release_number, 1u);
}

TEST_F(ThreeNodeInstanceTest, NamesNoContentOfANodeThatIsBehind) {
  const Wait open = wait(1, PollRequest{.known_revision = 20});
  EXPECT_EQ(merged().content_id, 0u);
}

TEST_F(ThreeNodeInstanceTest, HasGotItsContentAtTheFirstNodeThatGaveIt) {
  read(0);
  publish();
  read(1);
  const Timestamp got = now;
  now += 1min;
  read(0);
  const Wait open = wait(2);
  EXPECT_EQ(merged().received_at, got);
  EXPECT_EQ(merged().content_id, 20u);
  EXPECT_EQ(merged().first_seen_revision, 10u);
}

TEST_F(ThreeNodeInstanceTest, IsLostAfterItsPauseUnlessANodeMayKnowMore) {
  wait_and_end(0);
  now += 5s;
  EXPECT_EQ(state(), InstanceState::running);
  now += 1s;
  EXPECT_EQ(state(), InstanceState::lost);
  read(1);
  EXPECT_EQ(state(), InstanceState::lost) << "a fresh read is no sign of life";
  is_incomplete = true;
  EXPECT_EQ(state(), InstanceState::unknown);
  is_incomplete = false;
  read(2, false);
  EXPECT_EQ(state(), InstanceState::running);
  now += kLostInstanceTtl + 1s;
  EXPECT_FALSE(find());
}

TEST_F(ThreeNodeInstanceTest, WasReplacedIfItEndsLongAfterItGotItsContent) {
  {
    Wait last = wait(0);
    now += kInstanceReplacementThreshold + 1s;
    last.breaks = true;
  }
  now += 6s;
  EXPECT_TRUE(merged().was_replaced);
}

TEST_F(ThreeNodeInstanceTest, IsLostIfItStartsAgainAndAgain) {
  read(0);
  wait_and_end(1);
  for (std::size_t life = 0; life < 2; ++life) {
    EXPECT_EQ(state(), InstanceState::running);
    now += 2s;
    read(life + 1);
    now += 1s;
    read(life);  // a starting program can read twice
    wait_and_end(life);
    EXPECT_THAT(merged().restart_times, SizeIs(life + 1));
  }
  const Wait open = wait(2);
  EXPECT_EQ(state(), InstanceState::lost);
  publish();
  read(0);
  EXPECT_EQ(state(), InstanceState::running) << "with another content";
}

TEST_F(ThreeNodeInstanceTest, RestartsAlsoIfItEndsBeforeItCanWait) {
  wait_and_end(0);
  for (std::size_t life = 0; life < 3; ++life) {
    now += 2s;
    read(life);
    wait(life, PollRequest{.known_revision = 0});
  }
  EXPECT_THAT(merged().restart_times, SizeIs(3));
  EXPECT_EQ(state(), InstanceState::lost);
}

TEST_F(ThreeNodeInstanceTest, DoesNotCountARestartAfterTheGoodbyeOfAProcessThatOnlyReports) {
  const auto run_and_restart = [&](const ProcessReport& last_report) {
    now += 2s;
    InstanceDescriptor reporter = sender;
    reporter.process = &last_report;
    nodes.at(1).record_process(reporter, *published, next());
    wait_and_end(0);
    now += 2s;
    read(2);
  };
  run_and_restart({.id = "first", .says_goodbye = true, .is_goodbye = true});
  EXPECT_THAT(merged().restart_times, IsEmpty());
  run_and_restart({.id = "second", .says_goodbye = true});
  EXPECT_THAT(merged().restart_times, SizeIs(1));
}

TEST_F(ThreeNodeInstanceTest, DoesNotRestartIfItReadsAfterEachAnswer) {
  wait_and_end(0);  // a proxy has restarted
  for (std::size_t poll = 0; poll < 20; ++poll) {
    {
      const Wait open = wait(1);
      now += 30s;
    }
    if (poll < 2) read(2);
    now += 1s;
    EXPECT_THAT(merged().restart_times, IsEmpty());
  }
}

// With bootstrap, Spring starts a whole application context before it reads again.
TEST_F(ThreeNodeInstanceTest, DoesNotRestartIfSpringCloudConsulRefreshesSlowly) {
  sender.traits = {.protocol = "consul", .user_agent = "Apache-HttpClient/4.5.14", .reads_consul_directories = true};
  wait(0);
  now += 3s;
  read(1);
  EXPECT_THAT(merged().restart_times, IsEmpty());
}

TEST_F(ThreeNodeInstanceTest, RemembersItsLastBreakWhileItWaitsAgain) {
  wait(0);
  EXPECT_EQ(merged().last_disconnect_at, Timestamp{});
  wait_and_end(1);
  wait_and_end(0);
  const Timestamp broke = now;
  const Wait open = wait(0);
  EXPECT_EQ(merged().last_disconnect_at, broke);
}

TEST_F(ThreeNodeInstanceTest, DoesNotRestartIfItReadsAllTheTime) {
  {
    Wait open = wait(0);
    for (int second = 0; second < 3; ++second) {
      now += 1s;
      read(0);
    }
    open.breaks = true;
  }
  now += 1s;
  read(0);
  EXPECT_THAT(merged().restart_times, IsEmpty());
}

TEST_F(ThreeNodeInstanceTest, HasALongPauseAfterABreakIfItPollsAsAgolloDoes) {
  sender.instance.visibility = InstanceIdentity::Visibility::any;
  wait(0);
  EXPECT_EQ(merged().max_poll_gap, 5s);
  wait_and_end(1);
  EXPECT_EQ(merged().max_poll_gap, 35s);
}

TEST_F(ThreeNodeInstanceTest, GetsTheWaitsFromItsConnectionIfTheyCanOnlyBeItsOwn) {
  const InstanceDescriptor poller{.instance_name = "192.0.2.1",
                                  .credential_id = "key:1",
                                  .instance = {.visibility = InstanceIdentity::Visibility::any}};
  const InstanceDescriptor reader{
      .instance_name = "10.0.0.7", .credential_id = "key:1", .traits = {.poll_ip = poller.instance_name}};
  sender = poller;
  const Wait open = wait(1);
  sender = reader;
  read(0);
  EXPECT_EQ(state(), InstanceState::running);
  sender = poller;
  EXPECT_FALSE(find());
  const Wait other_wait = wait(2);
  sender = reader;
  EXPECT_EQ(state(), InstanceState::unknown);
}

TEST_F(ThreeNodeInstanceTest, IsNoOlderForTheWaitsFromItsConnectionWhichStandForItWhenItIsForgotten) {
  const InstanceDescriptor poller{.instance_name = "192.0.2.1",
                                  .credential_id = "key:1",
                                  .instance = {.visibility = InstanceIdentity::Visibility::any}};
  sender = poller;
  const Wait open = wait(0);
  publish();
  sender = {.instance_name = "10.0.0.7", .credential_id = "key:1", .traits = {.poll_ip = poller.instance_name}};
  read(0);
  EXPECT_EQ(merged().first_seen_revision, 20u);
  now += InstanceRegistry::kIdleInstanceTtl + 1s;
  EXPECT_FALSE(find());
  sender = poller;
  EXPECT_EQ(state(), InstanceState::running);
}

TEST_F(ThreeNodeInstanceTest, RunsWhileItWaitsForAnotherDirectoryAlsoAfterReadingASingleKey) {
  sender.traits.reads_consul_directories = true;
  wait(0);
  const Wait other{*this, nodes[2], nodes[2].record_poll(sender, kConsulDirectoryWildcard, nullptr, {}, next())};
  sender.traits.reads_consul_directories = false;
  read(0);
  read(1);
  now += 50s;
  EXPECT_EQ(state(), InstanceState::running);
}

TEST_F(ThreeNodeInstanceTest, MayBeSeveralProgramsWhileItHasSeveralWaits) {
  const Wait open = wait(0);
  EXPECT_FALSE(merged().has_concurrent_watches);
  const Wait second = wait(1);
  EXPECT_TRUE(merged().has_concurrent_watches);
}

TEST_F(ThreeNodeInstanceTest, HasTheContentThatItReadsAfterANotification) {
  const DeliveredContent own = resolve_delivered_content(*published, sender.instance);
  publish();
  const Wait open = wait(0, PollRequest{.known_revision = 20, .is_revision_from_notification = true});
  nodes[1].record_read(sender, kConfig, own, false, next());
  is_incomplete = true;
  EXPECT_EQ(merged().release_number, 1u);
}

TEST_F(ThreeNodeInstanceTest, IsNotExpectedToReportIfItHadStoppedReporting) {
  read(0);
  report(0, ReportedApplyState::applied, 10);
  now += 4min;
  publish();
  read(0);
  EXPECT_EQ(merged().reported_state, ReportedApplyState::none);
}

TEST_F(ThreeNodeInstanceTest, HasAContentOfWhichItWasNotifiedOnlyIfItsReadMayBeForgotten) {
  read(0);
  publish();
  const Wait open = wait(0, PollRequest{.known_revision = 20, .is_revision_from_notification = true});
  EXPECT_EQ(merged().release_number, 1u);
  EXPECT_TRUE(nodes[0].notification_unread_since(open.hold, false));
  last_start = now;
  EXPECT_EQ(merged().release_number, 2u);
  read(0);
  EXPECT_FALSE(nodes[0].notification_unread_since(open.hold, false));
}

TEST_F(ThreeNodeInstanceTest, HasTheContentOfTheLastEventOfItsStreamOnlyIfItsReadMayBeForgotten) {
  const Wait stream = wait(0, PollRequest{.kind = PollRequest::Kind::subscription, .known_revision = 10});
  publish();
  nodes[0].record_notification(stream.hold, *published, next().time);
  EXPECT_EQ(merged().release_number, 1u);
  last_start = next().time;
  EXPECT_EQ(merged().release_number, 2u);
}

TEST_F(ThreeNodeInstanceTest, HasNotReportedOnANewerContent) {
  for (const Revision named : {10, 0}) {
    read(0);
    report(1, ReportedApplyState::applied, named);
    EXPECT_EQ(state(), InstanceState::applied);
    publish();
    read(2);
    if (named != 0) report(0, ReportedApplyState::applied, named);
    EXPECT_EQ(merged().reported_state, ReportedApplyState::pending);
  }
}

TEST_F(ThreeNodeInstanceTest, IsNotExpectedToReportIfItHasOnlyEverRefused) {
  read(0);
  report(1, ReportedApplyState::refused, 10, "invalid");
  publish();
  read(2);
  EXPECT_EQ(merged().reported_state, ReportedApplyState::none);
}

TEST_F(ThreeNodeInstanceTest, RunsTheEarlierContentAfterARefusalWhichStaysVisible) {
  read(0);
  publish();
  read(1);
  report(2, ReportedApplyState::refused, 20, "the pool is empty");
  EXPECT_EQ(state(), InstanceState::refused);
  EXPECT_EQ(merged().release_number, 2u);
  EXPECT_EQ(merged().running_content.release_number, 1u);
  EXPECT_THAT(nodes[2].recently_changed_configs(now), ElementsAre(kConfig));
  publish();
  read(0);
  report(1, ReportedApplyState::applied, 30);
  EXPECT_EQ(state(), InstanceState::applied);
  EXPECT_EQ(merged().refusal.value().content.release_number, 2u);
  EXPECT_EQ(merged().refusal.value().reason->text, "the pool is empty");
  EXPECT_THAT(nodes[2].recently_changed_configs(now + 3min), IsEmpty());
}

TEST_F(ThreeNodeInstanceTest, IsNotTouchedByAnotherCredential) {
  read(0);
  sender.credential_id = "key:2";
  report(0, ReportedApplyState::refused, 10);
  sender.credential_id = "key:1";
  EXPECT_EQ(merged().reported_state, ReportedApplyState::none);
}

TEST_F(ThreeNodeInstanceTest, TakesRoomFromTheOwnerThatHasMostEvenIfItWaits) {
  InstanceRegistry small(4);
  const auto add = [&](const char* owner, const std::string& name) {
    return small.record_poll({.instance_name = name,
                              .credential_id = "key:" + name,
                              .quota_owner = identity::QuotaOwner::from_user(owner),
                              .has_explicit_name = true},
                             kConfig, published.get(), {.known_revision = 10}, next());
  };
  std::vector<InstanceRegistry::RecordHandle> holds{add("bill", "bill-1")};
  for (int i = 0; i < 6; ++i)
    holds.push_back(add("shop", "shop-" + std::to_string(i)));
  holds.push_back(add("shop", "shop-3"));  // is no longer the oldest
  holds.push_back(add("bill", "bill-2"));
  std::vector<std::string> names;
  for (const MergedInstance& item : list_local_instances(small, "dev/", now))
    names.push_back(item.name);
  EXPECT_THAT(names, ElementsAre("bill-1", "bill-2", "shop-3", "shop-5"));
  EXPECT_EQ(add("shop", "shop-6").entry, nullptr) << "as many replaced records are held as the table has";
  holds.push_back(add("bank", "bank-1"));
  ASSERT_NE(holds.back().entry, nullptr);
  for (const InstanceRegistry::RecordHandle item : holds)
    small.finish_poll(item, true, false, now);
}

TEST(RecentReads, AreDueAgainAfterASecondOrABreakOrForAnotherRelease) {
  constexpr Timestamp kNow{24h};
  ReadDeduplicator reads;
  EXPECT_TRUE(reads.should_record({.requester_id = 1, .revision = 2}, kNow));
  EXPECT_FALSE(reads.should_record({.requester_id = 1, .revision = 2}, kNow));
  EXPECT_TRUE(reads.should_record({.requester_id = 1, .revision = 3}, kNow));
  EXPECT_TRUE(reads.should_record({.requester_id = 1, .revision = 3}, kNow + 1s));
  EXPECT_TRUE(reads.should_record({.requester_id = 1, .revision = 3, .aborted_wait_count = 1}, kNow + 1s));
}

}  // namespace
}  // namespace cc::service
