#include "agent/environment_variables.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "agent/errors.h"
#include "base/text/text.h"
#include "documents/formats/env.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

// Any byte of a UTF-8 character except the first.
constexpr bool is_utf8_continuation_byte(char c) {
  return (static_cast<unsigned char>(c) & 0xC0) == 0x80;
}

// In double quotes, shells and systemd need backslashes, which Node.js and dotenv do not remove. All of them read
// single quotes alike. These cannot contain a single quote, and old versions of systemd remove backslashes there.
std::string quote_env_value(std::string_view value) {
  constexpr std::string_view kSpecial = "\"\\$`";
  if (value.find_first_of(kSpecial) != std::string_view::npos && value.find_first_of("'\\") == std::string_view::npos) {
    return fmt::format("'{}'", value);
  }
  std::string out = "\"";
  for (const char c : value) {
    if (kSpecial.contains(c)) out += '\\';
    out += c;
  }
  return out + '"';
}

std::string to_dotnet_name(std::string_view key) {
  std::string name;
  for (const char c : key) {
    if (c == '.' || c == ':' || c == '[') {
      name += name.empty() ? "" : "__";
    } else if (c != ']') {
      name += c;
    }
  }
  return name;
}

}  // namespace

Result<EnvNameStyle> parse_env_name_style(std::string_view text) {
  if (text == "spring") return EnvNameStyle::spring;
  if (text == "dotnet") return EnvNameStyle::dotnet;
  if (text == "unchanged") return EnvNameStyle::verbatim;
  return fail(errors::AgentVariableStyleUnknown{.text = text});
}

std::string EnvNamingRules::to_env_name(std::string_view key) const {
  return prefix + to_env_variable_name(key, verbatim_keys.contains(key) ? EnvNameStyle::verbatim : style);
}

std::string to_env_variable_name(std::string_view key, EnvNameStyle style) {
  if (style == EnvNameStyle::verbatim) return std::string(key);
  if (style == EnvNameStyle::dotnet) return to_dotnet_name(key);
  std::string name;
  for (const char c : key) {
    if (c >= 'a' && c <= 'z') {
      name += static_cast<char>(c - ('a' - 'A'));
    } else if ((c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) {
      name += c;
    } else if (c != '-' && c != ']' && !is_utf8_continuation_byte(c)) {
      name += '_';
    }
  }
  return name;
}

std::optional<std::string> find_process_variable(const std::string& name) {
  const char* const value = name.starts_with("CONFIG_CENTER_") ? nullptr : std::getenv(name.c_str());
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

Result<FlatKeyValues> resolve_placeholders_with_env(const FlatKeyValues& key_values,
                                                    const PlaceholderOptions& options) {
  std::map<std::string_view, const FlatKeyValue*> by_name;
  for (const FlatKeyValue& entry : key_values)
    by_name.emplace(entry.key, &entry);
  std::map<std::string, FlatKeyValue> used;
  const auto find_variable = [&](const std::string& name) -> const FlatKeyValue* {
    const std::optional<std::string> value = find_process_variable(name);
    // With "$", it is not taken for a key that refers to itself.
    return !value ? nullptr : &used.try_emplace(name, FlatKeyValue{"$" + name, *value}).first->second;
  };
  return resolve_placeholders(key_values, [&](std::string_view name) -> const FlatKeyValue* {
    if (const auto key = by_name.find(name); key != by_name.end()) {
      if (options.env_override_naming)
        if (const FlatKeyValue* from_env = find_variable(options.env_override_naming->to_env_name(name)))
          return from_env;
      // PORT: ${PORT:80} can only mean the variable.
      const std::string& value = key->second->value;
      if (!value.contains(fmt::format("${{{}:", name)) && !value.contains(fmt::format("${{{}}}", name)))
        return key->second;
      const FlatKeyValue* const from_env = find_variable(std::string(name));
      return from_env != nullptr ? from_env : key->second;
    }
    if (name.contains(':')) return nullptr;  // with its default value
    std::string spelling(name);
    const FlatKeyValue* found = find_variable(spelling);
    if (found != nullptr || !options.use_relaxed_binding) return found;
    found = find_variable(to_env_variable_name(spelling));
    std::ranges::replace(spelling, '-', '_');
    return found != nullptr ? found : find_variable(to_env_variable_name(spelling));
  });
}

RenderedEnvVariables to_env_variables(const FlatKeyValues& key_values, const EnvNamingRules& naming) {
  RenderedEnvVariables variables;
  for (const auto& [key, value, type] : key_values) {
    const std::string name = naming.to_env_name(key);
    if (name.empty()) continue;
    if (!is_valid_env_name(std::string_view(name).substr(naming.prefix.size())) && name != naming.prefix) {
      variables.warnings.push_back(fmt::format(
          "{} is not set: a name can have only letters, digits, \"_\", \".\" and \"-\"", escape_unprintable(name)));
      continue;
    }
    if (value.contains('\0')) {
      variables.warnings.push_back(fmt::format("{} is not set: its value contains a null character", name));
      continue;
    }
    const auto [it, is_new] = variables.key_by_name.emplace(name, key);
    if (!is_new && variables.values.at(name) != value) {
      variables.warnings.push_back(fmt::format(
          "{} is set from \"{}\" and not from \"{}\", because both keys result in this name", name, key, it->second));
      it->second = key;
    }
    variables.values[name] = value;
  }
  return variables;
}

RenderedEnvVariables to_env_file_variables(const FlatKeyValues& key_values, const EnvNamingRules& naming) {
  RenderedEnvVariables variables = to_env_variables(key_values, naming);
  std::erase_if(variables.values, [&](const auto& entry) {
    const bool has_separator = entry.first.find_first_of(".-") != std::string::npos;
    if (!has_separator && (entry.first.front() < '0' || entry.first.front() > '9')) return false;
    variables.warnings.push_back(fmt::format("{} is not set: shells and systemd refuse names that {}", entry.first,
                                             has_separator ? "contain a dot or a dash" : "begin with a digit"));
    return true;
  });
  return variables;
}

std::string render_env_file(const RenderedEnvVariables& variables) {
  std::string out;
  for (const auto& [name, value] : variables.values) {
    out += fmt::format("{}={}\n", name, quote_env_value(value));
  }
  return out;
}

}  // namespace cc::agent
