#include "net/http/message/request_parser.h"

#include <algorithm>
#include <limits>

#include <boost/beast/http/error.hpp>

#include "base/text/text.h"
#include "net/http/errors.h"
#include "net/http/message/header_fields.h"

namespace cc::http {
namespace {

namespace beast_http = boost::beast::http;

constexpr std::size_t kMaxFields = 100;
constexpr std::size_t kBodyReserve = 64u << 10;  // memory reserved because of Content-Length alone

bool is_host(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return static_cast<unsigned char>(c) > 0x20 && c != 0x7f && !std::string_view("/?#@\\\"<>,").contains(c);
  });
}

Method to_method(beast_http::verb verb) {
  switch (verb) {
    case beast_http::verb::get:
      return Method::get;
    case beast_http::verb::head:
      return Method::head;
    case beast_http::verb::put:
      return Method::put;
    case beast_http::verb::post:
      return Method::post;
    case beast_http::verb::delete_:
      return Method::delete_;
    case beast_http::verb::options:
      return Method::options;
    default:
      return Method::other;
  }
}

}  // namespace

std::expected<std::size_t, RequestError> HeaderScanner::find_header_end(std::string_view input,
                                                                        const ServerLimits& limits) {
  const auto reject = [](unsigned status, Error cause) {
    return std::unexpected(RequestError{status, std::move(cause)});
  };
  const auto reject_long_line = [&] {
    return reject(414, errors::RequestLineTooLong{.limit = limits.max_header_bytes / 2});
  };
  if (scanned_bytes_ == 0 && !input.empty() && !is_token_character(input.front()))
    return reject(400, errors::NotAnHttpRequest{});
  const std::string_view head = input.substr(0, limits.max_header_bytes);
  for (;;) {
    const auto newline = head.find('\n', scanned_bytes_);
    if (newline == std::string_view::npos) break;
    if (line_count_ == 0 && newline > limits.max_header_bytes / 2) return reject_long_line();
    if (newline == 0 || head[newline - 1] != '\r') return reject(400, errors::HeaderLineWithoutCrlf{});
    if (newline - line_start_ == 1) return newline + 1;
    if (line_count_ > 0 && (head[line_start_] == ' ' || head[line_start_] == '\t'))
      return reject(400, errors::HeaderFieldFolded{});
    if (++line_count_ > kMaxFields + 1) return reject(431, errors::TooManyHeaderFields{.limit = kMaxFields});
    line_start_ = scanned_bytes_ = static_cast<std::uint32_t>(newline + 1);
  }
  scanned_bytes_ = static_cast<std::uint32_t>(head.size());
  if (line_count_ == 0 && scanned_bytes_ > limits.max_header_bytes / 2) return reject_long_line();
  if (input.size() >= limits.max_header_bytes)
    return reject(431, errors::RequestHeaderTooLarge{.limit = limits.max_header_bytes});
  return 0;
}

RequestParser::RequestParser(Request& request, const ServerLimits& limits) : request_(request), limits_(limits) {
  header_limit(static_cast<std::uint32_t>(
      std::min<std::size_t>(limits.max_header_bytes, std::numeric_limits<std::uint32_t>::max() / 2)));
  body_limit(limits.max_body_bytes);
}

bool RequestParser::parse_header(std::string_view header) {
  request_.reserve_headers(header.size());
  error_code error;
  put({header.data(), header.size()}, error);
  if (rejection_) return false;
  if (error || !is_header_done()) {
    reject(error);
    return false;
  }
  in_body_ = true;
  return true;
}

std::size_t RequestParser::parse_body(std::string_view input) {
  std::size_t used = 0;
  while (!is_done() && used < input.size()) {
    error_code error;
    used += put({input.data() + used, input.size() - used}, error);
    if (error == beast_http::error::need_more) {
      // An incomplete chunk header or trailer.
      if (input.size() - used > limits_.max_header_bytes) {
        rejection_ = RequestError{431, errors::ChunkHeaderTooLarge{.limit = limits_.max_header_bytes}};
      }
      return used;
    }
    if (error) {
      if (!rejection_) reject(error);
      return used;
    }
  }
  return used;
}

void RequestParser::reject(unsigned status, Error cause, error_code& error) {
  rejection_ = RequestError{status, std::move(cause)};
  error = beast_http::error::bad_value;
}

void RequestParser::reject(const error_code& error) {
  if (error == beast_http::error::body_limit) {
    rejection_ = RequestError{413, errors::RequestBodyTooLarge{.limit = limits_.max_body_bytes}};
  } else if (error == beast_http::error::header_limit) {
    rejection_ = RequestError{431, errors::RequestHeaderTooLarge{.limit = limits_.max_header_bytes}};
  } else if (error == beast_http::error::bad_version) {
    rejection_ = RequestError{505, errors::HttpVersionNotSupported{}};
  } else {
    rejection_ = RequestError{400, errors::RequestMalformed{.cause = error ? MessageArg(error.message())
                                                                           : MessageArg(errors::RequestEndsEarly{})}};
  }
}

void RequestParser::on_request_impl(beast_http::verb verb, string_view method, string_view target, int version,
                                    error_code& error) {
  is_http11_ = version >= 11;
  request_.method = to_method(verb);
  if (verb == beast_http::verb::unknown)
    return reject(501, errors::HttpMethodUnknown{.method = std::string_view(method.data(), method.size())}, error);
  set_target({target.data(), target.size()}, error);
}

void RequestParser::set_target(std::string_view target, error_code& error) {
  target = target.substr(0, target.find('#'));  // a fragment, which clients should not send
  // Absolute form, as clients send it to proxies.
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (target.size() <= scheme.size() || !equals_ignore_case(target.substr(0, scheme.size()), scheme)) continue;
    target.remove_prefix(scheme.size());
    const auto end = target.find_first_of("/?");
    if (end == std::string_view::npos || target[end] != '/') request_.target = "/";
    if (end != std::string_view::npos) request_.target += target.substr(end);
    return;
  }
  if (!target.starts_with('/') && target != "*" && request_.method != Method::other)
    return reject(400, errors::RequestTargetNotAPath{}, error);
  request_.target = target;
}

void RequestParser::on_field_impl(beast_http::field field, string_view name_, string_view value_, error_code& error) {
  if (in_body_) return;  // ignore fields in a trailer
  const std::string_view name(name_.data(), name_.size());
  const std::string_view value(value_.data(), value_.size());
  switch (field) {
    case beast_http::field::host:
      if (++host_header_count_ > 1 || !is_host(value)) return reject(400, errors::HostHeaderInvalid{}, error);
      break;
    case beast_http::field::content_length:
      if (has_content_length_ || has_transfer_encoding_ || value.contains(','))
        return reject(400, errors::BodyLengthGivenTwice{}, error);
      has_content_length_ = true;
      break;
    case beast_http::field::transfer_encoding:
      if (has_content_length_ || has_transfer_encoding_) return reject(400, errors::BodyLengthGivenTwice{}, error);
      if (!is_http11_) return reject(400, errors::TransferEncodingInHttp10{}, error);
      if (!equals_ignore_case(value, "chunked")) return reject(501, errors::TransferEncodingNotSupported{}, error);
      has_transfer_encoding_ = true;
      break;
    case beast_http::field::expect:
      if (!equals_ignore_case(value, "100-continue")) return reject(417, errors::ExpectationNotSupported{}, error);
      expects_continue_ = is_http11_;
      break;
    case beast_http::field::accept_encoding:
      accepted_encodings_.add(value);
      break;
    default:
      if (equals_ignore_case(name, "X-Request-Id") && is_valid_request_id(value)) request_.request_id = value;
      break;
  }
  request_.add_header(name, value);
}

void RequestParser::on_header_impl(error_code& error) {
  if (is_http11_ && host_header_count_ == 0) return reject(400, errors::HostHeaderMissing{}, error);
  request_.keep_alive = keep_alive();
}

void RequestParser::on_body_init_impl(const boost::optional<std::uint64_t>& length, error_code&) {
  if (length) request_.body.reserve(static_cast<std::size_t>(std::min<std::uint64_t>(*length, kBodyReserve)));
}

std::size_t RequestParser::on_body_impl(string_view body, error_code&) {
  request_.body.append(body.data(), body.size());
  return body.size();
}

std::size_t RequestParser::on_chunk_body_impl(std::uint64_t, string_view body, error_code&) {
  request_.body.append(body.data(), body.size());
  return body.size();
}

}  // namespace cc::http
