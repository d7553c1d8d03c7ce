// Reads rows of the tables audit and attempt.
#pragma once

#include "store/state/sqlite/database.h"
#include "store/state/tables/history_columns.h"

// In the order of kAuditTable, with constants for the columns that a table lacks.
#define CC_AUDIT_COLUMNS \
  "id, time, actor, address, request_id, action, target, outcome, message, before, after, revision, 1, node"
#define CC_ATTEMPT_COLUMNS \
  "id, time, actor, address, request_id, action, target, outcome, message, '', after, 0, count, node"
// All records of both tables with `condition` on their id.
#define CC_ALL_AUDITS(condition)                                                                    \
  "SELECT " CC_AUDIT_COLUMNS " FROM audit WHERE " condition " UNION ALL SELECT " CC_ATTEMPT_COLUMNS \
  " FROM attempt WHERE " condition
