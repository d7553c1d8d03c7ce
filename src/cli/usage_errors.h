// Error messages, with suggestions, for command lines that cannot be parsed.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace cc::cli {

// Returns the full name of a command, such as "config-center draft save".
std::string command_path(const CLI::App& command);

// Returns the commands of `group` that are not hidden.
std::vector<const CLI::App*> list_subcommands(const CLI::App& group);

// Returns the innermost subcommand that the parser recognized.
const CLI::App& leaf_command(const CLI::App& root);

struct UnknownArgs {
  const CLI::App* command;        // the last recognized command before `args`
  std::vector<std::string> args;  // from the first unknown argument to the end; empty if all are known
  // Returns true if the first unknown argument is in a position where only a command is allowed.
  bool is_unknown_command() const;
};
// `args` must be the arguments that `root` has parsed.
UnknownArgs find_unknown_args(const CLI::App& root, const std::vector<std::string>& args);

std::string format_usage_error(const UnknownArgs& unknown, const CLI::ParseError& error);

// For mistakes such as `list users`, returns "\n" and a hint with the noun-first command. Otherwise returns "".
std::string format_verb_order_hint(const CLI::App& command);

}  // namespace cc::cli
