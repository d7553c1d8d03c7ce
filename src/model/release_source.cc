#include "model/release_source.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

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

ReleaseSource sanitize_release_source(ReleaseSource source) {
  source.repository = strip_credentials(source.repository);
  if (source.repository.ends_with('/')) source.repository.pop_back();
  if (source.repository.ends_with(".git")) source.repository.resize(source.repository.size() - 4);
  if (source.commit.size() > kMaxCommitBytes ||
      source.commit.find_first_not_of("0123456789abcdef") != std::string::npos)
    source.commit.clear();
  source.run_url = strip_credentials(source.run_url);
  source.user = escape_unprintable(source.user, kMaxSourceUserBytes);
  return source;
}

std::string serialize_release_source(const ReleaseSource& source) {
  boost::json::object members;
  for (const auto& [name, value] : {std::pair("repository", &source.repository), std::pair("commit", &source.commit),
                                    std::pair("run", &source.run_url), std::pair("user", &source.user)}) {
    if (!value->empty()) members[name] = *value;
  }
  if (source.verified) members["verified"] = true;
  return boost::json::serialize(members);
}

ReleaseSource parse_release_source(const std::string& text) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(text, error);
  if (!parsed.is_object()) return {};
  const auto member = [&](std::string_view name) {
    const boost::json::value* const value = parsed.get_object().if_contains(name);
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
  };
  return {.repository = member("repository"),
          .commit = member("commit"),
          .run_url = member("run"),
          .user = member("user"),
          .verified = parsed.get_object().contains("verified")};
}

std::string format_pipeline_header(const PipelineRun& run) {
  const ReleaseSource source = sanitize_release_source(run.source);
  return fmt::format("repository={}&commit={}&run={}&force={}", percent_encode(source.repository), source.commit,
                     percent_encode(source.run_url), run.force);
}

PipelineRun parse_pipeline_header(std::string_view text) {
  PipelineRun run;
  for (const std::string_view part : split(text, '&')) {
    const std::string_view name = part.substr(0, part.find('='));
    const std::string value = percent_decode(part.substr(std::min(part.size(), name.size() + 1))).value_or("");
    if (name == "repository") run.source.repository = value;
    if (name == "commit") run.source.commit = value;
    if (name == "run") run.source.run_url = value;
    if (name == "force") run.force = value == "true";
  }
  run.source = sanitize_release_source(std::move(run.source));
  return run;
}

}  // namespace cc
