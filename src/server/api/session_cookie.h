// The session of the web console: a cookie with the token that POST /v1/login returns to other clients.
//
// Browsers ignore the port when they send cookies, so the cookie's name contains a part of the cluster ID: several
// installations on one host have different cookies, and all nodes of a cluster share one.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// The credential of a request, in the form of the Authorization header. The request must outlive it.
class Authorization {
 public:
  static Authorization from_header(std::string_view value) { return {value, {}}; }
  static Authorization from_token(std::string_view token) { return {{}, "Bearer " + std::string(token)}; }

  std::string_view header_value() const { return from_cookie_.empty() ? header_ : std::string_view(from_cookie_); }

 private:
  Authorization(std::string_view header, std::string from_cookie)
      : header_(header), from_cookie_(std::move(from_cookie)) {}

  std::string_view header_;
  std::string from_cookie_;
};

// The Authorization header; without one, and for a path below /v1, the session cookie. Returns permission_denied, with
// an audit record, when the cookie is sent with a method other than GET and HEAD and without the header
// "X-Requested-With: config-center-console": another site can make a browser send the cookie, but not this header. The
// cookie is not accepted for Consul's paths below /v1.
Result<Authorization> extract_authorization(service::ServiceContext& services, const http::Request& request);

// The value of a cookie in the header "Cookie"; "" when it is absent.
std::string_view find_cookie(std::string_view cookies, std::string_view name);

// These return Set-Cookie values. The cookie is Secure if the client used TLS to reach this node or its proxy.
std::string make_session_cookie(const service::ServiceContext& services, const http::Request& request,
                                std::string_view token, std::chrono::seconds lifetime);

// The device token that a login stores in the browser (server/identity/device_token.h), in a cookie that stays after
// the logout.
std::string_view extract_device_token(const service::ServiceContext& services, const http::Request& request);
std::string make_device_cookie(const service::ServiceContext& services, const http::Request& request,
                               std::string_view device_token);

}  // namespace cc::api
