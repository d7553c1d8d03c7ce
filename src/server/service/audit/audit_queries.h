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

// Lists audit records, latest first. A caller whose permission is limited to an environment or application must filter
// by a target within it, such as "prod/" or "prod/shop". The permission to publish in an application also gives access
// to the records of its configs and clusters.
Task<Result<QueryResult<Page<AuditRecord>>>> list_audit_records(ServiceContext& services, const RequestContext& ctx,
                                                                AuditFilter filter, PageRequest page);

}  // namespace cc::service
