// The lines below the headline of a chat message or a mail.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "model/subscription.h"
#include "server/notifications/change_describer.h"

namespace cc::notifications {

// The public members of the audit record, except its title and remarks; the changed keys; the proposals.
std::vector<std::string> format_detail_lines(const AuditEvent& change, NotificationLanguage language);

// Returns lines such as "server.port: 8080 → 8090", "+ added: 1" and "- removed: 2".
std::vector<std::string> format_key_lines(const ChangedKeyList& keys, NotificationLanguage language);

// Returns a text such as "and 3 more".
std::string format_omitted_count(std::size_t count, NotificationLanguage language);

// Limits user-supplied text to one line of at most `max_bytes`, without control characters.
std::string to_single_line(std::string text, std::size_t max_bytes = 200);

}  // namespace cc::notifications
