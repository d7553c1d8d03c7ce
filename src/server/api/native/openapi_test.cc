// Checks what generating openapi.json does not ensure: references, examples, and what the tables may leave out.
#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/http/message/compression.h"
#include "server/api/native/routes.h"
#include "server/api/native/test_api.h"
#include "server/service/test_node.h"

namespace cc::api::native {
namespace {

namespace json = boost::json;
using testing::ElementsAreArray;
using testing::IsEmpty;

constexpr std::array<std::string_view, 5> kMethods = {"get", "head", "put", "post", "delete"};

const json::object& document() {
  static const json::value parsed = json::parse(TestApi().get("/openapi.json").body());
  return parsed.as_object();
}

struct Operation {
  std::string path, method;
  const json::object* item = nullptr;       // the path item
  const json::object* operation = nullptr;  // the operation in it
  std::string name() const { return method + " " + path; }
};

std::vector<Operation> operations() {
  std::vector<Operation> all;
  for (const auto& [path, item] : document().at("paths").as_object()) {
    for (const auto& [method, operation] : item.as_object()) {
      if (std::ranges::find(kMethods, std::string_view(method)) == kMethods.end()) continue;
      all.push_back({.path = std::string(path),
                     .method = std::string(method),
                     .item = &item.as_object(),
                     .operation = &operation.as_object()});
    }
  }
  return all;
}

// The target of "#/components/schemas/User"; null when it does not exist.
const json::value* find(std::string_view reference) {
  if (!reference.starts_with("#/")) return nullptr;
  boost::system::error_code missing;
  const json::value* found = nullptr;
  static const json::value whole(document());
  found = whole.find_pointer(reference.substr(1), missing);
  return missing ? nullptr : found;
}

const json::object& resolve(const json::value& node) {
  const json::object& object = node.as_object();
  if (const json::value* reference = object.if_contains("$ref")) return resolve(*find(reference->as_string()));
  return object;
}

template <class Visit>
void for_each_object(const json::value& node, const Visit& visit) {
  if (node.is_object()) {
    visit(node.get_object());
    for (const auto& member : node.get_object())
      for_each_object(member.value(), visit);
  } else if (node.is_array()) {
    for (const json::value& item : node.get_array())
      for_each_object(item, visit);
  }
}

// The subset of JSON Schema that the document uses. Returns the violation, or "".
std::string violation(const json::object& schema, const json::value& value);

bool has_type(const json::value& value, std::string_view expected) {
  return (expected == "string" && value.is_string()) || (expected == "boolean" && value.is_bool()) ||
         (expected == "integer" && (value.is_int64() || value.is_uint64())) ||
         (expected == "number" && value.is_number()) || (expected == "array" && value.is_array()) ||
         (expected == "object" && value.is_object()) || (expected == "null" && value.is_null());
}

std::string type_violation(const json::object& schema, const json::value& value) {
  const json::value* type = schema.if_contains("type");
  if (type == nullptr) return "";
  const json::array single{*type};
  const bool holds =
      std::ranges::any_of(type->is_array() ? type->get_array() : single,
                          [&](const json::value& expected) { return has_type(value, expected.as_string()); });
  return holds ? "" : fmt::format("{} is not a {}", json::serialize(value), json::serialize(*type));
}

std::string member_violation(const json::object& schema, const json::object& value) {
  if (const json::value* required = schema.if_contains("required")) {
    for (const json::value& name : required->as_array()) {
      if (!value.contains(name.as_string())) return fmt::format("{} is missing", name.as_string().c_str());
    }
  }
  const json::value* properties = schema.if_contains("properties");
  if (properties == nullptr) return "";
  for (const auto& member : value) {
    const json::value* property = properties->as_object().if_contains(member.key());
    if (property == nullptr) return fmt::format("{} is not in the schema", std::string_view(member.key()));
    if (auto error = violation(resolve(*property), member.value()); !error.empty())
      return fmt::format("{}: {}", std::string_view(member.key()), error);
  }
  return "";
}

std::string violation(const json::object& schema, const json::value& value) {
  if (const json::value* choices = schema.if_contains("oneOf")) {
    const auto fits = std::ranges::count_if(
        choices->as_array(), [&](const json::value& choice) { return violation(resolve(choice), value).empty(); });
    return fits == 1 ? "" : fmt::format("fits {} of oneOf", fits);
  }
  if (auto error = type_violation(schema, value); !error.empty()) return error;
  if (const json::value* choices = schema.if_contains("enum")) {
    const auto& all = choices->as_array();
    if (std::ranges::find(all, value) == all.end()) return fmt::format("{} is none of enum", json::serialize(value));
  }
  if (value.is_object()) return member_violation(schema, value.get_object());
  if (const json::value* items = schema.if_contains("items"); items != nullptr && value.is_array()) {
    for (const json::value& item : value.get_array()) {
      if (auto error = violation(resolve(*items), item); !error.empty()) return error;
    }
  }
  return "";
}

// Converts a route pattern such as "/v1/configs/{env}/{app}/{cluster}/{name...}". OpenAPI has no syntax for a capture
// of several segments.
std::string path_template(std::string pattern) {
  if (const auto dots = pattern.find("...}"); dots != std::string::npos) pattern.erase(dots, 3);
  return pattern;
}

std::string method_name(http::Method method) {
  std::string name(http::to_string(method));
  std::ranges::transform(name, name.begin(), [](char c) { return static_cast<char>(c - 'A' + 'a'); });
  return name;
}

std::set<std::string> routes() {
  service::TestNode node;
  http::Router router;
  add_all_routes(router, node.services());
  std::set<std::string> all;
  for (const auto& [method, pattern] : router.routes())
    all.insert(method_name(method) + " " + path_template(pattern));
  return all;
}

TEST(OpenApi, HasVersion31) {
  EXPECT_EQ(document().at("openapi").as_string(), "3.1.0");
  EXPECT_EQ(document().at("info").at("title").as_string(), "config-center");
}

// RouteRegistry::add_to_openapi() adds no route.
TEST(OpenApi, DescribesOnlyWhatIsServed) {
  const std::set<std::string> served = routes();
  for (const Operation& operation : operations()) {
    const std::string name = operation.name();
    const bool is_implicit_head = name.starts_with("head ") && served.contains("get " + name.substr(5));
    EXPECT_TRUE(served.contains(name) || is_implicit_head) << name << " is described and not served";
  }
  EXPECT_GT(served.size(), 40u);
}

TEST(OpenApi, ResolvesEveryReferenceAndUsesEveryComponent) {
  std::set<std::string> referred;
  for_each_object(json::value(document()), [&](const json::object& object) {
    const json::value* reference = object.if_contains("$ref");
    if (reference == nullptr) return;
    const std::string text(reference->as_string());
    EXPECT_NE(find(text), nullptr) << text;
    referred.insert(text);
  });
  for (const auto& kind : document().at("components").as_object()) {
    if (kind.key() == "securitySchemes") continue;
    for (const auto& component : kind.value().as_object()) {
      const std::string text =
          fmt::format("#/components/{}/{}", std::string_view(kind.key()), std::string_view(component.key()));
      EXPECT_TRUE(referred.contains(text)) << text << " is used nowhere";
    }
  }
}

TEST(OpenApi, GivesEveryOperationAUniqueIdATagAndASummary) {
  std::set<std::string> ids, tags;
  for (const json::value& tag : document().at("tags").as_array())
    tags.insert(std::string(tag.at("name").as_string()));
  for (const Operation& operation : operations()) {
    ASSERT_TRUE(operation.operation->contains("operationId")) << operation.name();
    EXPECT_TRUE(ids.insert(std::string(operation.operation->at("operationId").as_string())).second) << operation.name();
    EXPECT_TRUE(tags.contains(std::string(operation.operation->at("tags").at(0).as_string()))) << operation.name();
    EXPECT_FALSE(operation.operation->at("summary").as_string().empty()) << operation.name();
  }
}

TEST(OpenApi, DescribesTheParametersOfEveryPath) {
  for (const Operation& operation : operations()) {
    std::set<std::string> expected, described;
    for (std::size_t at = operation.path.find('{'); at != std::string::npos; at = operation.path.find('{', at + 1))
      expected.insert(operation.path.substr(at + 1, operation.path.find('}', at) - at - 1));
    std::set<std::pair<std::string, std::string>> seen;
    for (const json::object* holder : {operation.item, operation.operation}) {
      const json::value* parameters = holder->if_contains("parameters");
      if (parameters == nullptr) continue;
      for (const json::value& entry : parameters->as_array()) {
        const json::object& parameter = resolve(entry);
        const std::string name(parameter.at("name").as_string()), where(parameter.at("in").as_string());
        EXPECT_TRUE(seen.emplace(where, name).second) << operation.name() << " has " << name << " twice";
        EXPECT_TRUE(parameter.contains("description") && parameter.contains("schema"))
            << operation.name() << " " << name;
        if (where == "path") described.insert(name);
        if (where == "path") EXPECT_TRUE(parameter.at("required").as_bool()) << operation.name() << " " << name;
      }
    }
    EXPECT_THAT(described, ElementsAreArray(expected)) << operation.name();
  }
}

TEST(OpenApi, DescribesTheResponsesOfEveryOperationIncludingErrors) {
  for (const Operation& operation : operations()) {
    const json::object& responses = operation.operation->at("responses").as_object();
    bool success = false;
    for (const auto& response : responses) {
      const json::object& described = resolve(response.value());
      EXPECT_FALSE(described.at("description").as_string().empty())
          << operation.name() << " " << std::string_view(response.key());
      success = success || response.key().starts_with('2');
      if (response.key() < "400") continue;
      const json::object& content = described.at("content").as_object();
      EXPECT_TRUE(content.contains("application/json")) << operation.name() << " " << std::string_view(response.key());
    }
    EXPECT_TRUE(success) << operation.name();
    for (const char* always : {"400", "500", "503"})
      EXPECT_TRUE(responses.contains(always)) << operation.name() << " lacks " << always;
    const json::value* security = operation.operation->if_contains("security");
    const bool open = security != nullptr && security->as_array().empty();
    if (!open) EXPECT_TRUE(responses.contains("401")) << operation.name();
    const bool changes = operation.method != "get" && operation.method != "head" && !open &&
                         operation.path != "/v1/watch" && operation.path != "/v1/encrypt/{env}/{app}" &&
                         operation.path != "/v1/decrypt/{env}/{app}";
    if (changes) EXPECT_TRUE(responses.contains("504")) << operation.name() << " waits for the log";
  }
}

TEST(OpenApi, HasAValidExampleForEveryBody) {
  std::vector<std::string> without;
  const auto look_at = [&](const std::string& where, const json::value& content) {
    for (const auto& media : content.as_object()) {
      if (!std::string_view(media.key()).starts_with("application/json")) continue;
      const json::object& body = media.value().as_object();
      std::vector<json::value> examples;
      if (const json::value* example = body.if_contains("example")) examples.push_back(*example);
      if (const json::value* several = body.if_contains("examples")) {
        for (const auto& entry : several->as_object())
          examples.push_back(entry.value().at("value"));
      }
      if (examples.empty()) without.push_back(where);
      for (const json::value& example : examples)
        EXPECT_EQ(violation(resolve(body.at("schema")), example), "") << where;
    }
  };
  for (const Operation& operation : operations()) {
    if (const json::value* body = operation.operation->if_contains("requestBody"))
      look_at(operation.name() + " body", body->at("content"));
    for (const auto& response : operation.operation->at("responses").as_object()) {
      const json::object& described = resolve(response.value());
      if (const json::value* content = described.if_contains("content"))
        look_at(operation.name() + " " + std::string(response.key()), *content);
    }
  }
  EXPECT_THAT(without, IsEmpty());
}

TEST(OpenApi, NamesEveryCode) {
  std::set<std::string> codes;
  for (int code = 0; code <= static_cast<int>(Code::internal); ++code)
    codes.emplace(to_string(static_cast<Code>(code)));
  std::set<std::string> described;
  for (const json::value& value : find("#/components/schemas/Error/properties/error/properties/code/enum")->as_array())
    described.emplace(value.as_string());
  EXPECT_EQ(described, codes);
}

TEST(OpenApi, IsCompressedOnce) {
  TestApi api;
  std::vector<http::Response> sent;
  for (int i = 0; i < 2; ++i) {
    http::Request request;
    request.method = http::Method::get;
    request.target = "/openapi.json";
    request.preferred_encoding = http::ContentEncoding::zstd;
    sent.push_back(api.start_request(request)->wait_for_result());
    EXPECT_EQ(sent.back().header("Content-Encoding"), "zstd");
  }
  EXPECT_EQ(sent[0].body().data(), sent[1].body().data());
}

}  // namespace
}  // namespace cc::api::native
