#include "client/importers/server.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <thread>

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

Server Server::clone() const {
  Server copy(options_.ca_file, url_, base_);
  copy.headers_ = headers_;
  return copy;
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

Result<> for_each_index(std::size_t count, const std::function<Result<>(std::size_t, std::size_t)>& work) {
  std::atomic<std::size_t> next = 0;
  std::array<Result<>, kConnections> results;
  {
    std::array<std::jthread, kConnections> threads;
    for (std::size_t thread = 0; thread < std::min(count, kConnections); ++thread) {
      threads[thread] = std::jthread([&, thread] {
        for (std::size_t index = next++; index < count; index = next++) {
          results[thread] = work(index, thread);
          if (!results[thread]) next = count;
        }
      });
    }
  }
  for (const Result<>& each : results) {
    if (!each) return each;
  }
  return {};
}

std::vector<Server> connections_to(const Server& server) {
  std::vector<Server> all;
  all.reserve(kConnections);
  while (all.size() < kConnections)
    all.push_back(server.clone());
  return all;
}

Result<> read_in_parallel(const Server& server, std::size_t count,
                          const std::function<Result<>(Server&, std::size_t)>& read) {
  std::vector<Server> connections = connections_to(server);
  return for_each_index(count, [&](std::size_t index, std::size_t thread) { return read(connections[thread], index); });
}

Wall time_of(const json::value& object, std::string_view member) {
  constexpr std::uint64_t kYear3000 = 32'503'680'000'000;
  const std::string text = text_of(object, member);
  if (const auto number = parse_uint(text, member))
    return Wall(std::chrono::milliseconds(*number < kYear3000 ? *number : 0));
  const std::size_t zone = text.find_first_of("+-", text.find('T'));
  if (zone == std::string::npos) return parse_time(text).value_or(Wall());
  std::string digits = text.substr(zone + 1);
  std::erase(digits, ':');
  const auto local = parse_time(text.substr(0, zone) + "Z");
  const auto hhmm = parse_uint(digits, member);
  if (!local || !hhmm || digits.size() != 4) return {};
  const std::chrono::minutes offset(*hhmm / 100 * 60 + *hhmm % 100);
  return text[zone] == '+' ? *local - offset : *local + offset;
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
