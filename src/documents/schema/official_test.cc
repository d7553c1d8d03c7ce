// The official test suite of JSON Schema, for all installed drafts.
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/schema/schema.h"

namespace cc::schema {
namespace {

namespace json = boost::json;

// Errors of refused schemas: external references, and unsupported patterns and keywords.
bool can_be_refused(const std::string& message) {
  for (const char* const reason : {"schema_reference_external", "schema_keyword_not_supported",
                                   "schema_keyword_of_draft_3", "schema_pattern_invalid", "schema_draft_unknown"}) {
    if (HasReason(reason).matches(message)) return true;
  }
  return false;
}

struct Count {
  int right = 0, error = 0, refused = 0;
};

void run_group(const std::string& draft, const std::string& file, const json::object& group, Count& count) {
  const std::string name = draft + "/" + file + ": " + std::string(group.at("description").as_string());
  json::value text = group.at("schema");
  const bool is_old = draft.size() < std::string_view("draft2019-09").size();
  if (json::object* const object = text.if_object(); object != nullptr && is_old && !object->contains("$schema"))
    (*object)["$schema"] = "http://json-schema.org/draft-0" + draft.substr(draft.size() - 1) + "/schema#";
  const auto schema = Schema::parse(json::serialize(text));
  if (!schema) {
    EXPECT_TRUE(can_be_refused(schema.error().message)) << name << ": " << schema.error().message;
    ++count.refused;
    return;
  }
  for (const json::value& test : group.at("tests").as_array()) {
    const bool valid = schema->validate(ConfigFormat::json, json::serialize(test.at("data"))).empty();
    const bool right = valid == test.at("valid").as_bool();
    EXPECT_TRUE(right) << name << ": " << test.at("description");
    ++(right ? count.right : count.error);
  }
}

TEST(OfficialTests, PassUnlessTheirSchemaIsRejected) {
  const std::filesystem::path directory =
      std::getenv("JSON_SCHEMA_TESTS") ? std::getenv("JSON_SCHEMA_TESTS") : CC_JSON_SCHEMA_TESTS;
  ASSERT_TRUE(std::filesystem::exists(directory)) << "json-schema-test-suite is not installed: run script/bootstrap";
  Count count;
  for (const std::string draft : {"draft4", "draft6", "draft7", "draft2019-09", "draft2020-12"}) {
    if (!std::filesystem::exists(directory / draft)) continue;
    for (const auto& entry : std::filesystem::directory_iterator(directory / draft)) {
      if (entry.path().extension() != ".json") continue;
      std::stringstream text;
      text << std::ifstream(entry.path()).rdbuf();
      for (const json::value& group : json::parse(text.str()).as_array())
        run_group(draft, entry.path().filename().string(), group.as_object(), count);
    }
  }
  std::cout << count.right << " right, " << count.error << " wrong, " << count.refused << " schemas refused\n";
  EXPECT_GT(count.right, 500);
}

}  // namespace
}  // namespace cc::schema
