// Gives each error one piece of advice, which works for the command that has failed.
//
// The server's errors also go to the console and to programs, so their advice names no options, can name HTTP headers,
// and grows with each layer that knows more. The command line shows only the most specific advice, in its own words.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace CLI {
class App;
}

namespace cc::cli {

// What decides which advice works.
struct AdviceContext {
  const CLI::App* command = nullptr;  // The parsed command; must not be null.
  std::string credential_source{};    // The variable or option that has the token; empty for a login.
  // These are functions because they read files or send requests, and few errors need them. See Session.
  std::function<std::string()> login_command = [] { return "config-center login"; };
  std::function<std::string()> unchosen_server_url = [] { return ""; };
  // Returns whether the caller may publish in an emergency in this environment. Unset means no.
  std::function<bool(std::string_view environment)> may_use_emergency{};
};

// Returns the error as it is to be shown, also with its causes reworded. Its reason may change, so match on `error`.
Error with_one_advice(Error error, const AdviceContext& context);

}  // namespace cc::cli
