// Validates the ?dc= parameter.
#pragma once

#include <optional>

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::consul {

// Returns an error response if the request names a datacenter other than this installation. Otherwise a write for one
// datacenter would overwrite the value of another.
std::optional<http::Response> reject_unknown_datacenter(service::ServiceContext& services,
                                                        const http::Request& request);
// Wraps `handler` with reject_unknown_datacenter().
http::Handler with_datacenter_check(service::ServiceContext& services, http::Handler handler);

}  // namespace cc::api::consul
