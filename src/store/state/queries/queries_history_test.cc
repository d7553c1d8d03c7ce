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
  done(commands.publish(name, "1", "text"));
  done(commands.publish(name, "2", "text"));
  auto removal = commands.remove(name);
  removal.mutable_delete_config()->set_comment("away");
  done(removal);
  done(commands.roll_back(name, 1));
  done(commands.publish("dev/shop/default/b.txt", "other", "text"));

  const auto items = queries.history(key(name), {}).value().items;
  ASSERT_THAT(items, SizeIs(4));
  EXPECT_EQ(items[0].version, 3);
  EXPECT_EQ(items[0].rolled_back_from, 1);
  EXPECT_FALSE(items[0].deleted);
  EXPECT_TRUE(items[1].deleted);
  EXPECT_EQ(items[1].version, 2);
  EXPECT_EQ(items[1].comment, "away");
  EXPECT_EQ(items[2].version, 2);
  EXPECT_FALSE(items[2].rolled_back_from);
  EXPECT_EQ(items[3].version, 1);
  EXPECT_EQ(items[3].key_text, name);
}

TEST_F(History, ReturnsPagesAndNotFoundForUnknownConfigs) {
  const std::string name = "dev/shop/default/a.txt";
  for (int i = 1; i <= 12; ++i)
    apply(commands.publish(name, std::to_string(i), "text"));
  commit();
  std::vector<Version> versions;
  PageRequest page{.limit = 5};
  do {
    const auto got = queries.history(key(name), page).value();
    for (const auto& item : got.items)
      versions.push_back(item.version);
    page.cursor = got.next;
  } while (!page.cursor.empty());
  EXPECT_THAT(versions, ElementsAre(12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1));
  EXPECT_EQ(queries.history(key("dev/shop/default/none"), {}).error().code, Code::not_found);
}

TEST_F(History, ReturnsAnyReleaseWithItsContent) {
  const std::string name = "dev/shop/default/a.txt";
  done(commands.publish(name, "1", "text"));
  done(commands.publish(name, "2", "text"));
  done(commands.remove(name));
  const auto release = queries.release(key(name), 1).value();
  EXPECT_EQ(release->content.unguarded(), "1");
  EXPECT_EQ(release->key_text, name);
  EXPECT_EQ(queries.release(key(name), 2).value()->content.unguarded(), "2");
  EXPECT_FALSE(queries.release(key(name), 2).value()->deleted);
  EXPECT_EQ(queries.release(key(name), 3).error().code, Code::not_found);
  EXPECT_EQ(queries.release(key("dev/shop/default/none"), 1).error().code, Code::not_found);
}

class BoundedHistory : public StateTest {
 protected:
  BoundedHistory() : StateTest({.keep_versions = 3}) {}
};

TEST_F(BoundedHistory, KeepsTheLatestVersionsOfEachConfig) {
  const std::string name = "dev/shop/default/a.txt";
  done(commands.publish("dev/shop/default/b.txt", "other", "text"));
  for (int i = 1; i <= 5; ++i)
    done(commands.publish(name, std::to_string(i), "text"));
  done(commands.remove(name));
  EXPECT_EQ(done(commands.publish(name, "6", "text")).published(0).version(), 6);

  std::vector<Version> versions;
  for (const auto& item : queries.history(key(name), {}).value().items)
    versions.push_back(item.version);
  EXPECT_THAT(versions, ElementsAre(6, 5, 5, 4));  // one of them is the deletion
  EXPECT_EQ(queries.release(key(name), 3).error().code, Code::not_found);
  EXPECT_THAT(run(commands.roll_back(name, 3)), IsRefused(Code::not_found));
  EXPECT_EQ(queries.release(key(name), 4).value()->content.unguarded(), "4");
  EXPECT_THAT(queries.history(key("dev/shop/default/b.txt"), {}).value().items, SizeIs(1));
  reopen();
  EXPECT_EQ(done(commands.publish(name, "7", "text")).published(0).version(), 7);
}

}  // namespace
}  // namespace cc::state
