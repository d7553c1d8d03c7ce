// SQL fragments for the two audit tables: `audit` holds changes, and `attempt` holds events that changed nothing. They
// share one ID sequence.
#pragma once

#include "store/state/sqlite/database.h"
#include "store/state/tables/history_columns.h"

// Both lists follow the order of kAuditTable, with constants for the columns that a table does not have.
#define CC_AUDIT_COLUMNS \
  "id, time, actor, address, request_id, action, target, outcome, message, before, after, revision, 1, node"
#define CC_ATTEMPT_COLUMNS \
  "id, time, actor, address, request_id, action, target, outcome, message, '', after, 0, count, node"
// Selects the records of both tables whose ID satisfies `condition`.
#define CC_ALL_AUDITS(condition)                                                                    \
  "SELECT " CC_AUDIT_COLUMNS " FROM audit WHERE " condition " UNION ALL SELECT " CC_ATTEMPT_COLUMNS \
  " FROM attempt WHERE " condition
