#include "documents/schema/ignored_keywords.h"

#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/schema/errors.h"
#include "documents/schema/schema.h"

namespace cc::schema {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// "line:column message" of each warning.
std::vector<std::string> ignored(const std::string& schema) {
  EXPECT_TRUE(Schema::parse(schema));
  std::vector<std::string> out;
  for (const lint::Problem& problem : find_ignored_keywords(schema)) {
    EXPECT_EQ(problem.severity, lint::Severity::warning);
    out.push_back(fmt::format("{}:{} {}", problem.line, problem.column, problem.message));
  }
  return out;
}

std::string port_schema(std::string_view draft, std::string_view port) {
  return fmt::format(R"({{"$schema": "{}",
"definitions": {{"port": {{"type": "integer"}}}},
"properties": {{"port": {}}}}})",
                     draft, port);
}

constexpr std::string_view kDraft7 = "http://json-schema.org/draft-07/schema#";

TEST(IgnoredKeywords, AreThoseBesideRefUpToDraft7) {
  constexpr std::string_view kPort = R"({"minimum": 1, "$ref": "#/definitions/port", "maximum": 1023})";
  for (const std::string_view draft :
       {"http://json-schema.org/draft-04/schema#", "http://json-schema.org/draft-06/schema#", kDraft7.data()}) {
    EXPECT_THAT(
        ignored(port_schema(draft, kPort)),
        ElementsAre("3:25 " + english_message(errors::KeywordsIgnoredNextToRef{.keywords = "minimum, maximum"}) + ". " +
                    english_message(errors::FixWrapRef{})));
  }
  EXPECT_THAT(ignored(port_schema("https://json-schema.org/draft/2019-09/schema", kPort)), IsEmpty());
  EXPECT_THAT(ignored(port_schema("https://json-schema.org/draft/2020-12/schema", kPort)), IsEmpty());
  EXPECT_THAT(ignored(R"({"$defs": {"a": {}}, "$ref": "#/$defs/a", "type": "object"})"), IsEmpty());
}

TEST(IgnoredKeywords, AreOnlyThoseThatRestrictDocuments) {
  EXPECT_THAT(
      ignored(port_schema(kDraft7, R"({"$ref": "#/definitions/port", "description": "a port", "default": 80})")),
      IsEmpty());
  EXPECT_THAT(ignored(port_schema(kDraft7, R"({"allOf": [{"$ref": "#/definitions/port"}], "maximum": 1023})")),
              IsEmpty());
  // Generators write the definitions beside the $ref of the document.
  EXPECT_THAT(ignored(R"({"$schema": "http://json-schema.org/draft-07/schema#", "$ref": "#/definitions/a",
                          "definitions": {"a": {"type": "object"}}})"),
              IsEmpty());
  // A property can have the name $ref.
  EXPECT_THAT(ignored(port_schema(kDraft7, R"({"properties": {"$ref": {"type": "string"}, "type": {}}})")), IsEmpty());
}

TEST(IgnoredKeywords, AreLimitedAndInTheOrderOfTheText) {
  std::string all = R"({"type": "object")";
  for (int i = 0; i < 30; ++i)
    all += fmt::format("{}\"p{}\": {{\"$ref\": \"#/definitions/port\", \"type\": \"integer\"}}",
                       i == 0 ? ", \"properties\": {" : ",\n", i);
  const std::vector<lint::Problem> problems = find_ignored_keywords(port_schema(kDraft7, all + "}}"));
  ASSERT_EQ(problems.size(), 20);
  EXPECT_EQ(problems.front().line, 3);
  EXPECT_EQ(problems.back().line, 22);
}

}  // namespace
}  // namespace cc::schema
