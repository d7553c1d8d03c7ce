#include "cli/suggestion.h"

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

TEST(NearMiss, FindsTheWordThatWasMeant) {
  const std::vector<std::string> known{"edit", "lint", "list", "prod", "config.publish", "--new", "--environment"};
  EXPECT_EQ(near_miss("LIST", known), "list");
  EXPECT_EQ(near_miss("lsit", known), "list");
  EXPECT_EQ(near_miss("--env", known), "--environment");
  EXPECT_EQ(near_miss("publish", known), "config.publish");
  EXPECT_EQ(near_miss("config.publsh", known), "config.publish");
  EXPECT_EQ(near_miss("production", known), "prod");
}

TEST(NearMiss, FindsNothingForKnownShortAndDistantWords) {
  for (const char* word : {"run", "rm", "-x", "", "banana"})
    EXPECT_EQ(near_miss(word, {"run", "runs", "--at"}), "") << word;
}

}  // namespace
}  // namespace cc::cli
