// Login tokens (JWT, HS256) and access keys.
#pragma once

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
inline constexpr std::string_view kHolderOfSecret = "cluster:secret";

struct Claims {
  std::string user;
  std::string token_id;
  Revision epoch = 0;  // User::token_epoch when the token was issued
  Wall issued{};
  Wall expires{};
  Wall renewable_until{};  // the end of the login: no renewed token expires later
};

std::string issue_token(const Claims& claims, std::string_view secret);
// unauthenticated unless our signature is valid, the algorithm is HS256 and the token has not expired.
Result<Claims> verify_token(std::string_view token, std::string_view secret, Wall now);

// Lets a server prove to a client that it has the secret with which the client's token was signed. Neither reveals
// its part. `claims`: the token without its signature. The client compares the result with expected_proof(). Each
// proof is valid for one `challenge` only.
Result<std::string> prove_secret(std::string_view claims, std::string_view secret, std::string_view challenge);
std::string expected_proof(std::string_view token, std::string_view challenge);
std::string_view claims_of(std::string_view token);
// Whether the claims say that their token was signed with this secret. They may lie.
bool names_secret(std::string_view claims, std::string_view secret);

struct NewAccessKey {
  std::string id, text, secret_hash;
  std::string sealed;  // the text, encrypted with XChaCha20-Poly1305 under the installation's secret; bound to this id
};
std::string make_access_key_id();
// Random: "ck_<id>_<secret>". `secret`: the installation's.
NewAccessKey make_access_key(std::string_view secret);
// Decrypts the text of an existing key: for repeated requests, and for protocols that sign with the key instead of
// sending it. Nothing if none of `secrets` fits.
std::optional<std::string> text_of_access_key(std::span<const std::string> secrets, const AccessKey& key);
// Encrypts the text of an existing key, for NewAccessKey::sealed.
std::string seal_access_key(std::string_view secret, std::string_view id, std::string_view text);
std::string hash_access_key(std::string_view text);

}  // namespace cc::identity
