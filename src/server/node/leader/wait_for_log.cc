#include "server/node/leader/wait_for_log.h"

#include "store/proto/command.pb.h"
#include "store/state/refusal.h"

namespace cc::node {

Result<> propose_and_wait(consensus::Log& log, std::string command, std::chrono::milliseconds timeout,
                          const std::stop_token& stop) {
  LogFuture<std::string> answer;
  log.propose(std::move(command), timeout, answer.callback());
  TRY(const std::string bytes, answer.get(stop, timeout));
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes)) return fail(Code::internal, "cannot parse the result of a command");
  if (outcome.code() != 0) return fail(state::refusal_of(outcome));
  return {};
}

}  // namespace cc::node
