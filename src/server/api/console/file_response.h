// Responses with files that are embedded in the program.
#pragma once

#include <cstdint>
#include <string_view>

#include "net/http/message/request_response.h"
#include "server/api/console/embedded_files.h"

namespace cc::api::console {

enum class CachePolicy : std::uint8_t {
  revalidate,  // the browser checks each time whether the file has changed
  immutable,   // the file name changes with its content
};

// Responds with 304, or with 200 and the file, gzipped if the client accepts that. Sets ETag and Referrer-Policy.
http::Response file_response(const http::Request& request, const EmbeddedFile& file, CachePolicy cache_policy);

// The content type for a file name: "text/html; charset=utf-8".
std::string_view guess_content_type(std::string_view path);

}  // namespace cc::api::console
