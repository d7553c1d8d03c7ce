// All jobs that run on the leader only.
#pragma once

#include <functional>
#include <string>

#include "base/clock.h"
#include "server/archive/archive.h"
#include "server/ldap/client.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/io_thread.h"
#include "server/node/leader/leader_jobs.h"
#include "server/node/monitoring/counters.h"
#include "server/node/settings/settings.h"
#include "server/notifications/dispatcher.h"
#include "server/redis/edge_copy.h"
#include "server/service/cluster/fan_out.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// Objects that the jobs use. They must outlive the jobs.
struct JobContext {
  const Settings& settings;
  const Clock& clock;
  consensus::Log& log;
  const state::Queries& queries;
  IoThread& io_thread;                         // publishes scheduled changes, and checks steps of gray releases
  std::function<std::string()> cluster_id;  // "" until there is a cluster; thread-safe
  archive::Archive* archive;                // null without an archive
  BackupScheduler* backups;                // null if scheduled backups are disabled
  notifications::Dispatcher& notifications;
  redis::EdgeCopy* edge_copy;  // null without Redis
  service::FanOutSources fan_out;
  Counters& counters;
  std::function<encryption::KeyringPtr()> keyring{};  // StateMachine::keyring()
  ldap::Client* ldap = nullptr;                    // null without a directory
};

// Call it before LeaderJobs::start(). Node adds the job that creates the cluster.
void add_leader_jobs(LeaderJobs& jobs, const JobContext& context);

}  // namespace cc::node
