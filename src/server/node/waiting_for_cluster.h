// The responses of a node that has no cluster yet, with the reason.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/http/router.h"
#include "store/consensus/log.h"

namespace cc::node {

// Why the node has no cluster yet, as text. `joins`: it waits to be added by an operator.
Phrase waits_for(const consensus::Status& log, bool joins);

Error not_serving(const Phrase& waits_for);

// /livez responds with 200, /readyz with 503 and the reason, everything else with unavailable.
void add_waiting_routes(http::Router& router, const std::function<Phrase()>& waits_for);

}  // namespace cc::node
