// One connection to one server (libldap). All calls block. Not thread-safe. The process must ignore SIGPIPE.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/async/deadline.h"
#include "base/clock.h"
#include "base/crypto/certificate.h"
#include "base/result.h"
#include "base/system/unique_fd.h"
#include "server/ldap/options.h"
#include "server/ldap/search.h"

struct ldap;  // LDAP of libldap

namespace cc::ldap {

struct Timeouts {
  Deadline deadline;                            // for the connection's whole lifetime
  std::chrono::milliseconds operation_timeout;  // for the connect, the handshake, each bind and each search
};

class Connection {
 public:
  // Connects, and starts TLS unless the options allow plaintext for this server. The timeouts do not cover the DNS
  // lookup. `now` is used only to explain certificate errors.
  static Result<std::unique_ptr<Connection>> open(const Server& server, const Options& options,
                                                  const Timeouts& timeouts, Timestamp now);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Performs a simple bind. Fails with unauthenticated if the server rejects it, or could mistake the password for an
  // anonymous bind.
  Result<> bind(const std::string& dn, std::string_view password);
  Result<std::vector<Entry>> search(const SearchRequest& query);  // implements SearchFunction
  std::optional<CertificateInfo> server_certificate() const;      // nullopt without TLS

 private:
  Connection(const Server& server, UniqueFd socket, const Timeouts& timeouts);
  static Result<std::unique_ptr<Connection>> connect(const Server& server, const Timeouts& timeouts);
  Result<> start_tls(const Options& options, bool verify_certificate);
  template <class Operation>
  int run_with_timeout(Operation operation);
  std::string describe_result(int result_code) const;
  std::optional<Error> connection_error(int result_code) const;

  const Server server_;
  const Timeouts timeouts_;
  const UniqueFd socket_;  // libldap closes a duplicate, so this number stays ours
  ::ldap* handle_ = nullptr;
  std::atomic<SteadyTime> operation_deadline_{SteadyTime::max()};
  std::atomic<bool> timed_out_{false};
  std::jthread watchdog_;  // shuts the socket down: no option of libldap limits the TLS handshake
};

// Whether the connection cannot be used after this error.
bool is_connection_error(const Error& error);

}  // namespace cc::ldap
