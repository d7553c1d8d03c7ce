#include "server/ldap/client.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/ldap/connection.h"
#include "server/ldap/errors.h"

namespace cc::ldap {
namespace {

// Longer than the 30 minutes in which Active Directory usually counts wrong passwords.
constexpr std::chrono::hours kWrongIsRemembered{1};
constexpr std::size_t kMaxWrongRemembered = 10'000;

std::string summary_of(const std::optional<CertificateInfo>& certificate) {
  if (!certificate) return "ldap.plain_text: true";
  const std::string names =
      certificate->names.empty() ? certificate->common_name : fmt::format("{}", fmt::join(certificate->names, ", "));
  return certificate->until ? fmt::format("{} ({})", names, format_time(*certificate->until)) : names;
}

}  // namespace

Client::Client(Options options, const Clock& clock)
    : options_(with_preset(std::move(options))), clock_(clock), key_(random_bytes(32)), order_(options_.servers) {}

// A server that hangs leaves time for the others.
Result<std::unique_ptr<Connection>> Client::open(const Server& server, const Deadline& deadline) const {
  const std::chrono::milliseconds step = options_.timeout / static_cast<int>(options_.servers.size());
  return Connection::open(server, options_, {.deadline = deadline, .step = step}, clock_.wall());
}

Result<> Client::bind_service_account(Connection& connection, const Server& server) const {
  Result<> bound = connection.bind(options_.bind_dn, options_.bind_password);
  if (bound || bound.error().code != Code::unauthenticated) return bound;
  return fail(errors::LdapServiceAccountRefused{.server = server.url(), .cause = bound.error()});
}

People Client::people_at(Connection& connection) const {
  return People(options_, [&connection](const Query& query) { return connection.search(query); }, clock_.wall());
}

Result<> Client::with_any_server(const Deadline& deadline, const std::function<Result<>(const Server&)>& work) {
  std::unique_lock lock(mutex_);
  const std::vector<Server> servers = order_;
  lock.unlock();
  Result<> done;
  for (const Server& server : servers) {
    done = work(server);
    if (done || done.error().code != Code::unavailable) break;
    lock.lock();
    std::ranges::stable_partition(order_, [&](const Server& other) { return other.url() != server.url(); });
    lock.unlock();
    if (deadline.passed()) break;
  }
  return done;
}

Result<> Client::search(const Deadline& deadline, const std::function<Result<>(const People&)>& work) {
  return with_any_server(deadline, [&](const Server& server) -> Result<> {
    TRY(const auto connection, open(server, deadline));
    TRYV(bind_service_account(*connection, server));
    return work(people_at(*connection));
  });
}

Result<> Client::check_password(const Server& server, const Person& person, std::string_view password,
                                const Deadline& deadline) {
  const std::string digest =
      hmac_sha256(key_, fmt::format("{}\n{}\n{}", person.account, person.password_stamp, password));
  {
    const std::lock_guard lock(mutex_);
    const auto at = wrong_.find(digest);
    if (at != wrong_.end() && clock_.now() < at->second) return fail(errors::LdapPasswordWrongAgain{});
  }
  // The other connection stays that of the service account.
  TRY(const auto connection, open(server, deadline));
  Result<> bound = connection->bind(person.dn, password);
  if (bound || !bound.error().is<errors::LdapPasswordWrong>() || person.password_stamp.empty()) return bound;
  const std::lock_guard lock(mutex_);
  const Mono now = clock_.now();
  std::erase_if(wrong_, [&](const auto& each) { return each.second <= now; });
  if (wrong_.size() < kMaxWrongRemembered) wrong_[digest] = now + kWrongIsRemembered;
  return bound;
}

Result<Authenticated> Client::authenticate(std::string_view name, std::string_view password, const Deadline& deadline,
                                           const std::function<Result<>(const Person&)>& may_try) {
  Authenticated found;
  TRYV(with_any_server(deadline, [&](const Server& server) -> Result<> {
    TRY(const auto connection, open(server, deadline));
    TRYV(bind_service_account(*connection, server));
    const People people = people_at(*connection);
    TRY(found.person, people.find(name));
    TRYV(may_try(found.person));
    if (found.person.inactive) return fail(*found.person.inactive);
    TRYV(check_password(server, found.person, password, deadline));
    TRY(found.groups, people.groups_of(found.person));
    return {};
  }));
  return found;
}

Diagnosis Client::diagnose(std::string_view name, const Deadline& deadline) {
  Diagnosis diagnosis;
  const auto passed = [&](const char* step, std::string found) {
    diagnosis.steps.push_back({.name = step, .found = std::move(found)});
  };
  const auto failed = [&](const char* step, const Error& error) {
    diagnosis.steps.push_back({.name = step, .error = error});
  };
  std::unique_ptr<Connection> first;
  for (const Server& server : options_.servers) {
    auto connection = open(server, deadline);
    if (!connection && is_lost(connection.error())) {
      failed("server", connection.error());
      continue;
    }
    passed("server", server.url());
    if (!connection) {
      failed("certificate", connection.error());
      continue;
    }
    passed("certificate", summary_of((*connection)->certificate()));
    if (const auto bound = bind_service_account(**connection, server); !bound) {
      failed("service_account", bound.error());
      continue;
    }
    passed("service_account", options_.bind_dn);
    if (!first) first = *std::move(connection);
  }
  if (!first) return diagnosis;
  const People people = people_at(*first);
  const Result<Person> person = people.find(name);
  if (!person || person->inactive) {
    failed("entry", person ? *person->inactive : person.error());
    return diagnosis;
  }
  passed("entry", person->dn);
  const auto groups = people.groups_of(*person);
  if (!groups) {
    failed("groups", groups.error());
    return diagnosis;
  }
  passed("groups", std::to_string(groups->size()));
  diagnosis.result = Authenticated{.person = *person, .groups = *groups};
  return diagnosis;
}

}  // namespace cc::ldap
