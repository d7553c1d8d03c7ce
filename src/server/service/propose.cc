#include "server/service/propose.h"

#include <algorithm>
#include <utility>

#include "base/crypto/crypto.h"
#include "model/changes/overlay.h"
#include "model/errors.h"
#include "model/noun.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/await_log.h"
#include "server/service/changes/emergency.h"
#include "server/service/changes/step_hints.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/command_validation.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/errors.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/writes/gray_updates.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"
#include "store/state/errors.h"
#include "store/state/outcome_error.h"
#include "store/state/program_traits.h"

namespace cc::service {
namespace {

// Adds whether the change may have been made.
Error add_outcome_advice(Error error, std::string_view idempotency_key) {
  if (consensus::is_definitely_not_applied(error)) return std::move(error).with_advice(errors::NothingWasChanged{});
  return std::move(error).with_advice(errors::ChangeMayHaveBeenMade{.key = idempotency_key});
}

Result<log::Outcome> parse_outcome(Result<std::string> response, std::string_view idempotency_key) {
  if (!response) {
    Error error = std::move(response).error();
    // An observer forwards requests. So this node did not know yet that it is one, and the next attempt can succeed.
    if (error.is<errors::CommandNotFromObserver>())
      error = fail(errors::NodeMayBeBehind{}, std::move(error.details_json)).error();
    const bool rejected = error.code != Code::unavailable && error.code != Code::timeout;
    return fail(rejected ? std::move(error) : add_outcome_advice(std::move(error), idempotency_key));
  }
  log::Outcome outcome;
  if (!outcome.ParseFromString(*response)) {
    return fail(errors::UnexpectedLogResponse{});
  }
  if (outcome.code() != 0) return fail(state::outcome_to_error(outcome));
  return outcome;
}

// Revocations are exempt from the audit budget, because a stolen access key can exhaust its creator's budget. They
// cannot flood the log: each needs an earlier change that was charged, or a global administrator.
bool revokes_access(const RequestContext& ctx, const log::Command& command) {
  const bool resets_password = command.has_set_password() && command.set_password().name() != ctx.caller->name;
  return command.has_revoke_access_key() || command.has_delete_user() || command.put_user().disabled() ||
         command.change_grant().revoke() || command.change_team_member().remove() ||
         command.change_team_grant().revoke() || resets_password;
}

// Returns the audit budget to charge. Logouts and password changes have a separate one. A stolen token cannot exhaust
// it, because the first logout revokes the token.
std::string command_audit_budget(const RequestContext& ctx, const log::Command& command) {
  if (command.has_revoke_token() || command.has_set_password()) return ctx.quota_owner().id() + " (sessions)";
  return audit_rate_limit_key(ctx, !command.emergency_reason().empty());
}

// Counts as a reveal because the state compares new content with the config's changes in progress, and the response or
// the notifications show whether they were equal.
void record_overlay_secret_access(const ServiceContext& services, const RequestContext& ctx,
                                  const log::Command& command) {
  if (ctx.caller->kind != identity::Caller::Kind::user) return;
  const auto record_access = [&](const log::ConfigAddress& key) {
    const std::string config = from_proto(key).to_string();
    const view::PackedRelease* const published = services.view.find_packed(config);
    if (published == nullptr || published->overlay() == nullptr) return;
    const auto is_hidden = [&](const ReleasePtr& edit) {
      return edit && edit->is_secret && !edit->deleted && !ctx.caller->matches_actor(edit->author);
    };
    if (std::ranges::any_of(published->overlay()->contents(), is_hidden)) authorize_secret_reveal(ctx, config, 0);
  };
  for (const log::PublishConfigs* publish_command : {&command.publish_configs(), &command.publish_change().configs()}) {
    for (const log::PublishConfigs::Item& item : publish_command->configs()) {
      if (!item.remove() && item.rolled_back_from() == 0) record_access(item.address());
    }
  }
}

// Fills in log::Command::unloadable_configs.
void add_unloadable_configs(const view::ConfigView& view, log::Command& command) {
  const auto add = [&](const log::ConfigAddress& address) {
    const view::PackedRelease* const release = view.find_packed(from_proto(address).to_string());
    if (release == nullptr || !release->is_unloadable()) return;
    log::Command::UnloadableConfig& config = *command.add_unloadable_configs();
    config.set_address(std::string(release->address()));
    config.set_revision(release->revision());
  };
  for (const log::PublishConfigs* publish : {&command.publish_configs(), &command.publish_change().configs()}) {
    for (const log::PublishConfigs::Item& item : publish->configs())
      add(item.address());
  }
  if (command.has_delete_config()) add(command.delete_config().address());
}

// The outcome of a dry run that was accepted.
log::Outcome make_dry_run_outcome(const ServiceContext& services, const log::Command& command,
                                  const log::Outcome& checked) {
  log::Outcome outcome;
  *outcome.mutable_dependents() = checked.dependents();
  *outcome.mutable_changes() = checked.changes();
  *outcome.mutable_superseded() = checked.superseded();
  outcome.set_is_quick_rollback(checked.is_quick_rollback());
  *outcome.mutable_followers() = checked.followers();
  outcome.set_revision(services.view.revision());
  const auto add = [&](const log::ConfigAddress& key) { outcome.add_would_publish(from_proto(key).to_string()); };
  for (const log::PublishConfigs::Item& item : command.publish_configs().configs()) {
    if (!item.remove()) add(item.address());
  }
  return outcome;
}

// Rejects a command that some node could not apply yet.
Result<> check_command_version(const ServiceContext& services, const log::Command& command) {
  const auto required_version = state::program_traits.required_command_version;
  return required_version == nullptr ? Result<>()
                                     : require_command_version(services, required_version(command), "this request");
}

}  // namespace

Task<Result<log::Outcome>> propose(ServiceContext& services, const RequestContext& ctx, log::Command command) {
  // A preview is a dry run within a read, whose response says whether it is stale.
  if (!ctx.freshness && !ctx.dry_run)
    co_return fail(Error(errors::NodeMayBeBehind{}).with_advice(errors::NothingWasChanged{}));
  const SteadyTime now = services.clock.now();
  if (now >= ctx.deadline) {
    co_return fail(errors::ExpiredBeforeProposal{});
  }
  CO_TRYV(check_command_version(services, command));
  const std::string owner = ctx.quota_owner().id();
  if (!ctx.emergency_reason.empty()) CO_TRYV(mark_emergency(services, ctx, command));
  const std::string budget = command_audit_budget(ctx, command);
  if (!ctx.dry_run && !revokes_access(ctx, command) && ctx.caller->kind != identity::Caller::Kind::system)
    CO_TRYV(services.audit_writer.check_rate_limit(budget));
  if (ctx.ci_pipeline_run || !ctx.caller->workload_source.empty()) command.set_source(release_source_json(ctx));
  if (ctx.ci_pipeline_run) {
    command.set_pipeline(pipeline_name(ctx));
    if (const CommitCondition& condition = ctx.ci_pipeline_run->commit_condition; !condition.hash.empty()) {
      command.mutable_commit_condition()->set_scope(condition.scope);
      command.mutable_commit_condition()->set_reach(condition.reach);
      command.mutable_commit_condition()->set_hash(condition.hash);
    }
    if (!command.pipeline().empty() && !command.put_change().edits().empty())
      command.mutable_put_change()->set_publish_when_approved(true);
  }
  std::vector<std::string> undisturbed;
  if (needs_ci_pipeline_check(services, ctx, command)) {
    CO_TRY(undisturbed, co_await check_ci_pipeline_conflicts(services, ctx, command));
  }
  if (ctx.emergency_reason.empty() && !services.user_directory->publish_rules().step_teams_by_environment.empty())
    co_await add_step_hints(services, ctx, command);
  if (lacks_gray_updates(services, command)) {
    command.mutable_gray_updates();
    if (meets_changes_in_progress(services, command)) CO_TRYV(co_await add_gray_updates(services, ctx, command));
  }
  if (services.view.unloadable_count() != 0) add_unloadable_configs(services.view, command);
  record_overlay_secret_access(services, ctx, command);
  for (std::string& config : list_revealed_unpublished_addresses(ctx))
    command.add_revealed_configs(std::move(config));
  // A change can copy a secret, so the reveals must be on disk before it is proposed.
  if (ctx.secret_accesses != nullptr && ctx.secret_accesses->has_value() && !ctx.dry_run)
    CO_TRYV(co_await flush_reveal_audit(services, ctx));
  command.set_request_id(ctx.request_id);
  // If the client sent no key, a random one is used, because the log proposes a command again when the leader changes.
  // A dry run is not proposed.
  const std::string key = ctx.idempotency_key.empty() && !ctx.dry_run ? random_id() : ctx.idempotency_key;
  command.set_idempotency_key(key);
  if (ctx.freshness) command.set_encryption_key_id(ctx.freshness->encryption_key_id());
  command.set_fingerprint(ctx.request_fingerprint);
  command.set_previous_fingerprint(ctx.previous_request_fingerprint);
  command.set_actor(ctx.caller->name);
  if (!ctx.caller->workload_description.empty()) command.set_workload(ctx.caller->workload_description);
  if (owner != ctx.caller->name) command.set_quota_owner(owner);
  command.set_client_ip(ctx.client_ip);
  if (!ctx.forwarded_by.empty()) command.set_forwarded_by(ctx.forwarded_by);
  command.set_time_ms(services.clock.wall_time().time_since_epoch().count());

  std::string bytes = command.SerializeAsString();
  CO_TRYV(validate_command(bytes));
  if (ctx.dry_run) {
    record_undisturbed_configs(services, std::move(undisturbed), std::nullopt);
    // The SQL workers serve lists and histories, which must not wait for the dry run of an import.
    constexpr std::size_t kMaxShortCommandBytes = 64u << 10;
    const WorkKind kind = bytes.size() <= kMaxShortCommandBytes ? WorkKind::sql_query : WorkKind::parse;
    CO_TRY(const std::string checked,
           co_await query_state(services, ctx, kind, &state::Queries::dry_run_command, bytes));
    CO_TRY(const log::Outcome partial, parse_outcome(checked, key));
    co_return make_dry_run_outcome(services, command, partial);
  }
  command.Clear();
  auto outcome =
      parse_outcome(co_await await_log_response(services, ctx.deadline,
                                                [&](auto timeout, consensus::Log::ResponseCallback response) {
                                                  services.log.propose(std::move(bytes), timeout, std::move(response));
                                                }),
                    key);
  const bool is_applied = outcome && !outcome->is_duplicate();
  if (is_applied) services.audit_writer.charge_rate_limit(budget, outcome->retained_audit_records());
  record_undisturbed_configs(services, std::move(undisturbed),
                             is_applied ? std::optional(outcome->revision()) : std::nullopt);
  co_return outcome;
}

Task<bool> ProposalRetryPolicy::should_retry(ServiceContext& services, const RequestContext& ctx,
                                             const Result<log::Outcome>& outcome) {
  constexpr int kMaxAttempts = 5;
  if (outcome || !outcome.error().is<errors::Outdated>() || ++attempt_count_ == kMaxAttempts) co_return false;
  co_return (co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true})).has_value();
}

Result<> require_command_version(const ServiceContext& services, std::uint32_t version, std::string_view feature) {
  if (services.command_version >= version) return {};
  return fail(errors::FeatureNeedsUpgrade{.what = localize_noun(feature)});
}

}  // namespace cc::service
