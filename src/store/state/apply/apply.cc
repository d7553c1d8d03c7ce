#include "store/state/apply/apply.h"

#include <algorithm>
#include <array>

#include <google/protobuf/arena.h>
#include <sqlite3.h>

#include "base/check.h"
#include "base/text/text.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/pipeline_commits.h"
#include "store/state/changes/overlay_rows.h"
#include "store/state/changes/publish.h"
#include "store/state/errors.h"
#include "store/state/outcome_error.h"
#include "store/state/restore/timeline.h"

namespace cc::state {
namespace {

Result<> dispatch(ApplyContext& context) {
  const log::Command& command = context.command;
  TRYV(check_encryption_key_active(context));
  TRYV(check_commit_condition(context));
  switch (command.operation_case()) {
    case log::Command::kInitializeCluster:
      return apply(context, command.initialize_cluster());
    case log::Command::kPutEnvironment:
      return apply(context, command.put_environment());
    case log::Command::kDeleteEnvironment:
      return apply(context, command.delete_environment());
    case log::Command::kPutApplication:
      return apply(context, command.put_application());
    case log::Command::kDeleteApplication:
      return apply(context, command.delete_application());
    case log::Command::kPutCluster:
      return apply(context, command.put_cluster());
    case log::Command::kDeleteCluster:
      return apply(context, command.delete_cluster());
    case log::Command::kSaveDraft:
      return apply(context, command.save_draft());
    case log::Command::kDiscardDraft:
      return apply(context, command.discard_draft());
    case log::Command::kPublishConfigs:
      return apply(context, command.publish_configs());
    case log::Command::kDeleteConfig:
      return apply(context, command.delete_config());
    case log::Command::kRollBackConfig:
      return apply(context, command.roll_back_config());
    case log::Command::kPutUser:
      return apply(context, command.put_user());
    case log::Command::kDeleteUser:
      return apply(context, command.delete_user());
    case log::Command::kSetPassword:
      return apply(context, command.set_password());
    case log::Command::kChangeGrant:
      return apply(context, command.change_grant());
    case log::Command::kCreateAccessKey:
      return apply(context, command.create_access_key());
    case log::Command::kRevokeAccessKey:
      return apply(context, command.revoke_access_key());
    case log::Command::kRecordKeyUses:
      return apply(context, command.record_key_uses());
    case log::Command::kWarnKeyExpiry:
      return apply(context, command.warn_key_expiry());
    case log::Command::kRevokeToken:
      return apply(context, command.revoke_token());
    case log::Command::kRecordAudit:
      return apply(context, command.record_audit());
    case log::Command::kPurgeHistory:
      return apply(context, command.purge_history());
    case log::Command::kRaiseVersion:
      return apply(context, command.raise_version());
    case log::Command::kPutTokenKeys:
      return apply(context, command.put_token_keys());
    case log::Command::kWriteProbe:
      context.apply_state.pending_changes.write_probe_ids.push_back(command.write_probe().id());
      return {};
    case log::Command::kPutKeyring:
      return apply(context, command.put_keyring());
    case log::Command::kReencrypt:
      return apply(context, command.reencrypt());
    case log::Command::kPutChange:
      return apply(context, command.put_change());
    case log::Command::kReviewChange:
      return apply(context, command.review_change());
    case log::Command::kPublishChange:
      return apply(context, command.publish_change());
    case log::Command::kScheduleChange:
      return apply(context, command.schedule_change());
    case log::Command::kAdvanceChange:
      return apply(context, command.advance_change());
    case log::Command::kStopChange:
      return apply(context, command.stop_change());
    case log::Command::kPutSubscription:
      return apply(context, command.put_subscription());
    case log::Command::kDeleteSubscription:
      return apply(context, command.delete_subscription());
    case log::Command::kRetryDeliveries:
      return apply(context, command.retry_deliveries());
    case log::Command::kRecordDeliveries:
      return apply(context, command.record_deliveries());
    case log::Command::kPutSchema:
      return apply(context, command.put_schema());
    case log::Command::kDeleteSchema:
      return apply(context, command.delete_schema());
    case log::Command::kPutEnvironmentKeys:
      return apply(context, command.put_environment_keys());
    case log::Command::kPromoteConfigs:
      return apply(context, command.promote_configs());
    case log::Command::kPutMapping:
      return apply(context, command.put_mapping());
    case log::Command::kDeleteMapping:
      return apply(context, command.delete_mapping());
    case log::Command::kPutTeam:
      return apply(context, command.put_team());
    case log::Command::kDeleteTeam:
      return apply(context, command.delete_team());
    case log::Command::kChangeTeamMember:
      return apply(context, command.change_team_member());
    case log::Command::kChangeTeamGrant:
      return apply(context, command.change_team_grant());
    case log::Command::kPutTeamRules:
      return apply(context, command.put_team_rules());
    case log::Command::kPutImportMarks:
      return apply(context, command.put_import_marks());
    case log::Command::kRecordPipelineCommit:
      return apply(context, command.record_pipeline_commit());
    case log::Command::OPERATION_NOT_SET:
      break;
  }
  return fail(Code::internal, "a command without a type");
}

// Returns the command version that this command sets for the cluster, or 0 if it sets none.
std::uint32_t declared_version(const log::Command& command) {
  return std::max(command.initialize_cluster().version(), command.raise_version().version());
}

bool can_change_rules(const log::Command& command) {
  return command.has_put_environment() || command.has_delete_environment() || command.has_put_application() ||
         command.has_delete_application() || command.has_put_team_rules() || command.has_delete_team();
}

// Converts the stored outcome of an earlier request to the result of a dry run.
Result<std::string> replay_outcome(const log::Outcome& outcome) {
  if (outcome.code() == 0) return outcome.SerializeAsString();
  Error error = outcome_to_error(outcome);
  error.is_idempotent_replay = true;
  return fail(std::move(error));
}

// Applies the command or, if there is a `rejection`, records that as its outcome. Returns the encoded log::Outcome.
std::string apply_once(ApplyContext& context, std::string_view bytes, Result<> rejection) {
  Database& database = context.db;
  ApplyState& apply_state = context.apply_state;
  const log::Command& command = context.command;
  auto previous = apply_state.idempotency_store.find(database, context.options, command);
  if (previous && *previous) {
    log::Outcome& outcome = **previous;
    outcome.set_is_duplicate(true);
    return outcome.SerializeAsString();
  }
  const bool id_used_before = !previous;
  if (id_used_before) {
    context.set_audit_action(AuditAction::request, command.idempotency_key());
    rejection = fail(std::move(previous).error());
  }
  const std::uint64_t audited_before = apply_state.last_audit_id;
  const Result<> result = rejection ? dispatch(context) : std::move(rejection);
  if (result) record_encryption_key_use(context);
  if (can_change_rules(command)) apply_state.policies = PolicyCache();
  if (!result) {
    // There is nothing to undo, because handlers reject before their first write.
    if (!context.is_command_outdated) context.audit_rejection(result.error());
    context.outcome = error_to_outcome(result.error());
  }
  if (apply_state.timeline_id.empty() && !apply_state.position.cluster_id.empty())
    apply_state.timeline_id = assign_timeline_id(database, bytes, from_unix_ms(command.time_ms()));
  write_new_changes(context);
  update_overlays(context);
  context.outcome.set_revision(apply_state.position.revision);
  if (context.reserved_revision_count != 0)
    apply_state.pending_changes.revision = apply_state.position.revision += context.reserved_revision_count;
  std::string outcome = context.outcome.SerializeAsString();
  apply_state.audit_quotas.enforce_limits(context, audited_before);
  // A reused key must keep its original outcome, and an outdated command will be retried under the same key.
  if (!id_used_before && !context.is_command_outdated)
    apply_state.idempotency_store.insert(database, context.options, command, outcome);
  return outcome;
}

std::string reject_failed_command(ApplyContext& context, LogIndex index, std::string_view bytes,
                                  const DeterministicFailure& failure) {
  const log::Command& command = context.command;
  context.apply_state.pending_changes.failed_commands.push_back({.index = index,
                                                                 .action = std::string(to_string(failure.action)),
                                                                 .target = failure.target,
                                                                 .actor = command.actor(),
                                                                 .request_id = command.request_id(),
                                                                 .cause = failure.cause});
  const Error error = errors::CommandFailed{.index = index};
  if (!failure.is_recordable) return error_to_outcome(error).SerializeAsString();
  context.set_audit_action(failure.action, failure.target);
  return apply_once(context, bytes, fail(error));
}

}  // namespace

ApplyResult apply_command(Database& database, ApplyState& apply_state, const StateOptions& options, LogIndex index,
                          std::string_view bytes, const DeterministicFailure* failure) {
  alignas(8) std::array<char, 2048> memory;  // enough for a typical publish
  google::protobuf::Arena arena(memory.data(), memory.size());
  log::Command& command = *google::protobuf::Arena::CreateMessage<log::Command>(&arena);
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return LocalFailure{errors::LogEntryInvalid{}};
  // Ignoring it would make this node's state differ from that of the others.
  if (command.operation_case() == log::Command::OPERATION_NOT_SET ||
      declared_version(command) > options.supported_command_version) {
    return LocalFailure{errors::CommandUnknown{}};
  }

  ApplyContext context(database, apply_state, options, command);
  if (options.before_write != nullptr && failure == nullptr)
    database.set_before_write([&, number = std::uint64_t{0}]() mutable { options.before_write(command, ++number); });
  try {
    std::string outcome =
        failure == nullptr ? apply_once(context, bytes, {}) : reject_failed_command(context, index, bytes, *failure);
    database.set_before_write({});
    return outcome;
  } catch (const std::exception& exception) {
    database.set_before_write({});
    if (is_local_failure(exception)) throw;
    return DeterministicFailure{.action = context.audit_action(),
                                .target = context.audit_target(),
                                .cause = exception.what(),
                                .is_recordable = failure == nullptr};
  }
}

Result<std::string> dry_run_command(Database& database, std::string_view bytes) {
  constexpr int kPrimaryCodeMask = 0xff;
  CHECK(sqlite3_db_readonly(database.handle(), "main") == 1);  // otherwise the command would change this node's state
  log::Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return fail(Code::internal, "a command that cannot be read was to be checked");
  ApplyState apply_state = read_dry_run_apply_state(database);
  const StateOptions options;
  ApplyContext context(database, apply_state, options, command);
  if (!command.idempotency_key().empty()) {
    apply_state.idempotency_store.load_for_command(database, command);
    TRY(const auto previous, apply_state.idempotency_store.find(database, options, command));
    if (previous) return replay_outcome(*previous);
  }
  try {
    TRYV(dispatch(context));
  } catch (const SQLite::Exception& exception) {
    // Handlers check everything before their first write, so reaching a write means that the command is accepted.
    if ((exception.getErrorCode() & kPrimaryCodeMask) != SQLITE_READONLY) throw;
  }
  return context.outcome.SerializeAsString();
}

}  // namespace cc::state
