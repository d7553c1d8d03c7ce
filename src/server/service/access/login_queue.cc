#include "server/service/access/login_queue.h"

#include <vector>

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "base/mutex.h"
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
    const MutexLock lock(mutex_);
    Lane& lane = find_or_add_lane(attempt);
    set_lane_bytes(lane, lane.memory_bytes + attempt.memory_bytes);
    lane.attempt_ids.push_back(++sequence_);
    attempts_by_id_.emplace(sequence_, QueuedAttempt{.attempt = std::move(attempt), .lane = &lane});
    while (queued_bytes_ > max_bytes_)
      displaced.push_back(take_attempt(lanes_by_bytes_.rbegin()->second->attempt_ids.back()));
    if (active_task_count_ < thread_count_ && has_ready_lane()) {
      ++active_task_count_;
      boost::asio::post(workers_, [this] { run_next_lane(); });
    }
  }
  for (Attempt& dropped : displaced)
    dropped.on_done(fail(errors::TooManyConcurrentLogins{.seconds = 1}, R"({"retry_after_seconds":1})"));
}

// Each turn is a task of its own, so that other work gets the threads in between.
void LoginQueue::run_next_lane() {
  drop_expired();
  MutexLock lock(mutex_);
  if (!has_ready_lane()) {
    --active_task_count_;
    return;
  }
  last_was_known_ = ready_new_lanes_.empty() || (!ready_known_lanes_.empty() && !last_was_known_);
  auto& ready = last_was_known_ ? ready_known_lanes_ : ready_new_lanes_;
  Lane& lane = *ready.extract(ready.begin()).mapped();
  // A running lane is never removed, so the reference stays valid while the mutex is released.
  lane.is_running = true;
  bool hashed = false;
  for (int count = 0; !hashed && count < kMaxLoginsPerBatch && !lane.attempt_ids.empty(); ++count) {
    Attempt attempt = take_attempt(lane.attempt_ids.front());
    lock.unlock();
    if (attempt.deadline.is_expired()) {
      attempt.on_done(fail(errors::ExpiredBeforeStart{}));
    } else {
      hashed = attempt.verify_password();
      attempt.on_done({});
    }
    lock.lock();
  }
  lane.is_running = false;
  lane.attempt_ids.empty() ? remove_lane(lane) : mark_ready(lane);
  boost::asio::post(workers_, [this] { run_next_lane(); });
}

// Needed because a suspicious lane may get no turn for a long time.
void LoginQueue::drop_expired() {
  MutexLock lock(mutex_);
  while (!attempts_by_id_.empty() && attempts_by_id_.begin()->second.attempt.deadline.is_expired()) {
    Attempt attempt = take_attempt(attempts_by_id_.begin()->first);
    lock.unlock();
    attempt.on_done(fail(errors::ExpiredBeforeStart{}));
    lock.lock();
  }
}

LoginQueue::Lane& LoginQueue::find_or_add_lane(const Attempt& attempt) {
  const std::string name =
      (attempt.is_known_login ? "known " : "new ") + identity::client_network_prefix(attempt.client_ip);
  const auto [it, is_new] = lanes_.try_emplace(name);
  Lane& lane = it->second;
  if (!is_new) return lane;
  lane.name = name;
  lane.client_ip = attempt.client_ip;
  if (!attempt.is_known_login) {
    lane.isp_network = identity::coarse_network_prefix(attempt.client_ip);
    ++lanes_per_isp_[lane.isp_network];
  }
  mark_ready(lane);
  return lane;
}

void LoginQueue::mark_ready(Lane& lane) {
  const std::size_t bytes = lane.memory_bytes;
  set_lane_bytes(lane, 0);  // lanes_by_bytes_ has the rank in its keys
  const std::size_t neighbours = lane.isp_network.empty() ? 0 : lanes_per_isp_.at(lane.isp_network);
  lane.rank = {lockout_.network_failure_count(lane.client_ip) + neighbours, ++sequence_};
  ready_lanes(lane).emplace(lane.rank, &lane);
  set_lane_bytes(lane, bytes);
}

void LoginQueue::set_lane_bytes(Lane& lane, std::size_t bytes) {
  lanes_by_bytes_.erase({lane.memory_bytes, lane.rank});
  queued_bytes_ = queued_bytes_ - lane.memory_bytes + bytes;
  lane.memory_bytes = bytes;
  if (bytes > 0) lanes_by_bytes_.emplace(std::pair(bytes, lane.rank), &lane);
}

// The attempt must be the first or last of its lane.
LoginQueue::Attempt LoginQueue::take_attempt(std::uint64_t attempt_id) {
  QueuedAttempt taken = std::move(attempts_by_id_.extract(attempt_id).mapped());
  Lane& lane = *taken.lane;
  lane.attempt_ids.front() == attempt_id ? lane.attempt_ids.pop_front() : lane.attempt_ids.pop_back();
  set_lane_bytes(lane, lane.memory_bytes - taken.attempt.memory_bytes);
  if (lane.attempt_ids.empty() && !lane.is_running) remove_lane(lane);
  return std::move(taken.attempt);
}

void LoginQueue::remove_lane(Lane& lane) {
  ready_lanes(lane).erase(lane.rank);
  if (!lane.isp_network.empty() && --lanes_per_isp_.at(lane.isp_network) == 0) lanes_per_isp_.erase(lane.isp_network);
  lanes_.erase(lanes_.find(lane.name));
}

std::size_t estimate_login_memory_bytes(std::string_view password) {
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
