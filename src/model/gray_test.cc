#include "model/gray.h"

#include <cmath>
#include <map>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/encrypted_content.h"

namespace cc {
namespace {

constexpr auto kConfig = "prod/shop/default/application.yaml";
constexpr std::uint32_t kPercent = kGraySlotCount / 100;

ReleasePtr release(std::string gray_name, Revision revision, std::string content) {
  auto created = std::make_shared<Release>();
  created->address_text = kConfig;
  created->revision = revision;
  created->etag = fmt::format("\"{}\"", revision);
  created->content = std::move(content);
  created->gray_name = std::move(gray_name);
  auto with_values = std::make_shared<Release>(*created);  // as of a config with encrypted values
  with_values->etag = fmt::format("\"{}{}\"", revision, kRevealedEtagSuffix);
  created->revealed_copy = std::move(with_values);
  return created;
}

InstanceIdentity named(const std::string& name, const std::string& labels = "") {
  return make_instance_identity(name, labels, "10.0.0.1");
}

// A config with its gray releases. Its functions simulate commits.
class Config {
 public:
  explicit Config(Revision published) : main_(release("", published, "main")), history_(published) {}

  void give(const std::string& name, std::uint32_t percent, std::vector<std::string> labels = {}) {
    GrayRule& rule = rules_[name];
    rule.labels = std::move(labels);
    std::vector<GrayRule> others;
    for (const auto& [other, others_rule] : rules_) {
      if (other != name) others.push_back(others_rule);
    }
    ASSERT_TRUE(allocate_slots(rule, percent * kPercent, others));
    if (!contents_.contains(name)) contents_[name] = release(name, revision_ + 1, name);
    commit(main_id_);
  }
  void abandon(const std::string& name) {
    rules_.erase(name);
    contents_.erase(name);
    commit(main_id_);
  }
  void promote(const std::string& name) {
    const ReleasePtr gray = contents_.at(name);
    rules_.erase(name);
    contents_.erase(name);
    main_ = release("", revision_ + 1, gray->content.unchecked_bytes());
    commit(gray->revision);
  }
  void publish(std::string content) {
    main_ = release("", revision_ + 1, std::move(content));
    commit(revision_ + 1);
  }

  ReleasePtr get(const InstanceIdentity& identity) const { return gray_->select_release(main_, identity); }
  Revision revision() const { return revision_; }
  const ReleasePtr& main() const { return main_; }

 private:
  void commit(Revision main) {
    ++revision_;
    main_id_ = main;
    std::vector<GrayHistory::Entry> entries;
    std::vector<ReleasePtr> contents;
    for (const bool for_all : {false, true}) {
      for (const auto& [name, rule] : rules_) {
        if (rule.targets_all_instances() != for_all) continue;
        entries.push_back({.rule = rule, .content = contents_.at(name)->revision});
        contents.push_back(contents_.at(name));
      }
    }
    history_.add(revision_, main_id_, entries);
    // Writes and parses the history as the state does: the result must be the same.
    gray_ = std::make_shared<const GrayReleases>(kConfig, GrayHistory::parse(history_.serialize()).value(), contents);
  }

  ReleasePtr main_;
  GrayHistory history_;
  std::map<std::string, GrayRule> rules_;
  std::map<std::string, ReleasePtr> contents_;
  std::shared_ptr<const GrayReleases> gray_;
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

TEST(GrayReleases, SelectTheirPercentageOf10000Instances) {
  Config config(10);
  config.give("a", 30);
  config.give("b", 30);
  config.give("c", 5);
  for (const char* const pattern : {"shop-{}", "10.20.{}", "order-7d9f{:05x}-x", "{:08}"}) {
    SCOPED_TRACE(pattern);
    const auto found = shares(config, instances(10'000, pattern));
    EXPECT_NEAR(found.at("a"), 30, 1);
    EXPECT_NEAR(found.at("b"), 30, 1);
    EXPECT_NEAR(found.at("c"), 5, 1);
    EXPECT_NEAR(found.at("main"), 35, 1);
  }
}

TEST(GrayReleases, SelectTheirPercentageOfTenNumberedInstances) {
  Config config(10);
  config.give("a", 20);
  const double found = shares(config, instances(10, "shop-{}"))["a"];
  EXPECT_GE(found, 10);
  EXPECT_LE(found, 30);
}

TEST(GrayReleases, HaveTheSameRevisionWithDecryptedValues) {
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

TEST(GrayReleases, KeepTheirInstancesWhenThePercentageGrows) {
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

TEST(GrayReleases, CannotExceed100PercentForTheSameInstances) {
  GrayRule first, second;
  ASSERT_TRUE(allocate_slots(first, 70 * kPercent, {}));
  const auto refused = allocate_slots(second, 50 * kPercent, std::span(&first, 1));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_EQ(refused.error().details_json, R"({"left":30})");
  EXPECT_TRUE(second.slots.empty());
  second.labels = {"blue"};  // rules with labels are tried first
  EXPECT_TRUE(allocate_slots(second, 100 * kPercent, std::span(&first, 1)));
}

TEST(GrayReleases, PreferInstancesThatNoOtherReleaseHas) {
  GrayRule blue{.labels = {"blue"}}, red{.labels = {"red"}};
  ASSERT_TRUE(allocate_slots(blue, 10 * kPercent, {}));
  ASSERT_TRUE(allocate_slots(red, 10 * kPercent, std::span(&blue, 1)));
  EXPECT_TRUE(red.slots.front().begin >= blue.slots.back().end) << "some instances have both labels";
}

TEST(GrayReleases, LeaveInstancesThatAnotherReleaseForTheSameLabelsHas) {
  GrayRule blue{.labels = {"blue"}}, other{.labels = {"red"}};
  ASSERT_TRUE(allocate_slots(blue, 60 * kPercent, {}));
  ASSERT_TRUE(allocate_slots(other, 60 * kPercent, {}));
  other.labels = {"blue"};
  ASSERT_TRUE(allocate_slots(other, 40 * kPercent, std::span(&blue, 1)));
  EXPECT_TRUE(other.slots.front().begin >= blue.slots.back().end);
  EXPECT_EQ(other.slot_count(), 40 * kPercent);
}

TEST(GrayReleases, RecogniseTheSameInstancesInAnyOrderAndNotation) {
  struct Same {
    GrayRule first, second;
  };
  const std::vector<Same> same{
      {{.labels = {"blue", "red"}}, {.labels = {"red", "blue", "red"}}},
      {{.ip_ranges = {"10.0.0.0/24"}}, {.ip_ranges = {"10.0.0.128-10.0.0.255", "10.0.0.0/25"}}},
      {{.ip_ranges = {"10.0.0.7"}}, {.ip_ranges = {"10.0.0.7/32", "::ffff:10.0.0.7"}}}};
  for (auto [first, second] : same) {
    ASSERT_TRUE(allocate_slots(first, 80 * kPercent, {}));
    EXPECT_FALSE(allocate_slots(second, 80 * kPercent, std::span(&first, 1)));
  }
  GrayRule blue{.labels = {"blue"}}, both{.labels = {"blue", "red"}};
  ASSERT_TRUE(allocate_slots(blue, 80 * kPercent, {}));
  EXPECT_TRUE(allocate_slots(both, 80 * kPercent, std::span(&blue, 1))) << "other instances";
}

TEST(GrayReleases, OfAChangeRequestSelectTheSameInstancesForAllItsConfigs) {
  GrayRule rule{.group = 12};
  ASSERT_TRUE(allocate_slots(rule, 20 * kPercent, {}));
  GrayHistory history(10);
  history.add(20, 10, {{.rule = rule, .content = 20}});
  history = GrayHistory::parse(history.serialize()).value();
  const GrayReleases first("prod/shop/default/a.yaml", history, {release("canary", 20, "new")});
  const GrayReleases other("prod/pay/default/b.yaml", history, {release("canary", 20, "new")});
  const ReleasePtr main = release("", 10, "main");
  int have = 0;
  for (const InstanceIdentity& instance : instances(1000, "shop-{}")) {
    const std::string content = first.select_release(main, instance)->content.unchecked_bytes();
    EXPECT_EQ(other.select_release(main, instance)->content.unchecked_bytes(), content);
    have += content == "new" ? 1 : 0;
  }
  EXPECT_NEAR(have, 200, 20);
}

TEST(GrayReleases, RecogniseAnInstanceByAnyNotationOfItsAddress) {
  for (const char* const address : {"10.0.0.7", "::ffff:10.0.0.7", "fd00::7"}) {
    const InstanceIdentity known = make_instance_identity("", "blue", address);
    EXPECT_EQ(make_instance_identity(address, "blue", address), known);
    EXPECT_EQ(make_instance_identity(address, "blue", "192.168.0.1"), known) << "behind a proxy";
  }
  EXPECT_NE(make_instance_identity("shop-7", "", "10.0.0.7").ring_position,
            make_instance_identity("", "", "10.0.0.7").ring_position);
}

TEST(GrayReleases, SelectInstancesWithAMatchingLabelOrAddress) {
  GrayRule rule{.labels = {"blue", "zone=a"}, .ip_ranges = {"10.1.0.0/16", "10.2.0.5-10.2.0.9", "fd00::7"}};
  ASSERT_TRUE(normalize_gray_rule(rule));
  ASSERT_TRUE(allocate_slots(rule, kGraySlotCount, {}));
  GrayHistory history(10);
  history.add(11, 10, {{.rule = rule, .content = 11}});
  const GrayReleases gray(kConfig, history, {release("blue", 11, "blue")});
  const ReleasePtr main = release("", 10, "main");
  const auto get = [&](const InstanceIdentity& identity) {
    return gray.select_release(main, identity)->content.unchecked_bytes();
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

TEST(GrayReleases, ChangeContentAndRevisionTogetherAndNeverDecrease) {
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
  config.promote("b");
  expect_right("promoted");
  config.abandon("a");
  expect_right("abandoned");
  config.publish("main 3");
  for (const InstanceIdentity& instance : all)
    EXPECT_EQ(config.get(instance)->revision, config.revision());
}

TEST(GrayReleases, KeepALimitedNumberOfChangesAndThenNotifyAllInstances) {
  Config config(10);
  const auto all = instances(200, "shop-{}");
  std::size_t selected_again = 0;
  std::vector<ReleasePtr> had(all.size(), config.main());
  for (std::uint32_t i = 0; i < 2 * GrayHistory::kMaxGenerations; ++i) {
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

TEST(GrayReleases, WakeClientsThatWaitWithoutLabels) {
  Config config(10);
  config.give("a", 10);
  InstanceIdentity identity = named("shop-1");
  GrayRule blue{.labels = {"blue"}};
  ASSERT_TRUE(allocate_slots(blue, kGraySlotCount, {}));
  GrayHistory history(10);
  history.add(20, 10, {{.rule = blue, .content = 20}});
  const GrayReleases gray(kConfig, history, {release("blue", 20, "blue")});
  EXPECT_EQ(gray.select_revision(10, identity), 10u);
  identity.visibility = InstanceIdentity::GrayVisibility::unlabelled;
  EXPECT_EQ(gray.select_revision(10, identity), 20u);
  identity.visibility = InstanceIdentity::GrayVisibility::published_only;
  EXPECT_EQ(gray.select_revision(10, identity), 10u);
}

TEST(GrayReleases, KeepOnlyWhatWasParsedOfAnAddress) {
  const auto rule = normalize_gray_rule(
      {.ip_ranges = {"10.0.0.1%\xff", "FE80:0::1%eth0", "10.0.0.0%x/24", "10.0.0.5 - ::ffff:10.0.0.9", "10.0.0.7/32"}});
  const std::vector<std::string> expected{"10.0.0.1", "fe80::1", "10.0.0.0/24", "10.0.0.5-10.0.0.9", "10.0.0.7/32"};
  EXPECT_EQ(rule.value().ip_ranges, expected);
}

TEST(GrayReleases, RejectInvalidRulesAndNames) {
  for (const char* const address :
       {"", "10.0.0", "10.0.0.1/33", "10.0.0.1/24", "10.0.0.9-10.0.0.1", "10.0.0.1-fd00::1", "x"})
    EXPECT_FALSE(normalize_gray_rule({.ip_ranges = {address}})) << address;
  for (const char* const label : {"", " blue", "a,b"})
    EXPECT_FALSE(normalize_gray_rule({.labels = {label}})) << label;
  for (const char* const name : {"", "main", "a b", "ü", "a/b"})
    EXPECT_FALSE(validate_gray_name(name)) << name;
  EXPECT_TRUE(validate_gray_name("canary-2.1_x"));
  EXPECT_EQ(percent_to_slots(12.5).value(), 1250u);
  EXPECT_EQ(percent_to_slots(0.01).value(), 1u);
  for (const double percent : {0.0, -1.0, 100.01, 0.001, std::nan("")})
    EXPECT_FALSE(percent_to_slots(percent)) << percent;
  EXPECT_EQ(format_slot_percent(1250), "12.5");
  EXPECT_EQ(format_slot_percent(10'000), "100");
  EXPECT_EQ(format_slot_percent(1), "0.01");
}

TEST(GraySteps, RoundTrip) {
  const GraySteps steps{.shares = {500, 10'000},
                        .interval = std::chrono::minutes(30),
                        .prometheus_url = "http://p:9090",
                        .query = "up == 0",
                        .encrypted_guard = "c2VhbGVk",
                        .abandon_on_failure = true,
                        .promote = true};
  EXPECT_EQ(parse_gray_steps(serialize(steps)).value(), steps);
  EXPECT_EQ(serialize(GraySteps()), "");
  EXPECT_EQ(parse_gray_steps("").value(), GraySteps());
  EXPECT_EQ(parse_gray_steps("{}").error().code, Code::corruption);
}

TEST(GrayMatcher, SelectsAnApplicationByItsLabel) {
  const GrayRule rule{.labels = {"application=mail"}, .slots = {{.begin = 0, .end = kGraySlotCount}}};
  const GrayMatcher matcher(rule, kConfig);
  EXPECT_TRUE(matcher.matches(make_instance_identity("", "blue, application=mail", "10.0.0.7")));
  EXPECT_FALSE(matcher.matches(make_instance_identity("", "application=shop", "10.0.0.7")));
  EXPECT_FALSE(matcher.matches(make_instance_identity("", "mail", "10.0.0.7")));
  EXPECT_EQ(make_instance_identity("", "application=a\tb", "").application, "");
  EXPECT_FALSE(normalize_gray_rule({.labels = {"application="}}));
}

}  // namespace
}  // namespace cc
