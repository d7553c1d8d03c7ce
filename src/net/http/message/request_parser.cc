#include "net/http/message/request_parser.h"

#include <algorithm>
#include <cstring>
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

Method method_of(beast_http::verb verb) {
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

std::expected<std::size_t, RequestError> HeaderScan::find_end(std::string_view input, const Limits& limits) {
  const auto refuse = [](unsigned status, Error why) { return std::unexpected(RequestError{status, std::move(why)}); };
  const auto refuse_line = [&] { return refuse(414, errors::RequestLineTooLong{.limit = limits.header / 2}); };
  if (scanned_ == 0 && !input.empty() && !is_token_character(input.front()))
    return refuse(400, errors::NotAnHttpRequest{});
  const std::string_view head = input.substr(0, limits.header);
  for (;;) {
    const auto feed = head.find('\n', scanned_);
    if (feed == std::string_view::npos) break;
    if (lines_ == 0 && feed > limits.header / 2) return refuse_line();
    if (feed == 0 || head[feed - 1] != '\r') return refuse(400, errors::HeaderLineWithoutCrlf{});
    if (feed - line_ == 1) return feed + 1;
    if (lines_ > 0 && (head[line_] == ' ' || head[line_] == '\t')) return refuse(400, errors::HeaderFieldFolded{});
    if (++lines_ > kMaxFields + 1) return refuse(431, errors::TooManyHeaderFields{.limit = kMaxFields});
    line_ = scanned_ = static_cast<std::uint32_t>(feed + 1);
  }
  scanned_ = static_cast<std::uint32_t>(head.size());
  if (lines_ == 0 && scanned_ > limits.header / 2) return refuse_line();
  if (input.size() >= limits.header) return refuse(431, errors::RequestHeaderTooLarge{.limit = limits.header});
  return 0;
}

RequestParser::RequestParser(Request& request, const Limits& limits) : request_(request), limits_(limits) {
  header_limit(
      static_cast<std::uint32_t>(std::min<std::size_t>(limits.header, std::numeric_limits<std::uint32_t>::max() / 2)));
  body_limit(limits.body);
}

bool RequestParser::parse_header(std::string_view header) {
  request_.reserve_headers(header.size());
  error_code error;
  put({header.data(), header.size()}, error);
  if (refusal_) return false;
  if (error || !is_header_done()) {
    refuse(error);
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
      if (input.size() - used > limits_.header) {
        refusal_ = RequestError{431, errors::ChunkHeaderTooLarge{.limit = limits_.header}};
      }
      return used;
    }
    if (error) {
      if (!refusal_) refuse(error);
      return used;
    }
  }
  return used;
}

void RequestParser::refuse(unsigned status, Error why, error_code& error) {
  refusal_ = RequestError{status, std::move(why)};
  error = beast_http::error::bad_value;
}

void RequestParser::refuse(const error_code& error) {
  if (error == beast_http::error::body_limit) {
    refusal_ = RequestError{413, errors::RequestBodyTooLarge{.limit = limits_.body}};
  } else if (error == beast_http::error::header_limit) {
    refusal_ = RequestError{431, errors::RequestHeaderTooLarge{.limit = limits_.header}};
  } else if (error == beast_http::error::bad_version) {
    refusal_ = RequestError{505, errors::HttpVersionNotSupported{}};
  } else {
    refusal_ = RequestError{400, errors::RequestMalformed{.cause = error ? ErrorValue(error.message())
                                                                         : ErrorValue(errors::RequestEndsEarly{})}};
  }
}

void RequestParser::on_request_impl(beast_http::verb verb, string_view method, string_view target, int version,
                                    error_code& error) {
  http11_ = version >= 11;
  request_.method = method_of(verb);
  if (verb == beast_http::verb::unknown)
    return refuse(501, errors::HttpMethodUnknown{.method = std::string_view(method.data(), method.size())}, error);
  take_target({target.data(), target.size()}, error);
}

void RequestParser::take_target(std::string_view target, error_code& error) {
  target = target.substr(0, target.find('#'));  // a fragment, which clients should not send
  // Absolute form, as clients send it to proxies.
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (target.size() <= scheme.size() || !equal_ignoring_case(target.substr(0, scheme.size()), scheme)) continue;
    target.remove_prefix(scheme.size());
    const auto end = target.find_first_of("/?");
    if (end == std::string_view::npos || target[end] != '/') request_.target = "/";
    if (end != std::string_view::npos) request_.target += target.substr(end);
    return;
  }
  if (!target.starts_with('/') && target != "*" && request_.method != Method::other)
    return refuse(400, errors::RequestTargetNotAPath{}, error);
  request_.target = target;
}

void RequestParser::on_field_impl(beast_http::field field, string_view name_, string_view value_, error_code& error) {
  if (in_body_) return;  // ignore fields in a trailer
  const std::string_view name(name_.data(), name_.size());
  const std::string_view value(value_.data(), value_.size());
  switch (field) {
    case beast_http::field::host:
      if (++hosts_ > 1 || !is_host(value)) return refuse(400, errors::HostHeaderInvalid{}, error);
      break;
    case beast_http::field::content_length:
      if (has_length_ || has_coding_ || value.contains(',')) return refuse(400, errors::BodyLengthGivenTwice{}, error);
      has_length_ = true;
      break;
    case beast_http::field::transfer_encoding:
      if (has_length_ || has_coding_) return refuse(400, errors::BodyLengthGivenTwice{}, error);
      if (!http11_) return refuse(400, errors::TransferEncodingInHttp10{}, error);
      if (!equal_ignoring_case(value, "chunked")) return refuse(501, errors::TransferEncodingNotSupported{}, error);
      has_coding_ = true;
      break;
    case beast_http::field::expect:
      if (!equal_ignoring_case(value, "100-continue")) return refuse(417, errors::ExpectationNotSupported{}, error);
      expects_continue_ = http11_;
      break;
    case beast_http::field::accept_encoding:
      accepted_.add(value);
      break;
    default:
      if (equal_ignoring_case(name, "X-Request-Id") && is_request_id(value)) request_.request_id = value;
      break;
  }
  request_.add_header(name, value);
}

void RequestParser::on_header_impl(error_code& error) {
  if (http11_ && hosts_ == 0) return refuse(400, errors::HostHeaderMissing{}, error);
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
