#include "store/state/queries/recent_changes.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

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
    read_recent_changes(database, filter, kFromNewest, expected_items);  // reads the schema
    std::uint64_t steps = 0;
    const auto count = [](void* counter) {
      ++*static_cast<std::uint64_t*>(counter);
      return 0;
    };
    sqlite3_progress_handler(database.handle(), 1, count, &steps);
    EXPECT_EQ(read_recent_changes(database, filter, kFromNewest, expected_items).size(), expected_items);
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
  EXPECT_EQ(read_recent_changes(database, {}, kFromNewest, 1).at(0).config_count, 3000u);
}

}  // namespace
}  // namespace cc::state
