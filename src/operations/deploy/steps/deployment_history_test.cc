#include "operations/deploy/steps/deployment_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/steps/failover.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;

class DeploymentHistoryTest : public testing::Test {
 protected:
  void keep(std::uint64_t number, std::string state, std::string result = "good") {
    DeploymentRecord record{
        .run_number = number, .operation = "deploy", .user = "me", .release_name = "r" + std::to_string(number)};
    record.fingerprint = std::move(state);
    record.outcome = std::move(result);
    record.step_results = {{.stage_name = "s",
                            .host = "a",
                            .step_name = "x",
                            .state = StepResult::State::failed,
                            .message = "no \"room\""}};
    ASSERT_TRUE(records.save(record));
  }
  TempDirectory directory;
  DeploymentHistory records{directory.path() / "deployments"};
};

TEST_F(DeploymentHistoryTest, RoundTrip) {
  EXPECT_EQ(records.next_run_number(), 1u);
  keep(1, "one");
  const DeploymentRecord record = records.get(1).value();
  EXPECT_EQ(record.release_name, "r1");
  ASSERT_EQ(record.step_results.size(), 1u);
  EXPECT_EQ(record.step_results[0].state, StepResult::State::failed);
  EXPECT_EQ(to_english(record.step_results[0].message), "no \"room\"");
  EXPECT_EQ(records.next_run_number(), 2u);
}

TEST_F(DeploymentHistoryTest, ShowThatAnOperationHasBegunOrEnded) {
  const std::string none = records.read_latest_record_text();
  keep(1, "one", "begun");
  const std::string begun = records.read_latest_record_text();
  EXPECT_NE(begun, none);
  keep(1, "one");
  EXPECT_NE(records.read_latest_record_text(), begun);
}

// Deployments of these releases. "!" before a name: it has failed and was undone; "?": it was interrupted.
std::vector<DeploymentRecord> make_records(const std::vector<std::string>& releases) {
  std::vector<DeploymentRecord> records;
  for (const std::string& entry : releases) {
    const std::string result = entry.starts_with('!') ? "failed" : entry.starts_with('?') ? "begun" : "good";
    const std::string release = result == "good" ? entry : entry.substr(1);
    records.push_back(
        {.run_number = records.size() + 1, .release_name = release, .fingerprint = release, .outcome = result});
  }
  return records;
}

TEST(CheckSameMajorVersion, RefusesAnotherMajorVersionUntilTheInstallationIsDestroyed) {
  EXPECT_TRUE(check_same_major_version({}, "2.0.0"));
  EXPECT_TRUE(check_same_major_version(make_records({"2.0.0-a"}), "2.1.0"));
  EXPECT_FALSE(check_same_major_version(make_records({"2.0.0-a"}), "1.1.0"));

  auto records = make_records({"1.1.0-a", "", "!2.0.0-b"});
  const auto refused = check_same_major_version(records, "2.0.0");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "deployment_across_major_versions");
  records.push_back({.operation = "destroy", .outcome = "good"});
  EXPECT_TRUE(check_same_major_version(records, "2.0.0"));
}

TEST(NeededBackups, AreNotDisplacedByFailedUpgradesOrRestores) {
  EXPECT_THAT(retained_backup_run_numbers(make_records({"a", "b", "!c", "!c", "!c", "!c"})), testing::ElementsAre(2));
  EXPECT_THAT(retained_backup_run_numbers(make_records({"a", "b", "b", "b", "b", "b"})), testing::ElementsAre(2));
  EXPECT_THAT(retained_backup_run_numbers(make_records({"a", "!b", "?b", "b", "?c"})), testing::ElementsAre(3, 4, 5));
}

TEST(NeededBackups, AreThoseOfTheLastThreeUpgrades) {
  EXPECT_THAT(retained_backup_run_numbers(make_records({"a", "b", "c", "d", "e"})), testing::ElementsAre(3, 4, 5));
}

TEST_F(DeploymentHistoryTest, RollBackToTheLastDifferentSuccessfulDeployment) {
  keep(1, "one");
  keep(2, "two", "failed");
  keep(3, "three");
  keep(4, "three");
  keep(5, "");  // an operation that only restarted services
  EXPECT_EQ(records.last_successful()->run_number, 4u);
  EXPECT_EQ(records.last_successful("three")->run_number, 1u);
  EXPECT_EQ(records.last_successful("one")->run_number, 4u);
}

TEST_F(DeploymentHistoryTest, ListExistingOnesIfOneIsMissing) {
  EXPECT_FALSE(records.last_successful());
  keep(1, "one");
  EXPECT_THAT(records.get(7).error().message, HasSubstr("available: 1"));
}

TEST(NodesOfARecord, KeepTheReleaseBeforeIfTheOperationWasUndoneOrDidNotStartThem) {
  const auto node = [](std::string host, StepResult::State state, int ms) {
    return StepResult{.host = std::move(host),
                      .step_name = "service config-center.service",
                      .state = state,
                      .elapsed = std::chrono::milliseconds(ms)};
  };
  using State = StepResult::State;
  EXPECT_TRUE(has_started_nodes({.outcome = "good"}));
  EXPECT_TRUE(has_started_nodes({.outcome = "begun"})) << "it was interrupted";
  EXPECT_FALSE(has_started_nodes({.outcome = "failed"})) << "a host was unreachable";
  DeploymentRecord record{.outcome = "failed",
                          .step_results = {node("a", State::done, 5), node("b", State::failed, 5)}};
  EXPECT_TRUE(has_started_nodes(record));
  record.step_results.push_back(node("b", State::undone, 5));
  record.step_results.push_back(node("a", State::undone, 5));
  EXPECT_FALSE(has_started_nodes(record));
  record.step_results = {node("a", State::failed, 0)};  // stopped with Ctrl-C before this step
  EXPECT_FALSE(has_started_nodes(record));
}

TEST(FailoverRecords, NameThePromotedHostUntilTheFailoverIsCompleted) {
  const auto record = [](std::string operation, std::string state, std::string result) {
    return DeploymentRecord{
        .operation = std::move(operation), .fingerprint = std::move(state), .outcome = std::move(result)};
  };
  DeploymentRecord failover = record("failover database", "two", "failed");
  std::vector<DeploymentRecord> records{record("deploy", "one", "good"), failover};
  EXPECT_EQ(find_incomplete_failover_target(records), "") << "it failed before the promotion";
  failover.step_results = {
      {.host = "db2", .step_name = "promote to primary of PostgreSQL", .state = StepResult::State::done}};
  records.back() = failover;
  records.push_back(record("failover database", "two", "failed"));  // the second attempt has nothing to promote
  records.push_back(record("restart", "", "good"));
  EXPECT_EQ(find_incomplete_failover_target(records), "db2");
  records.push_back(record("failover database", "two", "good"));
  EXPECT_EQ(find_incomplete_failover_target(records), "");
  records.back() = record("destroy", "", "good");
  EXPECT_EQ(find_incomplete_failover_target(records), "");
}

TEST_F(DeploymentHistoryTest, NameCorruptFiles) {
  keep(1, "one");
  ASSERT_TRUE(write_file(directory.path() / "deployments/0001/record.json", "{"));
  EXPECT_THAT(records.list().error().message, HasSubstr("0001/record.json"));
}

}  // namespace
}  // namespace cc::deploy
