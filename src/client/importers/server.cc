#include "client/importers/server.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "client/importers/errors.h"
#include "net/http/client/url.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

const json::array kNoItems;
constexpr std::size_t kQuoted = 200;  // length of a quoted error response

std::string_view without_query(std::string_view path) {
  return path.substr(0, path.find('?'));
}

}  // namespace

Result<Server> Server::make(const std::string& url, const std::string& ca_file) {
  const std::size_t host = url.find("://") + 3;
  if (url.find_first_of("@?#") != std::string::npos) {
    return fail(errors::ImportAddressInvalid{});
  }
  const std::size_t slash = url.find('/', host);
  std::string base = slash == std::string::npos ? "" : url.substr(slash);
  while (base.ends_with('/'))
    base.pop_back();
  const std::string origin = url.substr(0, slash);
  TRYV(http::parse_server_url(origin));
  return Server(ca_file, origin, std::move(base));
}

void Server::add_header(std::string name, std::string value) {
  headers_.emplace_back(std::move(name), std::move(value));
}

Result<http::ClientResponse> Server::send(std::string_view method, const std::string& path, std::string_view body,
                                          const Headers& more) {
  curl::Request request{.method = std::string(method), .url = url_ + base_ + path, .headers = headers_, .body = body};
  request.headers.insert(request.headers.end(), more.begin(), more.end());
  TRY(curl::Response response, client_.send(request, options_));
  return http::ClientResponse{
      .status = response.status, .headers = std::move(response.headers), .body = std::move(response.body)};
}

Error Server::refused(const std::string& path, const http::ClientResponse& answer,
                      const std::optional<Phrase>& advice) const {
  const bool denied = answer.status == 401 || answer.status == 403;
  const Code code = denied                 ? Code::permission_denied
                    : answer.status == 404 ? Code::not_found
                    : answer.status >= 500 ? Code::unavailable
                                           : Code::invalid_argument;
  const std::string_view text = trim(answer.body);
  const std::string url = fmt::format("{}{}{}", url_, base_, without_query(path));
  Error error = text.empty() ? Error(errors::ImportSourceRefused{.url = url, .status = answer.status})
                             : Error(errors::ImportSourceRefusedWithText{
                                   .url = url, .status = answer.status, .text = printable(text, kQuoted)});
  error.code = code;
  if (!denied || !advice) return error;
  return std::move(error).with_advice(errors::AfterSemicolon{.text = *advice});
}

Result<std::optional<std::string>> Server::find(const std::string& path, const std::optional<Phrase>& advice) {
  TRY(http::ClientResponse answer, send("GET", path));
  if (answer.status == 404) return std::nullopt;
  if (answer.status != 200) return fail(refused(path, answer, advice));
  return std::move(answer.body);
}

Result<std::optional<json::value>> Server::find_json(const std::string& path, const std::optional<Phrase>& advice) {
  TRY(const std::optional<std::string> text, find(path, advice));
  if (!text) return std::nullopt;
  boost::system::error_code broken;
  json::value value = json::parse(*text, broken);
  if (broken) {
    return fail(errors::ImportResponseNotJson{.url = url_ + base_ + std::string(without_query(path))});
  }
  return value;
}

Result<json::value> Server::get_json(const std::string& path, const std::optional<Phrase>& advice) {
  TRY(std::optional<json::value> value, find_json(path, advice));
  if (value) return *std::move(value);
  return fail(errors::ImportSourceNotFound{.url = url_ + base_ + std::string(without_query(path))});
}

std::string text_of(const json::value& object, std::string_view member) {
  const json::value* const value = object.is_object() ? object.get_object().if_contains(member) : nullptr;
  if (value == nullptr || value->is_null()) return {};
  return value->is_string() ? std::string(value->get_string()) : json::serialize(*value);
}

const json::array& array_of(const json::value& value) {
  return value.is_array() ? value.get_array() : kNoItems;
}

const json::array& array_of(const json::value& object, std::string_view member) {
  const json::value* const value = object.is_object() ? object.get_object().if_contains(member) : nullptr;
  return value != nullptr ? array_of(*value) : kNoItems;
}

bool flag_of(const json::value& object, std::string_view member, std::string_view other) {
  return text_of(object, member) == "true" || text_of(object, other) == "true";
}

}  // namespace cc::importers
