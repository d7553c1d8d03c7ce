// Watches configs on its own thread, and gives the program the newest ones.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "client/agent/configs.h"
#include "client/agent/last_copy.h"
#include "client/agent/reporter.h"

namespace cc::agent {

struct FirstConfigs {
  Configs configs;
  bool from_disk = false;  // no server was reached
};

// Reads all of `names`. If no server answers, or only with older configs than those of the last copy, it retries for
// `start_timeout` and then uses the last copy. Returns unavailable if there is no copy, and permanent errors, such as a
// wrong access key, immediately. `stop`: a file descriptor that becomes readable when the program must exit (-1: none).
// This also returns unavailable. It does not save the copy.
Result<FirstConfigs> first_configs(ServerPool& servers, const std::vector<std::string>& names, const LastCopy& copy,
                                   std::chrono::milliseconds start_timeout, int stop);

// Also saves changes in the last copy, and has the reports repeated when a node may have lost them. The servers and the
// reporter must outlive this.
class ConfigWatcher {
 public:
  ConfigWatcher(ServerPool& servers, Reporter& reporter, std::vector<std::string> names, LastCopy copy,
                FirstConfigs first);
  ~ConfigWatcher();  // cancels a waiting request
  ConfigWatcher(const ConfigWatcher&) = delete;
  ConfigWatcher& operator=(const ConfigWatcher&) = delete;

  int readable_when_changed() const { return changed_; }  // a file descriptor
  std::optional<Configs> take();                          // the newest configs if they have changed since the last call

 private:
  void run(const std::stop_token& stop, Configs configs, bool from_disk);
  void tell(const Configs& configs);

  ServerPool& servers_;
  Reporter& reporter_;
  const std::vector<std::string> names_;
  const LastCopy copy_;
  const int changed_;
  std::mutex mutex_;
  std::optional<Configs> newest_;
  std::jthread thread_;
};

// Waits until one of the file descriptors is readable, or until the time is over. Ignores -1.
void wait_readable(std::vector<int> fds, std::chrono::milliseconds limit);
bool is_readable(int fd);

}  // namespace cc::agent
