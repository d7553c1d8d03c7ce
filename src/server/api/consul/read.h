// GET /v1/kv/…
#pragma once

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/api/consul/served_query_tracker.h"
#include "server/service/context.h"

namespace cc::api::consul {

// `served_queries` must outlive the task.
Task<http::Response> handle_get(service::ServiceContext& services, ServedQueryTracker& served_queries,
                                http::Request& request);

}  // namespace cc::api::consul
