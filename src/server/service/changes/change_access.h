// Loads a change, and checks the caller's permissions for its edits. Internal to this directory.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "model/audit_action.h"
#include "server/service/changes/changes.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Checks no permissions. Reads only the contents that `with_content` selects.
Task<Result<state::ChangeDetails>> load_change(ServiceContext& services, const RequestContext& ctx, ChangeNumber number,
                                               state::VisibilityFilter with_content = {});

// The part of a change whose drafts the caller may read. It has at least one edit.
struct VisibleChange : state::ChangeDetails {
  bool has_hidden_edits = false;
};

// Fails with not_found, as for a number that does not exist, if the caller may see nothing of the change. Denials are
// audited under `action`.
Task<Result<VisibleChange>> load_visible_change(ServiceContext& services, const RequestContext& ctx,
                                                ChangeNumber number, AuditAction action,
                                                state::VisibilityFilter with_content = {});

// These fail unless the caller has `permission` for one edit, or for all including the hidden ones.
Result<> authorize_any_edit(ServiceContext& services, const RequestContext& ctx, Permission permission,
                            AuditAction action, const Change& change);
Result<> authorize_all_edits(ServiceContext& services, const RequestContext& ctx, Permission permission,
                             AuditAction action, const VisibleChange& change);

// Returns what publishing an Edit or an EditRequest requires.
constexpr Permission publish_permission(const auto& edit) {
  return edit.remove ? Permission::remove : Permission::publish;
}

ChangeResult to_change_result(ChangeNumber number, const log::Outcome& outcome, WarningsByAddress warnings = {});

}  // namespace cc::service
