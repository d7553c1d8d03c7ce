// Compares responses.
#include "client/importers/verification.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "client/importers/server.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

// null if the text is no JSON.
json::value json_in(std::string_view text) {
  boost::system::error_code broken;
  return json::parse(text, broken);
}

const json::object* object_in(const json::value& object, std::string_view member) {
  const json::value* const value = object.is_object() ? object.get_object().if_contains(member) : nullptr;
  return value != nullptr ? value->if_object() : nullptr;
}

// "hosts" for "hosts[1].name", and for "hosts".
std::string_view outside_of_lists(std::string_view key) {
  for (std::size_t at = key.find('['); at != std::string_view::npos; at = key.find('[', at + 1)) {
    const std::size_t end = key.find_first_not_of("0123456789", at + 1);
    if (end != std::string_view::npos && end != at + 1 && key[end] == ']') return key.substr(0, at);
  }
  return key;
}

// As Spring Boot binds them: the first source with a key wins, and a list comes from one source. This does not use the
// merge of the server, which it must check.
std::optional<Content> spring_content(const json::value& body) {
  if (!body.is_object() || !body.get_object().contains("propertySources")) return std::nullopt;
  Content content{.exists = true};
  std::set<std::string_view> taken;
  for (const json::value& source : array_of(body, "propertySources")) {
    const json::object* const keys = object_in(source, "source");
    if (keys == nullptr) return std::nullopt;
    for (const auto& [key, value] : *keys) {
      if (!taken.contains(outside_of_lists(key))) content.keys.emplace(key, value);
    }
    for (const auto& member : *keys)
      taken.insert(outside_of_lists(member.key()));
  }
  // It selects a document and is no value. Our server leaves it out, because Spring Boot 3 refuses it.
  std::erase_if(content.keys, [](const auto& each) { return outside_of_lists(each.first) == "spring.profiles"; });
  return content;
}

std::optional<Content> apollo_content(const json::value& body) {
  const json::object* const keys = object_in(body, "configurations");
  if (keys == nullptr) return std::nullopt;
  Content content{.exists = true};
  for (const auto& [key, value] : *keys)
    content.keys.emplace(key, value);
  return content;
}

std::optional<Content> consul_content(const json::value& body) {
  if (array_of(body).size() != 1) return std::nullopt;
  const json::value& entry = array_of(body).front();
  std::optional<std::string> value = from_base64(text_of(entry, "Value"));
  if (!value) return std::nullopt;
  return Content{.exists = true, .keys = {{"Flags", json::value(text_of(entry, "Flags"))}}, .text = *std::move(value)};
}

std::string_view json_type(const json::value& value) {
  if (value.is_number()) return value.is_double() ? "number" : "integer";
  return value.is_bool() ? "boolean" : json::to_string(value.kind());
}

std::size_t first_different_line(std::string_view a, std::string_view b) {
  return static_cast<std::size_t>(std::count(a.begin(), std::ranges::mismatch(a, b).in1, '\n')) + 1;
}

// The parameters of /v1/cs/configs, with their names in Nacos 3.
std::string query_of_nacos_3(const ClientRead& read) {
  std::string query = read.old_target.substr(read.old_target.find('?'));
  for (const auto& [before, now] : {std::pair<std::string_view, std::string_view>{"&group=", "&groupName="},
                                    std::pair<std::string_view, std::string_view>{"&tenant=", "&namespaceId="}})
    query.replace(query.find(before), before.size(), now);
  return query;
}

}  // namespace

std::optional<Content> content_of(ResponseForm form, const http::ClientResponse& response) {
  if (response.status == 404) return Content{};
  if (response.status != 200) return std::nullopt;
  switch (form) {
    case ResponseForm::spring_environment:
      return spring_content(json_in(response.body));
    case ResponseForm::apollo_namespace:
      return apollo_content(json_in(response.body));
    case ResponseForm::consul_entry:
      return consul_content(json_in(response.body));
    case ResponseForm::text:
      break;
  }
  return Content{.exists = true, .text = response.body};
}

std::vector<Difference> compare_contents(const std::string& read, const Content& before, const Content& now) {
  using enum Difference::Kind;
  if (before.exists != now.exists) return {{.read = read, .kind = before.exists ? missing : extra}};
  std::vector<Difference> out;
  if (before.text != now.text)
    out.push_back({.read = read, .kind = text, .detail = std::to_string(first_different_line(before.text, now.text))});
  for (const auto& [key, old_value] : before.keys) {
    const auto found = now.keys.find(key);
    if (found == now.keys.end()) {
      out.push_back({.read = read, .kind = missing, .key = key});
    } else if (json_type(old_value) != json_type(found->second)) {
      out.push_back({.read = read,
                     .kind = type,
                     .key = key,
                     .detail = fmt::format("{} -> {}", json_type(old_value), json_type(found->second))});
    } else if (old_value != found->second) {
      out.push_back({.read = read, .kind = value, .key = key});
    }
  }
  for (const auto& each : now.keys) {
    if (!before.keys.contains(each.first)) out.push_back({.read = read, .kind = extra, .key = each.first});
  }
  return out;
}

Result<ReadOutcome> verify_read(const ClientRead& read, const SendRead& to_old_server, const SendRead& to_new_server) {
  // The body of an error may quote a config.
  const auto failed = [&](Difference::Kind kind, const http::ClientResponse& response) {
    return std::vector<Difference>{{.read = read.name, .kind = kind, .detail = std::to_string(response.status)}};
  };
  std::optional<Content> before = read.known;
  if (!before) {
    TRY(const http::ClientResponse response, to_old_server(read));
    before = content_of(read.form, response);
    if (!before) return ReadOutcome{.differences = failed(Difference::Kind::old_server_failed, response)};
  }
  TRY(const http::ClientResponse response, to_new_server(read));
  const std::optional<Content> now = content_of(read.form, response);
  return ReadOutcome{.differences = now ? compare_contents(read.name, *before, *now)
                                        : failed(Difference::Kind::new_server_failed, response),
                     .existed = before->exists,
                     .keys = read.form == ResponseForm::consul_entry ? 0 : before->keys.size()};
}

Result<http::ClientResponse> read_from_nacos(Server& server, const ClientRead& read) {
  TRY(http::ClientResponse older, server.send("GET", read.old_target));
  if (older.status == 200) return older;
  TRY(http::ClientResponse newer, server.send("GET", "/v3/client/cs/config" + query_of_nacos_3(read)));
  const json::value body = json_in(newer.body);
  const json::object* const data = object_in(body, "data");
  if (newer.status != 200 || data == nullptr || !data->contains("content")) return older;
  newer.body = text_of(body.at("data"), "content");
  return newer;
}

}  // namespace cc::importers
