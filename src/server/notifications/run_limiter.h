// Decides which subscriptions may send now. A run sends the pending messages of one subscription on its own thread.
// That thread mostly waits for the receiver, so there can be many.
//
// Unresponsive receivers cannot exhaust the limit. Those whose latest attempt failed get at most half of it, and the
// last quarter is reserved for first attempts of servers and applications with few active runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace cc::notifications {

// Returns the limit for a process with the given file descriptor limit.
std::size_t max_concurrent_runs(std::uint64_t max_open_files);

// Counts the runs for one scheduling pass. Not thread-safe.
class RunLimiter {
 public:
  // The strings must outlive the limiter.
  struct Run {
    std::string_view server, application;
    bool is_failing;  // the latest attempt has failed
  };
  explicit RunLimiter(std::size_t max_runs) : max_runs_(max_runs) {}

  bool can_start(const Run& run) const;
  void add(const Run& run);

 private:
  std::size_t max_runs_, run_count_ = 0, failing_run_count_ = 0;
  std::map<std::string_view, std::size_t> runs_by_server_, runs_by_application_;
};

}  // namespace cc::notifications
