// All jobs that run on the leader only.
#pragma once

#include <functional>
#include <string>

#include "base/clock.h"
#include "server/archive/archive.h"
#include "server/ldap/client.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/io_thread.h"
#include "server/node/leader/leader_job_runner.h"
#include "server/node/monitoring/node_stats.h"
#include "server/node/settings/settings.h"
#include "server/notifications/dispatcher.h"
#include "server/redis/edge_copy.h"
#include "server/service/cluster/fan_out.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// Objects that the jobs use. They must outlive the jobs.
struct LeaderJobContext {
  const Settings& settings;
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  IoThread& io_thread;                          // publishes pending changes
  IoThread& urgent_thread;                      // checks steps, and rolls back
  std::function<std::string()> get_cluster_id;  // "" until there is a cluster; thread-safe
  archive::Archive* archive;                    // null without an archive
  BackupScheduler* backup_scheduler;            // null if scheduled backups are disabled
  notifications::Dispatcher& notification_dispatcher;
  redis::EdgeCopy* edge_copy;  // null without Redis
  service::FanOutDependencies fan_out_sources;
  NodeStats& node_stats;
  std::function<encryption::KeyringPtr()> get_keyring{};  // StateMachine::keyring()
  ldap::Client* ldap = nullptr;                           // null without LDAP
};

// Call it before LeaderJobRunner::start(). Node adds the job that creates the cluster.
void add_leader_jobs(LeaderJobRunner& jobs, const LeaderJobContext& context);

}  // namespace cc::node
