// Consul's KV store on top of configs: /v1/kv and /v1/txn, compatible with its clients. A key is ENV/APP/CLUSTER/NAME,
// the value is the published content, an index is a revision. Sessions, locks and service discovery are not supported.
// docs/users/consul.md.
#pragma once

#include "net/http/router.h"
#include "server/api/consul/options.h"
#include "server/api/protocol.h"
#include "server/service/context.h"

namespace cc::api::consul {

// `services` must outlive the router; both belong to one I/O thread.
void add_routes(http::Router& router, service::ServiceContext& services, Options options);

extern const Protocol kProtocol;

}  // namespace cc::api::consul
