#include "store/state/commands/full_disk_commands.h"

#include "store/proto/command.pb.h"

namespace cc::state {

bool is_allowed_on_full_disk(std::string_view bytes) {
  log::Command encoded_command;
  if (!encoded_command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
  switch (encoded_command.operation_case()) {
    case log::Command::kPurgeHistory:
    case log::Command::kDiscardDraft:
    case log::Command::kDeleteConfig:
    case log::Command::kDeleteCluster:
    case log::Command::kDeleteApplication:
    case log::Command::kDeleteEnvironment:
    case log::Command::kDeleteUser:
    case log::Command::kDeleteTeam:
    case log::Command::kDeleteSchema:
    case log::Command::kSetPassword:
    case log::Command::kRevokeAccessKey:
    case log::Command::kRevokeToken:
    case log::Command::kPutTokenKeys:
    case log::Command::kDeleteSubscription:
      return true;
    case log::Command::kStopChange:
      return encoded_command.stop_change().action() == "stop";
    case log::Command::kPutUser:
      return encoded_command.put_user().disabled() || encoded_command.put_user().has_groups();
    case log::Command::kPutEnvironment:
      return encoded_command.put_environment().has_anonymous_read() &&
             !encoded_command.put_environment().anonymous_read();
    case log::Command::kPutApplication:
      return encoded_command.put_application().deny_anonymous_read_size() != 0 ||
             encoded_command.put_application().deny_shared_secrets_size() != 0;
    case log::Command::kChangeGrant:
      return encoded_command.change_grant().revoke();
    case log::Command::kChangeTeamMember:
      return encoded_command.change_team_member().remove();
    case log::Command::kChangeTeamGrant:
      return encoded_command.change_team_grant().revoke();
    case log::Command::kRecordAudit:
      return !encoded_command.record_audit().unlocked_user().empty();
    case log::Command::kInitializeCluster:
    case log::Command::kPutImportMarks:
    case log::Command::kRecordPipelineCommit:
    case log::Command::kPutCluster:
    case log::Command::kSaveDraft:
    case log::Command::kPublishConfigs:
    case log::Command::kRollBackConfig:
    case log::Command::kCreateAccessKey:
    case log::Command::kRecordKeyUses:
    case log::Command::kWarnKeyExpiry:
    case log::Command::kRaiseVersion:
    case log::Command::kWriteProbe:
    case log::Command::kPutKeyring:
    case log::Command::kReencrypt:
    case log::Command::kPutChange:
    case log::Command::kReviewChange:
    case log::Command::kPublishChange:
    case log::Command::kScheduleChange:
    case log::Command::kAdvanceChange:
    case log::Command::kPutSubscription:
    case log::Command::kRetryDeliveries:
    case log::Command::kRecordDeliveries:
    case log::Command::kPutSchema:
    case log::Command::kPutEnvironmentKeys:
    case log::Command::kPromoteConfigs:
    case log::Command::kPutTeam:
    case log::Command::kPutTeamRules:
    case log::Command::kPutMapping:
    case log::Command::kDeleteMapping:
    case log::Command::OPERATION_NOT_SET:
      break;
  }
  return false;
}

}  // namespace cc::state
