// Converts keys of configs to environment variables.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/flat_keys.h"
#include "documents/merge/merged_document.h"

namespace cc::agent {

// How "my.list[0].max-size" becomes the name of a variable.
enum class EnvNameStyle {
  spring,   // MY_LIST_0_MAXSIZE; all other characters become '_'
  dotnet,   // my__list__0__max-size; ':' is a separator too
  verbatim  // my.list[0].max-size
};
Result<EnvNameStyle> parse_env_name_style(std::string_view text);
std::string to_env_variable_name(std::string_view key, EnvNameStyle style = EnvNameStyle::spring);

struct EnvNamingRules {
  std::string prefix{};
  EnvNameStyle style = EnvNameStyle::spring;
  KeyNames verbatim_keys{};  // Keys that already are variable names, so `style` does not apply.

  std::string to_env_name(std::string_view key) const;
};

// Which variables of this process a placeholder can name. Those that begin with CONFIG_CENTER_, such as the access key,
// are never used.
struct PlaceholderOptions {
  bool use_relaxed_binding = false;  // ${db.max-size} also finds DB_MAXSIZE and DB_MAX_SIZE
  // If set, the variable with the name of a key wins over that key. Otherwise keys win.
  std::optional<EnvNamingRules> env_override_naming{};
};
// Like resolve_placeholders(). A variable wins over the default value of a placeholder.
Result<FlatKeyValues> resolve_placeholders_with_env(const FlatKeyValues& key_values, const PlaceholderOptions& options);

struct RenderedEnvVariables {
  std::map<std::string, std::string> values;
  std::map<std::string, std::string> key_by_name;
  std::vector<std::string> warnings;  // Name collisions and invalid values.
};

// If two keys have the same variable name, the later one wins.
RenderedEnvVariables to_env_variables(const FlatKeyValues& key_values, const EnvNamingRules& naming = {});

// Like to_env_variables(), but also skips names that a shell would parse as a command, such as those that start with a
// digit or contain a dot.
RenderedEnvVariables to_env_file_variables(const FlatKeyValues& key_values, const EnvNamingRules& naming = {});
// NAME="value" lines for systemd's EnvironmentFile= and for the shell command `.`. A value such as {"max": 10} is in
// single quotes, so that Node.js and dotenv read it, too.
std::string render_env_file(const RenderedEnvVariables& variables);

// Returns a variable of this process. Hides the settings of config-center, which include its credential.
std::optional<std::string> find_process_variable(const std::string& name);

}  // namespace cc::agent
