#include "net/http/client/url.h"

#include <algorithm>
#include <array>
#include <cctype>

#include <fmt/format.h>

#include "base/text/text.h"
#include "net/http/errors.h"

namespace cc::http {
namespace {

constexpr std::string_view kHttpPrefix = "http://";
constexpr std::string_view kHttpsPrefix = "https://";

bool starts_with_ignore_case(std::string_view text, std::string_view prefix) {
  return text.size() >= prefix.size() && equals_ignore_case(text.substr(0, prefix.size()), prefix);
}

}  // namespace

std::string ServerUrl::authority() const {
  std::string out = host.contains(':') ? fmt::format("[{}]", host) : host;
  if (port != (use_tls ? "443" : "80")) out += ":" + port;
  return out;
}

std::string ServerUrl::origin() const {
  return fmt::format("{}{}", use_tls ? kHttpsPrefix : kHttpPrefix, authority());
}

Result<> validate_base_path(std::string_view path) {
  constexpr auto kReservedSegments =
      std::to_array<std::string_view>({"v1", "console", "docs", "apollo", "nacos", "spring", "openapi", "openapi.json",
                                       "probes", "livez", "readyz", "healthz"});
  constexpr std::size_t kMaxPath = 200;
  if (path.empty()) return {};
  const auto is_plain = [](std::string_view segment) {
    return !segment.empty() && segment != "." && segment != ".." && std::ranges::all_of(segment, [](unsigned char c) {
      return std::isalnum(c) != 0 || std::string_view("-._~").contains(static_cast<char>(c));
    });
  };
  const auto segments = split(path.substr(1), '/');
  if (!path.starts_with('/') || path.size() > kMaxPath || !std::ranges::all_of(segments, is_plain))
    return fail(errors::ServerPathNotPlain{});
  if (std::ranges::count(kReservedSegments, segments.front()) != 0)
    return fail(errors::ServerPathOfNode{.name = segments.front()});
  return {};
}

Result<ServerUrl> parse_server_url(std::string_view text) {
  const auto invalid_url_error = [text](const MessageArg& reason) {
    return fail(errors::ServerUrlInvalid{.url = text, .cause = reason});
  };
  ServerUrl url;
  std::string_view rest = text;
  if (starts_with_ignore_case(rest, kHttpsPrefix)) {
    url.use_tls = true;
    rest.remove_prefix(kHttpsPrefix.size());
  } else if (starts_with_ignore_case(rest, kHttpPrefix)) {
    rest.remove_prefix(kHttpPrefix.size());
  } else {
    return invalid_url_error(errors::ServerUrlScheme{});
  }
  if (rest.ends_with('/')) rest.remove_suffix(1);
  if (rest.find_first_of("?#@") != std::string_view::npos) return invalid_url_error(errors::ServerUrlHasMore{});
  url.base_path = rest.substr(std::min(rest.find('/'), rest.size()));
  rest.remove_suffix(url.base_path.size());
  if (const Result<> plain = validate_base_path(url.base_path); !plain) return invalid_url_error(plain.error());
  url.port = url.use_tls ? "443" : "80";

  std::string_view port;
  bool has_port = false;
  if (rest.starts_with('[')) {
    const auto bracket = rest.find(']');
    if (bracket == std::string_view::npos) return invalid_url_error(errors::ServerUrlOpenBracket{});
    url.host = rest.substr(1, bracket - 1);
    port = rest.substr(bracket + 1);
    has_port = !port.empty();
    if (has_port && port.front() != ':') return invalid_url_error(errors::ServerUrlAfterIpv6{});
    if (has_port) port.remove_prefix(1);
  } else {
    const auto colon = rest.find(':');
    url.host = rest.substr(0, colon);
    has_port = colon != std::string_view::npos;
    if (has_port) port = rest.substr(colon + 1);
  }
  if (has_port) {
    const auto number = parse_uint(port, "port");
    if (!number || *number == 0 || *number > 65535) return invalid_url_error(errors::ServerUrlPort{});
    url.port = port;
  }
  const bool printable = std::ranges::all_of(url.host, [](char c) { return c > 0x20 && c < 0x7f; });
  if (url.host.empty() || !printable) return invalid_url_error(errors::ServerUrlHost{});
  return url;
}

}  // namespace cc::http
