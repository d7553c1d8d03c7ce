// The lines below the sentence of a chat message or a mail.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "model/subscription.h"
#include "server/notifications/description.h"

namespace cc::notifications {

// The public members of the audit record, except its title and remarks; the changed keys; the proposals.
std::vector<std::string> detail_lines(const Change& change, Language language);

// "server.port: 8080 → 8090", "+ added: 1", "- removed: 2"
std::vector<std::string> key_lines(const ChangedKeys& keys, Language language);

// "and 3 more", for omitted entries.
std::string more_text(std::size_t count, Language language);

// A text of a user without line breaks and control characters, in at most `longest` bytes.
std::string on_one_line(std::string text, std::size_t longest = 200);

}  // namespace cc::notifications
