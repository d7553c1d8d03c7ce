// The responses of a node that has no cluster yet, with the reason.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/http/router.h"
#include "store/consensus/log.h"

namespace cc::node {

// Explains why the node has no cluster yet. `is_joining` means that it is waiting for an operator to add it.
LocalizedMessage not_ready_reason(const consensus::Status& status, bool is_joining);

Error not_ready_error(const LocalizedMessage& reason);

// /livez responds with 200, /readyz with 503 and the reason, everything else with unavailable.
void add_not_ready_routes(http::Router& router, const std::function<LocalizedMessage()>& get_reason);

}  // namespace cc::node
