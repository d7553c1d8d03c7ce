// The verdicts for flagd's documents are in tests/data/flagd.toml, which tests/integration/test_flagd_format.py checks.
#include <algorithm>
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "documents/lint/check.h"
#include "documents/lint/warning_codes.h"

namespace cc::lint {
namespace {

// `count` flags that have the same members.
std::string flagd_document(std::size_t count, std::string_view members, std::string_view evaluators = "") {
  std::string flags;
  for (std::size_t i = 0; i < count; ++i)
    flags += fmt::format("{}\"f{}\": {{{}}}", i == 0 ? "" : ",\n", i, members);
  return fmt::format(
      R"({{"$schema": "https://flagd.dev/schema/v0/flags.json", "flags": {{{}}}, "$evaluators": {{{}}}}})", flags,
      evaluators);
}

std::string flagd_repeated(std::string_view text, std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i)
    all += text;
  return all;
}

constexpr std::string_view kFlagWithReference =
    R"("state": "ENABLED", "variants": {"a": 1}, "targeting": {"$ref": "e"})";

TEST(Flagd, ChecksAConditionOnceForAllFlagsThatReferToIt) {
  const std::string users = flagd_repeated(R"("user", )", 2000);
  const std::string evaluator = fmt::format(R"("e": {{"if": [{{"in": [{{"var": "id"}}, [{} "x"]]}}, "a"]}})", users);
  EXPECT_TRUE(lint_content(ConfigFormat::json, flagd_document(500, kFlagWithReference, evaluator)).empty());
}

TEST(Flagd, StopsWithAWarningIfReferencesMultiplyTheWork) {
  const std::string evaluator = fmt::format(R"("e": {{"if": [{} "a"]}})", flagd_repeated(R"(false, "a", )", 2000));
  const std::vector<Problem> problems =
      lint_content(ConfigFormat::json, flagd_document(500, kFlagWithReference, evaluator));
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_EQ(problems[0].code, "flagd-unchecked");
  EXPECT_TRUE(std::ranges::binary_search(warning_codes(), problems[0].code));
}

TEST(Flagd, StopsAfterAHundredErrors) {
  EXPECT_EQ(lint_content(ConfigFormat::json, flagd_document(500, R"("state": "on", "variants": {"a": 1})")).size(),
            100U);
}

TEST(Flagd, ManyWarningsDoNotHideAnError) {
  std::string content = flagd_document(1500, R"("state": "ENABLED", "variants": {"a": 1}, "note": "")");
  content.replace(content.rfind("ENABLED"), 7, "enabled");
  EXPECT_EQ(compute_verdict(lint_content(ConfigFormat::json, content)), Verdict::reject);
}

}  // namespace
}  // namespace cc::lint
