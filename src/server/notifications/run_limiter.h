// Decides which subscriptions may send now. A run sends the waiting messages of one subscription. It has its own
// thread, which waits for the receiver most of the time, so there can be many.
//
// Receivers that do not answer cannot use up the limit. Those whose latest attempt failed get half of it. For first
// attempts, the last quarter is kept for other servers and other applications.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace cc::notifications {

// The number of concurrent runs in a process that may open so many files.
std::size_t max_concurrent_runs(std::uint64_t max_open_files);

class RunLimiter {
 public:
  // The texts must outlive the limit.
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
