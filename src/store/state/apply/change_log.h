// Writes the table change_log, from which the recent changes are read (store/state/queries/recent_changes.h). A row
// stays as long as a release of its revision; that of a gray release as long as its audit record. Of the automatic
// steps of a gray release only the latest has a row, until the promotion; the audit log has them all.
#pragma once

#include <cstdint>
#include <string_view>

#include "model/audit_action.h"
#include "model/gray.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// These two add to ApplyContext::change_log_entries. `release_id`: release.id.
void add_release_to_change_log(ApplyContext& context, const Release& release, std::uint64_t release_id);
void add_gray_to_change_log(ApplyContext& context, AuditAction action, const GrayRelease& gray,
                            std::string_view comment);
// At the end of a command.
void write_change_log(ApplyContext& context);

// After the release with this id and revision was deleted.
void purge_release_from_change_log(Database& db, std::uint64_t release_id, Revision revision);
// After audit records were deleted.
void purge_orphaned_gray_changes(Database& db);
// The same for one revision, whose audit record was deleted before older ones.
void purge_gray_from_change_log(Database& db, Revision revision);

}  // namespace cc::state
