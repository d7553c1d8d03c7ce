// Tracks which archive server is the primary, and the position of each server. A background thread polls them every two
// seconds.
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
  std::optional<ArchivePosition> position;  // nullopt if it has no archive
  std::string error;                        // why it is unreachable; empty before the first check
};

// Thread-safe.
class ServerMonitor {
 public:
  // `on_checked` runs on the background thread after each round. `pool` and `clock` must outlive this object.
  ServerMonitor(ConnectionPool& pool, const Clock& clock, std::function<void()> on_checked);

  std::vector<ServerState> server_states() const;

  // Returns the position last reported by the primary or passed to record_primary_position(), or nullopt if there was
  // none yet. A primary without an archive reports an empty position.
  std::optional<ArchivePosition> last_known_primary_position() const;
  void record_primary_position(const ArchivePosition& position);

  // Checks the servers now, starting with the last known primary. Blocks. Fails with unavailable if none is a primary.
  Result<std::size_t> find_primary_index(const std::stop_token& stop);

  // Returns the servers that have reached `min_position`, in the order to try: the replicas (round robin), then the
  // primary.
  std::vector<std::size_t> select_read_servers(const state::FeedPosition& min_position);

  // Excludes the server from reads until its next successful check.
  void mark_failed(std::size_t server_index, const Error& error);

  // Checks the server now. Blocks.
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
