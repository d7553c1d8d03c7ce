// When access keys were last used. Each node notes that in memory, and answers the others. The leader stores the times
// about once an hour: server/node/leader/access_key_monitor.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"

namespace cc::peer {
class KeyUsesQuery;
}  // namespace cc::peer

namespace cc::service {

class FanOut;
struct FanOutSources;

// The uses at this node. Thread-safe.
class KeyUsageTracker {
 public:
  // A session notes its use only this often, so that a read takes no lock.
  static constexpr std::chrono::seconds kRecordInterval{30};

  void record_use(std::string_view key_id, Timestamp now);
  Timestamp last_used_at(std::string_view key_id) const;  // Wall{}: none is known

 private:
  static constexpr std::size_t kMinSweepThreshold = 4096;

  mutable Mutex mutex_;
  std::map<std::string, Timestamp, std::less<>> last_used_ GUARDED_BY(mutex_);
  std::size_t sweep_threshold_ GUARDED_BY(mutex_) = kMinSweepThreshold;  // the size at which old uses are removed
};

// For each of the access keys, the last use that a node has in its memory; Wall{} for none. It blocks.
std::vector<Timestamp> query_cluster_key_usage(FanOut& fan_out, const std::vector<std::string>& key_ids);

// For handle_peer_request().
std::string handle_key_usage_request(const FanOutSources& sources, const peer::KeyUsesQuery& request);

}  // namespace cc::service
