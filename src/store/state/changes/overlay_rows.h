// Maintains the table `overlay`, from which the views are built. Handlers write only changes and releases, and mark
// their configs in ApplyContext::touched_configs.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "model/types.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

// Returns the tombstone that stands for a config that has never existed, or was purged. Its revision is 0.
std::shared_ptr<Release> make_absent_release(const std::string& address);
// Returns the latest release or tombstone of the config, without its overlay, or else make_absent_release().
std::shared_ptr<Release> read_latest_release(Database& db, const std::string& address);

// Sets Release::overlay if the config has one, or Release::load_error if an edit does not match its checksum. A
// tombstone becomes secret if a change creates the config as a secret. Throws InvariantViolation if the rows are
// inconsistent.
void load_overlay(Database& db, Release& published);
// Likewise, but inconsistent rows set Release::load_error too.
void load_overlay_or_mark(Database& db, Release& published);

// Returns the content ID of the config's latest release, given the revision of that release.
Revision find_published_content_id(Database& db, const std::string& address, Revision release_revision);

// Partitions the changes into groups that overlap each other, directly or through others. The result points into
// `changes`.
std::vector<std::vector<const Change*>> group_overlapping(std::span<const Change> changes);

// Runs at the end of each command. For each touched config, and those connected to it by overlapping changes, it stores
// which instance gets which content from now on, and notifies the views.
void update_overlays(ApplyContext& context);
// Ends a restore in place of update_overlays(). It rebuilds the overlays of all changes in progress, and notifies each
// instance again, because it may have received later content.
void restart_overlays(ApplyContext& context);

}  // namespace cc::state
