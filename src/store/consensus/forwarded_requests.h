// Requests of clients that an observer passes to the leader: Log::forward(). Requests and answers are opaque bytes.
//
// Unlike a command, such a request may take effect twice. So it is sent again only if the voter says that it has not
// begun it. A voter that loses the leadership still answers, because its proposals go to the next leader.
//
// Log thread only, except add() and handle_with().
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "base/clock.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/log.h"
#include "store/consensus/messages.h"

namespace cc::consensus {

class ForwardedRequests {
 public:
  using Send = std::function<void(NodeId to, std::string bytes)>;  // any thread
  using Answer = std::move_only_function<void(Result<std::string>, Index)>;
  // `first_id`: as for LeaderRequests.
  ForwardedRequests(Pipeline& pipeline, Send send, std::uint64_t first_id);

  // --- at an observer ---
  // Any thread. The caller then wakes the log thread.
  void add(std::string bytes, Mono until, Answer answer);
  // Called in each turn: sends the waiting requests. `leader` may be empty.
  void run(const NodeId& leader, Mono now);
  // False if the reply is not for one of these requests. Otherwise it is moved from.
  bool take_reply(Reply& reply, Mono now);
  // Replies of this node may be lost: they are awaited only for a moment.
  void doubt(const NodeId& voter) { doubted_.push_back(voter); }
  // Answers requests whose deadline has passed with `why`.
  void expire(Mono now, const Error& why);

  // --- at a voter ---
  void handle_with(Log::ForwardHandler handler);  // any thread
  void handle_request(const NodeId& from, const Request& request);

 private:
  struct Pending {
    std::string bytes;
    Mono until;
    Answer answer;
    NodeId sent_to{};
  };
  void accept_new();

  Pipeline& pipeline_;
  const Send send_;

  std::mutex mutex_;
  std::vector<Pending> new_;     // guarded by mutex_
  Log::ForwardHandler handler_;  // guarded by mutex_, also while it runs

  std::deque<Pending> waiting_;
  std::map<std::uint64_t, Pending> sent_;  // by id
  std::size_t bytes_sent_ = 0;             // of these
  std::vector<NodeId> doubted_;            // since the last turn
  std::uint64_t next_id_;
  Mono not_before_{};  // after a refusal
};

}  // namespace cc::consensus
