#include "store/state/queries/recent_changes.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include "store/state/index/index_reader.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class RecentChanges : public StateTest {
 protected:
  static constexpr Revision kFromNewest = 1'000'000'000;

  // One revision for each, in ten applications.
  void publish_singly(int count) {
    for (int i = 0; i < count; ++i)
      apply(commands.publish(fmt::format("prod/busy{}/default/a.yaml", i % 10), fmt::format("a: {}\n", i)));
    commit();
  }

  void publish_together(int count, int value) {
    log::Command command = commands.make();
    for (int i = 0; i < count; ++i) {
      Commands::add(*command.mutable_publish_configs(), fmt::format("prod/wide/default/{}.yaml", i),
                    fmt::format("a: {}\n", value), "yaml");
    }
    done(command);
  }

  // The instructions that SQLite runs for the first page.
  std::uint64_t steps_of_page(const ChangeFilter& filter, std::size_t expected_items) {
    Database database(file, Database::Access::read);
    read_recent_changes(database, {}, filter, kFromNewest, expected_items);  // reads the schema
    std::uint64_t steps = 0;
    const auto count = [](void* counter) {
      ++*static_cast<std::uint64_t*>(counter);
      return 0;
    };
    sqlite3_progress_handler(database.handle(), 1, count, &steps);
    EXPECT_EQ(read_recent_changes(database, {}, filter, kFromNewest, expected_items).size(), expected_items);
    sqlite3_progress_handler(database.handle(), 0, nullptr, nullptr);
    return steps;
  }
};

TEST_F(RecentChanges, TakeTheSameWorkAfterManyMoreReleases) {
  log::Command emergency = commands.publish(kKey, "a: 1\n");
  emergency.set_emergency("the shop is down");
  done(emergency);
  const auto steps_of_all = [&] {
    return std::vector{steps_of_page({}, 20), steps_of_page({.scopes = {{"prod", ""}}}, 20),
                       steps_of_page({.scopes = {{"", "busy3"}}}, 20),
                       steps_of_page({.scopes = {{"", "shop"}}}, 1),  // changed only before all others
                       steps_of_page({.emergency = true}, 1)};
  };
  publish_singly(300);
  const std::vector<std::uint64_t> few = steps_of_all();
  publish_singly(6000);
  const std::vector<std::uint64_t> many = steps_of_all();
  for (std::size_t i = 0; i < few.size(); ++i) {
    EXPECT_GT(few[i], 0u);
    EXPECT_LE(many[i], few[i] * 11 / 10) << "filter " << i;
  }
}

TEST_F(RecentChanges, TakeTheSameWorkForALargeRevision) {
  publish_together(10, 1);
  publish_together(10, 2);
  const std::uint64_t small = steps_of_page({}, 1);
  publish_together(3000, 3);
  EXPECT_LE(steps_of_page({}, 1), small * 11 / 10);
  Database database(file, Database::Access::read);
  EXPECT_EQ(read_recent_changes(database, {}, {}, kFromNewest, 1).at(0).config_count, 3000u);
}

class FailedChanges : public StateTest {
 protected:
  void fail_with(const std::string& config, Revision of, const std::string& reason, bool inconclusive = false) {
    log::Command command = commands.make();
    log::RecordFailure& what = *command.mutable_record_failure();
    set_key(*what.mutable_key(), config);
    what.set_revision(of);
    what.set_reason(reason);
    what.set_inconclusive(inconclusive);
    done(command);
  }
  // Publishes kKey, and starts a gray release of it with steps.
  void start_steps() {
    done(commands.publish(kKey, "a: 1\n"));
    log::Command command = commands.make();
    log::PutGrayRelease& what = *command.mutable_put_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name("canary");
    what.set_share(1000);
    what.set_steps(to_text(GraySteps{.shares = {5000, kSlots}, .every = std::chrono::minutes(1), .promote = true}));
    log::PublishConfigs contents;
    *what.mutable_content() = Commands::add(contents, kKey, "a: 2\n");
    done(command);
  }
  void step(const std::string& pause_because = "") {
    log::Command command = commands.make();
    command.set_actor("system");
    log::StepGrayRelease& what = *command.mutable_step_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name("canary");
    what.set_revision(queries.gray_releases(kKey, false, {}).value().at(0).revision);
    what.set_hold(!pause_because.empty());
    what.set_problem(pause_because);
    done(command);
  }
  void end(bool promote, const std::string& reason_of_leader) {
    log::Command command = commands.make();
    log::EndGrayRelease& what = *command.mutable_end_gray_release();
    set_key(*what.mutable_key(), kKey);
    what.set_name("canary");
    what.set_promote(promote);
    what.set_reason(reason_of_leader);
    done(command);
  }
  std::vector<ChangeOfRevision> changes(const ChangeFilter& filter = {}) const {
    return queries.recent_changes(filter, {}).value().items;
  }
  std::vector<std::string> actions() const {
    std::vector<std::string> all;
    for (const ChangeOfRevision& each : changes())
      all.push_back(each.action);
    return all;
  }
  std::size_t records() const { return audit({.action = "release.fail"}).size(); }
};

TEST_F(FailedChanges, AreMarkedOnceAndAgainOnlyByConclusiveEvidence) {
  const Revision bad = done(commands.publish(kKey, "a: 1\n")).revision();
  fail_with(kKey, bad, "a stranger refused it", true);
  fail_with(kKey, bad, "another stranger refused it", true);
  EXPECT_EQ(records(), 1u);
  EXPECT_TRUE(changes().at(0).failure.value().inconclusive);
  fail_with(kKey, bad, "shop-1 refused it");
  fail_with(kKey, bad, "shop-2 refused it");
  fail_with(kKey, bad, "a stranger refused it", true);
  EXPECT_EQ(records(), 2u);
  ASSERT_EQ(changes().size(), 1u) << "a mark is no change";
  const FailureOfChange failure = changes().at(0).failure.value();
  EXPECT_EQ(failure.reason, "shop-1 refused it");
  EXPECT_FALSE(failure.inconclusive || failure.changed_since);
  done(commands.publish(kKey, "a: 2\n"));
  EXPECT_TRUE(changes().at(1).failure.value().changed_since);
}

TEST_F(FailedChanges, AreNotMarkedAfterTheNextRelease) {
  const Revision bad = done(commands.publish(kKey, "a: 1\n")).revision();
  done(commands.publish(kKey, "a: 2\n"));
  fail_with(kKey, bad, "shop-1 refused it");
  EXPECT_EQ(records(), 0u);
  EXPECT_FALSE(changes().at(0).failure || changes().at(1).failure);
}

TEST_F(FailedChanges, AreShownOnlyToReadersOfTheApplication) {
  log::Command command = commands.publish(kKey, "a: 1\n");
  Commands::add(*command.mutable_publish_configs(), kOther, "a: 1\n");
  Commands::add(*command.mutable_publish_configs(), "prod/bank/default/a.yaml", "a: 1\n");
  const Revision bad = done(command).revision();
  fail_with(kKey, bad, "shop-1 refused it");
  fail_with(kOther, bad, "shop-1 refused it");
  EXPECT_EQ(records(), 1u);
  EXPECT_EQ(changes().at(0).failure.value().key, kKey);
  EXPECT_FALSE(changes({.scopes = {{"prod", "bank"}}}).at(0).failure);
}

TEST_F(FailedChanges, IncludeGrayReleasesThatTheLeaderHasStopped) {
  start_steps();
  step("shop-1 refused it");
  EXPECT_EQ(changes().at(0).failure.value().reason, "shop-1 refused it");
  EXPECT_FALSE(changes().at(0).failure.value().changed_since);
  end(false, "shop-2 refused it");
  EXPECT_EQ(changes().at(0).failure.value().reason, "shop-2 refused it");
  EXPECT_TRUE(changes().at(1).failure.value().changed_since);
  start_steps();
  end(false, "");
  EXPECT_FALSE(changes().at(0).failure) << "a user has abandoned it";
}

TEST_F(FailedChanges, AreNotPushedAwayByAutomaticSteps) {
  start_steps();
  step();
  step();
  EXPECT_THAT(actions(), testing::ElementsAre("gray.change", "gray.start", "config.publish"));
  EXPECT_EQ(changes().at(0).gray_share, kSlots);
  end(true, "its last step is over");
  EXPECT_THAT(actions(), testing::ElementsAre("gray.promote", "gray.start", "config.publish"));
  EXPECT_FALSE(changes().at(0).failure);
}

}  // namespace
}  // namespace cc::state
