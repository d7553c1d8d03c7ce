// Messages for words that the parser does not understand, with what was probably meant.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace cc::cli {

// "config-center draft save"
std::string command_path(const CLI::App& command);

// The last command that the parser has recognised.
const CLI::App& leaf_command(const CLI::App& root);

struct UnknownArgs {
  const CLI::App* command;        // the last one before them
  std::vector<std::string> args;  // from the first unknown one to the end; empty: all are known
  // Whether the first is at a position where only a command can be.
  bool is_unknown_command() const;
};
// `args`: those that `root` has parsed.
UnknownArgs find_unknown_args(const CLI::App& root, const std::vector<std::string>& args);

std::string format_usage_error(const UnknownArgs& unknown, const CLI::ParseError& error);

// For `list users` and `delete user`: a line, after "\n", that names the command with the noun first. Else "".
std::string format_verb_order_hint(const CLI::App& command);

}  // namespace cc::cli
