// Lets a job of the leader wait for the result of a proposal or a read barrier.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "server/node/errors.h"
#include "server/service/errors.h"
#include "store/consensus/log.h"

namespace cc::log {
class Command;
}

namespace cc::node {

// The result may arrive after this object is destroyed.
template <class T>
class RaftFuture {
 public:
  auto make_completion_callback() {  // the callback to pass to the log
    return [shared = shared_](Result<T> result) {
      {
        const MutexLock lock(shared->mutex);
        shared->result = std::move(result);
      }
      shared->ready.notify_all();
    };
  }
  Result<T> get(const std::stop_token& stop) {
    MutexLock lock(shared_->mutex);
    if (!shared_->ready.wait(lock, stop, [&]() REQUIRES(shared_->mutex) { return shared_->result.has_value(); }))
      return fail(errors::NodeNoLongerLeads{});
    return *std::move(shared_->result);
  }
  // Also gives up shortly after `timeout`, for threads with other work: a hung log thread would never report the
  // timeout itself.
  Result<T> get(const std::stop_token& stop, std::chrono::milliseconds timeout) {
    constexpr std::chrono::seconds kGrace{1};  // prefer the log's own error, which has the reason
    MutexLock lock(shared_->mutex);
    if (shared_->ready.wait_for(lock, stop, timeout + kGrace,
                                [&]() REQUIRES(shared_->mutex) { return shared_->result.has_value(); }))
      return *std::move(shared_->result);
    return fail(stop.stop_requested() ? Error(errors::NodeNoLongerLeads{}) : Error(errors::LogNotAnsweredInTime{}));
  }

 private:
  struct SharedState {
    Mutex mutex;
    StoppableCondVar ready;
    std::optional<Result<T>> result GUARDED_BY(mutex);
  };
  std::shared_ptr<SharedState> shared_ = std::make_shared<SharedState>();
};

// Returns an empty command issued by the server itself, with a new ID.
log::Command make_system_command(Timestamp now);

// Proposes a serialized log::Command and blocks for the outcome. Returns the error if it is rejected.
Result<> propose_and_wait(consensus::Log& log, std::string command, std::chrono::milliseconds timeout,
                          const std::stop_token& stop);

}  // namespace cc::node
