// The queue between the threads that propose and the log thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

struct Proposal {
  // Receives the outcome and the index of the command in the log. For another node it is called on the log thread.
  using Answer = std::move_only_function<void(Result<std::string>, Index)>;

  std::size_t bytes = 0;  // of the command
  Entry entry;
  Answer answer;
  Mono since{};
  Mono until{};
  bool from_peer = false;  // from another node, which proposes it again itself when this node stops leading
  bool essential = false;  // StateMachine::essential(), if it was called
  bool in_doubt = false;   // it was written to a log or sent to another node: it may be committed
};

// `why`, with details that say whether nothing was done: see nothing_was_done().
Error with_outcome(Error why, bool in_doubt);

// The same sentence with the code `unavailable`, and without details.
Error unavailable_because(const Error& why);

// Thread-safe. Bytes count from add() until done().
class Proposals {
 public:
  using IsEssential = std::function<bool(std::string_view command)>;
  explicit Proposals(
      std::uint64_t max_bytes, IsEssential essential = [](auto) { return false; })
      : max_bytes_(max_bytes), is_essential_(std::move(essential)) {}

  // Queues the command, or answers it at once when it is too large, the queue is full, or closed. True: wake the log
  // thread.
  bool add(std::string_view command, Mono now, Mono until, bool from_peer, Proposal::Answer answer);

  // The next batch, oldest first: at least one proposal, if there is any.
  std::vector<Proposal> take();
  // Returns taken proposals to the front of the queue.
  void put_back(std::vector<Proposal> taken);
  bool empty() const;

  // From now on all proposals are answered with `why` at once, until open().
  void close(const Error& why);
  // The same, except for essential commands. Queued commands that are not essential are answered, too.
  void close_except_essential(const Error& why);
  void open();

  void done(std::size_t count, std::uint64_t bytes);  // for taken proposals that were applied
  void failed(std::uint64_t count);                   // counts failed proposals
  // Answers taken proposals with `why` and drops them. Unless they are in doubt, the details say that nothing was done.
  void reject(std::vector<Proposal> taken, const Error& why);
  // The same for queued proposals that match. Returns their number.
  std::size_t reject_waiting(
      const Error& why, const std::function<bool(const Proposal&)>& which = [](auto&) { return true; });

  struct Counts {
    std::uint64_t proposals = 0, failed = 0, pending = 0;
  };
  Counts counts() const;

 private:
  const std::uint64_t max_bytes_;
  const IsEssential is_essential_;
  mutable std::mutex mutex_;
  std::deque<Proposal> waiting_;
  std::uint64_t bytes_ = 0;
  Counts counts_;
  std::optional<Error> closed_;
  std::atomic<bool> takes_essential_ = false;  // takes effect although closed_ is set; written under mutex_
};

}  // namespace cc::consensus
