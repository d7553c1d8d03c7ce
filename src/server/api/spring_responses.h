// Responses that Apollo's server and Spring Cloud Config have in common: both are based on Spring Boot.
#pragma once

#include <string>

#include "base/result.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api {

// {"timestamp","status","error","message","path"}
http::Response spring_error(const service::Context& context, const Error& error, const http::Request& request);

// The published content, unchanged. Browsers run no scripts in it.
http::Response raw_answer(const ReleasePtr& release);
// The same for a text that was made from a config.
http::Response text_answer(Format format, std::string text);

}  // namespace cc::api
