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
  View view;
  const auto counts = [&] {
    std::vector<std::uint64_t> all;
    for (const char* text : {"", "pr", "prod/", "prod/sh", "prod/shop/", "prod/shop/default/a"})
      all.push_back(view.changes_below(text));
    return all;
  };
  auto before = counts();
  const auto all_increase = [&] { return std::ranges::equal(std::exchange(before, counts()), before, std::less()); };
  update(view, {event("prod/shop/default/a", 1)});
  EXPECT_TRUE(all_increase());
  update(view, {deletion("prod/shop/default/a", 2)});
  EXPECT_TRUE(all_increase());
  load(view, {}, 2);
  EXPECT_TRUE(all_increase());
  update(view, {event("prod/bank/default/a", 3)});
  EXPECT_EQ(view.changes_below("prod/shop/"), before[4]);
}

TEST(View, FindsTheOldestChangeWithoutLookingAtAllOfItsRevision) {
  View view;
  std::vector<ReleasePtr> releases{release("prod/a/default/newest", 9)};
  for (int i = 0; i < 1000; ++i)
    releases.push_back(release(fmt::format("prod/a/default/{}", i), 5));
  load(view, releases, 9);
  int looked_at = 0;
  const View::Filter counts = [&](const PackedRelease&) { return ++looked_at > 0; };
  const auto oldest = view.oldest_change(std::vector{prefix("prod/a/", 4)}, counts, kSeesMain);
  EXPECT_TRUE(oldest.found);
  EXPECT_EQ(oldest.revision, 5U);
  EXPECT_LT(looked_at, 5);
  EXPECT_FALSE(view.oldest_change(std::vector{prefix("prod/a/", 9)}, {}, kSeesMain).found);
}

TEST(View, TellsAWokenWaiterUpToWhereNothingHadChanged) {
  View view;
  Counting watcher;
  watcher.wait(view, {prefix("prod/a/")});
  update(view, {event("prod/b/default/x", 7)});
  EXPECT_EQ(watcher.waiter.unchanged_until(), 0U);
  update(view, {event("prod/b/default/x", 8), event("prod/a/default/x", 9), event("prod/a/default/y", 10)});
  EXPECT_EQ(watcher.waiter.unchanged_until(), 7U);
}

TEST(View, ServesLoadedAndChangedReleases) {
  View view;
  EXPECT_EQ(view.find("prod/a/default/x.yaml"), nullptr);
  load(view, {release("b", 2, "22"), release("a", 1, "1"), release("gone", 3, "", true)}, 3);
  EXPECT_EQ(view.revision(), 3u);
  EXPECT_EQ(view.find("a")->content.unguarded(), "1");
  EXPECT_TRUE(view.find("gone")->deleted);
  EXPECT_EQ(view.configs(), 2u);
  EXPECT_EQ(view.content_bytes(), 3u);

  update(view, {event("a", 4, "new"), deletion("b", 4), event("c", 5, "c")});
  EXPECT_EQ(view.revision(), 5u);
  EXPECT_EQ(view.find("a")->content.unguarded(), "new");
  EXPECT_TRUE(view.find("b")->deleted);
  EXPECT_EQ(view.configs(), 2u);
  EXPECT_EQ(view.content_bytes(), 4u);

  update(view, {event("b", 6, "again")});
  EXPECT_FALSE(view.find("b")->deleted);
  EXPECT_EQ(view.configs(), 3u);
}

TEST(View, SharesOneCopyOfAFrequentlyReadReleaseUntilItChanges) {
  const auto published = [](Revision revision, std::string content) {
    Release made = *release("a", revision, std::move(content));
    made.md5 = md5_hex(made.content.unguarded());
    made.sha256 = sha256_hex(made.content.unguarded());
    made.etag = fmt::format("\"{}\"", revision);
    return std::make_shared<const Release>(std::move(made));
  };
  View view;
  load(view, {published(1, "old")}, 1);
  const ReleasePtr first = view.find("a");
  for (int i = 0; i < 10; ++i)
    EXPECT_TRUE(same(view.find("a"), first));
  const ReleasePtr before = view.find("a");
  EXPECT_EQ(view.find("a"), before);

  update(view, {{.revision = 2, .release = published(2, "new")}});
  EXPECT_EQ(view.find("a")->content.unguarded(), "new");
  EXPECT_FALSE(same(view.find("a"), before));
  EXPECT_EQ(view.look_up("a")->revision(), 2u);
  EXPECT_EQ(view.look_up("b"), nullptr);
}

TEST(View, IgnoresOlderEvents) {
  View view;
  load(view, {release("a", 5, "five")}, 5);
  update(view, {event("a", 4, "four"), event("a", 5, "other five")});
  EXPECT_EQ(view.find("a")->content.unguarded(), "five");
  EXPECT_EQ(view.revision(), 5u);
  EXPECT_EQ(view.content_bytes(), 4u);
}

TEST(View, AdvancesItsRevisionWithoutEvents) {
  View view;
  view.update({}, 7);
  EXPECT_EQ(view.revision(), 7u);
}

TEST(View, ReplacesItsContentWhenLoadedAgain) {
  View view;
  load(view, {release("a", 1), release("b", 2)}, 2);
  load(view, {release("b", 3, "bb")}, 3);
  EXPECT_EQ(view.find("a"), nullptr);
  EXPECT_EQ(view.configs(), 1u);
  EXPECT_EQ(view.content_bytes(), 2u);
}

TEST(View, ReturnsChangesSinceTheRevisionOfEachInterestOldestFirstAndOnce) {
  View view;
  load(view, {release("prod/a/1", 9), release("prod/a/2", 4), release("prod/b/1", 6), release("dev/a/1", 5)}, 9);
  EXPECT_THAT(changes(view, {key("prod/a/1", 8)}), ElementsAre("prod/a/1@9"));
  EXPECT_THAT(changes(view, {key("prod/a/1", 9)}), IsEmpty());
  EXPECT_THAT(changes(view, {key("unknown", 0)}), IsEmpty());
  EXPECT_THAT(changes(view, {prefix("prod/a/", 0)}), ElementsAre("prod/a/2@4", "prod/a/1@9"));
  EXPECT_THAT(changes(view, {prefix("prod/a/", 4)}), ElementsAre("prod/a/1@9"));
  EXPECT_THAT(changes(view, {prefix("", 4)}), ElementsAre("dev/a/1@5", "prod/b/1@6", "prod/a/1@9"));
  EXPECT_THAT(changes(view, {prefix("zz", 0)}), IsEmpty());
  EXPECT_THAT(changes(view, {prefix("prod/", 5), key("prod/a/1", 0), key("prod/a/1", 8), prefix("prod/a", 8)}),
              ElementsAre("prod/b/1@6", "prod/a/1@9"));
}

TEST(View, ReturnsTombstonesAsChanges) {
  View view;
  load(view, {release("a", 1)}, 1);
  update(view, {deletion("a", 2)});
  EXPECT_THAT(changes(view, {key("a", 1)}), ElementsAre("a@2"));
  EXPECT_THAT(changes(view, {prefix("", 1)}), ElementsAre("a@2"));
}

TEST(View, EndsLimitedChangesWithACompleteRevision) {
  View view;
  load(view, {release("a", 1), release("b", 2), release("c", 2), release("d", 3)}, 3);
  EXPECT_THAT(changes(view, {prefix("")}, 1), ElementsAre("a@1"));
  EXPECT_THAT(changes(view, {prefix("")}, 2), ElementsAre("a@1", "b@2", "c@2"));
  EXPECT_THAT(changes(view, {prefix("", 2)}, 2), ElementsAre("d@3"));
  EXPECT_THAT(changes(view, {key("d"), key("c"), key("b"), key("a")}, 2), ElementsAre("a@1", "b@2", "c@2"));
}

TEST(View, ReturnsTheRevisionUpToWhichChangesAreComplete) {
  View view;
  load(view, {release("a", 1), release("b", 2), release("c", 2), release("d", 3)}, 5);
  const auto up_to = [&](std::vector<Interest> interests, std::size_t limit) {
    return view.changes(interests, limit).revision;
  };
  EXPECT_EQ(up_to({prefix("")}, 1), 1u);
  EXPECT_EQ(up_to({prefix("")}, 2), 2u);
  EXPECT_EQ(up_to({prefix("")}, 0), 5u);
  EXPECT_EQ(up_to({prefix("", 3)}, 1), 5u);
  EXPECT_EQ(up_to({key("a"), key("d")}, 1), 1u);
  EXPECT_EQ(up_to({key("none")}, 1), 5u);
}

TEST(View, OmitsFilteredChangesFromTheLimit) {
  View view;
  load(view, {release("a", 1), release("hidden", 2), release("c", 3), release("d", 4)}, 4);
  const auto shown = [](const PackedRelease& one) { return one.key() != "hidden"; };
  const std::vector<Interest> all{prefix("")}, one{key("hidden")};
  EXPECT_THAT(keys_of(view.changes(all, 2, shown).releases), ElementsAre("a@1", "c@3"));
  EXPECT_THAT(view.changes(one, 1, shown).releases, IsEmpty());
  EXPECT_EQ(view.changes(one, 1, shown).revision, 4u);
}

// Costs are counted, not timed: the number of checked releases.
class Costs : public testing::Test {
 protected:
  static constexpr std::size_t kApplications = 1'000, kEach = 20, kConfigs = kApplications * kEach;

  Costs() {
    std::vector<ReleasePtr> all;
    for (std::size_t i = 0; i < kConfigs; ++i)
      all.push_back(release("prod/" + std::to_string(i % kApplications) + "/default/" + std::to_string(i), i + 1));
    load(view, all, kConfigs);
  }
  // Reads all changes from `after` on, in steps; returns the number of checked releases, in total and for the largest
  // step.
  struct Cost {
    std::size_t received = 0, pieces = 0, looked_at = 0, at_once = 0;
  };
  Cost follow(Interest interest, std::size_t limit, const View::Filter& filter = {}) const {
    Cost cost;
    while (interest.after < view.revision()) {
      const std::vector<Interest> one{interest};
      const auto found = view.changes(one, limit, filter);
      EXPECT_GT(found.revision, interest.after);
      interest.after = found.revision;
      cost.received += found.releases.size();
      cost.looked_at += found.looked_at;
      cost.at_once = std::max(cost.at_once, found.looked_at);
      ++cost.pieces;
    }
    return cost;
  }

  View view;
};

TEST_F(Costs, AreProportionalToTheResultForAnOldRevision) {
  const std::vector<Interest> all{prefix("")};
  EXPECT_LE(view.changes(all, 1).looked_at, 2u);
  const Cost cost = follow(prefix(""), 100);
  EXPECT_EQ(cost.received, kConfigs);
  EXPECT_EQ(cost.pieces, kConfigs / 100);
  EXPECT_LE(cost.looked_at, kConfigs + 2 * cost.pieces);
  EXPECT_LE(cost.at_once, 102u);
}

TEST_F(Costs, AreProportionalToTheChangesForARecentRevision) {
  EXPECT_LE(follow(prefix("", kConfigs - 5), 100).looked_at, 7u);
  EXPECT_LE(follow(prefix("prod/7/", kConfigs - 5), 100).looked_at, 7u);
}

TEST_F(Costs, AreProportionalToTheConfigsBelowAPrefix) {
  const Cost cost = follow(prefix("prod/7/"), 100);
  EXPECT_EQ(cost.received, kEach);
  EXPECT_LE(cost.looked_at, kEach + 2);
}

TEST_F(Costs, OfHiddenConfigsAreDividedIntoManyParts) {
  const Cost cost = follow(prefix(""), 100, [](const PackedRelease& one) { return one.key().starts_with("prod/7/"); });
  EXPECT_EQ(cost.received, kEach);
  EXPECT_LE(cost.looked_at, kConfigs + 2 * cost.pieces);
  EXPECT_LE(cost.at_once, 5'000u);
}

TEST_F(Costs, DoNotMultiplyWithNestedPrefixes) {
  std::vector<Interest> nested;
  const std::string longest = "prod/7/default/7";
  for (std::size_t length = 0; length <= longest.size(); ++length)
    nested.push_back(prefix(longest.substr(0, length), longest.size() - length));
  const auto found = view.changes(nested, 100);
  EXPECT_EQ(found.releases.size(), 100u);
  EXPECT_LE(found.looked_at, 200u);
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
    View view;
    std::map<std::string, ReleasePtr> model;
    const Revision newest = any(30);
    for (Revision revision = 1; revision <= newest; ++revision) {
      std::vector<Event> events;
      for (std::size_t i = any(4); i > 0; --i) {
        Event next = any(4) == 0 ? deletion(name(), revision) : event(name(), revision);
        auto& there = model[next.release->key_text];
        if (there && there->revision == revision) continue;
        there = next.release;
        events.push_back(std::move(next));
      }
      view.update(pack(events), revision);
    }
    std::vector<Interest> interests;
    for (std::size_t i = 1 + any(5); i > 0; --i)
      interests.push_back({.text = any(6) == 0 ? "" : name(), .prefix = any(2) == 0, .after = any(newest + 3)});
    const char hidden = "ab/-"[any(4)];
    const auto shown = [&](std::string_view key) { return key.back() != hidden; };
    const std::size_t limit = any(6);

    std::set<std::pair<Revision, std::string>> expected;
    for (const auto& [text, there] : model) {
      const bool wanted = std::ranges::any_of(interests, [&](const Interest& one) {
        return there->revision > one.after && (one.prefix ? text.starts_with(one.text) : text == one.text);
      });
      if (wanted && shown(text)) expected.emplace(there->revision, text);
    }
    std::vector<std::pair<Revision, std::string>> received;
    for (;;) {
      const auto found = view.changes(interests, limit, [&](const PackedRelease& one) { return shown(one.key()); });
      for (const auto& one : found.releases) {
        ASSERT_LE(one->revision, found.revision);
        received.emplace_back(one->revision, one->key_text);
      }
      if (found.releases.empty()) {
        ASSERT_EQ(found.revision, view.revision());
        break;
      }
      if (limit != 0 && found.revision < view.revision()) {
        ASSERT_GE(found.releases.size(), limit);
      }
      for (Interest& one : interests)
        one.after = std::max(one.after, found.revision);
    }
    ASSERT_EQ(received, std::vector(expected.begin(), expected.end())) << "round " << round;
  }
}

TEST(View, ListsPublishedConfigsInPagesByKey) {
  View view;
  load(view, {release("p/c", 1), release("p/a", 2), release("p/b", 3, "", true), release("p/d", 4), release("q", 5)},
       5);
  EXPECT_THAT(keys_of(view.list("p/", "", 10)), ElementsAre("p/a@2", "p/c@1", "p/d@4"));
  EXPECT_THAT(keys_of(view.list("p/", "", 2)), ElementsAre("p/a@2", "p/c@1"));
  EXPECT_THAT(keys_of(view.list("p/", "p/c", 2)), ElementsAre("p/d@4"));
  EXPECT_THAT(keys_of(view.list("p/", "a", 1)), ElementsAre("p/a@2"));
  EXPECT_THAT(keys_of(view.list("", "p/d", 9)), ElementsAre("q@5"));
  EXPECT_THAT(keys_of(view.list("zz", "", 9)), IsEmpty());
}

}  // namespace
}  // namespace cc::view
