#include "server/identity/token.h"

#include <algorithm>
#include <cmath>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "server/identity/errors.h"
#include "server/identity/public_key.h"

namespace cc::identity {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxTokenBytes = 4096;
constexpr std::chrono::minutes kVoterClockSkew{5};

// Seconds with three decimal places, as RFC 7519 allows.
double numeric_date(Timestamp time) {
  return static_cast<double>(time.time_since_epoch().count()) / 1000.0;
}

std::optional<Timestamp> find_time_claim(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr || !value->is_number()) return std::nullopt;
  const double seconds = value->to_number<double>();
  if (!(seconds >= 0 && seconds < 1e11)) return std::nullopt;
  return Timestamp(std::chrono::milliseconds(std::llround(seconds * 1000)));
}

std::optional<Revision> find_revision_claim(const json::object& claims, std::string_view name) {
  const json::value* value = claims.if_contains(name);
  if (value == nullptr || value->is_double()) return std::nullopt;
  boost::system::error_code error;
  const auto revision = value->to_number<Revision>(error);
  if (error) return std::nullopt;
  return revision;
}

// The beginning of each token of this key, with the dot. No other header is accepted.
std::string make_jwt_header(std::string_view public_key) {
  return to_base64url(fmt::format(R"({{"alg":"EdDSA","typ":"JWT","kid":"{}"}})", public_key.substr(0, 8))) + ".";
}

std::string compute_proof(std::string_view signature, std::string_view challenge) {
  return to_base64url(hmac_sha256(signature, fmt::format("proof of the secret\n{}", challenge)));
}

}  // namespace

std::string issue_token(const TokenClaims& claims, std::string_view secret) {
  const json::object body{{"sub", claims.user},
                          {"jti", claims.token_id},
                          {"epoch", claims.token_epoch},
                          {"iat", numeric_date(claims.issued_at)},
                          {"exp", numeric_date(claims.expires_at)},
                          {"renewable_until", numeric_date(claims.renewable_until)}};
  std::string token = make_jwt_header(derive_public_key(secret)) + to_base64url(json::serialize(body));
  return token + "." + sign_with_derived_key(secret, token);
}

Result<TokenClaims> verify_token(std::string_view token, std::span<const std::string> public_keys,
                                 std::chrono::milliseconds max_lifetime, Timestamp now) {
  const auto invalid = fail(errors::TokenInvalid{});
  if (token.size() > kMaxTokenBytes || std::ranges::count(token, '.') != 2) return invalid;
  const std::string_view signed_part = strip_signature(token);
  const auto key = std::ranges::find_if(public_keys, [&](const std::string& public_key) {
    return token.starts_with(make_jwt_header(public_key)) &&
           verify_signature(public_key, signed_part, token.substr(signed_part.size() + 1));
  });
  // Only tokens with our signature are parsed.
  if (key == public_keys.end()) return invalid;
  const auto body = decode_jwt_segment(token, 1);
  if (!body) return invalid;
  const std::string_view user = get_string_member(*body, "sub"), id = get_string_member(*body, "jti");
  const auto epoch = find_revision_claim(*body, "epoch");
  const auto issued_at = find_time_claim(*body, "iat"), claimed_expiry = find_time_claim(*body, "exp");
  if (user.empty() || id.empty() || !epoch || !issued_at || !claimed_expiry) return invalid;
  // A date far ahead would extend the token's life. But a node whose clock is hours behind must not reject all new
  // tokens.
  if (*issued_at > now + std::max<std::chrono::milliseconds>(max_lifetime, kVoterClockSkew)) return invalid;
  const Timestamp expires_at = std::min<Timestamp>(*claimed_expiry, *issued_at + max_lifetime);
  if (expires_at <= now) return invalid;
  return TokenClaims{
      .user = std::string(user),
      .token_id = std::string(id),
      .token_epoch = *epoch,
      .issued_at = *issued_at,
      .expires_at = expires_at,
      .renewable_until = std::clamp<Timestamp>(find_time_claim(*body, "renewable_until").value_or(Timestamp{}),
                                               expires_at, *issued_at + kMaxSessionToTokenTtlRatio * max_lifetime),
      .verifying_public_key = *key};
}

std::string_view strip_signature(std::string_view token) {
  return token.substr(0, token.rfind('.'));
}

bool key_id_matches_secret(std::string_view unsigned_token, std::string_view secret) {
  return !secret.empty() && unsigned_token.starts_with(make_jwt_header(derive_public_key(secret)));
}

Result<std::string> compute_challenge_response(std::string_view unsigned_token, std::string_view secret,
                                               std::string_view challenge) {
  const std::string token = fmt::format("{}.", unsigned_token);  // with an empty signature
  if (secret.empty() || unsigned_token.size() > kMaxTokenBytes || !decode_jwt_segment(token, 0) ||
      !decode_jwt_segment(token, 1)) {
    return fail(errors::InvalidTokenClaims{});
  }
  return compute_proof(sign_with_derived_key(secret, unsigned_token), challenge);
}

std::string expected_challenge_response(std::string_view token, std::string_view challenge) {
  return compute_proof(token.substr(std::min(token.size(), token.rfind('.') + 1)), challenge);
}

std::string generate_access_key_id() {
  return "ck_" + to_hex(random_bytes(8));
}

GeneratedAccessKey generate_access_key() {
  GeneratedAccessKey key;
  // Only letters, digits and underscores, so that a double click selects the whole key.
  key.id = generate_access_key_id();
  key.plaintext = key.id + "_" + to_hex(random_bytes(32));
  key.secret_hash = hash_access_key(key.plaintext);
  return key;
}

std::string hash_access_key(std::string_view plaintext) {
  return sha256_hex(plaintext);
}

}  // namespace cc::identity
