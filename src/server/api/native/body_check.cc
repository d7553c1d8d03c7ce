#include "server/api/native/body_check.h"

#include <algorithm>
#include <array>
#include <string>

#include <boost/json.hpp>

#include "base/text/decode_text.h"
#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "server/api/native/errors.h"

namespace cc::api::native {
namespace {

std::string request_media_type(const http::Request& request) {
  const std::string_view type = request.header("Content-Type");
  return to_ascii_lower(trim(type.substr(0, type.find(';'))));
}

// "" if there is none.
std::string request_charset(const http::Request& request) {
  const std::string type = to_ascii_lower(trim(request.header("Content-Type")));
  constexpr std::string_view kCharset = "charset=";
  const std::size_t at = type.find(kCharset);
  if (at == std::string::npos) return {};
  std::string charset = type.substr(at + kCharset.size());
  charset.resize(std::min(charset.find(';'), charset.size()));
  std::erase(charset, '"');
  return std::string(trim(charset));
}

// Many clients send any file with the content type of a form: `curl --data-binary`, Python's urllib. A real form, and a
// file whose lines were joined by `curl -d`, has no line end, and has names with values.
bool is_form(std::string_view body) {
  return !body.contains('\n') && body.contains('=');
}

Result<> check_coding(const http::Request& request) {
  const std::string coding = to_ascii_lower(trim(request.header("Content-Encoding")));
  if (coding.empty() || coding == "identity") return {};
  return fail(errors::BodyIsCompressed{.coding = coding});
}

}  // namespace

Result<> reject_json_string_body(const http::Request& request) {
  const std::string type = request_media_type(request);
  const std::string_view body = trim(request.body);
  const bool is_json = type == "application/json" || type.ends_with("+json");
  if (!is_json || !body.starts_with('"')) return {};
  boost::system::error_code parse_error;
  static_cast<void>(boost::json::parse(body, parse_error));
  if (parse_error) return {};
  return fail(errors::BodyIsJsonString{});
}

Result<std::string> take_document_body(http::Request& request) {
  const std::string type = request_media_type(request);
  const bool form = type == "application/x-www-form-urlencoded" && is_form(request.body);
  const bool patch = type.ends_with("-patch+json") || type.ends_with("-patch+yaml");
  if (form || patch || type.starts_with("multipart/")) return fail(errors::BodyIsNotTheContent{.type = type});
  TRYV(reject_json_string_body(request));
  TRYV(check_coding(request));
  constexpr std::array<std::string_view, 5> kUtf8 = {"", "utf-8", "utf8", "us-ascii", "ascii"};
  const std::string charset = request_charset(request);
  // Some HTTP libraries name a charset for any text.
  const bool is_ascii = std::ranges::all_of(request.body, [](unsigned char c) { return c != 0 && c < 0x80; });
  return decode_text(std::move(request.body), is_ascii || std::ranges::count(kUtf8, charset) != 0 ? "" : charset);
}

Result<> validate_zip_body(const http::Request& request) {
  const std::string type = request_media_type(request);
  if (type.starts_with("multipart/")) return fail(errors::BodyIsNotTheContent{.type = type});
  return check_coding(request);
}

}  // namespace cc::api::native
