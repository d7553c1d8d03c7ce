#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/schema/schema_test.h"

namespace cc::schema {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(Schema, StopsAfterALimitOfSteps) {
  std::string schema = R"({"$ref": "#/$defs/s0", "$defs": {)";
  for (int i = 0; i < 40; ++i)
    schema +=
        fmt::format(R"("s{0}": {{"allOf": [{{"$ref": "#/$defs/s{1}"}}, {{"$ref": "#/$defs/s{1}"}}]}}, )", i, i + 1);
  schema += R"("s40": {"type": "object"}}})";
  EXPECT_THAT(problem_messages(schema, "a: 1\n"), ElementsAre(HasReason("violation_check_too_long")));
}

TEST(Schema, HasOneBudgetForAllSchemasOfAConfig) {
  // About two million steps: a fifth of the budget.
  std::string text = R"({"$ref": "#/$defs/s0", "$defs": {)";
  for (int i = 0; i < 19; ++i)
    text += fmt::format(R"("s{0}": {{"allOf": [{{"$ref": "#/$defs/s{1}"}}, {{"$ref": "#/$defs/s{1}"}}]}}, )", i, i + 1);
  text += R"("s19": {"type": "object"}}})";
  const std::vector<std::string_view> entry(1, text), many(1000, text);
  EvaluationBudget single_budget, multiple_budget;
  EXPECT_TRUE(Schema::validate_all(entry, ConfigFormat::json, "{}", true, single_budget).empty());
  const auto found = Schema::validate_all(many, ConfigFormat::json, "{}", true, multiple_budget);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(found[0].message, HasReason("violation_check_too_long"));
}

// Comparing a long unknown key with all known ones would take minutes.
TEST(Schema, SuggestsNamesInLimitedTime) {
  std::string schema = R"({"additionalProperties": false, "properties": {)";
  for (int i = 0; i < 900; ++i)
    schema += fmt::format(R"("{}{}": {{}}, )", std::string(200, 'p'), i);
  schema += R"("port": {}}})";
  EXPECT_THAT(problem_messages(schema, R"({"prot": 1})", ConfigFormat::json),
              ElementsAre(HasReason("violation_misspelled_key", {{"name", "port"}})));
  const std::string name(1'000'000, 'x');
  EXPECT_EQ(problem_messages(schema, "{\"" + name + "\": 1}", ConfigFormat::json).size(), 1);
}

// Each message contains a path of 9 KB. The limit of the flat size allows no more such values.
TEST(Schema, DescribesALimitedNumberOfProblems) {
  std::string content = "1";
  for (int i = 0; i < 1'500; ++i)
    content += ",1";
  content = "[" + content + "]";
  for (int i = 0; i < 90; ++i)
    content.insert(0, "{\"" + std::string(100, 'k') + "\":").push_back('}');
  constexpr std::string_view kTexts = R"({"additionalProperties": {"$ref": "#"}, "items": {"type": "string"}})";
  EXPECT_EQ(problem_messages(kTexts, content, ConfigFormat::json).size(), 100);
}

}  // namespace
}  // namespace cc::schema
