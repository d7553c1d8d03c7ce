#include "cli/configs/seen_releases.h"

#include <iterator>

#include <gmock/gmock.h>

namespace cc::cli {
namespace {

TEST(SeenReleases, AreKeptForEachServerUserAndConfig) {
  const TempDirectory directory;
  SeenReleases(directory.path(), {"a", "b"}, "li").remember("x", {3, 17});
  EXPECT_EQ(SeenReleases(directory.path(), {"b"}, "li").find("x"), (SeenRelease{3, 17}));
  EXPECT_EQ(SeenReleases(directory.path(), {"c"}, "li").find("x"), std::nullopt);
  EXPECT_EQ(SeenReleases(directory.path(), {"a"}, "wang").find("x"), std::nullopt);
  EXPECT_EQ(SeenReleases(directory.path(), {"a"}, "li").find("y"), std::nullopt);
}

TEST(SeenReleases, AreBounded) {
  const TempDirectory directory;
  SeenReleases seen(directory.path(), {"a"}, "li");
  for (std::size_t i = 1; i <= SeenReleases::kMaxFiles + 1; ++i)
    seen.remember(std::to_string(i), {i, i});
  EXPECT_LE(std::distance(std::filesystem::directory_iterator(directory.path()), {}), SeenReleases::kMaxFiles);
  EXPECT_TRUE(seen.find(std::to_string(SeenReleases::kMaxFiles + 1)));
}

TEST(SeenReleases, IgnoreACorruptFile) {
  const TempDirectory directory;
  SeenReleases seen(directory.path(), {"a"}, "li");
  seen.remember("x", {3, 17});
  ASSERT_TRUE(write_file(std::filesystem::directory_iterator(directory.path())->path(), "3"));
  EXPECT_EQ(seen.find("x"), std::nullopt);
}

}  // namespace
}  // namespace cc::cli
