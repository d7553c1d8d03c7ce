// Responses that Apollo's server and Spring Cloud Config have in common: both are based on Spring Boot.
#pragma once

#include "base/result.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// {"timestamp","status","error","message","path"}
http::Response spring_error_response(const service::ServiceContext& services, const Error& error,
                                     const http::Request& request);

// 200 with the headers for a text in this format, and without a body. Browsers run no scripts in it.
http::Response make_empty_content_response(Format format);
// The same with the published content, unchanged.
http::Response raw_content_response(const ReleasePtr& release);

}  // namespace cc::api
