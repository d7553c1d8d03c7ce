#include "agent/apply_status_tracker.h"

#include <gtest/gtest.h>

namespace cc::agent {
namespace {

class OutputTrackerTest : public testing::Test {
 protected:
  void publish(const std::string& key, const std::string& content, bool secret = false) {
    configs.by_address[key] = {
        .address = key, .revision = ++configs.position.revision, .is_secret = secret, .content = content};
  }
  ConfigApplyReport report_on(const std::string& key) const {
    for (const ConfigApplyReport& report : outcomes.reports())
      if (report.address == key) return report;
    ADD_FAILURE() << "no report on " << key;
    return {};
  }

  const std::string a = "prod/shop/default/a", b = "prod/shop/default/b";
  const ApplyStatus refusal{.state = ApplyState::refused, .reason = "no", .details = "line 1"};
  ConfigSet configs;
  ApplyStatusTracker outcomes;
};

TEST_F(OutputTrackerTest, BlamesOnlyTheConfigsThatHaveChanged) {
  publish(a, "1");
  publish(b, "1");
  outcomes.set_status("file", {a, b}, configs, {});
  publish(a, "1");
  publish(b, "2");
  outcomes.set_status("file", {a, b}, configs, refusal);
  EXPECT_EQ(report_on(a), (ConfigApplyReport{a, 3, ApplyState::applied, ""}));
  EXPECT_EQ(report_on(b), (ConfigApplyReport{b, 4, ApplyState::refused, "no: line 1"}));
}

TEST_F(OutputTrackerTest, ALateRefusalCountsForTheChangeThatWasAppliedLast) {
  publish(a, "1");
  publish(b, "1");
  outcomes.set_status("file", {a, b}, configs, {});
  publish(b, "2");
  outcomes.set_status("file", {a, b}, configs, {});
  outcomes.set_status("file", {a, b}, configs, {});
  outcomes.set_status("file", {a, b}, configs, refusal);
  EXPECT_EQ(report_on(b).state, ApplyState::applied);
  outcomes.set_status("file", {a, b}, configs, {.state = ApplyState::refused, .is_caused_by_last_change = true});
  EXPECT_EQ(report_on(a).state, ApplyState::applied);
  EXPECT_EQ(report_on(b).state, ApplyState::refused);
}

TEST_F(OutputTrackerTest, AConfigIsRefusedIfAnyOutputRefusesIt) {
  publish(a, "1");
  outcomes.set_status("one", {a}, configs, {});
  outcomes.set_status("two", {a}, configs, {.state = ApplyState::applying});
  EXPECT_EQ(report_on(a).state, ApplyState::applying);
  outcomes.set_status("three", {a}, configs, refusal);
  EXPECT_EQ(report_on(a).state, ApplyState::refused);
}

TEST_F(OutputTrackerTest, ARollbackIsNotAppliedUntilTheOutputWorksAgain) {
  publish(a, "1");
  outcomes.set_status("file", {a}, configs, {});
  publish(a, "2");
  outcomes.set_status("file", {a}, configs, refusal);
  outcomes.mark_applying("file", {a}, configs);
  EXPECT_EQ(report_on(a).state, ApplyState::refused);
  publish(a, "1");
  outcomes.mark_applying("file", {a}, configs);
  EXPECT_EQ(report_on(a).state, ApplyState::applying);
  outcomes.set_status("file", {a}, configs, {});
  EXPECT_EQ(report_on(a).state, ApplyState::applied);
}

TEST_F(OutputTrackerTest, ReportsTheDetailsWithEachConfig) {
  publish(a, "1");
  publish(b, "password", true);
  outcomes.set_status("file", {a, b}, configs, refusal);
  EXPECT_EQ(report_on(a).reason, "no: line 1");
  EXPECT_EQ(report_on(b).reason, "no: line 1");
}

}  // namespace
}  // namespace cc::agent
