#include "base/system/thread_name.h"

#include <filesystem>

#include <boost/asio/thread_pool.hpp>
#include <gtest/gtest.h>

#include "base/system/file.h"

namespace cc {
namespace {

TEST(ThreadName, NamesAllThreadsOfAPoolAndNoOther) {
  boost::asio::thread_pool pool(3);
  set_pool_thread_names(pool, 3, "cc-longest-name");
  int named_count = 0;
  for (const auto& thread : std::filesystem::directory_iterator("/proc/self/task"))
    named_count += read_file(thread.path() / "comm").value_or("") == "cc-longest-name\n" ? 1 : 0;
  EXPECT_EQ(named_count, 3);
}

}  // namespace
}  // namespace cc
