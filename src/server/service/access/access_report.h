// Reports who can read, reveal and publish an application's configs, and why. It evaluates the same identity::Caller
// that a request of each user or access key would have, so it cannot differ from what a node allows.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "contract/identity/access_report.h"
#include "server/service/context.h"

namespace cc::service {

// Covers the environments in which the caller has the permission `inspect` for the application.
Task<Result<Page<contract::AccessReportEntry>>> build_access_report(ServiceContext& services, const RequestContext& ctx,
                                                                    contract::AccessReportQuery query);

}  // namespace cc::service
