// The parameter ?dc= of a request.
#pragma once

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::consul {

// Passes requests to `handler` unless they name a data center that this installation is not. Otherwise a write for one
// data center would replace the value of another.
http::Handler in_datacenter(service::Context& context, http::Handler handler);

}  // namespace cc::api::consul
