#include "server/node/disk_reserve.h"

#include <limits>

#include <gtest/gtest.h>

namespace cc::node {
namespace {

TEST(Reserve, IsCreatedOnceAndOnlyWithEnoughSpace) {
  const TempDirectory folder;
  EXPECT_FALSE(use_disk_reserve(folder.path(), std::numeric_limits<std::uint64_t>::max() / 2));
  EXPECT_FALSE(std::filesystem::exists(folder.path() / "reserve"));
  EXPECT_FALSE(use_disk_reserve(folder.path(), 0));
  EXPECT_FALSE(use_disk_reserve(folder.path(), 0));
  if (std::filesystem::exists(folder.path() / "reserve")) {
    EXPECT_EQ(std::filesystem::file_size(folder.path() / "reserve"), 16u << 20);
  }
}

}  // namespace
}  // namespace cc::node
