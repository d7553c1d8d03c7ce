#include "documents/diff/abbreviate_values.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace cc {
namespace {

std::string shortened_change(std::optional<std::string> before, std::optional<std::string> after) {
  abbreviate_values(before, after, kMaxSummaryTextBytes);
  return before.value_or("-") + " > " + after.value_or("-");
}

std::string repeated_text(std::string_view pattern, int count) {
  std::string text;
  for (int i = 0; i < count; ++i)
    text += fmt::format(fmt::runtime(pattern), i);
  return text;
}

TEST(ShortenedValues, LeaveShortValuesWhole) {
  EXPECT_EQ(shortened_change("a\tb", ""), "a\\tb > ");
  EXPECT_EQ(shortened_change(std::nullopt, "a\nb"), "- > a\\nb");
}

TEST(ShortenedValues, ShowEachChangedLine) {
  const std::string equal = repeated_text("line{}=some ordinary text\n", 12);
  EXPECT_EQ(shortened_change("pool=1\n" + equal + "auth=true\n" + equal, "pool=9\n" + equal + "auth=false\n" + equal),
            "pool=1…auth=true… > pool=9…auth=false…");
}

TEST(ShortenedValues, ShowEachDifferenceOfALongLineWithWholeCharacters) {
  const std::string equal = repeated_text("键{},", 60);
  EXPECT_THAT(
      shortened_change(equal + "a=是," + equal + "b=1", equal + "a=昨," + equal + "b=2"),
      testing::AllOf(testing::ContainsRegex("a=是,.*b=1 > .*a=昨,.*b=2$"), testing::Not(testing::HasSubstr("\\x"))));
}

TEST(ShortenedValues, SayWhenDifferencesAreLeftOut) {
  EXPECT_EQ(shortened_change(std::nullopt, std::string(300, 'x')),
            "- > " + std::string(200, 'x') + "… (100 more changed bytes)");
  const std::string text = shortened_change(repeated_text("a{0}=1\nb{0}\n", 99), repeated_text("a{0}=2\nb{0}\n", 99));
  EXPECT_THAT(text, testing::EndsWith(" more changed bytes)"));
  EXPECT_LT(text.size(), 500u);
}

}  // namespace
}  // namespace cc
