// The header of a response as bytes.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "net/http/message/request_response.h"

namespace cc::http {

std::string_view reason_phrase(unsigned status) noexcept;  // "Not Found"; "" for an unknown status

// "Sun, 06 Nov 1994 08:49:37 GMT"
std::string format_http_date(std::chrono::sys_seconds time);

bool is_bodyless_status(unsigned status) noexcept;  // 1xx, 204, 304

// How the Connection header announces whether the connection stays open.
enum class ConnectionHeader { omitted, keep_alive, close };

struct ResponseHeadOptions {
  std::string_view request_id;
  std::string_view date;
  ConnectionHeader connection = ConnectionHeader::omitted;
  bool chunked = false;          // Transfer-Encoding instead of Content-Length
  bool close_delimited = false;  // without length: the body ends with the connection
};

// Appends the status line, the headers of the response, and those for `options`.
void append_response_head(std::string& out, const Response& response, const ResponseHeadOptions& options);

}  // namespace cc::http
