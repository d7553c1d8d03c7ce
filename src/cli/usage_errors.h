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
std::string full_name(const CLI::App& command);

// The last command that the parser has recognised.
const CLI::App& deepest(const CLI::App& root);

// Whether the parser has found a word where only a command can be, and does not know it.
bool has_unknown_command(const CLI::App& root);

// `top`: the names of all commands at the top, of which `root` may have only one.
std::string usage_message(const CLI::App& root, const CLI::ParseError& error, const std::vector<std::string>& top);

// For `list users` and `delete user`: a line, after "\n", that names the command with the noun first. Else "".
std::string with_noun_first(const CLI::App& command);

// For a command whose name suggests something else: a line, after "\n", that names the command for that. Else "".
std::string other_meaning_of(const CLI::App& command);

}  // namespace cc::cli
