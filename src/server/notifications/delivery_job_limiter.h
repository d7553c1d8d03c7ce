// Decides which subscriptions may send now. A run sends the pending messages of one subscription on its own thread.
// That thread mostly waits for the receiver, so there can be many.
//
// Unresponsive receivers cannot exhaust the limit. Those whose latest attempt failed get at most half of it, and the
// last quarter is reserved for first attempts of servers and teams with few active runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace cc::notifications {

// Returns the limit for a process with the given file descriptor limit.
std::size_t max_concurrent_delivery_jobs(std::uint64_t max_open_files);

// Counts the runs for one scheduling pass. Not thread-safe.
class DeliveryJobLimiter {
 public:
  // The strings must outlive the limiter.
  struct Job {
    std::string_view receiver_origin;
    std::string_view team;  // or the application, if it has none
    bool is_failing;        // the latest attempt has failed
  };
  explicit DeliveryJobLimiter(std::size_t max_jobs) : max_jobs_(max_jobs) {}

  bool can_start(const Job& job) const;
  void record_start(const Job& job);

 private:
  std::size_t max_jobs_, job_count_ = 0, failing_job_count_ = 0;
  std::map<std::string_view, std::size_t> jobs_by_origin_, jobs_by_team_;
};

}  // namespace cc::notifications
