// The code by which a login in a browser reaches the command line (decision 0077). It is signed, so any voter redeems
// it. It is worthless without the verifier, which only the command that has started the login knows (RFC 7636).
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "model/types.h"

namespace cc::identity {

inline constexpr std::chrono::minutes kLoginCodeLifetime{2};
// Where a browser delivers the code, at 127.0.0.1.
inline constexpr std::string_view kLoginCodePath = "/config-center-login";

struct LoginCode {
  std::string server_url;  // the address at which the browser has logged in
  std::string user;
  Revision token_epoch = 0;  // User::token_epoch
  Timestamp issued_at{};
};

// Computes the PKCE challenge with the S256 method.
std::string compute_pkce_challenge(std::string_view verifier);
bool is_valid_pkce_challenge(std::string_view text);

std::string sign_login_code(const LoginCode& code, std::string_view challenge, std::string_view secret);
// Returns nullopt unless the code was signed with `secret` for this verifier's challenge, and is valid at `now`.
std::optional<LoginCode> verify_login_code(std::string_view signed_code, std::string_view verifier,
                                           std::string_view secret, Timestamp now);
// Decodes the code without verifying it, for clients. Returns nullopt if it is malformed.
std::optional<LoginCode> parse_login_code(std::string_view signed_code);

}  // namespace cc::identity
