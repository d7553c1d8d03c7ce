// Publishes, pauses, resumes and stops changes.
#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "model/changes/errors.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_access.h"
#include "server/service/changes/change_queries.h"
#include "server/service/changes/changes.h"
#include "server/service/changes/emergency.h"
#include "server/service/changes/errors.h"
#include "server/service/changes/rebase.h"
#include "server/service/changes/targeting.h"
#include "server/service/changes/targeting_updates.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/public_error.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

// A scheduled publish that is later than this fails, because users no longer expect it.
constexpr std::chrono::milliseconds kMaxPublishDelay = std::chrono::hours(1);

// A pipeline's change is published by its last approval, whose user may own only some of its configs.
bool is_covered_by_approver(const ServiceContext& services, const Change& change, const Edit& edit) {
  return change.publish_when_approved && std::ranges::any_of(edit.approvals, [&](const std::string& name) {
           const identity::CallerPtr user =
               services.user_directory->find_caller_by_name(name, services.clock.wall_time());
           return user && user->has_permission(publish_permission(edit), edit.address) &&
                  (!is_secret(services, edit.address) || can_reveal_secret(*user, edit.address));
         });
}

Result<> authorize_publishing(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                              const Change& change, const Edit& edit) {
  TRYV(authorize(services, ctx, publish_permission(edit), action, edit.address));
  return change.state == ChangeState::open ? authorize_secret_flag_change(services, ctx, edit.address, edit.secret)
                                           : Result<>();
}

Task<Result<VisibleChange>> load_publishable_change(ServiceContext& services, const RequestContext& ctx,
                                                    ChangeNumber number, AuditAction action,
                                                    std::optional<Revision> seen_revision) {
  const state::VisibilityFilter with_content = make_visibility_filter(ctx, Permission::publish);
  CO_TRY(VisibleChange change, co_await load_visible_change(services, ctx, number, action, with_content));
  if (seen_revision.value_or(0) > change.revision) {  // The user has seen it on a node that is ahead of this one.
    // Without a leader, the proposal fails too.
    static_cast<void>(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
    CO_TRY(change, co_await load_visible_change(services, ctx, number, action, with_content));
  }
  CO_TRYV(authorize_all_edits(services, ctx, Permission::publish, action, change));
  for (const Edit& edit : change.edits)
    CO_TRYV(authorize_publishing(services, ctx, action, change, edit));
  co_return change;
}

// Runs all checks of a direct publish.
Task<Result<>> add_publish_item(ServiceContext& services, const RequestContext& ctx, const Edit& edit,
                                log::PublishConfigs::Item& item, WarningCollector& warnings) {
  const ConfigAddress& address = edit.address;
  const std::string name = address.to_string();
  to_proto(address, *item.mutable_address());
  item.set_rolled_back_from(edit.rolled_back_from);
  item.set_remove(edit.remove);
  if (edit.remove) {
    warnings.add_deletion(address);
    co_return Result<>{};
  }
  // The policy hides the errors from all callers. One who may see the content learns whether it is unchanged.
  if (is_secret_edit(services, edit) && !ctx.caller->matches_actor(edit.author)) authorize_secret_reveal(ctx, name, 0);
  auto content = decrypt_without_access_check(services.keyring.get(), name, edit.content);
  if (!content) co_return fail(errors::ProposedContentNotDecryptable{.name = name});
  const bool secret = edit.secret.value_or(is_secret(services, address));
  ContentPolicy policy = make_content_policy(services, address, secret);
  // This holds for every caller, because all readers of the change see why its pending publish has failed.
  policy.redact_errors = is_secret_edit(services, edit);
  // Reviewed content may contain secrets in clear.
  CO_TRY(ContentCheckResult checked, co_await check_and_encrypt_content(services, ctx, policy, name, edit.format,
                                                                        *content, to_plaintext_policy(true)));
  if (!policy.redact_errors) warnings.add_content(address, {edit.format, *content, secret, checked.warnings});
  item.set_format(std::string(to_string(edit.format)));
  if (edit.secret) item.set_secret(*edit.secret);
  if (is_secret(services, address)) mark_same_as_published(services.view.find(name), checked, item);
  set_command_warnings(secret, checked.warnings, item);
  set_command_content(services.keyring.get(), address, secret, *std::move(content), std::move(checked), item);
  co_return Result<>{};
}

Task<Result<>> add_publish_items(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                 log::PublishChange& out, WarningCollector& warnings) {
  for (const Edit& edit : change.edits)
    CO_TRYV(co_await add_publish_item(services, ctx, edit, *out.mutable_configs()->add_configs(), warnings));
  if (!out.has_targeting()) enable_skip_unchanged(services, ctx, *out.mutable_configs());
  co_return Result<>{};
}

// Before more instances get a change in progress, checks its contents again, because schemas and refused warnings may
// have changed. Returns the schema revision for the command.
Task<Result<Revision>> check_contents_in_progress(ServiceContext& services, const RequestContext& ctx,
                                                  const Change& change, WarningCollector& warnings) {
  const Revision schema_revision = services.schemas->latest_revision;
  for (const Edit& edit : change.edits) {
    const std::string name = edit.address.to_string();
    const view::PackedRelease* const published = services.view.find_packed(name);
    const ReleasePtr candidate =
        published != nullptr && published->overlay() != nullptr ? published->overlay()->find(change.number) : nullptr;
    if (!candidate || candidate->deleted) continue;
    ContentPolicy policy = make_content_policy(services, edit.address, candidate->is_secret);
    // This holds for every caller, because all readers of the change see why a step has failed.
    const bool secret = candidate->is_secret || is_secret(services, edit.address);
    policy.redact_errors = secret;
    const std::string& content = read_content_for_validation(ctx, *candidate, policy);
    CO_TRY(ContentCheckResult checked,
           co_await check_content_async(services, ctx, policy, candidate->format, content, edit.address.name));
    if (!secret) warnings.add_content(edit.address, {candidate->format, content, false, std::move(checked.warnings)});
  }
  co_return schema_revision;
}

// Taking a change back from instances must stay possible, whatever the schemas say now.
bool may_widen(const Change& change, const std::optional<contract::Targeting>& targeting) {
  return !targeting || targeting->labels || targeting->ip_ranges || targeting->members ||
         (targeting->percent && targeting->percent->share > change.audience.share());
}

bool with_all_contents(const ConfigAddress&) {
  return true;
}

// A scheduled change does not wait for approvals or the end of a freeze, because its time was the point.
bool must_wait(const state::ChangeDetails& change, Timestamp now) {
  if (!change.is_pending() || change.publish_at > now || change.blocked_by != 0) return true;
  if (change.publish_at) return false;
  const auto lacks_approvals = [](const Edit& edit) { return edit.approvals.size() < edit.approvals_needed; };
  const auto is_frozen = [](const NextAction& next) {
    return next.action == ChangeAction::publish && !next.result && next.result.error().is<errors::EnvironmentFrozen>();
  };
  return std::ranges::any_of(change.edits, lacks_approvals) || std::ranges::any_of(change.next_actions, is_frozen);
}

// Publishes with the permissions of the publisher, and updates `change` if it rebases it.
Task<Result<>> publish_pending(ServiceContext& services, const RequestContext& system, state::ChangeDetails& change) {
  const Timestamp now = services.clock.wall_time();
  if (change.publish_at && now - *change.publish_at > kMaxPublishDelay) {
    co_return fail(errors::ScheduleMissed{.time = format_timestamp(*change.publish_at),
                                          .delay = format_duration(kMaxPublishDelay)});
  }
  RequestContext ctx = system;
  ctx.caller = services.user_directory->find_caller_by_name(change.publisher, now);
  if (!ctx.caller) co_return fail(errors::PublisherCannotLogIn{.user = change.publisher});
  for (const Edit& edit : change.edits) {
    if (!is_covered_by_approver(services, change, edit))
      CO_TRYV(authorize_publishing(services, ctx, AuditAction::change_publish, change, edit));
  }
  CO_TRYV(co_await check_no_stopped_values(services, ctx, change));
  if (std::ranges::any_of(change.edits, [&](const Edit& edit) { return has_outdated_base(services, edit); }) &&
      std::ranges::none_of(change.edits, &Edit::approvals_needed)) {
    CO_TRYV(co_await rebase_change(services, ctx, change));
    CO_TRY(change, co_await load_change(services, system, change.number, with_all_contents));
    if (must_wait(change, now)) co_return Result<>{};
  }
  log::Command command;
  log::PublishChange& payload = *command.mutable_publish_change();
  payload.set_number(change.number);
  payload.set_revision(change.revision);
  payload.set_is_due(true);
  WarningCollector accepted;
  CO_TRYV(co_await add_publish_items(services, ctx, change, payload, accepted));
  CO_TRYV(co_await propose(services, ctx, std::move(command)));
  co_return Result<>{};
}

Task<Result<ChangeResult>> propose_stop(ServiceContext& services, const RequestContext& ctx, const Change& change,
                                        ChangeAction action, const std::string& comment) {
  CO_TRYV(validate_text_field(services.limits, comment, "comment"));
  log::Command command;
  log::StopChange& payload = *command.mutable_stop_change();
  payload.set_number(change.number);
  payload.set_action(std::string(to_string(action)));
  if (action == ChangeAction::resume) {
    CO_TRYV(mark_emergency(services, ctx, change, command));
  } else {
    payload.set_stop(serialize(Stop{.kind = Stop::Kind::manual, .text = comment}));
  }
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  co_return to_change_result(change.number, outcome);
}

}  // namespace

Task<Result<ChangeResult>> publish_change(ServiceContext& services, const RequestContext& ctx,
                                          contract::PublishChangeRequest request,
                                          std::optional<Revision> seen_revision) {
  const ChangeNumber number = request.change.number;
  if (request.publish_at && !ctx.emergency_reason.empty()) co_return fail(errors::EmergencyCannotBeScheduled{});
  if (request.publish_at && *request.publish_at <= services.clock.wall_time())
    co_return fail(errors::ScheduleInPast{.time = format_timestamp(*request.publish_at)});
  WarningCollector warnings;
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    CO_TRY(const VisibleChange change,
           co_await load_publishable_change(services, ctx, number, AuditAction::change_publish, seen_revision));
    const Revision revision = seen_revision.value_or(change.revision);
    // Otherwise the log recognizes a repeated request, or refuses contents that the user has not seen.
    const bool starts = change.state == ChangeState::open && change.revision == revision;
    CO_TRYV(co_await target_named_gray_release(services, ctx, change, request));
    if (starts && !request.force) CO_TRYV(co_await check_no_stopped_values(services, ctx, change));
    log::Command command;
    if (request.publish_at) {
      log::ScheduleChange& schedule = *command.mutable_schedule_change();
      schedule.set_number(number);
      schedule.set_revision(revision);
      schedule.set_at_ms(request.publish_at->time_since_epoch().count());
      outcome = co_await propose(services, ctx, std::move(command));
      break;
    }
    CO_TRYV(mark_emergency(services, ctx, change, command));
    log::PublishChange& payload = *command.mutable_publish_change();
    payload.set_number(number);
    payload.set_revision(revision);
    if (request.targeting) {
      // NOLINTNEXTLINE(cppcoreguidelines-slicing): targeting needs only the change itself
      CO_TRY(*payload.mutable_targeting(), co_await prepare_targeting(services, ctx, change, *request.targeting));
    }
    if (starts) {
      CO_TRYV(co_await add_publish_items(services, ctx, change, payload, warnings));
      if (!ctx.dry_run) co_await warnings.compare_with_published(services, ctx);
    }
    if (is_in_progress(change.state) && may_widen(change, request.targeting)) {
      CO_TRY(const Revision schema_revision, co_await check_contents_in_progress(services, ctx, change, warnings));
      payload.set_schema_revision(schema_revision);
    }
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_change_result(number, *outcome, warnings.take_warnings());
}

Task<Result<ChangeResult>> pause_change(ServiceContext& services, const RequestContext& ctx,
                                        contract::StopChangeRequest request) {
  const UrgentScope urgent(ctx);
  CO_TRY(const VisibleChange change,
         co_await load_visible_change(services, ctx, request.number, AuditAction::change_pause));
  CO_TRYV(authorize_any_edit(services, ctx, Permission::publish, AuditAction::change_pause, change));
  co_return co_await propose_stop(services, ctx, change, ChangeAction::pause, request.comment);
}

Task<Result<ChangeResult>> resume_change(ServiceContext& services, const RequestContext& ctx,
                                         contract::StopChangeRequest request) {
  CO_TRY(const VisibleChange change,
         co_await load_publishable_change(services, ctx, request.number, AuditAction::change_resume, std::nullopt));
  co_return co_await propose_stop(services, ctx, change, ChangeAction::resume, request.comment);
}

Task<Result<ChangeResult>> stop_change(ServiceContext& services, const RequestContext& ctx,
                                       contract::StopChangeRequest request) {
  const UrgentScope urgent(ctx);
  CO_TRY(const VisibleChange change,
         co_await load_visible_change(services, ctx, request.number, AuditAction::change_stop));
  CO_TRYV(authorize_any_edit(services, ctx, Permission::publish, AuditAction::change_stop, change));
  co_return co_await propose_stop(services, ctx, change, ChangeAction::stop, request.comment);
}

Task<Result<>> publish_due_change(ServiceContext& services, ChangeNumber number) {
  CO_TRY(const RequestContext system, co_await make_system_context(services));
  CO_TRY(state::ChangeDetails change, co_await load_change(services, system, number));
  if (must_wait(change, services.clock.wall_time())) co_return Result<>{};
  CO_TRY(change, co_await load_change(services, system, number, with_all_contents));
  if (must_wait(change, services.clock.wall_time())) co_return Result<>{};
  const Result<> published = co_await publish_pending(services, system, change);
  if (published) co_return published;
  const Error& error = published.error();
  if (error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted ||
      error.is<errors::Outdated>())
    co_return published;
  // The failure may only mean that another node or a user was faster.
  CO_TRY(const state::ChangeDetails current, co_await load_change(services, system, number));
  if (current.revision != change.revision || must_wait(current, services.clock.wall_time())) co_return Result<>{};
  log::Command command;
  log::ScheduleChange& payload = *command.mutable_schedule_change();
  payload.set_number(number);
  payload.set_revision(change.revision);
  payload.set_failure(encode_problem(error));
  payload.set_public_failure(to_public_error(error).message);
  CO_TRYV(co_await propose(services, system, std::move(command)));
  co_return Result<>{};
}

Task<Result<Revision>> check_change_step(ServiceContext& services, ChangeNumber number) {
  CO_TRY(const RequestContext ctx, co_await make_system_context(services));
  const UrgentScope urgent(ctx);  // The thread that waits for this also stops the changes that fail.
  CO_TRY(const state::ChangeDetails change, co_await load_change(services, ctx, number));
  const identity::CallerPtr publisher =
      services.user_directory->find_caller_by_name(change.publisher, services.clock.wall_time());
  for (const Edit& edit : change.edits) {
    if (publisher && publisher->has_permission(publish_permission(edit), edit.address)) continue;
    if (is_covered_by_approver(services, change, edit)) continue;
    co_return fail(errors::PublisherMayNotPublish{.user = change.publisher, .number = number});
  }
  WarningCollector accepted;
  co_return co_await check_contents_in_progress(services, ctx, change, accepted);
}

}  // namespace cc::service
