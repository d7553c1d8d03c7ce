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

constexpr std::chrono::minutes kLoginTime{10};  // maximum time for the login at the provider

struct LoginState {
  std::string state, nonce, verifier;  // random; the verifier is that of PKCE (RFC 7636)
  std::string page;                    // the console page to open after the login
  Wall expires{};
  // Of a login for the command line: server/identity/login_code.h.
  std::string challenge{};  // empty: the login is for the console
  std::uint16_t port = 0;   // where the command waits at 127.0.0.1; 0: the user copies the code
};

// Returns random values, valid for kLoginTime from `now`.
LoginState new_login_state(std::string page, Wall now);

std::string sign_login_state(const LoginState& state, std::string_view secret);
// Returns nullopt if this installation has not signed it, or if it has expired.
std::optional<LoginState> read_login_state(std::string_view text, std::string_view secret, Wall now);

// A path of the console; the start page for any other path, so that a link cannot redirect the login to another site.
std::string page_of_console(std::string_view wanted);

}  // namespace cc::api::sso
