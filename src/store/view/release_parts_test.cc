// A view that loads on demand answers as one that has loaded everything.
#include "store/view/release_parts.h"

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

  static std::string name(std::size_t part, int config) { return fmt::format("dev/shop/default/{}{}", part, config); }

  std::set<std::size_t> loaded_, damaged_;
  const std::shared_ptr<ReleaseParts> parts_ = std::make_shared<ReleaseParts>(
      std::vector<std::string>{"", name(1, 0), name(2, 0), name(3, 0), name(4, 0)}, 8,
      [this](std::size_t part) -> Result<ReleaseParts::Releases> {
        EXPECT_TRUE(loaded_.insert(part).second) << "each part is loaded once";
        if (damaged_.contains(part)) return fail(Code::corruption, "damaged");
        return ReleaseParts::Releases{PackedRelease::pack(release(name(part, 0), 2 * part + 1, "x", part == 2)),
                                      PackedRelease::pack(release(name(part, 1), 2 * part + 2, "x", part == 2))};
      });
  View view_;
};

TEST_F(ViewOnDemand, LoadsOnlyThePartOfAKey) {
  EXPECT_EQ(view_.configs(), 8u);
  EXPECT_EQ(view_.find(name(3, 1))->revision, 8u);
  EXPECT_EQ(view_.look_up(name(3, 5)), nullptr);
  EXPECT_THAT(loaded_, ElementsAre(3));
}

TEST_F(ViewOnDemand, ListsWithoutSkippingAPartThatIsNotLoaded) {
  view_.look_up(name(4, 0));
  EXPECT_THAT(keys_of(view_.list("dev/", name(1, 0), 2)), ElementsAre(name(1, 1) + "@4", name(3, 0) + "@7"));
  EXPECT_FALSE(loaded_.contains(0));
  EXPECT_EQ(view_.first_key_from("dev/"), name(0, 0));
}

TEST_F(ViewOnDemand, LoadsNothingForAWatcherThatIsCurrent) {
  EXPECT_THAT(changes(view_, {prefix("dev/", 10)}), IsEmpty());
  EXPECT_THAT(loaded_, IsEmpty());
  EXPECT_FALSE(view_.finds_changes_quickly(std::vector{prefix("dev/", 8)}));
  EXPECT_THAT(changes(view_, {prefix("dev/", 8)}), ElementsAre(name(4, 0) + "@9", name(4, 1) + "@10"));
}

TEST_F(ViewOnDemand, KeepsLaterChangesWhenItTakesTheRest) {
  update(view_, {event(name(0, 0), 11), deletion(name(1, 0), 12), event(name(4, 7), 13)});
  view_.remove_tombstone(name(2, 0), 5);
  EXPECT_TRUE(view_.is_loading());
  ASSERT_TRUE(parts_->get_all());
  while (view_.take_loaded_part()) {
  }
  EXPECT_FALSE(view_.is_loading());
  EXPECT_EQ(view_.find(name(0, 0))->revision, 11u);
  EXPECT_EQ(view_.look_up(name(2, 0)), nullptr);
  EXPECT_EQ(view_.configs(), 8u);
  EXPECT_EQ(view_.list("", "", 100).size(), 8u);
  EXPECT_EQ(view_.content_bytes(), 8u);
}

TEST_F(ViewOnDemand, NeverTakesADamagedPartForAnEmptyOne) {
  damaged_.insert(1);
  update(view_, {event(name(1, 0), 11)});
  EXPECT_THROW(view_.find(name(1, 0)), std::runtime_error);
  EXPECT_THROW(view_.list("dev/", "", 100), std::runtime_error);
  EXPECT_THROW(changes(view_, {prefix("dev/")}), std::runtime_error);
  EXPECT_NE(view_.find(name(3, 0)), nullptr);
}

}  // namespace
}  // namespace cc::view
