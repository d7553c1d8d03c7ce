#include "importers/source_client.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <thread>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/errors.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "importers/errors.h"
#include "net/http/client/url.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

const json::array kEmptyArray;
constexpr std::size_t kMaxQuotedBytes = 200;  // length of a quoted error response

std::string_view strip_query(std::string_view path) {
  return path.substr(0, path.find('?'));
}

}  // namespace

Result<SourceClient> SourceClient::create(const std::string& url, const std::string& ca_file) {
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
  return SourceClient(ca_file, origin, std::move(base));
}

SourceClient SourceClient::clone() const {
  SourceClient copy(options_.ca_file, origin_, base_path_);
  copy.headers_ = headers_;
  return copy;
}

void SourceClient::add_header(std::string name, std::string value) {
  headers_.emplace_back(std::move(name), std::move(value));
}

Result<http::ClientResponse> SourceClient::send(std::string_view method, const std::string& path, std::string_view body,
                                                const Headers& extra_headers) {
  curl::Request request{
      .method = std::string(method), .url = origin_ + base_path_ + path, .headers = headers_, .body = body};
  request.headers.insert(request.headers.end(), extra_headers.begin(), extra_headers.end());
  TRY(curl::Response response, client_.send(request, options_));
  return http::ClientResponse{
      .status = response.status, .headers = std::move(response.headers), .body = std::move(response.body)};
}

Error SourceClient::response_error(const std::string& path, const http::ClientResponse& response,
                                   const std::optional<LocalizedMessage>& auth_hint) const {
  const bool denied = response.status == 401 || response.status == 403;
  const Code code = denied                   ? Code::permission_denied
                    : response.status == 404 ? Code::not_found
                    : response.status >= 500 ? Code::unavailable
                                             : Code::invalid_argument;
  const std::string_view text = trim(response.body);
  const std::string url = fmt::format("{}{}{}", origin_, base_path_, strip_query(path));
  Error error = text.empty()
                    ? Error(errors::ImportSourceRefused{.url = url, .status = response.status})
                    : Error(errors::ImportSourceRefusedWithText{
                          .url = url, .status = response.status, .text = escape_unprintable(text, kMaxQuotedBytes)});
  error.code = code;
  if (!denied || !auth_hint) return error;
  return std::move(error).with_advice(errors::AfterSemicolon{.text = *auth_hint});
}

Result<std::optional<std::string>> SourceClient::try_get(const std::string& path,
                                                         const std::optional<LocalizedMessage>& auth_hint) {
  TRY(http::ClientResponse response, send("GET", path));
  if (response.status == 404) return std::nullopt;
  if (response.status != 200) return fail(response_error(path, response, auth_hint));
  return std::move(response.body);
}

Result<std::optional<json::value>> SourceClient::try_get_json(const std::string& path,
                                                              const std::optional<LocalizedMessage>& auth_hint) {
  TRY(const std::optional<std::string> text, try_get(path, auth_hint));
  if (!text) return std::nullopt;
  boost::system::error_code parse_error;
  json::value value = json::parse(*text, parse_error);
  if (parse_error) {
    return fail(errors::ImportResponseNotJson{.url = origin_ + base_path_ + std::string(strip_query(path))});
  }
  return value;
}

Result<json::value> SourceClient::get_json(const std::string& path, const std::optional<LocalizedMessage>& auth_hint) {
  TRY(std::optional<json::value> value, try_get_json(path, auth_hint));
  if (value) return *std::move(value);
  return fail(errors::ImportSourceNotFound{.url = origin_ + base_path_ + std::string(strip_query(path))});
}

Result<> parallel_for(std::size_t count, const std::function<Result<>(std::size_t, std::size_t)>& task) {
  std::atomic<std::size_t> next = 0;
  std::array<Result<>, kMaxConcurrentRequests> results;
  {
    std::array<std::jthread, kMaxConcurrentRequests> threads;
    for (std::size_t thread = 0; thread < std::min(count, kMaxConcurrentRequests); ++thread) {
      threads[thread] = std::jthread([&, thread] {
        set_thread_name("cc-import");
        for (std::size_t index = next++; index < count; index = next++) {
          results[thread] = task(index, thread);
          if (!results[thread]) next = count;
        }
      });
    }
  }
  for (const Result<>& result : results)
    TRYV(result);
  return {};
}

std::vector<SourceClient> clone_per_thread(const SourceClient& client) {
  std::vector<SourceClient> clones;
  clones.reserve(kMaxConcurrentRequests);
  while (clones.size() < kMaxConcurrentRequests)
    clones.push_back(client.clone());
  return clones;
}

Result<> read_in_parallel(const SourceClient& client, std::size_t count,
                          const std::function<Result<>(SourceClient&, std::size_t)>& read) {
  std::vector<SourceClient> connections = clone_per_thread(client);
  return parallel_for(count, [&](std::size_t index, std::size_t thread) { return read(connections[thread], index); });
}

json::value parse_json_or_null(std::string_view text) {
  boost::system::error_code parse_error;
  return json::parse(text, parse_error);
}

const json::value& member_or_null(const json::value& object, std::string_view member) {
  static const json::value kNull;
  const json::value* const value = object.is_object() ? object.get_object().if_contains(member) : nullptr;
  return value != nullptr ? *value : kNull;
}

Timestamp time_field(const json::value& object, std::string_view member) {
  constexpr std::uint64_t kYear3000 = 32'503'680'000'000;
  const std::string text = string_field(object, member);
  if (const auto number = parse_uint(text, member))
    return Timestamp(std::chrono::milliseconds(*number < kYear3000 ? *number : 0));
  const std::size_t zone = text.find_first_of("+-", text.find('T'));
  if (zone == std::string::npos) return parse_timestamp(text).value_or(Timestamp());
  std::string digits = text.substr(zone + 1);
  std::erase(digits, ':');
  const auto local = parse_timestamp(text.substr(0, zone) + "Z");
  const auto hhmm = parse_uint(digits, member);
  if (!local || !hhmm || digits.size() != 4) return {};
  const std::chrono::minutes offset(*hhmm / 100 * 60 + *hhmm % 100);
  return text[zone] == '+' ? *local - offset : *local + offset;
}

std::string string_field(const json::value& object, std::string_view member) {
  const json::value& value = member_or_null(object, member);
  if (value.is_null()) return {};
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

const json::array& array_or_empty(const json::value& value) {
  return value.is_array() ? value.get_array() : kEmptyArray;
}

const json::array& array_or_empty(const json::value& object, std::string_view member) {
  return array_or_empty(member_or_null(object, member));
}

bool bool_field(const json::value& object, std::string_view member, std::string_view fallback_member) {
  return string_field(object, member) == "true" || string_field(object, fallback_member) == "true";
}

}  // namespace cc::importers
