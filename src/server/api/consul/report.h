// Takes the reports of our Spring Boot starter, which names a config by its key or a prefix, and its content by an
// index.
#pragma once

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api::consul {

Task<http::Response> handle_report(service::ServiceContext& services, const http::Request& request);

}  // namespace cc::api::consul
