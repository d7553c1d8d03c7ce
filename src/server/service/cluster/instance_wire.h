// InstanceRecord in the answer to another node: InstancesAnswer of proto/peer.proto.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "server/service/cluster/instance_record.h"

namespace cc::peer {
class InstancesAnswer;
}  // namespace cc::peer

namespace cc::service {

// A time travels as its age. 0 stands for a time that is not set.
std::uint64_t age_of_time(Wall time, Wall now);
Wall time_of_age(std::uint64_t age, Wall now);

class RecordEncoder {
 public:
  // `is_brief`: it leaves out what neither content nor state depend on.
  RecordEncoder(peer::InstancesAnswer& out, Wall now, bool is_brief) : out_(out), now_(now), is_brief_(is_brief) {}

  void add(const InstanceRecord& record);
  std::size_t bytes() const { return bytes_; }  // of all that it has added, or a little more

 private:
  std::uint32_t number_of(const HeldContentPtr& content);
  std::uint32_t number_of(const std::shared_ptr<const ClientTraits>& traits);

  peer::InstancesAnswer& out_;
  const Wall now_;
  const bool is_brief_;
  std::size_t bytes_ = 0;
  std::string previous_, previous_owner_;                         // the position without its owner, and that
  std::map<std::shared_ptr<const void>, std::uint32_t> numbers_;  // of the shared parts that were added
};

// Nothing if the answer is invalid. `now`: when it was made, by the clock of this node.
std::optional<std::vector<InstanceRecord>> decode_records(const peer::InstancesAnswer& in, Wall now);

}  // namespace cc::service
