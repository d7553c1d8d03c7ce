#include "server/api/spring/request.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/quote.h"

namespace cc::api::spring {

service::PropertySourcesRequest make_property_sources_request(std::string_view environment,
                                                              std::string_view applications, std::string_view profiles,
                                                              std::string_view label) {
  service::PropertySourcesRequest request{.environment = std::string(environment),
                                          .applications = service::parse_name_list(applications),
                                          .cluster = std::string(label),
                                          .profiles = service::parse_name_list(profiles)};
  constexpr std::string_view kSlash = "(_)";
  for (std::size_t at = 0; (at = request.cluster.find(kSlash, at)) != std::string::npos; ++at)
    request.cluster.replace(at, kSlash.size(), "/");
  return request;
}

bool has_merged_file_extension(std::string_view name) {
  return name.ends_with(".yml") || name.ends_with(".yaml") || name.ends_with(".properties") || name.ends_with(".json");
}

std::optional<MergedConfigFileName> parse_merged_file_name(std::string_view name) {
  if (!has_merged_file_extension(name)) return std::nullopt;
  const std::size_t point = name.rfind('.');
  const std::string_view format = name.substr(point + 1), stem = name.substr(0, point);
  const std::size_t dash = stem.rfind('-');
  if (dash == 0 || dash == std::string_view::npos || dash + 1 == stem.size()) return std::nullopt;
  return MergedConfigFileName{.application = stem.substr(0, dash), .profiles = stem.substr(dash + 1), .format = format};
}

Result<bool> should_resolve_placeholders(const http::Request& request) {
  const std::string value = request.query_param("resolvePlaceholders").value_or("");
  const auto is_value = [&value](std::string_view word) { return equals_ignore_case(trim(value), word); };
  if (std::ranges::any_of(std::array{"", "true", "on", "yes", "1"}, is_value)) return true;
  if (std::ranges::any_of(std::array{"false", "off", "no", "0"}, is_value)) return false;
  return fail(Code::invalid_argument,
              fmt::format("resolvePlaceholders is {}. Use true or false", quote_for_message(value)));
}

std::optional<std::string> file_to_config_name(std::string_view file, std::string_view application) {
  if (!has_merged_file_extension(file) || !file.starts_with(application)) return std::nullopt;
  file.remove_prefix(application.size());
  if (!file.starts_with('.') && !file.starts_with('-')) return std::nullopt;
  return "application" + std::string(file);
}

std::vector<std::string> candidate_file_names(std::string_view file, const std::vector<std::string>& profiles) {
  const std::size_t last = file.find_last_of("./");
  const std::size_t point = last != std::string_view::npos && file[last] == '.' ? last : file.size();
  std::vector<std::string> names;
  names.reserve(profiles.size());
  for (const std::string& profile : profiles) {
    names.push_back(profile == "default" ? std::string(file)
                                         : fmt::format("{}-{}{}", file.substr(0, point), profile, file.substr(point)));
  }
  names.emplace_back(file);
  return names;
}

std::string extract_authorization(const http::Request& request) {
  constexpr std::string_view kBasic = "basic ";
  const std::string_view authorization = request.header("Authorization"), token = request.header("X-Config-Token");
  if (!token.empty()) return "Bearer " + std::string(token);
  if (authorization.size() <= kBasic.size() || !equals_ignore_case(authorization.substr(0, kBasic.size()), kBasic))
    return std::string(authorization);
  // Any user name may precede the access key. Passwords of users are not accepted: applications do not log in.
  const std::string user_and_password = from_base64(trim(authorization.substr(kBasic.size()))).value_or("");
  return "Bearer " + user_and_password.substr(user_and_password.find(':') + 1);
}

}  // namespace cc::api::spring
