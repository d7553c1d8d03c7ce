// Parses requests with Beast, and checks what Beast does not.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include <boost/beast/http/basic_parser.hpp>

#include "net/http/message/compression.h"
#include "net/http/message/request_response.h"
#include "net/http/server.h"

namespace cc::http {

// The reason why a request is rejected before it reaches a handler.
struct RequestError {
  unsigned status = 400;
  Error error;
};

// Finds the end of a request's header incrementally, scanning each byte only once however slowly the bytes arrive.
class HeaderScanner {
 public:
  // `input` holds all bytes of the request so far. Returns the size of the header including its final empty line, 0 if
  // more bytes are needed, or an error if it is malformed or exceeds `limits`.
  std::expected<std::size_t, RequestError> find_header_end(std::string_view input, const ServerLimits& limits);

 private:
  std::uint32_t line_start_ = 0;     // The offset of the current line.
  std::uint32_t scanned_bytes_ = 0;  // The search for the next line feed resumes here.
  std::uint32_t line_count_ = 0;
};

// Parses one request. The header must be passed whole, but the body may arrive in chunks.
class RequestParser : public boost::beast::http::basic_parser<true> {
 public:
  // Fills in `request`. Both arguments must outlive the parser.
  RequestParser(Request& request, const ServerLimits& limits);

  // Parses the range that HeaderScanner found. If it returns false, rejection() gives the reason.
  bool parse_header(std::string_view header);
  // Returns the number of bytes consumed. Pass the remainder again with more input. Errors are reported by rejection().
  std::size_t parse_body(std::string_view input);

  bool is_complete() const { return is_done(); }
  const std::optional<RequestError>& rejection() const { return rejection_; }
  bool expects_continue() const { return expects_continue_; }
  std::uint64_t declared_body_size() const { return content_length().value_or(0); }
  bool is_http11() const { return is_http11_; }
  AcceptedEncodings accepted_encodings() const { return accepted_encodings_; }

 private:
  using error_code = boost::system::error_code;
  using string_view = boost::beast::string_view;

  void on_request_impl(boost::beast::http::verb verb, string_view method, string_view target, int version,
                       error_code& error) override;
  void on_response_impl(int, string_view, int, error_code&) override {}
  void on_field_impl(boost::beast::http::field field, string_view name, string_view value, error_code& error) override;
  void on_header_impl(error_code& error) override;
  void on_body_init_impl(const boost::optional<std::uint64_t>& length, error_code& error) override;
  std::size_t on_body_impl(string_view body, error_code& error) override;
  void on_chunk_header_impl(std::uint64_t, string_view, error_code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t remaining_bytes, string_view body, error_code& error) override;
  void on_finish_impl(error_code&) override {}

  void reject(unsigned status, Error cause, error_code& error);
  void reject(const error_code& error);
  void set_target(std::string_view target, error_code& error);

  Request& request_;
  const ServerLimits& limits_;
  std::optional<RequestError> rejection_;
  AcceptedEncodings accepted_encodings_;
  unsigned host_header_count_ = 0;
  bool is_http11_ = false;
  bool in_body_ = false;
  bool has_content_length_ = false;
  bool has_transfer_encoding_ = false;
  bool expects_continue_ = false;
};

}  // namespace cc::http
