#include "store/state/sqlite/release_reader.h"

#include <gtest/gtest.h>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using ReleaseReaderTest = StateTest;

TEST_F(ReleaseReaderTest, ReadsEachConfigOnceAsItWasWhenItWasOpened) {
  constexpr std::size_t kConfigs = ReleaseReader::kConfigsPerShard + 1;
  const auto name = [](std::size_t number) { return "prod/shop/default/" + std::to_string(1000 + number); };
  for (std::size_t number = 0; number < kConfigs; ++number)
    apply(commands.publish(name(number), "old", "text"));
  commit();
  const auto reader = state->open_release_reader(2).value();
  run_ok(commands.publish(name(kConfigs - 1), "new", "text"));
  run_ok(commands.delete_config(name(0)));

  EXPECT_EQ(reader->shard_start_addresses(), (std::vector<std::string>{"", name(kConfigs - 1)}));
  EXPECT_EQ(reader->config_count(), kConfigs);
  std::size_t next = 0;
  EXPECT_TRUE(reader->read_all([&](const Release& release, std::string_view) {
    EXPECT_EQ(release.address_text, name(next++));
    EXPECT_EQ(release.content.unchecked_bytes(), "old");
    return Result<>();
  }));
  EXPECT_EQ(next, kConfigs);
}

}  // namespace
}  // namespace cc::state
