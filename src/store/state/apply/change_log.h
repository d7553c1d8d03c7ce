// Maintains the table `change_log`, which backs the list of recent changes (queries/recent_changes.h). A row lives as
// long as any release of its revision; a gray release's row lives as long as its audit record. Only the latest
// automatic step of a gray release has a row, until the promotion. The audit log has all steps.
#pragma once

#include <cstdint>
#include <string_view>

#include "model/audit_action.h"
#include "model/gray.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// These two buffer an entry in ApplyContext::change_log_entries.
void add_release_to_change_log(ApplyContext& context, const Release& release, std::uint64_t release_id);
void add_gray_release_to_change_log(ApplyContext& context, AuditAction action, const GrayRelease& gray,
                                    std::string_view comment);
// Writes the buffered entries. Call it at the end of a command.
void write_change_log(ApplyContext& context);

// Call after deleting a release. Deletes the rows of `revision` if that was its last release.
void purge_release_from_change_log(Database& db, std::uint64_t release_id, Revision revision);
// Call after deleting old audit records. Deletes the gray release rows that are older than all remaining records.
void purge_orphaned_gray_changes(Database& db);
// Deletes the gray release rows of one revision, whose audit record was deleted ahead of older ones.
void purge_gray_release_from_change_log(Database& db, Revision revision);

}  // namespace cc::state
