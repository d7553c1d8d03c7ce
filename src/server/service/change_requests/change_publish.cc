// Publishes change requests, immediately or at a scheduled time.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/change_requests/change_requests.h"
#include "server/service/change_requests/errors.h"
#include "server/service/change_requests/review_comments.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/public_error_message.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/configs.h"
#include "server/service/gray/rollouts.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// A scheduled publish that is later than this fails, for example after the restore of an old backup: users no longer
// expect it.
constexpr std::chrono::milliseconds kMaxPublishDelay = std::chrono::hours(1);

Result<> authorize_publishing(ServiceContext& services, const RequestContext& ctx, const ChangeRequest& request) {
  for (const ProposedConfig& config : request.configs) {
    TRYV(authorize(services, ctx, config.remove ? Permission::remove : Permission::publish,
                   AuditAction::change_request_publish, config.address));
    TRYV(authorize_secret_flag_change(services, ctx, config.address, config.secret));
  }
  return {};
}

Task<Result<ChangeRequest>> load_change_request(ServiceContext& services, const RequestContext& ctx,
                                                std::uint64_t number) {
  // Contents that the caller may not read are not loaded. require_all_visible() then refuses the request.
  const state::VisibilityFilter readable = make_visibility_filter(ctx, Permission::read_draft);
  co_return co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
    return queries.get_change_request(number, readable);
  });
}

// `seen_revision`: the revision of the contents that the user has seen.
Task<Result<ChangeRequest>> load_publishable_request(ServiceContext& services, const RequestContext& ctx,
                                                     std::uint64_t number, std::optional<Revision> seen_revision) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read_draft, AuditAction::change_request_publish));
  CO_TRY(ChangeRequest request, co_await load_change_request(services, ctx, number));
  if (seen_revision.value_or(0) > request.revision) {  // on another node, which is ahead of this one
    // Without a leader, the proposal fails, too.
    static_cast<void>(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
    CO_TRY(request, co_await load_change_request(services, ctx, number));
  }
  CO_TRYV(require_visible(services, ctx, AuditAction::change_request_publish, request));
  CO_TRYV(require_all_visible(services, ctx, AuditAction::change_request_publish, request));
  CO_TRYV(authorize_publishing(services, ctx, request));
  co_return request;
}

// The gray releases that the rollback of a config ends. A group ends together, so it needs the permission for each.
Task<Result<>> add_abandoned_grays(ServiceContext& services, const RequestContext& ctx, const ProposedConfig& config,
                                   log::PublishConfigs::Item& item) {
  const std::string key = config.address.to_string();
  CO_TRY(const auto running,
         co_await query_state(services, ctx, WorkKind::sql_query,
                              [&](const state::Queries& queries) { return queries.list_gray_releases("", true, {}); }));
  for (const GrayRelease& gray : running) {
    if (gray.address != key || std::ranges::count(config.gray_releases_to_abandon, gray.name) == 0) continue;
    item.add_abandon_gray_revisions(gray.start_revision);
    for (const GrayRelease& member : running) {
      if (gray.rule.group == 0 || member.rule.group != gray.rule.group || member.name != gray.name) continue;
      CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::change_request_publish,
                        ConfigAddress::from_parts(split_config_address(member.address))));
    }
  }
  co_return Result<>{};
}

// Creates the publish command for one config, with all checks of a normal publish.
Task<Result<log::PublishConfigs::Item>> make_publish_item(ServiceContext& services, const RequestContext& ctx,
                                                          const ProposedConfig& config, WarningsByAddress& warnings) {
  const ConfigAddress& address = config.address;
  const std::string name = address.to_string();
  log::PublishConfigs::Item item;
  to_proto(address, *item.mutable_address());
  item.set_rolled_back_from(config.rolled_back_from);
  if (!config.gray_releases_to_abandon.empty()) CO_TRYV(co_await add_abandoned_grays(services, ctx, config, item));
  if (config.remove) {
    item.set_remove(true);
    co_return item;
  }
  // The policy hides the errors from all callers. One who may see the content gets its checksums.
  if (is_secret_proposal(services, config) && !ctx.caller->matches_actor(config.author))
    authorize_secret_reveal(ctx, name, 0);
  auto content = decrypt_without_access_check(services.keyring.get(), name, config.content);
  if (!content) co_return fail(errors::ProposedContentNotDecryptable{.name = name});
  const bool secret = config.secret.value_or(is_secret(services, address));
  ContentPolicy policy = make_content_policy(services, address, secret);
  // For every caller: all readers of the request see why its schedule has failed.
  policy.redact_errors = is_secret_proposal(services, config);
  // Reviewed content may contain secrets in clear.
  CO_TRY(ContentCheckResult checked, co_await check_and_encrypt_content(services, ctx, policy, name, config.format,
                                                                        *content, to_plaintext_policy(true)));
  if (!secret) warnings[name] = checked.warnings;
  item.set_format(std::string(to_string(config.format)));
  if (config.secret) item.set_secret(*config.secret);
  if (is_secret(services, address)) mark_same_as_published(services.view.find(name), checked, item);
  set_command_warnings(secret, checked.warnings, item);
  set_command_content(services.keyring.get(), address, secret, *std::move(content), std::move(checked), item);
  co_return item;
}

// Publishes for all instances, or with `gray` for some instances.
Task<Result<log::Outcome>> propose_publishing(ServiceContext& services, const RequestContext& ctx,
                                              const PublishChangeRequestOptions& options, const GrayChange* gray,
                                              WarningsByAddress& warnings) {
  CO_TRYV(validate_text_field(services.limits, options.comment, "comment"));
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    CO_TRY(const ChangeRequest request,
           co_await load_publishable_request(services, ctx, options.number, options.revision));
    log::Command command;
    log::PublishChangeRequest& payload = *command.mutable_publish_change_request();
    payload.set_number(options.number);
    payload.set_revision(options.revision.value_or(request.revision));
    log::PublishConfigs& publishing = *payload.mutable_configs();
    publishing.set_comment(options.comment.empty() ? request.title : options.comment);
    for (const ProposedConfig& config : request.configs) {
      // The log detects whether this request is repeated, and refuses contents that the user has not seen.
      if (request.is_closed() || request.revision != payload.revision()) break;
      CO_TRY(*publishing.add_configs(), co_await make_publish_item(services, ctx, config, warnings));
    }
    enable_skip_unchanged(services, ctx, publishing);
    if (gray != nullptr) {
      GrayChange prepared = *gray;  // after the check of the permissions: errors show which hosts are permitted
      CO_TRYV(prepare_steps(services, GraySteps(), prepared));
      const GrayRule rule = prepared.rule.value_or(GrayRule());
      for (const ProposedConfig& config : request.configs) {
        if (!config.gray_releases_to_abandon.empty())
          co_return fail(errors::RollbackRequestNotForGray{.number = request.number});
        CO_TRYV(co_await check_gray_coverage(services, ctx, config.address, rule, final_share(prepared, {})));
      }
      to_proto(prepared, *payload.mutable_gray());
      payload.mutable_gray()->set_comment(publishing.comment());
    }
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  co_return outcome;
}

// Publishes with the permissions of the user who scheduled it. If another leader has tried this already, the result is
// the same.
Task<Result<>> publish_as_scheduled(ServiceContext& services, RequestContext ctx, const ChangeRequest& request,
                                    Timestamp due) {
  const Timestamp now = services.clock.wall_time();
  if (now - due > kMaxPublishDelay) {
    co_return fail(errors::ScheduleMissed{.time = format_timestamp(due), .delay = format_duration(kMaxPublishDelay)});
  }
  identity::CallerPtr caller = services.user_directory->find_caller_by_name(request.scheduled_by, now);
  if (!caller) {
    co_return fail(errors::SchedulerCannotLogIn{.user = request.scheduled_by});
  }
  ctx.caller = std::move(caller);
  CO_TRYV(authorize_publishing(services, ctx, request));  // the recorded failure names the missing permission
  ctx.idempotency_key = fmt::format("change-request-{}-{}", request.number, due.time_since_epoch().count());
  CO_TRYV(co_await publish_change_request(services, ctx,
                                          {.number = request.number, .comment = {}, .revision = request.revision}));
  co_return Result<>{};
}

}  // namespace

Task<Result<PublishResult>> publish_change_request(ServiceContext& services, const RequestContext& ctx,
                                                   PublishChangeRequestOptions options) {
  WarningsByAddress warnings;
  CO_TRY(log::Outcome outcome, co_await propose_publishing(services, ctx, options, nullptr, warnings));
  co_return to_publish_result(services, ctx, std::move(outcome), std::move(warnings));
}

Task<Result<ChangeRequestResult>> start_gray_change_request(ServiceContext& services, const RequestContext& ctx,
                                                            PublishChangeRequestOptions options, GrayChange gray) {
  CO_TRYV(validate_gray_name(gray.name));
  if (gray.rule) {
    CO_TRY(gray.rule, normalize_gray_rule(*gray.rule));
  }
  WarningsByAddress warnings;
  CO_TRY(const log::Outcome outcome, co_await propose_publishing(services, ctx, options, &gray, warnings));
  co_return ChangeRequestResult{.number = options.number, .replayed = outcome.is_duplicate()};
}

Task<Result<ChangeRequestResult>> schedule_change_request(ServiceContext& services, const RequestContext& ctx,
                                                          std::uint64_t number, std::optional<Timestamp> publish_at,
                                                          std::optional<Revision> revision) {
  if (!ctx.emergency_reason.empty()) co_return fail(errors::EmergencyCannotBeScheduled{});
  const Timestamp now = services.clock.wall_time();
  if (publish_at && *publish_at <= now) {
    co_return fail(errors::ScheduleInPast{.time = format_timestamp(*publish_at)});
  }
  CO_TRY(const ChangeRequest request, co_await load_publishable_request(services, ctx, number, revision));
  log::Command command;
  log::ScheduleChangeRequest& payload = *command.mutable_schedule_change_request();
  payload.set_number(number);
  payload.set_revision(revision.value_or(request.revision));
  if (publish_at) payload.set_at_ms(publish_at->time_since_epoch().count());
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  co_return ChangeRequestResult{.number = number, .replayed = outcome.is_duplicate()};
}

Task<Result<>> publish_due_change_request(ServiceContext& services, state::DueChangeRequest due) {
  CO_TRY(const RequestContext system, co_await make_system_context(services));
  CO_TRY(const ChangeRequest request, co_await load_change_request(services, system, due.number));
  if (request.publish_at != due.due_at)
    co_return Result<>{};  // the schedule was changed, or another leader has published it
  const auto published = co_await publish_as_scheduled(services, system, request, due.due_at);
  if (published) co_return published;
  const Error& error = published.error();
  if (error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted)
    co_return published;
  log::Command command;
  log::ScheduleChangeRequest& payload = *command.mutable_schedule_change_request();
  payload.set_number(due.number);
  payload.set_failure(error.message);
  payload.set_public_failure(public_error_message(error));
  CO_TRYV(co_await propose(services, system, std::move(command)));
  co_return Result<>{};
}

}  // namespace cc::service
