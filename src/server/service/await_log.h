// Waiting for a response of the log in a coroutine.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::service {

struct Context;
struct Pending;  // a request to the log that a coroutine waits for

struct LogAnswer {
  std::shared_ptr<Pending> to;
  Result<std::string> answer;
};
void take(LogAnswer answer);

// Calls `ask` with a timeout and a callback, and waits for the response of the log. Resumes on this I/O thread. Without
// a response in time: unavailable when there is no leader, otherwise timeout.
using AskLog = std::move_only_function<void(consensus::Log::Timeout patience, consensus::Log::Answer answer)>;
Task<Result<std::string>> await_log(Context& context, Mono deadline, AskLog ask);

}  // namespace cc::service
