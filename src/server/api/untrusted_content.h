// Responses with content written by users.
#pragma once

#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::api {

// Browsers run no scripts in it. Otherwise a user who may publish could write a page that acts with the reader's
// session: it has the same host as the web console. All responses already forbid browsers to guess another type.
inline constexpr std::string_view kSandboxHeaderLine = "Content-Security-Policy: sandbox\r\n";

inline http::Response& mark_untrusted_content(http::Response& response, std::string_view content_type) {
  return response.add_header("Content-Type", content_type).add_header_lines(kSandboxHeaderLine);
}

}  // namespace cc::api
