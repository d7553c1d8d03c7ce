#include "server/node/quorum_recovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/node/data_directory.h"

namespace cc::node {
namespace {

Settings make_settings(const Path& directory) {
  return load_settings({.config_path = "",
                        .flags = {{"data_dir", directory.string()}},
                        .get_env = [](const char*) -> const char* { return nullptr; }})
      .value();
}

TEST(Recover, RejectsADirectoryWithoutALog) {
  const TempDirectory above;
  const Settings settings = make_settings(above.path() / "mistyped");
  for (const auto& rejected : {read_last_log_entry_id(settings), force_new_cluster(settings)}) {
    ASSERT_FALSE(rejected);
    EXPECT_EQ(rejected.error().code, Code::not_found);
  }
  EXPECT_FALSE(std::filesystem::exists(above.path() / "mistyped"));
}

TEST(Recover, RejectsTheDirectoryOfARunningNode) {
  const TempDirectory above;
  const auto running = DataDirectory::open(above.path());
  ASSERT_TRUE(running);
  std::filesystem::create_directory(above.path() / "raft");
  const Settings settings = make_settings(above.path());
  for (const auto& rejected : {read_last_log_entry_id(settings), force_new_cluster(settings)}) {
    ASSERT_FALSE(rejected);
    EXPECT_EQ(rejected.error().code, Code::conflict);
  }
}

}  // namespace
}  // namespace cc::node
