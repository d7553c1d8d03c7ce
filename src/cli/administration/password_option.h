// Options for passwords. None contains the password itself, since other users of the machine can see arguments.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct PasswordSource {
  bool from_stdin = false;  // --password-stdin
  std::string file;         // --password-file

  bool is_set() const { return from_stdin || !file.empty(); }
};

void add_password_options(CLI::App& command, PasswordSource& source);

// Returns the password without one trailing newline. Prompts at the terminal, twice for a new password, unless an
// option names a source. Returns a usage error if there is no terminal.
Result<std::string> read_password(const PasswordSource& source, std::string_view prompt, bool require_confirmation);

}  // namespace cc::cli
