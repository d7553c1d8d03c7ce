#include "base/async/task.h"

#include <exception>
#include <string>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/system/system_error.hpp>

#include "base/log.h"

namespace cc {
namespace {

const Logger kLog{"task"};

// Returns "" if the task was cancelled, which is not an error.
std::string exception_message(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const boost::system::system_error& e) {
    return e.code() == asio::error::operation_aborted ? "" : e.what();
  } catch (const std::exception& e) {
    return e.what();
  } catch (...) {
    return "unknown exception";
  }
}

}  // namespace

TaskGroup::TaskGroup(asio::any_io_executor executor)
    : executor_(executor), join_timer_(executor, asio::steady_timer::time_point::max()) {}

TaskGroup::~TaskGroup() = default;

void TaskGroup::spawn(std::string_view name, Task<> task) {
  const auto signal = cancel_signals_.emplace(cancel_signals_.end());
  asio::co_spawn(
      executor_, std::move(task),
      asio::bind_cancellation_slot(signal->slot(), [this, signal, name](const std::exception_ptr& exception) {
        const std::string reason = exception ? exception_message(exception) : "";
        if (!reason.empty()) kLog.error("a task ended with an exception", {{"task", name}, {"reason", reason}});
        cancel_signals_.erase(signal);
        if (cancel_signals_.empty()) join_timer_.cancel();
      }));
}

void TaskGroup::cancel() {
  // A cancelled task may end within emit(), and remove itself from the list.
  for (auto it = cancel_signals_.begin(); it != cancel_signals_.end();)
    (it++)->emit(asio::cancellation_type::terminal);
}

Task<> TaskGroup::join() {
  while (!cancel_signals_.empty()) {
    boost::system::error_code ignored;
    co_await join_timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

Task<> run_on_executor(asio::any_io_executor executor, std::function<void()> work) {
  // The handler `caller` owns the frame of this coroutine, so the references stay valid.
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&](auto caller) {
        asio::post(executor, [&work, caller = std::move(caller)]() mutable {
          work();
          const auto caller_executor = asio::get_associated_executor(caller);
          asio::post(caller_executor, [caller = std::move(caller)]() mutable { std::move(caller)(); });
        });
      },
      asio::use_awaitable);
}

}  // namespace cc
