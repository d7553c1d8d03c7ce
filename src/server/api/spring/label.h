// Resolves a request's label, which is a Git branch in Spring's server and a cluster here.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "server/service/reads/property_sources.h"

namespace cc::api::spring {

// Returns the cluster that the label in `request.cluster` is mapped to, or else the one of the same name. "main" and
// "master" mean "default" unless one of the applications has such a cluster. Fails with not_found if none has the
// cluster, so that a client with several labels tries the next. Requires that service::authorize_property_sources()
// succeeded.
Task<Result<std::string>> resolve_label(service::ServiceContext& services, const service::RequestContext& ctx,
                                        const service::PropertySourcesRequest& request);

}  // namespace cc::api::spring
