// Stores when access keys were last used, and warns of those that expire soon. Runs on the leader.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// These must outlive the job.
struct AccessKeyMonitorDependencies {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  // Service::query_access_key_last_use_times().
  std::function<std::vector<Timestamp>(const std::vector<std::string>& ids)> query_last_use_times;
};

// Runs one round. Usage times are stored only if some key was used for the first time, or an hour after its stored
// time.
Result<> run_access_key_monitor_once(const AccessKeyMonitorDependencies& dependencies, const std::stop_token& stop);

// Calls run_access_key_monitor_once() once a minute until `stop` is requested.
void run_access_key_monitor(const AccessKeyMonitorDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
