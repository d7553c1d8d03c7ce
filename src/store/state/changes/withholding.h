// What a running Experiment withholds, in a form that the overlays can lay out like a change in progress.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "model/changes/change.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// Returns a change with the number 0 for the application's running experiment, if it has one. Its members are the
// withheld instances, and its edits have the content IDs that they get, or 0 for the published one. It has no members
// if a config of its suspect has been published since the experiment began, or is secret.
std::vector<Change> load_withholdings(Database& db, const std::string& environment, const std::string& application);

// Returns what the withheld instances get instead of `published`, or null if the history lacks it.
std::shared_ptr<Release> read_withheld_release(Database& db, const Release& published);

// Marks the configs of the change's running experiment for update_overlays(). Call it before and after an update.
void touch_withheld_configs(ApplyContext& context, const Change& change);
// Ends the change's running experiment, if it has one. Does not write the change.
void interrupt_experiment(ApplyContext& context, Change& change);

}  // namespace cc::state
