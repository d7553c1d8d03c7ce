// The command handlers and their shared context. A handler validates everything before its first write, so a rejection,
// returned as an Error, changes nothing. An exception undoes the command: see apply.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/audit_action.h"
#include "model/changes/change.h"
#include "model/team.h"
#include "model/types.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_state.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Holds the inputs and the outcome of one command while it is applied. Not thread-safe. The constructor's arguments
// must outlive it.
class ApplyContext {
 public:
  ApplyContext(Database& database, ApplyState& apply_state, const StateOptions& options,
               const log::Command& log_command);

  Database& db;
  ApplyState& apply_state;
  const StateOptions& options;
  const log::Command& command;
  log::Outcome outcome;
  // Set if the command was rejected because data that it depends on changed after it was built. The proposer may
  // rebuild it with the same idempotency key, so such a rejection is neither stored nor audited.
  bool is_command_outdated = false;
  // Sets `is_command_outdated`, and returns the conflict that service::ProposalRetryPolicy recognises.
  [[nodiscard]] std::unexpected<Error> reject_as_outdated(const LocalizedMessage& reason);
  // The stored change whose releases are being written, with its valid approvals. If this is null, the releases make up
  // `new_changes`. See changes/publish.h.
  const Change* staged_change = nullptr;
  std::vector<Change> new_changes;
  // The configs for update_overlays(): those whose changes in progress the command has altered, and those that have an
  // overlay and got a release. The value is Edit::content_id if that release was an edit in progress, and otherwise 0.
  std::map<std::string, Revision> touched_configs;
  std::string on_behalf_of;                // the user whose change the leader completes
  bool is_writing_quick_rollback = false;  // for the audit records of its releases: changes/quick_rollback.h

  // Returns the author to record in this command's releases.
  const std::string& author() const { return on_behalf_of.empty() ? command.actor() : on_behalf_of; }
  // Returns the user who answers for the access keys and subscriptions that the command creates: the actor or, if that
  // is an access key, its creator. They then outlast a rotation of that key, but not the user's permissions.
  std::string find_responsible_user() const;
  // Returns the owner whose quotas the command counts against.
  const std::string& quota_owner() const {
    return command.quota_owner().empty() ? command.actor() : command.quota_owner();
  }

  // Returns the command's time. Handlers must not read a clock, which would differ between nodes.
  Timestamp now() const { return from_unix_ms(command.time_ms()); }
  // Returns true if the cluster has reached this command version (command_version.h). Until then, handlers must behave
  // like the previous version of the program.
  bool supports_command_version(std::uint32_t version) const { return apply_state.position.command_version >= version; }
  // Returns this command's revision, allocating it on the first call. Call it only after all checks have passed: a
  // rejection does not take the revision back.
  Revision get_or_assign_revision();
  bool has_changes() const { return revision_ != 0; }
  // Returns a revision after this command's that no commit will have. It is the ID of a content that the command writes
  // beside a release of the same config: see OverlayHistory.
  Revision reserve_content_id() { return get_or_assign_revision() + ++reserved_revision_count; }
  std::uint64_t reserved_revision_count = 0;

  // Sets the action and target of the command's audit records. Call it before any check, so that a rejection has them
  // too.
  void set_audit_action(AuditAction action, std::string target);
  AuditAction audit_action() const { return action_; }
  const std::string& audit_target() const { return target_; }

  // Audits a change and allocates the revision. `before_json` and `after_json` are "" or JSON objects without secrets
  // or contents. The emergency reason, `staged_change` and its approvers are appended to `after_json`. The first
  // overload uses the action and target from set_audit_action().
  void audit_change(const std::string& before_json, const std::string& after_json);
  void audit_change(AuditAction action, const std::string& target, const std::string& before_json,
                    const std::string& after_json);
  // Returns `after_json` with the members "author" and "on_behalf_of", each if it is somebody other than the actor.
  std::string add_audit_authors(std::string after_json, const std::string& author) const;
  // Audits a command that succeeded without changing anything.
  void audit_no_op();
  // Likewise, as the result of a handler.
  Result<> accept_as_no_op();
  void audit_rejection(const Error& error);
  // Audits an event that changed nothing, under a new ID. See audit_quotas.h for `quota_bucket`.
  void audit_non_change(const AuditRecord& record, const std::string& quota_bucket);
  // Returns a record for this command, with the action and target from set_audit_action().
  AuditRecord make_audit_record() const;

 private:
  void charge_audit_quota(const std::string& quota_bucket);

  AuditAction action_ = AuditAction::request;
  std::string target_;
  Revision revision_ = 0;
};

// The handlers, one per command, mostly in apply_*.cc. proto/command.proto documents the commands.
Result<> apply(ApplyContext& context, const log::InitializeCluster& op);
Result<> apply(ApplyContext& context, const log::PutEnvironment& op);
Result<> apply(ApplyContext& context, const log::DeleteEnvironment& op);
Result<> apply(ApplyContext& context, const log::PutApplication& op);
Result<> apply(ApplyContext& context, const log::DeleteApplication& op);
Result<> apply(ApplyContext& context, const log::PutCluster& op);
Result<> apply(ApplyContext& context, const log::DeleteCluster& op);
Result<> apply(ApplyContext& context, const log::SaveDraft& op);
Result<> apply(ApplyContext& context, const log::DiscardDraft& op);
Result<> apply(ApplyContext& context, const log::PublishConfigs& op);
Result<> apply(ApplyContext& context, const log::DeleteConfig& op);
Result<> apply(ApplyContext& context, const log::RollBackConfig& op);
Result<> apply(ApplyContext& context, const log::PutUser& op);
Result<> apply(ApplyContext& context, const log::DeleteUser& op);
Result<> apply(ApplyContext& context, const log::SetPassword& op);
Result<> apply(ApplyContext& context, const log::ChangeGrant& op);
Result<> apply(ApplyContext& context, const log::CreateAccessKey& op);
Result<> apply(ApplyContext& context, const log::RevokeAccessKey& op);
Result<> apply(ApplyContext& context, const log::RecordKeyUses& op);
Result<> apply(ApplyContext& context, const log::WarnKeyExpiry& op);
Result<> apply(ApplyContext& context, const log::RevokeToken& op);
Result<> apply(ApplyContext& context, const log::RecordAudit& op);
Result<> apply(ApplyContext& context, const log::PurgeHistory& op);
Result<> apply(ApplyContext& context, const log::RaiseVersion& op);
Result<> apply(ApplyContext& context, const log::PutTokenKeys& op);
Result<> apply(ApplyContext& context, const log::PutKeyring& op);
Result<> apply(ApplyContext& context, const log::Reencrypt& op);
Result<> apply(ApplyContext& context, const log::PutChange& op);
Result<> apply(ApplyContext& context, const log::ReviewChange& op);
Result<> apply(ApplyContext& context, const log::PublishChange& op);
Result<> apply(ApplyContext& context, const log::ScheduleChange& op);
Result<> apply(ApplyContext& context, const log::AdvanceChange& op);
Result<> apply(ApplyContext& context, const log::StopChange& op);
Result<> apply(ApplyContext& context, const log::PutSubscription& op);
Result<> apply(ApplyContext& context, const log::DeleteSubscription& op);
Result<> apply(ApplyContext& context, const log::RetryDeliveries& op);
Result<> apply(ApplyContext& context, const log::RecordDeliveries& op);
Result<> apply(ApplyContext& context, const log::PutSchema& op);
Result<> apply(ApplyContext& context, const log::DeleteSchema& op);
Result<> apply(ApplyContext& context, const log::PutEnvironmentKeys& op);
Result<> apply(ApplyContext& context, const log::PromoteConfigs& op);
Result<> apply(ApplyContext& context, const log::PutMapping& op);
Result<> apply(ApplyContext& context, const log::DeleteMapping& op);
Result<> apply(ApplyContext& context, const log::PutTeam& op);
Result<> apply(ApplyContext& context, const log::DeleteTeam& op);
Result<> apply(ApplyContext& context, const log::ChangeTeamMember& op);
Result<> apply(ApplyContext& context, const log::ChangeTeamGrant& op);
Result<> apply(ApplyContext& context, const log::PutTeamRules& op);
Result<> apply(ApplyContext& context, const log::PutImportMarks& op);

// These three store and audit a change without any check, and create the applications that it names.
void store_environment(ApplyContext& context, const std::optional<Environment>& before, const Environment& after);
void store_team_rules(ApplyContext& context, const std::string& team, const TeamRules& before, const TeamRules& after);
void store_schema(ApplyContext& context, const std::string& pattern, const std::string& content);

// Adds or replaces a mapping, without checks and without an audit record. Creates the application that it leads to.
void store_name_mapping(ApplyContext& context, const log::PutMapping& op);

// Replaces the keyring and increments its generation.
void put_keyring(ApplyContext& context, const std::string& wrapped_keyring);
// Fails with unavailable if the command may contain data encrypted with a key that has since been retired.
Result<> check_encryption_key_active(ApplyContext& context);
// Call after a command succeeds. If it may have used an older key, this increments the keyring's generation, so a
// PutKeyring that is about to retire that key fails instead of making the new data unreadable.
void record_encryption_key_use(ApplyContext& context);
// Fails with unavailable if there is a keyring and the password hash or access key is not encrypted.
Result<> check_credential_is_encrypted(ApplyContext& context, std::string_view credential);
// Rejects the command as outdated if there is a keyring and `content` does not match `expect_encrypted`. The proposer
// then rebuilds the command with the config's current secret flag.
Result<> check_content_encryption(ApplyContext& context, const std::string& address, std::string_view content,
                                  bool expect_encrypted);

// Ends the subscriptions to a deleted environment or application; pass "" for the other one. Call it after auditing the
// deletion, which becomes their last message.
void end_subscriptions(ApplyContext& context, const std::string& environment, const std::string& application);

// Deletes the schemas whose patterns name an environment or application that is being deleted; pass "" for the other
// one.
void delete_schemas(ApplyContext& context, const std::string& environment, const std::string& application);
// Fails with conflict, naming the mappings, if any leads to this environment or application; pass "" for the other one.
Result<> check_not_mapped(ApplyContext& context, const std::string& environment, const std::string& application);

// Rejects the command as outdated if the config has a schema newer than `checked_revision`, the latest schema revision
// when the content was validated. The proposer then validates the content again.
Result<> check_schemas_unchanged(ApplyContext& context, const std::string& address, Revision checked_revision);
ConfigAddress to_config_address(const log::ConfigAddress& address);

// Fails with not_found if the environment does not exist. The error lists those that do.
Result<> check_environment_exists(ApplyContext& context, const std::string& name);
// Fails with not_found if the team does not exist. The error lists no teams, which the actor may not be allowed to see.
Result<> check_team_exists(ApplyContext& context, const std::string& name);
// Updates the team's revision and makes the node reload it. Call it after changing its members, grants or rules.
void bump_team_revision(ApplyContext& context, const std::string& name);
// Fails if the application does not exist, and its name differs from that of another one only in case, unless the
// actor administers all applications. Also fails if `environment` takes only declared applications, and this one is
// neither declared nor has had configs there. A command that names an application calls this among its checks, and
// ensure_application() among its writes. "" stands for all applications, or for no particular environment.
Result<> check_application_name(ApplyContext& context, const std::string& environment, const std::string& name);
// Creates the application if needed, as an undeclared one.
void ensure_application(ApplyContext& context, const std::string& name);
// Creates the application and the cluster if needed. The environment must exist.
void ensure_application_and_cluster(ApplyContext& context, const std::string& environment,
                                    const std::string& application, const std::string& cluster);

}  // namespace cc::state
