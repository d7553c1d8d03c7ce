// What a migration stores beside the published contents: docs/decisions/0081-what-a-move-brings-along.md.
#pragma once

#include <string>

#include "base/result.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/gray/rollout.h"

namespace cc::state {

// Checks the origin and the earlier releases of `item`, which must outlive `planned`.
Result<> plan_imported_history(ApplyContext& context, const log::PublishConfigs::Item& item, PlannedRelease& planned);
// Writes the earlier releases that are newer than the history here, and sets PlannedRelease::by. The times of a config
// never decrease, and are never after that of the command. requires: RolloutGate::plan()
void store_imported_history(ApplyContext& context, PlannedRelease& planned);

// Notes the latest release of the config as that of its last import, or forgets a deleted config.
void record_import(ApplyContext& context, const std::string& address, const std::string& source);

}  // namespace cc::state
