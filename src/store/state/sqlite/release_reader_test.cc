#include "store/state/sqlite/release_reader.h"

#include <gtest/gtest.h>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using ReleaseReaderTest = StateTest;

TEST_F(ReleaseReaderTest, ReadsEachConfigOnceAsItWasWhenItWasOpened) {
  constexpr std::size_t kConfigs = ReleaseReader::kConfigsOfPart + 1;
  const auto name = [](std::size_t number) { return "prod/shop/default/" + std::to_string(1000 + number); };
  for (std::size_t number = 0; number < kConfigs; ++number)
    apply(commands.publish(name(number), "old", "text"));
  commit();
  const auto reader = state->read_releases(2).value();
  done(commands.publish(name(kConfigs - 1), "new", "text"));
  done(commands.remove(name(0)));

  EXPECT_EQ(reader->first_keys(), (std::vector<std::string>{"", name(kConfigs - 1)}));
  EXPECT_EQ(reader->configs(), kConfigs);
  std::size_t next = 0;
  EXPECT_TRUE(reader->read_all([&](const Release& release, std::string_view) {
    EXPECT_EQ(release.key_text, name(next++));
    EXPECT_EQ(release.content.unguarded(), "old");
    return Result<>();
  }));
  EXPECT_EQ(next, kConfigs);
}

}  // namespace
}  // namespace cc::state
