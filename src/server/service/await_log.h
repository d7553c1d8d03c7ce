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

// When a wait ends before its deadline, because the client is better served by another node. Checked every second.
enum class GiveUp : unsigned char {
  when_stalled,      // this node is left behind, and its work does not finish
  when_left_behind,  // also if it still works, slowly
};

// Calls `ask` with a timeout and a callback, and waits for the response of the log. Resumes on this I/O thread. Without
// a response in time: unavailable when there is no leader, otherwise timeout. It has its own timer, because a log
// thread that hangs never responds.
using AskLog = std::move_only_function<void(consensus::Log::Timeout timeout, consensus::Log::Answer answer)>;
Task<Result<std::string>> await_log(Context& context, Mono deadline, AskLog ask, GiveUp give_up = GiveUp::when_stalled);

}  // namespace cc::service
