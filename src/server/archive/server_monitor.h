// The servers of the archive as seen by this node: which one is the primary, and the position of each. A thread checks
// them regularly, and callers can check immediately.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "server/archive/connection_pool.h"
#include "server/archive/schema.h"

namespace cc::archive {

struct ServerState {
  bool reachable = false;
  bool is_primary = false;
  std::optional<ArchivePosition> position;  // nothing if there is no archive
  std::string error;                        // why it does not answer; "" before the first check
};

// Thread-safe.
class ServerMonitor {
 public:
  // `on_checked` runs on the checking thread after each check of all servers.
  ServerMonitor(ConnectionPool& pool, const Clock& clock, std::function<void()> on_checked);
  ~ServerMonitor();

  std::vector<ServerState> server_states() const;

  // The position that the primary had when it last answered, or that of a later record_position(). Without an archive
  // there, it is empty. Nothing if neither has happened since the node's start.
  std::optional<ArchivePosition> last_known_position() const;
  void record_position(const ArchivePosition& position);

  // Checks now, the last known primary first. unavailable if no server is a primary.
  Result<std::size_t> find_primary_index(const std::stop_token& stop);

  // The order in which to query the servers: first the replicas that have everything up to `min_position`, in rotation,
  // then the primary if it has that.
  std::vector<std::size_t> select_read_servers(const state::FeedPosition& min_position);

  // The server is not used again before the next successful check.
  void mark_failed(std::size_t server_index, const Error& error);

  // Checks the server now.
  ServerState check_server(std::size_t server_index, const std::stop_token& stop);

 private:
  void run(const std::stop_token& stop);

  ConnectionPool& pool_;
  const Clock& clock_;
  std::function<void()> on_checked_;
  mutable Mutex mutex_;
  std::vector<ServerState> states_ GUARDED_BY(mutex_);
  std::optional<ArchivePosition> last_known_position_ GUARDED_BY(mutex_);
  std::size_t round_robin_index_ GUARDED_BY(mutex_) = 0;
  std::jthread thread_;
};

}  // namespace cc::archive
