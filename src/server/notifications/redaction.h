// The parts of a config that a message may show. Chats and mailboxes have more readers than the config, so these are
// allow lists: what they do not recognise is hidden.
#pragma once

#include <string>
#include <string_view>

namespace cc::notifications {

inline constexpr std::string_view kRedactedValue = "***";

// Whether the key and the value together show that the value is no secret: a switch, a small number, a log level, or a
// quantity, a choice or a host under a key that names one. docs/users/notifications.md has the list.
bool is_safe_to_show(std::string_view key, std::string_view value);

// A key of changed_keys(), with kRedactedValue for each part that is not clearly a name. Keys can contain secrets: in a
// map of tokens, or in a file that is read as properties but has another format.
std::string redact_key(std::string_view key);

}  // namespace cc::notifications
