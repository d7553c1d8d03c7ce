// The credential of a request, for HTTP and gRPC: a token, or a user name and a password in each request.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "server/service/context.h"

namespace cc::api::nacos {

// The values that a client has sent under the names of Nacos; "" for those that are absent.
struct RawCredentials {
  std::string_view authorization = "", access_token = "", user = "", password = "";
  // Stores the value of a gRPC header if it is a credential.
  void set_from_header(std::string_view name, std::string_view value);
  bool operator==(const RawCredentials&) const = default;
};

struct Credential {
  std::string authorization;  // for api::authenticate(); empty if anonymous or if `password` is set
  std::string user{}, password{};
  bool needs_login() const { return !password.empty(); }
};
// Applies the precedence of Nacos: "Authorization: Bearer", then accessToken, then the password. A password that is an
// access key needs no login.
Credential choose_credential(const RawCredentials& raw);

bool is_access_key(std::string_view password);

// Logs in for clients that send their password with each request, and reuses the token for some minutes, so that a
// request needs no worker thread and no audit record. The token ends like any other, for example with a change of the
// password. Belongs to one I/O thread.
class LoginCache {
 public:
  // `services` must outlive it.
  explicit LoginCache(service::ServiceContext& services);

  // Returns "Bearer …", or an error from service::log_in(). Concurrent requests from one user and IP are serialized and
  // share a login. `ctx` has no caller yet. Requires credential.needs_login().
  Task<Result<std::string>> log_in(service::RequestContext ctx, Credential credential);

 private:
  struct CachedLogin {
    std::string password_digest, authorization;
    Timestamp expires_at{};
  };
  const CachedLogin* find_valid_login(const std::string& client_digest, std::string_view address);
  void insert(const std::string& client_digest, CachedLogin login);

  service::ServiceContext& services_;
  const std::string digest_key_;
  // Both maps are keyed by a digest of the client's IP and user name.
  std::map<std::string, CachedLogin> logins_;
  std::map<std::string, asio::steady_timer> pending_logins_;  // the timer is destroyed when the login ends
};

}  // namespace cc::api::nacos
