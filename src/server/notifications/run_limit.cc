#include "server/notifications/run_limit.h"

#include <algorithm>

namespace cc::notifications {

std::size_t max_runs_for(std::uint64_t open_files) {
  // A run has 3 descriptors, and all runs get a quarter of them. With a DNS lookup it has 2 threads, and the systemd
  // unit of a node allows 4096.
  return static_cast<std::size_t>(std::clamp<std::uint64_t>(open_files / 12, 32, 1536));
}

bool RunLimit::allows(const Run& run) const {
  const std::size_t kept = max_ / 4;
  if (all_ >= max_) return false;
  if (run.failing) return failing_ < max_ / 2 && all_ < max_ - kept;
  const auto has_few = [&](const std::map<std::string_view, std::size_t>& runs, std::string_view name) {
    const auto found = runs.find(name);
    return found == runs.end() || found->second < kept / 8;
  };
  return all_ < max_ - kept || (has_few(of_server_, run.server) && has_few(of_application_, run.application));
}

void RunLimit::add(const Run& run) {
  ++all_;
  if (run.failing) ++failing_;
  ++of_server_[run.server];
  ++of_application_[run.application];
}

}  // namespace cc::notifications
