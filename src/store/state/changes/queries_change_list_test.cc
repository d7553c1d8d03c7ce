#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include "store/state/changes/change_list.h"
#include "store/state/index/search_index_reader.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class ChangeLists : public StateTest {
 protected:
  static constexpr std::pair<Revision, ChangeNumber> kFromLatest{1'000'000'000, 0};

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
  std::uint64_t count_page_steps(const ChangeFilter& filter, std::size_t expected_items) {
    Database database(file, Database::OpenMode::read);
    read_change_list(database, {}, filter, kFromLatest, expected_items);  // reads the schema
    std::uint64_t steps = 0;
    const auto count = [](void* counter) {
      ++*static_cast<std::uint64_t*>(counter);
      return 0;
    };
    sqlite3_progress_handler(database.handle(), 1, count, &steps);
    EXPECT_EQ(read_change_list(database, {}, filter, kFromLatest, expected_items).size(), expected_items);
    sqlite3_progress_handler(database.handle(), 0, nullptr, nullptr);
    return steps;
  }
};

TEST_F(ChangeLists, TakeTheSameWorkAfterManyMoreReleases) {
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

TEST_F(ChangeLists, TakeTheSameWorkForALargeRevision) {
  publish_together(10, 1);
  publish_together(10, 2);
  const std::uint64_t small = count_page_steps({}, 1);
  publish_together(3000, 3);
  EXPECT_LE(count_page_steps({}, 1), small * 11 / 10);
  Database database(file, Database::OpenMode::read);
  EXPECT_EQ(read_change_list(database, {}, {}, kFromLatest, 1).at(0).edit_count, 3000u);
}

TEST_F(ChangeLists, ContinueWithinARevision) {
  log::Command command = commands.make_command();
  for (int i = 0; i < 5; ++i)
    TestCommandFactory::add_config(*command.mutable_publish_configs(), fmt::format("prod/app{}/default/a.yaml", i),
                                   "a: 1\n");
  run_ok(command);
  for (const ChangeFilter& filter : {ChangeFilter{}, ChangeFilter{.scopes = {{"prod", ""}}}}) {
    std::vector<ChangeNumber> numbers;
    PageRequest page{.limit = 2, .cursor = {}};
    do {
      const auto found = queries.list_changes(filter, page).value();
      for (const Change& change : found.items)
        numbers.push_back(change.number);
      page.cursor = found.next_cursor;
    } while (!page.cursor.empty());
    EXPECT_THAT(numbers, testing::ElementsAre(5, 4, 3, 2, 1));
  }
}

class FailedChanges : public StateTest {
 protected:
  void fail_with(ChangeNumber number, const std::string& instance, bool inconclusive = false) {
    log::Command command = commands.make_command();
    command.set_actor("system");
    log::StopChange& op = *command.mutable_stop_change();
    op.set_number(number);
    op.set_action("stop");
    op.set_stop(serialize(
        Stop{.kind = Stop::Kind::refused, .instances = {instance}, .instance_count = 1, .inconclusive = inconclusive}));
    run_ok(command);
  }
  // Publishes kTestConfigAddress as change 1, and starts change 2 with steps.
  void start_steps() {
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
    log::Command command = commands.publish(kTestConfigAddress, "a: 2\n");
    command.mutable_publish_configs()->mutable_targeting()->set_steps(
        serialize(Steps{.shares = {1000, 5000, kSlotCount}, .interval = std::chrono::minutes(1)}));
    run_ok(command);
  }
  void step() {
    log::Command command = commands.make_command();
    command.set_actor("system");
    command.mutable_advance_change()->set_number(2);
    command.mutable_advance_change()->set_state_revision(queries.get_change(2, {}).value().state_revision);
    run_ok(command);
  }
  std::vector<ListedChange> changes(const ChangeFilter& filter = {}) const {
    return queries.list_changes(filter, {}).value().items;
  }
  std::size_t records() const { return audit_records({.action = "change.fail"}).size(); }
};

TEST_F(FailedChanges, AreMarkedOnceAndAgainOnlyByConclusiveEvidence) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  fail_with(1, "a-stranger", true);
  fail_with(1, "another-stranger", true);
  EXPECT_EQ(records(), 1u);
  EXPECT_TRUE(changes().at(0).stop.value().inconclusive);
  fail_with(1, "shop-1");
  fail_with(1, "shop-2");
  fail_with(1, "a-stranger", true);
  EXPECT_EQ(records(), 2u);
  ASSERT_EQ(changes().size(), 1u) << "a mark is no change";
  const Stop stop = changes().at(0).stop.value();
  EXPECT_THAT(stop.instances, testing::ElementsAre("shop-1"));
  EXPECT_FALSE(stop.inconclusive);
  EXPECT_EQ(queries.get_published_statuses({kTestConfigAddress}).value().at(0).stop, stop);
}

TEST_F(FailedChanges, AreShownOnlyToReadersOfTheApplication) {
  log::Command command = commands.publish(kTestConfigAddress, "a: 1\n");
  TestCommandFactory::add_config(*command.mutable_publish_configs(), "prod/bank/default/a.yaml", "a: 1\n");
  run_ok(command);
  fail_with(changes({.config = kTestConfigAddress}).at(0).number, "shop-1");
  EXPECT_TRUE(changes({.config = kTestConfigAddress}).at(0).stop);
  EXPECT_FALSE(changes({.scopes = {{"prod", "bank"}}}).at(0).stop);
}

TEST_F(FailedChanges, KeepTheirEdits) {
  start_steps();
  fail_with(2, "shop-1");
  EXPECT_EQ(changes().at(0).state, ChangeState::stopped);
  EXPECT_EQ(queries.list_started_changes(kTestConfigAddress).value().at(0).stop, changes().at(0).stop);
  const ConfigAddress address = ConfigAddress::parse(kTestConfigAddress).value();
  EXPECT_EQ(queries.get_edit_content(address, 2).value()->content.unchecked_bytes(), "a: 2\n");
  EXPECT_EQ(queries.get_edit_content(address, 1).value(), nullptr);
}

TEST_F(FailedChanges, AreNotPushedAwayByAutomaticSteps) {
  start_steps();
  step();
  step();
  ASSERT_EQ(changes().size(), 2u);
  EXPECT_EQ(changes().at(0).audience.share(), kSlotCount);
  step();
  ASSERT_EQ(changes().size(), 2u);
  EXPECT_EQ(changes().at(0).state, ChangeState::published);
  EXPECT_FALSE(changes().at(0).stop);
}

}  // namespace
}  // namespace cc::state
