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
  std::function<std::vector<Timestamp>(const std::vector<std::string>& ids)>
      query_last_used;  // service::query_cluster_key_usage()
};

// Stores the uses only if one of them is the first of its access key, or an hour later than the stored one.
Result<> check_access_keys(const AccessKeyMonitorDependencies& dependencies, const std::stop_token& stop);

// Does that once a minute, until a stop is requested.
void run_access_key_monitor(const AccessKeyMonitorDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
