// Checks the edge copy every two seconds, on each node, so that each node knows its status, even when no node writes
// it. Changes nothing. Has its own thread.
#pragma once

#include <optional>
#include <stop_token>
#include <thread>

#include "base/clock.h"
#include "server/redis/keys.h"
#include "server/redis/position.h"
#include "server/redis/primary.h"
#include "server/redis/status.h"
#include "store/state/feed/projection_feed.h"
#include "store/state/feed/projection_stall.h"

namespace cc::redis {

class CopyMonitor {
 public:
  // Starts immediately. Arguments passed by reference must outlive this object.
  CopyMonitor(Servers servers, Keys keys, const Path& state_file, Status& status, const Clock& clock);
  ~CopyMonitor();  // stops soon, and joins the thread

 private:
  void run(const std::stop_token& stop);
  Result<> look(const std::stop_token& stop);
  Result<MaybePosition> look_at_redis(const std::stop_token& stop);
  Result<std::chrono::milliseconds> lag_behind(const Position& state, const Deadline& until);
  void report_endpoints(const std::string& error);

  Servers servers_;
  Keys keys_;
  Status& status_;
  const Clock& clock_;
  state::ChangeFeed feed_;
  std::optional<PrimaryConnection> primary_;
  std::string address_;  // last known address of the primary
  Position seen_;        // last known position
  Wall nothing_since_;   // start of the time without a complete copy
  state::ProjectionStall stall_;
  std::jthread thread_;
};

}  // namespace cc::redis
