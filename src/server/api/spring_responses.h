// Responses that Apollo's server and Spring Cloud Config have in common: both are based on Spring Boot.
#pragma once

#include "base/result.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// Renders Spring Boot's error object: {"timestamp","status","error","message","path"}.
http::Response spring_error_response(const service::ServiceContext& services, const Error& error,
                                     const http::Request& request);

// Runs the handler of a read or a report. Renders any Error, and marks the response if the node is stale.
Task<http::Response> run_spring_handler(const service::ServiceContext& services, const http::Request& request,
                                        Task<Result<http::Response>> handler);

// Returns a 200 response with the headers for `format` and no body. The headers stop browsers from running scripts.
http::Response make_empty_content_response(ConfigFormat format);
// Like make_empty_content_response(), with the unmodified content of `release` as the body.
http::Response raw_content_response(const ReleasePtr& release);

}  // namespace cc::api
