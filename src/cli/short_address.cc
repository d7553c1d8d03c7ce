#include "cli/short_address.h"

#include <algorithm>
#include <functional>

#include <CLI/CLI.hpp>

#include "cli/help_formatter.h"
#include "model/types.h"

namespace cc::cli {
namespace {

using Expansion = std::function<std::string(std::string)>;

// Expands CONFIG in CONFIG=PATH.
std::string expand_before_equals(const std::string& text) {
  const std::size_t equals = std::min(text.find('='), text.size());
  return expand_short_address(text.substr(0, equals)) + text.substr(equals);
}

std::string expand_unless_assignment(const std::string& text) {
  return text.contains('=') ? text : expand_short_address(text);
}

// The target of a mapping can have the same form: nacos-group/GROUP/order.yaml.
std::string expand_audit_target(const std::string& text) {
  return text.starts_with("nacos-group/") ? text : expand_short_address(text);
}

// Returns an empty function if the option takes no address.
Expansion find_expansion(const CLI::App& command, const CLI::Option& option) {
  const std::string type = option_value_name(option);
  const bool is_schema_command = command.get_parent() != nullptr && command.get_parent()->get_name() == "schema";
  if (type == "CONFIG=PATH") return expand_before_equals;
  if (type == "CONFIG... KEY=VALUE") return expand_unless_assignment;
  if (type == "TARGET" && command.get_name() == "audit") return expand_audit_target;
  if (type.starts_with("CONFIG") || type.starts_with("SCOPE") || type == "PREFIX" ||
      (type == "PATTERN" && is_schema_command))
    return expand_short_address;
  return {};
}

}  // namespace

std::string expand_short_address(const std::string& text) {
  if (std::ranges::count(text, '/') != 2) return text;
  const std::size_t name = text.rfind('/') + 1;
  if (text.find('.', name) == std::string::npos) return text;
  const std::string full = text.substr(0, name) + "default/" + text.substr(name);
  // An error about an invalid address should quote what was typed.
  return ConfigAddress::parse(full) ? full : text;
}

void accept_short_addresses(CLI::App& command) {
  for (CLI::Option* option : command.get_options())
    if (const Expansion expansion = find_expansion(command, *option)) option->transform(expansion);
  for (CLI::App* subcommand : command.get_subcommands([](CLI::App*) { return true; }))
    accept_short_addresses(*subcommand);
}

}  // namespace cc::cli
