// Reads the body of a snapshot, and finds its secrets. If it does not list them, all of its values are secret.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config_center/detail/watcher.h"

namespace config_center::detail {

// Returns nothing if the body is not a snapshot.
std::optional<RawSnapshot> parse_snapshot(const std::string& body);

// Returns each secret as the program gets it, and as it was written.
std::vector<std::string> secret_texts(const RawSnapshot& snapshot);

// Returns the content of a copy that lacks the secrets, or nothing if there are none.
std::optional<std::string> omit_secrets(const RawSnapshot& snapshot);

// Returns nothing if the content is not a result of omit_secrets().
std::optional<RawSnapshot> parse_copy_without_secrets(const std::string& content);

}  // namespace config_center::detail
