#include "server/service/checks/content_policy.h"

#include <gtest/gtest.h>

#include "base/clock.h"

namespace cc::service {
namespace {

// yaml-case is only for Go parsers that are named. Two nodes may have seen different clients.
TEST(ContentPolicy, WarningsForParsersOfSeenClientsAreNotRefused) {
  constexpr std::string_view kContent = "port: 1\nPort: 2\ncountry: NO\n";
  const lint::ParserSpecs go{*lint::resolve_parser("go-yaml")};
  ContentPolicy rules{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value(),
                      .parsers = {},
                      .detected_parsers = go,
                      .refused_warnings = {"yaml-case"}};
  const std::vector<lint::Problem> seen = lint_content(rules, ConfigFormat::yaml, kContent);
  ASSERT_EQ(seen.size(), 1);
  EXPECT_EQ(seen[0].code, "yaml-case");
  EXPECT_EQ(seen[0].severity, lint::Severity::warning);

  rules.parsers = go;
  const std::vector<lint::Problem> named = lint_content(rules, ConfigFormat::yaml, kContent);
  ASSERT_EQ(named.size(), 1);
  EXPECT_EQ(named[0].severity, lint::Severity::error);
}

TEST(ContentPolicy, ReadersDoNotLiftARefusal) {
  ContentPolicy rules{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value(),
                      .parsers = {*lint::resolve_parser("js-yaml")}};
  EXPECT_TRUE(lint_content(rules, ConfigFormat::yaml, "country: NO\n").empty());
  rules.refused_warnings = {"all"};
  EXPECT_FALSE(enforce_content_policy(rules, ConfigFormat::yaml, "country: NO\n"));
}

TEST(ContentPolicy, AnotherFormatDoesNotLiftARefusal) {
  ContentPolicy rules{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value(),
                      .refused_warnings = {"yaml-yes-no"}};
  EXPECT_FALSE(enforce_content_policy(rules, ConfigFormat::properties, "country: NO\n"));
  EXPECT_FALSE(enforce_content_policy(rules, ConfigFormat::text, "country: NO\na: 1\na: 2\n"));
  rules.address.name = "a.json";
  EXPECT_TRUE(enforce_content_policy(rules, ConfigFormat::text, "// no warning of JSON is refused\n{}"));
}

TEST(ContentPolicy, SchemasApplyToOldVersionsAndEndAtTheDeadline) {
  state::Schema any;
  any.content = R"({"required": ["port"]})";
  const ContentPolicy rules{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value(), .schemas = {&any}};
  EXPECT_TRUE(check_schemas(rules, ConfigFormat::text, "port: 1\n", "release 1"));
  EXPECT_FALSE(check_schemas(rules, ConfigFormat::text, "host: a\n", "release 1"));
  ManualClock clock;
  const auto late = enforce_content_policy(rules, ConfigFormat::yaml, "port: 1\n", Deadline(clock, clock.now()));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::timeout);
}

TEST(ContentPolicy, SchemasUseTheReadersThatAreSetAndNotThoseThatANodeHasSeen) {
  state::Schema text;
  text.content = R"({"properties": {"mode": {"type": "boolean"}}})";
  ContentPolicy rules{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value(),
                      .detected_parsers = {*lint::resolve_parser("js-yaml")},
                      .schemas = {&text}};
  EXPECT_TRUE(enforce_content_policy(rules, ConfigFormat::yaml, "mode: off\n"));
  rules.parsers = rules.detected_parsers;
  EXPECT_FALSE(enforce_content_policy(rules, ConfigFormat::yaml, "mode: off\n"));
}

TEST(ContentPolicy, ErrorsAfterManyWarningsAreFound) {
  std::string content;
  for (int i = 0; i < 200; ++i)
    content += "a" + std::to_string(i) + ": 0644\n";
  const ContentPolicy rules{.address = ConfigAddress::parse("prod/shop/default/a.yaml").value(),
                            .parsers = {},
                            .detected_parsers = {},
                            .refused_warnings = {"yaml-yes-no"}};
  EXPECT_TRUE(enforce_content_policy(rules, ConfigFormat::yaml, content));
  const auto refused = enforce_content_policy(rules, ConfigFormat::yaml, content + "country: NO\n");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("line 201, column 10: ")) << refused.error().message;
}

}  // namespace
}  // namespace cc::service
