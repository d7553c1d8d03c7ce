// Tells a reader whether a rollback, a stop or an experiment has taken something from it. Libraries let such a change
// through, even if it looks like a misspelled key.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"

namespace cc::service {

// Returns true if the instance got such a change of the config at a revision from `first` to `last`, even if later
// changes have followed. `served` is what it gets now, while the release of `published_revision` is published. It
// knows only the changes that the view has seen.
bool was_taken_back(const ServiceContext& services, const InstanceIdentity& instance, const Release& served,
                    Revision published_revision, Revision first, Revision last);

// The releases of one config that a reader has not used yet.
struct SkippedReleases {
  ConfigAddress address;
  Revision first = 0, last = 0;
  std::string applied_md5{};  // If set, they start after the last release with this content instead of at `first`.
};
// Returns true if the history has a rollback among them, and false if it cannot be read now.
Task<bool> has_rollback_in_history(ServiceContext& services, const RequestContext& ctx,
                                   std::vector<SkippedReleases> skipped);

// Asks both, for the configs that another product's client follows, as far as the caller may read them.
Task<bool> includes_rollback(ServiceContext& services, const RequestContext& ctx,
                             std::span<const FollowedConfigs> followed);

}  // namespace cc::service
