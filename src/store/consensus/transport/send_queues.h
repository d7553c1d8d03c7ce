// Bounded queues of outgoing messages, one per connected peer. Thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "store/consensus/log.h"

namespace cc::consensus {

class SendQueues {
 public:
  // Limits per peer. A queue that is below them accepts a message of any size. Large messages are counted separately,
  // because one can take minutes on a slow link and must not cause the heartbeats and entries behind it to be dropped.
  static constexpr std::size_t kLargeMessageThresholdBytes = 4u << 20;
  static constexpr std::size_t kMaxQueuedSmallMessageBytes = 64u << 20, kMaxQueuedLargeMessageBytes = 128u << 20,
                               kMaxQueuedMessages = 65536;

  // The amounts that count against the limits.
  struct MessageTotals {
    std::size_t small_message_bytes = 0, large_message_bytes = 0, message_count = 0;
    void add(std::size_t message_bytes);
    bool has_capacity_for(std::size_t message_bytes) const;
  };

  // The queue of one connection.
  class SendQueue {
    friend class SendQueues;
    std::vector<std::string> messages;
    MessageTotals unsent_totals;
  };

  // Drops the message if the peer has no queue or it is full. Returns true if the caller must wake the network thread,
  // which happens once per clear_pending_wakeup().
  bool enqueue(const NodeId& to, std::string message);

  // --- for the network thread ---
  // Call before draining the queues, so that no wakeup is missed.
  void clear_pending_wakeup();
  std::shared_ptr<SendQueue> open(const NodeId& node);                      // replaces the previous one
  void close(const NodeId& node, const std::shared_ptr<SendQueue>& queue);  // No effect if it was replaced.
  // Moves the messages to `out`, which must be empty. They count against the limits until mark_sent().
  void drain(SendQueue& queue, std::vector<std::string>& out);
  void mark_sent(SendQueue& queue, const MessageTotals& sent_totals);

 private:
  Mutex mutex_;  // also guards the members of each SendQueue
  bool wakeup_pending_ GUARDED_BY(mutex_) = false;
  std::map<NodeId, std::shared_ptr<SendQueue>> queues_ GUARDED_BY(mutex_);
};

}  // namespace cc::consensus
