// Decides which records a search of the audit log finds, and which of them its caller may read.
#pragma once

#include "base/result.h"
#include "model/audit_filter.h"
#include "server/service/context.h"

namespace cc::service {

// Completes a filter that a client has sent. A target without a slash then also finds what concerns the application,
// the user or the team of that name, and a team includes the applications and shared configs that it has now. Fails
// with permission_denied if the caller can read no such records. Otherwise the filter leaves out those that it cannot.
Result<> prepare_audit_search(ServiceContext& services, const RequestContext& ctx, AuditFilter& filter);

}  // namespace cc::service
