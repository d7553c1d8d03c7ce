// Decides which parts of a config a message may show. Chats and mailboxes have more readers than the config, so
// anything that is not on an allowlist is hidden.
#pragma once

#include <string>
#include <string_view>

namespace cc::notifications {

inline constexpr std::string_view kRedactedValue = "***";

// Returns true if the value is evidently not a secret: a boolean, a small number, a log level, or a quantity, choice or
// host under a key that indicates one. docs/users/notifications.md has the full list.
bool is_safe_to_show(std::string_view key, std::string_view value);

// Replaces each part of a changed key that is not clearly a name with kRedactedValue. Keys can contain secrets, as in a
// map of tokens, or a file of another format that is parsed as properties.
std::string redact_key(std::string_view key);

}  // namespace cc::notifications
