#include <gtest/gtest.h>

#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

TEST(NestedKeysTest, LimitsTheSizeOfUnknownPlaceholdersAndDefaultValues) {
  const std::string long_text(1'000'000, 'x');
  for (const std::string& value : {"${" + long_text + "}", "${b:" + long_text + "}", "${" + long_text}) {
    FlatKeyValues keys{{"a", value}};
    for (int i = 0; i < 100; ++i)
      keys.push_back({"a" + std::to_string(i), "${a}"});
    const auto resolved = resolve_placeholders(keys);
    ASSERT_FALSE(resolved);
    EXPECT_EQ(resolved.error().code, Code::exhausted);
  }
}

}  // namespace
}  // namespace cc
