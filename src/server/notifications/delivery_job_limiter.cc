#include "server/notifications/delivery_job_limiter.h"

#include <algorithm>

namespace cc::notifications {

std::size_t max_concurrent_delivery_jobs(std::uint64_t max_open_files) {
  // A run has 3 descriptors, and all runs get a quarter of them. With a DNS lookup it has 2 threads, and the systemd
  // unit of a node allows 4096.
  return static_cast<std::size_t>(std::clamp<std::uint64_t>(max_open_files / 12, 32, 1536));
}

bool DeliveryJobLimiter::can_start(const Job& job) const {
  const std::size_t reserved = max_jobs_ / 4;
  if (job_count_ >= max_jobs_) return false;
  if (job.is_failing) return failing_job_count_ < max_jobs_ / 2 && job_count_ < max_jobs_ - reserved;
  const auto has_few = [&](const std::map<std::string_view, std::size_t>& runs, std::string_view name) {
    const auto found = runs.find(name);
    return found == runs.end() || found->second < reserved / 8;
  };
  return job_count_ < max_jobs_ - reserved ||
         (has_few(jobs_by_origin_, job.receiver_origin) && has_few(jobs_by_team_, job.team));
}

void DeliveryJobLimiter::record_start(const Job& job) {
  ++job_count_;
  if (job.is_failing) ++failing_job_count_;
  ++jobs_by_origin_[job.receiver_origin];
  ++jobs_by_team_[job.team];
}

}  // namespace cc::notifications
