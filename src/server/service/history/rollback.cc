#include "server/service/history/rollback.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_access.h"
#include "server/service/changes/changes.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history.h"
#include "server/service/history/rollback_plan.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/submit.h"
#include "store/state/apply/errors.h"
#include "store/state/changes/errors.h"
#include "store/state/command_version.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

class RollbackDestination final : public Destination {
 public:
  RollbackDestination(const ServiceContext& services, const std::string& comment, bool force, bool keeps_passwords)
      : Destination({.edits = {.force = force}, .action = AuditAction::config_rollback, .wants_warnings = false}) {
    publishing.set_comment(comment);
    publishing.set_keeps_passwords(keeps_passwords && services.command_version >= state::kCommandVersion21);
    publishing.set_action(std::string(to_string(AuditAction::config_rollback)));
  }

  log::PublishConfigs publishing;  // The command, without its configs.
  // These configs get no release, because they have the restored one. That tells nothing of a hidden content.
  std::map<ConfigAddress, Revision> kept_revisions;

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<PreparedEdit> edits, WarningCollector&) override {
    log::Command command;
    log::PublishConfigs& payload = *command.mutable_publish_configs() = publishing;
    for (PreparedEdit& edit : edits)
      to_proto(services, std::move(edit), *payload.add_configs());
    enable_skip_unchanged(services, ctx, payload);
    for (log::PublishConfigs::Item& item : *payload.mutable_configs()) {
      const auto kept = kept_revisions.find(from_proto(item.address()));
      if (kept == kept_revisions.end()) continue;
      item.set_same_content_revision(kept->second);
      item.set_force_release(false);
    }
    co_return command;
  }
};

// Marking it as a rollback exempts it from the steps. A deletion restores no release, so it names the one that it
// undoes.
ProposedEdit to_proposed_edit(const RollbackItem& item) {
  ProposedEdit edit{.address = item.current->address,
                    .source = Removal{},
                    .expected_revision = item.expected,
                    .rolled_back_from = (item.restored ? item.restored : item.current)->number};
  if (item.restored) edit.source = RestoredRelease{.release = item.restored, .keeps_passwords = false};
  return edit;
}

Task<Result<ReleasePtr>> load_rollback_target(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address, ReleaseNumber number) {
  // The caller may have seen the release on a node that is ahead of this one.
  if (find_release_or_tombstone(services, address)->number < number)
    CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  auto found = co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
    return source.load_release(address, number);
  });
  if (found) co_return std::move(found->value);
  if (found.error().code != Code::not_found) co_return fail(std::move(found).error());
  const ReleasePtr latest = find_release_or_tombstone(services, address);
  if (latest->revision == 0) co_return fail(errors::ConfigNotFound{.key = latest->address_text});
  co_return fail(
      errors::RollbackVersionNotFound{.key = latest->address_text, .version = number, .newest = latest->number});
}

// A rollback must not stop a change that its preview has not shown.
Result<> check_stops_previewed(const RollbackPlan& plan, std::optional<Revision> previewed) {
  for (const Change& change : plan.in_progress) {
    if (previewed && plan.stops.contains(change.number) && change.start_revision > *previewed)
      return fail(errors::RollbackPreviewOutdated{.key = change.edits.front().address.to_string()});
  }
  return {};
}

// A rollback skips the steps because instances have run what it restores. But if it deletes the config of a cluster,
// they get the one in `default`, which may have been published at once while that config hid it from all of them.
Task<Result<>> check_uncovers_nothing_untested(ServiceContext& services, const RequestContext& ctx,
                                               const RollbackPlan& plan) {
  if (!ctx.emergency_reason.empty() || ctx.caller->kind == identity::Caller::Kind::system) co_return Result<>{};
  std::map<ConfigAddress, const Release*> hiding;  // By the address in `default`.
  for (const RollbackItem& item : plan.configs) {
    ConfigAddress address = item.current->address;
    if (!item.restored && !item.current->deleted &&
        std::exchange(address.cluster, kDefaultCluster) != kDefaultCluster &&
        services.user_directory->requires_steps(address.environment, address.application, address.name))
      hiding.emplace(std::move(address), item.current.get());
  }
  for (const RollbackItem& item : plan.configs)
    hiding.erase(item.current->address);
  for (const auto& [address, removed] : hiding) {
    const ReleasePtr fallback = find_release_or_tombstone(services, address);
    if (fallback->deleted || fallback->revision <= removed->create_revision || fallback->rolled_back_from ||
        !fallback->emergency_reason.empty())
      continue;
    const auto change = co_await load_change(services, ctx, fallback->change_number);
    if (!change && change.error().code != Code::not_found) co_return fail(change.error());
    if (!change || change->start_revision != 0) continue;
    co_return fail(errors::RollbackUncoversUntested{.environment = address.environment,
                                                    .key = removed->address_text,
                                                    .release = fallback->number,
                                                    .fallback = fallback->address_text},
                   R"({"rule":"steps"})");
  }
  co_return Result<>{};
}

Task<Result<log::Outcome>> propose_rollback(ServiceContext& services, const RequestContext& ctx,
                                            const contract::RollbackRequest& request, const RollbackPlan& plan,
                                            const log::StopChange* failure = nullptr) {
  const RollbackTarget& target = request.target;
  CO_TRYV(check_stops_previewed(plan, request.preview_revision));
  RollbackDestination destination(services, request.comment, target.force, target.keep_passwords.value_or(true));
  log::PublishConfigs& publishing = destination.publishing;
  if (failure != nullptr) *publishing.mutable_failure() = *failure;
  const auto require_unchanged = [&](std::string text, bool is_prefix) {
    log::PublishConfigs::ReadCondition& read = *publishing.add_read_conditions();
    read.set_address(std::move(text));
    read.set_is_prefix(is_prefix);
    read.set_revision(request.preview_revision.value_or(plan.revision));
  };
  publishing.mutable_supersedes()->Assign(plan.stops.begin(), plan.stops.end());
  const bool restores_scope = target.revision == 0 && !plan.change;
  if (restores_scope) require_unchanged(scope_prefix(target.scope), !is_config_path(target.scope));
  std::vector<ProposedEdit> edits;
  edits.reserve(plan.configs.size());
  for (const RollbackItem& item : plan.configs) {
    edits.push_back(to_proposed_edit(item));
    if (item.keeps_release()) destination.kept_revisions.emplace(item.current->address, item.current->revision);
    if (!restores_scope && request.preview_revision) require_unchanged(item.current->address_text, false);
  }
  auto done = co_await submit(services, ctx, std::move(edits), destination);
  if (done) co_return std::move(done->outcome);
  const bool force_helps = !target.force && std::ranges::any_of(plan.configs, &RollbackItem::changed_since) &&
                           done.error().code == Code::conflict && !done.error().is<errors::AccessKeyUndoesRollback>();
  if (force_helps) co_return fail(std::move(done).error().with_advice(errors::RollbackWithForce{}));
  co_return fail(std::move(done).error());
}

// Opens one change for each application.
Task<Result<PublishResult>> open_rollback_changes(ServiceContext& services, const RequestContext& ctx,
                                                  const contract::RollbackRequest& request, const RollbackPlan& plan) {
  CO_TRYV(check_stops_previewed(plan, request.preview_revision));
  std::map<std::pair<std::string, std::string>, ChangeUpdate> updates;
  for (const RollbackItem& item : plan.configs) {
    if (!item.has_changes(ctx)) continue;
    const ConfigAddress& address = item.current->address;
    if (item.current->revision > request.preview_revision.value_or(item.current->revision))
      co_return fail(errors::RollbackPreviewOutdated{.key = item.current->address_text});
    // The author of a change sees its contents.
    if (item.restored && item.is_secret())
      CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, address));
    updates[{address.environment, address.application}].edits.push_back(to_proposed_edit(item));
  }
  std::vector<std::string> reviewers;
  for (const auto name : std::views::split(request.reviewers, ','))
    reviewers.emplace_back(name.begin(), name.end());
  for (auto& [scope, update] : updates) {
    update.title = request.title;
    update.description = request.comment;
    if (!reviewers.empty()) update.reviewers = reviewers;
    for (const Change& change : plan.in_progress) {
      if (plan.stops.contains(change.number) && scope == std::pair(change.environment, change.application))
        update.supersedes.push_back(change.number);
    }
    // A refusal in one application must not leave the changes of the others behind.
    RequestContext dry = ctx;
    dry.dry_run = true;
    if (updates.size() > 1 && !ctx.dry_run) CO_TRYV(co_await put_change(services, dry, update));
  }
  PublishResult result{.published = {}, .dry_run = ctx.dry_run};
  for (auto& [scope, update] : updates) {
    RequestContext part = ctx;
    if (!part.idempotency_key.empty() && !result.changes.empty())
      part.idempotency_key += fmt::format("-{}", result.changes.size());
    CO_TRY(const ChangeResult opened,
           co_await put_change(services, result.changes.empty() ? ctx : part, std::move(update)));
    result.changes.push_back({.number = opened.number, .environment = scope.first, .application = scope.second});
    result.replayed = opened.replayed;
  }
  result.revision = services.view.revision();
  co_return result;
}

}  // namespace

Task<Result<PublishResult>> roll_back_config(ServiceContext& services, const RequestContext& ctx,
                                             const ConfigAddress& address, ReleaseNumber target_release,
                                             std::string comment, std::optional<ExpectedRevision> expected_revision,
                                             bool force) {
  const UrgentScope urgent(ctx);
  CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::config_rollback, address));
  CO_TRYV(validate_text_field(services.limits, comment, "comment"));
  CO_TRYV(resolve_expected_revision(services, ctx, address, expected_revision));
  CO_TRY(ReleasePtr target, co_await load_rollback_target(services, ctx, address, target_release));
  std::vector<ProposedEdit> edits{{.address = address,
                                   .source = RestoredRelease{.release = std::move(target)},
                                   .expected_revision = expected_revision,
                                   .rolled_back_from = target_release}};
  RollbackDestination destination(services, comment, force, /*keeps_passwords=*/true);
  CO_TRY(Submission done, co_await submit(services, ctx, std::move(edits), destination));
  co_return to_publish_result(services, ctx, std::move(done.outcome));
}

Task<Result<PublishResult>> carry_out_rollback(ServiceContext& services, const RequestContext& ctx,
                                               const contract::RollbackRequest& request, const RollbackPlan& plan) {
  if (plan.already_undone) co_return PublishResult{.published = {}, .revision = plan.revision, .dry_run = ctx.dry_run};
  // A stop needs no review, and no freeze prevents it.
  if (plan.change && is_in_progress(plan.change->state)) {
    contract::StopChangeRequest stop{.number = plan.change->number, .comment = request.comment};
    CO_TRYV(co_await stop_change(services, ctx, std::move(stop)));
    co_return PublishResult{.published = {},
                            .revision = services.view.revision(),
                            .dry_run = ctx.dry_run,
                            .superseded = {plan.change->number}};
  }
  if (plan.refusal) co_return fail(Error(*plan.refusal));
  CO_TRYV(co_await check_uncovers_nothing_untested(services, ctx, plan));
  if (!request.title.empty()) co_return co_await open_rollback_changes(services, ctx, request, plan);
  CO_TRY(log::Outcome outcome, co_await propose_rollback(services, ctx, request, plan));
  co_return to_publish_result(services, ctx, std::move(outcome));
}

Task<Result<>> roll_back_failed_change(ServiceContext& services, const log::StopChange& failure) {
  CO_TRY(const RequestContext ctx, co_await make_system_context(services));
  const UrgentScope urgent(ctx);
  const contract::RollbackRequest request{
      .target = {.change = failure.number()},
      .comment = fmt::format("Roll back change {}, which harmed its instances", failure.number())};
  CO_TRY(const AutomaticRollbackPlan plan, co_await plan_automatic_rollback(services, ctx, failure.number()));
  if (plan.has_conflict) co_return fail(errors::RollbackMeetsOtherChange{.number = failure.number()});
  CO_TRYV(co_await propose_rollback(services, ctx, request, plan, &failure));
  co_return Result<>{};
}

Task<Result<RollbackResult>> roll_back_configs(ServiceContext& services, const RequestContext& ctx,
                                               contract::RollbackRequest request) {
  const UrgentScope urgent(ctx);
  RollbackTarget& target = request.target;
  const std::string prefix = scope_prefix(target.scope);
  const ConfigAddressParts scope = split_config_address(prefix);
  const bool opens_change = !request.title.empty();
  CO_TRYV(authorize_in_any_scope(services, ctx, opens_change ? Permission::edit_draft : Permission::publish,
                                 opens_change ? AuditAction::change_open : AuditAction::config_rollback,
                                 scope.environment, scope.application));
  CO_TRYV(validate_text_field(services.limits, request.comment, "comment"));
  // A node that is behind would take an earlier change for the latest one.
  const bool undoes_change = target.revision == 0 && target.restore_point.empty() && target.release_number == 0;
  if (undoes_change) CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  CO_TRY(RollbackPlan plan, co_await plan_rollback(services, ctx, target, request.preview_revision));
  auto commit = co_await carry_out_rollback(services, ctx, request, plan);
  // Another responder may have undone the change meanwhile, or its last step may have published it.
  if (!commit && undoes_change && commit.error().code == Code::conflict) {
    // The second plan must not move on to a later change.
    if (plan.change && target.change == 0) {
      target.change = plan.change->number;
      target.scope.clear();
    }
    CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
    CO_TRY(plan, co_await plan_rollback(services, ctx, target, request.preview_revision));
    commit = co_await carry_out_rollback(services, ctx, request, plan);
  }
  CO_TRYV(commit);
  // A repeated request finds the change undone by its own first attempt.
  if (plan.already_undone && !opens_change) {
    if (auto earlier = co_await replay_or_fail(services, ctx, {}, *plan.already_undone)) {
      commit = to_publish_result(services, ctx, *std::move(earlier));
      CO_TRYV(commit);
      plan.already_undone.reset();
    }
  }
  co_return RollbackResult{.commit = *std::move(commit),
                           .change = plan.change ? plan.change->number : 0,
                           .already_undone = plan.already_undone};
}

}  // namespace cc::service
