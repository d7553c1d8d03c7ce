#include "importers/verification/content.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"

namespace cc::verification {
namespace {

namespace json = boost::json;

// "hosts" for "hosts[1].name", and for "hosts".
std::string_view strip_list_index(std::string_view key) {
  for (std::size_t pos = key.find('['); pos != std::string_view::npos; pos = key.find('[', pos + 1)) {
    const std::size_t end = key.find_first_not_of("0123456789", pos + 1);
    if (end != std::string_view::npos && end != pos + 1 && key[end] == ']') return key.substr(0, pos);
  }
  return key;
}

// As Spring Boot binds them: the first source with a key wins, and a list comes from one source. This does not use the
// merge of the server, which it must check.
std::optional<ObservedContent> parse_spring_content(const json::value& body) {
  if (!member_or_null(body, "propertySources").is_array()) return std::nullopt;
  ObservedContent content{.exists = true};
  // spring.profiles selects a document and is not a value. Our server omits it, because Spring Boot 3 rejects it.
  std::set<std::string_view> taken{"spring.profiles"}, overridden;
  for (const json::value& source : array_or_empty(body, "propertySources")) {
    const json::object* const keys = member_or_null(source, "source").if_object();
    if (keys == nullptr) return std::nullopt;
    std::vector<std::string>& order = content.key_orders.emplace_back();
    for (const auto& [key, value] : *keys) {
      if (taken.contains(strip_list_index(key))) {
        overridden.insert(strip_list_index(key));
      } else {
        content.values_by_key.emplace(key, value);
        order.emplace_back(key);
      }
    }
    for (const auto& member : *keys)
      taken.insert(strip_list_index(member.key()));
  }
  // Their position depends on how a server divides a file into sources.
  for (std::vector<std::string>& order : content.key_orders)
    std::erase_if(order, [&](const std::string& key) { return overridden.contains(strip_list_index(key)); });
  return content;
}

std::optional<ObservedContent> parse_object_content(const json::value& keys) {
  return keys.is_object() ? std::optional(content_from_key_values(keys.get_object())) : std::nullopt;
}

// Without an order: Apollo writes these files from a hash table.
ObservedContent parse_properties_content(const std::string& text) {
  ObservedContent content{.exists = true};
  if (!validate_syntax(ConfigFormat::properties, text)) return {.exists = true, .text = text};
  const Result<FlatDocuments> documents = flatten_config(ConfigFormat::properties, text);
  if (!documents) return {.exists = true, .text = text};
  for (const FlatDocument& document : *documents) {
    for (const FlatKeyValue& entry : document.keys)
      content.values_by_key[entry.key] = entry.value;
  }
  return content;
}

// A server with the encryption plugin sends the decrypted text, but the key and the MD5 of the encrypted one.
ObservedContent parse_nacos_content(const http::ClientResponse& response) {
  const std::string_view stored_md5 = response.header("Content-MD5");
  const bool is_decrypted = !stored_md5.empty() && stored_md5 != md5_hex(response.body);
  return {.exists = true,
          .text = response.body,
          .config_type = std::string(response.header("Config-Type")),
          .encrypted_data_key = std::string(is_decrypted ? "" : response.header("Encrypted-Data-Key"))};
}

std::optional<ObservedContent> parse_nacos_v3_content(const json::value& body) {
  constexpr std::string_view kCodeNotFound = "20004";
  if (string_field(body, "code") == kCodeNotFound) return ObservedContent{};
  const json::value data = member_or_null(body, "data");
  if (!member_or_null(data, "content").is_string()) return std::nullopt;
  return ObservedContent{.exists = true,
                         .text = string_field(data, "content"),
                         .config_type = string_field(data, "contentType"),
                         .encrypted_data_key = string_field(data, "encryptedDataKey")};
}

std::optional<ObservedContent> parse_consul_content(const json::value& body) {
  if (array_or_empty(body).size() != 1) return std::nullopt;
  const json::value& entry = array_or_empty(body).front();
  std::optional<std::string> value = from_base64(string_field(entry, "Value"));
  if (!value) return std::nullopt;
  return ObservedContent{.exists = true,
                         .values_by_key = {{"Flags", json::value(string_field(entry, "Flags"))}},
                         .text = *std::move(value)};
}

std::string_view json_type(const json::value& value) {
  if (value.is_number()) return value.is_double() ? "number" : "integer";
  return value.is_bool() ? "boolean" : json::to_string(value.kind());
}

std::size_t first_different_line(std::string_view a, std::string_view b) {
  return static_cast<std::size_t>(std::count(a.begin(), std::ranges::mismatch(a, b).in1, '\n')) + 1;
}

// The first key that now comes before the one that it followed.
std::optional<std::string> first_moved_key(const ObservedContent& expected, const ObservedContent& actual) {
  std::map<std::string_view, std::size_t> positions;
  for (const std::vector<std::string>& order : actual.key_orders) {
    for (const std::string& key : order)
      positions.emplace(key, positions.size());
  }
  for (const std::vector<std::string>& order : expected.key_orders) {
    std::size_t last = 0;
    for (const std::string& key : order) {
      const auto found = positions.find(key);
      if (found != positions.end() && found->second < std::exchange(last, found->second)) return key;
    }
  }
  return std::nullopt;
}

}  // namespace

ObservedContent content_from_key_values(const json::object& key_values) {
  ObservedContent content{.exists = true};
  std::vector<std::string>& order = content.key_orders.emplace_back();
  for (const auto& [key, value] : key_values) {
    content.values_by_key.emplace(key, value);
    order.emplace_back(key);
  }
  return content;
}

ObservedContent content_from_properties(const json::object& key_values) {
  FlatKeyValues flat;
  flat.reserve(key_values.size());
  for (const auto& [key, value] : key_values)
    flat.push_back({.key = std::string(key), .value = std::string(value.as_string())});
  return parse_properties_content(format_properties(flat));
}

std::optional<ObservedContent> parse_content(ResponseFormat format, const http::ClientResponse& response) {
  if (response.status == 404) return ObservedContent{};
  if (response.status != 200) return std::nullopt;
  switch (format) {
    case ResponseFormat::properties:
      return parse_properties_content(response.body);
    case ResponseFormat::json_keys:
      return parse_object_content(parse_json_or_null(response.body));
    case ResponseFormat::apollo_namespace:
      return parse_object_content(member_or_null(parse_json_or_null(response.body), "configurations"));
    case ResponseFormat::consul_entry:
      return parse_consul_content(parse_json_or_null(response.body));
    case ResponseFormat::nacos_config:
      return parse_nacos_content(response);
    case ResponseFormat::nacos_v3_config:
      return parse_nacos_v3_content(parse_json_or_null(response.body));
    case ResponseFormat::spring_environment:
      return parse_spring_content(parse_json_or_null(response.body));
    case ResponseFormat::text:
      break;
  }
  return ObservedContent{.exists = true, .text = response.body};
}

std::vector<Finding> compare_contents(const ObservedContent& expected, const ObservedContent& actual) {
  using enum Finding::Kind;
  if (expected.exists != actual.exists) return {{.subject = {}, .kind = expected.exists ? missing : extra}};
  std::vector<Finding> out;
  const auto add = [&](Finding::Kind kind, const std::string& key, std::string detail = {}) {
    out.push_back({.subject = {}, .kind = kind, .key = key, .detail = std::move(detail)});
  };
  if (expected.text != actual.text)
    add(text_mismatch, "", std::to_string(first_different_line(expected.text, actual.text)));
  if (!expected.config_type.empty() && expected.config_type != actual.config_type)
    add(type_mismatch, "", fmt::format("{} -> {}", expected.config_type, actual.config_type));
  if (expected.encrypted_data_key != actual.encrypted_data_key) add(data_key_mismatch, "");
  for (const auto& [key, old_value] : expected.values_by_key) {
    const auto found = actual.values_by_key.find(key);
    if (found == actual.values_by_key.end()) {
      add(missing, key);
    } else if (json_type(old_value) != json_type(found->second)) {
      add(type_mismatch, key, fmt::format("{} -> {}", json_type(old_value), json_type(found->second)));
    } else if (old_value != found->second) {
      add(value_mismatch, key);
    }
  }
  for (const auto& entry : actual.values_by_key) {
    if (!expected.values_by_key.contains(entry.first)) add(extra, entry.first);
  }
  if (const auto moved = first_moved_key(expected, actual)) add(order_mismatch, *moved);
  return out;
}

}  // namespace cc::verification
