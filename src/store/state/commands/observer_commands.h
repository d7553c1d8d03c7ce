// Records which node proposed a command, and restricts what the leader accepts from observers (decision 0070).
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace cc::log {
class Command;
}  // namespace cc::log

namespace cc::state {

// Returns bytes that set `proposer` when appended to an encoded command. Protobuf merges concatenated messages.
std::string encode_proposer_field(std::string_view node_id);

// Returns the node name for the command's audit records: "1", or "1 for far-away" if that observer forwarded the
// request. `forwarded_by` overrides the command's field for a single record.
std::string format_audit_node_name(const log::Command& command, std::string_view forwarded_by = {});

// Rebuilds an observer's untrusted command from its audit records, the observer's ID and the time `now`. A record of
// something that only a voter can do is kept as an unconfirmed claim in the observer's name. Fails with
// permission_denied for anything but audit records.
Result<std::string> sanitize_observer_command(std::string_view command, std::string_view observer_id, Timestamp now);

}  // namespace cc::state
