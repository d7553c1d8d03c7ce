// The responses of a node that has no cluster yet, with the reason.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/http/router.h"
#include "store/consensus/log.h"

namespace cc::node {

// Why the node has no cluster yet, as text. `is_joining`: it waits to be added by an operator.
LocalizedMessage not_ready_reason(const consensus::Status& status, bool is_joining);

Error not_ready_error(const LocalizedMessage& reason);

// /livez responds with 200, /readyz with 503 and the reason, everything else with unavailable.
void add_not_ready_routes(http::Router& router, const std::function<LocalizedMessage()>& get_reason);

}  // namespace cc::node
