// Schedules password checks on worker threads, so that legitimate logins still work during a distributed attack.
//
// Each client network has two lanes: one for users who have logged in from there before, and one for new users. A lane
// uses one thread at a time. Its turn ends after one hash, so cached passwords pass quickly. Known and new lanes
// alternate, so neither kind can starve the other. Within a kind, the least suspicious lane goes first, and ties go to
// the one that has waited longest. Suspicion grows with recent failures in the network and, for new users, with the
// number of lanes from neighboring networks.
//
// When the memory limit is reached, the latest attempt of the largest lane is dropped. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "base/async/deadline.h"
#include "base/async/task.h"
#include "base/mutex.h"
#include "base/result.h"
#include "server/identity/login_lockout.h"

namespace cc::service {

class LoginQueue {
 public:
  struct Attempt {
    std::string client_ip;
    bool is_known_login = false;   // see LoginLockout::is_known_login()
    std::size_t memory_bytes = 0;  // memory held while queued; must not be 0
    Deadline deadline{};
    // Runs on a worker thread, and must not throw. Returns whether it has computed a hash.
    std::move_only_function<bool()> verify_password;
    // Called once, on any thread: after `verify_password`, or instead of it with exhausted (no memory) or timeout.
    std::move_only_function<void(Result<>)> on_done;
  };

  // Uses up to `thread_count` threads of `workers`, which must be joined before this is destroyed. `lockout` must
  // outlive the queue.
  LoginQueue(identity::LoginLockout& lockout, boost::asio::any_io_executor workers, std::size_t thread_count,
             std::size_t max_bytes = std::size_t{128} << 20)
      : lockout_(lockout), workers_(std::move(workers)), thread_count_(thread_count), max_bytes_(max_bytes) {}

  void enqueue(Attempt attempt);

 private:
  using Rank = std::pair<std::size_t, std::uint64_t>;  // suspicion, then the order in which lanes became ready
  struct Lane {
    std::string name, client_ip;
    std::string isp_network;  // "" for known users
    std::deque<std::uint64_t> attempt_ids{};
    std::size_t memory_bytes = 0;
    Rank rank{};
    bool is_running = false;
  };
  struct QueuedAttempt {
    Attempt attempt;
    Lane* lane;
  };

  void run_next_lane();
  void drop_expired();

  Lane& find_or_add_lane(const Attempt& attempt) REQUIRES(mutex_);
  std::map<Rank, Lane*>& ready_lanes(const Lane& lane) REQUIRES(mutex_) {
    return lane.isp_network.empty() ? ready_known_lanes_ : ready_new_lanes_;
  }
  bool has_ready_lane() const REQUIRES(mutex_) { return !ready_known_lanes_.empty() || !ready_new_lanes_.empty(); }
  void mark_ready(Lane& lane) REQUIRES(mutex_);
  void set_lane_bytes(Lane& lane, std::size_t bytes) REQUIRES(mutex_);
  Attempt take_attempt(std::uint64_t attempt_id) REQUIRES(mutex_);
  void remove_lane(Lane& lane) REQUIRES(mutex_);

  identity::LoginLockout& lockout_;
  const boost::asio::any_io_executor workers_;
  const std::size_t thread_count_, max_bytes_;

  Mutex mutex_;
  std::uint64_t sequence_ GUARDED_BY(mutex_) = 0;                             // numbers logins and turns
  std::map<std::uint64_t, QueuedAttempt> attempts_by_id_ GUARDED_BY(mutex_);  // the oldest first
  std::map<std::string, Lane> lanes_ GUARDED_BY(mutex_);                      // those with logins or a running turn
  std::map<std::string, std::size_t> lanes_per_isp_ GUARDED_BY(mutex_);
  // Lanes that are waiting for a turn.
  std::map<Rank, Lane*> ready_known_lanes_ GUARDED_BY(mutex_);
  std::map<Rank, Lane*> ready_new_lanes_ GUARDED_BY(mutex_);
  std::map<std::pair<std::size_t, Rank>, Lane*> lanes_by_bytes_ GUARDED_BY(mutex_);  // non-empty lanes
  std::size_t queued_bytes_ GUARDED_BY(mutex_) = 0;
  std::size_t active_task_count_ GUARDED_BY(mutex_) = 0;  // turns that are posted or run
  bool last_was_known_ GUARDED_BY(mutex_) = false;
};

// Returns an estimate for LoginQueue::Attempt::memory_bytes.
std::size_t estimate_login_memory_bytes(std::string_view password);

// Enqueues `attempt`, replacing its `on_done`, and waits until it has run or been rejected.
Task<Result<>> enqueue_and_wait(LoginQueue& queue, LoginQueue::Attempt attempt);

}  // namespace cc::service
