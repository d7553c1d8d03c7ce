#include "model/release_provenance.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"

namespace cc {
namespace {

constexpr std::size_t kMaxSourceUrlBytes = 300, kMaxSourceUserBytes = 100, kMaxCommitBytes = 64;

// Keeps the host and the path, and the scheme if it is http or https.
std::string strip_credentials(std::string_view url) {
  url = trim(url);
  const std::size_t slashes = url.find("://");
  const bool has_scheme = slashes != std::string_view::npos;
  const std::string_view scheme = url.starts_with("https://")  ? "https://"
                                  : url.starts_with("http://") ? "http://"
                                                               : "";
  if (has_scheme) url.remove_prefix(slashes + 3);
  // An '@' after '?' or '#' is ambiguous: either a password precedes it, or it is in a query and a token may follow.
  // Neither side is safe to keep.
  const std::size_t at = url.rfind('@'), query = url.find_first_of("?#");
  if (at != std::string_view::npos && query < at) return "";
  url = url.substr(0, query).substr(at + 1);
  return url.empty() ? "" : escape_unprintable(fmt::format("{}{}", scheme, url), kMaxSourceUrlBytes);
}

}  // namespace

ReleaseProvenance sanitize_provenance(ReleaseProvenance provenance) {
  provenance.repository = strip_credentials(provenance.repository);
  if (provenance.repository.ends_with('/')) provenance.repository.pop_back();
  if (provenance.repository.ends_with(".git")) provenance.repository.resize(provenance.repository.size() - 4);
  if (provenance.commit.size() > kMaxCommitBytes ||
      provenance.commit.find_first_not_of("0123456789abcdef") != std::string::npos)
    provenance.commit.clear();
  provenance.run_url = strip_credentials(provenance.run_url);
  provenance.user = escape_unprintable(provenance.user, kMaxSourceUserBytes);
  return provenance;
}

std::string serialize_provenance(const ReleaseProvenance& provenance) {
  boost::json::object members;
  for (const auto& [name, value] :
       {std::pair("repository", &provenance.repository), std::pair("commit", &provenance.commit),
        std::pair("run", &provenance.run_url), std::pair("user", &provenance.user)}) {
    if (!value->empty()) members[name] = *value;
  }
  if (provenance.verified) members["verified"] = true;
  return boost::json::serialize(members);
}

ReleaseProvenance parse_provenance(const std::string& text) {
  const boost::json::object parsed = parse_json_object_or_empty(text);
  const auto member = [&](std::string_view name) {
    const boost::json::value* const value = parsed.if_contains(name);
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
  };
  return {.repository = member("repository"),
          .commit = member("commit"),
          .run_url = member("run"),
          .user = member("user"),
          .verified = parsed.contains("verified")};
}

std::string format_ci_pipeline_header(const CiPipelineRun& run) {
  const ReleaseProvenance source = sanitize_provenance(run.provenance);
  return fmt::format("repository={}&commit={}&run={}&force={}", percent_encode(source.repository), source.commit,
                     percent_encode(source.run_url), run.force);
}

CiPipelineRun parse_ci_pipeline_header(std::string_view text) {
  CiPipelineRun run;
  for (const std::string_view part : split(text, '&')) {
    const std::string_view name = part.substr(0, part.find('='));
    const std::string value = percent_decode(part.substr(std::min(part.size(), name.size() + 1))).value_or("");
    if (name == "repository") run.provenance.repository = value;
    if (name == "commit") run.provenance.commit = value;
    if (name == "run") run.provenance.run_url = value;
    if (name == "force") run.force = value == "true";
  }
  run.provenance = sanitize_provenance(std::move(run.provenance));
  return run;
}

}  // namespace cc
