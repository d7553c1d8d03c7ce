#include "server/api/console/file_response.h"

#include <array>
#include <memory>
#include <utility>

#include "net/http/message/compression.h"
#include "net/http/message/etag.h"

namespace cc::api::console {
namespace {

bool accepts_gzip(const http::Request& request) {
  http::AcceptedEncodings accepted;
  accepted.add(request.header("Accept-Encoding"));
  return accepted.accepts_gzip();
}

}  // namespace

std::string_view guess_content_type(std::string_view path) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 13> kTypes{{
      {".js", "text/javascript; charset=utf-8"},
      {".css", "text/css; charset=utf-8"},
      {".html", "text/html; charset=utf-8"},
      {".json", "application/json"},
      {".map", "application/json"},
      {".webmanifest", "application/manifest+json"},
      {".svg", "image/svg+xml"},
      {".png", "image/png"},
      {".gif", "image/gif"},
      {".ico", "image/x-icon"},
      {".woff2", "font/woff2"},
      {".txt", "text/plain; charset=utf-8"},
      {".xml", "application/xml"},
  }};
  for (const auto& [extension, type] : kTypes) {
    if (path.ends_with(extension)) return type;
  }
  return "application/octet-stream";
}

http::Response file_response(const http::Request& request, const EmbeddedFile& file, CachePolicy cache_policy) {
  http::Response response(200);
  response.add_header("Content-Type", guess_content_type(file.path))
      .add_header("Cache-Control",
                  cache_policy == CachePolicy::immutable ? "public, max-age=31536000, immutable" : "no-cache")
      .add_header("ETag", http::format_etag(file.digest))
      .add_header("Referrer-Policy", "same-origin");
  if (http::matches_if_none_match(request.header("If-None-Match"), file.digest)) {
    response.status = 304;
  } else if (accepts_gzip(request)) {
    // Part of the program, and never freed.
    static const auto keep = std::make_shared<const char>();
    response.add_header("Vary", "Accept-Encoding")
        .add_header("Content-Encoding", "gzip")
        .set_shared_body(keep, file.gzip_content);
  } else {
    response.set_body(http::decode_gzip(file.gzip_content));
  }
  return response;
}

}  // namespace cc::api::console
