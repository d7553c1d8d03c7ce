#include "server/archive/mismatches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/archive/connection.h"

namespace cc::archive {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

state::FeedRelease numbered(std::uint64_t id, void (*change)(Release&) = nullptr) {
  auto release = std::make_shared<Release>();
  release->address_text = "dev/shop/default/a.yaml";
  release->number = id;
  release->content = "password: old";
  if (change != nullptr) change(*release);
  return {.id = id, .release = std::move(release)};
}
using Releases = std::vector<state::FeedRelease>;

TEST(Differences, IgnoreWhatOnlyTheArchiveHas) {
  EXPECT_THAT(find_mismatches(Releases{numbered(2)}, Releases{numbered(1), numbered(2), numbered(3)}), IsEmpty());
}

TEST(Differences, NameMissingAndRepeatedReleases) {
  EXPECT_THAT(find_mismatches(Releases{numbered(1), numbered(2)}, Releases{numbered(2), numbered(2)}),
              ElementsAre("row 1 (dev/shop/default/a.yaml release 1) is not in the archive",
                          "row 2 (dev/shop/default/a.yaml release 2) is in the archive more than once"));
}

TEST(Differences, NameEachColumnThatDiffers) {
  const auto local = numbered(1, [](Release& release) {
    release.rolled_back_from = 3;
    release.emergency_reason = "down";
  });
  EXPECT_THAT(find_mismatches(Releases{local}, Releases{numbered(1)}),
              ElementsAre(R"(row 1 (dev/shop/default/a.yaml release 1): rolled_back_from is "3", in the archive ""; )"
                          R"(emergency is "down", in the archive "")"));
}

TEST(Differences, DoNotShowContents) {
  const auto archived = numbered(1, [](Release& release) { release.content = "password: new"; });
  const auto found = find_mismatches(Releases{numbered(1)}, Releases{archived});
  ASSERT_THAT(found, ElementsAre(HasSubstr("content's sha256")));
  EXPECT_THAT(found.front(), Not(HasSubstr("password")));
}

TEST(Differences, CompareTextsAsTheArchiveStoresThem) {
  AuditRecord local;
  local.actor = "li\xff";
  AuditRecord archived = local;
  archived.actor = escape_invalid_text(local.actor);
  EXPECT_THAT(find_mismatches(std::vector{local}, std::vector{archived}), IsEmpty());
  archived.attempt_count = 2;
  EXPECT_THAT(find_mismatches(std::vector{local}, std::vector{archived}),
              ElementsAre(HasSubstr(R"(count is "1", in the archive "2")")));
}

}  // namespace
}  // namespace cc::archive
