// Queries for audit records.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/history/history_source.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Removes the sizes and checksums of contents, with which a short secret could be guessed.
void remove_checksums(AuditRecord& record);

// Latest first. A caller whose permission is limited to an environment or application must name a target within it:
// "prod/", "prod/shop". With the permission to publish in an application, the records of its configs and clusters are
// visible.
Task<Result<QueryResult<Page<AuditRecord>>>> list_audit_records(ServiceContext& services, const RequestContext& ctx,
                                                                AuditFilter filter, PageRequest page);

}  // namespace cc::service
