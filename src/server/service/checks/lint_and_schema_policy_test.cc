#include "server/service/checks/lint_and_schema_policy.h"

#include <gtest/gtest.h>

#include "base/clock.h"

namespace cc::service {
namespace {

// yaml-case is only for Go parsers that are named. Two nodes may have seen different clients.
TEST(ContentPolicy, WarningsForParsersOfSeenClientsAreNotRefused) {
  constexpr std::string_view kContent = "port: 1\nPort: 2\ncountry: NO\n";
  const lint::Readers go{*lint::parse_reader("go-yaml")};
  ContentPolicy rules{
      .key = ConfigKey::parse("prod/shop/default/a.yaml").value(), .readers = {}, .seen = go, .refused = {"yaml-case"}};
  const std::vector<lint::Problem> seen = problems_in(rules, Format::yaml, kContent);
  ASSERT_EQ(seen.size(), 1);
  EXPECT_EQ(seen[0].code, "yaml-case");
  EXPECT_EQ(seen[0].severity, lint::Severity::warning);

  rules.readers = go;
  const std::vector<lint::Problem> named = problems_in(rules, Format::yaml, kContent);
  ASSERT_EQ(named.size(), 1);
  EXPECT_EQ(named[0].severity, lint::Severity::error);
}

TEST(ContentPolicy, ReadersDoNotLiftARefusal) {
  ContentPolicy rules{.key = ConfigKey::parse("prod/shop/default/a.yaml").value(),
                      .readers = {*lint::parse_reader("js-yaml")}};
  EXPECT_TRUE(problems_in(rules, Format::yaml, "country: NO\n").empty());
  rules.refused = {"all"};
  EXPECT_FALSE(warnings_in(rules, Format::yaml, "country: NO\n"));
}

TEST(ContentPolicy, AnotherFormatDoesNotLiftARefusal) {
  ContentPolicy rules{.key = ConfigKey::parse("prod/shop/default/a.yaml").value(), .refused = {"yaml-yes-no"}};
  EXPECT_FALSE(warnings_in(rules, Format::properties, "country: NO\n"));
  EXPECT_FALSE(warnings_in(rules, Format::text, "country: NO\na: 1\na: 2\n"));
  rules.key.name = "a.json";
  EXPECT_TRUE(warnings_in(rules, Format::text, "// no warning of JSON is refused\n{}"));
}

TEST(ContentPolicy, SchemasApplyToOldVersionsAndEndAtTheDeadline) {
  state::Schema any;
  any.content = R"({"required": ["port"]})";
  const ContentPolicy rules{.key = ConfigKey::parse("prod/shop/default/a.yaml").value(), .schemas = {&any}};
  EXPECT_TRUE(check_schemas(rules, Format::text, "port: 1\n", "release 1"));
  EXPECT_FALSE(check_schemas(rules, Format::text, "host: a\n", "release 1"));
  ManualClock clock;
  const auto late = warnings_in(rules, Format::yaml, "port: 1\n", Deadline(clock, clock.now()));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::timeout);
}

TEST(ContentPolicy, SchemasUseTheReadersThatAreSetAndNotThoseThatANodeHasSeen) {
  state::Schema text;
  text.content = R"({"properties": {"mode": {"type": "string"}}})";
  ContentPolicy rules{.key = ConfigKey::parse("prod/shop/default/a.yaml").value(),
                      .seen = {*lint::parse_reader("js-yaml")},
                      .schemas = {&text}};
  EXPECT_FALSE(warnings_in(rules, Format::yaml, "mode: off\n"));
  rules.readers = rules.seen;
  EXPECT_TRUE(warnings_in(rules, Format::yaml, "mode: off\n"));
}

TEST(ContentPolicy, ErrorsAfterManyWarningsAreFound) {
  std::string content;
  for (int i = 0; i < 200; ++i)
    content += "a" + std::to_string(i) + ": 0644\n";
  const ContentPolicy rules{.key = ConfigKey::parse("prod/shop/default/a.yaml").value(),
                            .readers = {},
                            .seen = {},
                            .refused = {"yaml-yes-no"}};
  EXPECT_TRUE(warnings_in(rules, Format::yaml, content));
  const auto refused = warnings_in(rules, Format::yaml, content + "country: NO\n");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("line 201, column 10: ")) << refused.error().message;
}

}  // namespace
}  // namespace cc::service
