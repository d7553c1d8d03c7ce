#include "net/http/message/request_response.h"

#include <algorithm>
#include <array>
#include <set>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "model/types.h"
#include "net/http/errors.h"

namespace cc::http {
namespace {

constexpr std::size_t kTypicalHeadBytes = 288;  // Typical for a config response.

// Appends a JSON string. Invalid UTF-8 becomes '?', so that the response is always valid JSON.
void append_json_string(std::string& out, std::string_view text) {
  out += '"';
  while (!text.empty()) {
    const Utf8Char first = decode_first_utf8_char(text);
    if (first.byte_length == 0) {
      out += '?';
    } else if (first.code_point < 0x20) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(first.code_point));
    } else {
      if (first.code_point == '"' || first.code_point == '\\') out += '\\';
      out += text.substr(0, first.byte_length);
    }
    text.remove_prefix(first.bytes_to_advance());
  }
  out += '"';
}

// Calls `visit(name, value)`, still encoded, for each parameter until it returns true.
template <class Visit>
void for_each_query_param(std::string_view rest, Visit visit) {
  while (!rest.empty()) {
    const auto end = std::min(rest.find('&'), rest.size());
    const std::string_view parameter = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (parameter.empty()) continue;
    const auto equals = std::min(parameter.find('='), parameter.size());
    if (visit(parameter.substr(0, equals), parameter.substr(std::min(equals + 1, parameter.size())))) return;
  }
}

// Decodes a form-encoded parameter, in which '+' is a space. Invalid percent-encoding is left as it is.
std::string decode_parameter(std::string_view text) {
  std::string out(text);
  if (text.contains('+')) std::ranges::replace(out, '+', ' ');
  if (out.find('%') == std::string::npos) return out;
  return percent_decode(out).value_or(out);
}

// Reads the value from the error's details, if they contain it.
std::optional<unsigned> retry_after_seconds(const Error& error) {
  const boost::json::value seconds = parse_error_details(error)["retry_after_seconds"];
  if (!seconds.is_number()) return std::nullopt;
  const auto number = boost::json::try_value_to<unsigned>(seconds);
  return number ? *number : 1;
}

}  // namespace

std::string_view to_string(Method method) noexcept {
  constexpr std::array<std::string_view, 7> kNames{"GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS", "OTHER"};
  return kNames[static_cast<std::size_t>(method)];
}

unsigned to_http_status(Code code) noexcept {
  switch (code) {
    case Code::invalid_argument:
      return 400;
    case Code::unauthenticated:
      return 401;
    case Code::permission_denied:
      return 403;
    case Code::not_found:
      return 404;
    case Code::already_exists:
      return 409;
    case Code::conflict:
      return 412;
    case Code::exhausted:
      return 429;
    case Code::unavailable:
      return 503;
    case Code::timeout:
      return 504;
    case Code::corruption:
    case Code::internal:
      return 500;
  }
  return 500;
}

Code status_to_error_code(unsigned status) noexcept {
  switch (status) {
    case 401:
      return Code::unauthenticated;
    case 403:
      return Code::permission_denied;
    case 404:
      return Code::not_found;
    case 408:
    case 504:
      return Code::timeout;
    case 409:
      return Code::already_exists;
    case 412:
      return Code::conflict;
    case 413:
    case 414:
    case 429:
    case 431:
      return Code::exhausted;
    case 501:
    case 505:
      return Code::invalid_argument;
    case 502:
    case 503:
      return Code::unavailable;
    default:
      return status >= 500 ? Code::internal : Code::invalid_argument;
  }
}

std::optional<std::vector<FormField>> parse_form(std::string_view text, std::size_t max_fields) {
  constexpr std::size_t kTypicalFieldCount = 8;
  std::vector<FormField> fields;
  fields.reserve(kTypicalFieldCount);
  for_each_query_param(text, [&](std::string_view name, std::string_view value) {
    fields.push_back({decode_parameter(name), decode_parameter(value)});
    return fields.size() > max_fields;
  });
  if (fields.size() > max_fields) return std::nullopt;
  return fields;
}

std::string_view Request::path() const {
  return std::string_view(target).substr(0, std::min(target.find('?'), target.find('#')));
}

std::string_view Request::query() const {
  const std::size_t start = target.find('?');
  return start == std::string::npos ? std::string_view() : std::string_view(target).substr(start + 1);
}

std::string_view Request::header(std::string_view name) const {
  std::string_view rest = headers_;
  while (!rest.empty()) {
    const auto name_end = rest.find('\0');
    const auto value_end = rest.find('\0', name_end + 1);
    if (equals_ignore_case(rest.substr(0, name_end), name)) return rest.substr(name_end + 1, value_end - name_end - 1);
    rest.remove_prefix(value_end + 1);
  }
  return {};
}

std::vector<std::string_view> Request::header_values(std::string_view name) const {
  std::vector<std::string_view> values;
  for (std::string_view rest = headers_; !rest.empty();) {
    const auto name_end = rest.find('\0');
    const auto value_end = rest.find('\0', name_end + 1);
    if (equals_ignore_case(rest.substr(0, name_end), name))
      values.push_back(rest.substr(name_end + 1, value_end - name_end - 1));
    rest.remove_prefix(value_end + 1);
  }
  return values;
}

std::vector<std::pair<std::string_view, std::string_view>> Request::all_headers() const {
  std::vector<std::pair<std::string_view, std::string_view>> fields;
  for (std::string_view rest = headers_; !rest.empty();) {
    const auto name_end = rest.find('\0');
    const auto value_end = rest.find('\0', name_end + 1);
    fields.emplace_back(rest.substr(0, name_end), rest.substr(name_end + 1, value_end - name_end - 1));
    rest.remove_prefix(value_end + 1);
  }
  return fields;
}

std::optional<std::string> Request::query_param(std::string_view name) const {
  std::optional<std::string> found;
  for_each_query_param(query(), [&](std::string_view key, std::string_view value) {
    const auto is_escape = [](char c) { return c == '%' || c == '+'; };
    if (key != name && (std::ranges::none_of(key, is_escape) || decode_parameter(key) != name)) return false;
    found = decode_parameter(value);
    return true;
  });
  return found;
}

std::optional<std::string> Request::find_unknown_query_param(std::span<const std::string_view> known_names) const {
  std::optional<std::string> unknown;
  for_each_query_param(query(), [&](std::string_view key, std::string_view) {
    std::string decoded = decode_parameter(key);
    if (std::ranges::find(known_names, std::string_view(decoded)) != known_names.end()) return false;
    unknown = std::move(decoded);
    return true;
  });
  return unknown;
}

std::optional<std::string> Request::find_duplicate_query_param() const {
  std::set<std::string> seen;
  std::optional<std::string> repeated;
  for_each_query_param(query(), [&](std::string_view key, std::string_view) {
    std::string decoded = decode_parameter(key);
    if (!seen.contains(decoded)) {
      seen.insert(std::move(decoded));
      return false;
    }
    repeated = std::move(decoded);
    return true;
  });
  return repeated;
}

Result<> Request::reserve_response_memory(std::uint64_t bytes) {
  if (resource_usage == nullptr ||
      response_reservation.try_grow_to(resource_usage->response_memory, bytes,
                                       resource_usage->response_memory.large_transfer_limit_bytes()))
    return {};
  return fail(errors::NoMemoryForResponses{});
}

bool Request::is_query_valid_utf8() const {
  const auto is_utf8 = [](std::string_view text) {
    if (!text.contains('%')) return find_invalid_utf8(text) == std::string_view::npos;
    return find_invalid_utf8(decode_parameter(text)) == std::string_view::npos;
  };
  if (!target.contains('%')) return is_utf8(query());
  bool valid = true;
  for_each_query_param(query(), [&](std::string_view key, std::string_view value) {
    valid = is_utf8(key) && is_utf8(value);
    return !valid;
  });
  return valid;
}

std::optional<std::string_view> Request::find_non_utf8_header() const {
  if (find_invalid_utf8(headers_) == std::string_view::npos) return std::nullopt;
  for (const auto& [name, value] : all_headers()) {
    if (find_invalid_utf8(value) != std::string_view::npos && !equals_ignore_case(name, "Cookie")) return name;
  }
  return std::nullopt;
}

bool is_valid_request_id(std::string_view text) {
  constexpr std::size_t kMaxRequestIdSize = 64;
  return !text.empty() && text.size() <= kMaxRequestIdSize && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (to_ascii_lower(c) >= 'a' && to_ascii_lower(c) <= 'z') || c == '.' || c == '_' ||
           c == '-';
  });
}

void Request::add_header(std::string_view name, std::string_view value) {
  headers_.append(name);
  headers_ += '\0';
  headers_.append(value);
  headers_ += '\0';
}

void Request::reserve_headers(std::size_t bytes) {
  headers_.reserve(bytes);
}

std::size_t Request::header_bytes() const {
  return headers_.capacity() + target.capacity();
}

SteadyTime Request::start_long_poll(SteadyTime deadline, std::initializer_list<std::string_view> retained_headers) {
  Request rest;
  for (const std::string_view name : retained_headers) {
    if (const std::string_view value = header(name); !value.empty()) rest.add_header(name, value);
  }
  long_polling_ = true;
  if (long_poll_observer_ != nullptr) deadline = std::min(deadline, long_poll_observer_->on_long_poll_started());
  free_buffers();
  headers_.swap(rest.headers_);
  return deadline;
}

bool Request::try_defer_to_background() {
  if (deferral_ != DeferralState::allowed) return false;
  deferral_ = DeferralState::deferred;
  return true;
}

void Request::free_buffers() {
  std::string().swap(headers_);
  std::string().swap(body);
  body_reservation.release();
}

struct Response::Payload {
  std::string head, owned;
  std::shared_ptr<const void> owner;
  std::string_view view;
  const Release* release = nullptr;  // owned by `owner`
  std::function<Task<>(StreamWriter&)> stream;
};

Response::Response() noexcept = default;
Response::Response(unsigned status_code) noexcept : status(status_code) {}
Response::Response(const Response& other)
    : status(other.status), payload_(other.payload_ ? std::make_unique<Payload>(*other.payload_) : nullptr) {}
Response::Response(Response&& other) noexcept = default;
Response::~Response() = default;

Response& Response::operator=(Response other) noexcept {
  status = other.status;
  payload_ = std::move(other.payload_);
  return *this;
}

Response::Payload& Response::payload() {
  if (!payload_) payload_ = std::make_unique<Payload>();
  return *payload_;
}

const Response::Payload& Response::payload() const {
  static const Payload none;
  return payload_ ? *payload_ : none;
}

Response Response::json(unsigned status, std::string body) {
  return Response(status).add_header("Content-Type", "application/json").set_body(std::move(body));
}

Response Response::text(unsigned status, std::string body) {
  return Response(status).add_header("Content-Type", "text/plain; charset=utf-8").set_body(std::move(body));
}

Response Response::error(const Error& error, std::string_view request_id) {
  const bool too_large = error.code == Code::exhausted && parse_error_details(error).contains("limit_bytes");
  const bool key_used = error.code == Code::invalid_argument && parse_error_details(error).contains("idempotency_key");
  return Response::error(too_large ? 413 : key_used ? 422 : to_http_status(error.code), error, request_id);
}

Response Response::error(unsigned status, const Error& error, std::string_view request_id) {
  std::string body = R"({"error":{"code":")";
  body += to_string(error.code);
  body += R"(","message":)";
  append_json_string(body, error.message);
  if (!error.reason.empty()) {
    body += R"(,"reason":)";
    append_json_string(body, error.reason);
    body += R"(,"values":)";
    body += boost::json::serialize(error.values);
  }
  if (!error.details_json.empty()) {
    body += R"(,"details":)";
    body += error.details_json;
  }
  body += R"(},"request_id":)";
  append_json_string(body, request_id);
  body += '}';

  Response response = json(status, std::move(body));
  if (status == 401) {
    response.add_header("WWW-Authenticate", "Bearer realm=\"config-center\"");
  } else if (const auto seconds = retry_after_seconds(error); seconds || status == 429 || status == 503) {
    response.add_header("Retry-After", std::to_string(seconds.value_or(1)));
  }
  return response;
}

Response& Response::add_header(std::string_view name, std::string_view value) & {
  std::string& head = payload().head;
  if (head.empty()) head.reserve(kTypicalHeadBytes);
  head.append(name);
  head += ": ";
  const auto start = static_cast<std::ptrdiff_t>(head.size());
  head.append(value);
  std::replace_if(head.begin() + start, head.end(), [](char c) { return c == '\r' || c == '\n' || c == '\0'; }, ' ');
  head += "\r\n";
  return *this;
}

Response& Response::add_header_lines(std::string_view lines) & {
  std::string& head = payload().head;
  if (head.empty()) head.reserve(kTypicalHeadBytes);
  head += lines;
  return *this;
}

Response& Response::set_shared_body(std::shared_ptr<const void> owner, std::string_view bytes) & {
  Payload& data = payload();
  data.owner = std::move(owner);
  data.view = bytes;
  data.release = nullptr;
  data.owned.clear();
  return *this;
}

Response& Response::set_release_body(std::shared_ptr<const Release> release) & {
  const Release& source = *release;
  set_shared_body(std::move(release), source.content.unchecked_bytes());
  payload().release = &source;
  return *this;
}

bool needs_secret_response_filter(const Request& request, const Response& response) {
  return request.secret_access_log.has_value() ||
         (response.body_release() != nullptr && response.body_release()->requires_reveal_permission());
}

Response& Response::set_body(std::string bytes) & {
  Payload& data = payload();
  data.owned = std::move(bytes);
  data.owner.reset();
  data.view = {};
  data.release = nullptr;
  return *this;
}

Response& Response::set_body_producer(std::function<Task<>(StreamWriter&)> producer) & {
  payload().stream = std::move(producer);
  add_header("X-Accel-Buffering", "no");
  return *this;
}

Response&& Response::add_header(std::string_view name, std::string_view value) && {
  return std::move(add_header(name, value));
}
Response&& Response::set_shared_body(std::shared_ptr<const void> owner, std::string_view bytes) && {
  return std::move(set_shared_body(std::move(owner), bytes));
}
Response&& Response::set_body(std::string bytes) && {
  return std::move(set_body(std::move(bytes)));
}
Response&& Response::set_body_producer(std::function<Task<>(StreamWriter&)> producer) && {
  return std::move(set_body_producer(std::move(producer)));
}

std::string_view Response::body() const {
  const Payload& data = payload();
  return data.owner ? data.view : std::string_view(data.owned);
}

const Release* Response::body_release() const {
  return payload().release;
}

std::uint64_t Response::owned_body_size() const {
  const Payload& data = payload();
  if (data.owner) return data.owner.use_count() == 1 ? data.view.size() : 0;
  return data.owned.capacity();
}

const std::string& Response::header_lines() const {
  return payload().head;
}

const std::function<Task<>(StreamWriter&)>& Response::body_producer() const {
  return payload().stream;
}

std::string_view Response::header(std::string_view name) const {
  std::string_view rest = header_lines();
  while (!rest.empty()) {
    const auto end = rest.find("\r\n");
    const auto colon = rest.find(": ");
    if (equals_ignore_case(rest.substr(0, colon), name)) return rest.substr(colon + 2, end - colon - 2);
    rest.remove_prefix(end + 2);
  }
  return {};
}

}  // namespace cc::http
