#include "server/node/update_mailbox.h"

#include <chrono>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

namespace cc::node {

void UpdateMailbox::post(std::function<void()> update, std::size_t cost) {
  {
    const MutexLock lock(mutex_);
    updates_.push_back(std::move(update));
    held_cost_ += cost;
    if (work_count_ == 0 && held_cost_ < kMaxHeldCost) return;
  }
  asio::post(io_, [this] { flush(); });
}

void UpdateMailbox::begin_work() {
  {
    const MutexLock lock(mutex_);
    ++work_count_;
  }
  flush();
}

void UpdateMailbox::end_work() {
  const MutexLock lock(mutex_);
  --work_count_;
}

void UpdateMailbox::flush() {
  std::vector<std::function<void()>> due;
  {
    const MutexLock lock(mutex_);
    due.swap(updates_);
    held_cost_ = 0;
  }
  for (const auto& update : due)
    update();
}

Task<> UpdateMailbox::flush_periodically() {
  asio::steady_timer timer(io_);
  for (;;) {
    timer.expires_after(std::chrono::seconds(1));
    if (const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::deferred)); cancelled) co_return;
    flush();
  }
}

}  // namespace cc::node
