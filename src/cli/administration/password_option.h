// Options for passwords. None contains the password itself, since other users of the machine can see arguments.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct PasswordOption {
  bool from_input = false;  // --password-stdin
  std::string file;         // --password-file
};

void add_password_options(CLI::App& command, PasswordOption& option);

// Returns the password without one trailing newline. Asks at the terminal, twice for a new password, unless an option
// contains a source. Returns a usage error if there is no terminal.
Result<std::string> password_of(const PasswordOption& option, std::string_view question, bool is_new);

}  // namespace cc::cli
