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

struct Context;

// A request to the log. Shared by those who wait for its timer and the callback of the log, since either may be
// destroyed first. Only the I/O thread accesses it; the log's thread only passes the pointer on.
struct Pending {
  Pending(asio::io_context& io, Mono::duration timeout) : timer(io, timeout) {}
  asio::steady_timer timer;
  std::optional<Result<std::string>> answer;
};

struct LogAnswer {
  std::shared_ptr<Pending> to;
  Result<std::string> answer;
};
void take(LogAnswer answer);

// Calls `ask` with a timeout and a callback, and waits for the response of the log. Resumes on this I/O thread. Without
// a response in time: unavailable when there is no leader, otherwise timeout.
using AskLog = std::move_only_function<void(consensus::Log::Timeout timeout, consensus::Log::Answer answer)>;
Task<Result<std::string>> await_log(Context& context, Mono deadline, AskLog ask);

}  // namespace cc::service
