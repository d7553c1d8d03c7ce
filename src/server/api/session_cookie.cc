#include "server/api/session_cookie.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/text.h"
#include "net/http/proxy/external_url.h"
#include "server/api/authentication.h"
#include "server/api/errors.h"

namespace cc::api {
namespace {

constexpr std::string_view kConsoleHeader = "X-Requested-With", kConsole = "config-center-console";

std::string session_cookie_name(const service::ServiceContext& services) {
  constexpr std::size_t kRandomPart = 8;  // at the end of the ID; the beginning is the time
  const std::string_view id = services.cluster_id;
  return fmt::format("config-center-{}", id.substr(id.size() - std::min(id.size(), kRandomPart)));
}

std::string device_cookie_name(const service::ServiceContext& services) {
  return session_cookie_name(services) + "-device";
}

// Below a path, other applications share the host, and must not get the cookie. Without the attribute a browser takes
// the directory of the request, which is right also if it has come to the node directly.
std::string path_attribute(const http::Request& request) {
  const std::string external_path = http::resolve_external_url(request).path;
  if (external_path.empty()) return "Path=/; ";
  return request.path() == "/v1/session" ? "" : fmt::format("Path={}/v1; ", external_path);
}

std::string format_cookie(const std::string& name, const http::Request& request, std::string_view value,
                          std::chrono::seconds lifetime) {
  return fmt::format("{}={}; {}Max-Age={}; HttpOnly; SameSite=Strict{}", name, value, path_attribute(request),
                     lifetime.count(), http::is_https_request(request) ? "; Secure" : "");
}

}  // namespace

std::string_view find_cookie(std::string_view cookies, std::string_view name) {
  while (!cookies.empty()) {
    const auto end = std::min(cookies.find(';'), cookies.size());
    const std::string_view cookie = trim(cookies.substr(0, end));
    cookies.remove_prefix(std::min(end + 1, cookies.size()));
    if (cookie.size() > name.size() && cookie[name.size()] == '=' && cookie.starts_with(name))
      return cookie.substr(name.size() + 1);
  }
  return {};
}

Result<Authorization> extract_authorization(service::ServiceContext& services, const http::Request& request) {
  const std::string_view header = request.header("Authorization");
  if (!header.empty()) return Authorization::from_header(header);
  const std::string_view cookies = request.header("Cookie");
  if (cookies.empty() || !request.target.starts_with("/v1/")) return Authorization::from_header({});
  const std::string_view token = find_cookie(cookies, session_cookie_name(services));
  if (token.empty()) return Authorization::from_header({});

  if (!is_read_request(request) && request.header(kConsoleHeader) != kConsole) {
    auto rejection = fail(errors::ConsoleHeaderRequired{.header = kConsoleHeader, .value = kConsole});
    audit_auth_failure(services, request, rejection.error());
    return rejection;
  }
  return Authorization::from_token(token);
}

std::string make_session_cookie(const service::ServiceContext& services, const http::Request& request,
                                std::string_view token, std::chrono::seconds lifetime) {
  return format_cookie(session_cookie_name(services), request, token, lifetime);
}

std::string_view extract_device_token(const service::ServiceContext& services, const http::Request& request) {
  return find_cookie(request.header("Cookie"), device_cookie_name(services));
}

std::string make_device_cookie(const service::ServiceContext& services, const http::Request& request,
                               std::string_view device_token) {
  constexpr std::chrono::days kDeviceCookieLifetime{365};
  return format_cookie(device_cookie_name(services), request, device_token, kDeviceCookieLifetime);
}

}  // namespace cc::api
