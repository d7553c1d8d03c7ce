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
#include "server/service/writes/gray_updates.h"
#include "server/service/writes/merge_edit.h"
#include "server/service/writes/submit.h"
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

// `change` must have its contents.
std::vector<ProposedEdit> propose_stored_edits(const Change& change) {
  std::vector<ProposedEdit> edits;
  edits.reserve(change.edits.size());
  for (const Edit& edit : change.edits) {
    edits.push_back({.address = edit.address,
                     .source = FromChange{&change, &edit},
                     .secret = edit.secret,
                     .rolled_back_from = edit.rolled_back_from});
  }
  return edits;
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
    Result<ContentCheckResult> checked;
    CO_TRYV(
        co_await run_content_check(services, ctx, policy, candidate->format, content, [&](const Deadline& deadline) {
          checked = check_content(policy, candidate->format, content, edit.address.name, deadline);
        }));
    CO_TRYV(checked);
    if (!secret) warnings.add_content(edit.address, {candidate->format, content, false, std::move(checked->warnings)});
  }
  co_return schema_revision;
}

// Taking a change back from instances must stay possible, whatever the schemas say now.
bool may_widen(const Change& change, const std::optional<contract::Targeting>& targeting) {
  return !targeting || targeting->labels || targeting->ip_ranges || targeting->members ||
         (targeting->percent && targeting->percent->share > change.audience.share());
}

// Publishes or schedules a stored change. It gets the edits only if instances cannot read them yet.
class StoredChangeDestination final : public Destination {
 public:
  struct Request {
    Revision revision = 0;  // The Change::revision that the user has seen.
    std::optional<contract::Targeting> targeting{};
    std::optional<Timestamp> publish_at{};
    bool is_due = false;  // The leader publishes it for its publisher.
  };

  // `change` must outlive it.
  StoredChangeDestination(const Change& change, Request request, bool wants_warnings)
      : Destination({.edits = {.names_address = true}, .wants_warnings = wants_warnings}),
        change_(change),
        request_(std::move(request)) {}

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                          std::vector<PreparedEdit> edits, WarningCollector& warnings) override {
    log::Command command;
    if (request_.publish_at) {
      log::ScheduleChange& schedule = *command.mutable_schedule_change();
      schedule.set_number(change_.number);
      schedule.set_revision(request_.revision);
      schedule.set_at_ms(request_.publish_at->time_since_epoch().count());
      schedule.set_is_mergeable(!edits.empty());
      co_return command;
    }
    CO_TRYV(mark_emergency(services, ctx, change_, command));
    log::PublishChange& payload = *command.mutable_publish_change();
    payload.set_number(change_.number);
    payload.set_revision(request_.revision);
    payload.set_is_due(request_.is_due);
    if (request_.targeting) {
      CO_TRY(*payload.mutable_targeting(), co_await prepare_targeting(services, ctx, change_, *request_.targeting));
    }
    for (PreparedEdit& edit : edits)
      to_proto(services, std::move(edit), *payload.mutable_configs()->add_configs());
    if (payload.has_configs() && !payload.has_targeting())
      enable_skip_unchanged(services, ctx, *payload.mutable_configs());
    if (is_in_progress(change_.state) && may_widen(change_, request_.targeting)) {
      CO_TRY(const Revision schema_revision, co_await check_contents_in_progress(services, ctx, change_, warnings));
      payload.set_schema_revision(schema_revision);
      if (!request_.targeting) CO_TRYV(co_await add_gray_updates(services, ctx, change_, command));
    }
    co_return command;
  }

 private:
  const Change& change_;
  const Request request_;
};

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

// Publishes with the permissions of the publisher.
Task<Result<>> publish_pending(ServiceContext& services, const RequestContext& system, const Change& change) {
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
  StoredChangeDestination destination(change, {.revision = change.revision, .is_due = true}, false);
  CO_TRYV(co_await submit(services, ctx, propose_stored_edits(change), destination));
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
  CO_TRY(const VisibleChange change,
         co_await load_publishable_change(services, ctx, number, AuditAction::change_publish, seen_revision));
  const Revision revision = seen_revision.value_or(change.revision);
  // Otherwise the log recognizes a repeated request, or refuses contents that the user has not seen.
  const bool starts = change.state == ChangeState::open && change.revision == revision;
  CO_TRYV(co_await target_named_gray_release(services, ctx, change, request));
  if (starts && !request.force) CO_TRYV(co_await check_no_stopped_values(services, ctx, change));
  // A scheduled change is checked when it is due. But it must not be known to fail already.
  const auto is_outdated = [&](const Edit& edit) { return has_outdated_base(services, edit); };
  const bool needs_edits = starts && (!request.publish_at || std::ranges::any_of(change.edits, is_outdated));
  StoredChangeDestination destination(
      change, {.revision = revision, .targeting = std::move(request.targeting), .publish_at = request.publish_at},
      needs_edits && !ctx.dry_run);
  CO_TRY(Submission done,
         co_await submit(services, ctx, needs_edits ? propose_stored_edits(change) : std::vector<ProposedEdit>(),
                         destination));
  co_return to_change_result(number, done.outcome, std::move(done.warnings));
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

Task<Result<log::Command>> check_change_step(ServiceContext& services, ChangeNumber number) {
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
  log::Command command;
  CO_TRY(const Revision schema_revision, co_await check_contents_in_progress(services, ctx, change, accepted));
  command.mutable_advance_change()->set_schema_revision(schema_revision);
  CO_TRYV(co_await add_gray_updates(services, ctx, change, command));
  co_return command;
}

}  // namespace cc::service
