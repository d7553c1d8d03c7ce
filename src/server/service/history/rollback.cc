#include "server/service/history/rollback.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/changes/changes.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/content_policy.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history.h"
#include "server/service/history/rollback_passwords.h"
#include "server/service/history/rollback_plan.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

Result<log::PublishConfigs::Item> encode_rollback_item(const RequestContext& ctx, const RollbackItem& item,
                                                       ContentPolicy policy, const encryption::Keyring* keyring,
                                                       const Deadline& deadline) {
  const ConfigAddress& address = item.current->address;
  log::PublishConfigs::Item entry;
  to_proto(address, *entry.mutable_address());
  to_proto(ExpectedRevision(item.expected), *entry.mutable_expected());
  if (!item.restored) {
    entry.set_remove(true);
    return entry;
  }
  const Release& release = *item.restored;
  copy_format_metadata(release, entry);
  if (item.keeps_release()) {
    entry.set_same_content_revision(item.current->revision);
  } else {
    TRYV(check_rollback_schemas(ctx, policy, release, deadline));
  }
  const std::string& content = read_content_for_validation(ctx, release, policy);
  set_command_content(keyring, address, policy.is_secret, content,
                      {.md5 = release.md5, .sha256 = release.sha256, .schema_revision = policy.schema_revision()},
                      entry);
  // A config that has become secret stays secret.
  if (release.is_secret) entry.set_secret(true);
  entry.set_rolled_back_from(release.number);
  return entry;
}

// A rollback must not stop a change that its preview has not shown.
Result<> check_stops_previewed(const RollbackPlan& plan, std::optional<Revision> previewed) {
  for (const Change& change : plan.in_progress) {
    if (previewed && plan.stops.contains(change.number) && change.start_revision > *previewed)
      return fail(errors::RollbackPreviewOutdated{.key = change.edits.front().address.to_string()});
  }
  return {};
}

Task<Result<log::Outcome>> propose_rollback(ServiceContext& services, const RequestContext& ctx,
                                            const contract::RollbackRequest& request, const RollbackPlan& plan,
                                            const log::StopChange* failure = nullptr) {
  const RollbackTarget& target = request.target;
  CO_TRYV(check_stops_previewed(plan, request.preview_revision));
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(request.comment);
  if (failure != nullptr) *publishing.mutable_failure() = *failure;
  publishing.set_action(std::string(to_string(AuditAction::config_rollback)));
  const auto require_unchanged = [&](std::string text, bool is_prefix) {
    log::PublishConfigs::ReadCondition& read = *publishing.add_read_conditions();
    read.set_address(std::move(text));
    read.set_is_prefix(is_prefix);
    read.set_revision(request.preview_revision.value_or(plan.revision));
  };
  publishing.mutable_supersedes()->Assign(plan.stops.begin(), plan.stops.end());
  const bool restores_scope = target.revision == 0 && !plan.change;
  if (restores_scope) require_unchanged(scope_prefix(target.scope), !is_config_path(target.scope));
  std::vector<ContentPolicy> policies;  // copies, since the view may only be used on this thread
  for (const RollbackItem& item : plan.configs) {
    const ConfigAddress& address = item.current->address;
    CO_TRYV(authorize(services, ctx, item.restored ? Permission::publish : Permission::remove,
                      AuditAction::config_rollback, address));
    policies.push_back(make_content_policy(services, address, item.is_secret()));
    if (!restores_scope && request.preview_revision) require_unchanged(item.current->address_text, false);
  }
  CO_TRYV(co_await run_on_worker(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
        for (std::size_t i = 0; i < policies.size(); ++i) {
          TRY(*publishing.add_configs(),
              encode_rollback_item(ctx, plan.configs[i], std::move(policies[i]), keyring.get(), deadline));
        }
        return {};
      }));
  enable_skip_unchanged(services, ctx, publishing);
  // A release is equal to itself, which tells nothing of a hidden content.
  for (log::PublishConfigs::Item& entry : *publishing.mutable_configs()) {
    if (entry.same_content_revision() != 0) entry.set_force_release(false);
  }
  auto outcome = co_await propose(services, ctx, std::move(command));
  const bool force_helps = !target.force && std::ranges::any_of(plan.configs, &RollbackItem::changed_since);
  if (!outcome && outcome.error().code == Code::conflict && force_helps)
    co_return fail(std::move(outcome).error().with_advice(errors::RollbackWithForce{}));
  co_return outcome;
}

// Opens one change for each application.
Task<Result<PublishResult>> open_rollback_changes(ServiceContext& services, const RequestContext& ctx,
                                                  const contract::RollbackRequest& request, const RollbackPlan& plan) {
  CO_TRYV(check_stops_previewed(plan, request.preview_revision));
  std::map<std::pair<std::string, std::string>, ChangeUpdate> updates;
  for (const RollbackItem& item : plan.configs) {
    if (!item.has_changes(ctx)) continue;
    const ReleasePtr& restored = item.restored;
    const ConfigAddress& address = item.current->address;
    if (item.current->revision > request.preview_revision.value_or(item.current->revision))
      co_return fail(errors::RollbackPreviewOutdated{.key = item.current->address_text});
    // Marking it as a rollback exempts it from the steps. A deletion restores no release, so it names the one that it
    // undoes.
    contract::EditRequest& edit = updates[{address.environment, address.application}].edits.emplace_back(
        contract::EditRequest{.address = address,
                              .remove = !restored,
                              .expected_revision = item.expected,
                              .allow_empty = true,
                              .rolled_back_from = restored ? restored->number : item.current->number});
    if (!restored) continue;
    // The author of a change sees its contents.
    if (item.is_secret()) CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::change_open, address));
    edit.content = reveal_content(ctx, *restored);
    edit.format = restored->format;
    if (restored->is_secret) edit.secret = true;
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
  if (!request.title.empty()) co_return co_await open_rollback_changes(services, ctx, request, plan);
  CO_TRY(log::Outcome outcome, co_await propose_rollback(services, ctx, request, plan));
  co_return to_publish_result(services, ctx, std::move(outcome));
}

Task<Result<std::optional<Stop::Withheld>>> roll_back_failed_change(ServiceContext& services,
                                                                    const log::StopChange& failure) {
  CO_TRY(const RequestContext ctx, co_await make_system_context(services));
  const UrgentScope urgent(ctx);
  const contract::RollbackRequest request{
      .target = {.change = failure.number()},
      .comment = fmt::format("Roll back change {}, which failed while baking", failure.number())};
  CO_TRY(const RollbackPlan plan, co_await plan_rollback(services, ctx, request.target, std::nullopt));
  // Unlike a person's rollback, this one does not follow earlier rollbacks, because it would undo them.
  const auto is_untouched = [&](const RollbackItem& item) {
    return item.current->revision == plan.change->state_revision;
  };
  if (!plan.stops.empty() || plan.configs.size() != plan.change->edits.size() ||
      !std::ranges::all_of(plan.configs, is_untouched))
    co_return Stop::Withheld::later_change;
  const auto restores_secret = [&](const RollbackItem& item) {
    return item.restored &&
           (item.is_secret() || !collect_restored_password_warnings(ctx, *item.current, *item.restored).empty());
  };
  CO_TRY(const bool has_secret,
         co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline&) -> Result<bool> {
           return std::ranges::any_of(plan.configs, restores_secret);
         }));
  if (has_secret) co_return Stop::Withheld::secret;
  CO_TRYV(co_await propose_rollback(services, ctx, request, plan, &failure));
  co_return std::nullopt;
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
  ProposalRetryPolicy retry;
  for (bool may_have_raced = true;;) {
    CO_TRY(RollbackPlan plan, co_await plan_rollback(services, ctx, target, request.preview_revision));
    auto commit = co_await carry_out_rollback(services, ctx, request, plan);
    const ChangeNumber number = plan.change ? plan.change->number : 0;
    if (commit)
      co_return RollbackResult{.commit = *std::move(commit), .change = number, .already_undone = plan.already_undone};
    // Another responder may have undone the change meanwhile, or its last step may have published it. A retry must not
    // move on to a later change.
    if (number != 0 && target.change == 0) {
      target.change = number;
      target.scope.clear();
    }
    if (undoes_change && commit.error().code == Code::conflict && std::exchange(may_have_raced, false)) {
      CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
      continue;
    }
    const Result<log::Outcome> failure = fail(commit.error());
    if (!co_await retry.should_retry(services, ctx, failure)) co_return fail(std::move(commit).error());
  }
}

}  // namespace cc::service
