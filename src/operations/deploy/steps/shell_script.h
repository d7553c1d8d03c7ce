// Makes scripts for a shell on a host.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace cc::deploy {

// Quotes the text as one word.
std::string shell_quote(std::string_view text);

// Passes `content` to the command before it as standard input: "cat >file" + make_heredoc(content). Adds a newline at
// the end if there is none.
std::string make_heredoc(std::string_view content);

// Names and values of shell variables. A value can be any text without a NUL byte.
using ShellVariables = std::vector<std::pair<std::string_view, std::string>>;

// The variables of both. Of two with the same name, the later one counts.
ShellVariables operator+(ShellVariables first, const ShellVariables& second);

// The value of a variable that is a switch: "yes" or "no".
std::string to_yes_no(bool value);

// A script for bash that sets the variables and calls `function` of operations/deploy/scripts/`file`.sh. A line "source
// NAME.sh" in that file is replaced by the other file. The variables are not exported, so secrets in them reach no
// process. A function begins with `: "${name?}"` for each variable that it needs. If there is no such file, the script
// fails.
std::string make_host_script(std::string_view file, std::string_view function, const ShellVariables& variables = {});

// What a script has printed, without blanks around it. The parts that `say` of scripts/common.sh has written are
// phrases; the output of other programs stays as it is.
ErrorValue parse_script_output(std::string_view output);
// The same without the output of other programs.
ErrorValue extract_script_messages(std::string_view output);

// Runs the script with bash as root. It ends at the first command that fails. Uses sudo without a password if the user
// is not root. In "postgresql/VERSION" and "postgresql@VERSION", VERSION is replaced by the version of the host's
// PostgreSQL cluster "main", if it has one.
std::string wrap_as_root(std::string_view script);

}  // namespace cc::deploy
