// Parses the requests of Spring Cloud Config's clients.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/reads/property_sources.h"

namespace cc::api::spring {

// `applications` and `profiles` are comma-separated lists. In `label`, clients encode '/' as "(_)".
service::PropertySourcesRequest make_property_sources_request(std::string_view environment,
                                                              std::string_view applications, std::string_view profiles,
                                                              std::string_view label);

// The parts of a name such as "shop-dev.yml", in which the last '-' separates the application from the profiles.
struct MergedConfigFileName {
  std::string_view application, profiles, format;
};
std::optional<MergedConfigFileName> parse_merged_file_name(std::string_view name);

// Whether the name ends like that of a merged file.
bool has_merged_file_extension(std::string_view name);

// Parses ?resolvePlaceholders, which defaults to true. Fails with invalid_argument if it is not a boolean.
Result<bool> should_resolve_placeholders(const http::Request& request);

// Maps the file "shop-dev.yml" of the application "shop" to "application-dev.yml". Returns nullopt for other files.
std::optional<std::string> file_to_config_name(std::string_view file, std::string_view application);

// The possible file names in order of preference: logback-dev.xml before logback.xml. Unlike with keys, the first
// profile wins, and `default` means the name without a profile.
std::vector<std::string> candidate_file_names(std::string_view file, const std::vector<std::string>& profiles);

// Returns "Bearer …" built from the Basic password, X-Config-Token or Authorization, or "" if there is none.
std::string extract_authorization(const http::Request& request);

}  // namespace cc::api::spring
