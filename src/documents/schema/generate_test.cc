#include "documents/schema/generate.h"

#include <chrono>
#include <vector>

#include <gtest/gtest.h>

#include "documents/schema/schema.h"

namespace cc::schema {
namespace {

constexpr std::string_view kBegin = R"({"$schema":"https://json-schema.org/draft/2020-12/schema",)";

std::string proposed(const std::vector<ConfigSample>& samples) {
  const auto text = infer_schema(samples);
  if (!text) return text.error().message;
  const auto schema = Schema::parse(*text);
  EXPECT_TRUE(schema) << *text;
  for (const ConfigSample& sample : samples)
    EXPECT_TRUE(schema->validate(sample.format, sample.content).empty()) << "each sample satisfies what is made of it";
  EXPECT_TRUE(text->starts_with(kBegin));
  return text->substr(std::min(kBegin.size(), text->size()));
}

TEST(Propose, DerivesTypesAndRequiredKeys) {
  EXPECT_EQ(
      proposed({{ConfigFormat::yaml, "port: 80\nhost: a\nratio: 1\n"},
                {ConfigFormat::json, R"({"port": 90, "ratio": 0.5, "on": true})"}}),
      R"("type":"object","properties":{"port":{"type":"integer"},"host":{"type":"string"},"ratio":{"type":"number"},)"
      R"("on":{"type":"boolean"}},"required":["port","ratio"]})");
}

TEST(Propose, CombinesTheItemsOfAList) {
  EXPECT_EQ(proposed({{ConfigFormat::yaml, "users: [{name: a, age: 1}, {name: b}]\n"}}),
            R"("type":"object","properties":{"users":{"type":"array","items":{"type":"object","properties":{)"
            R"("name":{"type":"string"},"age":{"type":"integer"}},"required":["name"]}}},"required":["users"]})");
}

TEST(Propose, ReadsPropertiesLikeSpring) {
  EXPECT_EQ(proposed({{ConfigFormat::properties, "a.port=80\na.name=x\n"}}),
            R"("type":"object","properties":{"a":{"type":"object","properties":{"port":{"type":"integer"},)"
            R"("name":{"type":"string"}},"required":["port","name"]}},"required":["a"]})");
}

// For other texts, the possible values are unknown.
TEST(Propose, EnumeratesOnlyLogLevels) {
  EXPECT_EQ(
      proposed({{ConfigFormat::yaml, "level: INFO\nmode: fast\n"}}),
      R"("type":"object","properties":{"level":{"type":"string","enum":["OFF","FATAL","ERROR","WARN","INFO","DEBUG",)"
      R"("TRACE"]},"mode":{"type":"string"}},"required":["level","mode"]})");
}

TEST(Propose, GivesPlaceholdersNoType) {
  EXPECT_EQ(proposed({{ConfigFormat::yaml, "port: ${PORT}\n"}}),
            R"("type":"object","properties":{"port":{}},"required":["port"]})");
}

TEST(Propose, RejectsDeeplyNestedConfigs) {
  std::string content = "1";
  for (int i = 0; i < 90; ++i)
    content = "{\"a\":" + content + "}";
  EXPECT_EQ(infer_schema(std::vector<ConfigSample>{{ConfigFormat::json, content}}).error().code, Code::exhausted);
}

TEST(Propose, RejectsConfigsWithoutKeys) {
  EXPECT_EQ(infer_schema(std::vector<ConfigSample>{{ConfigFormat::yaml, "[1]"}}).error().code, Code::invalid_argument);
  EXPECT_EQ(infer_schema(std::vector<ConfigSample>{}).error().code, Code::invalid_argument);
}

TEST(Propose, EndsAtItsDeadline) {
  const ManualClock clock;
  const Deadline passed(clock, clock.now() - std::chrono::seconds(1));
  EXPECT_EQ(infer_schema(std::vector<ConfigSample>{{ConfigFormat::json, R"({"a":1})"}}, passed).error().code,
            Code::timeout);
}

}  // namespace
}  // namespace cc::schema
