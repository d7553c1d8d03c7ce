// Builds responses whose size depends on the configs.
#pragma once

#include <cstdint>
#include <functional>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// Runs `build` with service::run_response_work(). `bytes`: the estimated size. unavailable if a large response does not
// fit into the node's memory for responses.
Task<Result<http::Response>> build_response(service::Context& context, const service::Call& call,
                                            http::Request& request, std::uint64_t bytes,
                                            std::function<Result<http::Response>()> build);

}  // namespace cc::api
