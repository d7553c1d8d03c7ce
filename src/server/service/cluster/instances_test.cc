#include "server/service/cluster/instances.h"

#include <array>
#include <optional>
#include <utility>

#include <gmock/gmock.h>

#include "server/service/cluster/test_instances.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// One instance of one config, behind a load balancer. Release n has the revision 10 * n.
class InstanceAtThreeNodes : public testing::Test {
 protected:
  static constexpr auto kConfig = "dev/shop/default/a.yaml";

  InstanceAtThreeNodes() { publish(); }

  void publish() {
    Release release;
    release.key_text = kConfig;
    release.key = ConfigKey::of(parts_of(kConfig));
    release.version = ++version;
    release.revision = 10 * version;
    release.etag = "\"" + std::to_string(release.revision) + "\"";
    published = view::PackedRelease::pack(std::move(release));
  }
  // Each request takes a millisecond.
  RequestMoment next() { return {.time = now += 1ms, .revision = published->revision()}; }
  void read(std::size_t node, bool is_fresh = true) {
    nodes.at(node).note_read(sender, kConfig, content_for(*published, sender.who), is_fresh, next());
  }
  // A wait, until the destructor answers it.
  struct Wait {
    InstanceAtThreeNodes& test;
    Instances& node;
    Instances::Hold hold;
    bool breaks = false;
    ~Wait() { node.release(hold, breaks, false, test.next().time); }
  };
  Wait wait(std::size_t node, std::optional<ChangeQuestion> question = {}) {
    const ChangeQuestion asked = question.value_or(ChangeQuestion{.after = published->revision()});
    return {*this, nodes.at(node), nodes.at(node).note_question(sender, published.get(), asked, next())};
  }
  void wait_and_end(std::size_t node) {
    Wait last = wait(node);
    last.breaks = true;
  }
  void report(std::size_t node, Report state, Revision revision, const std::string& reason = {}) {
    nodes.at(node).note_report(sender, *published, state, revision, reason, next());
  }

  std::vector<InstanceRecord> records_at(const std::string& position) const {
    std::vector<InstanceRecord> records;
    for (const Instances& node : nodes) {
      node.visit(position, "", {{"", ""}}, now, [&](const InstanceRecord& each) {
        records.push_back(each);
        return true;
      });
    }
    return records;
  }
  std::optional<MergedInstance> find() const {
    const auto records = records_at(position_of(kConfig, sender.member, sender.owner));
    if (records.empty()) return std::nullopt;
    const std::string link = linked_position(records);
    return merge_records(records, link.empty() ? std::vector<InstanceRecord>() : records_at(link),
                         {.now = now, .is_incomplete = is_incomplete, .last_start = last_start});
  }
  MergedInstance merged() const { return find().value(); }
  InstanceState state() const { return merged().state; }

  std::array<Instances, 3> nodes;
  InstanceSender sender{.member = "shop-1", .owner = "key:1", .has_name = true, .who = identify("shop-1", "", "")};
  Wall now{24h}, last_start{};
  bool is_incomplete = false;
  Version version = 0;
  view::PackedPtr published;
};

TEST_F(InstanceAtThreeNodes, IsUnknownIfItOnlyReadsAndIsThenForgotten) {
  read(0);
  now += 14min;
  EXPECT_EQ(state(), InstanceState::unknown);
  now += 2min;
  EXPECT_FALSE(find());
}

TEST_F(InstanceAtThreeNodes, RunsAsLongAsItWaitsWithTheContentThatItNames) {
  const Wait open = wait(1);
  now += 3h;
  EXPECT_EQ(state(), InstanceState::running);
  EXPECT_EQ(merged().version, 1u);
}

TEST_F(InstanceAtThreeNodes, NamesNoContentOfANodeThatIsBehind) {
  const Wait open = wait(1, ChangeQuestion{.after = 20});
  EXPECT_EQ(merged().content, 0u);
}

TEST_F(InstanceAtThreeNodes, HasGotItsContentAtTheFirstNodeThatGaveIt) {
  read(0);
  publish();
  read(1);
  const Wall got = now;
  now += 1min;
  read(0);
  const Wait open = wait(2);
  EXPECT_EQ(merged().got, got);
  EXPECT_EQ(merged().content, 20u);
  EXPECT_EQ(merged().known_since, 10u);
}

TEST_F(InstanceAtThreeNodes, IsLostAfterItsPauseUnlessANodeMayKnowMore) {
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
  now += kLostFor + 1s;
  EXPECT_FALSE(find());
}

TEST_F(InstanceAtThreeNodes, WasReplacedIfItEndsLongAfterItGotItsContent) {
  {
    Wait last = wait(0);
    now += kReplacedAfter + 1s;
    last.breaks = true;
  }
  now += 6s;
  EXPECT_TRUE(merged().was_replaced);
}

TEST_F(InstanceAtThreeNodes, IsLostIfItStartsAgainAndAgain) {
  read(0);
  wait_and_end(1);
  for (std::size_t life = 0; life < 2; ++life) {
    EXPECT_EQ(state(), InstanceState::running);
    now += 2s;
    read(life + 1);
    now += 1s;
    read(life);  // a starting program can read twice
    wait_and_end(life);
    EXPECT_THAT(merged().restarts, SizeIs(life + 1));
  }
  const Wait open = wait(2);
  EXPECT_EQ(state(), InstanceState::lost);
  publish();
  read(0);
  EXPECT_EQ(state(), InstanceState::running) << "with another content";
}

TEST_F(InstanceAtThreeNodes, RestartsAlsoIfItEndsBeforeItCanWait) {
  wait_and_end(0);
  for (std::size_t life = 0; life < 3; ++life) {
    now += 2s;
    read(life);
    wait(life, ChangeQuestion{.after = 0});
  }
  EXPECT_THAT(merged().restarts, SizeIs(3));
  EXPECT_EQ(state(), InstanceState::lost);
}

TEST_F(InstanceAtThreeNodes, DoesNotRestartIfItReadsAfterEachAnswer) {
  wait_and_end(0);  // a proxy has restarted
  for (std::size_t poll = 0; poll < 20; ++poll) {
    {
      const Wait open = wait(1);
      now += 30s;
    }
    if (poll < 2) read(2);
    now += 1s;
    EXPECT_THAT(merged().restarts, IsEmpty());
  }
}

TEST_F(InstanceAtThreeNodes, RemembersItsLastBreakWhileItWaitsAgain) {
  wait(0);
  EXPECT_EQ(merged().last_break, Wall{});
  wait_and_end(1);
  wait_and_end(0);
  const Wall broke = now;
  const Wait open = wait(0);
  EXPECT_EQ(merged().last_break, broke);
}

TEST_F(InstanceAtThreeNodes, DoesNotRestartIfItReadsAllTheTime) {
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
  EXPECT_THAT(merged().restarts, IsEmpty());
}

TEST_F(InstanceAtThreeNodes, HasALongPauseAfterABreakIfItPollsAsAgolloDoes) {
  sender.who.sees = InstanceIdentity::Sees::any;
  wait(0);
  EXPECT_EQ(merged().pause, 5s);
  wait_and_end(1);
  EXPECT_EQ(merged().pause, 35s);
}

TEST_F(InstanceAtThreeNodes, GetsTheWaitsFromItsConnectionIfTheyCanOnlyBeItsOwn) {
  const InstanceSender poller{.member = "192.0.2.1", .owner = "key:1", .who = {.sees = InstanceIdentity::Sees::any}};
  const InstanceSender reader{.member = "10.0.0.7", .owner = "key:1", .traits = {.waits_from = poller.member}};
  sender = poller;
  const Wait open = wait(1);
  sender = reader;
  read(0);
  EXPECT_EQ(state(), InstanceState::running);
  sender = poller;
  EXPECT_FALSE(find());
  const Wait of_another = wait(2);
  sender = reader;
  EXPECT_EQ(state(), InstanceState::unknown);
}

TEST_F(InstanceAtThreeNodes, IsNoOlderForTheWaitsFromItsConnectionWhichStandForItWhenItIsForgotten) {
  const InstanceSender poller{.member = "192.0.2.1", .owner = "key:1", .who = {.sees = InstanceIdentity::Sees::any}};
  sender = poller;
  const Wait open = wait(0);
  publish();
  sender = {.member = "10.0.0.7", .owner = "key:1", .traits = {.waits_from = poller.member}};
  read(0);
  EXPECT_EQ(merged().known_since, 20u);
  now += Instances::kForgottenAfter + 1s;
  EXPECT_FALSE(find());
  sender = poller;
  EXPECT_EQ(state(), InstanceState::running);
}

TEST_F(InstanceAtThreeNodes, RunsWhileItWaitsForAnotherFolderAlsoAfterReadingASingleKey) {
  sender.traits.reads_folders = true;
  wait(0);
  const Wait other{*this, nodes[2], nodes[2].note_question(sender, nullptr, {}, next())};
  sender.traits.reads_folders = false;
  read(0);
  read(1);
  now += 50s;
  EXPECT_EQ(state(), InstanceState::running);
}

TEST_F(InstanceAtThreeNodes, MayBeSeveralProgramsWhileItHasSeveralWaits) {
  const Wait open = wait(0);
  EXPECT_FALSE(merged().may_be_several);
  const Wait second = wait(1);
  EXPECT_TRUE(merged().may_be_several);
}

TEST_F(InstanceAtThreeNodes, HasTheContentThatItReadsAfterANotification) {
  const HeldContent own = content_for(*published, sender.who);
  publish();
  const Wait open = wait(0, ChangeQuestion{.after = 20, .is_notification = true});
  nodes[1].note_read(sender, kConfig, own, false, next());
  is_incomplete = true;
  EXPECT_EQ(merged().version, 1u);
}

TEST_F(InstanceAtThreeNodes, IsNotExpectedToReportIfItHadStoppedReporting) {
  read(0);
  report(0, Report::applied, 10);
  now += 4min;
  publish();
  read(0);
  EXPECT_EQ(merged().report, Report::none);
}

TEST_F(InstanceAtThreeNodes, MayHaveRefusedAnyContentIfItMayHaveReadAtAMissingNode) {
  read(0);
  report(0, Report::refused, 0, "quotes release 1");
  EXPECT_EQ(merged().refusal.value().content.id, 10u);
  publish();
  report(0, Report::refused, 0, "quotes release 2");
  EXPECT_EQ(merged().refusal.value().content.id, 0u);
}

TEST_F(InstanceAtThreeNodes, HasAContentOfWhichItWasNotifiedOnlyIfItsReadMayBeForgotten) {
  read(0);
  publish();
  const Wait open = wait(0, ChangeQuestion{.after = 20, .is_notification = true});
  EXPECT_EQ(merged().version, 1u);
  EXPECT_TRUE(nodes[0].unread_since(open.hold, false));
  last_start = now;
  EXPECT_EQ(merged().version, 2u);
  read(0);
  EXPECT_FALSE(nodes[0].unread_since(open.hold, false));
}

TEST_F(InstanceAtThreeNodes, HasTheContentOfTheLastEventOfItsStreamOnlyIfItsReadMayBeForgotten) {
  const Wait stream = wait(0, ChangeQuestion{.kind = ChangeQuestion::Kind::subscription, .after = 10});
  publish();
  nodes[0].note_notification(stream.hold, *published, next().time);
  EXPECT_EQ(merged().version, 1u);
  last_start = next().time;
  EXPECT_EQ(merged().version, 2u);
}

TEST_F(InstanceAtThreeNodes, HasNotReportedOnANewerContent) {
  for (const Revision named : {10, 0}) {
    read(0);
    report(1, Report::applied, named);
    EXPECT_EQ(state(), InstanceState::applied);
    publish();
    read(2);
    if (named != 0) report(0, Report::applied, named);
    EXPECT_EQ(merged().report, Report::expected);
  }
}

TEST_F(InstanceAtThreeNodes, IsNotExpectedToReportIfItHasOnlyEverRefused) {
  read(0);
  report(1, Report::refused, 10, "invalid");
  publish();
  read(2);
  EXPECT_EQ(merged().report, Report::none);
}

TEST_F(InstanceAtThreeNodes, RunsTheEarlierContentAfterARefusalWhichStaysVisible) {
  read(0);
  publish();
  read(1);
  report(2, Report::refused, 20, "the pool is empty");
  EXPECT_EQ(state(), InstanceState::refused);
  EXPECT_EQ(merged().version, 2u);
  EXPECT_EQ(merged().runs.version, 1u);
  EXPECT_THAT(nodes[2].changed_configs(now), ElementsAre(kConfig));
  publish();
  read(0);
  report(1, Report::applied, 30);
  EXPECT_EQ(state(), InstanceState::applied);
  EXPECT_EQ(merged().refusal.value().content.version, 2u);
  EXPECT_EQ(merged().refusal.value().reason, "the pool is empty");
  EXPECT_THAT(nodes[2].changed_configs(now + 3min), IsEmpty());
}

TEST_F(InstanceAtThreeNodes, IsNotTouchedByAnotherCredential) {
  read(0);
  sender.owner = "key:2";
  report(0, Report::refused, 10);
  sender.owner = "key:1";
  EXPECT_EQ(merged().report, Report::none);
}

TEST_F(InstanceAtThreeNodes, TakesRoomFromTheOwnerThatHasMostEvenIfItWaits) {
  Instances small(4);
  const auto add = [&](const char* owner, const std::string& name) {
    return small.note_question(
        {.member = name, .owner = "key:" + name, .quota_owner = identity::Owner::of_user(owner), .has_name = true},
        published.get(), {.after = 10}, next());
  };
  std::vector<Instances::Hold> holds{add("bill", "bill-1")};
  for (int i = 0; i < 6; ++i)
    holds.push_back(add("shop", "shop-" + std::to_string(i)));
  holds.push_back(add("shop", "shop-3"));  // is no longer the oldest
  holds.push_back(add("bill", "bill-2"));
  std::vector<std::string> names;
  for (const MergedInstance& each : instances_in(small, "dev/", now))
    names.push_back(each.name);
  EXPECT_THAT(names, ElementsAre("bill-1", "bill-2", "shop-3", "shop-5"));
  EXPECT_EQ(add("shop", "shop-6").entry, nullptr) << "as many replaced records are held as the table has";
  holds.push_back(add("bank", "bank-1"));
  ASSERT_NE(holds.back().entry, nullptr);
  for (const Instances::Hold each : holds)
    small.release(each, true, false, now);
}

TEST(RecentReads, AreDueAgainAfterASecondOrABreakOrForAnotherRelease) {
  constexpr Wall kNow{24h};
  RecentReads reads;
  EXPECT_TRUE(reads.is_due({.reader = 1, .revision = 2}, kNow));
  EXPECT_FALSE(reads.is_due({.reader = 1, .revision = 2}, kNow));
  EXPECT_TRUE(reads.is_due({.reader = 1, .revision = 3}, kNow));
  EXPECT_TRUE(reads.is_due({.reader = 1, .revision = 3}, kNow + 1s));
  EXPECT_TRUE(reads.is_due({.reader = 1, .revision = 3, .breaks = 1}, kNow + 1s));
}

}  // namespace
}  // namespace cc::service
