// Documents with the expected results, based on common parsers: tests/data/README.md.
#include <algorithm>
#include <array>
#include <fstream>
#include <set>
#include <sstream>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/test_source_path.h"
#include "documents/lint/check.h"

namespace cc::lint {
namespace {

// Cases for which this linter intentionally differs. Each line needs a reason.
constexpr std::array kOtherwise = {
    // `a: {b: 2}` above `a.b: 1` is one property for Spring Boot, as in the other order, for which the case expects a
    // warning.
    std::string_view("yaml/dot-vs-nested2"),
};

struct Case {
  std::string name, content, center;
  ConfigFormat format;
  std::set<std::string> named;  // parsers that merge or drop keys of it
};

std::vector<Case> all_cases() {
  std::ifstream file(source_path("tests/data/parsers/cases.json"));
  std::stringstream text;
  text << file.rdbuf();
  std::vector<Case> cases;
  for (const boost::json::value& value : boost::json::parse(text.str()).as_array()) {
    const auto member = [&](std::string_view name) { return std::string(value.at(name).as_string()); };
    // In documents that are not UTF-8, \u0080 to \u00ff represent single bytes.
    std::string content = member("content");
    if (value.as_object().contains("is_latin1")) {
      for (std::size_t pos = 0; pos < content.size(); ++pos) {
        if (content[pos] == '\xC3') content.replace(pos, 2, 1, static_cast<char>(content[pos + 1] | 0x40));
      }
    }
    std::set<std::string> named;
    if (const boost::json::value* const names = value.as_object().if_contains("named")) {
      for (const boost::json::value& name : names->as_array())
        named.emplace(name.as_string());
    }
    cases.push_back({.name = member("format") + "/" + member("id"),
                     .content = content,
                     .center = member("center"),
                     .format = *parse_format(member("format")),
                     .named = std::move(named)});
  }
  return cases;
}

TEST(LintCases, MatchTheExpectedDecisions) {
  const std::vector<Case> cases = all_cases();
  ASSERT_GE(cases.size(), 392);
  std::vector<std::string> otherwise;
  for (const Case& test_case : cases) {
    if (to_string(compute_verdict(lint_content(test_case.format, test_case.content))) != test_case.center)
      otherwise.push_back(test_case.name);
  }
  EXPECT_THAT(otherwise, testing::UnorderedElementsAreArray(kOtherwise));
}

TEST(LintCases, WarnInChineseToo) {
  for (const Case& test_case : all_cases()) {
    for (const Problem& problem : lint_content(test_case.format, test_case.content)) {
      if (problem.code == kSyntaxErrorCode) continue;
      const std::string chinese = format_message(to_error_value(problem), MessageLanguage::chinese);
      EXPECT_THAT(chinese, testing::HasSubstr("请")) << test_case.name;
      EXPECT_THAT(chinese, testing::Not(testing::ContainsRegex(" [a-z]+ [a-z]+|refused"))) << test_case.name;
    }
  }
}

// Most parsers keep these keys, so the warnings are only for parsers that are named.
TEST(LintCases, WarnNamedParsersThatMergeOrDropKeys) {
  const std::set<std::string_view> codes{"yaml-case", "toml-case", "properties-parent-key"};
  for (const Case& test_case : all_cases()) {
    std::set<std::string> named;
    for (const char* const parser :
         {"go-yaml", "go-toml", "go-toml-burntsushi", "typesafe-config", "jackson-properties"}) {
      for (const Problem& problem : lint_content(test_case.format, test_case.content, {*resolve_parser(parser)})) {
        if (codes.contains(problem.code)) named.insert(parser);
      }
    }
    EXPECT_EQ(named, test_case.named) << test_case.name;
  }
}

// script/parsers --fixed compares how each parser reads the result. A correction may fix more than its own problem.
TEST(LintCases, HaveNoNewProblemsAfterCorrection) {
  for (const Case& test_case : all_cases()) {
    const FixResult corrected = apply_fixes(test_case.format, test_case.content);
    std::multiset<std::string_view> before, after;
    for (const Problem& problem : lint_content(test_case.format, test_case.content)) {
      if (!problem.fix) before.insert(problem.code);
    }
    for (const Problem& problem : corrected.remaining_problems)
      after.insert(problem.code);
    // The closing bracket is in the first column. That is reported only after the tabs are removed.
    if (test_case.name == "yaml/tab-flow-value") before.insert("yaml-indentation");
    EXPECT_TRUE(std::ranges::includes(before, after)) << test_case.name;
    EXPECT_EQ(corrected.fix_count == 0, corrected.content == test_case.content) << test_case.name;
  }
}

}  // namespace
}  // namespace cc::lint
