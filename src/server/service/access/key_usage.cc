#include "server/service/access/key_usage.h"

#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/instances/instance_codec.h"
#include "store/consensus/wire.h"

namespace cc::service {

void AccessKeyUsageTracker::record_use(std::string_view key_id, Timestamp now) {
  now = std::chrono::floor<std::chrono::seconds>(now);
  const MutexLock lock(mutex_);
  if (const auto it = last_used_.find(key_id); it != last_used_.end()) {
    it->second = now;
    return;
  }
  if (last_used_.size() >= sweep_threshold_) {
    // These are safe to drop: the leader persisted them long ago.
    std::erase_if(last_used_, [&](const auto& entry) { return now - entry.second > std::chrono::days(1); });
    sweep_threshold_ = std::max(kMinSweepThreshold, 2 * last_used_.size());
  }
  last_used_.emplace(std::string(key_id), now);
}

Timestamp AccessKeyUsageTracker::last_used_at(std::string_view key_id) const {
  const MutexLock lock(mutex_);
  const auto it = last_used_.find(key_id);
  return it == last_used_.end() ? Timestamp{} : it->second;
}

std::vector<Timestamp> query_access_key_last_use_times(FanOut& fan_out, const std::vector<std::string>& key_ids) {
  constexpr std::size_t kKeysPerRequest = 1000;  // keeps a response within FanOut's minimum size limit
  std::vector<Timestamp> last_used(key_ids.size());
  for (std::size_t first = 0; first < key_ids.size(); first += kKeysPerRequest) {
    const std::size_t count = std::min(kKeysPerRequest, key_ids.size() - first);
    peer::Query request;
    for (std::size_t i = 0; i < count; ++i)
      request.mutable_key_uses()->add_ids(key_ids[first + i]);
    for (const FanOut::Response& response : fan_out.query([&](const NodeId&, std::size_t) { return request; })) {
      const auto parsed = consensus::parse_proto<peer::KeyUsesResponse>(response.payload);
      if (!parsed || std::cmp_not_equal(parsed->ages_size(), count)) {
        fan_out.mark_node_missing(response.node);
        continue;
      }
      for (std::size_t i = 0; i < count; ++i) {
        // Nodes record whole seconds. Rounding removes the network delay, so that a use always has the same time.
        const Timestamp used = std::chrono::round<std::chrono::seconds>(
            decode_relative_timestamp(parsed->ages(static_cast<int>(i)), response.received_at));
        last_used[first + i] = std::max(last_used[first + i], std::min(used, response.received_at));
      }
    }
  }
  return last_used;
}

std::string handle_key_usage_request(const FanOutDependencies& dependencies, const peer::KeyUsesQuery& request) {
  const Timestamp now = dependencies.clock.wall_time();
  peer::KeyUsesResponse out;
  for (const std::string& key_id : request.ids())
    out.add_ages(dependencies.key_usage == nullptr
                     ? 0
                     : encode_relative_timestamp(dependencies.key_usage->last_used_at(key_id), now));
  return out.SerializeAsString();
}

}  // namespace cc::service
