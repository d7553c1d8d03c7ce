// The parameter ?dc= of a request.
#pragma once

#include <optional>

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::consul {

// The refusal of a request that names a data center that this installation is not. Otherwise a write for one data
// center would replace the value of another.
std::optional<http::Response> reject_unknown_datacenter(service::ServiceContext& services,
                                                        const http::Request& request);
// Passes all other requests to `handler`.
http::Handler with_datacenter_check(service::ServiceContext& services, http::Handler handler);

}  // namespace cc::api::consul
