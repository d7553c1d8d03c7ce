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
  // Receives the outcome and the index of the command in the log. For another node it is called on the log thread.
  using ResponseCallback = std::move_only_function<void(Result<std::string>, Index)>;

  std::size_t size_bytes = 0;  // of the command
  Entry entry;
  ResponseCallback on_response;
  SteadyTime proposed_at{};
  SteadyTime deadline{};
  bool from_peer = false;             // from another node, which proposes it again itself when this node stops leading
  bool allowed_on_full_disk = false;  // StateMachine::allowed_on_full_disk(), if it was called
  bool outcome_unknown = false;       // it was written to a log or sent to another node: it may be committed
};

// `error`, with details that say whether nothing was done: see is_definitely_not_applied().
Error with_outcome_details(Error error, bool outcome_unknown);

// The same sentence with the code `unavailable`, and without details.
Error to_unavailable_error(const Error& error);

// Thread-safe. Bytes count from enqueue() until release_capacity().
class ProposalQueue {
 public:
  using CommandPredicate = std::function<bool(std::string_view command)>;
  explicit ProposalQueue(
      std::uint64_t max_bytes, CommandPredicate is_allowed_on_full_disk = [](auto) { return false; })
      : max_bytes_(max_bytes), is_allowed_on_full_disk_(std::move(is_allowed_on_full_disk)) {}

  // Queues the command, or answers it at once when it is too large, the queue is full, or closed. True: wake the log
  // thread.
  bool enqueue(std::string_view command, SteadyTime now, SteadyTime deadline, bool from_peer,
               Proposal::ResponseCallback on_response);

  // The next batch, oldest first: at least one proposal, if there is any.
  std::vector<Proposal> take_batch();
  // Returns taken proposals to the front of the queue.
  void requeue(std::vector<Proposal> batch);
  bool empty() const;

  // From now on all proposals are answered with `error` at once, until open().
  void close(const Error& error);
  // The same, except for essential commands. Queued commands that are not essential are answered, too.
  void enter_full_disk_mode(const Error& error);
  void open();

  void release_capacity(std::size_t count, std::uint64_t bytes);  // for taken proposals that were applied
  void record_failures(std::uint64_t count);                      // counts failed proposals
  // Answers taken proposals with `error` and drops them. Unless they are in doubt, the details say that nothing was
  // done.
  void reject(std::vector<Proposal> batch, const Error& error);
  // The same for queued proposals that match. Returns their number.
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
  std::atomic<bool> full_disk_mode_ = false;  // takes effect although close_error_ is set; written under mutex_
};

}  // namespace cc::consensus
