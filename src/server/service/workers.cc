#include "server/service/workers.h"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace cc::service {

Task<> Workers::run(Work kind, std::string caller, std::function<void()> work) {
  const Owner owner(kind, std::move(caller));
  // The handler `resume` owns the frame of this coroutine, so the references stay valid.
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&](auto resume) {
        admit(owner, [&work, resume = std::move(resume)]() mutable {
          work();
          const auto home = asio::get_associated_executor(resume);
          asio::post(home, [resume = std::move(resume)]() mutable { std::move(resume)(); });
        });
      },
      asio::use_awaitable);
}

std::size_t Workers::tasks_of(Work kind, const std::string& caller) {
  const std::lock_guard lock(mutex_);
  const auto found = shares_.find(Owner(kind, caller));
  return found == shares_.end() ? 0 : found->second.in_pool + found->second.waiting.size();
}

void Workers::admit(const Owner& owner, Job job) {
  {
    const std::lock_guard lock(mutex_);
    Share& share = shares_[owner];
    if (share.in_pool == kThreads[static_cast<std::size_t>(owner.first)] - 1) {
      share.waiting.push_back(std::move(job));
      return;
    }
    ++share.in_pool;
  }
  start(owner, std::move(job));
}

void Workers::start(const Owner& owner, Job job) {
  asio::post(of(owner.first), [this, owner, task = std::move(job)]() mutable {
    task();
    start_next(owner);
  });
}

void Workers::start_next(const Owner& owner) {
  Job next;
  {
    const std::lock_guard lock(mutex_);
    Share& share = shares_.at(owner);
    if (share.waiting.empty()) {
      if (--share.in_pool == 0) shares_.erase(owner);
      return;
    }
    next = std::move(share.waiting.front());
    share.waiting.pop_front();
  }
  start(owner, std::move(next));
}

void Workers::join() {
  for (auto& threads : threads_)
    threads.join();
  responses_.join();
}

}  // namespace cc::service
