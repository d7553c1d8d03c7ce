// Tells a reader whether a rollback, a stop or an experiment has taken something from it. Libraries let such a change
// through, even if it looks like a misspelled key.
#pragma once

#include "model/types.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"

namespace cc::service {

// Returns true if the instance got such a change of the config at a revision from `first` to `last`, even if later
// changes have followed. `served` is what it gets now, while the release of `published_revision` is published.
bool was_taken_back(const ServiceContext& services, const InstanceIdentity& instance, const Release& served,
                    Revision published_revision, Revision first, Revision last);
// The same for the configs that another product's client follows, as far as the caller may read them.
bool includes_rollback(const ServiceContext& services, const RequestContext& ctx, const FollowedConfigs& followed);

}  // namespace cc::service
