// The directory of the company, with all its servers. Each call blocks, and opens its own connections. Thread-safe. The
// process must ignore SIGPIPE.
//
// A call goes on with the next server after any error but a refusal of the person. A server that has failed becomes the
// last one, so only the first call waits for it.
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

// What a login of a person would find, up to the first error.
struct Diagnosis {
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
  // requires: there is a server, and `clock` outlives this object
  Client(Options options, const Clock& clock);

  std::chrono::milliseconds timeout() const { return options_.timeout; }

  // `pre_bind_check` is called when the person is found; its error ends the login before the directory sees the
  // password. unauthenticated, with the reason, if the person is refused; unavailable if no server could decide.
  //
  // A wrong password is not sent again for an hour, if the directory tells when a password changes. So a program with
  // an old password does not lock the account in the directory.
  Result<AuthResult> authenticate(std::string_view name, std::string_view password, const Deadline& deadline,
                                  const std::function<Result<>(const UserEntry&)>& pre_bind_check);

  // Calls `callback` with one server after the other, until it succeeds.
  Result<> with_searcher(const Deadline& deadline, const std::function<Result<>(const UserSearcher&)>& callback);

  // Tries all servers, and searches at the first that works. Needs no password of the person.
  Diagnosis diagnose(std::string_view name, const Deadline& deadline);

 private:
  Result<> with_failover(const Deadline& deadline, const std::function<Result<>(const Server&)>& callback);
  Result<std::unique_ptr<Connection>> open_connection(const Server& server, const Deadline& deadline) const;
  Result<> bind_service_account(Connection& connection, const Server& server) const;
  UserSearcher make_searcher(Connection& connection) const;
  Result<> check_password(const Server& server, const UserEntry& user, std::string_view password,
                          const Deadline& deadline);

  const Options options_;
  const Clock& clock_;
  const std::string hmac_key_;  // of the digests in `rejected_passwords_`
  Mutex mutex_;
  std::vector<Server> ordered_servers_ GUARDED_BY(mutex_);
  std::map<std::string, SteadyTime> rejected_passwords_
      GUARDED_BY(mutex_);  // digest of a wrong password → until when it is not sent
};

}  // namespace cc::ldap
