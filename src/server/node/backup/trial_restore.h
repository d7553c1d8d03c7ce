// The most thorough verification of a backup: restores it into a temporary directory, starts a node on it, and sends it
// requests.
#pragma once

#include <stop_token>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/backup/backup.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Requires that verify_backup() has succeeded, and space in `scratch_dir` for three copies of the state. The trial node
// needs as much memory as any other. It connects to no peer, database or cache, and listens only locally. Fails with
// unavailable once `stop` is requested.
Result<> run_trial_restore(const Settings& settings, const backup::StorageFileRef& backup, const Path& scratch_dir,
                           const Clock& clock, const backup::ProgressCallback& on_progress = {},
                           const std::stop_token& stop = {});

}  // namespace cc::node
