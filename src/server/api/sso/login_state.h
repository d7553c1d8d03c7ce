// The state that the browser keeps during a login at the provider, so that any node can handle the callback. A node
// signs it, and a callback for another login does not match it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace cc::api::sso {

constexpr std::chrono::minutes kLoginTimeout{10};  // maximum time for the login at the provider

struct LoginState {
  std::string oauth_state, nonce, code_verifier;  // random; the verifier is that of PKCE (RFC 7636)
  std::string return_path;                        // the console page to open after the login
  Timestamp expires_at{};
  std::string cli_challenge{};  // empty for a console login; see server/identity/login_code.h
  std::uint16_t cli_port = 0;   // the CLI's port on 127.0.0.1, or 0 if the user copies the code
};

// Returns random values, valid for kLoginTimeout from `now`.
LoginState make_login_state(std::string return_path, Timestamp now);

std::string sign_login_state(const LoginState& state, std::string_view secret);
// Returns nullopt if this installation has not signed it, or if it has expired.
std::optional<LoginState> verify_login_state(std::string_view signed_state, std::string_view secret, Timestamp now);

// Returns `requested_path` if it is within the console, and the start page otherwise. This prevents open redirects.
std::string sanitize_return_path(std::string_view requested_path);

}  // namespace cc::api::sso
