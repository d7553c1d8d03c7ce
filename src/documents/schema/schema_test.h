// For the tests of schemas: the result of a check as strings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "documents/schema/schema.h"

namespace cc::schema {

// "line:column: message" of each problem.
inline std::vector<std::string> problem_messages(std::string_view schema, std::string_view content,
                                                 ConfigFormat format = ConfigFormat::yaml, bool include_values = true,
                                                 const lint::ParserSpecs& parsers = {}) {
  const auto parsed = Schema::parse(schema);
  EXPECT_TRUE(parsed) << parsed.error().message;
  std::vector<std::string> out;
  if (!parsed) return out;
  for (const lint::Problem& problem : parsed->validate(format, content, include_values, parsers)) {
    EXPECT_EQ(problem.severity, lint::Severity::error);
    EXPECT_EQ(problem.code, kViolationProblemCode);
    out.push_back(fmt::format("{}:{}: {}", problem.line, problem.column, problem.message));
  }
  return out;
}

}  // namespace cc::schema
