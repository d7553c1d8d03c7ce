// PUT and GET /probes/{id} expose server/service/cluster/probes.h over HTTP. They are not part of /v1, because the only
// client is cli/servers/cluster/probe_client.h of the same version. As with health checks, there are no rate limits and
// rejections are not audited.
#pragma once

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::probe {

// `services` must outlive the router.
void add_routes(http::Router& router, service::ServiceContext& services);

}  // namespace cc::api::probe
