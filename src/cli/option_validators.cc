#include "cli/option_validators.h"

#include <algorithm>
#include <limits>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/help_formatter.h"
#include "cli/i18n.h"
#include "cli/suggestion.h"

namespace cc::cli {
namespace {

bool accepts_empty_value(const CLI::Option& option) {
  const std::string type = option_value_name(option);
  const bool is_setting = type.starts_with('[');  // of a node, which checks its settings
  const bool is_command_arg = type == "COMMAND" && option.get_positional();
  const bool is_first_page = type == "CURSOR";
  return type == "TEXT" || is_setting || is_command_arg || is_first_page || option.get_description().contains("\"\"");
}

}  // namespace

OptionValidator one_of(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](const std::string& text) {
    if (std::ranges::find(allowed, text) != allowed.end()) return std::string();
    return tr("\"{}\" is not one of {}", text, format_list(allowed)) + format_suggestion(suggest_name(text, allowed));
  };
}

OptionValidator in_range(std::uint64_t min, std::uint64_t max) {
  return [min, max](const std::string& text) {
    const auto number = parse_uint(text, "");
    if (number && *number >= min && *number <= max) return std::string();
    return max == std::numeric_limits<std::uint64_t>::max()
               ? tr("\"{}\" is not a whole number of at least {}", text, min)
               : tr("\"{}\" is not a whole number from {} to {}", text, min, max);
  };
}

OptionValidator positive_integer() {
  return in_range(1, std::numeric_limits<std::uint64_t>::max());
}

OptionValidator non_negative_integer() {
  return in_range(0, std::numeric_limits<std::uint64_t>::max());
}

void forbid_empty_option_values(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    option->check(OptionValidator([option](const std::string& value) {
      if (!value.empty() || accepts_empty_value(*option)) return std::string();
      return tr("the value is empty; if it is from a variable, check that the variable is set");
    }));
  }
  for (CLI::App* subcommand : command.get_subcommands([](CLI::App*) { return true; }))
    forbid_empty_option_values(*subcommand);
}

std::vector<std::string> split_empty_option_values(const std::vector<std::string>& args) {
  std::vector<std::string> out;
  bool options_end = false;
  for (const std::string& arg : args) {
    options_end = options_end || arg == "--";
    const bool is_empty = !options_end && arg.size() > 3 && arg.starts_with("--") && arg.find('=') == arg.size() - 1;
    out.push_back(is_empty ? arg.substr(0, arg.size() - 1) : arg);
    if (is_empty) out.emplace_back();
  }
  return out;
}

}  // namespace cc::cli
