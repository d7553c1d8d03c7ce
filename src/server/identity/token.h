// Login tokens and access keys. A token is a JWT with an Ed25519 signature, whose key pair is derived from
// security.jwt_secret. So an observer, which has only the public key, verifies tokens and cannot sign one.
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "model/roles.h"
#include "model/types.h"

namespace cc::identity {

// The subject of a token that a holder of the secret signs for itself. It is not a valid user name, and has the
// `operator` role.
inline constexpr std::string_view kClusterSecretTokenSubject = "cluster:secret";

// A password login can be renewed for this many token lifetimes, so that a stolen token eventually expires.
inline constexpr int kMaxSessionToTokenTtlRatio = 7;

struct TokenClaims {
  std::string user;
  std::string token_id;
  Revision token_epoch = 0;  // User::token_epoch when the token was issued
  Timestamp issued_at{};
  Timestamp expires_at{};
  Timestamp renewable_until{};         // the end of the login: no renewed token expires later
  std::string verifying_public_key{};  // the key that verified the token; not a claim
};

std::string issue_token(const TokenClaims& claims, std::string_view secret);
// Fails with unauthenticated unless the token is signed by one of `public_keys` (base/crypto/signature.h) and valid at
// `now`. Whatever it claims, it expires at most `max_lifetime` after it was issued, and is renewable for at most
// kMaxSessionToTokenTtlRatio times as long.
Result<TokenClaims> verify_token(std::string_view token, std::span<const std::string> public_keys,
                                 std::chrono::milliseconds max_lifetime, Timestamp now);

// Lets a server prove to a client that it has the secret with which the client's token was signed. Neither reveals
// its part. `unsigned_token`: the token without its signature. The client compares the result with
// expected_challenge_response(). Each proof is valid for one `challenge` only.
Result<std::string> compute_challenge_response(std::string_view unsigned_token, std::string_view secret,
                                               std::string_view challenge);
std::string expected_challenge_response(std::string_view token, std::string_view challenge);
std::string_view strip_signature(std::string_view token);
// Returns true if the token claims to be signed with `secret`. The claim is not verified.
bool key_id_matches_secret(std::string_view unsigned_token, std::string_view secret);

struct GeneratedAccessKey {
  std::string id, plaintext, secret_hash;
};
std::string generate_access_key_id();
// Generates a random key of the form "ck_<id>_<secret>".
GeneratedAccessKey generate_access_key();
std::string hash_access_key(std::string_view plaintext);

}  // namespace cc::identity
