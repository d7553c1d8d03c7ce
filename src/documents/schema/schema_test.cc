#include "documents/schema/schema.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/schema/errors.h"
#include "documents/schema/schema_test.h"

namespace cc::schema {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string error(std::string_view schema) {
  const auto parsed = Schema::parse(schema);
  EXPECT_FALSE(parsed);
  return parsed ? "" : parsed.error().message;
}

constexpr std::string_view kServer = R"({
  "type": "object",
  "properties": {
    "server": {
      "type": "object",
      "properties": {
        "port": {"type": "integer", "minimum": 1, "maximum": 65535},
        "hosts": {"type": "array", "items": {"type": "string", "pattern": "^[a-z]+$"}, "minItems": 1},
        "tls": {"type": "boolean"}
      },
      "required": ["port"],
      "additionalProperties": false
    }
  },
  "required": ["server"]
})";

MessageArg port_not_integer() {
  return errors::ViolationWrongValue{.subject = "server.port", .expected = errors::DescribedInteger{}};
}

// An item of problem_messages(). `value` is the offending value as it is printed, if it is.
std::string violation_at(int line, int column, const MessageArg& violation, std::string_view value = {}) {
  return fmt::format("{}:{}: {}{}", line, column, english_message(violation),
                     value.empty() ? std::string() : english_message(errors::ViolatingValue{.value = value}));
}

TEST(Schema, ReportsEachProblemWithPositionAndRequirement) {
  EXPECT_THAT(
      problem_messages(kServer, "server:\n  port: eighty\n  hosts: [a, B1]\n  tls: 1\n  prot: 1\n"),
      ElementsAre(
          violation_at(2, 9, port_not_integer(), "\"eighty\""),
          violation_at(3, 14, errors::ViolationPattern{.subject = "server.hosts[1]", .pattern = "^[a-z]+$"}, "\"B1\""),
          violation_at(
              4, 8, errors::ViolationWrongValue{.subject = "server.tls", .expected = errors::DescribedBoolean{}}, "1"),
          violation_at(5, 3, errors::ViolationMisspelledKey{.subject = "server.prot", .name = "port"})));
  EXPECT_THAT(problem_messages(kServer, "server:\n  port: 0\n  hosts: []\n"),
              ElementsAre(violation_at(2, 9, errors::ViolationMinimum{.subject = "server.port", .limit = 1}, "0"),
                          violation_at(3, 3, errors::ViolationMinItems{.subject = "server.hosts", .limit = 1}, "0")));
  EXPECT_THAT(problem_messages(kServer, "other: 1\nserver:\n  tls: true\n"),
              ElementsAre(violation_at(2, 1, errors::ViolationRequired{.subject = "server.port"})));
  EXPECT_THAT(problem_messages(kServer, "other: 1\n"),
              ElementsAre(violation_at(1, 1, errors::ViolationRequired{.subject = "server"})));
  EXPECT_THAT(problem_messages(kServer, "server:\n  port: 80\n"), IsEmpty());
}

TEST(Schema, ComparesNumbersBeyondTheRangeOfADouble) {
  constexpr std::string_view kBounded = R"({"properties": {"a": {"minimum": -1, "maximum": 1}}})";
  EXPECT_THAT(problem_messages(kBounded, "a: 1.0e-999\n"), IsEmpty());
  EXPECT_THAT(problem_messages(kBounded, "a: 1.0e+999\n"), testing::SizeIs(1));
}

TEST(Schema, AppliesEquallyToEachFormat) {
  EXPECT_THAT(problem_messages(kServer, R"({"server": {"port": "80"}})", ConfigFormat::json),
              ElementsAre(violation_at(1, 21, port_not_integer(), "\"80\"")));
  EXPECT_THAT(problem_messages(kServer, "\xEF\xBB\xBF{\"server\":\n{\"port\": 1.5}}", ConfigFormat::json),
              ElementsAre(violation_at(2, 10, port_not_integer(), "1.5")));
  EXPECT_THAT(problem_messages(kServer, "[server]\nport = \"80\"\n", ConfigFormat::toml),
              ElementsAre(violation_at(2, 8, port_not_integer(), "\"80\"")));
  EXPECT_THAT(problem_messages(kServer, "# one\nserver.port=eighty\n", ConfigFormat::properties),
              ElementsAre(violation_at(2, 13, port_not_integer(), "\"eighty\"")));
}

TEST(Schema, DoesNotApplyToTextAndXml) {
  EXPECT_THAT(problem_messages(kServer, "anything", ConfigFormat::text), IsEmpty());
  EXPECT_THAT(problem_messages(kServer, "<a/>", ConfigFormat::xml), IsEmpty());
}

TEST(Schema, ReportsMissingKeysInAnEmptyDocument) {
  EXPECT_THAT(problem_messages(kServer, ""),
              ElementsAre(violation_at(1, 1, errors::ViolationRequired{.subject = "server"})));
  EXPECT_THAT(problem_messages(R"({"type": "object"})", ""), IsEmpty());
}

TEST(Schema, ConvertsPropertiesToTheRequiredType) {
  EXPECT_THAT(problem_messages(kServer, "server.port=80\nserver.hosts=a,b\nserver.tls=on\n", ConfigFormat::properties),
              IsEmpty());
  EXPECT_THAT(problem_messages(kServer, "server.port=80\nserver.hosts[0]=a\n", ConfigFormat::properties), IsEmpty());
  EXPECT_THAT(problem_messages(kServer, "server.port=0\n", ConfigFormat::properties),
              ElementsAre(violation_at(1, 13, errors::ViolationMinimum{.subject = "server.port", .limit = 1}, "0")));
  constexpr std::string_view kCode = R"({"properties": {"code": {"type": "string", "maxLength": 3}}})";
  EXPECT_THAT(problem_messages(kCode, "code=123\n", ConfigFormat::properties), IsEmpty());
  EXPECT_THAT(problem_messages(kCode, "code=1234\n", ConfigFormat::properties),
              ElementsAre(violation_at(1, 6, errors::ViolationMaxLength{.subject = "code", .limit = 3}, "4")));
  EXPECT_THAT(problem_messages(R"({"properties": {"n": {"enum": [1, "a"]}}})", "n=1\n", ConfigFormat::properties),
              IsEmpty());
  EXPECT_THAT(problem_messages(R"({"properties": {"n": {"minLength": 5}}})", "n=abc\n", ConfigFormat::properties),
              ElementsAre(violation_at(1, 3, errors::ViolationMinLength{.subject = "n", .limit = 5}, "3")));
  EXPECT_THAT(
      problem_messages(R"({"not": {"properties": {"n": {"type": "integer"}}}})", "n=x\n", ConfigFormat::properties),
      IsEmpty());
}

TEST(Schema, AcceptsDotsInKeysOfAMapInProperties) {
  constexpr std::string_view kLevels =
      R"({"properties": {"level": {"additionalProperties": {"enum": ["info", "debug"]}}}})";
  EXPECT_THAT(problem_messages(kLevels, "level.org.example=info\nlevel.root=debug\n", ConfigFormat::properties),
              IsEmpty());
  EXPECT_THAT(problem_messages(kLevels, "level.org.example=loud\n", ConfigFormat::properties),
              ElementsAre("1:19: level.org.example must be one of \"info\", \"debug\", not \"loud\""));
}

TEST(Schema, IgnoresPlaceholders) {
  EXPECT_THAT(problem_messages(kServer, "server:\n  port: ${PORT:8080}\n"), IsEmpty());
  EXPECT_THAT(problem_messages(kServer, "server.port=${PORT}\n", ConfigFormat::properties), IsEmpty());
  EXPECT_THAT(problem_messages(R"({"not": {"properties": {"a": {"const": 1}}, "required": ["a"]}})", "a: ${A}\n"),
              IsEmpty());
  EXPECT_THAT(problem_messages(R"({"properties": {"key": {"minLength": 200}}})", "key: SEALED(AAAA)\n"), IsEmpty());
}

TEST(Schema, AppliesNoBranchIfAPlaceholderDecidesTheCondition) {
  constexpr std::string_view kTls = R"({"if": {"properties": {"tls": {"const": true}}, "required": ["tls", "port"]},
                                        "then": {"required": ["cert"]}, "else": {"required": ["plain"]}})";
  EXPECT_THAT(problem_messages(kTls, "port: 1\ntls: ${TLS:false}\n"), IsEmpty());
  EXPECT_THAT(problem_messages(kTls, "port: ${PORT}\ntls: true\n"),
              ElementsAre(violation_at(1, 1, errors::ViolationRequired{.subject = "cert"})));
  EXPECT_THAT(problem_messages(kTls, "tls: ${TLS:false}\n"),
              ElementsAre(violation_at(1, 1, errors::ViolationRequired{.subject = "plain"})))
      << "false without a port";
}

TEST(Schema, IgnoresPlaceholdersInListsThatAreComparedOrCounted) {
  constexpr std::string_view kOneLeader = R"({"contains": {"const": "leader"}, "maxContains": 1})";
  EXPECT_THAT(problem_messages(kOneLeader, "- leader\n- ${ROLE}\n"), IsEmpty());
  EXPECT_THAT(problem_messages(kOneLeader, "- ${ROLE}\n"), IsEmpty());
  EXPECT_EQ(problem_messages(kOneLeader, "- leader\n- ${ROLE}\n- leader\n").size(), 1);
  EXPECT_THAT(problem_messages(R"({"const": [1, 2]})", "- 1\n- ${B}\n"), IsEmpty());
  EXPECT_EQ(problem_messages(R"({"enum": [1, 2]})", "- ${B}\n").size(), 1) << "a list is no number";
}

TEST(Schema, AcceptsNamedGroupsInPatterns) {
  constexpr std::string_view kVersion = R"x({"pattern": "^(?<major>[0-9]+)[.](?<$minor>[0-9]+)[(?<a>]?$"})x";
  EXPECT_THAT(problem_messages(kVersion, "'1.2'"), IsEmpty());
  EXPECT_THAT(problem_messages(kVersion, "1.2a"), IsEmpty()) << "between brackets it is no group";
  EXPECT_EQ(problem_messages(kVersion, "one").size(), 1);
  for (const char* schema : {R"x({"pattern": "(?<=a>)b"})x", R"x({"pattern": "(?<a>b)\\k<a>"})x"})
    EXPECT_FALSE(Schema::parse(schema)) << schema;
}

TEST(Schema, ReadsYamlAsEachReaderOfTheApplication) {
  const auto read_by = [](std::initializer_list<std::string_view> names, std::string_view content) {
    lint::ParserSpecs parsers;
    for (const std::string_view name : names)
      parsers.push_back(*lint::resolve_parser(name));
    return problem_messages(
        R"({"properties": {"on": {"type": "string"}, "mode": {"const": 644}, "tls": {"type": "boolean"}},
                        "additionalProperties": false})",
        content, ConfigFormat::yaml, true, parsers);
  };
  EXPECT_THAT(read_by({"js-yaml"}, "on: off\nmode: 0644\ntls: true\n"), IsEmpty());
  EXPECT_THAT(read_by({"js-yaml"}, "on: 2026-12-24\n"), IsEmpty());
  EXPECT_EQ(read_by({"js-yaml"}, "tls: off\n").size(), 1);
  EXPECT_THAT(read_by({"go-yaml@2"}, "tls: y\n"), IsEmpty());
  EXPECT_THAT(read_by({"js-yaml", "pyyaml"}, "mode: 0644\n"),
              ElementsAre(violation_at(1, 7, errors::ViolationWrongValue{.subject = "mode", .expected = 644}, "420")));
  EXPECT_THAT(read_by({}, "tls: off\n"), IsEmpty());
  EXPECT_THAT(read_by({"jackson"}, "tls: off\n"), IsEmpty()) << "it reads no YAML";
}

TEST(Schema, DoesNotQuoteValuesOfSecretConfigs) {
  const std::string_view content = "server:\n  port: secret\n  hosts: [SECRET]\n";
  for (const std::string& problem : problem_messages(kServer, content, ConfigFormat::yaml, false)) {
    EXPECT_THAT(problem, testing::Not(HasSubstr("secret")));
    EXPECT_THAT(problem, testing::Not(HasSubstr("SECRET")));
  }
  EXPECT_THAT(problem_messages(R"({"properties": {"a": {"minLength": 9}}})", "a: secret\n", ConfigFormat::yaml, false),
              ElementsAre(violation_at(1, 4, errors::ViolationMinLength{.subject = "a", .limit = 9})));
}

TEST(Schema, CombinesTheDocumentsOfAFile) {
  EXPECT_THAT(problem_messages(kServer, "server:\n  tls: true\n---\nserver:\n  port: 80\n"), IsEmpty());
  EXPECT_THAT(problem_messages(kServer, "server:\n  port: eighty\n---\nserver:\n  port: 80\n"),
              ElementsAre(violation_at(2, 9, port_not_integer(), "\"eighty\"")));
  EXPECT_THAT(problem_messages(kServer, "server:\n  tls: true\n---\nserver:\n  tls: false\n"),
              ElementsAre(violation_at(1, 1, errors::ViolationRequired{.subject = "server.port"})));
}

TEST(Schema, ReportsTheErrorsOfTheClosestAlternative) {
  constexpr std::string_view kPort = R"({"properties": {"port": {"anyOf": [{"type": "integer"}, {"type": "null"}]}}})";
  EXPECT_THAT(problem_messages(kPort, "port: x\n"), ElementsAre("1:7: port must be an integer or null, not \"x\""));
  constexpr std::string_view kStore = R"({"properties": {"store": {"oneOf": [
      {"type": "string"},
      {"type": "object", "required": ["url"], "properties": {"url": {"type": "string"}}}]}}})";
  EXPECT_THAT(
      problem_messages(kStore, "store:\n  url: 5\n"),
      ElementsAre(violation_at(
          2, 8, errors::ViolationWrongValue{.subject = "store.url", .expected = errors::DescribedString{}}, "5")));
  constexpr std::string_view kOneOfSchema = R"({"oneOf": [{"required": ["a"]}, {"required": ["b"]}]})";
  EXPECT_THAT(problem_messages(kOneOfSchema, "a: 1\nb: 2\n"),
              ElementsAre("1:1: " +
                          english_message(errors::ViolationOneOf{.subject = errors::ViolatingDocument{}, .count = 2})));
}

TEST(Schema, ResolvesOnlyReferencesWithinTheDocument) {
  constexpr std::string_view kTree = R"({"$defs": {"node": {"type": "object", "properties": {
      "children": {"type": "array", "items": {"$ref": "#/$defs/node"}}, "name": {"type": "string"}}}},
      "$ref": "#/$defs/node"})";
  EXPECT_THAT(problem_messages(kTree, "children: [{children: [{name: 1}]}]\n"),
              ElementsAre(violation_at(1, 31,
                                       errors::ViolationWrongValue{.subject = "children[0].children[0].name",
                                                                   .expected = errors::DescribedString{}},
                                       "1")));
  EXPECT_EQ(error(R"({"properties": {"a": {"$ref": "https://example.com/a.json"}}})"),
            english_message(errors::AtSchemaPointer{.pointer = "/properties/a"}) + ": " +
                english_message(errors::SchemaReferenceExternal{.reference = "https://example.com/a.json"}));
  EXPECT_EQ(error(R"({"$ref": "#/definitions/none"})"),
            english_message(errors::SchemaReferenceNotFound{.reference = "#/definitions/none"}));
}

TEST(Schema, RejectsInvalidSchemas) {
  EXPECT_THAT(error("{\"type\": \"object\",}"), HasReason("schema_not_json"));
  EXPECT_THAT(error(R"({"properties": {"a": {"type": "int"}}})"),
              HasReason("schema_keyword_invalid", {{"context", errors::AtSchemaPointer{.pointer = "/properties/a"}},
                                                   {"keyword", "type"},
                                                   {"expected", errors::KeywordTakesTypes{}}}));
  EXPECT_EQ(error(R"({"required": true})"), english_message(errors::SchemaKeywordInvalid{
                                                .keyword = "required", .expected = errors::KeywordTakesNames{}}));
  EXPECT_EQ(error("[]"), english_message(errors::SchemaNotObject{}));
  EXPECT_THAT(error(R"({"$schema": "http://json-schema.org/draft-03/schema#"})"), HasReason("schema_draft_unknown"));
  EXPECT_EQ(error(R"({"unevaluatedProperties": false})"),
            english_message(errors::SchemaKeywordNotSupported{.keyword = "unevaluatedProperties",
                                                              .instead = "additionalProperties"}));
  EXPECT_THAT(error(R"x({"pattern": "^(?!x)"})x"), HasReason("schema_pattern_invalid"));
}

// --- hostile schemas and documents ---

TEST(Schema, RejectsInfiniteRecursion) {
  EXPECT_THAT(error(R"({"$ref": "#"})"), HasReason("schema_endless"));
  EXPECT_THAT(error(R"({"$defs": {"a": {"allOf": [{"$ref": "#/$defs/b"}]}, "b": {"not": {"$ref": "#/$defs/a"}}},
                          "properties": {"x": {"$ref": "#/$defs/a"}}})"),
              HasReason("schema_endless"));
  std::string chain = R"({"$ref": "#/$defs/s0", "$defs": {)";
  for (int i = 0; i < 4000; ++i)
    chain += fmt::format(R"("s{}": {{"$ref": "#/$defs/s{}"}}, )", i, i + 1);
  EXPECT_THAT(error(chain + R"("s4000": {}}})"), HasReason("schema_endless"));
}

TEST(Schema, MatchesPatternsInLinearTime) {
  const std::string schema = R"({"properties": {"a": {"pattern": "^(a+)+$"}}})";
  EXPECT_EQ(problem_messages(schema, "a: " + std::string(500'000, 'a') + "!\n").size(), 1);
  EXPECT_THAT(error(R"({"pattern": "((a{1,100}){1,100}){1,100}"})"), HasReason("schema_pattern_too_large"));
}

// Each schema refers twice to the next one, so the number of steps grows exponentially.
TEST(Schema, HandlesDeepDocumentsAndSchemas) {
  constexpr std::string_view kDeep =
      R"({"$defs": {"n": {"allOf": [{"anyOf": [{"oneOf": [{"additionalProperties": {"$ref": "#/$defs/n"},
      "items": {"$ref": "#/$defs/n"}}]}]}]}}, "$ref": "#/$defs/n"})";
  const std::string content = std::string(99, '[') + std::string(99, ']');
  EXPECT_THAT(problem_messages(kDeep, content), ElementsAre(HasReason("violation_too_deep")));
  constexpr std::string_view kUsual = R"({"items": {"$ref": "#"}, "type": "array"})";
  EXPECT_THAT(problem_messages(kUsual, content), IsEmpty());
}

TEST(Schema, LimitsTheSize) {
  EXPECT_EQ(Schema::parse(std::string(kMaxSchemaBytes + 1, ' ')).error().code, Code::exhausted);
  std::string many = R"({"properties": {)";
  for (int i = 0; i < 6000; ++i)
    many += fmt::format(R"("p{}": {{}}, )", i);
  EXPECT_EQ(Schema::parse(many + R"("last": {}}})").error().code, Code::exhausted);
}

TEST(Schema, CombinesSeveralSchemas) {
  const std::vector<std::string_view> texts{
      R"({"$defs": {"n": {"type": "integer"}}, "properties": {"a": {"$ref": "#/$defs/n"}}})", R"({"required": ["b"]})"};
  EXPECT_THAT(problem_messages(combine_schemas(texts), "a: x\n"),
              ElementsAre(violation_at(1, 1, errors::ViolationRequired{.subject = "b"}),
                          violation_at(
                              1, 4, errors::ViolationWrongValue{.subject = "a", .expected = errors::DescribedInteger{}},
                              "\"x\"")));
  EXPECT_EQ(combine_schemas({}), "{}");
  EXPECT_EQ(combine_schemas(std::span(texts).first(1)), texts[0]);
}

TEST(Schema, MatchesKeysAsTheParserOfTheApplicationDoes) {
  constexpr auto kSchema = R"({"required": ["shop"], "properties": {"shop": {"required": ["max-items"],
      "additionalProperties": false, "properties": {"max-items": {"type": "integer"}}}}})";
  const auto count = [&](ConfigFormat format, std::string_view content, std::string_view parser) {
    return problem_messages(kSchema, content, format, true, {*lint::resolve_parser(parser)}).size();
  };
  for (const auto& [format, key] : {std::pair(ConfigFormat::properties, "shop.maxItems="),
                                    {ConfigFormat::yaml, "shop:\n  max_items: "},
                                    {ConfigFormat::yaml, "shop.maxItems: "},
                                    {ConfigFormat::env, "SHOP_MAXITEMS="}}) {
    EXPECT_EQ(count(format, key + std::string("60"), "spring-boot"), 0) << key;
    EXPECT_EQ(count(format, key + std::string("many"), "spring-boot"), 1) << key;
  }
  EXPECT_EQ(count(ConfigFormat::yaml, "shop:\n  maxItems: 60", "pyyaml"), 2);
  EXPECT_EQ(count(ConfigFormat::json, R"({"Shop": {"MAX-items": 60}})", "go-json"), 0);
  EXPECT_EQ(count(ConfigFormat::json, R"({"Shop": {"maxItems": 60}})", "go-json"), 2);
}

}  // namespace
}  // namespace cc::schema
