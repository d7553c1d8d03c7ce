// What an instance said when it refused a change: Change::encrypted_report. The text is as secret as any ReportedText,
// so it is stored with the scopes of its reporter, and encrypted like a draft of Stop::config.
#pragma once

#include <span>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/instances/reported_text.h"

namespace cc::encryption {
class Keyring;
}
namespace cc::state {
class Queries;
}

namespace cc::service {

// Returns "" if an observer could decrypt the text without holding all secrets that it can quote. `keyring` is null if
// contents are not encrypted. Blocks.
Result<std::string> encrypt_stop_report(const encryption::Keyring* keyring, const state::Queries& queries,
                                        const std::string& address, const ReportedText& report);

// Returns the text of the change's report if its reporter has redacted it, and otherwise "". Checks no permission.
std::string read_redacted_stop_report(const encryption::Keyring* keyring, const Change& change);

// For each change that has a report, sets Stop::text if the caller may see it, and otherwise Stop::text_hidden. The
// rules and the audit records are those of reveal_reported_texts(). Clears Change::encrypted_report.
Task<void> reveal_stop_reports(ServiceContext& services, const RequestContext& ctx, std::span<Change> changes);

}  // namespace cc::service
