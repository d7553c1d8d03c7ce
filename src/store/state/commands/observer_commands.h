// Which node has proposed a command, and what the leader accepts from an observer (decision 0070).
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace cc::log {
class Command;
}  // namespace cc::log

namespace cc::state {

// Appended to the bytes of a command, it names the node that proposes it.
std::string encode_proposer_suffix(std::string_view node_id);

// The node of the command's audit records: "1", or "1 for far-away" if that observer has forwarded the request.
// `forwarded_by`: the observer of a single record.
std::string format_audit_node(const log::Command& command, std::string_view forwarded_by = {});

// An observer may only propose audit records. Returns a new command with these, the observer's name and the time `now`.
// A record of something that only a voter can do is kept as a claim, in the observer's own name. permission_denied for
// all other bytes.
Result<std::string> sanitize_observer_command(std::string_view command, std::string_view observer_id, Timestamp now);

}  // namespace cc::state
