#include <string>
#include <vector>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::SizeIs;

class History : public StateTest {};

TEST_F(History, ReturnsReleasesLatestFirstWithDeletionsAndRollbacks) {
  const std::string name = "dev/shop/default/a.txt";
  run_ok(commands.publish(name, "1", "text"));
  run_ok(commands.publish(name, "2", "text"));
  auto removal = commands.delete_config(name);
  removal.mutable_delete_config()->set_comment("away");
  run_ok(removal);
  run_ok(commands.roll_back(name, 1));
  run_ok(commands.publish("dev/shop/default/b.txt", "other", "text"));

  const auto items = queries.list_releases(make_address(name), {}).value().items;
  ASSERT_THAT(items, SizeIs(4));
  EXPECT_EQ(items[0].number, 3);
  EXPECT_EQ(items[0].rolled_back_from, 1);
  EXPECT_FALSE(items[0].deleted);
  EXPECT_TRUE(items[1].deleted);
  EXPECT_EQ(items[1].number, 2);
  EXPECT_EQ(items[1].comment, "away");
  EXPECT_EQ(items[2].number, 2);
  EXPECT_FALSE(items[2].rolled_back_from);
  EXPECT_EQ(items[3].number, 1);
  EXPECT_EQ(items[3].address_text, name);
}

TEST_F(History, ReturnsPagesAndNotFoundForUnknownConfigs) {
  const std::string name = "dev/shop/default/a.txt";
  for (int i = 1; i <= 12; ++i)
    apply(commands.publish(name, std::to_string(i), "text"));
  commit();
  std::vector<ReleaseNumber> versions;
  PageRequest page{.limit = 5};
  do {
    const auto got = queries.list_releases(make_address(name), page).value();
    for (const auto& item : got.items)
      versions.push_back(item.number);
    page.cursor = got.next_cursor;
  } while (!page.cursor.empty());
  EXPECT_THAT(versions, ElementsAre(12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1));
  EXPECT_EQ(queries.list_releases(make_address("dev/shop/default/none"), {}).error().code, Code::not_found);
}

TEST_F(History, ReturnsAnyReleaseWithItsContent) {
  const std::string name = "dev/shop/default/a.txt";
  run_ok(commands.publish(name, "1", "text"));
  run_ok(commands.publish(name, "2", "text"));
  run_ok(commands.delete_config(name));
  const auto release = queries.get_release(make_address(name), 1).value();
  EXPECT_EQ(release->content.unchecked_bytes(), "1");
  EXPECT_EQ(release->address_text, name);
  EXPECT_EQ(queries.get_release(make_address(name), 2).value()->content.unchecked_bytes(), "2");
  EXPECT_FALSE(queries.get_release(make_address(name), 2).value()->deleted);
  EXPECT_EQ(queries.get_release(make_address(name), 3).error().code, Code::not_found);
  EXPECT_EQ(queries.get_release(make_address("dev/shop/default/none"), 1).error().code, Code::not_found);
}

class BoundedHistory : public StateTest {
 protected:
  BoundedHistory() : StateTest({.max_releases_per_config = 3}) {}
};

TEST_F(BoundedHistory, KeepsTheLatestVersionsOfEachConfig) {
  const std::string name = "dev/shop/default/a.txt";
  run_ok(commands.publish("dev/shop/default/b.txt", "other", "text"));
  for (int i = 1; i <= 5; ++i)
    run_ok(commands.publish(name, std::to_string(i), "text"));
  run_ok(commands.delete_config(name));
  EXPECT_EQ(run_ok(commands.publish(name, "6", "text")).published(0).release_number(), 6);

  std::vector<ReleaseNumber> versions;
  for (const auto& item : queries.list_releases(make_address(name), {}).value().items)
    versions.push_back(item.number);
  EXPECT_THAT(versions, ElementsAre(6, 5, 5, 4));  // one of them is the deletion
  EXPECT_EQ(queries.get_release(make_address(name), 3).error().code, Code::not_found);
  EXPECT_THAT(run(commands.roll_back(name, 3)), IsRejected(Code::not_found));
  EXPECT_EQ(queries.get_release(make_address(name), 4).value()->content.unchecked_bytes(), "4");
  EXPECT_THAT(queries.list_releases(make_address("dev/shop/default/b.txt"), {}).value().items, SizeIs(1));
  reopen();
  EXPECT_EQ(run_ok(commands.publish(name, "7", "text")).published(0).release_number(), 7);
}

}  // namespace
}  // namespace cc::state
