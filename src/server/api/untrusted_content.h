// Responses with content written by users.
#pragma once

#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::api {

// Stops browsers from running scripts in the response. It shares the console's host, so a publisher could otherwise
// write a page that acts with the reader's session. MIME sniffing is already disabled for all responses.
inline constexpr std::string_view kSandboxHeaderLine = "Content-Security-Policy: sandbox\r\n";

inline http::Response& add_untrusted_content_headers(http::Response& response, std::string_view content_type) {
  return response.add_header("Content-Type", content_type).add_header_lines(kSandboxHeaderLine);
}

}  // namespace cc::api
