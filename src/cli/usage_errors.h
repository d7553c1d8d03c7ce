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

struct UnknownWords {
  const CLI::App* command;         // the last one before them
  std::vector<std::string> words;  // from the first unknown one to the end; empty: all are known
  // Whether the first is at a position where only a command can be.
  bool begin_with_command() const;
};
// `words`: those that `root` has parsed.
UnknownWords unknown_words(const CLI::App& root, const std::vector<std::string>& words);

std::string usage_message(const UnknownWords& unknown, const CLI::ParseError& error);

// For `list users` and `delete user`: a line, after "\n", that names the command with the noun first. Else "".
std::string with_noun_first(const CLI::App& command);

}  // namespace cc::cli
