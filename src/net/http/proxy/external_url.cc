#include "net/http/proxy/external_url.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "net/http/client/url.h"
#include "net/http/message/request_response.h"

namespace cc::http {
namespace {

// In a chain, each proxy may append its own value. The first is what the client used.
std::string_view first_header_value(const Request& request, std::string_view header) {
  const std::string_view values = request.header(header);
  return trim(values.substr(0, values.find(',')));
}

std::string_view requested_host(const Request& request) {
  const std::string_view forwarded_host =
      request.from_trusted_proxy ? first_header_value(request, "X-Forwarded-Host") : "";
  return forwarded_host.empty() ? request.header("Host") : forwarded_host;
}

// From the settings, or from the server that forwarded the request.
std::optional<ExternalUrl> configured_external_url(const Request& request) {
  if (request.configured_external_url != nullptr) return *request.configured_external_url;
  if (request.forwarding_info != nullptr && !request.forwarding_info->external_url.empty()) {
    if (auto forwarded_url = parse_external_url(request.forwarding_info->external_url))
      return *std::move(forwarded_url);
  }
  return std::nullopt;
}

}  // namespace

Result<ExternalUrl> parse_external_url(std::string_view text) {
  if (text.empty()) return ExternalUrl{};
  TRY(ServerUrl url, parse_server_url(text));
  return ExternalUrl{.origin = url.origin(), .path = std::move(url.base_path)};
}

ExternalUrl resolve_external_url(const Request& request) {
  if (auto known = configured_external_url(request)) return *std::move(known);
  const std::string_view host = requested_host(request);
  std::string_view path = request.from_trusted_proxy ? first_header_value(request, "X-Forwarded-Prefix") : "";
  if (path.ends_with('/')) path.remove_suffix(1);
  ExternalUrl url;
  if (!host.empty()) url.origin = fmt::format("{}://{}", is_https_request(request) ? "https" : "http", host);
  if (validate_base_path(path)) url.path = path;
  return url;
}

bool is_https_request(const Request& request) {
  const auto known = configured_external_url(request);
  if (known && equals_ignore_case(known->origin, fmt::format("https://{}", requested_host(request)))) return true;
  // A proxy may use TLS to this server, and plain HTTP to the client.
  const std::string_view forwarded = first_header_value(request, "X-Forwarded-Proto");
  return forwarded.empty() ? request.is_tls() : equals_ignore_case(forwarded, "https");
}

void strip_path_prefix(std::string& target, std::string_view prefix) {
  if (prefix.empty() || !target.starts_with(prefix)) return;
  if (target.size() == prefix.size() || target[prefix.size()] == '?') {
    target.replace(0, prefix.size(), "/");
  } else if (target[prefix.size()] == '/') {
    target.erase(0, prefix.size());
  }
}

}  // namespace cc::http
