#include "store/state/apply/full_disk_commands.h"

#include "store/proto/command.pb.h"

namespace cc::state {

bool is_essential(std::string_view bytes) {
  log::Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
  switch (command.what_case()) {
    case log::Command::kForgetHistory:
    case log::Command::kDiscardDraft:
    case log::Command::kDeleteConfig:
    case log::Command::kDeleteCluster:
    case log::Command::kDeleteApplication:
    case log::Command::kDeleteEnvironment:
    case log::Command::kDeleteUser:
    case log::Command::kDeleteSchema:
    case log::Command::kSetPassword:
    case log::Command::kRevokeAccessKey:
    case log::Command::kRevokeToken:
    case log::Command::kDeleteSubscription:
      return true;
    case log::Command::kEndGrayRelease:
      return !command.end_gray_release().promote();
    case log::Command::kPutUser:
      return command.put_user().disabled();
    case log::Command::kChangeGrant:
      return command.change_grant().revoke();
    case log::Command::kRecordAudit:
      return !command.record_audit().unlocked_user().empty();
    default:
      return false;
  }
}

}  // namespace cc::state
