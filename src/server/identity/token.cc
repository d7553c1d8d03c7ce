#include "server/identity/token.h"

#include <algorithm>
#include <cmath>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

namespace json = boost::json;

constexpr std::size_t kLongestToken = 4096;
constexpr std::chrono::minutes kVoterMayBeAhead{5};

// Seconds with three decimal places, as RFC 7519 allows.
double numeric_date(Wall time) {
  return static_cast<double>(time.time_since_epoch().count()) / 1000.0;
}

std::optional<Wall> time_in(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr || !value->is_number()) return std::nullopt;
  const double seconds = value->to_number<double>();
  if (!(seconds >= 0 && seconds < 1e11)) return std::nullopt;
  return Wall(std::chrono::milliseconds(std::llround(seconds * 1000)));
}

std::optional<Revision> revision_in(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr || value->is_double()) return std::nullopt;
  boost::system::error_code error;
  const auto revision = value->to_number<Revision>(error);
  if (error) return std::nullopt;
  return revision;
}

std::optional<std::string> text_in(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr || !value->is_string() || value->get_string().empty()) return std::nullopt;
  return std::string(value->get_string());
}

std::optional<json::object> object_in(std::string_view part) {
  const auto bytes = from_base64url(part);
  if (!bytes) return std::nullopt;
  boost::system::error_code error;
  json::value value = json::parse(*bytes, error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value).as_object();
}

// The beginning of each token of this key, with the dot. No other header is accepted.
std::string header_for(std::string_view public_key) {
  return to_base64url(fmt::format(R"({{"alg":"EdDSA","typ":"JWT","kid":"{}"}})", public_key.substr(0, 8))) + ".";
}

std::string proof(std::string_view signature, std::string_view challenge) {
  return to_base64url(hmac_sha256(signature, fmt::format("proof of the secret\n{}", challenge)));
}

}  // namespace

std::string issue_token(const Claims& claims, std::string_view secret) {
  const json::object body{{"sub", claims.user},
                          {"jti", claims.token_id},
                          {"epoch", claims.epoch},
                          {"iat", numeric_date(claims.issued)},
                          {"exp", numeric_date(claims.expires)},
                          {"renewable_until", numeric_date(claims.renewable_until)}};
  std::string token = header_for(public_key_of_secret(secret)) + to_base64url(json::serialize(body));
  return token + "." + sign_with_secret(secret, token);
}

Result<Claims> verify_token(std::string_view token, std::span<const std::string> public_keys,
                            std::chrono::milliseconds lifetime, Wall now) {
  const auto refused = fail(errors::TokenInvalid{});
  if (token.size() > kLongestToken || std::ranges::count(token, '.') != 2) return refused;
  const std::string_view signed_part = claims_of(token);
  const auto key = std::ranges::find_if(public_keys, [&](const std::string& each) {
    return token.starts_with(header_for(each)) && is_signed_by(each, signed_part, token.substr(signed_part.size() + 1));
  });
  // Only tokens with our signature are parsed.
  if (key == public_keys.end()) return refused;
  const auto body = object_in(signed_part.substr(signed_part.find('.') + 1));
  if (!body) return refused;
  const auto user = text_in(*body, "sub"), id = text_in(*body, "jti");
  const auto epoch = revision_in(*body, "epoch");
  const auto issued = time_in(*body, "iat"), claimed_end = time_in(*body, "exp");
  if (!user || !id || !epoch || !issued || !claimed_end) return refused;
  // A date far ahead would extend its life. But a node whose clock is hours behind must not refuse all new tokens.
  if (*issued > now + std::max<std::chrono::milliseconds>(lifetime, kVoterMayBeAhead)) return refused;
  const Wall expires = std::min<Wall>(*claimed_end, *issued + lifetime);
  if (expires <= now) return refused;
  return Claims{.user = *user,
                .token_id = *id,
                .epoch = *epoch,
                .issued = *issued,
                .expires = expires,
                .renewable_until = std::clamp<Wall>(time_in(*body, "renewable_until").value_or(Wall{}), expires,
                                                    *issued + kTokenLifetimesOfALogin * lifetime),
                .public_key = *key};
}

std::string_view claims_of(std::string_view token) {
  return token.substr(0, token.rfind('.'));
}

bool names_secret(std::string_view claims, std::string_view secret) {
  return !secret.empty() && claims.starts_with(header_for(public_key_of_secret(secret)));
}

Result<std::string> prove_secret(std::string_view claims, std::string_view secret, std::string_view challenge) {
  const std::size_t dot = claims.find('.');
  if (secret.empty() || claims.size() > kLongestToken || dot == std::string_view::npos ||
      !object_in(claims.substr(0, dot)) || !object_in(claims.substr(dot + 1))) {
    return fail(errors::InvalidTokenClaims{});
  }
  return proof(sign_with_secret(secret, claims), challenge);
}

std::string expected_proof(std::string_view token, std::string_view challenge) {
  return proof(token.substr(std::min(token.size(), token.rfind('.') + 1)), challenge);
}

std::string make_access_key_id() {
  return "ck_" + to_hex(random_bytes(8));
}

NewAccessKey make_access_key() {
  NewAccessKey key;
  // Only letters, digits and underscores, so that a double click selects the whole key.
  key.id = make_access_key_id();
  key.text = key.id + "_" + to_hex(random_bytes(32));
  key.secret_hash = hash_access_key(key.text);
  return key;
}

std::string hash_access_key(std::string_view text) {
  return sha256_hex(text);
}

}  // namespace cc::identity
