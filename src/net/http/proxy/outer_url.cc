#include "net/http/proxy/outer_url.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "net/http/client/url.h"
#include "net/http/message/request_response.h"

namespace cc::http {
namespace {

// In a chain, each proxy may append its own value. The first is what the client used.
std::string_view first_value_of(const Request& request, std::string_view header) {
  const std::string_view values = request.header(header);
  return trim(values.substr(0, values.find(',')));
}

std::string_view host_of_client(const Request& request) {
  const std::string_view named = request.from_trusted_proxy ? first_value_of(request, "X-Forwarded-Host") : "";
  return named.empty() ? request.header("Host") : named;
}

// From the settings, or from the server that forwarded the request.
std::optional<OuterUrl> known_outer_url(const Request& request) {
  if (request.configured_url != nullptr) return *request.configured_url;
  if (request.forwarded != nullptr && !request.forwarded->url.empty()) {
    if (auto of_first_server = parse_outer_url(request.forwarded->url)) return *std::move(of_first_server);
  }
  return std::nullopt;
}

}  // namespace

Result<OuterUrl> parse_outer_url(std::string_view text) {
  if (text.empty()) return OuterUrl{};
  TRY(ServerUrl url, parse_server_url(text));
  return OuterUrl{.origin = url.origin(), .path = std::move(url.path)};
}

OuterUrl outer_url(const Request& request) {
  if (auto known = known_outer_url(request)) return *std::move(known);
  const std::string_view host = host_of_client(request);
  std::string_view path = request.from_trusted_proxy ? first_value_of(request, "X-Forwarded-Prefix") : "";
  if (path.ends_with('/')) path.remove_suffix(1);
  OuterUrl url;
  if (!host.empty()) url.origin = fmt::format("{}://{}", came_over_tls(request) ? "https" : "http", host);
  if (check_server_path(path)) url.path = path;
  return url;
}

bool came_over_tls(const Request& request) {
  const auto known = known_outer_url(request);
  if (known && equal_ignoring_case(known->origin, fmt::format("https://{}", host_of_client(request)))) return true;
  // A proxy may use TLS to this server, and plain HTTP to the client.
  const std::string_view forwarded = first_value_of(request, "X-Forwarded-Proto");
  return forwarded.empty() ? request.encrypted() : equal_ignoring_case(forwarded, "https");
}

void remove_outer_path(std::string& target, std::string_view path) {
  if (path.empty() || !target.starts_with(path)) return;
  if (target.size() == path.size() || target[path.size()] == '?') {
    target.replace(0, path.size(), "/");
  } else if (target[path.size()] == '/') {
    target.erase(0, path.size());
  }
}

}  // namespace cc::http
