// The members of audit records that messages may contain. Webhooks get them as JSON, chats and mails as lines.
#pragma once

#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "model/subscription.h"

namespace cc::notifications {

// Reduces AuditRecord::before_json or after_json to numbers, booleans, names, and text written for other people. All
// other text is dropped, because an error can quote a config value, and a checksum allows offline password guessing.
boost::json::object filter_public_details(std::string_view action, const std::string& details_json);

// Returns the field's human-readable name.
std::string field_label(std::string_view field_name, NotificationLanguage language);

}  // namespace cc::notifications
