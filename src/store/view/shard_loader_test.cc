// A view that loads on demand answers as one that has loaded everything.
#include "store/view/shard_loader.h"

#include <set>
#include <stdexcept>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "store/view/config_view_fixture.h"

namespace cc::view {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ViewOnDemand : public testing::Test {
 protected:
  // Part N has the configs N0 and N1, with the revisions 2N + 1 and 2N + 2. Those of part 2 are deleted.
  ViewOnDemand() { view_.load_on_demand(parts_, 10); }

  static std::string name(std::size_t shard, int config) { return fmt::format("dev/shop/default/{}{}", shard, config); }

  std::set<std::size_t> loaded_, corrupt_;
  const std::shared_ptr<ShardLoader> parts_ = std::make_shared<ShardLoader>(
      std::vector<std::string>{"", name(1, 0), name(2, 0), name(3, 0), name(4, 0)}, 8,
      [this](std::size_t shard) -> Result<ShardLoader::Releases> {
        EXPECT_TRUE(loaded_.insert(shard).second) << "each part is loaded once";
        if (corrupt_.contains(shard)) return fail(Code::corruption, "damaged");
        return ShardLoader::Releases{PackedRelease::pack(make_release(name(shard, 0), 2 * shard + 1, "x", shard == 2)),
                                     PackedRelease::pack(make_release(name(shard, 1), 2 * shard + 2, "x", shard == 2))};
      });
  ConfigView view_;
};

TEST_F(ViewOnDemand, LoadsOnlyThePartOfAKey) {
  EXPECT_EQ(view_.config_count(), 8u);
  EXPECT_EQ(view_.find(name(3, 1))->revision, 8u);
  EXPECT_EQ(view_.find_packed(name(3, 5)), nullptr);
  EXPECT_THAT(loaded_, ElementsAre(3));
}

TEST_F(ViewOnDemand, ListsWithoutSkippingAPartThatIsNotLoaded) {
  view_.find_packed(name(4, 0));
  EXPECT_THAT(format_releases(view_.list_by_prefix("dev/", name(1, 0), 2)),
              ElementsAre(name(1, 1) + "@4", name(3, 0) + "@7"));
  EXPECT_FALSE(loaded_.contains(0));
  EXPECT_EQ(view_.lower_bound_address("dev/"), name(0, 0));
}

TEST_F(ViewOnDemand, LoadsNothingForAWatcherThatIsCurrent) {
  EXPECT_THAT(format_changes(view_, {make_prefix_watch_key("dev/", 10)}), IsEmpty());
  EXPECT_THAT(loaded_, IsEmpty());
  EXPECT_FALSE(view_.is_cheap_to_scan(std::vector{make_prefix_watch_key("dev/", 8)}));
  EXPECT_THAT(format_changes(view_, {make_prefix_watch_key("dev/", 8)}),
              ElementsAre(name(4, 0) + "@9", name(4, 1) + "@10"));
}

TEST_F(ViewOnDemand, KeepsLaterChangesWhenItTakesTheRest) {
  apply_events(view_, {make_event(name(0, 0), 11), make_delete_event(name(1, 0), 12), make_event(name(4, 7), 13)});
  view_.remove_tombstone(name(2, 0), 5);
  EXPECT_TRUE(view_.is_loading());
  ASSERT_TRUE(parts_->load_all());
  while (view_.try_merge_next_shard()) {
  }
  EXPECT_FALSE(view_.is_loading());
  EXPECT_EQ(view_.find(name(0, 0))->revision, 11u);
  EXPECT_EQ(view_.find_packed(name(2, 0)), nullptr);
  EXPECT_EQ(view_.config_count(), 8u);
  EXPECT_EQ(view_.list_by_prefix("", "", 100).size(), 8u);
  EXPECT_EQ(view_.content_bytes(), 8u);
}

TEST_F(ViewOnDemand, NeverTakesACorruptPartForAnEmptyOne) {
  corrupt_.insert(1);
  apply_events(view_, {make_event(name(1, 0), 11)});
  EXPECT_THROW(view_.find(name(1, 0)), std::runtime_error);
  EXPECT_THROW(view_.list_by_prefix("dev/", "", 100), std::runtime_error);
  EXPECT_THROW(format_changes(view_, {make_prefix_watch_key("dev/")}), std::runtime_error);
  EXPECT_NE(view_.find(name(3, 0)), nullptr);
}

}  // namespace
}  // namespace cc::view
