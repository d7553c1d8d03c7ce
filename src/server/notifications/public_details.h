// The members of audit records that messages may contain. Webhooks get them as JSON, chats and mails as lines.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "model/changes/change.h"
#include "model/subscription.h"

namespace cc::notifications {

// Reduces AuditRecord::before_json or after_json to numbers, booleans, names, and text written for other people. All
// other text is dropped, because an error can quote a config value, and a checksum allows offline password guessing.
boost::json::object filter_public_details(std::string_view action, const std::string& details_json);

// Returns the field's human-readable name.
std::string field_label(std::string_view field_name, NotificationLanguage language);

// Returns the member "stop" of the details of a change's record, if it has one.
std::optional<Stop> find_stop(const boost::json::object& details);

}  // namespace cc::notifications
