// Converts InstanceRecords to and from InstancesResponse in proto/peer.proto.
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

// Timestamps are sent as ages in milliseconds, plus a fixed offset, because clocks differ. 0 means unset.
std::uint64_t encode_relative_timestamp(Timestamp time, Timestamp now);
Timestamp decode_relative_timestamp(std::uint64_t encoded_age_ms, Timestamp now);

class InstanceRecordEncoder {
 public:
  // Appends to `out`, which must outlive the encoder. `omit_details` drops the fields that affect neither an instance's
  // content nor its state.
  InstanceRecordEncoder(peer::InstancesResponse& out, Timestamp now, bool omit_details, bool with_unused_keys = false)
      : out_(out), now_(now), omit_details_(omit_details), with_unused_keys_(with_unused_keys) {}

  // Records must be added in ascending order of their keys, which are prefix-compressed.
  void add(const InstanceRecord& record);
  std::size_t encoded_bytes() const { return encoded_bytes_; }  // may slightly overestimate

 private:
  std::uint32_t intern(const DeliveredContentPtr& content);
  std::uint32_t intern(const std::shared_ptr<const ClientTraits>& traits);
  std::uint32_t intern(const MergeSelectionPtr& selection);

  peer::InstancesResponse& out_;
  const Timestamp now_;
  const bool omit_details_, with_unused_keys_;
  std::size_t encoded_bytes_ = 0;
  std::string previous_key_, previous_owner_;                          // the last record key, split before its owner
  std::map<std::shared_ptr<const void>, std::uint32_t> interned_ids_;  // the shared objects that have been added
};

// Returns nullopt if the response is invalid. `now` is the time at which it was created, by this node's clock.
std::optional<std::vector<InstanceRecord>> decode_instance_records(const peer::InstancesResponse& in, Timestamp now);

}  // namespace cc::service
