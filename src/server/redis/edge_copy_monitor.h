// Checks the edge copy every two seconds, on each node, so that each node knows its status, even when no node writes
// it. Changes nothing. Has its own thread.
#pragma once

#include <optional>
#include <stop_token>
#include <thread>

#include "base/clock.h"
#include "server/redis/key_builder.h"
#include "server/redis/position.h"
#include "server/redis/primary.h"
#include "server/redis/status_tracker.h"
#include "store/state/feed/change_feed.h"
#include "store/state/feed/stall_detector.h"

namespace cc::redis {

class EdgeCopyMonitor {
 public:
  // Starts immediately. Arguments passed by reference must outlive this object.
  EdgeCopyMonitor(ConnectOptions options, KeyBuilder key_builder, const Path& state_file, StatusTracker& status_tracker,
                  const Clock& clock);

 private:
  void run(const std::stop_token& stop);
  Result<> poll(const std::stop_token& stop);
  Result<OptionalEdgeCopyPosition> fetch_position(const std::stop_token& stop);
  Result<std::chrono::milliseconds> compute_lag(const EdgeCopyPosition& local_position, const Deadline& deadline);
  void report_endpoints(const std::string& error);

  ConnectOptions options_;
  KeyBuilder key_builder_;
  StatusTracker& status_tracker_;
  const Clock& clock_;
  state::ChangeFeed feed_;
  std::optional<PrimaryConnection> primary_;
  std::string primary_endpoint_;    // last known address of the primary
  EdgeCopyPosition last_position_;  // last known position
  Timestamp missing_since_;         // start of the time without a complete copy
  state::StallDetector stall_detector_;
  std::jthread thread_;
};

}  // namespace cc::redis
