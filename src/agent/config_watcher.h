// Watches configs on its own thread, and gives the program the latest ones.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "agent/config_set.h"
#include "agent/disk_cache.h"
#include "agent/status_reporter.h"
#include "base/mutex.h"

namespace cc::agent {

struct InitialConfigs {
  ConfigSet configs;
  bool from_disk = false;  // no server was reached
};

// Reads all of `selectors`. If no server answers, or only with older configs than those of the last copy, it retries
// for `start_timeout` and then uses the last copy. Returns unavailable if there is no copy, and permanent errors, such
// as a wrong access key, immediately. `stop_fd`: a file descriptor that becomes readable when the program must exit
// (-1: none). This also returns unavailable. It does not save the copy.
Result<InitialConfigs> load_initial_configs(ServerPool& servers, const std::vector<std::string>& selectors,
                                            const DiskCache& cache, std::chrono::milliseconds start_timeout,
                                            int stop_fd);

// Also saves changes in the last copy, and has the reports repeated when a node may have lost them. The servers and the
// reporter must outlive this.
class ConfigWatcher {
 public:
  ConfigWatcher(ServerPool& servers, StatusReporter& reporter, std::vector<std::string> selectors, DiskCache cache,
                InitialConfigs initial);
  ~ConfigWatcher();  // cancels a waiting request
  ConfigWatcher(const ConfigWatcher&) = delete;
  ConfigWatcher& operator=(const ConfigWatcher&) = delete;

  int change_fd() const { return change_fd_; }  // a file descriptor
  std::optional<ConfigSet> take_update();       // the latest configs if they have changed since the last call

 private:
  void run(const std::stop_token& stop, ConfigSet configs, bool from_disk);
  void publish_update(const ConfigSet& configs);

  ServerPool& servers_;
  StatusReporter& reporter_;
  const std::vector<std::string> selectors_;
  const DiskCache cache_;
  const int change_fd_;
  Mutex mutex_;
  std::optional<ConfigSet> latest_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

// Waits until one of the file descriptors is readable, or until the time is over. Ignores -1.
void wait_readable(std::vector<int> fds, std::chrono::milliseconds timeout);
bool is_readable(int fd);

}  // namespace cc::agent
