// Finds typing mistakes in the filter of the audit log.
#pragma once

#include "base/result.h"
#include "model/audit_filter.h"

namespace cc::cli {

class Session;

// For a filter that matches no record. Returns a usage error for an unknown action or outcome, and not_found for an
// actor or a target that does not exist and is in no record. So deleted names, and actions of a newer server, can be
// searched.
Result<> validate_audit_filter(Session& session, const AuditFilter& filter);

}  // namespace cc::cli
