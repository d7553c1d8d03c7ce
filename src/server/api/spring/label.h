// The label of a request: a branch of Git for Spring's server, a cluster here.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "server/service/reads/property_sources.h"

namespace cc::api::spring {

// The cluster that the label `request.cluster` means: the target of its mapping, or the cluster with its name. `main`
// and `master` mean `default` unless one of the applications has such a cluster. not_found if none of them has the
// cluster, so that a client with a list of labels tries the next one. requires: service::authorize_sources() succeeded.
Task<Result<std::string>> resolve_label(service::ServiceContext& services, const service::RequestContext& ctx,
                                        const service::PropertySourcesRequest& request);

}  // namespace cc::api::spring
