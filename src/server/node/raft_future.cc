#include "server/node/raft_future.h"

#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/outcome_error.h"

namespace cc::node {

log::Command make_system_command(Timestamp now) {
  log::Command command;
  command.set_request_id(random_id());
  command.set_time_ms(now.time_since_epoch().count());
  command.set_actor("system");
  return command;
}

Result<> propose_and_wait(consensus::Log& log, std::string command, std::chrono::milliseconds timeout,
                          const std::stop_token& stop) {
  RaftFuture<std::string> future;
  log.propose(std::move(command), timeout, future.make_completion_callback());
  TRY(const std::string bytes, future.get(stop, timeout));
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes)) return fail(Code::internal, "cannot parse the result of a command");
  if (outcome.code() != 0) return fail(state::outcome_to_error(outcome));
  return {};
}

}  // namespace cc::node
