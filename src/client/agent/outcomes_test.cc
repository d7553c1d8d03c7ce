#include "client/agent/outcomes.h"

#include <gtest/gtest.h>

namespace cc::agent {
namespace {

class OutcomesTest : public testing::Test {
 protected:
  void publish(const std::string& key, const std::string& content, bool secret = false) {
    configs.by_key[key] = {.key = key, .revision = ++configs.position.revision, .secret = secret, .content = content};
  }
  ConfigReport report_on(const std::string& key) const {
    for (const ConfigReport& report : outcomes.reports())
      if (report.key == key) return report;
    ADD_FAILURE() << "no report on " << key;
    return {};
  }

  const std::string a = "prod/shop/default/a", b = "prod/shop/default/b";
  const Outcome refusal{.state = Progress::refused, .reason = "no", .details = "line 1"};
  Configs configs;
  Outcomes outcomes;
};

TEST_F(OutcomesTest, BlamesOnlyTheConfigsThatHaveChanged) {
  publish(a, "1");
  publish(b, "1");
  outcomes.set("file", {a, b}, configs, {});
  publish(a, "1");
  publish(b, "2");
  outcomes.set("file", {a, b}, configs, refusal);
  EXPECT_EQ(report_on(a), (ConfigReport{a, 3, Progress::applied, ""}));
  EXPECT_EQ(report_on(b), (ConfigReport{b, 4, Progress::refused, "no: line 1"}));
}

TEST_F(OutcomesTest, ALateRefusalCountsForTheChangeThatWasAppliedLast) {
  publish(a, "1");
  publish(b, "1");
  outcomes.set("file", {a, b}, configs, {});
  publish(b, "2");
  outcomes.set("file", {a, b}, configs, {});
  outcomes.set("file", {a, b}, configs, {});
  outcomes.set("file", {a, b}, configs, refusal);
  EXPECT_EQ(report_on(b).state, Progress::applied);
  outcomes.set("file", {a, b}, configs, {.state = Progress::refused, .is_late = true});
  EXPECT_EQ(report_on(a).state, Progress::applied);
  EXPECT_EQ(report_on(b).state, Progress::refused);
}

TEST_F(OutcomesTest, AConfigIsRefusedIfAnyOutputRefusesIt) {
  publish(a, "1");
  outcomes.set("one", {a}, configs, {});
  outcomes.set("two", {a}, configs, {.state = Progress::applying});
  EXPECT_EQ(report_on(a).state, Progress::applying);
  outcomes.set("three", {a}, configs, refusal);
  EXPECT_EQ(report_on(a).state, Progress::refused);
}

TEST_F(OutcomesTest, ARollbackIsNotAppliedUntilTheOutputWorksAgain) {
  publish(a, "1");
  outcomes.set("file", {a}, configs, {});
  publish(a, "2");
  outcomes.set("file", {a}, configs, refusal);
  outcomes.note_change("file", {a}, configs);
  EXPECT_EQ(report_on(a).state, Progress::refused);
  publish(a, "1");
  outcomes.note_change("file", {a}, configs);
  EXPECT_EQ(report_on(a).state, Progress::applying);
  outcomes.set("file", {a}, configs, {});
  EXPECT_EQ(report_on(a).state, Progress::applied);
}

TEST_F(OutcomesTest, DetailsGoOnlyToThoseWhoMayReadAllThatTheyCanQuote) {
  const std::string shared = "prod/base/default/a", hidden = "no; the log of the instance has the details";
  publish(a, "1");
  publish(b, "password", true);
  publish(shared, "1");
  outcomes.set("file", {a, b}, configs, refusal);
  EXPECT_EQ(report_on(a).reason, hidden);
  EXPECT_EQ(report_on(b).reason, "no: line 1");
  Outcome of_command = refusal;
  of_command.quoted = {a};
  outcomes.set("other", {shared}, configs, of_command);
  EXPECT_EQ(report_on(shared).reason, hidden);
}

}  // namespace
}  // namespace cc::agent
