// Reads the content that a command publishes or saves.
#pragma once

#include <string>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

// Adds the option --empty for read_content().
void add_allow_empty_flag(CLI::App& command, bool& allow_empty);
// Adds the option --encoding.
void add_encoding_option(CLI::App& command, std::string& encoding);
// Reads a file, or standard input for "-", as decode_text() does.
Result<std::string> read_text(const std::string& path, const std::string& encoding = {});
// Like read_text(). Returns an error if standard input is blank and `allow_empty` is false,
// because the program before the pipe has probably failed.
Result<std::string> read_content(const std::string& path, bool allow_empty, const std::string& encoding = {});

}  // namespace cc::cli
