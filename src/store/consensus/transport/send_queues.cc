#include "store/consensus/transport/send_queues.h"

#include <utility>

#include "base/check.h"
#include "base/mutex.h"

namespace cc::consensus {

void SendQueues::MessageTotals::add(std::size_t message_bytes) {
  (message_bytes < kLargeMessageThresholdBytes ? small_message_bytes : large_message_bytes) += message_bytes;
  ++message_count;
}

bool SendQueues::MessageTotals::has_capacity_for(std::size_t message_bytes) const {
  return message_count < kMaxQueuedMessages &&
         (message_bytes < kLargeMessageThresholdBytes ? small_message_bytes < kMaxQueuedSmallMessageBytes
                                                      : large_message_bytes < kMaxQueuedLargeMessageBytes);
}

bool SendQueues::enqueue(const NodeId& to, std::string message) {
  const MutexLock lock(mutex_);
  const auto found = queues_.find(to);
  if (found == queues_.end()) return false;
  SendQueue& queue = *found->second;
  if (!queue.unsent_totals.has_capacity_for(message.size())) return false;
  queue.unsent_totals.add(message.size());
  queue.messages.push_back(std::move(message));
  return !std::exchange(wakeup_pending_, true);
}

void SendQueues::clear_pending_wakeup() {
  const MutexLock lock(mutex_);
  wakeup_pending_ = false;
}

std::shared_ptr<SendQueues::SendQueue> SendQueues::open(const NodeId& node) {
  auto queue = std::make_shared<SendQueue>();
  const MutexLock lock(mutex_);
  queues_[node] = queue;
  return queue;
}

void SendQueues::close(const NodeId& node, const std::shared_ptr<SendQueue>& queue) {
  const MutexLock lock(mutex_);
  const auto found = queues_.find(node);
  if (found != queues_.end() && found->second == queue) queues_.erase(found);
}

void SendQueues::drain(SendQueue& queue, std::vector<std::string>& out) {
  CHECK(out.empty(), out.size());
  const MutexLock lock(mutex_);
  out.swap(queue.messages);
}

void SendQueues::mark_sent(SendQueue& queue, const MessageTotals& sent_totals) {
  const MutexLock lock(mutex_);
  queue.unsent_totals.small_message_bytes -= sent_totals.small_message_bytes;
  queue.unsent_totals.large_message_bytes -= sent_totals.large_message_bytes;
  queue.unsent_totals.message_count -= sent_totals.message_count;
}

}  // namespace cc::consensus
