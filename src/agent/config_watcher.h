// Loads configs at startup and watches them for changes.
#pragma once

#include <chrono>
#include <initializer_list>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/status_reporter.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "base/system/unique_fd.h"

namespace cc::agent {

struct InitialConfigs {
  ConfigSet configs;
  bool is_from_disk_cache = false;  // True if the configs came from the disk cache instead of a server.
};

// Fetches the configs that match `selectors`. Blocks. While all servers are unreachable or older than the cache,
// retries for `start_timeout` and then falls back to the cache. Never saves what it has fetched.
//
// Fails with the last fetch error if nothing is cached, and with unavailable if `stop_fd` becomes readable (pass -1 for
// none). Permanent errors, such as an invalid access key, are returned immediately.
Result<InitialConfigs> load_initial_configs(ServerPool& servers, const std::vector<std::string>& selectors,
                                            const DiskCache& cache, std::chrono::milliseconds start_timeout,
                                            int stop_fd);

// Long-polls for changes on its own thread. Has the reporter resend its reports whenever a node may have lost them.
// Thread-safe.
//
// `servers` and `reporter` must outlive the watcher, which needs exclusive use of `servers`.
class ConfigWatcher {
 public:
  ConfigWatcher(ServerPool& servers, StatusReporter& reporter, std::vector<std::string> selectors,
                InitialConfigs initial);
  ~ConfigWatcher();  // Interrupts `servers` permanently and joins the thread.
  ConfigWatcher(const ConfigWatcher&) = delete;
  ConfigWatcher& operator=(const ConfigWatcher&) = delete;

  // Returns a descriptor, owned by the watcher, that is readable while an update is available.
  int update_event_fd() const { return update_event_fd_.get(); }
  // Returns the latest configs, or nullopt if neither they nor the access key have changed since the last call.
  std::optional<ConfigSet> take_update();

 private:
  void run(const std::stop_token& stop, ConfigSet configs, bool from_disk);
  void publish_update(const ConfigSet& configs);

  ServerPool& servers_;
  StatusReporter& reporter_;
  const std::vector<std::string> selectors_;
  const UniqueFd update_event_fd_;
  Mutex mutex_;
  std::optional<ConfigSet> latest_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

// Blocks until one of `fds` is readable or `timeout` expires; a negative timeout never does. Ignores entries of -1.
void wait_readable(std::vector<int> fds, std::chrono::milliseconds timeout);
bool is_readable(int fd);
// Returns the timeout with which wait_readable() ends at the earliest of the times that are set.
std::chrono::milliseconds time_until_first(std::initializer_list<std::optional<SteadyTime>> times);

}  // namespace cc::agent
