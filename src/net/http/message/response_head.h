// Serializes the status line and headers of a response.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::http {

std::string_view reason_phrase(unsigned status) noexcept;  // Returns "" for an unknown status.

// Formats a time as in "Sun, 06 Nov 1994 08:49:37 GMT".
std::string format_http_date(std::chrono::sys_seconds time);

bool is_bodyless_status(unsigned status) noexcept;  // Returns true for 1xx, 204 and 304.

// How the Connection header announces whether the connection stays open.
enum class ConnectionHeader { omitted, keep_alive, close };

struct ResponseHeadOptions {
  std::string_view request_id;
  std::string_view date;
  ConnectionHeader connection = ConnectionHeader::omitted;
  bool chunked = false;          // Sends Transfer-Encoding instead of Content-Length.
  bool close_delimited = false;  // Sends no length, because closing the connection ends the body.
};

// Appends the status line, all headers and the final empty line. Cache-Control defaults to "private, no-cache".
void append_response_head(std::string& out, const Response& response, const ResponseHeadOptions& options);

}  // namespace cc::http
