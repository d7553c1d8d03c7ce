// Hands the updates of the state to a background thread.
//
// Most background threads are idle most of the time, and waking each of them for each commit would slow down publishes.
// So updates collect while the thread has no work. It applies them before its next work, or when they are many or old.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/async/task.h"
#include "base/mutex.h"

namespace cc::node {

// Only post() is thread-safe. Call the other methods on the thread of the io_context, which must not run anymore when
// this is destroyed.
class UpdateMailbox {
 public:
  // The thread wakes up for this much, so that no work has to wait long for the updates before it.
  static constexpr std::size_t kMaxHeldCost = 64;

  explicit UpdateMailbox(asio::io_context& io) : io_(io) {}

  // Runs `update` on the thread, after the earlier ones. During work, it also runs before any handler that is posted to
  // the io_context later. `cost` is the number of releases that it is comparable to.
  void post(std::function<void()> update, std::size_t cost);

  // Enclose whatever reads the state. Pairs of them may overlap.
  void begin_work();
  void end_work();

  void flush();                 // Runs the updates that have collected.
  Task<> flush_periodically();  // Runs until cancelled. It frees the memory of replaced releases.

 private:
  asio::io_context& io_;
  Mutex mutex_;
  std::vector<std::function<void()>> updates_ GUARDED_BY(mutex_);
  std::size_t held_cost_ GUARDED_BY(mutex_) = 0;
  std::size_t work_count_ GUARDED_BY(mutex_) = 0;
};

}  // namespace cc::node
