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
  CgroupLimits limits() const { return read_cgroup_limits(root_.path()); }

  TempDirectory root_;
};

TEST_F(ControlGroupTest, HasNoLimitsWithoutFiles) {
  EXPECT_EQ(limits().memory_bytes, std::nullopt);
  EXPECT_EQ(limits().cpu_count, std::nullopt);
}

TEST_F(ControlGroupTest, TakesTheLowestLimitOfTheGroupAndItsParentsInVersion2) {
  put("proc/self/cgroup", "0::/pods/one:container\n");
  put("sys/fs/cgroup/pods/cpu.max", "max 100000\n");
  put("sys/fs/cgroup/pods/one:container/memory.max", "max\n");
  EXPECT_EQ(limits().cpu_count, std::nullopt);
  EXPECT_EQ(limits().memory_bytes, std::nullopt);
  put("sys/fs/cgroup/pods/one:container/cpu.max", "250000 100000\n");
  put("sys/fs/cgroup/pods/memory.max", "536870912\n");
  EXPECT_EQ(limits().cpu_count, 3U);
  EXPECT_EQ(limits().memory_bytes, 512U << 20);
  put("sys/fs/cgroup/pods/cpu.max", "10000 100000\n");
  EXPECT_EQ(limits().cpu_count, 1U);
}

TEST_F(ControlGroupTest, FindsTheGroupOfAContainerAtTheRootInVersion1) {
  put("proc/self/cgroup", "5:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n2:cpuset:/docker/abc\n");
  put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824\n");
  EXPECT_EQ(limits().cpu_count, std::nullopt);
  EXPECT_EQ(limits().memory_bytes, 1U << 30);
  put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "200000\n");
  EXPECT_EQ(limits().cpu_count, 2U);
}

TEST(ParallelThreads, FollowTheScarcestResource) {
  constexpr std::uint64_t kMuch = 1ULL << 40;
  EXPECT_EQ(default_thread_count({.cpu_count = 6, .memory_bytes = kMuch, .max_open_files = kMuch}), 6U);
  EXPECT_EQ(default_thread_count({.cpu_count = 384, .memory_bytes = kMuch, .max_open_files = kMuch}), 64U);
  EXPECT_EQ(default_thread_count({.cpu_count = 384, .memory_bytes = 512U << 20, .max_open_files = kMuch}), 8U);
  EXPECT_EQ(default_thread_count({.cpu_count = 384, .memory_bytes = kMuch, .max_open_files = 1024}), 16U);
  EXPECT_EQ(default_thread_count({.cpu_count = 384, .memory_bytes = 32U << 20, .max_open_files = kMuch}), 1U);
}

}  // namespace
}  // namespace cc
