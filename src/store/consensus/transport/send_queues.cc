#include "store/consensus/transport/send_queues.h"

#include <utility>

#include "base/check.h"

namespace cc::consensus {

void SendQueues::Load::add(std::size_t size) {
  (size < kLargeFrom ? small_bytes : large_bytes) += size;
  ++messages;
}

bool SendQueues::Load::has_room_for(std::size_t size) const {
  return messages < kMaxMessages && (size < kLargeFrom ? small_bytes < kMaxSmallBytes : large_bytes < kMaxLargeBytes);
}

bool SendQueues::put(const NodeId& to, std::string message) {
  const std::lock_guard lock(mutex_);
  const auto found = queues_.find(to);
  if (found == queues_.end()) return false;
  SendQueue& queue = *found->second;
  if (!queue.unsent.has_room_for(message.size())) return false;
  queue.unsent.add(message.size());
  queue.waiting.push_back(std::move(message));
  return !std::exchange(something_new_, true);
}

void SendQueues::looked() {
  const std::lock_guard lock(mutex_);
  something_new_ = false;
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

void SendQueues::take(SendQueue& queue, std::vector<std::string>& to) {
  CHECK(to.empty(), to.size());
  const std::lock_guard lock(mutex_);
  to.swap(queue.waiting);
}

void SendQueues::sent(SendQueue& queue, const Load& load) {
  const std::lock_guard lock(mutex_);
  queue.unsent.small_bytes -= load.small_bytes;
  queue.unsent.large_bytes -= load.large_bytes;
  queue.unsent.messages -= load.messages;
}

}  // namespace cc::consensus
