#include "server/api/apollo/request.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/merge/merge_order.h"
#include "net/http/proxy/external_url.h"
#include "server/api/json_body.h"

namespace cc::api::apollo {
namespace {

namespace json = boost::json;

constexpr std::string_view kProperties = ".properties";
constexpr std::array<std::string_view, NamespaceName::kMaxCandidateConfigs> kKeyedExtensions{".properties", ".yaml",
                                                                                             ".yml", ".json", ".toml"};
// The order is Apollo's. A namespace's prefix record finds its new configs by Spring's list.
static_assert(std::ranges::is_permutation(kKeyedExtensions, kSpringExtensions));
constexpr std::array<std::string_view, 5> kTextExtensions{".yaml", ".yml", ".json", ".xml", ".txt"};
constexpr JsonLimits kQueryLimits{.max_bytes = 256u << 10, .max_values = 4000};

bool ends_with_ignoring_case(std::string_view text, std::string_view end) {
  return text.size() > end.size() && equals_ignore_case(text.substr(text.size() - end.size()), end);
}

// 0 for -1 and for any other value that is not a revision.
Revision parse_notification_id(const json::value* id) {
  if (id != nullptr && id->is_string()) return parse_uint(id->get_string(), "notificationId").value_or(0);
  if (id == nullptr || !id->is_number()) return 0;
  boost::system::error_code error;
  const auto number = id->to_number<std::int64_t>(error);
  return error || number < 0 ? 0 : static_cast<Revision>(number);
}

}  // namespace

NamespaceName NamespaceName::parse(std::string_view name) {
  NamespaceName out;
  if (ends_with_ignoring_case(name, kProperties)) name.remove_suffix(kProperties.size());
  out.name = name;
  out.is_text =
      std::ranges::any_of(kTextExtensions, [&](std::string_view end) { return ends_with_ignoring_case(name, end); });
  if (out.is_text) {
    out.candidate_config_names.push_back(out.name);
  } else {
    for (const std::string_view end : kKeyedExtensions)
      out.candidate_config_names.push_back(out.name + std::string(end));
  }
  return out;
}

void NamespaceName::use_case_variant(std::string_view cased_name) {
  name = cased_name;
  for (std::string& config : candidate_config_names)
    config.replace(0, name.size(), name);
}

Result<std::vector<WatchedNamespace>> parse_watched_namespaces(const http::Request& request) {
  std::vector<WatchedNamespace> watched;
  const std::string single_name = request.query_param("namespace").value_or("");
  if (!single_name.empty() || (request.path().ends_with("/notifications") && !request.query_param("notifications"))) {
    const auto id = parse_uint(request.query_param("notificationId").value_or(""), "notificationId");
    watched.push_back({.name = NamespaceName::parse(single_name.empty() ? "application" : single_name),
                       .notification_id = id.value_or(0)});
    return watched;
  }
  const auto invalid_error = [] {
    return fail(Code::invalid_argument,
                "notifications must be a JSON list such as [{\"namespaceName\":\"application\","
                "\"notificationId\":-1}]");
  };
  const auto list = parse_json(request.query_param("notifications").value_or(""), kQueryLimits);
  if (!list || !list->is_array()) return invalid_error();
  for (const json::value& item : list->get_array()) {
    const json::value* name = item.is_object() ? item.get_object().if_contains("namespaceName") : nullptr;
    if (name == nullptr || !name->is_string() || name->get_string().empty()) continue;
    const json::value* id = item.get_object().if_contains("notificationId");
    watched.push_back({.name = NamespaceName::parse(name->get_string()),
                       .notification_id = parse_notification_id(id),
                       .client_ignores_first_response = id != nullptr && *id == json::value(0)});
  }
  if (watched.empty()) return invalid_error();
  return watched;
}

std::string make_release_key(const ReleasePtr& application_release, const ReleasePtr& shared_release) {
  std::string key;
  for (const ReleasePtr* const release : {&application_release, &shared_release}) {
    if (!*release) continue;
    const std::uint64_t hash = hash64((*release)->address_text + (*release)->etag);
    key += fmt::format("{}r{}-{:08x}", key.empty() ? "" : "+", (*release)->revision, hash >> 32);
  }
  return key;
}

std::vector<Revision> parse_release_key(std::string_view release_key) {
  std::vector<Revision> revisions;
  for (const std::string_view part : split(release_key, '+')) {
    if (part.starts_with('r'))
      revisions.push_back(parse_uint(part.substr(1, part.find('-') - 1), "releaseKey").value_or(0));
  }
  return revisions;
}

bool is_java_client(const http::Request& request) {
  return request.header("User-Agent").starts_with("Java");
}

Revision client_known_revision(const http::Request& request) {
  Revision known = 0;
  if (!request.target.contains('?')) return known;
  for (const Revision revision : parse_release_key(request.query_param("releaseKey").value_or("")))
    known = std::max(known, revision);
  const std::string messages = request.query_param("messages").value_or("");
  if (messages.empty()) return known;
  const auto parsed = parse_json(messages, kQueryLimits);
  const json::value* details = parsed && parsed->is_object() ? parsed->get_object().if_contains("details") : nullptr;
  if (details == nullptr || !details->is_object()) return known;
  for (const auto& detail : details->get_object())
    known = std::max(known, parse_notification_id(&detail.value()));
  return known;
}

std::vector<std::string> candidate_signed_uris(const http::Request& request, int base_path_segment_count) {
  std::vector<std::string> targets{request.target};
  std::size_t start = 0;  // after the path of the meta server
  for (int segment = 0; segment < base_path_segment_count; ++segment)
    start = std::min(request.target.find('/', start + 1), request.target.size());
  if (std::string_view(request.target).substr(start).starts_with("//")) ++start;
  if (start != 0) targets.push_back(request.target.substr(start));
  if (request.configured_external_url != nullptr || request.from_trusted_proxy) {
    const std::string external_path = http::resolve_external_url(request).path;
    if (!external_path.empty()) targets.push_back(external_path + request.target);
  }
  const std::string_view path = request.path();
  if (path.contains('%') && start <= path.size()) {
    const std::string query = request.target.substr(path.size());
    if (auto decoded = percent_decode(path)) targets.push_back(*decoded + query);
    if (auto decoded = percent_decode(path.substr(start))) targets.push_back(*decoded + query);
  }
  return targets;
}

}  // namespace cc::api::apollo
