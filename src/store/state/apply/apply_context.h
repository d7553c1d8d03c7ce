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
#include "store/state/apply/apply_cursor.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// The change request by which configs are published.
struct ReviewedChange {
  std::uint64_t number = 0;
  Revision contents = 0;                         // StoredChangeRequest::revision
  bool hidden = false;                           // some contents are hidden from users without the permission reveal
  std::map<std::string, std::string> authors;    // authors of the contents, by key
  std::map<std::string, std::string> sources{};  // ReleaseInfo::source of the contents, by key
  // The users whose approvals count, by key.
  std::map<std::string, std::vector<std::string>> approvers{};
};

// A row of the table change_log, without the values of its command.
struct ChangedPart {
  std::string environment, application;
  AuditAction action;
  std::string comment;
  std::uint64_t change_request = 0, first_id = 0, configs = 1;
  std::string gray_key{}, gray_name{};
  std::uint32_t gray_share = 0;
  std::string failure{};  // why the leader has stopped the gray release
};

class ApplyContext {
 public:
  ApplyContext(Database& database, ApplyCursor& cursor, const Options& options, const log::Command& what);

  Database& db;
  ApplyCursor& cursor;
  const Options& options;
  const log::Command& command;
  log::Outcome outcome;
  // The command depends on data that has changed since it was created. The proposer may create it again for the same
  // request, so this refusal is neither stored nor audited.
  bool outdated = false;
  // Sets `outdated`, and returns the conflict that service::ProposalRetry recognises.
  [[nodiscard]] std::unexpected<Error> refuse_outdated(const Phrase& change);
  std::optional<ReviewedChange> reviewed;
  std::vector<ChangedPart> changed_parts;  // change_log.h
  std::string on_behalf_of;                // the user whose change the leader completes

  // Who the history names for the releases of this command.
  const std::string& author() const { return on_behalf_of.empty() ? command.actor() : on_behalf_of; }
  // Whose quotas and shares the command uses.
  const std::string& owner() const { return command.owner().empty() ? command.actor() : command.owner(); }
  // ReleaseInfo::source for a content of this command.
  const std::string& source_of(const std::string& key) const {
    return reviewed && reviewed->sources.contains(key) ? reviewed->sources.at(key) : command.source();
  }

  Wall now() const { return wall(command.time_ms()); }
  // Whether the group has raised the version of its commands to this one (command_version.h). Until then, commands
  // must be applied as the previous release did.
  bool has_version(std::uint32_t version) const { return cursor.position.version >= version; }
  // The revision of this command; the first call assigns it.
  Revision revision();
  bool changed() const { return revision_ != 0; }

  // The action and the target of the command, for its audit records, including that of a refusal.
  void set_action(AuditAction action, std::string target);
  AuditAction action() const { return action_; }
  const std::string& target() const { return target_; }

  // Write audit records. `before` and `after` are JSON objects without secrets and contents, or "". `after` also shows
  // whether the change belongs to an emergency or a change request, and who has approved it.
  void audit_change(const std::string& before, const std::string& after);  // with the action and target of set_action()
  void audit_change(AuditAction action, const std::string& target, const std::string& before, const std::string& after);
  void audit_unchanged();  // the command was successful, but changed nothing
  void audit_refusal(const Error& error);
  // Of something that changed nothing; assigns its id. `share`: see audit_shares.h.
  void audit_attempt(const AuditRecord& record, const std::string& share);
  AuditRecord record() const;  // of this command, with the action and the target of set_action()

 private:
  void count_record(const std::string& share);

  AuditAction action_ = AuditAction::request;
  std::string target_;
  Revision revision_ = 0;
};

// Handlers, one per command; in apply_*.cc.
Result<> apply(ApplyContext& context, const log::InitializeCluster& what);
Result<> apply(ApplyContext& context, const log::PutEnvironment& what);
Result<> apply(ApplyContext& context, const log::DeleteEnvironment& what);
Result<> apply(ApplyContext& context, const log::PutApplication& what);
Result<> apply(ApplyContext& context, const log::DeleteApplication& what);
Result<> apply(ApplyContext& context, const log::PutCluster& what);
Result<> apply(ApplyContext& context, const log::DeleteCluster& what);
Result<> apply(ApplyContext& context, const log::SaveDraft& what);
Result<> apply(ApplyContext& context, const log::DiscardDraft& what);
Result<> apply(ApplyContext& context, const log::PublishConfigs& what);
Result<> apply(ApplyContext& context, const log::DeleteConfig& what);
Result<> apply(ApplyContext& context, const log::RollBackConfig& what);
Result<> apply(ApplyContext& context, const log::PutUser& what);
Result<> apply(ApplyContext& context, const log::DeleteUser& what);
Result<> apply(ApplyContext& context, const log::SetPassword& what);
Result<> apply(ApplyContext& context, const log::ChangeGrant& what);
Result<> apply(ApplyContext& context, const log::CreateAccessKey& what);
Result<> apply(ApplyContext& context, const log::RevokeAccessKey& what);
Result<> apply(ApplyContext& context, const log::RecordKeyUses& what);
Result<> apply(ApplyContext& context, const log::WarnOfKeyExpiry& what);
Result<> apply(ApplyContext& context, const log::RevokeToken& what);
Result<> apply(ApplyContext& context, const log::RecordAudit& what);
Result<> apply(ApplyContext& context, const log::ForgetHistory& what);
Result<> apply(ApplyContext& context, const log::RaiseVersion& what);
Result<> apply(ApplyContext& context, const log::PutTokenKeys& what);
Result<> apply(ApplyContext& context, const log::PutKeyring& what);
Result<> apply(ApplyContext& context, const log::Reencrypt& what);
Result<> apply(ApplyContext& context, const log::PutChangeRequest& what);
Result<> apply(ApplyContext& context, const log::ReviewChangeRequest& what);
Result<> apply(ApplyContext& context, const log::PublishChangeRequest& what);
Result<> apply(ApplyContext& context, const log::ScheduleChangeRequest& what);
Result<> apply(ApplyContext& context, const log::PutGrayRelease& what);
Result<> apply(ApplyContext& context, const log::EndGrayRelease& what);
Result<> apply(ApplyContext& context, const log::StepGrayRelease& what);
Result<> apply(ApplyContext& context, const log::RecordFailure& what);
Result<> apply(ApplyContext& context, const log::PutSubscription& what);
Result<> apply(ApplyContext& context, const log::DeleteSubscription& what);
Result<> apply(ApplyContext& context, const log::RepeatDeliveries& what);
Result<> apply(ApplyContext& context, const log::RecordDeliveries& what);
Result<> apply(ApplyContext& context, const log::PutSchema& what);
Result<> apply(ApplyContext& context, const log::DeleteSchema& what);
Result<> apply(ApplyContext& context, const log::PutEnvironmentKeys& what);
Result<> apply(ApplyContext& context, const log::PromoteConfigs& what);
Result<> apply(ApplyContext& context, const log::PutMapping& what);
Result<> apply(ApplyContext& context, const log::DeleteMapping& what);
Result<> apply(ApplyContext& context, const log::PutTeam& what);
Result<> apply(ApplyContext& context, const log::DeleteTeam& what);
Result<> apply(ApplyContext& context, const log::ChangeTeamMember& what);
Result<> apply(ApplyContext& context, const log::ChangeTeamGrant& what);
Result<> apply(ApplyContext& context, const log::PutTeamRules& what);
Result<> apply(ApplyContext& context, const log::PutImportMarks& what);

// Writes those of its records that the state does not have yet.
void store_sent_records(ApplyContext& context, const log::RecordAudit& what);

// Adds or replaces a mapping, without checks and without an audit record.
void store_mapping(ApplyContext& context, const log::PutMapping& what);

// Replaces the keyring.
void put_keyring(ApplyContext& context, const std::string& wrapped);
// unavailable if the command may have bytes that a retired key has encrypted.
Result<> check_key_of_command(ApplyContext& context);
// After a command was applied: one that may have used an older key prevents the retirement that is in preparation.
void note_key_of_command(ApplyContext& context);
// If there is a keyring: unavailable for a hash of a password or an access key that is not encrypted.
Result<> check_credential_is_sealed(ApplyContext& context, std::string_view bytes);
// If there is a keyring: conflict if the content must be encrypted and is not, or the reverse. The proposer then
// creates a new command with the current setting of the config.
Result<> check_sealed(ApplyContext& context, const std::string& key, std::string_view content, bool wanted);

// Ends the subscriptions of a deleted environment or application after their last message. "": any. Must be called
// after the audit record of the deletion was written.
void end_subscriptions(ApplyContext& context, const std::string& environment, const std::string& application);

// conflict if there is a schema for the config that is newer than `checked`, which is the newest schema when the
// content was checked. The proposer then checks the content again.
Result<> check_schemas(ApplyContext& context, const std::string& key, Revision checked);
ConfigKey key_of(const log::Key& key);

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
