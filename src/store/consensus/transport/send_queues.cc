#include "store/consensus/transport/send_queues.h"

#include <utility>

#include "base/check.h"

namespace cc::consensus {

void SendQueues::Usage::add(std::size_t size) {
  (size < kLargeMessageBytes ? small_bytes : large_bytes) += size;
  ++messages;
}

bool SendQueues::Usage::has_capacity_for(std::size_t size) const {
  return messages < kMaxMessages && (size < kLargeMessageBytes ? small_bytes < kMaxSmallBytes : large_bytes < kMaxLargeBytes);
}

bool SendQueues::enqueue(const NodeId& to, std::string message) {
  const std::lock_guard lock(mutex_);
  const auto found = queues_.find(to);
  if (found == queues_.end()) return false;
  SendQueue& queue = *found->second;
  if (!queue.unsent.has_capacity_for(message.size())) return false;
  queue.unsent.add(message.size());
  queue.waiting.push_back(std::move(message));
  return !std::exchange(wakeup_pending_, true);
}

void SendQueues::clear_wakeup() {
  const std::lock_guard lock(mutex_);
  wakeup_pending_ = false;
}

std::shared_ptr<SendQueues::SendQueue> SendQueues::open(const NodeId& node) {
  auto queue = std::make_shared<SendQueue>();
  const std::lock_guard lock(mutex_);
  queues_[node] = queue;
  return queue;
}

void SendQueues::close(const NodeId& node, const std::shared_ptr<SendQueue>& queue) {
  const std::lock_guard lock(mutex_);
  const auto found = queues_.find(node);
  if (found != queues_.end() && found->second == queue) queues_.erase(found);
}

void SendQueues::drain(SendQueue& queue, std::vector<std::string>& out) {
  CHECK(out.empty(), out.size());
  const std::lock_guard lock(mutex_);
  out.swap(queue.waiting);
}

void SendQueues::mark_sent(SendQueue& queue, const Usage& usage) {
  const std::lock_guard lock(mutex_);
  queue.unsent.small_bytes -= usage.small_bytes;
  queue.unsent.large_bytes -= usage.large_bytes;
  queue.unsent.messages -= usage.messages;
}

}  // namespace cc::consensus
