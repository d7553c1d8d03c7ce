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
#include "server/service/checks/public_reason.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/configs.h"
#include "server/service/gray/rollouts.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// A scheduled publish that is later than this fails, for example after the restore of an old backup: users no longer
// expect it.
constexpr std::chrono::milliseconds kPublishedLate = std::chrono::hours(1);

Result<> authorize_publishing(Context& context, const Call& call, const ChangeRequest& request) {
  for (const ProposedConfig& config : request.configs) {
    TRYV(authorize(context, call, config.remove ? Permission::remove : Permission::publish,
                   AuditAction::change_request_publish, config.key));
    TRYV(authorize_secrecy(context, call, config.key, config.secret));
  }
  return {};
}

Task<Result<ChangeRequest>> load_change_request(Context& context, const Call& call, std::uint64_t number) {
  // Contents that the caller may not read are not loaded. require_all_visible() then refuses the request.
  const state::Visible readable = visible_to(call, Permission::read_draft);
  co_return co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
    return queries.change_request(number, readable);
  });
}

// `seen`: the revision of the contents that the user has seen.
Task<Result<ChangeRequest>> request_to_publish(Context& context, const Call& call, std::uint64_t number,
                                               std::optional<Revision> seen) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read_draft, AuditAction::change_request_publish));
  CO_TRY(ChangeRequest request, co_await load_change_request(context, call, number));
  if (seen.value_or(0) > request.revision) {  // on another node, which is ahead of this one
    // Without a leader, the proposal fails, too.
    static_cast<void>(co_await await_consistency(context, call.session, call.deadline, {.strong = true}));
    CO_TRY(request, co_await load_change_request(context, call, number));
  }
  CO_TRYV(require_visible(context, call, AuditAction::change_request_publish, request));
  CO_TRYV(require_all_visible(context, call, AuditAction::change_request_publish, request));
  CO_TRYV(authorize_publishing(context, call, request));
  co_return request;
}

// The gray releases that the rollback of a config ends. A group ends together, so it needs the permission for each.
Task<Result<>> put_gray_to_abandon(Context& context, const Call& call, const ProposedConfig& config,
                                   log::PublishConfigs::One& one) {
  const std::string key = config.key.to_string();
  CO_TRY(const auto running, co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
           return queries.gray_releases("", true, {});
         }));
  for (const GrayRelease& gray : running) {
    if (gray.key != key || std::ranges::count(config.abandons, gray.name) == 0) continue;
    one.add_abandon_gray(gray.begun);
    for (const GrayRelease& member : running) {
      if (gray.rule.group == 0 || member.rule.group != gray.rule.group || member.name != gray.name) continue;
      CO_TRYV(authorize(context, call, Permission::publish, AuditAction::change_request_publish,
                        ConfigKey::of(parts_of(member.key))));
    }
  }
  co_return Result<>{};
}

// Creates the publish command for one config, with all checks of a normal publish.
Task<Result<log::PublishConfigs::One>> one_of(Context& context, const Call& call, const ProposedConfig& config,
                                              Warnings& warnings) {
  const ConfigKey& key = config.key;
  const std::string name = key.to_string();
  log::PublishConfigs::One one;
  put(key, *one.mutable_key());
  one.set_rolled_back_from(config.rolled_back_from);
  if (!config.abandons.empty()) CO_TRYV(co_await put_gray_to_abandon(context, call, config, one));
  if (config.remove) {
    one.set_remove(true);
    co_return one;
  }
  // The policy hides the errors from all callers. One who may see the content gets its checksums.
  if (is_secret_now(context, config) && !call.caller->is(config.author)) try_open(call, name, 0);
  auto content = decrypt_unguarded(context.keyring.get(), name, config.content);
  if (!content) co_return fail(errors::ProposedContentNotDecryptable{.name = name});
  const bool secret = config.secret.value_or(is_secret(context, key));
  ContentPolicy policy = content_policy(context, key, secret);
  // For every caller: all readers of the request see why its schedule has failed.
  policy.hidden = is_secret_now(context, config);
  // Reviewed content may contain secrets in clear.
  CO_TRY(CheckedContent sums,
         co_await check_and_seal(context, call, policy, name, config.format, *content, in_clear(true)));
  if (!secret) warnings[name] = sums.warnings;
  one.set_format(std::string(to_string(config.format)));
  if (config.secret) one.set_secret(*config.secret);
  if (is_secret(context, key)) mark_same_as_published(context.view.find(name), sums, one);
  put_warnings(secret, sums.warnings, one);
  put_content(context.keyring.get(), key, secret, *std::move(content), std::move(sums), one);
  co_return one;
}

// Publishes for all instances, or with `gray` for some instances.
Task<Result<log::Outcome>> propose_publishing(Context& context, const Call& call, const ChangeRequestToPublish& wanted,
                                              const GrayChange* gray, Warnings& warnings) {
  CO_TRYV(check_text(context.limits, wanted.comment, "comment"));
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    CO_TRY(const ChangeRequest request, co_await request_to_publish(context, call, wanted.number, wanted.revision));
    log::Command command;
    log::PublishChangeRequest& what = *command.mutable_publish_change_request();
    what.set_number(wanted.number);
    what.set_revision(wanted.revision.value_or(request.revision));
    log::PublishConfigs& publishing = *what.mutable_configs();
    publishing.set_comment(wanted.comment.empty() ? request.title : wanted.comment);
    for (const ProposedConfig& config : request.configs) {
      // The log detects whether this request is repeated, and refuses contents that the user has not seen.
      if (request.is_closed() || request.revision != what.revision()) break;
      CO_TRY(*publishing.add_configs(), co_await one_of(context, call, config, warnings));
    }
    skip_unchanged(context, call, publishing);
    if (gray != nullptr) {
      GrayChange prepared = *gray;  // after the check of the permissions: errors show which hosts are permitted
      CO_TRYV(prepare_steps(context, GraySteps(), prepared));
      const GrayRule rule = prepared.rule.value_or(GrayRule());
      for (const ProposedConfig& config : request.configs) {
        if (!config.abandons.empty()) co_return fail(errors::RollbackRequestNotForGray{.number = request.number});
        CO_TRYV(co_await check_reach(context, call, config.key, rule, last_share(prepared, {})));
      }
      put(prepared, *what.mutable_gray());
      what.mutable_gray()->set_comment(publishing.comment());
    }
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  co_return outcome;
}

// Publishes with the permissions of the user who scheduled it. If another leader has tried this already, the result is
// the same.
Task<Result<>> publish_as_scheduled(Context& context, Call call, const ChangeRequest& request, Wall due) {
  const Wall now = context.clock.wall();
  if (now - due > kPublishedLate) {
    co_return fail(errors::ScheduleMissed{.time = format_time(due), .delay = format_duration(kPublishedLate)});
  }
  identity::CallerPtr caller = context.directory->find_by_name(request.scheduled_by, now);
  if (!caller) {
    co_return fail(errors::SchedulerCannotLogIn{.user = request.scheduled_by});
  }
  call.caller = std::move(caller);
  CO_TRYV(authorize_publishing(context, call, request));  // the recorded failure names the missing permission
  call.idempotency_key = fmt::format("change-request-{}-{}", request.number, due.time_since_epoch().count());
  CO_TRYV(co_await publish_change_request(context, call,
                                          {.number = request.number, .comment = {}, .revision = request.revision}));
  co_return Result<>{};
}

}  // namespace

Task<Result<Change>> publish_change_request(Context& context, const Call& call, ChangeRequestToPublish wanted) {
  Warnings warnings;
  CO_TRY(log::Outcome outcome, co_await propose_publishing(context, call, wanted, nullptr, warnings));
  co_return change_of(context, call, std::move(outcome), std::move(warnings));
}

Task<Result<ChangeRequestDone>> start_gray_change_request(Context& context, const Call& call,
                                                          ChangeRequestToPublish wanted, GrayChange gray) {
  CO_TRYV(check_gray_name(gray.name));
  if (gray.rule) CO_TRYV(check_rule(*gray.rule));
  Warnings warnings;
  CO_TRY(const log::Outcome outcome, co_await propose_publishing(context, call, wanted, &gray, warnings));
  co_return ChangeRequestDone{.number = wanted.number, .repeated = outcome.repeated_request()};
}

Task<Result<ChangeRequestDone>> schedule_change_request(Context& context, const Call& call, std::uint64_t number,
                                                        std::optional<Wall> at, std::optional<Revision> revision) {
  if (!call.emergency.empty()) co_return fail(errors::EmergencyCannotBeScheduled{});
  const Wall now = context.clock.wall();
  if (at && *at <= now) {
    co_return fail(errors::ScheduleInPast{.time = format_time(*at)});
  }
  CO_TRY(const ChangeRequest request, co_await request_to_publish(context, call, number, revision));
  log::Command command;
  log::ScheduleChangeRequest& what = *command.mutable_schedule_change_request();
  what.set_number(number);
  what.set_revision(revision.value_or(request.revision));
  if (at) what.set_at_ms(at->time_since_epoch().count());
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  co_return ChangeRequestDone{.number = number, .repeated = outcome.repeated_request()};
}

Task<Result<>> publish_due_change_request(Context& context, state::DueChangeRequest due) {
  CO_TRY(const Call system, co_await system_call(context));
  CO_TRY(const ChangeRequest request, co_await load_change_request(context, system, due.number));
  if (request.due != due.due) co_return Result<>{};  // the schedule was changed, or another leader has published it
  const auto published = co_await publish_as_scheduled(context, system, request, due.due);
  if (published) co_return published;
  const Error& why = published.error();
  if (why.code == Code::unavailable || why.code == Code::timeout || why.code == Code::exhausted) co_return published;
  log::Command command;
  log::ScheduleChangeRequest& what = *command.mutable_schedule_change_request();
  what.set_number(due.number);
  what.set_failure(why.message);
  what.set_public_failure(public_reason(why));
  CO_TRYV(co_await propose(context, system, std::move(command)));
  co_return Result<>{};
}

}  // namespace cc::service
