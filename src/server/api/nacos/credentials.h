// The credential of a request, for HTTP and gRPC: a token, or a user name and a password in each request.
#pragma once

#include <cstddef>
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
  // Takes a header of gRPC, if it is one of them.
  void set_from_header(std::string_view name, std::string_view value);
  bool operator==(const RawCredentials&) const = default;
};

struct Credential {
  std::string authorization;  // for api::call_of(); "" for an anonymous client, and if there is a password
  std::string user{}, password{};
  bool needs_login() const { return !password.empty(); }
};
// In the order of Nacos: "Authorization: Bearer", accessToken, password. A password that is an access key needs no
// login.
Credential choose_credential(const RawCredentials& raw);

bool is_access_key(std::string_view password);

// Logs in for clients that send their password with each request, and reuses the token for some minutes, so that a
// request needs no worker thread and no audit record. The token ends like any other, for example with a change of the
// password. Belongs to one I/O thread.
class LoginCache {
 public:
  // `services` must outlive it.
  explicit LoginCache(service::ServiceContext& services);

  // "Bearer …", or the errors of service::log_in(). Requests of one user and address take turns, and share a login.
  // `ctx` has no caller. requires: credential.needs_login()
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
  // Both by the digest of address and user.
  std::map<std::string, CachedLogin> logins_;
  std::map<std::string, asio::steady_timer> pending_logins_;  // the timer is destroyed when the login ends
};

}  // namespace cc::api::nacos
