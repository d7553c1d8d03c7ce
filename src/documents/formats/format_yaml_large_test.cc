#include <gtest/gtest.h>

#include "documents/formats/errors.h"
#include "documents/formats/format_test.h"

namespace cc {
namespace {

std::string yaml(std::string_view content) {
  return syntax_check_message(ConfigFormat::yaml, content);
}

TEST(CheckYaml, LimitsItemsInATreeToAboutTwoHundredThousand) {
  const LocalizedMessage refused = errors::YamlTooManyItems{.limit = 200000};
  EXPECT_EQ(yaml("[" + repeat("1,", 200'000) + "]"), "accepted");
  EXPECT_EQ(yaml("- a\n- [" + repeat("1,", 210'000) + "]"), syntax_error_message(1, 3, refused));
  EXPECT_EQ(yaml("{a: [" + repeat("1,", 210'000) + "]}"), syntax_error_message(1, 1, refused));
  EXPECT_EQ(yaml(repeat("[\n", 210'000)), syntax_error_message(1, 1, refused));
  EXPECT_EQ(yaml("[ # ]\n" + repeat("[ # ]\n", 210'000)), syntax_error_message(1, 1, refused));
}

TEST(CheckYaml, AcceptsAnyNumberOfItemsInAVisitor) {
  EXPECT_EQ(yaml("a: [" + repeat("123456,", 400'000) + "]"), "accepted");
  EXPECT_EQ(yaml(repeat("- [alphabetical, beta, 123]\n", 100'000)), "accepted");
  EXPECT_EQ(yaml("csv: |\n" + repeat("  1,2,3,4,5,6,7,8\n", 50'000)), "accepted");
}

}  // namespace
}  // namespace cc
