// Waiting for a response of the log in a coroutine.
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

// A request to the log. Shared by those who wait for its timer and the callback of the log, since either may be
// destroyed first. Only the I/O thread accesses it; the log's thread only passes the pointer on.
struct PendingLogRequest {
  PendingLogRequest(asio::io_context& io, SteadyTime::duration timeout) : timer(io, timeout) {}
  asio::steady_timer timer;
  std::optional<Result<std::string>> response;
};

struct LogResponse {
  std::shared_ptr<PendingLogRequest> request;
  Result<std::string> response;
};
void deliver_log_response(LogResponse response);

// When a wait ends before its deadline, because the client is better served by another node. Checked every second.
enum class AbortPolicy : unsigned char {
  if_stalled,  // this node is left behind, and its work does not finish
  if_lagging,  // also if it still works, slowly
};

// Calls `operation` with a timeout and a callback, and waits for the response of the log. Resumes on this I/O thread.
// Without a response in time: unavailable when there is no leader, otherwise timeout. It has its own timer, because a
// log thread that hangs never responds.
using LogOperation =
    std::move_only_function<void(consensus::Log::Timeout timeout, consensus::Log::ResponseCallback on_response)>;
Task<Result<std::string>> await_log_response(ServiceContext& services, SteadyTime deadline, LogOperation operation,
                                             AbortPolicy abort_policy = AbortPolicy::if_stalled);

}  // namespace cc::service
