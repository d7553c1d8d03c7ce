// Responses that Apollo's server and Spring Cloud Config have in common: both are based on Spring Boot.
#pragma once

#include "base/result.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// {"timestamp","status","error","message","path"}
http::Response spring_error(const service::Context& context, const Error& error, const http::Request& request);

// 200 with the headers for a text in this format, and without a body. Browsers run no scripts in it.
http::Response answer_of_format(Format format);
// The same with the published content, unchanged.
http::Response raw_answer(const ReleasePtr& release);

}  // namespace cc::api
