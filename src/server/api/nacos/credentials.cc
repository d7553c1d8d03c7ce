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
constexpr std::chrono::milliseconds kLoginCacheTtl = std::chrono::minutes(5);
constexpr std::size_t kMaxCachedLogins = 4096;

std::string as_bearer(std::string_view token) {
  return std::string(kBearerPrefix).append(token);
}

}  // namespace

void RawCredentials::set_from_header(std::string_view name, std::string_view value) {
  if (name == "Authorization") authorization = value;
  if (name == "accessToken") access_token = value;
  if (name == "username") user = value;
  if (name == "password") password = value;
}

bool is_access_key(std::string_view password) {
  const bool is_jwt = password.starts_with("eyJ") && std::ranges::count(password, '.') == 2;  // of a workload
  return is_jwt || password.starts_with("ck_");
}

Credential choose_credential(const RawCredentials& raw) {
  if (raw.authorization.starts_with(kBearerPrefix)) return {.authorization = std::string(raw.authorization)};
  if (!raw.access_token.empty()) return {.authorization = as_bearer(raw.access_token)};
  if (is_access_key(raw.password)) return {.authorization = as_bearer(raw.password)};
  if (raw.password.empty()) return {.authorization = std::string(raw.authorization)};
  return {.authorization = "", .user = std::string(raw.user), .password = std::string(raw.password)};
}

LoginCache::LoginCache(service::ServiceContext& services) : services_(services), digest_key_(random_bytes(32)) {}

Task<Result<std::string>> LoginCache::log_in(service::RequestContext ctx, Credential credential) {
  const std::string& user = credential.user;
  const std::string client_digest = hmac_sha256(digest_key_, fmt::format("{} {}", ctx.client_ip, user));
  std::string password_digest = hmac_sha256(digest_key_, client_digest + credential.password);
  for (auto it = pending_logins_.find(client_digest); it != pending_logins_.end();
       it = pending_logins_.find(client_digest))
    co_await it->second.async_wait(asio::as_tuple(asio::deferred));
  if (services_.clock.now() >= ctx.deadline) co_return fail(errors::ExpiredBeforeStart{});
  // A locked client must not learn from the cache whether its guess is right.
  const CachedLogin* cached = services_.lockout.check_not_locked(user, ctx.client_ip)
                                  ? find_valid_login(client_digest, ctx.client_ip)
                                  : nullptr;
  if (cached != nullptr && constant_time_equals(cached->password_digest, password_digest))
    co_return cached->authorization;

  // Also ends if this client disconnects: a waiting one then logs in.
  struct InFlightLogin {
    InFlightLogin(LoginCache& owner, const std::string& key)
        : cache(owner), it(cache.pending_logins_.try_emplace(key, cache.services_.io, SteadyTime::max()).first) {}
    InFlightLogin(const InFlightLogin&) = delete;
    InFlightLogin& operator=(const InFlightLogin&) = delete;
    ~InFlightLogin() { cache.pending_logins_.erase(it); }
    LoginCache& cache;
    decltype(pending_logins_)::iterator it;
  };
  const InFlightLogin running(*this, client_digest);
  // A slow response already tells the client that its guess is wrong. So the guess must count even if the client
  // disconnects or the queue rejects it.
  struct UncountedGuess {
    ~UncountedGuess() {
      if (lockout != nullptr) lockout->record_failure(user, address);
    }
    identity::LoginLockout* lockout;
    std::string_view user, address;
  };
  UncountedGuess guess{
      .lockout = cached != nullptr ? &services_.lockout : nullptr, .user = user, .address = ctx.client_ip};
  auto result = co_await log_in_via_voter(services_, ctx, user, std::move(credential.password));
  if (result || result.error().code == Code::unauthenticated) guess.lockout = nullptr;
  CO_TRY(const contract::LoginResponse login, std::move(result));
  // A long poll that begins with the token must not outlast it.
  const Timestamp now = services_.clock.wall_time();
  std::string authorization = as_bearer(login.token);
  insert(client_digest, {.password_digest = std::move(password_digest),
                         .authorization = authorization,
                         .expires_at = now + std::min(kLoginCacheTtl, (login.expires_at - now) / 2)});
  co_return authorization;
}

const LoginCache::CachedLogin* LoginCache::find_valid_login(const std::string& client_digest,
                                                            std::string_view address) {
  const auto it = logins_.find(client_digest);
  if (it == logins_.end()) return nullptr;
  const Timestamp now = services_.clock.wall_time();
  const CachedLogin& login = it->second;
  if (now < login.expires_at &&
      services_.sessions.get_or_create(services_.user_directory, login.authorization, address, now))
    return &login;
  logins_.erase(it);
  return nullptr;
}

void LoginCache::insert(const std::string& client_digest, CachedLogin login) {
  if (logins_.size() >= kMaxCachedLogins)
    logins_.erase(std::ranges::min_element(logins_, {}, [](const auto& entry) { return entry.second.expires_at; }));
  logins_.insert_or_assign(client_digest, std::move(login));
}

}  // namespace cc::api::nacos
