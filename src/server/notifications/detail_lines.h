// The lines below the sentence of a chat message or a mail.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "model/subscription.h"
#include "server/notifications/change_describer.h"

namespace cc::notifications {

// The public members of the audit record, except its title and remarks; the changed keys; the proposals.
std::vector<std::string> format_detail_lines(const ChangeEvent& change, NotificationLanguage language);

// "server.port: 8080 → 8090", "+ added: 1", "- removed: 2"
std::vector<std::string> format_key_lines(const ChangedKeyList& keys, NotificationLanguage language);

// "and 3 more", for omitted entries.
std::string format_omitted_count(std::size_t count, NotificationLanguage language);

// A text of a user without line breaks and control characters, in at most `max_bytes` bytes.
std::string to_single_line(std::string text, std::size_t max_bytes = 200);

}  // namespace cc::notifications
