#include "server/redis/copy_monitor.h"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "server/redis/logger.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kMonitorInterval = 2s;
constexpr milliseconds kReadingChanges = 10s;

}  // namespace

CopyMonitor::CopyMonitor(Servers servers, Keys keys, const Path& state_file, Status& status, const Clock& clock)
    : servers_(std::move(servers)),
      keys_(std::move(keys)),
      status_(status),
      clock_(clock),
      feed_(state_file),
      address_(servers_.sentinels.empty() ? to_string(servers_.address) : servers_.sentinel_primary),
      nothing_since_(clock.wall()),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

CopyMonitor::~CopyMonitor() = default;

void CopyMonitor::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "cc-edge-watch");
  for (; !stop.stop_requested(); interruptible_sleep(kMonitorInterval, stop)) {
    const auto looked = look(stop);
    const std::string error = looked ? "" : looked.error().message;
    if (stop.stop_requested()) return;
    report_endpoints(error);
    if (!looked) primary_.reset();
    if (status_.set_read_error(error) && !looked)
      kLog.debug("cannot check the edge copy", {{"reason", looked.error()}});
  }
}

Result<> CopyMonitor::look(const std::stop_token& stop) {
  const std::uint64_t writes = status_.writes();
  const Deadline until(clock_, clock_.now() + kReadingChanges, stop);
  // Reads the state first: commits during the check do not make the copy look outdated.
  TRY(const Position state, position_of_state(feed_, until));
  const auto found = look_at_redis(stop);
  if (!found) primary_.reset();
  if (found && state.cluster_id.empty()) return {};
  const bool foreign = found && *found && (*found)->cluster_id != state.cluster_id;
  if (found && *found && !foreign) {
    seen_ = **found;
    nothing_since_ = clock_.wall();
  } else if (found) {
    seen_ = {};
  }
  TRY(const milliseconds lag, lag_behind(state, until));
  status_.saw(writes, seen_.revision, state.revision - std::min(state.revision, seen_.revision), lag);
  const bool stalled =
      stall_.is_stalled(after(seen_), seen_.cluster_id.empty() || seen_.release < state.release, clock_.now());
  if (!found) return fail(found.error());
  if (foreign) return belongs_to(**found, state.cluster_id, keys_);
  // Changes nothing, because the key does not exist. Redis refuses it like any write: without enough replicas, memory
  // or disk space, or without the permission.
  TRYV(primary_->redis.ask({"SET", keys_.probe(), "", "XX"}));
  if (stalled && !status_.read().writing) return fail(Code::unavailable, std::string(state::kStalledProjection));
  return {};
}

Result<MaybePosition> CopyMonitor::look_at_redis(const std::stop_token& stop) {
  const ExchangeTimeout timeout{.clock = clock_, .stop = stop};
  if (primary_ && !still_primary(primary_->redis, servers_, timeout)) primary_.reset();
  if (!primary_) {
    TRY(primary_, find_primary(servers_, timeout));
    address_ = to_string(primary_->redis.address());
  }
  return read_position(primary_->redis, keys_);
}

// The age of the oldest release that the copy lacks.
Result<milliseconds> CopyMonitor::lag_behind(const Position& state, const Deadline& until) {
  if (seen_.cluster_id.empty()) return std::max(clock_.wall() - nothing_since_, 0ms);
  if (seen_.release >= state.release) return 0ms;
  TRY(const auto batch, feed_.read(after(seen_), {.releases = 1}, until));
  if (batch.releases.empty()) return 0ms;
  return std::max(clock_.wall() - batch.releases.front().committed, 0ms);
}

void CopyMonitor::report_endpoints(const std::string& error) {
  std::vector<ProjectionStatus::Endpoint> endpoints;
  endpoints.push_back({.address = address_,
                       .role = primary_ ? "primary" : "",
                       .revision = primary_ ? seen_.revision : 0,
                       .error = primary_ ? "" : error});
  if (primary_) {
    for (const std::string& replica : primary_->replicas)
      endpoints.push_back({.address = replica, .role = "replica"});
  }
  status_.change([&](ProjectionStatus& status) { status.endpoints = std::move(endpoints); });
}

}  // namespace cc::redis
