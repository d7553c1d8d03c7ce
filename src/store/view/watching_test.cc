// Tests waiting for changes, also with gray releases.
#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <random>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "store/view/config_view_fixture.h"

namespace cc::view {
namespace {

using testing::ElementsAre;

TEST(Watching, WakesOnceAndOnlyForItsKey) {
  View view;
  load(view, {release("a", 1)}, 1);
  Counting one;
  one.wait(view, {key("a", 1)});
  EXPECT_TRUE(one.waiter.waiting());
  EXPECT_EQ(view.waiters(), 1u);
  update(view, {event("b", 2), event("ab", 2)});
  EXPECT_EQ(one.woken, 0);
  update(view, {event("a", 3)});
  EXPECT_EQ(one.woken, 1);
  EXPECT_FALSE(one.waiter.waiting());
  EXPECT_EQ(view.waiters(), 0u);
  update(view, {event("a", 4)});
  EXPECT_EQ(one.woken, 1);
}

TEST(Watching, CanWaitForAConfigThatDoesNotExist) {
  View view;
  Counting one;
  one.wait(view, {key("later")});
  update(view, {event("later", 1)});
  EXPECT_EQ(one.woken, 1);
}

TEST(Watching, WakesForEachPrefixOfTheKey) {
  View view;
  std::deque<Counting> waiters(6);
  waiters[0].wait(view, {prefix("")});
  waiters[1].wait(view, {prefix("prod/")});
  waiters[2].wait(view, {prefix("prod/shop/default/a")});
  waiters[3].wait(view, {prefix("prod/shop/default/a.yaml")});
  waiters[4].wait(view, {prefix("prod/shop/default/a.yaml2")});
  waiters[5].wait(view, {prefix("prod/shap/")});
  update(view, {event("prod/shop/default/a.yaml", 1)});
  std::vector<int> woken;
  for (const Counting& one : waiters)
    woken.push_back(one.woken);
  EXPECT_THAT(woken, ElementsAre(1, 1, 1, 1, 0, 0));
  EXPECT_EQ(view.waiters(), 2u);
}

TEST(Watching, UpdatesTheMapBeforeWaking) {
  View view;
  Waiter waiter;
  std::string seen;
  const std::vector<Interest> interests{key("a")};
  view.wait(waiter, interests, [&] {
    seen = view.find("b")->content.unguarded() + std::to_string(view.revision()) + std::to_string(view.waiters());
  });
  const std::vector<Event> events{event("a", 1), event("b", 2, "content of b ")};
  view.update(pack(events), 2);
  EXPECT_EQ(seen, "content of b 20");
}

TEST(Watching, WakesAWaiterOfSeveralInterestsOnce) {
  View view;
  Counting one;
  one.wait(view, {key("a"), key("b"), key("a"), prefix("a"), prefix("")});
  const std::vector<Event> events{event("a", 1), event("b", 1), event("a", 2)};
  view.update(pack(events), 2);
  EXPECT_EQ(one.woken, 1);
  EXPECT_EQ(view.waiters(), 0u);
  one.wait(view, {key("a", 2)});
  update(view, {event("b", 3)});
  EXPECT_EQ(one.woken, 1);
  update(view, {event("a", 4)});
  EXPECT_EQ(one.woken, 2);
}

TEST(Watching, KeepsAClientWaitingThatIsAheadOfTheNode) {
  View view;
  Counting one;
  one.wait(view, {key("a", 10)});
  update(view, {event("a", 9)});
  EXPECT_EQ(one.woken, 0);
  EXPECT_TRUE(one.waiter.waiting());
  update(view, {event("a", 11)});
  EXPECT_EQ(one.woken, 1);
}

TEST(Watching, WakesNoWaiterForAnOldEvent) {
  View view;
  load(view, {release("a", 5)}, 5);
  Counting one;
  one.wait(view, {key("a", 5)});
  update(view, {event("a", 5), event("a", 3)});
  EXPECT_EQ(one.woken, 0);
}

TEST(Watching, WakesWaitersOfNewerReleasesWhenLoadedAgain) {
  View view;
  load(view, {release("a", 1), release("b", 2)}, 2);
  Counting a, b, below, other;
  a.wait(view, {key("a", 1)});
  b.wait(view, {key("b", 2)});
  below.wait(view, {prefix("", 2), key("a", 1)});
  other.wait(view, {prefix("z", 0)});
  load(view, {release("a", 7), release("b", 2)}, 7);
  EXPECT_EQ(a.woken, 1);
  EXPECT_EQ(b.woken, 0);
  EXPECT_EQ(below.woken, 1);
  EXPECT_EQ(other.woken, 0);
  EXPECT_EQ(view.waiters(), 2u);
}

TEST(Watching, ForgetsADestroyedWaiter) {
  View view;
  Counting stays;
  stays.wait(view, {key("a")});
  {
    Counting goes, between;
    goes.wait(view, {key("a"), prefix("a")});
    between.wait(view, {key("a")});
    EXPECT_EQ(view.waiters(), 3u);
  }
  EXPECT_EQ(view.waiters(), 1u);
  update(view, {event("a", 1)});
  EXPECT_EQ(stays.woken, 1);
}

TEST(Watching, LetsAWaiterOutliveTheView) {
  Counting one;
  {
    View view;
    one.wait(view, {key("a"), prefix("b")});
  }
  EXPECT_FALSE(one.waiter.waiting());
}

TEST(Waiting, ForARevisionEndsWhenItIsReached) {
  View view;
  load(view, {}, 3);
  Counting fourth, sixth, again;
  const auto wait_for = [&](Counting& one, Revision revision) {
    view.wait_for(one.waiter, revision, [&one] { ++one.woken; });
  };
  wait_for(fourth, 4);
  wait_for(sixth, 6);
  wait_for(again, 6);
  EXPECT_EQ(view.waiters(), 3u);
  view.update({}, 4);  // the commit changed a draft or a user
  EXPECT_EQ(fourth.woken, 1);
  EXPECT_FALSE(fourth.waiter.waiting());
  EXPECT_EQ(sixth.woken, 0);
  update(view, {event("a", 7)});
  EXPECT_EQ(sixth.woken, 1);
  EXPECT_EQ(again.woken, 1);
  EXPECT_EQ(fourth.woken, 1);
  EXPECT_EQ(view.waiters(), 0u);
  wait_for(fourth, 9);
  load(view, {}, 9);
  EXPECT_EQ(fourth.woken, 2);
}

TEST(WaitingDeathTest, StopsTheProgramIfAWaiterWaitsTwiceOrForThePast) {
  View view;
  load(view, {}, 3);
  Counting one;
  EXPECT_DEATH(view.wait_for(one.waiter, 3, [] {}), "revision_ < revision");
  one.wait(view, {key("a")});
  EXPECT_DEATH(one.wait(view, {key("b")}), "waiter.waiting");
}

TEST(ViewDeathTest, StopsTheProgramIfAnotherThreadUsesIt) {
  View view;
  view.set_thread(std::this_thread::get_id());
  const auto read_on_another_thread = [&] { std::thread([&] { view.find("a"); }).join(); };
  EXPECT_EQ(view.find("a"), nullptr);
  EXPECT_DEATH(read_on_another_thread(), "this_thread");
  view.set_thread({});
  read_on_another_thread();
}

TEST(Waiting, ForARevisionEndsWithItsWaiter) {
  Counting outlives;
  {
    View view;
    {
      Counting goes;
      view.wait_for(goes.waiter, 2, [&goes] { ++goes.woken; });
    }
    view.wait_for(outlives.waiter, 3, [&outlives] { ++outlives.woken; });
    view.update({}, 2);
  }
  EXPECT_EQ(outlives.woken, 0);
  EXPECT_FALSE(outlives.waiter.waiting());
}

TEST(Watching, HandlesThousandsOfWaitersOnOneKeyAndOfInterestsOfOneWaiter) {
  View view;
  std::deque<Counting> crowd(15'000);
  for (Counting& one : crowd)
    one.wait(view, {key("hot")});
  Counting broad;
  std::vector<Interest> interests;
  for (int i = 0; i < 5'000; ++i) {
    interests.push_back(key("key/" + std::to_string(i)));
    interests.push_back(prefix("prefix/" + std::to_string(i) + "/"));
  }
  broad.wait(view, interests);
  EXPECT_EQ(view.waiters(), 15'001u);
  // Half of the waiters are removed, in the worst order for a list that is searched.
  for (std::size_t i = 0; i < crowd.size(); i += 2)
    view.forget(crowd[i].waiter);
  update(view, {event("hot", 1)});
  EXPECT_EQ(std::ranges::count(crowd, 1, &Counting::woken), 7'500);
  EXPECT_EQ(broad.woken, 0);
  update(view, {event("prefix/4999/x", 2)});
  EXPECT_EQ(broad.woken, 1);
  EXPECT_EQ(view.waiters(), 0u);
}

// Compares with a simple model: random publishes, deletions and waits for a few names.
TEST(Watching, AgreesWithASimpleModel) {
  std::mt19937 random(1);
  const auto any = [&](int below) { return static_cast<int>(random() % static_cast<unsigned>(below)); };
  const auto name = [&] {
    std::string text;
    for (int i = any(4); i >= 0; --i)
      text += "ab/"[any(3)];
    return text;
  };
  View view;
  std::map<std::string, ReleasePtr> model;
  Revision revision = 0;
  struct Waiting {
    Counting counting;
    std::vector<Interest> interests;
  };
  std::list<Waiting> waiting;
  for (int round = 0; round < 3'000; ++round) {
    const Interest interest{
        .text = name().substr(0, 3), .prefix = any(2) == 0, .after = Revision(any(int(revision) + 3))};
    std::set<std::pair<Revision, std::string>> expected;
    for (const auto& [text, there] : model) {
      if (there->revision > interest.after &&
          (interest.prefix ? text.starts_with(interest.text) : text == interest.text))
        expected.emplace(there->revision, text);
    }
    std::set<std::pair<Revision, std::string>> found;
    const std::vector<Interest> one{interest};
    for (const auto& there : view.changes(one).releases)
      found.emplace(there->revision, there->key_text);
    ASSERT_EQ(found, expected) << interest.text << " prefix " << interest.prefix << " after " << interest.after;
    if (expected.empty()) {
      waiting.emplace_back().interests = one;
      waiting.back().counting.wait(view, one);
    }

    std::vector<Event> events;
    for (int i = any(3); i > 0; --i) {
      Event next = any(4) == 0 ? deletion(name(), revision + 1) : event(name(), revision + 1);
      if (model.contains(next.release->key_text) && model[next.release->key_text]->revision > revision) continue;
      model[next.release->key_text] = next.release;
      events.push_back(next);
    }
    ++revision;
    view.update(pack(events), revision);
    for (Waiting& each : waiting) {
      const Interest& on = each.interests.front();
      const bool due = std::ranges::any_of(events, [&](const Event& happened) {
        const std::string& text = happened.release->key_text;
        return happened.revision > on.after && (on.prefix ? text.starts_with(on.text) : text == on.text);
      });
      ASSERT_EQ(each.counting.woken, due ? 1 : 0) << on.text;
      ASSERT_EQ(each.counting.waiter.waiting(), !due);
    }
    std::erase_if(waiting, [](const Waiting& each) { return each.counting.woken != 0; });
  }
}

// --- gray releases ---

// `published` at `revision`, with a gray release for `percent` of the instances since `since`.
Event with_gray(std::string key, Revision revision, Revision since, std::uint32_t percent) {
  auto gray = std::make_shared<Release>(*release(key, since, "gray"));
  gray->gray_name = "canary";
  GrayRule rule;
  EXPECT_TRUE(allot(rule, percent * 100, {}));
  GrayHistory history(revision);
  history.add(since, revision, {{.rule = rule, .content = since}});
  auto published = std::make_shared<Release>(*release(key, revision));
  published->gray = std::make_shared<const GrayReleases>(key, history, std::vector<ReleasePtr>{gray});
  return {.revision = since, .release = published};
}

TEST(GrayReleasesInView, WakeOnlyTheirInstances) {
  View view;
  update(view, {event("dev/a", 1)});
  std::vector<InstanceIdentity> instances;
  for (int i = 0; i < 1000; ++i)
    instances.push_back(identify("shop-" + std::to_string(i), "", ""));
  std::deque<Counting> waiting(instances.size());
  const std::vector<Interest> interests{key("dev/a", 1)};
  for (std::size_t i = 0; i < waiting.size(); ++i)
    view.wait(waiting[i].waiter, interests, [&one = waiting[i]] { ++one.woken; }, instances[i]);
  update(view, {with_gray("dev/a", 1, 2, 10)});
  int woken = 0;
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    woken += waiting[i].woken;
    EXPECT_EQ(waiting[i].woken == 1, view.find("dev/a", instances[i])->content.unguarded() == "gray");
  }
  EXPECT_NEAR(woken, 100, 10);
  EXPECT_EQ(view.find("dev/a")->content.unguarded(), "x") << "what is published, for everything else";
}

// A watcher misses no change, whether it reads the changes in several steps or at once.
TEST(GrayReleasesInView, ReturnTheSameChangesInParts) {
  View view;
  std::vector<ReleasePtr> releases;
  for (Revision revision = 1; revision <= 60; ++revision) {
    const std::string name = fmt::format("dev/{:03}", revision * 37 % 100);
    releases.push_back(revision % 3 == 0 ? with_gray(name, revision, 100 + revision, 50).release
                                         : release(name, revision));
  }
  std::ranges::sort(releases, {}, &Release::key_text);
  load(view, releases, 200);
  for (int i = 0; i < 20; ++i) {
    const InstanceIdentity who = identify("shop-" + std::to_string(i), "", "");
    const auto at_once = keys_of(view.changes(std::vector{prefix("dev/", 5)}, 0, {}, who).releases);
    for (const std::size_t limit : {1, 2, 7}) {
      std::vector<std::string> in_pieces;
      for (Revision after = 5; after < view.revision();) {
        const auto changes = view.changes(std::vector{prefix("dev/", after)}, limit, {}, who);
        for (const std::string& each : keys_of(changes.releases))
          in_pieces.push_back(each);
        ASSERT_GT(changes.revision, after);
        after = changes.revision;
      }
      EXPECT_EQ(in_pieces, at_once);
    }
  }
}

}  // namespace
}  // namespace cc::view
