// Finds out what a rollback restores, and which changes it stops. Internal to this directory.
#pragma once

#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "server/service/history/rollback.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

// One config of a rollback.
struct RollbackItem {
  ReleasePtr current;     // may be a tombstone
  ReleasePtr restored;    // null: it did not exist
  Revision expected = 0;  // of the config; 0: it must not exist
  bool changed_since = false;
  ChangeNumber stopped_change = 0;  // One that the rollback stops, and that edits this config.

  bool keeps_release() const {
    return restored && !current->deleted && !current->load_error && restored->number == current->number;
  }
  bool is_secret() const { return current->is_secret || (restored && restored->is_secret); }
  bool is_hidden_from(const identity::Caller& caller) const {
    return is_secret() && !can_reveal_secret(caller, current->address);
  }
  bool has_changes(const RequestContext& ctx) const { return stopped_change != 0 || changes_release(ctx); }
  // Hidden contents are not compared: the result would confirm a guess.
  bool changes_release(const RequestContext& ctx) const {
    if (!restored || current->deleted) return restored || !current->deleted;
    if (current->load_error) return true;
    if (keeps_release()) return false;
    return is_hidden_from(*ctx.caller) || reveal_content(ctx, *restored) != reveal_content(ctx, *current) ||
           restored->format != current->format;
  }
};

struct RollbackPlan {
  Revision revision = 0;  // of the view from which it was made
  std::vector<RollbackItem> configs{};
  std::vector<Change> in_progress{};  // As far as the caller may see them.
  std::set<ChangeNumber> stops{};
  std::optional<Change> change{};  // The target, if it is a change.
  std::optional<Error> already_undone{};
  std::vector<Error> warnings{}, kept_passwords{};
  std::optional<Error> refusal{};  // Keeping the passwords has left nothing to do, which must not look like success.
};

bool is_in_rollback_scope(const contract::RollbackTarget& target, std::string_view address);

// Requires the permission to read. `previewed` is the revision of the preview that the user has seen.
Task<Result<RollbackPlan>> plan_rollback(ServiceContext& services, const RequestContext& ctx,
                                         const contract::RollbackTarget& target, std::optional<Revision> previewed);

// Plans the leader's rollback of a change. It keeps what has been published since, and changes in progress are left to
// follow it. A RollbackItem::restored that is merged for that has the number 0.
struct AutomaticRollbackPlan : RollbackPlan {
  bool has_conflict = false;  // These two are as in RollbackRisks.
  Revision later_revision = 0;
};
Task<Result<AutomaticRollbackPlan>> plan_automatic_rollback(ServiceContext& services, const RequestContext& ctx,
                                                            ChangeNumber number);

// Publishes the plan, opens changes for it, or stops the change that it is about. A preview calls it as a dry run.
Task<Result<PublishResult>> carry_out_rollback(ServiceContext& services, const RequestContext& ctx,
                                               const contract::RollbackRequest& request, const RollbackPlan& plan);

}  // namespace cc::service
