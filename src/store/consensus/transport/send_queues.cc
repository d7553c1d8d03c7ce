#include "store/consensus/transport/send_queues.h"

#include <utility>

namespace cc::consensus {

bool SendQueues::put(const NodeId& to, std::string message) {
  const std::lock_guard lock(mutex_);
  const auto found = queues_.find(to);
  if (found == queues_.end()) return false;
  SendQueue& queue = *found->second;
  if (queue.bytes >= kMaxBytes || queue.messages >= kMaxMessages) return false;
  queue.bytes += message.size();
  ++queue.messages;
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
  const std::lock_guard lock(mutex_);
  to.swap(queue.waiting);
}

void SendQueues::sent(SendQueue& queue, std::size_t bytes, std::size_t messages) {
  const std::lock_guard lock(mutex_);
  queue.bytes -= bytes;
  queue.messages -= messages;
}

}  // namespace cc::consensus
