// Reads rows of the tables audit, attempt and stranger_attempt.
#pragma once

#include "model/types.h"
#include "store/state/sqlite/columns.h"

namespace cc::state {

// Also the columns of the archive's table. The state's three tables have only some of them each: the lists below have
// the same order, with constants for the others.
inline constexpr auto kAuditTable =
    table_of<AuditRecord>("audit", column("id", &AuditRecord::id),  //
                          column("time", &AuditRecord::time), column("actor", &AuditRecord::actor),
                          column("address", &AuditRecord::address), column("request_id", &AuditRecord::request_id),
                          column("action", &AuditRecord::action), column("target", &AuditRecord::target),
                          column("outcome", &AuditRecord::outcome), column("message", &AuditRecord::message),
                          column("before", &AuditRecord::before), column("after", &AuditRecord::after),
                          column("revision", &AuditRecord::revision), column("count", &AuditRecord::count));

#define CC_AUDIT_COLUMNS \
  "id, time, actor, address, request_id, action, target, outcome, message, before, after, revision, 1"
#define CC_ATTEMPT_COLUMNS "id, time, actor, address, request_id, action, target, outcome, message, '', '', 0, count"
// All records of the three tables with `condition` on their id.
#define CC_ALL_AUDITS(condition)                                                                    \
  "SELECT " CC_AUDIT_COLUMNS " FROM audit WHERE " condition " UNION ALL SELECT " CC_ATTEMPT_COLUMNS \
  " FROM attempt WHERE " condition " UNION ALL SELECT " CC_ATTEMPT_COLUMNS " FROM stranger_attempt WHERE " condition

}  // namespace cc::state
