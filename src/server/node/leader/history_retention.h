// Deletes old history from the nodes' state. A job of the leader: history is part of the state, so deletions go through
// the log.
#pragma once

#include <stop_token>

#include "base/clock.h"
#include "server/node/leader/job_list.h"
#include "store/proto/command.pb.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// Returns the command that deletes `expired`, and stores the position of the archive.
log::Command make_purge_command(const state::Queries::PurgeCandidates& expired, const state::ArchiveProgress& archived,
                                Timestamp now);

// Returns the limits of history. Without an archive, deleted history is lost, so only the limits that the operator has
// set apply.
state::Queries::RetentionPolicy make_history_retention_policy(const Settings& settings);

// Periodically, until a stop is requested: stores the position of the archive in the state, and deletes history that
// is older than the retention and was archived at the previous run. The age is measured by the cluster clock
// (store/state/cluster_clock.h), which this job advances.
void run_history_retention(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
