// Tests waiting for changes, also with overlays.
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
  ConfigView view;
  load_view(view, {make_release("a", 1)}, 1);
  CountingWaiter entry;
  entry.start_watching(view, {make_address_watch_key("a", 1)});
  EXPECT_TRUE(entry.waiter.is_waiting());
  EXPECT_EQ(view.waiter_count(), 1u);
  apply_events(view, {make_event("b", 2), make_event("ab", 2)});
  EXPECT_EQ(entry.wake_count, 0);
  apply_events(view, {make_event("a", 3)});
  EXPECT_EQ(entry.wake_count, 1);
  EXPECT_FALSE(entry.waiter.is_waiting());
  EXPECT_EQ(view.waiter_count(), 0u);
  apply_events(view, {make_event("a", 4)});
  EXPECT_EQ(entry.wake_count, 1);
}

TEST(Watching, CanWaitForAConfigThatDoesNotExist) {
  ConfigView view;
  CountingWaiter entry;
  entry.start_watching(view, {make_address_watch_key("later")});
  apply_events(view, {make_event("later", 1)});
  EXPECT_EQ(entry.wake_count, 1);
}

TEST(Watching, WakesForEachPrefixOfTheKey) {
  ConfigView view;
  std::deque<CountingWaiter> waiters(6);
  waiters[0].start_watching(view, {make_prefix_watch_key("")});
  waiters[1].start_watching(view, {make_prefix_watch_key("prod/")});
  waiters[2].start_watching(view, {make_prefix_watch_key("prod/shop/default/a")});
  waiters[3].start_watching(view, {make_prefix_watch_key("prod/shop/default/a.yaml")});
  waiters[4].start_watching(view, {make_prefix_watch_key("prod/shop/default/a.yaml2")});
  waiters[5].start_watching(view, {make_prefix_watch_key("prod/shap/")});
  apply_events(view, {make_event("prod/shop/default/a.yaml", 1)});
  std::vector<int> woken;
  for (const CountingWaiter& entry : waiters)
    woken.push_back(entry.wake_count);
  EXPECT_THAT(woken, ElementsAre(1, 1, 1, 1, 0, 0));
  EXPECT_EQ(view.waiter_count(), 2u);
}

TEST(Watching, UpdatesTheMapBeforeWaking) {
  ConfigView view;
  Waiter waiter;
  std::string seen;
  const std::vector<WatchKey> watch_keys{make_address_watch_key("a")};
  view.add_change_waiter(waiter, watch_keys, [&] {
    seen = view.find("b")->content.unchecked_bytes() + std::to_string(view.revision()) +
           std::to_string(view.waiter_count());
  });
  const std::vector<ConfigChangeEvent> events{make_event("a", 1), make_event("b", 2, "content of b ")};
  view.update(pack_releases(events), 2);
  EXPECT_EQ(seen, "content of b 20");
}

TEST(Watching, WakesAWaiterOfSeveralInterestsOnce) {
  ConfigView view;
  CountingWaiter entry;
  entry.start_watching(view, {make_address_watch_key("a"), make_address_watch_key("b"), make_address_watch_key("a"),
                              make_prefix_watch_key("a"), make_prefix_watch_key("")});
  const std::vector<ConfigChangeEvent> events{make_event("a", 1), make_event("b", 1), make_event("a", 2)};
  view.update(pack_releases(events), 2);
  EXPECT_EQ(entry.wake_count, 1);
  EXPECT_EQ(view.waiter_count(), 0u);
  entry.start_watching(view, {make_address_watch_key("a", 2)});
  apply_events(view, {make_event("b", 3)});
  EXPECT_EQ(entry.wake_count, 1);
  apply_events(view, {make_event("a", 4)});
  EXPECT_EQ(entry.wake_count, 2);
}

TEST(Watching, KeepsAClientWaitingThatIsAheadOfTheNode) {
  ConfigView view;
  CountingWaiter entry;
  entry.start_watching(view, {make_address_watch_key("a", 10)});
  apply_events(view, {make_event("a", 9)});
  EXPECT_EQ(entry.wake_count, 0);
  EXPECT_TRUE(entry.waiter.is_waiting());
  apply_events(view, {make_event("a", 11)});
  EXPECT_EQ(entry.wake_count, 1);
}

TEST(Watching, WakesNoWaiterForAnOldEvent) {
  ConfigView view;
  load_view(view, {make_release("a", 5)}, 5);
  CountingWaiter entry;
  entry.start_watching(view, {make_address_watch_key("a", 5)});
  apply_events(view, {make_event("a", 5), make_event("a", 3)});
  EXPECT_EQ(entry.wake_count, 0);
}

TEST(Watching, WakesWaitersOfNewerReleasesWhenLoadedAgain) {
  ConfigView view;
  load_view(view, {make_release("a", 1), make_release("b", 2)}, 2);
  CountingWaiter a, b, below, other;
  a.start_watching(view, {make_address_watch_key("a", 1)});
  b.start_watching(view, {make_address_watch_key("b", 2)});
  below.start_watching(view, {make_prefix_watch_key("", 2), make_address_watch_key("a", 1)});
  other.start_watching(view, {make_prefix_watch_key("z", 0)});
  load_view(view, {make_release("a", 7), make_release("b", 2)}, 7);
  EXPECT_EQ(a.wake_count, 1);
  EXPECT_EQ(b.wake_count, 0);
  EXPECT_EQ(below.wake_count, 1);
  EXPECT_EQ(other.wake_count, 0);
  EXPECT_EQ(view.waiter_count(), 2u);
}

TEST(Watching, ForgetsADestroyedWaiter) {
  ConfigView view;
  CountingWaiter stays;
  stays.start_watching(view, {make_address_watch_key("a")});
  {
    CountingWaiter goes, between;
    goes.start_watching(view, {make_address_watch_key("a"), make_prefix_watch_key("a")});
    between.start_watching(view, {make_address_watch_key("a")});
    EXPECT_EQ(view.waiter_count(), 3u);
  }
  EXPECT_EQ(view.waiter_count(), 1u);
  apply_events(view, {make_event("a", 1)});
  EXPECT_EQ(stays.wake_count, 1);
}

TEST(Watching, LetsAWaiterOutliveTheView) {
  CountingWaiter entry;
  {
    ConfigView view;
    entry.start_watching(view, {make_address_watch_key("a"), make_prefix_watch_key("b")});
  }
  EXPECT_FALSE(entry.waiter.is_waiting());
}

TEST(Waiting, ForARevisionEndsWhenItIsReached) {
  ConfigView view;
  load_view(view, {}, 3);
  CountingWaiter fourth, sixth, again;
  const auto wait_for = [&](CountingWaiter& entry, Revision revision) {
    view.add_revision_waiter(entry.waiter, revision, [&entry] { ++entry.wake_count; });
  };
  wait_for(fourth, 4);
  wait_for(sixth, 6);
  wait_for(again, 6);
  EXPECT_EQ(view.waiter_count(), 3u);
  view.update({}, 4);  // the commit changed a draft or a user
  EXPECT_EQ(fourth.wake_count, 1);
  EXPECT_FALSE(fourth.waiter.is_waiting());
  EXPECT_EQ(sixth.wake_count, 0);
  apply_events(view, {make_event("a", 7)});
  EXPECT_EQ(sixth.wake_count, 1);
  EXPECT_EQ(again.wake_count, 1);
  EXPECT_EQ(fourth.wake_count, 1);
  EXPECT_EQ(view.waiter_count(), 0u);
  wait_for(fourth, 9);
  load_view(view, {}, 9);
  EXPECT_EQ(fourth.wake_count, 2);
}

TEST(WaitingDeathTest, StopsTheProgramIfAWaiterWaitsTwiceOrForThePast) {
  ConfigView view;
  load_view(view, {}, 3);
  CountingWaiter entry;
  EXPECT_DEATH(view.add_revision_waiter(entry.waiter, 3, [] {}), "revision_ < revision");
  entry.start_watching(view, {make_address_watch_key("a")});
  EXPECT_DEATH(entry.start_watching(view, {make_address_watch_key("b")}), "waiter.is_waiting");
}

TEST(ViewDeathTest, StopsTheProgramIfAnotherThreadUsesIt) {
  ConfigView view;
  view.set_owner_thread(std::this_thread::get_id());
  const auto read_on_another_thread = [&] { std::thread([&] { view.find("a"); }).join(); };
  EXPECT_EQ(view.find("a"), nullptr);
  EXPECT_DEATH(read_on_another_thread(), "this_thread");
  view.set_owner_thread({});
  read_on_another_thread();
}

TEST(Waiting, ForARevisionEndsWithItsWaiter) {
  CountingWaiter outlives;
  {
    ConfigView view;
    {
      CountingWaiter goes;
      view.add_revision_waiter(goes.waiter, 2, [&goes] { ++goes.wake_count; });
    }
    view.add_revision_waiter(outlives.waiter, 3, [&outlives] { ++outlives.wake_count; });
    view.update({}, 2);
  }
  EXPECT_EQ(outlives.wake_count, 0);
  EXPECT_FALSE(outlives.waiter.is_waiting());
}

TEST(Watching, HandlesThousandsOfWaitersOnOneKeyAndOfInterestsOfOneWaiter) {
  ConfigView view;
  std::deque<CountingWaiter> crowd(15'000);
  for (CountingWaiter& entry : crowd)
    entry.start_watching(view, {make_address_watch_key("hot")});
  CountingWaiter broad;
  std::vector<WatchKey> watch_keys;
  for (int i = 0; i < 5'000; ++i) {
    watch_keys.push_back(make_address_watch_key("key/" + std::to_string(i)));
    watch_keys.push_back(make_prefix_watch_key("prefix/" + std::to_string(i) + "/"));
  }
  broad.start_watching(view, watch_keys);
  EXPECT_EQ(view.waiter_count(), 15'001u);
  // Half of the waiters are removed, in the worst order for a list that is searched.
  for (std::size_t i = 0; i < crowd.size(); i += 2)
    view.remove_waiter(crowd[i].waiter);
  apply_events(view, {make_event("hot", 1)});
  EXPECT_EQ(std::ranges::count(crowd, 1, &CountingWaiter::wake_count), 7'500);
  EXPECT_EQ(broad.wake_count, 0);
  apply_events(view, {make_event("prefix/4999/x", 2)});
  EXPECT_EQ(broad.wake_count, 1);
  EXPECT_EQ(view.waiter_count(), 0u);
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
  ConfigView view;
  std::map<std::string, ReleasePtr> model;
  Revision revision = 0;
  struct Waiting {
    CountingWaiter counting;
    std::vector<WatchKey> watch_keys;
  };
  std::list<Waiting> waiting;
  for (int round = 0; round < 3'000; ++round) {
    const WatchKey watch_key{
        .address = name().substr(0, 3), .is_prefix = any(2) == 0, .after_revision = Revision(any(int(revision) + 3))};
    std::set<std::pair<Revision, std::string>> expected;
    for (const auto& [text, existing] : model) {
      if (existing->revision > watch_key.after_revision &&
          (watch_key.is_prefix ? text.starts_with(watch_key.address) : text == watch_key.address))
        expected.emplace(existing->revision, text);
    }
    std::set<std::pair<Revision, std::string>> found;
    const std::vector<WatchKey> single{watch_key};
    for (const auto& existing : view.find_changes(single).releases)
      found.emplace(existing->revision, existing->address_text);
    ASSERT_EQ(found, expected) << watch_key.address << " prefix " << watch_key.is_prefix << " after "
                               << watch_key.after_revision;
    if (expected.empty()) {
      waiting.emplace_back().watch_keys = single;
      waiting.back().counting.start_watching(view, single);
    }

    std::vector<ConfigChangeEvent> events;
    for (int i = any(3); i > 0; --i) {
      ConfigChangeEvent next = any(4) == 0 ? make_delete_event(name(), revision + 1) : make_event(name(), revision + 1);
      if (model.contains(next.release->address_text) && model[next.release->address_text]->revision > revision)
        continue;
      model[next.release->address_text] = next.release;
      events.push_back(next);
    }
    ++revision;
    view.update(pack_releases(events), revision);
    for (Waiting& entry : waiting) {
      const WatchKey& on = entry.watch_keys.front();
      const bool due = std::ranges::any_of(events, [&](const ConfigChangeEvent& happened) {
        const std::string& text = happened.release->address_text;
        return happened.revision > on.after_revision &&
               (on.is_prefix ? text.starts_with(on.address) : text == on.address);
      });
      ASSERT_EQ(entry.counting.wake_count, due ? 1 : 0) << on.address;
      ASSERT_EQ(entry.counting.waiter.is_waiting(), !due);
    }
    std::erase_if(waiting, [](const Waiting& entry) { return entry.counting.wake_count != 0; });
  }
}

// --- overlays ---

// `published` at `revision`, with a change for `percent` of the instances since `since`.
ConfigChangeEvent with_overlay(std::string address, Revision revision, Revision since, std::uint32_t percent) {
  auto candidate = std::make_shared<Release>(*make_release(address, since, "new"));
  candidate->is_candidate = true;
  Audience audience;
  EXPECT_TRUE(allocate_slots(audience, percent * 100, {}));
  OverlayHistory history(revision);
  history.add({.revision = since, .published_content_id = revision, .layers = {{.change = 1, .content_id = since}}},
              {audience});
  auto published = std::make_shared<Release>(*make_release(address, revision));
  published->deleted = revision == 0;
  published->overlay = std::make_shared<const Overlay>(history, std::vector<ReleasePtr>{candidate});
  return {.revision = since, .release = published};
}

TEST(OverlaysInView, WakeOnlyTheirInstances) {
  ConfigView view;
  apply_events(view, {make_event("dev/a", 1)});
  std::vector<InstanceIdentity> instances;
  for (int i = 0; i < 1000; ++i)
    instances.push_back(make_instance_identity("shop-" + std::to_string(i), "", ""));
  std::deque<CountingWaiter> waiting(instances.size());
  const std::vector<WatchKey> watch_keys{make_address_watch_key("dev/a", 1)};
  for (std::size_t i = 0; i < waiting.size(); ++i)
    view.add_change_waiter(waiting[i].waiter, watch_keys, [&entry = waiting[i]] { ++entry.wake_count; }, instances[i]);
  apply_events(view, {with_overlay("dev/a", 1, 2, 10)});
  int woken = 0;
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    woken += waiting[i].wake_count;
    EXPECT_EQ(waiting[i].wake_count == 1, view.find("dev/a", instances[i])->content.unchecked_bytes() == "new");
  }
  EXPECT_NEAR(woken, 100, 10);
  EXPECT_EQ(view.find("dev/a")->content.unchecked_bytes(), "x") << "what is published, for everything else";
}

TEST(OverlaysInView, CreateAConfigOnlyForTheirAudience) {
  ConfigView view;
  apply_events(view, {with_overlay("dev/a", 0, 2, 50)});
  const std::vector everything{make_prefix_watch_key("", 0)};
  EXPECT_EQ(view.config_count(), 0u);
  EXPECT_TRUE(view.find_changes(everything).releases.empty());
  EXPECT_TRUE(view.list_by_prefix("", "", 10).empty());
  const PackedReleasePtr listed = view.list_by_prefix("", "", 10, TombstonePolicy::with_overlay).at(0);
  int count = 0;
  for (int i = 0; i < 100; ++i) {
    const InstanceIdentity instance = make_instance_identity("shop-" + std::to_string(i), "", "");
    const bool exists = view.find("dev/a", instance) != nullptr;
    EXPECT_EQ(is_deleted_for(*listed, instance), !exists);
    EXPECT_EQ(view.find_changes(everything, 0, {}, instance).releases.size(), exists ? 1u : 0u);
    count += exists ? 1 : 0;
  }
  EXPECT_NEAR(count, 50, 3);
}

// A watcher misses no change, whether it reads the changes in several steps or at once.
TEST(OverlaysInView, ReturnTheSameChangesInParts) {
  ConfigView view;
  std::vector<ReleasePtr> releases;
  for (Revision revision = 1; revision <= 60; ++revision) {
    const std::string name = fmt::format("dev/{:03}", revision * 37 % 100);
    releases.push_back(revision % 3 == 0 ? with_overlay(name, revision, 100 + revision, 50).release
                                         : make_release(name, revision));
  }
  std::ranges::sort(releases, {}, &Release::address_text);
  load_view(view, releases, 200);
  for (int i = 0; i < 20; ++i) {
    const InstanceIdentity instance = make_instance_identity("shop-" + std::to_string(i), "", "");
    const auto at_once =
        format_releases(view.find_changes(std::vector{make_prefix_watch_key("dev/", 5)}, 0, {}, instance).releases);
    for (const std::size_t limit : {1, 2, 7}) {
      std::vector<std::string> in_chunks;
      for (Revision after = 5; after < view.revision();) {
        const auto changes = view.find_changes(std::vector{make_prefix_watch_key("dev/", after)}, limit, {}, instance);
        for (const std::string& entry : format_releases(changes.releases))
          in_chunks.push_back(entry);
        ASSERT_GT(changes.revision, after);
        after = changes.revision;
      }
      EXPECT_EQ(in_chunks, at_once);
    }
  }
}

}  // namespace
}  // namespace cc::view
