#include "net/http/message/response_head.h"

#include <array>
#include <charconv>

#include <fmt/chrono.h>
#include <fmt/format.h>

namespace cc::http {
namespace {

void append_number(std::string& out, std::uint64_t number) {
  std::array<char, 20> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
  out.append(digits.data(), end);
}

}  // namespace

std::string_view reason_phrase(unsigned status) noexcept {
  switch (status) {
    case 100:
      return "Continue";
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 202:
      return "Accepted";
    case 204:
      return "No Content";
    case 206:
      return "Partial Content";
    case 301:
      return "Moved Permanently";
    case 302:
      return "Found";
    case 303:
      return "See Other";
    case 304:
      return "Not Modified";
    case 307:
      return "Temporary Redirect";
    case 308:
      return "Permanent Redirect";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 406:
      return "Not Acceptable";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 411:
      return "Length Required";
    case 412:
      return "Precondition Failed";
    case 413:
      return "Content Too Large";
    case 414:
      return "URI Too Long";
    case 415:
      return "Unsupported Media Type";
    case 417:
      return "Expectation Failed";
    case 422:
      return "Unprocessable Content";
    case 428:
      return "Precondition Required";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 502:
      return "Bad Gateway";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "";
  }
}

std::string format_http_date(std::chrono::sys_seconds time) {
  return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(std::chrono::system_clock::to_time_t(time)));
}

bool is_bodyless_status(unsigned status) noexcept {
  return status < 200 || status == 204 || status == 304;
}

void append_response_head(std::string& out, const Response& response, const ResponseHeadOptions& options) {
  out += "HTTP/1.1 ";
  append_number(out, response.status);
  out += ' ';
  out += reason_phrase(response.status);
  out += "\r\n";
  out += response.header_lines();
  if (options.chunked) {
    out += "Transfer-Encoding: chunked\r\n";
  } else if (!options.close_delimited && !is_bodyless_status(response.status)) {
    out += "Content-Length: ";
    append_number(out, response.body().size());
    out += "\r\n";
  }
  // A proxy with a cache would otherwise give a config to callers who may not read it, and after its next change.
  if (!response.header_lines().contains("Cache-Control: ")) out += "Cache-Control: private, no-cache\r\n";
  // Prevents browsers from guessing another content type.
  out += "X-Content-Type-Options: nosniff\r\nDate: ";
  out += options.date;
  out += "\r\nX-Request-Id: ";
  out += options.request_id;
  switch (options.connection) {
    case ConnectionHeader::omitted:
      out += "\r\n\r\n";
      break;
    case ConnectionHeader::keep_alive:
      out += "\r\nConnection: keep-alive\r\n\r\n";
      break;
    case ConnectionHeader::close:
      out += "\r\nConnection: close\r\n\r\n";
      break;
  }
}

}  // namespace cc::http
