// The members of audit records that messages may contain. Webhooks get them as JSON, chats and mails as lines.
#pragma once

#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "model/subscription.h"

namespace cc::notifications {

// Of AuditRecord::before or after: numbers, switches, names, and texts that were written for other people. Other texts
// are left out: an error can quote a value of a config, and with a checksum a password can be guessed offline.
boost::json::object filter_public_details(std::string_view action, const std::string& details_json);

// The name of a member for people.
std::string field_label(std::string_view field_name, NotificationLanguage language);

}  // namespace cc::notifications
