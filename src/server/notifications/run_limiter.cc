#include "server/notifications/run_limiter.h"

#include <algorithm>

namespace cc::notifications {

std::size_t max_concurrent_runs(std::uint64_t max_open_files) {
  // A run has 3 descriptors, and all runs get a quarter of them. With a DNS lookup it has 2 threads, and the systemd
  // unit of a node allows 4096.
  return static_cast<std::size_t>(std::clamp<std::uint64_t>(max_open_files / 12, 32, 1536));
}

bool RunLimiter::can_start(const Run& run) const {
  const std::size_t reserved = max_runs_ / 4;
  if (run_count_ >= max_runs_) return false;
  if (run.is_failing) return failing_run_count_ < max_runs_ / 2 && run_count_ < max_runs_ - reserved;
  const auto has_few = [&](const std::map<std::string_view, std::size_t>& runs, std::string_view name) {
    const auto found = runs.find(name);
    return found == runs.end() || found->second < reserved / 8;
  };
  return run_count_ < max_runs_ - reserved ||
         (has_few(runs_by_server_, run.server) && has_few(runs_by_application_, run.application));
}

void RunLimiter::add(const Run& run) {
  ++run_count_;
  if (run.is_failing) ++failing_run_count_;
  ++runs_by_server_[run.server];
  ++runs_by_application_[run.application];
}

}  // namespace cc::notifications
