// Converts keys of configs to environment variables.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/flat_keys.h"

namespace cc::agent {

// Uses the rules of Spring Boot: dots become '_', dashes are removed, and letters become upper case. So
// "my.list[0].name" becomes MY_LIST_0_NAME. All other characters become '_'.
std::string variable_name(std::string_view key);

// Which variables of this process a placeholder can name. Those that begin with CONFIG_CENTER_, such as the access key,
// are never used.
struct PlaceholderVariables {
  bool spring_names = false;  // ${db.max-size} also finds DB_MAXSIZE and DB_MAX_SIZE
  // If set, the variable with this prefix and the name of a key wins over that key. Otherwise keys win.
  std::optional<std::string> win_with_prefix{};
};
// Like resolve_placeholders(). A variable wins over the default value of a placeholder.
Result<FlatKeys> resolve_with_variables(const FlatKeys& keys, const PlaceholderVariables& rules);

struct Variables {
  std::map<std::string, std::string> values;
  std::vector<std::string> warnings;  // sentences about keys with the same variable name, and about invalid values
};

// If two keys have the same variable name, the later one wins. `prefix` is added to each name. Names that begin with
// LD_ are skipped, because they can load other code into a program.
Variables variables_of(const FlatKeys& keys, std::string_view prefix);

// Also skips names that begin with a digit: a shell takes such a line for a command.
Variables variables_for_file(const FlatKeys& keys);
// NAME="value" lines for systemd's EnvironmentFile= and for the shell command `.`. A value such as {"max": 10} is in
// single quotes, so that Node.js and dotenv read it, too.
std::string variables_file(const Variables& variables);

}  // namespace cc::agent
