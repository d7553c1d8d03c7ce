// Questions from one member to another, and their answers: Log::call(). The contents are opaque bytes.
//
// A call goes directly to a node that was heard recently, otherwise through the leader, which reaches all members.
// Without such a route it fails at once. Calls share the connections with Raft, so the bytes in flight to and from each
// node are limited, and answers are computed on a thread of their own.
//
// Log thread only, except call() and answer_with().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/messages.h"

namespace boost::asio {
class thread_pool;
}  // namespace boost::asio

namespace cc::consensus {

class PeerCalls {
 public:
  static constexpr std::size_t kWindow = 2u << 20;  // bytes of questions and possible answers, for each connection
  static constexpr std::size_t kMaxOpen = 1024;     // calls without an answer; the same for questions to this node

  using Send = std::function<void(const NodeId& to, std::string bytes)>;  // any thread
  // `silence`: a node that has sent nothing for this time is not waited for. `first_id`: as for LeaderRequests.
  PeerCalls(NodeId self, Mono::duration silence, Send send, std::uint64_t first_id);
  ~PeerCalls();

  // Any thread. The caller then wakes the log thread.
  void call(PeerQuestion question, Mono until, Log::Answer answer);
  void answer_with(Log::Responder responder);

  void heard(const NodeId& node, Mono now) { heard_[node] = now; }  // any message has arrived
  void connection_lost(const NodeId& node) { heard_.erase(node); }
  // requires: `from` is a member
  void handle_request(const NodeId& from, CallRequest request, Mono now);
  void handle_response(const NodeId& from, CallResponse response);
  // Called in each iteration of the loop: sends waiting calls, and fails those that are late or have no route.
  // `leader` may be empty.
  void run(const NodeId& leader, Mono now);
  // Fails all calls. Send and the responder are not called afterwards, unless there are new requests.
  void stop();

 private:
  struct Call {
    PeerQuestion question;
    Mono until;
    Log::Answer answer;
    bool relayed = false;  // for another node: it is not passed on to a further one
    NodeId sent_to{};      // empty: not sent yet
    std::size_t bytes() const { return question.bytes.size() + question.max_answer_bytes; }
  };
  using Calls = std::map<std::uint64_t, Call>;  // by id, so the oldest comes first

  void add(Call call);
  void accept_new();
  bool is_alive(const NodeId& node, Mono now) const;
  NodeId route_of(const Call& call, const NodeId& leader, Mono now) const;  // empty: there is none
  Calls::iterator finish(Calls::iterator call, std::optional<std::string> answer);

  const NodeId self_;
  const Mono::duration silence_;
  const Send send_;

  std::mutex mutex_;
  std::vector<Call> new_calls_;  // guarded by mutex_
  Log::Responder responder_;     // guarded by mutex_

  Calls calls_;
  std::uint64_t next_id_;
  std::map<NodeId, Mono> heard_;
  std::map<NodeId, std::size_t> in_flight_;              // Call::bytes() by Call::sent_to
  std::atomic<std::size_t> unanswered_ = 0;              // questions to this node
  std::unique_ptr<boost::asio::thread_pool> answering_;  // null until the first question
};

}  // namespace cc::consensus
