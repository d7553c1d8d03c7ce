#include "cli/option_checks.h"

#include <algorithm>
#include <limits>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/help_format.h"
#include "cli/suggestion.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

bool accepts_empty_value(const CLI::Option& option) {
  const std::string type = value_name(option);
  const bool is_setting = type.starts_with('[');  // of a node, which checks its settings
  const bool is_word_of_command = type == "COMMAND" && option.get_positional();
  const bool is_first_page = type == "CURSOR";
  return type == "TEXT" || is_setting || is_word_of_command || is_first_page ||
         option.get_description().contains("\"\"");
}

}  // namespace

Check one_of(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](const std::string& text) {
    if (std::ranges::find(allowed, text) != allowed.end()) return std::string();
    return translated("\"{}\" is not one of {}", text, list_text(allowed)) + did_you_mean(near_miss(text, allowed));
  };
}

Check between(std::uint64_t least, std::uint64_t max) {
  return [least, max](const std::string& text) {
    const auto number = parse_uint(text, "");
    if (number && *number >= least && *number <= max) return std::string();
    return max == std::numeric_limits<std::uint64_t>::max()
               ? translated("\"{}\" is not a whole number of at least {}", text, least)
               : translated("\"{}\" is not a whole number from {} to {}", text, least, max);
  };
}

Check positive() {
  return between(1, std::numeric_limits<std::uint64_t>::max());
}

Check whole_number() {
  return between(0, std::numeric_limits<std::uint64_t>::max());
}

void refuse_empty_values(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    option->check(Check([option](const std::string& value) {
      if (!value.empty() || accepts_empty_value(*option)) return std::string();
      return translated("the value is empty; if it is from a variable, check that the variable is set");
    }));
  }
  for (CLI::App* each : command.get_subcommands([](CLI::App*) { return true; }))
    refuse_empty_values(*each);
}

std::vector<std::string> with_empty_values(const std::vector<std::string>& words) {
  std::vector<std::string> out;
  bool options_end = false;
  for (const std::string& word : words) {
    options_end = options_end || word == "--";
    const bool is_empty =
        !options_end && word.size() > 3 && word.starts_with("--") && word.find('=') == word.size() - 1;
    out.push_back(is_empty ? word.substr(0, word.size() - 1) : word);
    if (is_empty) out.emplace_back();
  }
  return out;
}

}  // namespace cc::cli
