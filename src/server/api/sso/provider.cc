#include "server/api/sso/provider.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "net/curl/client.h"
#include "server/api/sso/errors.h"
#include "server/identity/id_token.h"

namespace cc::api::sso {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

constexpr auto kBelieved = 1h;         // how long the provider's metadata is cached
constexpr auto kBetweenAsking = 1min;  // minimum interval between requests for its keys
constexpr auto kTimeout = 10s;
constexpr auto kAway = 5s;  // after a failure, other logins fail immediately for this time
constexpr std::size_t kMaxBody = 1u << 20;

std::string text_in(const json::object& of, std::string_view member) {
  const json::value* const value = of.if_contains(member);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

Result<std::string> ask(const ProviderOptions& options, const std::string& url, curl::Request request) {
  request.url = url;
  request.headers.emplace_back("Accept", "application/json");
  TRY(curl::Response answer,
      curl::Client().send(request, {.ca_file = options.ca_file, .timeout = kTimeout, .max_body = kMaxBody}));
  if (answer.status == 200) return std::move(answer.body);
  const Code code = answer.status >= 500 ? Code::unavailable : Code::unauthenticated;
  return fail(code,
              errors::ProviderAnswered{.url = url, .status = answer.status, .body = printable(trim(answer.body), 200)});
}

Result<json::object> ask_object(const ProviderOptions& options, const std::string& url, curl::Request request) {
  TRY(const std::string text, ask(options, url, std::move(request)));
  boost::system::error_code broken;
  json::value value = json::parse(text, broken);
  if (broken || !value.is_object()) return fail(errors::ProviderResponseNotJson{.url = url});
  return std::move(value.get_object());
}

// Depends on the authentication methods of the token endpoint; without a list only one is defined (Discovery 1.0,
// section 3).
bool wants_secret_in_body(const json::object& metadata) {
  const json::value* const methods = metadata.if_contains("token_endpoint_auth_methods_supported");
  if (methods == nullptr || !methods->is_array()) return false;
  const auto takes = [&](std::string_view method) {
    return std::ranges::any_of(
        methods->get_array(), [&](const json::value& each) { return each.is_string() && each.get_string() == method; });
  };
  return !takes("client_secret_basic") && takes("client_secret_post");
}

}  // namespace

Provider::Provider(ProviderOptions options, const Clock& clock) : options_(std::move(options)), clock_(clock) {}

Result<Provider::Metadata> Provider::metadata() {
  const std::scoped_lock lock(mutex_);
  const Mono now = clock_.now();
  if (now < away_until_) return fail(away_);
  if (now < metadata_until_) return metadata_;
  std::string issuer = options_.issuer;
  while (issuer.ends_with('/'))
    issuer.pop_back();
  const auto answer = ask_object(options_, issuer + "/.well-known/openid-configuration", {});
  if (!answer) return away(answer.error());
  const json::object& found = *answer;
  if (text_in(found, "issuer") != options_.issuer) {
    return fail(errors::ProviderHasOtherIssuer{.issuer = printable(text_in(found, "issuer"), 200)});
  }
  metadata_ = {.authorization_endpoint = text_in(found, "authorization_endpoint"),
               .token_endpoint = text_in(found, "token_endpoint"),
               .userinfo_endpoint = text_in(found, "userinfo_endpoint"),
               .jwks_uri = text_in(found, "jwks_uri"),
               .secret_in_body = wants_secret_in_body(found)};
  metadata_until_ = now + kBelieved;
  return metadata_;
}

std::unexpected<Error> Provider::away(Error why) {
  away_until_ = clock_.now() + kAway;
  away_ = why;
  return fail(std::move(why));
}

Result<std::string> Provider::keys(bool again) {
  TRY(const Metadata at, metadata());
  const std::scoped_lock lock(mutex_);
  const Mono now = clock_.now();
  const bool asked_lately = keys_asked_ != Mono{} && now < keys_asked_ + kBetweenAsking;
  if (now < keys_until_ && (!again || asked_lately)) return keys_;
  keys_asked_ = now;
  auto answer = ask(options_, at.jwks_uri, {});
  if (!answer) return away(answer.error());
  keys_ = *std::move(answer);
  keys_until_ = now + kBelieved;
  return keys_;
}

Result<std::string> Provider::authorization_endpoint() {
  TRY(Metadata at, metadata());
  return std::move(at.authorization_endpoint);
}

Result<json::object> Provider::verified(std::string_view id_token, const std::string& nonce) {
  const identity::ExpectedIdToken expected{
      .issuer = options_.issuer, .client_id = options_.client_id, .nonce = nonce, .now = clock_.wall()};
  TRY(const std::string known, keys(false));
  auto claims = identity::verify_id_token(id_token, known, expected);
  if (claims || claims.error().code != Code::not_found) return claims;
  TRY(const std::string newer, keys(true));
  claims = identity::verify_id_token(id_token, newer, expected);
  if (!claims && claims.error().code == Code::not_found) claims.error().code = Code::unauthenticated;
  return claims;
}

Result<json::object> Provider::redeem(const Redemption& redemption) {
  TRY(const Metadata at, metadata());
  curl::Request request{.method = "POST", .headers = {{"Content-Type", "application/x-www-form-urlencoded"}}};
  std::string form =
      fmt::format("grant_type=authorization_code&code={}&redirect_uri={}&code_verifier={}",
                  percent_encode(redemption.code), percent_encode(redemption.redirect_uri), redemption.verifier);
  const std::string client = percent_encode(options_.client_id), secret = percent_encode(options_.client_secret);
  if (secret.empty()) {
    form += "&client_id=" + client;
  } else if (at.secret_in_body) {
    form += fmt::format("&client_id={}&client_secret={}", client, secret);
  } else {
    request.headers.emplace_back("Authorization", "Basic " + to_base64(fmt::format("{}:{}", client, secret)));
  }
  request.body = form;
  const auto answer = ask_object(options_, at.token_endpoint, std::move(request));
  if (!answer && answer.error().code != Code::unauthenticated) {
    const std::scoped_lock lock(mutex_);
    return away(answer.error());
  }
  TRY(const json::object tokens, answer);
  TRY(json::object claims, verified(text_in(tokens, "id_token"), redemption.nonce));

  // Many providers return groups only from this endpoint.
  const std::string access = text_in(tokens, "access_token");
  if (at.userinfo_endpoint.empty() || access.empty()) return claims;
  TRY(const json::object more,
      ask_object(options_, at.userinfo_endpoint, {.headers = {{"Authorization", "Bearer " + access}}}));
  if (text_in(more, "sub") != text_in(claims, "sub")) return fail(errors::UserInfoOfOtherUser{});
  for (const auto& [name, value] : more) {
    // These describe one login, and UserInfo describes the account.
    if (name != "acr" && name != "amr" && !claims.contains(name)) claims.emplace(name, value);
  }
  return claims;
}

}  // namespace cc::api::sso
