#include "cli/suggestion.h"

#include <gtest/gtest.h>

namespace cc::cli {
namespace {

TEST(NearMiss, FindsTheWordThatWasMeant) {
  const std::vector<std::string> known{"edit", "lint", "list", "prod", "config.publish", "--new", "--environment"};
  EXPECT_EQ(suggest_name("LIST", known), "list");
  EXPECT_EQ(suggest_name("lsit", known), "list");
  EXPECT_EQ(suggest_name("--env", known), "--environment");
  EXPECT_EQ(suggest_name("publish", known), "config.publish");
  EXPECT_EQ(suggest_name("config.publsh", known), "config.publish");
  EXPECT_EQ(suggest_name("production", known), "prod");
}

TEST(NearMiss, FindsNothingForKnownShortAndDistantWords) {
  for (const char* word : {"run", "rm", "-x", "", "banana"})
    EXPECT_EQ(suggest_name(word, {"run", "runs", "--at"}), "") << word;
}

}  // namespace
}  // namespace cc::cli
