// Tracks when access keys were last used. Each node keeps its own times in memory and reports them on request. The
// leader persists them about once an hour (see server/node/leader/access_key_monitor.h).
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
struct FanOutDependencies;

// Records the uses on this node. Thread-safe.
class AccessKeyUsageTracker {
 public:
  // A session records its use only this often, so that most reads take no lock.
  static constexpr std::chrono::seconds kRecordInterval{30};

  void record_use(std::string_view key_id, Timestamp now);
  Timestamp last_used_at(std::string_view key_id) const;  // Timestamp{} if unknown

 private:
  static constexpr std::size_t kMinSweepThreshold = 4096;

  mutable Mutex mutex_;
  std::map<std::string, Timestamp, std::less<>> last_used_ GUARDED_BY(mutex_);
  std::size_t sweep_threshold_ GUARDED_BY(mutex_) = kMinSweepThreshold;  // the size at which old uses are removed
};

// Returns, in the order of `key_ids`, the last use that any node has in memory, or Timestamp{} if none has. Blocks.
std::vector<Timestamp> query_access_key_last_use_times(FanOut& fan_out, const std::vector<std::string>& key_ids);

// Returns this node's serialized response to query_access_key_last_use_times().
std::string handle_key_usage_request(const FanOutDependencies& dependencies, const peer::KeyUsesQuery& request);

}  // namespace cc::service
