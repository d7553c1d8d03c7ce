// Queues of messages for each connected node, filled by any thread.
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
  // Limits for each node. A message is accepted below them, whatever its size. Large messages have a limit of their
  // own: on a thin link one takes minutes, and the heartbeats and entries behind it must not be dropped for that.
  static constexpr std::size_t kLargeMessageThresholdBytes = 4u << 20;
  static constexpr std::size_t kMaxQueuedSmallBytes = 64u << 20, kMaxQueuedLargeBytes = 128u << 20,
                               kMaxQueuedMessages = 65536;

  // Messages, as the limits count them.
  struct Usage {
    std::size_t small_message_bytes = 0, large_message_bytes = 0, message_count = 0;
    void add(std::size_t message_bytes);
    bool has_capacity_for(std::size_t message_bytes) const;
  };

  // The queue of one connection.
  class SendQueue {
    friend class SendQueues;
    std::vector<std::string> messages;
    Usage unsent_usage;
  };

  // Any thread. Drops the message if there is no queue for the node, or if it is full. True: the caller must wake the
  // network thread, because it has not checked the queues since the last message.
  bool enqueue(const NodeId& to, std::string message);

  // For the network thread.
  void clear_wakeup();
  std::shared_ptr<SendQueue> open(const NodeId& node);  // replaces the previous one
  void close(const NodeId& node, const std::shared_ptr<SendQueue>& queue);
  void drain(SendQueue& queue, std::vector<std::string>& out);  // requires: `out` is empty
  void mark_sent(SendQueue& queue, const Usage& usage);

 private:
  Mutex mutex_;  // also guards the members of each SendQueue
  bool wakeup_pending_ GUARDED_BY(mutex_) = false;
  std::map<NodeId, std::shared_ptr<SendQueue>> queues_ GUARDED_BY(mutex_);
};

}  // namespace cc::consensus
