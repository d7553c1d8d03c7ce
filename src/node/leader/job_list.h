// All jobs that run on the leader only.
#pragma once

#include <functional>
#include <string>

#include "archive/archive.h"
#include "base/clock.h"
#include "consensus/log.h"
#include "node/backup/scheduled_backups.h"
#include "node/io_thread.h"
#include "node/leader/leader_jobs.h"
#include "node/settings/settings.h"
#include "notifications/retrying_sender.h"
#include "redis/edge_copy.h"
#include "state/queries/queries.h"

namespace cc::node {

// Objects that the jobs use. They must outlive the jobs.
struct JobContext {
  const Settings& settings;
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  IoThread& thread;                         // publishes scheduled changes, and checks steps of gray releases
  std::function<std::string()> cluster_id;  // "" until there is a cluster; thread-safe
  archive::Archive* archive;                // null without an archive
  ScheduledBackups* backups;                // null if scheduled backups are disabled
  notifications::RetryingSender& notifications;
  redis::EdgeCopy* edge;  // null without Redis
};

// Call it before LeaderJobs::start(). Node adds the job that creates the cluster.
void add_leader_jobs(LeaderJobs& jobs, const JobContext& context);

}  // namespace cc::node
