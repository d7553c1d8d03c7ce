// Adapts the callbacks of consensus::Log to coroutines.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::service {

struct ServiceContext;

// A request that the log has not responded to yet. The waiting coroutines and the log's callback share ownership, since
// either may be destroyed first. It needs no lock: only the I/O thread accesses it, and the log thread just passes the
// pointer back.
struct PendingLogRequest {
  PendingLogRequest(asio::io_context& io, SteadyTime::duration timeout) : timer(io, timeout) {}
  asio::steady_timer timer;
  std::optional<Result<std::string>> response;
};

struct LogResponse {
  std::shared_ptr<PendingLogRequest> request;
  Result<std::string> response;
};
// Stores the response and wakes the waiting coroutines. Must run on their I/O thread.
void deliver_log_response(LogResponse response);

// Determines when a wait is aborted before its deadline, because another node would serve the client better. The
// condition is checked every second.
enum class LogWaitAbortPolicy : unsigned char {
  if_stalled,  // this node has fallen behind and is making no progress
  if_lagging,  // this node has fallen behind, even if it is still making progress
};

using LogOperation =
    std::move_only_function<void(consensus::Log::Timeout timeout, consensus::Log::ResponseCallback on_response)>;
// Starts `operation`, waits for its callback, and resumes on this I/O thread. If the deadline passes, fails with
// unavailable if there is no leader, and with timeout otherwise. The operation may still take effect afterwards.
//
// Uses its own timer, because a hung log thread would never report the timeout.
Task<Result<std::string>> await_log_response(ServiceContext& services, SteadyTime deadline, LogOperation operation,
                                             LogWaitAbortPolicy abort_policy = LogWaitAbortPolicy::if_stalled);

}  // namespace cc::service
