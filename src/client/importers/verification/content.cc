#include "client/importers/verification/content.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "client/importers/server.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"

namespace cc::verification {
namespace {

namespace json = boost::json;
using importers::array_of;
using importers::text_of;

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
  if (!member_in(body, "propertySources").is_array()) return std::nullopt;
  Content content{.exists = true};
  // spring.profiles selects a document and is no value. Our server leaves it out, because Spring Boot 3 refuses it.
  std::set<std::string_view> taken{"spring.profiles"}, overridden;
  for (const json::value& source : array_of(body, "propertySources")) {
    const json::object* const keys = member_in(source, "source").if_object();
    if (keys == nullptr) return std::nullopt;
    std::vector<std::string>& order = content.orders.emplace_back();
    for (const auto& [key, value] : *keys) {
      if (taken.contains(outside_of_lists(key))) {
        overridden.insert(outside_of_lists(key));
      } else {
        content.keys.emplace(key, value);
        order.emplace_back(key);
      }
    }
    for (const auto& member : *keys)
      taken.insert(outside_of_lists(member.key()));
  }
  // Their position depends on how a server divides a file into sources.
  for (std::vector<std::string>& order : content.orders)
    std::erase_if(order, [&](const std::string& key) { return overridden.contains(outside_of_lists(key)); });
  return content;
}

std::optional<Content> object_content(const json::value& keys) {
  return keys.is_object() ? std::optional(content_of_keys(keys.get_object())) : std::nullopt;
}

// Without an order: Apollo writes these files from a hash table.
Content properties_content(const std::string& text) {
  Content content{.exists = true};
  if (!check_format(Format::properties, text)) return {.exists = true, .text = text};
  const Result<FlatDocuments> documents = flatten(Format::properties, text);
  if (!documents) return {.exists = true, .text = text};
  for (const FlatDocument& document : *documents) {
    for (const FlatKey& each : document.keys)
      content.keys[each.key] = each.value;
  }
  return content;
}

// A server with the encryption plugin sends the decrypted text, but the key and the MD5 of the encrypted one.
Content nacos_content(const http::ClientResponse& response) {
  const std::string_view stored_md5 = response.header("Content-MD5");
  const bool is_decrypted = !stored_md5.empty() && stored_md5 != md5_hex(response.body);
  return {.exists = true,
          .text = response.body,
          .type = std::string(response.header("Config-Type")),
          .data_key = std::string(is_decrypted ? "" : response.header("Encrypted-Data-Key"))};
}

std::optional<Content> nacos_3_content(const json::value& body) {
  constexpr std::string_view kCodeNotFound = "20004";
  if (text_of(body, "code") == kCodeNotFound) return Content{};
  const json::value data = member_in(body, "data");
  if (!member_in(data, "content").is_string()) return std::nullopt;
  return Content{.exists = true,
                 .text = text_of(data, "content"),
                 .type = text_of(data, "contentType"),
                 .data_key = text_of(data, "encryptedDataKey")};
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

// The first key that now comes before the one that it followed.
std::optional<std::string> first_moved_key(const Content& before, const Content& now) {
  std::map<std::string_view, std::size_t> positions;
  for (const std::vector<std::string>& order : now.orders) {
    for (const std::string& key : order)
      positions.emplace(key, positions.size());
  }
  for (const std::vector<std::string>& order : before.orders) {
    std::size_t last = 0;
    for (const std::string& key : order) {
      const auto found = positions.find(key);
      if (found != positions.end() && found->second < std::exchange(last, found->second)) return key;
    }
  }
  return std::nullopt;
}

}  // namespace

json::value json_in(std::string_view text) {
  boost::system::error_code broken;
  return json::parse(text, broken);
}

const json::value& member_in(const json::value& object, std::string_view member) {
  static const json::value kNull;
  const json::value* const value = object.is_object() ? object.get_object().if_contains(member) : nullptr;
  return value != nullptr ? *value : kNull;
}

Content content_of_keys(const json::object& keys) {
  Content content{.exists = true};
  std::vector<std::string>& order = content.orders.emplace_back();
  for (const auto& [key, value] : keys) {
    content.keys.emplace(key, value);
    order.emplace_back(key);
  }
  return content;
}

Content content_of_properties(const json::object& keys) {
  FlatKeys flat;
  flat.reserve(keys.size());
  for (const auto& [key, value] : keys)
    flat.push_back({.key = std::string(key), .value = std::string(value.as_string())});
  return properties_content(properties_text(flat));
}

std::optional<Content> content_of(Form form, const http::ClientResponse& response) {
  if (response.status == 404) return Content{};
  if (response.status != 200) return std::nullopt;
  switch (form) {
    case Form::properties:
      return properties_content(response.body);
    case Form::json_keys:
      return object_content(json_in(response.body));
    case Form::apollo_namespace:
      return object_content(member_in(json_in(response.body), "configurations"));
    case Form::consul_entry:
      return consul_content(json_in(response.body));
    case Form::nacos_config:
      return nacos_content(response);
    case Form::nacos_3_config:
      return nacos_3_content(json_in(response.body));
    case Form::spring_environment:
      return spring_content(json_in(response.body));
    case Form::text:
      break;
  }
  return Content{.exists = true, .text = response.body};
}

std::vector<Finding> compare(const Content& before, const Content& now) {
  using enum Finding::Kind;
  if (before.exists != now.exists) return {{.request = {}, .kind = before.exists ? missing : extra}};
  std::vector<Finding> out;
  const auto add = [&](Finding::Kind kind, const std::string& key, std::string detail = {}) {
    out.push_back({.request = {}, .kind = kind, .key = key, .detail = std::move(detail)});
  };
  if (before.text != now.text) add(text, "", std::to_string(first_different_line(before.text, now.text)));
  if (!before.type.empty() && before.type != now.type) add(type, "", fmt::format("{} -> {}", before.type, now.type));
  if (before.data_key != now.data_key) add(data_key, "");
  for (const auto& [key, old_value] : before.keys) {
    const auto found = now.keys.find(key);
    if (found == now.keys.end()) {
      add(missing, key);
    } else if (json_type(old_value) != json_type(found->second)) {
      add(type, key, fmt::format("{} -> {}", json_type(old_value), json_type(found->second)));
    } else if (old_value != found->second) {
      add(value, key);
    }
  }
  for (const auto& each : now.keys) {
    if (!before.keys.contains(each.first)) add(extra, each.first);
  }
  if (const auto moved = first_moved_key(before, now)) add(order, *moved);
  return out;
}

}  // namespace cc::verification
