#include "model/gray.h"

#include <cmath>
#include <map>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/sealed.h"

namespace cc {
namespace {

constexpr auto kConfig = "prod/shop/default/application.yaml";
constexpr std::uint32_t kPercent = kSlots / 100;

ReleasePtr release(std::string gray_name, Revision revision, std::string content) {
  auto made = std::make_shared<Release>();
  made->key_text = kConfig;
  made->revision = revision;
  made->etag = fmt::format("\"{}\"", revision);
  made->content = std::move(content);
  made->gray_name = std::move(gray_name);
  auto with_values = std::make_shared<Release>(*made);  // as of a config with encrypted values
  with_values->etag = fmt::format("\"{}{}\"", revision, kTagOfValues);
  made->with_values = std::move(with_values);
  return made;
}

InstanceIdentity named(const std::string& name, const std::string& labels = "") {
  return identify(name, labels, "10.0.0.1");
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
    ASSERT_TRUE(allot(rule, percent * kPercent, others));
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
    main_ = release("", revision_ + 1, gray->content.unguarded());
    commit(gray->revision);
  }
  void publish(std::string content) {
    main_ = release("", revision_ + 1, std::move(content));
    commit(revision_ + 1);
  }

  ReleasePtr get(const InstanceIdentity& who) const { return gray_->release_for(main_, who); }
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
        if (rule.is_for_all() != for_all) continue;
        entries.push_back({.rule = rule, .content = contents_.at(name)->revision});
        contents.push_back(contents_.at(name));
      }
    }
    history_.add(revision_, main_id_, entries);
    // Writes and parses the history as the state does: the result must be the same.
    gray_ = std::make_shared<const GrayReleases>(kConfig, GrayHistory::parse(history_.to_text()).value(), contents);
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
  for (const InstanceIdentity& each : all)
    percents[config.get(each)->content.unguarded()] += 100.0 / static_cast<double>(all.size());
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
  for (const InstanceIdentity& each : instances(100, "shop-{}")) {
    const ReleasePtr got = config.get(each);
    const std::string etag = got->etag.substr(0, got->etag.size() - 1);
    EXPECT_EQ(got->with_values->revision, got->revision);
    EXPECT_EQ(got->with_values->etag, fmt::format("{}{}\"", etag, kTagOfValues));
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
      if (config.get(all[i])->content.unguarded() == "a") have.insert(i);
    }
    EXPECT_TRUE(std::ranges::includes(have, had)) << percent;
    had = std::move(have);
  }
  config.give("a", 10);  // the first instances keep the new content
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (config.get(all[i])->content.unguarded() == "a") EXPECT_TRUE(had.contains(i));
  }
}

TEST(GrayReleases, CannotExceed100PercentForTheSameInstances) {
  GrayRule first, second;
  ASSERT_TRUE(allot(first, 70 * kPercent, {}));
  const auto refused = allot(second, 50 * kPercent, std::span(&first, 1));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_EQ(refused.error().details, R"({"left":30})");
  EXPECT_TRUE(second.slots.empty());
  second.labels = {"blue"};  // rules with labels are tried first
  EXPECT_TRUE(allot(second, 100 * kPercent, std::span(&first, 1)));
}

TEST(GrayReleases, PreferInstancesThatNoOtherReleaseHas) {
  GrayRule blue{.labels = {"blue"}}, red{.labels = {"red"}};
  ASSERT_TRUE(allot(blue, 10 * kPercent, {}));
  ASSERT_TRUE(allot(red, 10 * kPercent, std::span(&blue, 1)));
  EXPECT_TRUE(red.slots.front().begin >= blue.slots.back().end) << "some instances have both labels";
}

TEST(GrayReleases, LeaveInstancesThatAnotherReleaseForTheSameLabelsHas) {
  GrayRule blue{.labels = {"blue"}}, other{.labels = {"red"}};
  ASSERT_TRUE(allot(blue, 60 * kPercent, {}));
  ASSERT_TRUE(allot(other, 60 * kPercent, {}));
  other.labels = {"blue"};
  ASSERT_TRUE(allot(other, 40 * kPercent, std::span(&blue, 1)));
  EXPECT_TRUE(other.slots.front().begin >= blue.slots.back().end);
  EXPECT_EQ(other.share(), 40 * kPercent);
}

TEST(GrayReleases, RecogniseTheSameInstancesInAnyOrderAndNotation) {
  struct Same {
    GrayRule first, second;
  };
  const std::vector<Same> same{
      {{.labels = {"blue", "red"}}, {.labels = {"red", "blue", "red"}}},
      {{.addresses = {"10.0.0.0/24"}}, {.addresses = {"10.0.0.128-10.0.0.255", "10.0.0.0/25"}}},
      {{.addresses = {"10.0.0.7"}}, {.addresses = {"10.0.0.7/32", "::ffff:10.0.0.7"}}}};
  for (auto [first, second] : same) {
    ASSERT_TRUE(allot(first, 80 * kPercent, {}));
    EXPECT_FALSE(allot(second, 80 * kPercent, std::span(&first, 1)));
  }
  GrayRule blue{.labels = {"blue"}}, both{.labels = {"blue", "red"}};
  ASSERT_TRUE(allot(blue, 80 * kPercent, {}));
  EXPECT_TRUE(allot(both, 80 * kPercent, std::span(&blue, 1))) << "other instances";
}

TEST(GrayReleases, OfAChangeRequestSelectTheSameInstancesForAllItsConfigs) {
  GrayRule rule{.group = 12};
  ASSERT_TRUE(allot(rule, 20 * kPercent, {}));
  GrayHistory history(10);
  history.add(20, 10, {{.rule = rule, .content = 20}});
  history = GrayHistory::parse(history.to_text()).value();
  const GrayReleases one("prod/shop/default/a.yaml", history, {release("canary", 20, "new")});
  const GrayReleases other("prod/pay/default/b.yaml", history, {release("canary", 20, "new")});
  const ReleasePtr main = release("", 10, "main");
  int have = 0;
  for (const InstanceIdentity& each : instances(1000, "shop-{}")) {
    const std::string content = one.release_for(main, each)->content.unguarded();
    EXPECT_EQ(other.release_for(main, each)->content.unguarded(), content);
    have += content == "new" ? 1 : 0;
  }
  EXPECT_NEAR(have, 200, 20);
}

TEST(GrayReleases, RecogniseAnInstanceByAnyNotationOfItsAddress) {
  for (const char* const address : {"10.0.0.7", "::ffff:10.0.0.7", "fd00::7"}) {
    const InstanceIdentity known = identify("", "blue", address);
    EXPECT_EQ(identify(address, "blue", address), known);
    EXPECT_EQ(identify(address, "blue", "192.168.0.1"), known) << "behind a proxy";
  }
  EXPECT_NE(identify("shop-7", "", "10.0.0.7").place, identify("", "", "10.0.0.7").place);
}

TEST(GrayReleases, SelectInstancesWithAMatchingLabelOrAddress) {
  GrayRule rule{.labels = {"blue", "zone=a"}, .addresses = {"10.1.0.0/16", "10.2.0.5-10.2.0.9", "fd00::7"}};
  ASSERT_TRUE(check_rule(rule));
  ASSERT_TRUE(allot(rule, kSlots, {}));
  GrayHistory history(10);
  history.add(11, 10, {{.rule = rule, .content = 11}});
  const GrayReleases gray(kConfig, history, {release("blue", 11, "blue")});
  const ReleasePtr main = release("", 10, "main");
  const auto get = [&](const InstanceIdentity& who) { return gray.release_for(main, who)->content.unguarded(); };
  EXPECT_EQ(get(identify("", "", "10.0.0.1")), "main");
  EXPECT_EQ(get(identify("", "green, blue", "10.0.0.1")), "blue");
  EXPECT_EQ(get(identify("", "zone=a", "10.0.0.1")), "blue");
  EXPECT_EQ(get(identify("", "", "10.1.2.3")), "blue");
  EXPECT_EQ(get(identify("", "", "::ffff:10.1.2.3")), "blue");
  EXPECT_EQ(get(identify("", "", "10.2.0.4")), "main");
  EXPECT_EQ(get(identify("", "", "10.2.0.5")), "blue");
  EXPECT_EQ(get(identify("", "", "10.2.0.9")), "blue");
  EXPECT_EQ(get(identify("", "", "10.2.0.10")), "main");
  EXPECT_EQ(get(identify("", "", "fd00::7")), "blue");
  EXPECT_EQ(get(InstanceIdentity{}), "main") << "people";
}

TEST(GrayReleases, ChangeContentAndRevisionTogetherAndNeverDecrease) {
  Config config(10);
  const auto all = instances(500, "shop-{}");
  std::vector<ReleasePtr> had(all.size(), config.main());
  const auto expect_right = [&](const std::string& what) {
    SCOPED_TRACE(what);
    std::map<std::string, std::string> contents;  // by entity tag
    for (std::size_t i = 0; i < all.size(); ++i) {
      const ReleasePtr has = config.get(all[i]);
      if (has->content.unguarded() == had[i]->content.unguarded()) {
        EXPECT_EQ(has->revision, had[i]->revision);
        EXPECT_EQ(has->etag, had[i]->etag);
      } else {
        EXPECT_EQ(has->revision, config.revision());
      }
      EXPECT_EQ(contents.try_emplace(has->etag, has->content.unguarded()).first->second, has->content.unguarded());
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
  for (const InstanceIdentity& each : all)
    EXPECT_EQ(config.get(each)->revision, config.revision());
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
      if (has->content.unguarded() == had[at]->content.unguarded() && has->revision != had[at]->revision)
        ++selected_again;
      had[at] = has;
    }
  }
  EXPECT_GT(selected_again, 0u);
}

TEST(GrayReleases, WakeClientsThatWaitWithoutLabels) {
  Config config(10);
  config.give("a", 10);
  InstanceIdentity who = named("shop-1");
  GrayRule blue{.labels = {"blue"}};
  ASSERT_TRUE(allot(blue, kSlots, {}));
  GrayHistory history(10);
  history.add(20, 10, {{.rule = blue, .content = 20}});
  const GrayReleases gray(kConfig, history, {release("blue", 20, "blue")});
  EXPECT_EQ(gray.revision_for(10, who), 10u);
  who.sees = InstanceIdentity::Sees::unlabelled;
  EXPECT_EQ(gray.revision_for(10, who), 20u);
  who.sees = InstanceIdentity::Sees::main;
  EXPECT_EQ(gray.revision_for(10, who), 10u);
}

TEST(GrayReleases, RejectInvalidRulesAndNames) {
  for (const char* const address :
       {"", "10.0.0", "10.0.0.1/33", "10.0.0.1/24", "10.0.0.9-10.0.0.1", "10.0.0.1-fd00::1", "x"})
    EXPECT_FALSE(check_rule({.addresses = {address}})) << address;
  for (const char* const label : {"", " blue", "a,b"})
    EXPECT_FALSE(check_rule({.labels = {label}})) << label;
  for (const char* const name : {"", "main", "a b", "ü", "a/b"})
    EXPECT_FALSE(check_gray_name(name)) << name;
  EXPECT_TRUE(check_gray_name("canary-2.1_x"));
  EXPECT_EQ(slots_of_percent(12.5).value(), 1250u);
  EXPECT_EQ(slots_of_percent(0.01).value(), 1u);
  for (const double percent : {0.0, -1.0, 100.01, 0.001, std::nan("")})
    EXPECT_FALSE(slots_of_percent(percent)) << percent;
  EXPECT_EQ(percent_text(1250), "12.5");
  EXPECT_EQ(percent_text(10'000), "100");
  EXPECT_EQ(percent_text(1), "0.01");
}

TEST(GraySteps, RoundTrip) {
  const GraySteps steps{.shares = {500, 10'000},
                        .every = std::chrono::minutes(30),
                        .prometheus = "http://p:9090",
                        .query = "up == 0",
                        .sealed_guard = "c2VhbGVk",
                        .abandon = true,
                        .promote = true};
  EXPECT_EQ(parse_steps(to_text(steps)).value(), steps);
  EXPECT_EQ(to_text(GraySteps()), "");
  EXPECT_EQ(parse_steps("").value(), GraySteps());
  EXPECT_EQ(parse_steps("{}").error().code, Code::corruption);
}

TEST(GrayMatcher, SelectsAnApplicationByItsLabel) {
  const GrayRule rule{.labels = {"application=mail"}, .slots = {{.begin = 0, .end = kSlots}}};
  const GrayMatcher matcher(rule, kConfig);
  EXPECT_TRUE(matcher.matches(identify("", "blue, application=mail", "10.0.0.7")));
  EXPECT_FALSE(matcher.matches(identify("", "application=shop", "10.0.0.7")));
  EXPECT_FALSE(matcher.matches(identify("", "mail", "10.0.0.7")));
  EXPECT_EQ(identify("", "application=a\tb", "").application, "");
  EXPECT_FALSE(check_rule({.labels = {"application="}}));
}

}  // namespace
}  // namespace cc
