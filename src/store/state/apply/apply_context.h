// The context of one command while it is applied. The functions apply() validate everything before their first write,
// so that a refusal, returned as an Error, changes nothing. Errors of SQLite are thrown and end the transaction.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/audit_action.h"
#include "model/types.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_state.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// The change request by which configs are published.
struct ChangeRequestReview {
  std::uint64_t number = 0;
  Revision content_revision = 0;    // StoredChangeRequest::ensure_revision
  bool has_hidden_content = false;  // some contents are hidden from users without the permission reveal
  std::map<std::string, std::string> author_by_address;    // authors of the contents, by key
  std::map<std::string, std::string> source_by_address{};  // ReleaseInfo::source of the contents, by key
  // The users whose approvals count, by key.
  std::map<std::string, std::vector<std::string>> approvers_by_address{};
};

// A row of the table change_log, without the values of its command.
struct ChangeLogEntry {
  std::string environment, application;
  AuditAction action;
  std::string comment;
  std::uint64_t change_request_number = 0, first_release_id = 0, config_count = 1;
  std::string gray_address{}, gray_name{};
  std::uint32_t gray_share = 0;
  std::string failure_reason{};  // why the leader has stopped the gray release
};

class ApplyContext {
 public:
  ApplyContext(Database& database, ApplyState& apply_state, const StateOptions& options,
               const log::Command& log_command);

  Database& db;
  ApplyState& apply_state;
  const StateOptions& options;
  const log::Command& command;
  log::Outcome outcome;
  // The command depends on data that has changed since it was created. The proposer may create it again for the same
  // request, so this refusal is neither stored nor audited.
  bool is_outdated = false;
  // Sets `is_outdated`, and returns the conflict that service::ProposalRetryPolicy recognises.
  [[nodiscard]] std::unexpected<Error> reject_as_outdated(const LocalizedMessage& reason);
  std::optional<ChangeRequestReview> review;
  std::vector<ChangeLogEntry> change_log_entries;  // change_log.h
  std::string on_behalf_of;                        // the user whose change the leader completes

  // Who the history names for the releases of this command.
  const std::string& author() const { return on_behalf_of.empty() ? command.actor() : on_behalf_of; }
  // Whose quotas and shares the command uses.
  const std::string& quota_owner() const {
    return command.quota_owner().empty() ? command.actor() : command.quota_owner();
  }
  // ReleaseInfo::source for a content of this command.
  const std::string& release_source(const std::string& address) const {
    return review && review->source_by_address.contains(address) ? review->source_by_address.at(address)
                                                                 : command.source();
  }

  Timestamp now() const { return from_unix_ms(command.time_ms()); }
  // Whether the group has raised the version of its commands to this one (command_version.h). Until then, commands
  // must be applied as the previous release did.
  bool supports_command_version(std::uint32_t version) const { return apply_state.position.command_version >= version; }
  // The revision of this command; the first call assigns it.
  Revision ensure_revision();
  bool has_changes() const { return revision_ != 0; }

  // The action and the target of the command, for its audit records, including that of a refusal.
  void set_audit_action(AuditAction action, std::string target);
  AuditAction audit_action() const { return action_; }
  const std::string& audit_target() const { return target_; }

  // Write audit records. `before_json` and `after_json` are JSON objects without secrets and contents, or "".
  // `after_json` also shows whether the change belongs to an emergency or a change request, and who has approved it.
  void audit_change(const std::string& before_json,
                    const std::string& after_json);  // with the action and target of set_audit_action()
  void audit_change(AuditAction action, const std::string& target, const std::string& before_json,
                    const std::string& after_json);
  void audit_no_op();  // the command was successful, but changed nothing
  void audit_rejection(const Error& error);
  // Of something that changed nothing; assigns its id. `quota_bucket`: see audit_quotas.h.
  void audit_attempt(const AuditRecord& record, const std::string& quota_bucket);
  AuditRecord make_audit_record() const;  // of this command, with the action and the target of set_audit_action()

 private:
  void charge_audit_quota(const std::string& quota_bucket);

  AuditAction action_ = AuditAction::request;
  std::string target_;
  Revision revision_ = 0;
};

// Handlers, one per command; in apply_*.cc.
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
Result<> apply(ApplyContext& context, const log::PutChangeRequest& op);
Result<> apply(ApplyContext& context, const log::ReviewChangeRequest& op);
Result<> apply(ApplyContext& context, const log::PublishChangeRequest& op);
Result<> apply(ApplyContext& context, const log::ScheduleChangeRequest& op);
Result<> apply(ApplyContext& context, const log::PutGrayRelease& op);
Result<> apply(ApplyContext& context, const log::EndGrayRelease& op);
Result<> apply(ApplyContext& context, const log::StepGrayRelease& op);
Result<> apply(ApplyContext& context, const log::RecordFailure& op);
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

// Writes those of its records that the state does not have yet.
void store_audit_records(ApplyContext& context, const log::RecordAudit& op);

// Adds or replaces a mapping, without checks and without an audit record.
void store_mapping(ApplyContext& context, const log::PutMapping& op);

// Replaces the keyring.
void put_keyring(ApplyContext& context, const std::string& wrapped_keyring);
// unavailable if the command may have bytes that a retired key has encrypted.
Result<> check_encryption_key_active(ApplyContext& context);
// After a command was applied: one that may have used an older key prevents the retirement that is in preparation.
void record_encryption_key_use(ApplyContext& context);
// If there is a keyring: unavailable for a hash of a password or an access key that is not encrypted.
Result<> check_credential_is_encrypted(ApplyContext& context, std::string_view credential);
// If there is a keyring: conflict if the content must be encrypted and is not, or the reverse. The proposer then
// creates a new command with the current setting of the config.
Result<> check_content_encryption(ApplyContext& context, const std::string& address, std::string_view content,
                                  bool expect_encrypted);

// Ends the subscriptions of a deleted environment or application after their last message. "": any. Must be called
// after the audit record of the deletion was written.
void end_subscriptions(ApplyContext& context, const std::string& environment, const std::string& application);

// conflict if there is a schema for the config that is newer than `checked_revision`, which is the latest schema when
// the content was checked. The proposer then checks the content again.
Result<> check_schemas_unchanged(ApplyContext& context, const std::string& address, Revision checked_revision);
ConfigAddress to_config_address(const log::ConfigAddress& address);

// not_found, with the names of the existing environments.
Result<> require_environment(ApplyContext& context, const std::string& name);
// not_found, without other names: the actor may not be allowed to know them.
Result<> require_team(ApplyContext& context, const std::string& name);
// After a change of its members, grants or rules.
void touch_team(ApplyContext& context, const std::string& name);
// Creates the application if needed.
void ensure_application(ApplyContext& context, const std::string& name);
// Creates the application and the cluster of a key if needed. requires: the environment exists.
void ensure_application_and_cluster(ApplyContext& context, const std::string& environment,
                                    const std::string& application, const std::string& cluster);

}  // namespace cc::state
