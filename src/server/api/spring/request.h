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

// "shop,other", "dev,b", "feature(_)x": clients send a '/' in a label as "(_)".
service::PropertySourcesRequest make_sources_request(std::string_view environment, std::string_view applications,
                                                     std::string_view profiles, std::string_view label);

// "shop-dev.yml": the last '-' separates application and profiles. nullopt when it is not such a name.
struct MergedFileName {
  std::string_view application, profiles, format;
};
std::optional<MergedFileName> parse_merged_file_name(std::string_view name);

// Whether the name ends like that of a merged file.
bool has_merged_file_extension(std::string_view name);

// The parameter resolvePlaceholders; true if it is absent. invalid_argument if it is not a boolean.
Result<bool> should_resolve_placeholders(const http::Request& request);

// "application-dev.yml" for the file "shop-dev.yml" of the application "shop"; nullopt for other files.
std::optional<std::string> file_to_config_name(std::string_view file, std::string_view application);

// The possible file names in order of preference: logback-dev.xml before logback.xml. Unlike with keys, the first
// profile wins, and `default` means the name without a profile.
std::vector<std::string> candidate_file_names(std::string_view file, const std::vector<std::string>& profiles);

// "Bearer …" from the password of Basic, from X-Config-Token or from Authorization; "" if there is none.
std::string extract_authorization(const http::Request& request);

}  // namespace cc::api::spring
