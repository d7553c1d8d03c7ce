// Validators for option values. Their errors contain the allowed values.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace cc::cli {

// Returns "" if the value is valid.
using OptionValidator = std::function<std::string(const std::string&)>;

OptionValidator one_of(std::vector<std::string> allowed);
OptionValidator in_range(std::uint64_t min, std::uint64_t max);
OptionValidator positive_integer();
OptionValidator non_negative_integer();  // needed because CLI11 would convert -1 to a large number

// Rejects empty values of all options and arguments of the command and its subcommands. In a script, an empty value is
// usually an unset variable. It would have the same effect as no option, such as a role in all environments.
//
// Accepted are values that --help calls TEXT, such as messages, and options whose description explains "".
void forbid_empty_option_values(CLI::App& command);

// CLI11 uses the next word as the value of "--environment=". Returns the words with an empty word after
// "--environment".
std::vector<std::string> split_empty_option_values(const std::vector<std::string>& args);

}  // namespace cc::cli
