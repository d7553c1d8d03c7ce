// Describes a rollback before it is carried out.
#include <algorithm>
#include <iterator>
#include <ranges>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "documents/diff/diff_budget.h"
#include "model/changes/gray_release.h"
#include "model/changes/overlay.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_queries.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/history/rollback_passwords.h"
#include "server/service/history/rollback_plan.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

constexpr std::size_t kMaxPreviewConfigs = 1000, kMaxPreviewKeys = 50, kMaxPreviewNotes = 100;
constexpr std::size_t kMaxPreviewConfigBytes = 256u << 10, kMaxPreviewBytes = 8u << 20;  // of contents that are parsed

// Returns the content that the preview shows as undone: that of a stopped change if the published one stays.
ReleasePtr find_undone_release(const RequestContext& ctx, const RollbackItem& item) {
  if (item.changes_release(ctx) || !item.current->overlay ||
      !ctx.caller->has_permission(Permission::read_draft, item.current->address))
    return item.current;
  const ReleasePtr edit = item.current->overlay->find(item.stopped_change);
  return edit ? edit : item.current;
}

// Returns true if the published release is that of a rollback, and the item restores what that has taken back.
bool undoes_rollback(const RollbackPlan& plan, const RollbackItem& item) {
  const Release& current = *item.current;
  if (plan.change && plan.change->number == current.change_number) return plan.change->kind == ChangeKind::rollback;
  // A deletion names the release that it undoes, and any other rollback the one that it restores.
  return item.restored && current.rolled_back_from && current.change_number != 0 &&
         item.restored->number + (current.deleted ? 1 : 0) > *current.rolled_back_from;
}

Result<> summarize_plan(const RequestContext& ctx, const RollbackPlan& plan, const Deadline& deadline,
                        contract::RollbackPreview& preview) {
  DiffBudget budget(kMaxPreviewBytes, kMaxPreviewConfigBytes);
  for (const RollbackItem& item : plan.configs) {
    if (deadline.is_expired()) return fail(errors::CompareTimeout{});
    if (!item.has_changes(ctx)) continue;
    const Release& current = *item.current;
    const ReleasePtr undone = find_undone_release(ctx, item);
    const bool is_hidden = (item.is_secret() || undone->is_secret) && !can_reveal_secret(*ctx.caller, current.address);
    contract::ConfigDiffSummary summary =
        make_config_diff_summary(current.address_text, undone->deleted ? 0 : undone->number,
                                 item.restored ? item.restored->number : 0, is_hidden);
    if (!undone->deleted && !item.restored) summary.kind = contract::ConfigDiffKind::left_only;
    for (const Change& change : plan.in_progress) {
      const Edit* const edit = item.restored ? change.find_edit(current.address) : nullptr;
      if (edit != nullptr && keeps_own_content(change, *edit) && !plan.stops.contains(change.number))
        summary.overlays.push_back(change.number);
    }
    summary.superseded = item.changed_since;
    if (std::vector<ChangeNumber>& rollbacks = preview.undone_rollbacks;
        item.changes_release(ctx) && undoes_rollback(plan, item) && rollbacks.size() < kMaxPreviewNotes &&
        std::ranges::count(rollbacks, current.change_number) == 0)
      rollbacks.push_back(current.change_number);
    const bool is_listed = ++preview.config_count <= kMaxPreviewConfigs;
    if (!is_hidden && undone != item.restored && !undone->deleted && !current.load_error && item.restored) {
      if (budget.try_consume(undone->format, reveal_content(ctx, *undone), item.restored->format,
                             reveal_content(ctx, *item.restored))) {
        if (is_listed)
          summarize_key_changes(ctx, *undone, *item.restored, item.is_secret() || undone->is_secret, kMaxPreviewKeys,
                                summary);
        if (!item.keeps_release())
          std::ranges::move(collect_restored_password_warnings(ctx, current, *item.restored),
                            std::back_inserter(preview.reverted_password_warnings));
      } else if (!item.keeps_release()) {
        preview.unreverted_change_warnings.push_back(errors::RollbackPasswordsNotCompared{.key = current.address_text});
      }
    }
    if (is_listed) preview.configs.push_back(std::move(summary));
  }
  return {};
}

contract::UndoneChange to_undone_change(const Change& change) {
  contract::UndoneChange undone{.number = change.number,
                                .state = change.state,
                                .title = change.title,
                                .author = change.author,
                                .name = change.name,
                                .updated_at = change.updated_at};
  for (const Edit& edit : change.edits | std::views::take(kMaxPreviewNotes))
    undone.configs.push_back(edit.address.to_string());
  return undone;
}

Result<> warn_deleted_applications(const state::Queries& queries, RollbackPlan& plan) {
  std::set<std::string> names;
  for (const RollbackItem& item : plan.configs) {
    const std::string& name = item.current->address.application;
    if (!item.current->deleted || !item.restored || !names.insert(name).second) continue;
    auto found = queries.get_application(name);
    if (found) continue;
    if (found.error().code != Code::not_found) return fail(std::move(found).error());
    plan.warnings.push_back(errors::RollbackLeavesDeletedApplication{.name = name});
  }
  return {};
}

// Warns about scheduled publishes in the scope or, without one, in the affected applications.
void warn_scheduled_changes(const RequestContext& ctx, const RollbackTarget& target, const RollbackPlan& plan,
                            const std::vector<Change>& active, contract::RollbackPreview& preview) {
  std::set<std::pair<std::string, std::string>> applications;
  for (const RollbackItem& item : plan.configs)
    applications.emplace(item.current->address.environment, item.current->address.application);
  const auto is_affected = [&](const Edit& edit) {
    if (!ctx.caller->has_permission(Permission::read_draft, edit.address)) return false;
    return target.scope.empty() ? applications.contains({edit.address.environment, edit.address.application})
                                : is_in_rollback_scope(target, edit.address.to_string());
  };
  for (const Change& change : active) {
    if (change.is_pending() && change.publish_at && std::ranges::any_of(change.edits, is_affected)) {
      preview.unreverted_change_warnings.push_back(
          errors::RollbackLeavesSchedule{.number = change.number, .time = format_timestamp(*change.publish_at)});
    }
  }
}

void limit_notes(std::vector<Error>& notes) {
  if (notes.size() <= kMaxPreviewNotes) return;
  const std::size_t omitted = notes.size() - kMaxPreviewNotes;
  notes.resize(kMaxPreviewNotes);
  notes.push_back(errors::RollbackLeavesMore{.count = omitted});
}

}  // namespace

Task<Result<contract::RollbackPreview>> preview_rollback(ServiceContext& services, const RequestContext& ctx,
                                                         RollbackTarget target) {
  RequestContext dry = ctx;
  dry.dry_run = true;
  const UrgentScope urgent(dry);  // the command line and the console show a preview before each rollback
  CO_TRYV(authorize_in_any_scope(services, dry, Permission::read, AuditAction::config_rollback));
  // A node that is behind would find nothing to roll back.
  CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  CO_TRY(RollbackPlan plan, co_await plan_rollback(services, dry, target, std::nullopt));
  std::vector<Change> active;
  CO_TRYV(co_await query_state(services, dry, WorkKind::sql_query, [&](const state::Queries& queries) -> Result<> {
    TRY(active, queries.list_active_changes());
    return warn_deleted_applications(queries, plan);
  }));
  contract::RollbackPreview preview{.revision = plan.revision,
                                    .already_undone = plan.already_undone,
                                    .unreverted_change_warnings = std::move(plan.warnings),
                                    .kept_password_notes = std::move(plan.kept_passwords)};
  if (plan.change) preview.change = to_undone_change(*plan.change);
  CO_TRYV(co_await run_on_worker(services, dry, WorkKind::parse, [&](const Deadline& deadline) {
    return summarize_plan(ctx, plan, deadline, preview);
  }));
  // Without a config, a note would mean that instances do not read what they read then.
  if (preview.config_count != 0) warn_scheduled_changes(ctx, target, plan, active, preview);
  limit_notes(preview.unreverted_change_warnings);
  limit_notes(preview.reverted_password_warnings);
  limit_notes(preview.kept_password_notes);
  const contract::RollbackRequest request{.target = std::move(target)};
  const Result<PublishResult> outcome = co_await carry_out_rollback(services, dry, request, plan);
  if (!outcome) preview.rejection = outcome.error();
  preview.is_quick = outcome && outcome->is_quick_rollback;
  for (const Change& change : plan.in_progress) {
    // Only the dry run finds the gray releases that cannot be merged with the rollback.
    const bool is_target = plan.change && plan.change->number == change.number;
    if (plan.stops.contains(change.number) ||
        (outcome && !is_target && std::ranges::count(outcome->superseded, change.number) != 0))
      preview.stops.push_back(to_undone_change(change));
  }
  co_return preview;
}

}  // namespace cc::service
