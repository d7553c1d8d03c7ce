// Changes as JSON for programs: CloudEvents 1.0, structured mode (docs/users/notifications.md).
#pragma once

#include <string>
#include <string_view>

#include "server/notifications/change_describer.h"

namespace cc::notifications {

// `source` identifies the installation. `event_id` is the same for all attempts.
std::string render_cloud_event(const AuditEvent& change, std::string_view source, std::string_view event_id,
                               std::string_view console_url);

}  // namespace cc::notifications
