#include "store/consensus/membership/rejections.h"

#include <algorithm>
#include <utility>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {

void Rejections::set_peers(std::vector<Peer> others, const NodeId& self) {
  std::erase_if(others, [self](const Peer& each) { return each.id == self; });
  others_ = std::move(others);
}

void Rejections::refused(const Peer& by, const Error& why) {
  if (std::ranges::find(others_, by) == others_.end()) return;
  if (why.code == Code::conflict) ++times_[by.id];
  // An old answer of DNS can lead to another node. That says nothing about this one.
  if (why.code == Code::not_found && !why.is<errors::OtherNodeAtAddress>()) ++times_by_leader_;
}

bool Rejections::majority_rejects(bool has_no_log) const {
  const auto sure = std::ranges::count_if(others_, [this](const Peer& each) {
    const auto found = times_.find(each.id);
    return found != times_.end() && found->second >= 2;
  });
  return times_by_leader_ >= 2 || 2 * static_cast<std::size_t>(sure) > others_.size() + (has_no_log ? 0 : 1);
}

}  // namespace cc::consensus
