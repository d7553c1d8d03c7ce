#include "server/api/nacos/credentials.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/service/access/login.h"

namespace cc::api::nacos {
namespace {

constexpr std::string_view kBearerPrefix = "Bearer ";
constexpr std::chrono::milliseconds kLoginIsReused = std::chrono::minutes(5);
constexpr std::size_t kMostReusedLogins = 4096;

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
  return password.starts_with("ck_");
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
  const std::string digest =
      hmac_sha256(digest_key_, fmt::format("{} {} {}{}", call.address, user.size(), user, credential.password));
  for (auto at = running_.find(digest); at != running_.end(); at = running_.find(digest))
    co_await at->second.async_wait(asio::as_tuple(asio::deferred));
  // A locked client must not learn from the cache whether its guess is right.
  if (const Login* known = find_valid(digest, call.address); known && context_.lockout.check(user, call.address))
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
  CO_TRYV(context_.sessions.admit_unauthenticated(call.address, context_.clock.now()));
  const Running running(*this, digest);
  CO_TRY(const contract::Token login, co_await service::log_in(context_, call, user, std::move(credential.password)));
  // A long poll that begins with the token must not outlast it.
  const Wall now = context_.clock.wall();
  std::string authorization = as_bearer(login.token);
  remember(digest,
           {.authorization = authorization, .reused_until = now + std::min(kLoginIsReused, (login.expires - now) / 2)});
  co_return authorization;
}

const LoginCache::Login* LoginCache::find_valid(const std::string& digest, std::string_view address) {
  const auto at = logins_.find(digest);
  if (at == logins_.end()) return nullptr;
  const Wall now = context_.clock.wall();
  const Login& login = at->second;
  if (now < login.reused_until && context_.sessions.open(context_.directory, login.authorization, address, now))
    return &login;
  logins_.erase(at);
  return nullptr;
}

void LoginCache::remember(const std::string& digest, Login login) {
  if (logins_.size() >= kMostReusedLogins)
    logins_.erase(std::ranges::min_element(logins_, {}, [](const auto& each) { return each.second.reused_until; }));
  logins_.insert_or_assign(digest, std::move(login));
}

}  // namespace cc::api::nacos
