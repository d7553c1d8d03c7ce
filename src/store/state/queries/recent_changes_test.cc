#include "store/state/queries/recent_changes.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include "store/state/index/search_index_reader.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class RecentChanges : public StateTest {
 protected:
  static constexpr Revision kFromLatest = 1'000'000'000;

  // One revision for each, in ten applications.
  void publish_singly(int count) {
    for (int i = 0; i < count; ++i)
      apply(commands.publish(fmt::format("prod/busy{}/default/a.yaml", i % 10), fmt::format("a: {}\n", i)));
    commit();
  }

  void publish_together(int count, int value) {
    log::Command command = commands.make_command();
    for (int i = 0; i < count; ++i) {
      TestCommandFactory::add_config(*command.mutable_publish_configs(), fmt::format("prod/wide/default/{}.yaml", i),
                                     fmt::format("a: {}\n", value), "yaml");
    }
    run_ok(command);
  }

  // The instructions that SQLite runs for the first page.
  std::uint64_t count_page_steps(const RecentChangeFilter& filter, std::size_t expected_items) {
    Database database(file, Database::OpenMode::read);
    read_recent_changes(database, {}, filter, kFromLatest, expected_items);  // reads the schema
    std::uint64_t steps = 0;
    const auto count = [](void* counter) {
      ++*static_cast<std::uint64_t*>(counter);
      return 0;
    };
    sqlite3_progress_handler(database.handle(), 1, count, &steps);
    EXPECT_EQ(read_recent_changes(database, {}, filter, kFromLatest, expected_items).size(), expected_items);
    sqlite3_progress_handler(database.handle(), 0, nullptr, nullptr);
    return steps;
  }
};

TEST_F(RecentChanges, TakeTheSameWorkAfterManyMoreReleases) {
  log::Command emergency = commands.publish(kTestConfigAddress, "a: 1\n");
  emergency.set_emergency_reason("the shop is down");
  run_ok(emergency);
  const auto count_all_steps = [&] {
    return std::vector{count_page_steps({}, 20), count_page_steps({.scopes = {{"prod", ""}}}, 20),
                       count_page_steps({.scopes = {{"", "busy3"}}}, 20),
                       count_page_steps({.scopes = {{"", "shop"}}}, 1),  // changed only before all others
                       count_page_steps({.emergency_only = true}, 1)};
  };
  publish_singly(300);
  const std::vector<std::uint64_t> few = count_all_steps();
  publish_singly(6000);
  const std::vector<std::uint64_t> many = count_all_steps();
  for (std::size_t i = 0; i < few.size(); ++i) {
    EXPECT_GT(few[i], 0u);
    EXPECT_LE(many[i], few[i] * 11 / 10) << "filter " << i;
  }
}

TEST_F(RecentChanges, TakeTheSameWorkForALargeRevision) {
  publish_together(10, 1);
  publish_together(10, 2);
  const std::uint64_t small = count_page_steps({}, 1);
  publish_together(3000, 3);
  EXPECT_LE(count_page_steps({}, 1), small * 11 / 10);
  Database database(file, Database::OpenMode::read);
  EXPECT_EQ(read_recent_changes(database, {}, {}, kFromLatest, 1).at(0).config_count, 3000u);
}

class FailedChanges : public StateTest {
 protected:
  void fail_with(const std::string& config, Revision failed_revision, const std::string& reason,
                 bool inconclusive = false) {
    log::Command command = commands.make_command();
    log::RecordFailure& op = *command.mutable_record_failure();
    set_address(*op.mutable_address(), config);
    op.set_revision(failed_revision);
    op.set_reason(reason);
    op.set_inconclusive(inconclusive);
    run_ok(command);
  }
  // Publishes kTestConfigAddress, and starts a gray release of it with steps.
  void start_steps() {
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
    log::Command command = commands.make_command();
    log::PutGrayRelease& op = *command.mutable_put_gray_release();
    set_address(*op.mutable_address(), kTestConfigAddress);
    op.set_name("canary");
    op.set_share(1000);
    op.set_steps(
        serialize(GraySteps{.shares = {5000, kGraySlotCount}, .interval = std::chrono::minutes(1), .promote = true}));
    log::PublishConfigs contents;
    *op.mutable_content() = TestCommandFactory::add_config(contents, kTestConfigAddress, "a: 2\n");
    run_ok(command);
  }
  void step(const std::string& pause_because = "") {
    log::Command command = commands.make_command();
    command.set_actor("system");
    log::StepGrayRelease& op = *command.mutable_step_gray_release();
    set_address(*op.mutable_address(), kTestConfigAddress);
    op.set_name("canary");
    op.set_revision(queries.list_gray_releases(kTestConfigAddress, false, {}).value().at(0).revision);
    op.set_hold(!pause_because.empty());
    op.set_problem(pause_because);
    run_ok(command);
  }
  void end(bool promote, const std::string& leader_reason) {
    log::Command command = commands.make_command();
    log::EndGrayRelease& op = *command.mutable_end_gray_release();
    set_address(*op.mutable_address(), kTestConfigAddress);
    op.set_name("canary");
    op.set_promote(promote);
    op.set_reason(leader_reason);
    run_ok(command);
  }
  std::vector<RevisionSummary> changes(const RecentChangeFilter& filter = {}) const {
    return queries.list_recent_changes(filter, {}).value().items;
  }
  std::vector<std::string> actions() const {
    std::vector<std::string> all;
    for (const RevisionSummary& entry : changes())
      all.push_back(entry.action);
    return all;
  }
  std::size_t records() const { return audit_records({.action = "release.fail"}).size(); }
};

TEST_F(FailedChanges, AreMarkedOnceAndAgainOnlyByConclusiveEvidence) {
  const Revision bad = run_ok(commands.publish(kTestConfigAddress, "a: 1\n")).revision();
  fail_with(kTestConfigAddress, bad, "a stranger refused it", true);
  fail_with(kTestConfigAddress, bad, "another stranger refused it", true);
  EXPECT_EQ(records(), 1u);
  EXPECT_TRUE(changes().at(0).failure.value().is_inconclusive);
  fail_with(kTestConfigAddress, bad, "shop-1 refused it");
  fail_with(kTestConfigAddress, bad, "shop-2 refused it");
  fail_with(kTestConfigAddress, bad, "a stranger refused it", true);
  EXPECT_EQ(records(), 2u);
  ASSERT_EQ(changes().size(), 1u) << "a mark is no change";
  const ChangeFailure failure = changes().at(0).failure.value();
  EXPECT_EQ(failure.reason, "shop-1 refused it");
  EXPECT_FALSE(failure.is_inconclusive || failure.superseded);
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_TRUE(changes().at(1).failure.value().superseded);
}

TEST_F(FailedChanges, AreNotMarkedAfterTheNextRelease) {
  const Revision bad = run_ok(commands.publish(kTestConfigAddress, "a: 1\n")).revision();
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  fail_with(kTestConfigAddress, bad, "shop-1 refused it");
  EXPECT_EQ(records(), 0u);
  EXPECT_FALSE(changes().at(0).failure || changes().at(1).failure);
}

TEST_F(FailedChanges, AreShownOnlyToReadersOfTheApplication) {
  log::Command command = commands.publish(kTestConfigAddress, "a: 1\n");
  TestCommandFactory::add_config(*command.mutable_publish_configs(), kOtherTestConfigAddress, "a: 1\n");
  TestCommandFactory::add_config(*command.mutable_publish_configs(), "prod/bank/default/a.yaml", "a: 1\n");
  const Revision bad = run_ok(command).revision();
  fail_with(kTestConfigAddress, bad, "shop-1 refused it");
  fail_with(kOtherTestConfigAddress, bad, "shop-1 refused it");
  EXPECT_EQ(records(), 1u);
  EXPECT_EQ(changes().at(0).failure.value().address, kTestConfigAddress);
  EXPECT_FALSE(changes({.scopes = {{"prod", "bank"}}}).at(0).failure);
}

TEST_F(FailedChanges, IncludeGrayReleasesThatTheLeaderHasStopped) {
  start_steps();
  step("shop-1 refused it");
  EXPECT_EQ(changes().at(0).failure.value().reason, "shop-1 refused it");
  EXPECT_FALSE(changes().at(0).failure.value().superseded);
  end(false, "shop-2 refused it");
  EXPECT_EQ(changes().at(0).failure.value().reason, "shop-2 refused it");
  EXPECT_TRUE(changes().at(1).failure.value().superseded);
  start_steps();
  end(false, "");
  EXPECT_FALSE(changes().at(0).failure) << "a user has abandoned it";
}

TEST_F(FailedChanges, AreNotPushedAwayByAutomaticSteps) {
  start_steps();
  step();
  step();
  EXPECT_THAT(actions(), testing::ElementsAre("gray.change", "gray.start", "config.publish"));
  EXPECT_EQ(changes().at(0).gray_basis_points, kGraySlotCount);
  end(true, "its last step is over");
  EXPECT_THAT(actions(), testing::ElementsAre("gray.promote", "gray.start", "config.publish"));
  EXPECT_FALSE(changes().at(0).failure);
}

}  // namespace
}  // namespace cc::state
