#include "api/spring/request.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::api::spring {

service::SourcesRequest sources_request_of(std::string_view environment, std::string_view applications,
                                           std::string_view profiles, std::string_view label) {
  service::SourcesRequest request{.environment = std::string(environment),
                                  .applications = service::source_names_in(applications),
                                  .cluster = std::string(label),
                                  .profiles = service::source_names_in(profiles)};
  constexpr std::string_view kSlash = "(_)";
  for (std::size_t at = 0; (at = request.cluster.find(kSlash, at)) != std::string::npos; ++at)
    request.cluster.replace(at, kSlash.size(), "/");
  return request;
}

std::optional<MergedFile> merged_file_of(std::string_view name) {
  constexpr std::array<std::string_view, 4> kMergedFormats{"yml", "yaml", "properties", "json"};
  const std::size_t point = name.rfind('.');
  if (point == std::string_view::npos) return std::nullopt;
  const std::string_view format = name.substr(point + 1), stem = name.substr(0, point);
  const std::size_t dash = stem.rfind('-');
  if (std::ranges::find(kMergedFormats, format) == kMergedFormats.end() || dash == 0 ||
      dash == std::string_view::npos || dash + 1 == stem.size())
    return std::nullopt;
  return MergedFile{.application = stem.substr(0, dash), .profiles = stem.substr(dash + 1), .format = format};
}

std::vector<std::string> file_names(std::string_view file, const std::vector<std::string>& profiles) {
  const std::size_t point = std::min(file.rfind('.'), file.size());
  std::vector<std::string> names;
  for (auto profile = profiles.rbegin(); profile != profiles.rend(); ++profile)
    names.push_back(fmt::format("{}-{}{}", file.substr(0, point), *profile, file.substr(point)));
  names.emplace_back(file);
  return names;
}

std::string authorization_of(const http::Request& request) {
  constexpr std::string_view kBasic = "basic ";
  const std::string_view authorization = request.header("Authorization"), token = request.header("X-Config-Token");
  if (!token.empty()) return "Bearer " + std::string(token);
  if (authorization.size() <= kBasic.size() || !equal_ignoring_case(authorization.substr(0, kBasic.size()), kBasic))
    return std::string(authorization);
  // Any user name may precede the access key. Passwords of users are not accepted: applications do not log in.
  const std::string user_and_password = from_base64(trim(authorization.substr(kBasic.size()))).value_or("");
  return "Bearer " + user_and_password.substr(user_and_password.find(':') + 1);
}

}  // namespace cc::api::spring
