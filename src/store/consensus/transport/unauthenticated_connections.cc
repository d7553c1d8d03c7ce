#include "store/consensus/transport/unauthenticated_connections.h"

#include <algorithm>
#include <utility>

#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

constexpr std::chrono::minutes kBetweenComplaints{1};
constexpr std::size_t kMaxAddresses = 1024;  // maximum number of addresses for which the last warning is remembered

}  // namespace

UnauthenticatedConnections::Place::Place(UnauthenticatedConnections& all, NodeSocket& node_socket, std::string address)
    : all_(all), node_socket_(node_socket), address_(std::move(address)) {
  if (all_.places_.size() >= kMax) all_.make_room();
  place_ = all_.places_.insert(all_.places_.end(), this);
}

UnauthenticatedConnections::Place::~Place() {
  all_.places_.erase(place_);
}

// The task of a closed connection ends by itself.
void UnauthenticatedConnections::make_room() {
  std::map<std::string_view, std::size_t> counts;
  for (const Place* place : places_) {
    if (place->node_socket_.is_open()) ++counts[place->address_];
  }
  const auto max = std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; });
  if (max == counts.end()) return;
  const auto oldest = std::ranges::find_if(
      places_, [&](const Place* place) { return place->node_socket_.is_open() && place->address_ == max->first; });
  warn((*oldest)->address_, "too many unauthenticated connections", Mono::clock::now());
  (*oldest)->node_socket_.close();
}

void UnauthenticatedConnections::warn(const std::string& address, std::string_view why, Mono now) {
  if (warned_.size() >= kMaxAddresses)
    std::erase_if(warned_, [&](const auto& before) { return now - before.second >= kBetweenComplaints; });
  const auto before = warned_.find(address);
  if (before == warned_.end() ? warned_.size() >= kMaxAddresses : now - before->second < kBetweenComplaints) return;
  warned_[address] = now;
  log.warn("closed a connection to the port for other nodes", {{"address", address}, {"reason", why}});
}

}  // namespace cc::consensus
