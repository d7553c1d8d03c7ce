// Coroutines: their type, their ownership, and running blocking work outside of the I/O threads.
//
// Coroutines are started only by a TaskGroup, whose owner cancels and joins it. Do not hold a lock, or an iterator into
// shared data, across co_await.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string_view>
#include <type_traits>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace cc {

namespace asio = boost::asio;

template <class T = void>
using Task = asio::awaitable<T>;

// Owns coroutines: cancel() cancels all that it started, join() waits for them. Not thread-safe: spawn, cancel, join
// and the tasks run on one executor.
class TaskGroup {
 public:
  explicit TaskGroup(asio::any_io_executor executor);
  ~TaskGroup();  // requires: size() == 0, or the executor has stopped permanently
  TaskGroup(const TaskGroup&) = delete;
  TaskGroup& operator=(const TaskGroup&) = delete;

  // `name` is logged when the task ends with an exception.
  void spawn(std::string_view name, Task<> task);
  void cancel();
  Task<> join();
  std::size_t size() const { return cancel_signals_.size(); }

 private:
  asio::any_io_executor executor_;
  std::list<asio::cancellation_signal> cancel_signals_;
  asio::steady_timer join_timer_;  // cancelled whenever a task ends
};

// offload() without a result. It is no template, so that the handlers of Asio are compiled once, not for each caller.
Task<> run_on_executor(asio::any_io_executor executor, std::function<void()> work);

// Runs `work` on `context`, a thread pool for blocking work (SQL, password hashing, files) or the io_context of another
// I/O thread, and resumes on the caller's executor. `work` must not throw. A cancelled caller still waits until `work`
// is done.
template <class ExecutionContext, class Work>
Task<std::invoke_result_t<Work&>> offload(ExecutionContext& context, Work work) {
  std::optional<std::invoke_result_t<Work&>> result;
  co_await run_on_executor(context.get_executor(), [&] { result.emplace(work()); });
  co_return std::move(*result);
}

}  // namespace cc
