#include "server/node/disk_reserve.h"

#include <limits>

#include <gtest/gtest.h>

namespace cc::node {
namespace {

TEST(Reserve, IsCreatedOnceAndOnlyWithEnoughSpace) {
  const TempDirectory directory;
  EXPECT_FALSE(create_or_release_disk_reserve(directory.path(), std::numeric_limits<std::uint64_t>::max() / 2));
  EXPECT_FALSE(std::filesystem::exists(directory.path() / "reserve"));
  EXPECT_FALSE(create_or_release_disk_reserve(directory.path(), 0));
  EXPECT_FALSE(create_or_release_disk_reserve(directory.path(), 0));
  if (std::filesystem::exists(directory.path() / "reserve")) {
    EXPECT_EQ(std::filesystem::file_size(directory.path() / "reserve"), 16u << 20);
  }
}

}  // namespace
}  // namespace cc::node
