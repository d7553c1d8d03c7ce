// Responses with content written by users.
#pragma once

#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::api {

// Browsers run no scripts in it. Otherwise a user who may publish could write a page that acts with the reader's
// session: it has the same host as the web console. All responses already forbid browsers to guess another type.
inline constexpr std::string_view kUserContent = "Content-Security-Policy: sandbox\r\n";

inline http::Response& mark_user_content(http::Response& response, std::string_view type) {
  return response.header("Content-Type", type).header_lines(kUserContent);
}

}  // namespace cc::api
