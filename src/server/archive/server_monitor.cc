#include "server/archive/server_monitor.h"

#include <algorithm>
#include <numeric>

#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "server/archive/errors.h"

namespace cc::archive {
namespace {

constexpr std::chrono::seconds kCheckInterval{2};
constexpr std::chrono::seconds kServerTimeout{2};

// Also true during a rebuild.
bool has_reached(const ServerState& state, const state::FeedPosition& min_position) {
  return state.reachable && state.position && !is_behind(state.position->high_water_mark, min_position);
}

}  // namespace

ServerMonitor::ServerMonitor(ConnectionPool& pool, const Clock& clock, std::function<void()> on_checked)
    : pool_(pool), clock_(clock), on_checked_(std::move(on_checked)), states_(pool.servers().size()) {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

std::vector<ServerState> ServerMonitor::server_states() const {
  const MutexLock lock(mutex_);
  return states_;
}

std::optional<ArchivePosition> ServerMonitor::last_known_primary_position() const {
  const MutexLock lock(mutex_);
  return last_known_position_;
}

void ServerMonitor::record_primary_position(const ArchivePosition& position) {
  const MutexLock lock(mutex_);
  last_known_position_ = position;
}

ServerState ServerMonitor::check_server(std::size_t server_index, const std::stop_token& stop) {
  const CancellableDeadline deadline{.expires_at = clock_.now() + kServerTimeout, .stop_token = stop};
  auto found = pool_.with_connection(server_index, deadline, [](Connection& connection) -> Result<ServerState> {
    connection.begin();  // behind a pooler, only one transaction is sure to reach one server
    const bool replica = connection.execute("SELECT pg_is_in_recovery()")[0][0].as<bool>();
    auto position = read_archive_position(connection);
    connection.commit();
    return ServerState{.reachable = true, .is_primary = !replica, .position = std::move(position), .error = {}};
  });
  const bool pool_exhausted = !found && found.error().code == Code::exhausted;
  ServerState state = found ? *std::move(found) : ServerState{.error = found.error().message};
  // A full pool is not an error of the server.
  const MutexLock lock(mutex_);
  if (pool_exhausted) return states_[server_index];
  states_[server_index] = state;
  if (state.is_primary) last_known_position_ = state.position.value_or(ArchivePosition());
  return state;
}

Result<std::size_t> ServerMonitor::find_primary_index(const std::stop_token& stop) {
  const std::vector<ServerState> before = server_states();
  std::vector<std::size_t> order(before.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::partition(order, [&](std::size_t i) { return before[i].reachable && before[i].is_primary; });
  std::vector<Error> errors;
  for (const std::size_t server : order) {
    if (stop.stop_requested()) break;
    const ServerState state = check_server(server, stop);
    if (state.is_primary) return server;
    errors.push_back(state.reachable ? Error(errors::DatabaseIsReplica{.server = pool_.servers()[server].to_string()})
                                     : Error{Code::internal, state.error});
  }
  return fail(no_primary_error(errors));
}

std::vector<std::size_t> ServerMonitor::select_read_servers(const state::FeedPosition& min_position) {
  const MutexLock lock(mutex_);
  std::vector<std::size_t> replicas, primaries;
  ++round_robin_index_;
  for (std::size_t i = 0; i < states_.size(); ++i) {
    const std::size_t server = (i + round_robin_index_) % states_.size();
    if (has_reached(states_[server], min_position))
      (states_[server].is_primary ? primaries : replicas).push_back(server);
  }
  replicas.insert(replicas.end(), primaries.begin(), primaries.end());
  return replicas;
}

void ServerMonitor::mark_failed(std::size_t server_index, const Error& error) {
  const MutexLock lock(mutex_);
  states_[server_index].reachable = false;
  states_[server_index].error = error.message;
}

void ServerMonitor::run(const std::stop_token& stop) {
  set_thread_name("cc-archive");
  while (!stop.stop_requested()) {
    for (std::size_t server = 0; server < pool_.servers().size() && !stop.stop_requested(); ++server)
      check_server(server, stop);
    on_checked_();
    interruptible_sleep(kCheckInterval, stop);
  }
}

}  // namespace cc::archive
