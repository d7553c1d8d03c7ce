// Builds shell scripts to run on hosts, and parses their output.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace cc::deploy {

// Passes `content` to the command before it as standard input: "cat >file" + make_heredoc(content). Adds a newline at
// the end if there is none.
std::string make_heredoc(std::string_view content);

// Names and values of shell variables. A value can be any text without a NUL byte.
using ShellVariables = std::vector<std::pair<std::string_view, std::string>>;

// Concatenates the lists. If a name occurs twice, the later value wins.
ShellVariables operator+(ShellVariables first, const ShellVariables& second);

std::string to_yes_no(bool value);

// Returns a bash script that sets `variables` and calls `function_name` from
// operations/deploy/scripts/`script_file`.sh, with its "source" lines inlined. The variables are not exported, so child
// processes do not see secrets in them. Each function declares the variables that it needs with `: "${name?}"`. If the
// file does not exist, the script fails when run.
std::string make_host_script(std::string_view script_file, std::string_view function_name,
                             const ShellVariables& variables = {});

// Trims a script's output and converts the parts written by `say` (scripts/common.sh) to localizable messages. Other
// output is kept verbatim.
MessageArg script_output_to_message(std::string_view output);
// Like script_output_to_message(), but keeps only the messages written by `say`.
MessageArg extract_script_messages(std::string_view output);

// Returns a script that runs `script` with bash as root, using passwordless sudo if necessary, and exits at the first
// failing command. In "postgresql/VERSION" and "postgresql@VERSION", VERSION is replaced with the version of the host's
// PostgreSQL cluster "main", if there is one.
std::string wrap_as_root(std::string_view script);

}  // namespace cc::deploy
