// A file names its secrets, as {env: VARIABLE} or {file: NAME}. Each file has variables and a directory of its own.
// Otherwise a team could have the runner's other secrets sent to its webhook.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/access/record.h"

namespace cc::access_files {

// Returns what the variables of a file start with: "ACCESS_TEAM_SALES__". No prefix starts with that of another file.
std::string variable_prefix(const FileName& file);

// A member that can be secret, within the members of a record.
struct SecretMember {
  std::string_view name;  // "address", "token"
  json::value* value;
};
// Returns those that are present. They are valid until a member is added or removed.
std::vector<SecretMember> find_secret_members(Kind kind, json::object& members);

// Returns the reference that an export writes for a member of `record`, whose file must be set.
json::object make_secret_reference(const Record& record, std::string_view member);
// Returns the variable or the file that a reference names, and "" for a value that is written as text.
std::string secret_name(const json::value& reference);

// Reports secrets that are written as text, and references to what is not the file's own. Quotes no value.
void check_secret_references(Record record, Problems& problems);

// Returns the value of a secret member of `record`, without a final line end. Only a guard's token and a webhook's
// secret can be empty, which means none. Fails with invalid_argument if the value is missing.
Result<std::string> read_secret(const Record& record, const SecretMember& member, const Path& secrets_directory);

}  // namespace cc::access_files
