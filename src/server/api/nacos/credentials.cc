#include "server/api/nacos/credentials.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/api/forwarding.h"
#include "server/service/errors.h"

namespace cc::api::nacos {
namespace {

constexpr std::string_view kBearerPrefix = "Bearer ";
constexpr std::chrono::milliseconds kLoginIsReused = std::chrono::minutes(5);
constexpr std::size_t kMaxReusedLogins = 4096;

std::string as_bearer(std::string_view token) {
  return std::string(kBearerPrefix).append(token);
}

}  // namespace

void SentCredentials::take(std::string_view name, std::string_view value) {
  if (name == "Authorization") authorization = value;
  if (name == "accessToken") access_token = value;
  if (name == "username") user = value;
  if (name == "password") password = value;
}

bool is_access_key(std::string_view password) {
  const bool is_jwt = password.starts_with("eyJ") && std::ranges::count(password, '.') == 2;  // of a workload
  return is_jwt || password.starts_with("ck_");
}

Credential choose_credential(const SentCredentials& sent) {
  if (sent.authorization.starts_with(kBearerPrefix)) return {.authorization = std::string(sent.authorization)};
  if (!sent.access_token.empty()) return {.authorization = as_bearer(sent.access_token)};
  if (is_access_key(sent.password)) return {.authorization = as_bearer(sent.password)};
  if (sent.password.empty()) return {.authorization = std::string(sent.authorization)};
  return {.authorization = "", .user = std::string(sent.user), .password = std::string(sent.password)};
}

LoginCache::LoginCache(service::Context& context) : context_(context), digest_key_(random_bytes(32)) {}

Task<Result<std::string>> LoginCache::log_in(service::Call call, Credential credential) {
  const std::string& user = credential.user;
  const std::string client = hmac_sha256(digest_key_, fmt::format("{} {}", call.address, user));
  std::string password_digest = hmac_sha256(digest_key_, client + credential.password);
  for (auto at = running_.find(client); at != running_.end(); at = running_.find(client))
    co_await at->second.async_wait(asio::as_tuple(asio::deferred));
  if (context_.clock.now() >= call.deadline) co_return fail(errors::ExpiredBeforeStart{});
  // A locked client must not learn from the cache whether its guess is right.
  const Login* known = context_.lockout.check(user, call.address) ? find_valid(client, call.address) : nullptr;
  if (known != nullptr && equal_in_constant_time(known->password_digest, password_digest))
    co_return known->authorization;

  // Also ends if this client disconnects: a waiting one then logs in.
  struct Running {
    Running(LoginCache& of, const std::string& key)
        : all(of), at(all.running_.try_emplace(key, all.context_.io, Mono::max()).first) {}
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;
    ~Running() { all.running_.erase(at); }
    LoginCache& all;
    decltype(running_)::iterator at;
  };
  const Running running(*this, client);
  // Without a quick answer, the client knows that its guess is wrong. So the guess must count, even if the client
  // disconnects or the queue refuses it.
  struct UncountedGuess {
    ~UncountedGuess() {
      if (lockout != nullptr) lockout->failed(user, address);
    }
    identity::Lockout* lockout;
    std::string_view user, address;
  };
  UncountedGuess guess{
      .lockout = known != nullptr ? &context_.lockout : nullptr, .user = user, .address = call.address};
  auto checked = co_await log_in_at_voter(context_, call, user, std::move(credential.password));
  if (checked || checked.error().code == Code::unauthenticated) guess.lockout = nullptr;
  CO_TRY(const contract::Token login, std::move(checked));
  // A long poll that begins with the token must not outlast it.
  const Wall now = context_.clock.wall();
  std::string authorization = as_bearer(login.token);
  remember(client, {.password_digest = std::move(password_digest),
                    .authorization = authorization,
                    .reused_until = now + std::min(kLoginIsReused, (login.expires - now) / 2)});
  co_return authorization;
}

const LoginCache::Login* LoginCache::find_valid(const std::string& client, std::string_view address) {
  const auto at = logins_.find(client);
  if (at == logins_.end()) return nullptr;
  const Wall now = context_.clock.wall();
  const Login& login = at->second;
  if (now < login.reused_until && context_.sessions.open(context_.directory, login.authorization, address, now))
    return &login;
  logins_.erase(at);
  return nullptr;
}

void LoginCache::remember(const std::string& client, Login login) {
  if (logins_.size() >= kMaxReusedLogins)
    logins_.erase(std::ranges::min_element(logins_, {}, [](const auto& each) { return each.second.reused_until; }));
  logins_.insert_or_assign(client, std::move(login));
}

}  // namespace cc::api::nacos
