// A client for an LDAP directory with one or more servers. Thread-safe. Each call blocks and opens its own connections.
// The process must ignore SIGPIPE.
//
// A call fails over to the next server if one is unavailable, but not if it rejects the user. A failed server moves to
// the end of the list, so only the first call waits for it.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "server/ldap/options.h"
#include "server/ldap/user_searcher.h"

namespace cc::ldap {

class Connection;

struct AuthResult {
  UserEntry user;
  std::vector<std::string> groups;
};

// The steps that a user's login would take, up to the first error.
struct LoginDiagnosis {
  struct Step {
    std::string name;      // "server", "certificate", "service_account", "entry", "groups"
    std::string detail{};  // addresses, names and numbers
    std::optional<Error> error{};
  };
  std::vector<Step> steps{};
  std::optional<AuthResult> result{};
};

class Client {
 public:
  // `options` must list at least one server. `clock` must outlive this object.
  Client(Options options, const Clock& clock);

  std::chrono::milliseconds timeout() const { return options_.timeout; }

  // Verifies the password, and returns the user's entry and groups. `pre_bind_check` runs once the entry is found, and
  // can abort the login before the directory sees the password. Fails with unauthenticated if the user is rejected, and
  // with unavailable if no server could decide.
  //
  // If the directory reports password changes, a rejected password is not sent again for an hour. This keeps a program
  // with an old password from locking the account.
  Result<AuthResult> authenticate(std::string_view user_name, std::string_view password, const Deadline& deadline,
                                  const std::function<Result<>(const UserEntry&)>& pre_bind_check);

  // Calls `callback` with a searcher bound as the service account, and again for each failover.
  Result<> with_searcher(const Deadline& deadline, const std::function<Result<>(const UserSearcher&)>& callback);

  // Tests every server, and looks the user up on the first that works. Does not need the user's password.
  LoginDiagnosis diagnose_login(std::string_view user_name, const Deadline& deadline);

 private:
  Result<> with_failover(const Deadline& deadline, const std::function<Result<>(const Server&)>& callback);
  Result<std::unique_ptr<Connection>> open_connection(const Server& server, const Deadline& deadline) const;
  Result<> bind_service_account(Connection& connection, const Server& server) const;
  UserSearcher make_searcher(Connection& connection) const;
  Result<> check_password(const Server& server, const UserEntry& user, std::string_view password,
                          const Deadline& deadline);

  const Options options_;
  const Clock& clock_;
  const std::string hmac_key_;  // keys the digests in rejected_passwords_
  Mutex mutex_;
  std::vector<Server> ordered_servers_ GUARDED_BY(mutex_);
  std::map<std::string, SteadyTime> rejected_passwords_ GUARDED_BY(mutex_);  // password digest → expiry
};

}  // namespace cc::ldap
