#include "server/api/sso/oidc_client.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/text/text.h"
#include "net/curl/client.h"
#include "server/api/sso/errors.h"
#include "server/identity/id_token.h"
#include "server/identity/public_key.h"

namespace cc::api::sso {
namespace {

namespace json = boost::json;
using identity::get_string_member;
using namespace std::chrono_literals;

constexpr auto kMetadataTtl = 1h;               // how long the provider's metadata is cached
constexpr auto kMinJwksRefreshInterval = 1min;  // minimum interval between requests for its keys
constexpr auto kTimeout = 10s;
constexpr auto kFailureBackoff = 5s;  // after a failure, other logins fail immediately for this time
constexpr std::size_t kMaxBody = 1u << 20;

Result<std::string> fetch(const OidcOptions& options, const std::string& url, curl::Request request) {
  request.url = url;
  request.headers.emplace_back("Accept", "application/json");
  TRY(curl::Response response,
      curl::Client().send(request, {.ca_file = options.ca_file, .timeout = kTimeout, .max_body_bytes = kMaxBody}));
  if (response.status == 200) return std::move(response.body);
  const Code code = response.status >= 500 ? Code::unavailable : Code::unauthenticated;
  return fail(code, errors::ProviderAnswered{
                        .url = url, .status = response.status, .body = escape_unprintable(trim(response.body), 200)});
}

Result<json::object> fetch_json(const OidcOptions& options, const std::string& url, curl::Request request) {
  TRY(const std::string text, fetch(options, url, std::move(request)));
  boost::system::error_code parse_error;
  json::value value = json::parse(text, parse_error);
  if (parse_error || !value.is_object()) return fail(errors::ProviderResponseNotJson{.url = url});
  return std::move(value.get_object());
}

// Depends on the authentication methods of the token endpoint; without a list only one is defined (Discovery 1.0,
// section 3).
bool requires_secret_in_body(const json::object& metadata) {
  const json::value* const methods = metadata.if_contains("token_endpoint_auth_methods_supported");
  if (methods == nullptr || !methods->is_array()) return false;
  const auto supports = [&](std::string_view method) {
    return std::ranges::any_of(
        methods->get_array(), [&](const json::value& item) { return item.is_string() && item.get_string() == method; });
  };
  return !supports("client_secret_basic") && supports("client_secret_post");
}

}  // namespace

OidcClient::OidcClient(OidcOptions options, const Clock& clock) : options_(std::move(options)), clock_(clock) {}

Result<OidcClient::ProviderMetadata> OidcClient::get_metadata() {
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.now();
  if (now < retry_at_) return fail(last_error_);
  if (now < metadata_expires_at_) return metadata_;
  std::string issuer = options_.issuer;
  while (issuer.ends_with('/'))
    issuer.pop_back();
  const auto response = fetch_json(options_, issuer + "/.well-known/openid-configuration", {});
  if (!response) return mark_unavailable(response.error());
  const json::object& found = *response;
  if (get_string_member(found, "issuer") != options_.issuer) {
    return fail(errors::ProviderHasOtherIssuer{.issuer = escape_unprintable(get_string_member(found, "issuer"), 200)});
  }
  metadata_ = {.authorization_endpoint = std::string(get_string_member(found, "authorization_endpoint")),
               .token_endpoint = std::string(get_string_member(found, "token_endpoint")),
               .userinfo_endpoint = std::string(get_string_member(found, "userinfo_endpoint")),
               .jwks_uri = std::string(get_string_member(found, "jwks_uri")),
               .requires_secret_in_body = requires_secret_in_body(found)};
  metadata_expires_at_ = now + kMetadataTtl;
  return metadata_;
}

std::unexpected<Error> OidcClient::mark_unavailable(Error error) {
  retry_at_ = clock_.now() + kFailureBackoff;
  last_error_ = error;
  return fail(std::move(error));
}

Result<std::string> OidcClient::get_jwks(bool force_refresh) {
  TRY(const ProviderMetadata metadata, get_metadata());
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.now();
  const bool fetched_recently = jwks_fetched_at_ != SteadyTime{} && now < jwks_fetched_at_ + kMinJwksRefreshInterval;
  if (now < jwks_expires_at_ && (!force_refresh || fetched_recently)) return jwks_;
  jwks_fetched_at_ = now;
  auto response = fetch(options_, metadata.jwks_uri, {});
  if (!response) return mark_unavailable(response.error());
  jwks_ = *std::move(response);
  jwks_expires_at_ = now + kMetadataTtl;
  return jwks_;
}

Result<std::string> OidcClient::discover_authorization_endpoint() {
  TRY(ProviderMetadata metadata, get_metadata());
  return std::move(metadata.authorization_endpoint);
}

Result<json::object> OidcClient::verify_id_token(std::string_view id_token, const std::string& nonce) {
  const identity::IdTokenExpectations expected{
      .issuer = options_.issuer, .client_id = options_.client_id, .nonce = nonce, .now = clock_.wall_time()};
  TRY(const std::string cached_jwks, get_jwks(false));
  auto claims = identity::verify_id_token(id_token, cached_jwks, expected);
  if (claims || claims.error().code != Code::not_found) return claims;
  TRY(const std::string fresh_jwks, get_jwks(true));
  claims = identity::verify_id_token(id_token, fresh_jwks, expected);
  if (!claims && claims.error().code == Code::not_found) claims.error().code = Code::unauthenticated;
  return claims;
}

Result<json::object> OidcClient::exchange_code(const CodeExchangeRequest& exchange) {
  TRY(const ProviderMetadata metadata, get_metadata());
  curl::Request request{.method = "POST", .headers = {{"Content-Type", "application/x-www-form-urlencoded"}}};
  std::string form =
      fmt::format("grant_type=authorization_code&code={}&redirect_uri={}&code_verifier={}",
                  percent_encode(exchange.code), percent_encode(exchange.redirect_uri), exchange.code_verifier);
  const std::string client = percent_encode(options_.client_id), secret = percent_encode(options_.client_secret);
  if (secret.empty()) {
    form += "&client_id=" + client;
  } else if (metadata.requires_secret_in_body) {
    form += fmt::format("&client_id={}&client_secret={}", client, secret);
  } else {
    request.headers.emplace_back("Authorization", "Basic " + to_base64(fmt::format("{}:{}", client, secret)));
  }
  request.body = form;
  const auto response = fetch_json(options_, metadata.token_endpoint, std::move(request));
  if (!response && response.error().code != Code::unauthenticated) {
    const MutexLock lock(mutex_);
    return mark_unavailable(response.error());
  }
  TRY(const json::object tokens, response);
  TRY(json::object claims, verify_id_token(get_string_member(tokens, "id_token"), exchange.nonce));

  // Many providers return groups only from this endpoint.
  const std::string access(get_string_member(tokens, "access_token"));
  if (metadata.userinfo_endpoint.empty() || access.empty()) return claims;
  TRY(const json::object user_info,
      fetch_json(options_, metadata.userinfo_endpoint, {.headers = {{"Authorization", "Bearer " + access}}}));
  if (get_string_member(user_info, "sub") != get_string_member(claims, "sub"))
    return fail(errors::UserInfoOfOtherUser{});
  for (const auto& [name, value] : user_info) {
    // These describe one login, and UserInfo describes the account.
    if (name != "acr" && name != "amr" && !claims.contains(name)) claims.emplace(name, value);
  }
  return claims;
}

}  // namespace cc::api::sso
