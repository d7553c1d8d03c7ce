// The coroutine type, ownership of running coroutines, and a way to move blocking work off the I/O threads.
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

// Owns a set of running coroutines. Not thread-safe: call all methods on the executor that runs the tasks.
class TaskGroup {
 public:
  explicit TaskGroup(asio::any_io_executor executor);
  ~TaskGroup();  // REQUIRES: size() == 0, or the executor has stopped permanently.
  TaskGroup(const TaskGroup&) = delete;
  TaskGroup& operator=(const TaskGroup&) = delete;

  // Starts `task`. If it throws, the exception is logged with `name`, which is not copied and must outlive the task.
  void spawn(std::string_view name, Task<> task);
  void cancel();  // Requests cancellation of all running tasks, without waiting for them.
  Task<> join();  // Completes when no task is running.
  std::size_t size() const { return cancel_signals_.size(); }

 private:
  asio::any_io_executor executor_;
  std::list<asio::cancellation_signal> cancel_signals_;
  asio::steady_timer join_timer_;  // Cancelled when the last task ends, which wakes join().
};

// Like offload(), but without a result. It is not a template, so Asio's handlers are compiled only once.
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
