// The queue between the threads that propose and the log thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "store/consensus/log.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

struct Proposal {
  // Receives the result and the command's log index. If `from_peer`, it runs on the log thread.
  using ResponseCallback = std::move_only_function<void(Result<std::string>, Index)>;

  std::size_t size_bytes = 0;  // The size of the command without framing.
  Entry entry;
  ResponseCallback on_response;
  SteadyTime proposed_at{};
  SteadyTime deadline{};
  bool from_peer = false;             // Sent by another node, which retries it if we lose leadership.
  bool allowed_on_full_disk = false;  // StateMachine::is_allowed_on_full_disk(); set only in full-disk mode.
  bool outcome_unknown = false;       // It was appended or sent to another node, so it may be committed.
};

// Replaces the details of `error`, so that is_definitely_not_applied() returns `!outcome_unknown`.
Error annotate_proposal_error(Error error, bool outcome_unknown);

// Returns `error` with the code `unavailable` and without details.
Error to_unavailable_error(const Error& error);

// Thread-safe. A proposal counts against `max_bytes` from enqueue() until release_capacity() or its rejection. Response
// callbacks run without the lock held.
class ProposalQueue {
 public:
  using CommandPredicate = std::function<bool(std::string_view command)>;
  explicit ProposalQueue(
      std::uint64_t max_bytes, CommandPredicate is_allowed_on_full_disk = [](auto) { return false; })
      : max_bytes_(max_bytes), is_allowed_on_full_disk_(std::move(is_allowed_on_full_disk)) {}

  // Queues a copy of the command, or fails it immediately if it is too large or the queue is full or closed. Returns
  // true if the caller must wake the log thread.
  bool enqueue(std::string_view command, SteadyTime now, SteadyTime deadline, bool from_peer,
               Proposal::ResponseCallback on_response);

  // Removes and returns the oldest proposals, up to the batch limits. Returns at least one unless the queue is empty.
  std::vector<Proposal> take_batch();
  // Returns taken proposals to the front of the queue.
  void requeue(std::vector<Proposal> batch);
  bool empty() const;

  // Makes enqueue() fail with `error` until open(). Queued proposals are unaffected.
  void close(const Error& error);
  // Like close(), but still accepts commands that are allowed on a full disk. Also rejects queued proposals that are
  // not marked `allowed_on_full_disk`.
  void enter_full_disk_mode(const Error& error);
  void open();

  // Call when taken proposals have been applied.
  void release_capacity(std::size_t proposal_count, std::uint64_t bytes);
  void record_failures(std::uint64_t count);
  // Fails taken proposals with `error` and releases their capacity. The error is_definitely_not_applied() unless the
  // proposal's outcome is unknown.
  void reject(std::vector<Proposal> batch, const Error& error);
  // Like reject(), for the queued proposals that match `predicate`. Returns their number.
  std::size_t reject_waiting(
      const Error& error, const std::function<bool(const Proposal&)>& predicate = [](auto&) { return true; });

  struct Stats {
    std::uint64_t total_count = 0, failed_count = 0, pending_count = 0;
  };
  Stats stats() const;

 private:
  const std::uint64_t max_bytes_;
  const CommandPredicate is_allowed_on_full_disk_;
  mutable Mutex mutex_;
  std::deque<Proposal> waiting_ GUARDED_BY(mutex_);
  std::uint64_t pending_bytes_ GUARDED_BY(mutex_) = 0;
  Stats stats_ GUARDED_BY(mutex_);
  std::optional<Error> close_error_ GUARDED_BY(mutex_);
  std::atomic<bool> full_disk_mode_ = false;  // Allows exceptions to close_error_. Written under mutex_.
};

}  // namespace cc::consensus
