#include "model/changes/overlay.h"

#include <map>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/encrypted_content.h"

namespace cc {
namespace {

constexpr auto kConfig = "prod/shop/default/application.yaml";
constexpr std::uint32_t kPercent = kSlotCount / 100;

ReleasePtr release(Revision revision, std::string content) {
  auto created = std::make_shared<Release>();
  created->address_text = kConfig;
  created->revision = revision;
  created->etag = fmt::format("\"{}\"", revision);
  created->content = std::move(content);
  created->deleted = created->content.empty();
  auto with_values = std::make_shared<Release>(*created);  // as of a config with encrypted values
  with_values->etag = fmt::format("\"{}{}\"", revision, kRevealedEtagSuffix);
  created->revealed_copy = std::move(with_values);
  return created;
}

InstanceIdentity named(const std::string& name, const std::string& labels = "") {
  return make_instance_identity(name, labels, "10.0.0.1");
}

Audience everyone_with(std::string label) {
  return {.labels = {std::move(label)}, .slots = {{.begin = 0, .end = kSlotCount}}};
}

// Returns an overlay with one change, which has started at the revision of `edit`.
std::unique_ptr<Overlay> make_overlay(Revision published, const Audience& audience, const ReleasePtr& edit) {
  OverlayHistory history(published);
  history.add({.revision = edit->revision,
               .published_content_id = published,
               .layers = {{.change = 1, .content_id = edit->revision}}},
              {audience});
  return std::make_unique<Overlay>(OverlayHistory::parse(history.serialize()).value(), std::vector{edit});
}

// A config with its changes in progress. Its functions simulate commits.
class Config {
 public:
  explicit Config(Revision published) : main_(release(published, "main")), history_(published) {}

  void give(const std::string& name, std::uint32_t percent) {
    std::vector<Audience> others;
    for (const auto& [other, audience] : audiences_) {
      if (other != name) others.push_back(audience);
    }
    ASSERT_TRUE(allocate_slots(audiences_[name], percent * kPercent, others));
    if (!contents_.contains(name)) contents_[name] = release(revision_ + 1, name);
    commit(main_id_);
  }
  void stop(const std::string& name) {
    audiences_.erase(name);
    contents_.erase(name);
    commit(main_id_);
  }
  void finish(const std::string& name) {
    const ReleasePtr edit = contents_.at(name);
    audiences_.erase(name);
    contents_.erase(name);
    main_ = release(revision_ + 1, edit->content.unchecked_bytes());
    commit(edit->revision);
  }
  void publish(std::string content) {
    main_ = release(revision_ + 1, std::move(content));
    commit(revision_ + 1);
  }

  ReleasePtr get(const InstanceIdentity& identity) const { return overlay_->select_release(main_, identity); }
  Revision revision() const { return revision_; }
  const ReleasePtr& main() const { return main_; }

 private:
  void commit(Revision main) {
    main_id_ = main;
    OverlayHistory::Generation next{.revision = ++revision_, .published_content_id = main};
    std::vector<Audience> audiences;
    std::vector<ReleasePtr> contents;
    for (const auto& [name, audience] : audiences_) {
      const auto index = static_cast<std::uint32_t>(audiences.size());
      const Revision id = contents_.at(name)->revision;
      next.layers.push_back({.change = id, .content_id = id, .overlaps = (1u << index) - 1, .audience = index});
      audiences.push_back(audience);
      contents.push_back(contents_.at(name));
    }
    history_.add(std::move(next), audiences);
    // Writes and parses the history as the state does: the result must be the same.
    overlay_ = std::make_shared<const Overlay>(OverlayHistory::parse(history_.serialize()).value(), contents);
  }

  ReleasePtr main_;
  OverlayHistory history_;
  std::map<std::string, Audience> audiences_;
  std::map<std::string, ReleasePtr> contents_;
  std::shared_ptr<const Overlay> overlay_;
  Revision revision_ = 100, main_id_ = 10;
};

std::vector<InstanceIdentity> instances(std::size_t count, const std::string& pattern) {
  std::vector<InstanceIdentity> all;
  for (std::size_t i = 0; i < count; ++i)
    all.push_back(named(fmt::format(fmt::runtime(pattern), i)));
  return all;
}

std::map<std::string, double> shares(const Config& config, const std::vector<InstanceIdentity>& all) {
  std::map<std::string, double> percents;
  for (const InstanceIdentity& instance : all)
    percents[config.get(instance)->content.unchecked_bytes()] += 100.0 / static_cast<double>(all.size());
  return percents;
}

TEST(Overlay, SelectTheirPercentageOf10000Instances) {
  Config config(10);
  config.give("a", 30);
  config.give("b", 30);
  config.give("c", 5);
  for (const char* const pattern : {"shop-{}", "10.20.{}", "order-7d9f{:05x}-x", "{:08}"}) {
    SCOPED_TRACE(pattern);
    const auto found = shares(config, instances(10'000, pattern));
    // Names that are not numbered fall into random slots, for which this is three standard deviations.
    constexpr double kTolerance = 1.5;
    EXPECT_NEAR(found.at("a"), 30, kTolerance);
    EXPECT_NEAR(found.at("b"), 30, kTolerance);
    EXPECT_NEAR(found.at("c"), 5, kTolerance);
    EXPECT_NEAR(found.at("main"), 35, kTolerance);
  }
}

TEST(Overlay, SelectTheirPercentageOfTenNumberedInstances) {
  Config config(10);
  config.give("a", 20);
  const double found = shares(config, instances(10, "shop-{}"))["a"];
  EXPECT_GE(found, 10);
  EXPECT_LE(found, 30);
}

TEST(Overlay, HaveTheSameRevisionWithDecryptedValues) {
  Config config(10);
  config.give("a", 10);
  config.give("a", 100);
  for (const InstanceIdentity& instance : instances(100, "shop-{}")) {
    const ReleasePtr got = config.get(instance);
    const std::string etag = got->etag.substr(0, got->etag.size() - 1);
    EXPECT_EQ(got->revealed_copy->revision, got->revision);
    EXPECT_EQ(got->revealed_copy->etag, fmt::format("{}{}\"", etag, kRevealedEtagSuffix));
  }
}

TEST(Overlay, KeepTheirInstancesWhenThePercentageGrows) {
  Config config(10);
  config.give("a", 10);
  config.give("b", 20);
  const auto all = instances(1000, "shop-{}");
  std::set<std::size_t> had;
  for (const std::uint32_t percent : {10, 25, 60, 80}) {
    config.give("a", percent);
    std::set<std::size_t> have;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (config.get(all[i])->content.unchecked_bytes() == "a") have.insert(i);
    }
    EXPECT_TRUE(std::ranges::includes(have, had)) << percent;
    had = std::move(have);
  }
  config.give("a", 10);  // the first instances keep the new content
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (config.get(all[i])->content.unchecked_bytes() == "a") EXPECT_TRUE(had.contains(i));
  }
}

TEST(Overlay, CannotExceed100PercentForTheSameInstances) {
  Audience first, second;
  ASSERT_TRUE(allocate_slots(first, 70 * kPercent, {}));
  const auto refused = allocate_slots(second, 50 * kPercent, std::span(&first, 1));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_EQ(refused.error().details_json, R"({"left":30})");
  EXPECT_TRUE(second.slots.empty());
  second.labels = {"blue"};  // audiences with labels are tried first
  EXPECT_TRUE(allocate_slots(second, 100 * kPercent, std::span(&first, 1)));
}

TEST(Overlay, PreferInstancesThatNoOtherReleaseHas) {
  Audience blue{.labels = {"blue"}}, red{.labels = {"red"}};
  ASSERT_TRUE(allocate_slots(blue, 10 * kPercent, {}));
  ASSERT_TRUE(allocate_slots(red, 10 * kPercent, std::span(&blue, 1)));
  EXPECT_TRUE(red.slots.front().begin >= blue.slots.back().end) << "some instances have both labels";
}

TEST(Overlay, LeaveInstancesThatAnotherReleaseForTheSameLabelsHas) {
  Audience blue{.labels = {"blue"}}, other{.labels = {"red"}};
  ASSERT_TRUE(allocate_slots(blue, 60 * kPercent, {}));
  ASSERT_TRUE(allocate_slots(other, 60 * kPercent, {}));
  other.labels = {"blue"};
  ASSERT_TRUE(allocate_slots(other, 40 * kPercent, std::span(&blue, 1)));
  EXPECT_TRUE(other.slots.front().begin >= blue.slots.back().end);
  EXPECT_EQ(other.share(), 40 * kPercent);
}

TEST(Overlay, RecogniseTheSameInstancesInAnyOrderAndNotation) {
  struct Same {
    Audience first, second;
  };
  const std::vector<Same> same{
      {{.labels = {"blue", "red"}}, {.labels = {"red", "blue", "red"}}},
      {{.ip_ranges = {"10.0.0.0/24"}}, {.ip_ranges = {"10.0.0.128-10.0.0.255", "10.0.0.0/25"}}},
      {{.ip_ranges = {"10.0.0.7"}}, {.ip_ranges = {"10.0.0.7/32", "::ffff:10.0.0.7"}}}};
  for (auto [first, second] : same) {
    ASSERT_TRUE(allocate_slots(first, 80 * kPercent, {}));
    EXPECT_FALSE(allocate_slots(second, 80 * kPercent, std::span(&first, 1)));
  }
  Audience blue{.labels = {"blue"}}, both{.labels = {"blue", "red"}};
  ASSERT_TRUE(allocate_slots(blue, 80 * kPercent, {}));
  EXPECT_TRUE(allocate_slots(both, 80 * kPercent, std::span(&blue, 1))) << "other instances";
}

TEST(Audience, SelectsTheSameInstancesOnlyWithTheSameSeed) {
  Audience shop{.seed = "prod/shop"};
  ASSERT_TRUE(allocate_slots(shop, 20 * kPercent, {}));
  Audience pay = shop;
  pay.seed = "prod/pay";
  const AudienceMatcher first(shop), stored(parse_audience(serialize(shop)).value()), other(pay);
  int count = 0, different = 0;
  for (const InstanceIdentity& instance : instances(1000, "shop-{}")) {
    EXPECT_EQ(stored.matches(instance), first.matches(instance));
    count += first.matches(instance) ? 1 : 0;
    different += first.matches(instance) != other.matches(instance) ? 1 : 0;
  }
  EXPECT_NEAR(count, 200, 20);
  EXPECT_GT(different, 0);
  EXPECT_EQ(parse_audience("{}").error().code, Code::corruption);
}

// Change 1 edits a, change 2 edits a and b, and change 3 edits b. This is the overlay of b.
TEST(Overlay, SelectsWholeChangesByPrecedence) {
  OverlayHistory history(10);
  history.add({.revision = 23,
               .published_content_id = 10,
               .layers = {{.change = 1},
                          {.change = 2, .content_id = 22, .overlaps = 0b01, .audience = 1},
                          {.change = 3, .content_id = 23, .overlaps = 0b10, .audience = 2}}},
              {everyone_with("1"), everyone_with("2"), everyone_with("3")});
  const Overlay overlay(OverlayHistory::parse(history.serialize()).value(),
                        {nullptr, release(22, "2"), release(23, "3")});
  const ReleasePtr main = release(10, "main");
  const auto get = [&](const std::string& labels) {
    return overlay.select_release(main, named("shop-1", labels))->content.unchecked_bytes();
  };
  EXPECT_EQ(get("1"), "main");
  EXPECT_EQ(get("2"), "2");
  EXPECT_EQ(get("1,2"), "main") << "it cannot have all of change 2";
  EXPECT_EQ(get("2,3"), "2");
  EXPECT_EQ(get("1,2,3"), "3") << "a change that it has skipped blocks no other";
  EXPECT_THAT(overlay.changes(), testing::ElementsAre(2, 3));
  EXPECT_EQ(overlay.find(1), nullptr);
}

TEST(Overlay, CreatesAndDeletesAConfigOnlyForItsAudience) {
  const auto creation = make_overlay(0, everyone_with("blue"), release(20, "new"));
  const auto deletion = make_overlay(10, everyone_with("blue"), release(20, ""));
  InstanceIdentity blue = named("shop-1", "blue"), other = named("shop-2");
  EXPECT_FALSE(creation->is_deleted_for(true, blue));
  EXPECT_TRUE(creation->is_deleted_for(true, other));
  EXPECT_EQ(creation->select_revision(0, other), 0u);
  EXPECT_TRUE(deletion->select_release(release(10, "main"), blue)->deleted);
  EXPECT_TRUE(deletion->is_deleted_for(false, blue));
  EXPECT_FALSE(deletion->is_deleted_for(false, other));
  other.visibility = InstanceIdentity::Visibility::unlabelled;
  EXPECT_FALSE(creation->is_deleted_for(true, other)) << "it may read with the label";
}

TEST(Overlay, RecogniseAnInstanceByAnyNotationOfItsAddress) {
  for (const char* const address : {"10.0.0.7", "::ffff:10.0.0.7", "fd00::7"}) {
    const InstanceIdentity known = make_instance_identity("", "blue", address);
    EXPECT_EQ(make_instance_identity(address, "blue", address), known);
    EXPECT_EQ(make_instance_identity(address, "blue", "192.168.0.1"), known) << "behind a proxy";
  }
  EXPECT_NE(make_instance_identity("shop-7", "", "10.0.0.7").ring_position,
            make_instance_identity("", "", "10.0.0.7").ring_position);
}

TEST(Overlay, SelectInstancesWithAMatchingLabelOrAddress) {
  Audience audience{.labels = {"blue", "zone=a"}, .ip_ranges = {"10.1.0.0/16", "10.2.0.5-10.2.0.9", "fd00::7"}};
  ASSERT_TRUE(normalize_audience(audience));
  ASSERT_TRUE(allocate_slots(audience, kSlotCount, {}));
  const auto overlay = make_overlay(10, audience, release(11, "blue"));
  const ReleasePtr main = release(10, "main");
  const auto get = [&](const InstanceIdentity& identity) {
    return overlay->select_release(main, identity)->content.unchecked_bytes();
  };
  EXPECT_EQ(get(make_instance_identity("", "", "10.0.0.1")), "main");
  EXPECT_EQ(get(make_instance_identity("", "green, blue", "10.0.0.1")), "blue");
  EXPECT_EQ(get(make_instance_identity("", "zone=a", "10.0.0.1")), "blue");
  EXPECT_EQ(get(make_instance_identity("", "", "10.1.2.3")), "blue");
  EXPECT_EQ(get(make_instance_identity("", "", "::ffff:10.1.2.3")), "blue");
  EXPECT_EQ(get(make_instance_identity("", "", "10.2.0.4")), "main");
  EXPECT_EQ(get(make_instance_identity("", "", "10.2.0.5")), "blue");
  EXPECT_EQ(get(make_instance_identity("", "", "10.2.0.9")), "blue");
  EXPECT_EQ(get(make_instance_identity("", "", "10.2.0.10")), "main");
  EXPECT_EQ(get(make_instance_identity("", "", "fd00::7")), "blue");
  EXPECT_EQ(get(InstanceIdentity{}), "main") << "people";
}

TEST(Overlay, ChangeContentAndRevisionTogetherAndNeverDecrease) {
  Config config(10);
  const auto all = instances(500, "shop-{}");
  std::vector<ReleasePtr> had(all.size(), config.main());
  const auto expect_right = [&](const std::string& subject) {
    SCOPED_TRACE(subject);
    std::map<std::string, std::string> contents;  // by entity tag
    for (std::size_t i = 0; i < all.size(); ++i) {
      const ReleasePtr has = config.get(all[i]);
      if (has->content.unchecked_bytes() == had[i]->content.unchecked_bytes()) {
        EXPECT_EQ(has->revision, had[i]->revision);
        EXPECT_EQ(has->etag, had[i]->etag);
      } else {
        EXPECT_EQ(has->revision, config.revision());
      }
      EXPECT_EQ(contents.try_emplace(has->etag, has->content.unchecked_bytes()).first->second,
                has->content.unchecked_bytes());
      had[i] = has;
    }
  };
  config.give("a", 10);
  expect_right("started");
  config.give("b", 30);
  expect_right("another one");
  config.publish("main 2");
  expect_right("published beside them");
  config.give("a", 50);
  expect_right("raised");
  config.give("a", 20);
  expect_right("lowered");
  config.finish("b");
  expect_right("finished");
  config.stop("a");
  expect_right("stopped");
  config.publish("main 3");
  for (const InstanceIdentity& instance : all)
    EXPECT_EQ(config.get(instance)->revision, config.revision());
}

TEST(Overlay, KeepALimitedNumberOfChangesAndThenNotifyAllInstances) {
  Config config(10);
  const auto all = instances(200, "shop-{}");
  std::size_t selected_again = 0;
  std::vector<ReleasePtr> had(all.size(), config.main());
  for (std::uint32_t i = 0; i < 2 * OverlayHistory::kMaxGenerations; ++i) {
    config.give("a", i % 2 == 0 ? 10 : 11);
    for (std::size_t at = 0; at < all.size(); ++at) {
      const ReleasePtr has = config.get(all[at]);
      EXPECT_GE(has->revision, had[at]->revision);
      if (has->content.unchecked_bytes() == had[at]->content.unchecked_bytes() && has->revision != had[at]->revision)
        ++selected_again;
      had[at] = has;
    }
  }
  EXPECT_GT(selected_again, 0u);
}

TEST(Overlay, WakeClientsThatWaitWithoutLabels) {
  Config config(10);
  config.give("a", 10);
  InstanceIdentity identity = named("shop-1");
  Audience blue{.labels = {"blue"}};
  ASSERT_TRUE(allocate_slots(blue, kSlotCount, {}));
  const auto overlay = make_overlay(10, blue, release(20, "blue"));
  EXPECT_EQ(overlay->select_revision(10, identity), 10u);
  identity.visibility = InstanceIdentity::Visibility::unlabelled;
  EXPECT_EQ(overlay->select_revision(10, identity), 20u);
  identity.visibility = InstanceIdentity::Visibility::published_only;
  EXPECT_EQ(overlay->select_revision(10, identity), 10u);
}

TEST(Overlay, KeepOnlyWhatWasParsedOfAnAddress) {
  const auto audience = normalize_audience(
      {.ip_ranges = {"10.0.0.1%\xff", "FE80:0::1%eth0", "10.0.0.0%x/24", "10.0.0.5 - ::ffff:10.0.0.9", "10.0.0.7/32"}});
  const std::vector<std::string> expected{"10.0.0.1", "fe80::1", "10.0.0.0/24", "10.0.0.5-10.0.0.9", "10.0.0.7/32"};
  EXPECT_EQ(audience.value().ip_ranges, expected);
}

TEST(Overlay, RejectInvalidAudiences) {
  for (const char* const address :
       {"", "10.0.0", "10.0.0.1/33", "10.0.0.1/24", "10.0.0.9-10.0.0.1", "10.0.0.1-fd00::1", "x"})
    EXPECT_FALSE(normalize_audience({.ip_ranges = {address}})) << address;
  for (const char* const label : {"", " blue", "a,b"})
    EXPECT_FALSE(normalize_audience({.labels = {label}})) << label;
}

TEST(AudienceMatcher, SelectsAnApplicationByItsLabel) {
  const Audience audience{.labels = {"application=mail"}, .slots = {{.begin = 0, .end = kSlotCount}}};
  const AudienceMatcher matcher(audience);
  EXPECT_TRUE(matcher.matches(make_instance_identity("", "blue, application=mail", "10.0.0.7")));
  EXPECT_FALSE(matcher.matches(make_instance_identity("", "application=shop", "10.0.0.7")));
  EXPECT_FALSE(matcher.matches(make_instance_identity("", "mail", "10.0.0.7")));
  EXPECT_EQ(make_instance_identity("", "application=a\tb", "").application, "");
  EXPECT_FALSE(normalize_audience({.labels = {"application="}}));
}

}  // namespace
}  // namespace cc
