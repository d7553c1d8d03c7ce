#include "server/redis/edge_copy_monitor.h"

#include <algorithm>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"
#include "server/redis/logger.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kMonitorInterval = 2s;
constexpr milliseconds kMonitorReadTimeout = 10s;

}  // namespace

EdgeCopyMonitor::EdgeCopyMonitor(ConnectOptions options, KeyBuilder key_builder, const Path& state_file,
                                 StatusTracker& status_tracker, const Clock& clock)
    : options_(std::move(options)),
      key_builder_(std::move(key_builder)),
      status_tracker_(status_tracker),
      clock_(clock),
      feed_(state_file),
      primary_endpoint_(options_.sentinels.empty() ? to_string(options_.address) : options_.sentinel_primary_name),
      missing_since_(clock.wall_time()),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void EdgeCopyMonitor::run(const std::stop_token& stop) {
  set_thread_name("cc-edge-watch");
  for (; !stop.stop_requested(); interruptible_sleep(kMonitorInterval, stop)) {
    const auto polled = poll(stop);
    const std::string error = polled ? "" : polled.error().message;
    if (stop.stop_requested()) return;
    report_endpoints(error);
    if (!polled) primary_.reset();
    if (status_tracker_.update_read_error(error) && !polled)
      kLog.debug("cannot check the edge copy", {{"reason", polled.error()}});
  }
}

Result<> EdgeCopyMonitor::poll(const std::stop_token& stop) {
  const std::uint64_t writes = status_tracker_.write_count();
  const Deadline deadline(clock_, clock_.now() + kMonitorReadTimeout, stop);
  // Reads the state first: commits during the check do not make the copy look outdated.
  TRY(const EdgeCopyPosition state, read_local_position(feed_, deadline));
  const auto found = fetch_position(stop);
  if (!found) primary_.reset();
  if (found && state.cluster_id.empty()) return {};
  const bool foreign = found && *found && (*found)->cluster_id != state.cluster_id;
  if (found && *found && !foreign) {
    last_position_ = **found;
    missing_since_ = clock_.wall_time();
  } else if (found) {
    last_position_ = {};
  }
  TRY(const milliseconds lag, compute_lag(state, deadline));
  status_tracker_.record_poll(writes, last_position_.synced_revision,
                              state.synced_revision - std::min(state.synced_revision, last_position_.synced_revision),
                              lag);
  const bool stalled = stall_detector_.check_stalled(
      to_feed_position(last_position_),
      last_position_.cluster_id.empty() || last_position_.release_id < state.release_id, clock_.now());
  if (!found) return fail(found.error());
  if (foreign) return check_cluster_id(**found, state.cluster_id, key_builder_);
  // Changes nothing, because the key does not exist. Redis refuses it like any write: without enough replicas, memory
  // or disk space, or without the permission.
  TRYV(primary_->connection.execute({"SET", key_builder_.write_test_key(), "", "XX"}));
  if (stalled && !status_tracker_.snapshot().is_writer)
    return fail(Code::unavailable, std::string(state::kProjectionStalledMessage));
  return {};
}

Result<OptionalEdgeCopyPosition> EdgeCopyMonitor::fetch_position(const std::stop_token& stop) {
  const CancellableTimeout timeout{.clock = clock_, .stop = stop};
  if (primary_ && !verify_primary(primary_->connection, options_, timeout)) primary_.reset();
  if (!primary_) {
    TRY(primary_, connect_to_primary(options_, timeout));
    primary_endpoint_ = to_string(primary_->connection.address());
  }
  return read_position(primary_->connection, key_builder_);
}

// The age of the oldest release that the copy lacks.
Result<milliseconds> EdgeCopyMonitor::compute_lag(const EdgeCopyPosition& local_position, const Deadline& deadline) {
  if (last_position_.cluster_id.empty()) return std::max(clock_.wall_time() - missing_since_, 0ms);
  if (last_position_.release_id >= local_position.release_id) return 0ms;
  TRY(const auto batch, feed_.read_batch(to_feed_position(last_position_), {.max_releases = 1}, deadline));
  if (batch.releases.empty()) return 0ms;
  return std::max(clock_.wall_time() - batch.releases.front().committed_at, 0ms);
}

void EdgeCopyMonitor::report_endpoints(const std::string& error) {
  std::vector<ProjectionStatus::Endpoint> endpoints;
  endpoints.push_back({.address = primary_endpoint_,
                       .role = primary_ ? "primary" : "",
                       .revision = primary_ ? last_position_.synced_revision : 0,
                       .error = primary_ ? "" : error});
  if (primary_) {
    for (const std::string& replica : primary_->replica_endpoints)
      endpoints.push_back({.address = replica, .role = "replica"});
  }
  status_tracker_.update([&](ProjectionStatus& status) { status.endpoints = std::move(endpoints); });
}

}  // namespace cc::redis
