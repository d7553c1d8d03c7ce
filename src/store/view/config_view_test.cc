#include "store/view/config_view.h"

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "store/view/config_view_fixture.h"

namespace cc::view {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(View, CountsTheChangesBelowAPrefix) {
  ConfigView view;
  const auto counts = [&] {
    std::vector<std::uint64_t> all;
    for (const char* text : {"", "pr", "prod/", "prod/sh", "prod/shop/", "prod/shop/default/a"})
      all.push_back(view.prefix_generation(text));
    return all;
  };
  auto before = counts();
  const auto all_increase = [&] { return std::ranges::equal(std::exchange(before, counts()), before, std::less()); };
  apply_events(view, {make_event("prod/shop/default/a", 1)});
  EXPECT_TRUE(all_increase());
  apply_events(view, {make_delete_event("prod/shop/default/a", 2)});
  EXPECT_TRUE(all_increase());
  load_view(view, {}, 2);
  EXPECT_TRUE(all_increase());
  apply_events(view, {make_event("prod/bank/default/a", 3)});
  EXPECT_EQ(view.prefix_generation("prod/shop/"), before[4]);
}

TEST(View, FindsTheOldestChangeWithoutLookingAtAllOfItsRevision) {
  ConfigView view;
  std::vector<ReleasePtr> releases{make_release("prod/a/default/newest", 9)};
  for (int i = 0; i < 1000; ++i)
    releases.push_back(make_release(fmt::format("prod/a/default/{}", i), 5));
  load_view(view, releases, 9);
  int scanned = 0;
  const ConfigView::ReleaseFilter counts = [&](const PackedRelease&) { return ++scanned > 0; };
  const auto oldest =
      view.find_oldest_change(std::vector{make_prefix_watch_key("prod/a/", 4)}, counts, kBaselineInstance);
  EXPECT_TRUE(oldest.found);
  EXPECT_EQ(oldest.revision, 5U);
  EXPECT_LT(scanned, 5);
  EXPECT_FALSE(view.find_oldest_change(std::vector{make_prefix_watch_key("prod/a/", 9)}, {}, kBaselineInstance).found);
}

TEST(View, TellsAWokenWaiterUpToWhereNothingHadChanged) {
  ConfigView view;
  CountingWaiter watcher;
  watcher.start_watching(view, {make_prefix_watch_key("prod/a/")});
  apply_events(view, {make_event("prod/b/default/x", 7)});
  EXPECT_EQ(watcher.waiter.synced_revision(), 0U);
  apply_events(
      view, {make_event("prod/b/default/x", 8), make_event("prod/a/default/x", 9), make_event("prod/a/default/y", 10)});
  EXPECT_EQ(watcher.waiter.synced_revision(), 7U);
}

TEST(View, ServesLoadedAndChangedReleases) {
  ConfigView view;
  EXPECT_EQ(view.find("prod/a/default/x.yaml"), nullptr);
  load_view(view, {make_release("b", 2, "22"), make_release("a", 1, "1"), make_release("gone", 3, "", true)}, 3);
  EXPECT_EQ(view.revision(), 3u);
  EXPECT_EQ(view.find("a")->content.unchecked_bytes(), "1");
  EXPECT_TRUE(view.find("gone")->deleted);
  EXPECT_EQ(view.config_count(), 2u);
  EXPECT_EQ(view.content_bytes(), 3u);

  apply_events(view, {make_event("a", 4, "new"), make_delete_event("b", 4), make_event("c", 5, "c")});
  EXPECT_EQ(view.revision(), 5u);
  EXPECT_EQ(view.find("a")->content.unchecked_bytes(), "new");
  EXPECT_TRUE(view.find("b")->deleted);
  EXPECT_EQ(view.config_count(), 2u);
  EXPECT_EQ(view.content_bytes(), 4u);

  apply_events(view, {make_event("b", 6, "again")});
  EXPECT_FALSE(view.find("b")->deleted);
  EXPECT_EQ(view.config_count(), 3u);
}

TEST(View, KeepsOneCopyOfAFrequentlyReadLargeReleaseUntilItChanges) {
  const auto published = [](Revision revision, std::string content) {
    Release created = *make_release("a", revision, std::move(content));
    created.md5 = md5_hex(created.content.unchecked_bytes());
    created.sha256 = sha256_hex(created.content.unchecked_bytes());
    created.etag = fmt::format("\"{}\"", revision);
    return std::make_shared<const Release>(std::move(created));
  };
  ConfigView view;
  const std::string padding(SharedContent::kMinBytesToShare, ' ');
  load_view(view, {published(1, "old" + padding)}, 1);
  std::weak_ptr<const Release> last_read;
  for (int i = 0; i < 10; ++i)
    last_read = view.find("a");
  const ReleasePtr before = last_read.lock();
  EXPECT_EQ(view.find("a"), before);

  apply_events(view, {{.revision = 2, .release = published(2, "new" + padding)}});
  EXPECT_EQ(view.find("a")->content.unchecked_bytes(), "new" + padding);
  EXPECT_FALSE(is_same_release(view.find("a"), before));
  EXPECT_EQ(view.find_packed("a")->revision(), 2u);
  EXPECT_EQ(view.find_packed("b"), nullptr);
}

TEST(View, IgnoresOlderEvents) {
  ConfigView view;
  load_view(view, {make_release("a", 5, "five")}, 5);
  apply_events(view, {make_event("a", 4, "four"), make_event("a", 5, "other five")});
  EXPECT_EQ(view.find("a")->content.unchecked_bytes(), "five");
  EXPECT_EQ(view.revision(), 5u);
  EXPECT_EQ(view.content_bytes(), 4u);
}

TEST(View, AdvancesItsRevisionWithoutEvents) {
  ConfigView view;
  view.update({}, 7);
  EXPECT_EQ(view.revision(), 7u);
}

TEST(View, ReplacesItsContentWhenLoadedAgain) {
  ConfigView view;
  load_view(view, {make_release("a", 1), make_release("b", 2)}, 2);
  load_view(view, {make_release("b", 3, "bb")}, 3);
  EXPECT_EQ(view.find("a"), nullptr);
  EXPECT_EQ(view.config_count(), 1u);
  EXPECT_EQ(view.content_bytes(), 2u);
}

TEST(View, ReturnsChangesSinceTheRevisionOfEachInterestOldestFirstAndOnce) {
  ConfigView view;
  load_view(view,
            {make_release("prod/a/1", 9), make_release("prod/a/2", 4), make_release("prod/b/1", 6),
             make_release("dev/a/1", 5)},
            9);
  EXPECT_THAT(format_changes(view, {make_address_watch_key("prod/a/1", 8)}), ElementsAre("prod/a/1@9"));
  EXPECT_THAT(format_changes(view, {make_address_watch_key("prod/a/1", 9)}), IsEmpty());
  EXPECT_THAT(format_changes(view, {make_address_watch_key("unknown", 0)}), IsEmpty());
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("prod/a/", 0)}), ElementsAre("prod/a/2@4", "prod/a/1@9"));
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("prod/a/", 4)}), ElementsAre("prod/a/1@9"));
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("", 4)}),
              ElementsAre("dev/a/1@5", "prod/b/1@6", "prod/a/1@9"));
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("zz", 0)}), IsEmpty());
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("prod/", 5), make_address_watch_key("prod/a/1", 0),
                                    make_address_watch_key("prod/a/1", 8), make_prefix_watch_key("prod/a", 8)}),
              ElementsAre("prod/b/1@6", "prod/a/1@9"));
}

TEST(View, ReturnsTombstonesAsChanges) {
  ConfigView view;
  load_view(view, {make_release("a", 1)}, 1);
  apply_events(view, {make_delete_event("a", 2)});
  EXPECT_THAT(format_changes(view, {make_address_watch_key("a", 1)}), ElementsAre("a@2"));
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("", 1)}), ElementsAre("a@2"));
}

TEST(View, EndsLimitedChangesWithACompleteRevision) {
  ConfigView view;
  load_view(view, {make_release("a", 1), make_release("b", 2), make_release("c", 2), make_release("d", 3)}, 3);
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("")}, 1), ElementsAre("a@1"));
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("")}, 2), ElementsAre("a@1", "b@2", "c@2"));
  EXPECT_THAT(format_changes(view, {make_prefix_watch_key("", 2)}, 2), ElementsAre("d@3"));
  EXPECT_THAT(format_changes(view,
                             {make_address_watch_key("d"), make_address_watch_key("c"), make_address_watch_key("b"),
                              make_address_watch_key("a")},
                             2),
              ElementsAre("a@1", "b@2", "c@2"));
}

TEST(View, ReturnsTheRevisionUpToWhichChangesAreComplete) {
  ConfigView view;
  load_view(view, {make_release("a", 1), make_release("b", 2), make_release("c", 2), make_release("d", 3)}, 5);
  const auto up_to = [&](std::vector<WatchKey> watch_keys, std::size_t limit) {
    return view.find_changes(watch_keys, limit).revision;
  };
  EXPECT_EQ(up_to({make_prefix_watch_key("")}, 1), 1u);
  EXPECT_EQ(up_to({make_prefix_watch_key("")}, 2), 2u);
  EXPECT_EQ(up_to({make_prefix_watch_key("")}, 0), 5u);
  EXPECT_EQ(up_to({make_prefix_watch_key("", 3)}, 1), 5u);
  EXPECT_EQ(up_to({make_address_watch_key("a"), make_address_watch_key("d")}, 1), 1u);
  EXPECT_EQ(up_to({make_address_watch_key("none")}, 1), 5u);
}

TEST(View, OmitsFilteredChangesFromTheLimit) {
  ConfigView view;
  load_view(view, {make_release("a", 1), make_release("hidden", 2), make_release("c", 3), make_release("d", 4)}, 4);
  const auto is_visible = [](const PackedRelease& entry) { return entry.address() != "hidden"; };
  const std::vector<WatchKey> all{make_prefix_watch_key("")}, entry{make_address_watch_key("hidden")};
  EXPECT_THAT(format_releases(view.find_changes(all, 2, is_visible).releases), ElementsAre("a@1", "c@3"));
  EXPECT_THAT(view.find_changes(entry, 1, is_visible).releases, IsEmpty());
  EXPECT_EQ(view.find_changes(entry, 1, is_visible).revision, 4u);
}

// Costs are counted, not timed: the number of checked releases.
class Costs : public testing::Test {
 protected:
  static constexpr std::size_t kApplications = 1'000, kConfigsPerApplication = 20,
                               kConfigs = kApplications * kConfigsPerApplication;

  Costs() {
    std::vector<ReleasePtr> all;
    for (std::size_t i = 0; i < kConfigs; ++i)
      all.push_back(make_release("prod/" + std::to_string(i % kApplications) + "/default/" + std::to_string(i), i + 1));
    load_view(view, all, kConfigs);
  }
  // Reads all changes from `after_revision` on, in steps; returns the number of checked releases, in total and for the
  // largest step.
  struct Cost {
    std::size_t received = 0, chunks = 0, scanned = 0, max_scanned = 0;
  };
  Cost follow(WatchKey watch_key, std::size_t limit, const ConfigView::ReleaseFilter& filter = {}) const {
    Cost cost;
    while (watch_key.after_revision < view.revision()) {
      const std::vector<WatchKey> entry{watch_key};
      const auto found = view.find_changes(entry, limit, filter);
      EXPECT_GT(found.revision, watch_key.after_revision);
      watch_key.after_revision = found.revision;
      cost.received += found.releases.size();
      cost.scanned += found.scanned_count;
      cost.max_scanned = std::max(cost.max_scanned, found.scanned_count);
      ++cost.chunks;
    }
    return cost;
  }

  ConfigView view;
};

TEST_F(Costs, AreProportionalToTheResultForAnOldRevision) {
  const std::vector<WatchKey> all{make_prefix_watch_key("")};
  EXPECT_LE(view.find_changes(all, 1).scanned_count, 2u);
  const Cost cost = follow(make_prefix_watch_key(""), 100);
  EXPECT_EQ(cost.received, kConfigs);
  EXPECT_EQ(cost.chunks, kConfigs / 100);
  EXPECT_LE(cost.scanned, kConfigs + 2 * cost.chunks);
  EXPECT_LE(cost.max_scanned, 102u);
}

TEST_F(Costs, AreProportionalToTheChangesForARecentRevision) {
  EXPECT_LE(follow(make_prefix_watch_key("", kConfigs - 5), 100).scanned, 7u);
  EXPECT_LE(follow(make_prefix_watch_key("prod/7/", kConfigs - 5), 100).scanned, 7u);
}

TEST_F(Costs, AreProportionalToTheConfigsBelowAPrefix) {
  const Cost cost = follow(make_prefix_watch_key("prod/7/"), 100);
  EXPECT_EQ(cost.received, kConfigsPerApplication);
  EXPECT_LE(cost.scanned, kConfigsPerApplication + 2);
}

TEST_F(Costs, OfHiddenConfigsAreDividedIntoManyParts) {
  const Cost cost = follow(make_prefix_watch_key(""), 100,
                           [](const PackedRelease& entry) { return entry.address().starts_with("prod/7/"); });
  EXPECT_EQ(cost.received, kConfigsPerApplication);
  EXPECT_LE(cost.scanned, kConfigs + 2 * cost.chunks);
  EXPECT_LE(cost.max_scanned, 5'000u);
}

TEST_F(Costs, DoNotMultiplyWithNestedPrefixes) {
  std::vector<WatchKey> nested;
  const std::string longest = "prod/7/default/7";
  for (std::size_t length = 0; length <= longest.size(); ++length)
    nested.push_back(make_prefix_watch_key(longest.substr(0, length), longest.size() - length));
  const auto found = view.find_changes(nested, 100);
  EXPECT_EQ(found.releases.size(), 100u);
  EXPECT_LE(found.scanned_count, 200u);
}

// Compares with a simple model: random histories, interests, limits and filters, read to the end.
TEST(View, ReturnsEachChangeOnceInParts) {
  std::mt19937 random(2);
  const auto any = [&](std::size_t below) { return static_cast<std::size_t>(random() % below); };
  const auto name = [&] {
    std::string text;
    for (std::size_t i = 1 + any(4); i > 0; --i)
      text += "ab/"[any(3)];
    return text;
  };
  for (int round = 0; round < 2'000; ++round) {
    ConfigView view;
    std::map<std::string, ReleasePtr> model;
    const Revision latest = any(30);
    for (Revision revision = 1; revision <= latest; ++revision) {
      std::vector<ConfigChangeEvent> events;
      for (std::size_t i = any(4); i > 0; --i) {
        ConfigChangeEvent next = any(4) == 0 ? make_delete_event(name(), revision) : make_event(name(), revision);
        auto& existing = model[next.release->address_text];
        if (existing && existing->revision == revision) continue;
        existing = next.release;
        events.push_back(std::move(next));
      }
      view.update(pack_releases(events), revision);
    }
    std::vector<WatchKey> watch_keys;
    for (std::size_t i = 1 + any(5); i > 0; --i)
      watch_keys.push_back(
          {.address = any(6) == 0 ? "" : name(), .is_prefix = any(2) == 0, .after_revision = any(latest + 3)});
    const char hidden = "ab/-"[any(4)];
    const auto is_visible = [&](std::string_view address) { return address.back() != hidden; };
    const std::size_t limit = any(6);

    std::set<std::pair<Revision, std::string>> expected;
    for (const auto& [text, existing] : model) {
      const bool matches = std::ranges::any_of(watch_keys, [&](const WatchKey& entry) {
        return existing->revision > entry.after_revision &&
               (entry.is_prefix ? text.starts_with(entry.address) : text == entry.address);
      });
      if (matches && is_visible(text)) expected.emplace(existing->revision, text);
    }
    std::vector<std::pair<Revision, std::string>> received;
    for (;;) {
      const auto found =
          view.find_changes(watch_keys, limit, [&](const PackedRelease& entry) { return is_visible(entry.address()); });
      for (const auto& entry : found.releases) {
        ASSERT_LE(entry->revision, found.revision);
        received.emplace_back(entry->revision, entry->address_text);
      }
      if (found.releases.empty()) {
        ASSERT_EQ(found.revision, view.revision());
        break;
      }
      if (limit != 0 && found.revision < view.revision()) {
        ASSERT_GE(found.releases.size(), limit);
      }
      for (WatchKey& entry : watch_keys)
        entry.after_revision = std::max(entry.after_revision, found.revision);
    }
    ASSERT_EQ(received, std::vector(expected.begin(), expected.end())) << "round " << round;
  }
}

TEST(View, ListsPublishedConfigsInPagesByKey) {
  ConfigView view;
  load_view(view,
            {make_release("p/c", 1), make_release("p/a", 2), make_release("p/b", 3, "", true), make_release("p/d", 4),
             make_release("q", 5)},
            5);
  EXPECT_THAT(format_releases(view.list_by_prefix("p/", "", 10)), ElementsAre("p/a@2", "p/c@1", "p/d@4"));
  EXPECT_THAT(format_releases(view.list_by_prefix("p/", "", 2)), ElementsAre("p/a@2", "p/c@1"));
  EXPECT_THAT(format_releases(view.list_by_prefix("p/", "p/c", 2)), ElementsAre("p/d@4"));
  EXPECT_THAT(format_releases(view.list_by_prefix("p/", "a", 1)), ElementsAre("p/a@2"));
  EXPECT_THAT(format_releases(view.list_by_prefix("", "p/d", 9)), ElementsAre("q@5"));
  EXPECT_THAT(format_releases(view.list_by_prefix("zz", "", 9)), IsEmpty());
}

TEST(ConfigViewRewrite, ReplacesOnlyTheSameRevisionAndWakesNobody) {
  ConfigView view;
  const std::string address = "dev/shop/default/a";
  apply_events(view, {make_event(address, 2, "old key")});
  CountingWaiter watcher;
  watcher.start_watching(view, {make_address_watch_key(address, 2)});
  const std::uint64_t generation = view.load_generation();

  view.rewrite(PackedRelease::pack(make_release(address, 2, "new key")));
  view.rewrite(PackedRelease::pack(make_release(address, 1, "replaced")));
  view.rewrite(PackedRelease::pack(make_release("dev/shop/default/purged", 0)));

  EXPECT_EQ(view.find(address)->content.unchecked_bytes(), "new key");
  EXPECT_EQ(format_changes(view, {make_prefix_watch_key("dev/")}), std::vector{address + "@2"});
  EXPECT_EQ(view.config_count(), 1u);
  EXPECT_EQ(watcher.wake_count, 0);
  EXPECT_GT(view.load_generation(), generation) << "cached responses have the old bytes";
}

}  // namespace
}  // namespace cc::view
