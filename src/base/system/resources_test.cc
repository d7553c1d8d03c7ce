#include "base/system/resources.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

class ControlGroupTest : public testing::Test {
 protected:
  void put(const Path& file, std::string_view content) {
    const Path path = root_.path() / file;
    std::filesystem::create_directories(path.parent_path());
    ASSERT_TRUE(write_file(path, content));
  }
  ControlGroupLimits limits() const { return control_group_limits(root_.path()); }

  TempDirectory root_;
};

TEST_F(ControlGroupTest, HasNoLimitsWithoutFiles) {
  EXPECT_EQ(limits().memory, std::nullopt);
  EXPECT_EQ(limits().processors, std::nullopt);
}

TEST_F(ControlGroupTest, TakesTheLowestLimitOfTheGroupAndItsParentsInVersion2) {
  put("proc/self/cgroup", "0::/pods/one:container\n");
  put("sys/fs/cgroup/pods/cpu.max", "max 100000\n");
  put("sys/fs/cgroup/pods/one:container/memory.max", "max\n");
  EXPECT_EQ(limits().processors, std::nullopt);
  EXPECT_EQ(limits().memory, std::nullopt);
  put("sys/fs/cgroup/pods/one:container/cpu.max", "250000 100000\n");
  put("sys/fs/cgroup/pods/memory.max", "536870912\n");
  EXPECT_EQ(limits().processors, 3U);
  EXPECT_EQ(limits().memory, 512U << 20);
  put("sys/fs/cgroup/pods/cpu.max", "10000 100000\n");
  EXPECT_EQ(limits().processors, 1U);
}

TEST_F(ControlGroupTest, FindsTheGroupOfAContainerAtTheRootInVersion1) {
  put("proc/self/cgroup", "5:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n2:cpuset:/docker/abc\n");
  put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824\n");
  EXPECT_EQ(limits().processors, std::nullopt);
  EXPECT_EQ(limits().memory, 1U << 30);
  put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "200000\n");
  EXPECT_EQ(limits().processors, 2U);
}

TEST(ParallelThreads, FollowTheScarcestResource) {
  constexpr std::uint64_t kMuch = 1ULL << 40;
  EXPECT_EQ(parallel_threads({.processors = 6, .memory = kMuch, .open_files = kMuch}), 6U);
  EXPECT_EQ(parallel_threads({.processors = 384, .memory = kMuch, .open_files = kMuch}), 64U);
  EXPECT_EQ(parallel_threads({.processors = 384, .memory = 512U << 20, .open_files = kMuch}), 8U);
  EXPECT_EQ(parallel_threads({.processors = 384, .memory = kMuch, .open_files = 1024}), 16U);
  EXPECT_EQ(parallel_threads({.processors = 384, .memory = 32U << 20, .open_files = kMuch}), 1U);
}

}  // namespace
}  // namespace cc
