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

// The subject of a token that a holder of the secret signs for itself. It is no valid name of a user, and has the role
// `operator`.
inline constexpr std::string_view kSecretHolderSubject = "cluster:secret";

// A login with a password ends after this many times the lifetime of a token, so that a stolen token ends, too.
inline constexpr int kMaxTokenLifetimesPerLogin = 7;

struct TokenClaims {
  std::string user;
  std::string token_id;
  Revision token_epoch = 0;  // User::token_epoch when the token was issued
  Timestamp issued_at{};
  Timestamp expires_at{};
  Timestamp renewable_until{};  // the end of the login: no renewed token expires later
  std::string public_key{};     // that has verified the token; not part of it
};

std::string issue_token(const TokenClaims& claims, std::string_view secret);
// unauthenticated unless the signature is valid for one of `public_keys` (base/crypto/signature.h), and the token is
// valid now. Whatever it claims, it expires at most `lifetime` after it was issued, and is renewable for at most
// kMaxTokenLifetimesPerLogin times as long.
Result<TokenClaims> verify_token(std::string_view token, std::span<const std::string> public_keys,
                                 std::chrono::milliseconds lifetime, Timestamp now);

// Lets a server prove to a client that it has the secret with which the client's token was signed. Neither reveals
// its part. `unsigned_token`: the token without its signature. The client compares the result with
// expected_secret_proof(). Each proof is valid for one `challenge` only.
Result<std::string> compute_secret_proof(std::string_view unsigned_token, std::string_view secret,
                                         std::string_view challenge);
std::string expected_secret_proof(std::string_view token, std::string_view challenge);
std::string_view strip_signature(std::string_view token);
// Whether the claims say that their token was signed with this secret. They may lie.
bool key_id_matches_secret(std::string_view unsigned_token, std::string_view secret);

struct GeneratedAccessKey {
  std::string id, plaintext, secret_hash;
};
std::string generate_access_key_id();
// Random: "ck_<id>_<secret>".
GeneratedAccessKey generate_access_key();
std::string hash_access_key(std::string_view plaintext);

}  // namespace cc::identity
