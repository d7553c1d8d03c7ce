#include "store/consensus/transport/unauthenticated_connections.h"

#include <algorithm>
#include <utility>

#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

constexpr std::chrono::minutes kWarningInterval{1};
constexpr std::size_t kMaxAddresses = 1024;  // maximum number of addresses for which the last warning is remembered

}  // namespace

UnauthenticatedConnections::Slot::Slot(UnauthenticatedConnections& owner, NodeSocket& node_socket, std::string address)
    : owner_(owner), node_socket_(node_socket), address_(std::move(address)) {
  if (owner_.slots_.size() >= kMaxConnections) owner_.evict_oldest();
  position_ = owner_.slots_.insert(owner_.slots_.end(), this);
}

UnauthenticatedConnections::Slot::~Slot() {
  owner_.slots_.erase(position_);
}

// The task of a closed connection ends by itself.
void UnauthenticatedConnections::evict_oldest() {
  std::map<std::string_view, std::size_t> counts;
  for (const Slot* slot : slots_) {
    if (slot->node_socket_.is_open()) ++counts[slot->address_];
  }
  const auto max = std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; });
  if (max == counts.end()) return;
  const auto oldest = std::ranges::find_if(
      slots_, [&](const Slot* slot) { return slot->node_socket_.is_open() && slot->address_ == max->first; });
  log_rate_limited_warning((*oldest)->address_, "too many unauthenticated connections", SteadyTime::clock::now());
  (*oldest)->node_socket_.close();
}

void UnauthenticatedConnections::log_rate_limited_warning(const std::string& address, std::string_view reason,
                                                          SteadyTime now) {
  if (warned_at_.size() >= kMaxAddresses)
    std::erase_if(warned_at_, [&](const auto& before) { return now - before.second >= kWarningInterval; });
  const auto before = warned_at_.find(address);
  if (before == warned_at_.end() ? warned_at_.size() >= kMaxAddresses : now - before->second < kWarningInterval) return;
  warned_at_[address] = now;
  kLog.warn("closed a connection to the port for other nodes", {{"address", address}, {"reason", reason}});
}

}  // namespace cc::consensus
