#include "documents/lint/warning_codes.h"

#include <algorithm>
#include <fstream>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/test_source_path.h"
#include "documents/lint/check.h"

namespace cc::lint {
namespace {

TEST(WarningCodes, IncludeAllCodesOfTheCases) {
  std::ifstream file(source_path("tests/data/parsers/cases.json"));
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  std::size_t seen = 0;
  for (const boost::json::value& item : boost::json::parse(text).as_array()) {
    const boost::json::object& test_case = item.as_object();
    const ConfigFormat format = *parse_format(std::string_view(test_case.at("format").as_string()));
    for (const Problem& problem : lint_content(format, std::string_view(test_case.at("content").as_string()))) {
      if (problem.severity != Severity::warning) continue;
      ++seen;
      EXPECT_TRUE(std::ranges::binary_search(warning_codes(), problem.code)) << problem.code;
    }
  }
  EXPECT_GT(seen, 100U);
}

TEST(WarningCodes, IncludeCodesForGivenParsers) {
  const auto code = [](ConfigFormat format, std::string_view content, std::string_view parser) {
    return lint_content(format, content, {*resolve_parser(parser)}).at(0).code;
  };
  for (const std::string_view item :
       {code(ConfigFormat::yaml, "a: 1\nA: 2\n", "go-yaml"), code(ConfigFormat::toml, "a = 1\nA = 2\n", "go-toml"),
        code(ConfigFormat::properties, "a=1\na.b=2\n", "typesafe-config")})
    EXPECT_TRUE(std::ranges::binary_search(warning_codes(), item)) << item;
}

}  // namespace
}  // namespace cc::lint
