// Consul's KV store on top of configs: /v1/kv and /v1/txn, compatible with its clients. A key is ENV/APP/CLUSTER/NAME,
// the value is the published content, an index is a revision. Sessions, locks and service discovery are not supported.
// docs/users/consul.md.
#pragma once

#include "server/api/protocol.h"

namespace cc::api::consul {

extern const Protocol kProtocol;

}  // namespace cc::api::consul
