#include "store/state/apply/observer_commands.h"

#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::state {

Result<std::string> from_observer(std::string_view command, Wall now) {
  log::Command parsed;
  if (!parsed.ParseFromArray(command.data(), static_cast<int>(command.size())))
    return fail(errors::CommandNotFromObserver{});
  switch (parsed.what_case()) {
    case log::Command::WHAT_NOT_SET:
    case log::Command::kInitializeCluster:
    case log::Command::kRaiseVersion:
    case log::Command::kPutKeyring:
    case log::Command::kForgetHistory:
    case log::Command::kRecordDeliveries:
    case log::Command::kRecordFailure:
      return fail(errors::CommandNotFromObserver{});
    default:
      parsed.set_time_ms(now.time_since_epoch().count());
      return parsed.SerializeAsString();
  }
}

}  // namespace cc::state
