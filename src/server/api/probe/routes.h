// PUT and GET /probes/{id}: server/service/cluster/probes.h over HTTP. Only for cli/servers/cluster/probe_client.h of
// the same release, so it is not part of /v1. Rate limits do not apply, and refusals are not audited, as for the health
// checks.
#pragma once

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::probe {

// `services` must outlive the router.
void add_routes(http::Router& router, service::ServiceContext& services);

}  // namespace cc::api::probe
