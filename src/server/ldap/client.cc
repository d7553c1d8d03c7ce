#include "server/ldap/client.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/text/text.h"
#include "server/ldap/connection.h"
#include "server/ldap/errors.h"

namespace cc::ldap {
namespace {

// Longer than the 30 minutes in which Active Directory usually counts wrong passwords.
constexpr std::chrono::hours kRejectedPasswordTtl{1};
constexpr std::size_t kMaxRejectedPasswords = 10'000;

std::string describe_certificate(const std::optional<CertificateInfo>& certificate) {
  if (!certificate) return "ldap.plain_text: true";
  const std::string names = certificate->alt_names.empty() ? certificate->common_name
                                                           : fmt::format("{}", fmt::join(certificate->alt_names, ", "));
  return certificate->not_after ? fmt::format("{} ({})", names, format_timestamp(*certificate->not_after)) : names;
}

}  // namespace

Client::Client(Options options, const Clock& clock)
    : options_(apply_defaults(std::move(options))),
      clock_(clock),
      hmac_key_(random_bytes(32)),
      ordered_servers_(options_.servers) {}

// The timeout is divided among the servers, so that a hung one leaves time for the others.
Result<std::unique_ptr<Connection>> Client::open_connection(const Server& server, const Deadline& deadline) const {
  const std::chrono::milliseconds step = options_.timeout / static_cast<int>(options_.servers.size());
  return Connection::open(server, options_, {.deadline = deadline, .operation_timeout = step}, clock_.wall_time());
}

Result<> Client::bind_service_account(Connection& connection, const Server& server) const {
  Result<> bound = connection.bind(options_.bind_dn, options_.bind_password);
  if (bound || bound.error().code != Code::unauthenticated) return bound;
  return fail(errors::LdapServiceAccountRefused{.server = server.url(), .cause = bound.error()});
}

UserSearcher Client::make_searcher(Connection& connection) const {
  return UserSearcher(
      options_, [&connection](const SearchRequest& query) { return connection.search(query); }, clock_.wall_time());
}

Result<> Client::with_failover(const Deadline& deadline, const std::function<Result<>(const Server&)>& callback) {
  MutexLock lock(mutex_);
  const std::vector<Server> servers = ordered_servers_;
  lock.unlock();
  Result<> result;
  for (const Server& server : servers) {
    result = callback(server);
    if (result || result.error().code != Code::unavailable) break;
    lock.lock();
    std::ranges::stable_partition(ordered_servers_, [&](const Server& other) { return other.url() != server.url(); });
    lock.unlock();
    if (deadline.is_expired()) break;
  }
  return result;
}

Result<> Client::with_searcher(const Deadline& deadline, const std::function<Result<>(const UserSearcher&)>& callback) {
  return with_failover(deadline, [&](const Server& server) -> Result<> {
    TRY(const auto connection, open_connection(server, deadline));
    TRYV(bind_service_account(*connection, server));
    return callback(make_searcher(*connection));
  });
}

Result<> Client::check_password(const Server& server, const UserEntry& user, std::string_view password,
                                const Deadline& deadline) {
  const std::string digest =
      hmac_sha256(hmac_key_, fmt::format("{}\n{}\n{}", user.account_id, user.password_version, password));
  {
    const MutexLock lock(mutex_);
    const auto it = rejected_passwords_.find(digest);
    if (it != rejected_passwords_.end() && clock_.now() < it->second) return fail(errors::LdapPasswordWrongAgain{});
  }
  // Use a second connection, so that the first stays bound as the service account.
  TRY(const auto connection, open_connection(server, deadline));
  Result<> bound = connection->bind(user.dn, password);
  if (bound || !bound.error().is<errors::LdapPasswordWrong>() || user.password_version.empty()) return bound;
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.now();
  std::erase_if(rejected_passwords_, [&](const auto& entry) { return entry.second <= now; });
  if (rejected_passwords_.size() < kMaxRejectedPasswords) rejected_passwords_[digest] = now + kRejectedPasswordTtl;
  return bound;
}

Result<AuthResult> Client::authenticate(std::string_view user_name, std::string_view password, const Deadline& deadline,
                                        const std::function<Result<>(const UserEntry&)>& pre_bind_check) {
  AuthResult result;
  TRYV(with_failover(deadline, [&](const Server& server) -> Result<> {
    TRY(const auto connection, open_connection(server, deadline));
    TRYV(bind_service_account(*connection, server));
    const UserSearcher searcher = make_searcher(*connection);
    TRY(result.user, searcher.find_by_name(user_name));
    TRYV(pre_bind_check(result.user));
    if (result.user.inactive_reason) return fail(*result.user.inactive_reason);
    TRYV(check_password(server, result.user, password, deadline));
    TRY(result.groups, searcher.list_groups(result.user));
    return {};
  }));
  return result;
}

LoginDiagnosis Client::diagnose_login(std::string_view user_name, const Deadline& deadline) {
  LoginDiagnosis diagnosis;
  const auto record_success = [&](const char* step, std::string detail) {
    diagnosis.steps.push_back({.name = step, .detail = std::move(detail)});
  };
  const auto record_failure = [&](const char* step, const Error& error) {
    diagnosis.steps.push_back({.name = step, .error = error});
  };
  std::unique_ptr<Connection> first;
  for (const Server& server : options_.servers) {
    auto connection = open_connection(server, deadline);
    if (!connection && is_connection_error(connection.error())) {
      record_failure("server", connection.error());
      continue;
    }
    record_success("server", server.url());
    if (!connection) {
      record_failure("certificate", connection.error());
      continue;
    }
    record_success("certificate", describe_certificate((*connection)->server_certificate()));
    if (const auto bound = bind_service_account(**connection, server); !bound) {
      record_failure("service_account", bound.error());
      continue;
    }
    record_success("service_account", options_.bind_dn);
    if (!first) first = *std::move(connection);
  }
  if (!first) return diagnosis;
  const UserSearcher searcher = make_searcher(*first);
  const Result<UserEntry> person = searcher.find_by_name(user_name);
  if (!person || person->inactive_reason) {
    record_failure("entry", person ? *person->inactive_reason : person.error());
    return diagnosis;
  }
  record_success("entry", person->dn);
  const auto groups = searcher.list_groups(*person);
  if (!groups) {
    record_failure("groups", groups.error());
    return diagnosis;
  }
  record_success("groups", std::to_string(groups->size()));
  diagnosis.result = AuthResult{.user = *person, .groups = *groups};
  return diagnosis;
}

}  // namespace cc::ldap
