#include "server/node/data_directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <memory>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::node {
namespace {

using testing::HasSubstr;

TEST(DataFolder, IsCreatedWithoutAccessForOthers) {
  const TempDirectory above;
  const auto directory = DataDirectory::open(above.path() / "new" / "data");
  ASSERT_TRUE(directory) << directory.error().message;
  struct stat info{};
  ASSERT_EQ(::stat((above.path() / "new" / "data").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0700u);
}

TEST(DataFolder, ReportsItsOwnerWhileInUse) {
  const TempDirectory above;
  {
    const auto directory = DataDirectory::open(above.path());
    ASSERT_TRUE(directory);
    const auto second = DataDirectory::open(above.path());
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().code, Code::conflict);
    EXPECT_THAT(second.error().message, HasSubstr(above.path().string()));
    EXPECT_THAT(second.error().message, HasSubstr(std::to_string(::getpid())));
  }
  EXPECT_TRUE(DataDirectory::open(above.path()));
}

TEST(DataFolder, WaitsForAProcessThatIsStopping) {
  const TempDirectory above;
  auto held = std::make_unique<DataDirectory>(DataDirectory::open(above.path()).value());
  std::thread ending([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    held.reset();
  });
  EXPECT_TRUE(DataDirectory::open(above.path(), std::chrono::minutes(1)));
  ending.join();
}

TEST(DataFolder, ReportsADirectoryThatCannotBeWritten) {
  const auto directory = DataDirectory::open("/proc/self/data");
  ASSERT_FALSE(directory);
  EXPECT_EQ(directory.error().code, Code::unavailable);
  EXPECT_THAT(directory.error().message, HasSubstr("data_dir"));
}

}  // namespace
}  // namespace cc::node
