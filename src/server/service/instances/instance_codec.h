// InstanceRecord in the answer to another node: InstancesResponse of proto/peer.proto.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "server/service/instances/instance_record.h"

namespace cc::peer {
class InstancesResponse;
}  // namespace cc::peer

namespace cc::service {

// A time travels as its age. 0 stands for a time that is not set.
std::uint64_t encode_age(Timestamp time, Timestamp now);
Timestamp decode_age(std::uint64_t age, Timestamp now);

class InstanceRecordEncoder {
 public:
  // `omit_details`: it leaves out what neither content nor state depend on.
  InstanceRecordEncoder(peer::InstancesResponse& out, Timestamp now, bool omit_details)
      : out_(out), now_(now), omit_details_(omit_details) {}

  void add(const InstanceRecord& record);
  std::size_t encoded_bytes() const { return encoded_bytes_; }  // of all that it has added, or a little more

 private:
  std::uint32_t intern(const DeliveredContentPtr& content);
  std::uint32_t intern(const std::shared_ptr<const ClientTraits>& traits);

  peer::InstancesResponse& out_;
  const Timestamp now_;
  const bool omit_details_;
  std::size_t encoded_bytes_ = 0;
  std::string previous_key_, previous_owner_;                          // the position without its owner, and that
  std::map<std::shared_ptr<const void>, std::uint32_t> interned_ids_;  // of the shared parts that were added
};

// Nothing if the answer is invalid. `now`: when it was made, by the clock of this node.
std::optional<std::vector<InstanceRecord>> decode_instance_records(const peer::InstancesResponse& in, Timestamp now);

}  // namespace cc::service
