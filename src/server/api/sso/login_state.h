// The state that the browser keeps during a login at the provider, so that any node can handle the callback. A node
// signs it, and a callback for another login does not match it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace cc::api::sso {

constexpr std::chrono::minutes kLoginTime{10};  // maximum time for the login at the provider

struct LoginState {
  std::string state, nonce, verifier;  // random; the verifier is that of PKCE (RFC 7636)
  std::string page;                    // the console page to open after the login
  Wall expires{};
};

// Returns random values, valid for kLoginTime from `now`.
LoginState new_login_state(std::string page, Wall now);

std::string sign_login_state(const LoginState& state, std::string_view secret);
// Returns nullopt if this installation has not signed it, or if it has expired.
std::optional<LoginState> read_login_state(std::string_view text, std::string_view secret, Wall now);

// The code challenge of the verifier, which the provider gets first.
std::string code_challenge(std::string_view verifier);

// A path of the console; the start page for any other path, so that a link cannot redirect the login to another site.
std::string page_of_console(std::string_view wanted);

}  // namespace cc::api::sso
