#include "server/service/access/login_queue.h"

#include <vector>

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/identity/ip_address.h"
#include "server/service/access/errors.h"
#include "server/service/errors.h"

namespace cc::service {
namespace {

constexpr int kMaxLoginsPerBatch = 1000;  // without a hash, they take about as long as one hash

}  // namespace

void LoginQueue::enqueue(Attempt attempt) {
  std::vector<Attempt> displaced;
  {
    const std::lock_guard lock(mutex_);
    Lane& lane = find_or_add_lane(attempt);
    resize(lane, lane.bytes + attempt.memory_bytes);
    lane.attempts.push_back(++sequence_);
    waiting_.emplace(sequence_, QueuedAttempt{.attempt = std::move(attempt), .lane = &lane});
    while (bytes_ > max_bytes_)
      displaced.push_back(take(by_bytes_.rbegin()->second->attempts.back()));
    if (active_tasks_ < threads_ && has_ready()) {
      ++active_tasks_;
      boost::asio::post(workers_, [this] { run_next_lane(); });
    }
  }
  for (Attempt& dropped : displaced)
    dropped.on_done(fail(errors::TooManyConcurrentLogins{.seconds = 1}, R"({"retry_after_seconds":1})"));
}

// Each turn is a task of its own, so that other work gets the threads in between.
void LoginQueue::run_next_lane() {
  drop_expired();
  std::unique_lock lock(mutex_);
  if (!has_ready()) {
    --active_tasks_;
    return;
  }
  last_was_known_ = ready_new_.empty() || (!ready_known_.empty() && !last_was_known_);
  auto& ready = last_was_known_ ? ready_known_ : ready_new_;
  Lane& lane = *ready.extract(ready.begin()).mapped();
  lane.is_running = true;
  bool hashed = false;
  for (int count = 0; !hashed && count < kMaxLoginsPerBatch && !lane.attempts.empty(); ++count) {
    Attempt attempt = take(lane.attempts.front());
    lock.unlock();
    if (attempt.deadline.is_expired()) {
      attempt.on_done(fail(errors::ExpiredBeforeStart{}));
    } else {
      hashed = attempt.verify();
      attempt.on_done({});
    }
    lock.lock();
  }
  lane.is_running = false;
  lane.attempts.empty() ? remove(lane) : make_ready(lane);
  boost::asio::post(workers_, [this] { run_next_lane(); });
}

// A suspicious line may get no turn for a long time.
void LoginQueue::drop_expired() {
  std::unique_lock lock(mutex_);
  while (!waiting_.empty() && waiting_.begin()->second.attempt.deadline.is_expired()) {
    Attempt attempt = take(waiting_.begin()->first);
    lock.unlock();
    attempt.on_done(fail(errors::ExpiredBeforeStart{}));
    lock.lock();
  }
}

LoginQueue::Lane& LoginQueue::find_or_add_lane(const Attempt& attempt) {
  const std::string name = (attempt.is_known_login ? "known " : "new ") + identity::client_network(attempt.client_ip);
  const auto [it, is_new] = lanes_.try_emplace(name);
  Lane& lane = it->second;
  if (!is_new) return lane;
  lane.name = name;
  lane.client_ip = attempt.client_ip;
  if (!attempt.is_known_login) {
    lane.isp_network = identity::isp_network(attempt.client_ip);
    ++lanes_per_isp_[lane.isp_network];
  }
  make_ready(lane);
  return lane;
}

void LoginQueue::make_ready(Lane& lane) {
  const std::size_t bytes = lane.bytes;
  resize(lane, 0);  // by_bytes_ has the rank in its keys
  const std::size_t neighbours = lane.isp_network.empty() ? 0 : lanes_per_isp_.at(lane.isp_network);
  lane.rank = {lockout_.network_failures(lane.client_ip) + neighbours, ++sequence_};
  ready_lanes(lane).emplace(lane.rank, &lane);
  resize(lane, bytes);
}

void LoginQueue::resize(Lane& lane, std::size_t bytes) {
  by_bytes_.erase({lane.bytes, lane.rank});
  bytes_ = bytes_ - lane.bytes + bytes;
  lane.bytes = bytes;
  if (bytes > 0) by_bytes_.emplace(std::pair(bytes, lane.rank), &lane);
}

// requires: it is the first or the last of its line.
LoginQueue::Attempt LoginQueue::take(std::uint64_t number) {
  QueuedAttempt taken = std::move(waiting_.extract(number).mapped());
  Lane& lane = *taken.lane;
  lane.attempts.front() == number ? lane.attempts.pop_front() : lane.attempts.pop_back();
  resize(lane, lane.bytes - taken.attempt.memory_bytes);
  if (lane.attempts.empty() && !lane.is_running) remove(lane);
  return std::move(taken.attempt);
}

void LoginQueue::remove(Lane& lane) {
  ready_lanes(lane).erase(lane.rank);
  if (!lane.isp_network.empty() && --lanes_per_isp_.at(lane.isp_network) == 0)
    lanes_per_isp_.erase(lane.isp_network);
  lanes_.erase(lanes_.find(lane.name));
}

std::size_t estimate_login_bytes(std::string_view password) {
  constexpr std::size_t kOverheadBytes = 4u << 10;
  return kOverheadBytes + 2 * password.size();  // the request has it, too
}

Task<Result<>> enqueue_and_wait(LoginQueue& queue, LoginQueue::Attempt attempt) {
  Result<> outcome;
  // The handler `resume` owns the frame of this coroutine, so the references stay valid.
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&](auto resume) {
        attempt.on_done = [&outcome, resume = std::move(resume)](Result<> result) mutable {
          outcome = std::move(result);
          const auto executor = asio::get_associated_executor(resume);
          asio::post(executor, [resume = std::move(resume)]() mutable { std::move(resume)(); });
        };
        queue.enqueue(std::move(attempt));
      },
      asio::use_awaitable);
  co_return outcome;
}

}  // namespace cc::service
