// Stores the history that a migration imports with each config. See docs/decisions/0081-what-a-migration-imports.md.
#pragma once

#include <string>

#include "base/result.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/publish.h"

namespace cc::state {

// Checks the origin and the earlier releases of `item`, which must outlive `planned_release`.
Result<> plan_imported_history(ApplyContext& context, const log::PublishConfigs::Item& item,
                               PlannedRelease& planned_release);
// Writes the imported releases that are newer than the local history, and sets PlannedRelease::authorship. Their times
// are clamped so that they never decrease or exceed the command's time.
// Call it only for releases that are published at once: a rollback skips the steps, so content that would need them
// must not enter the history.
void store_imported_history(ApplyContext& context, PlannedRelease& planned_release);

// Records the config's latest release as its last import, or removes that record if the config is deleted.
void record_import(ApplyContext& context, const std::string& address, const std::string& source);

}  // namespace cc::state
