// An operation of the HTTP API, declared once. From it come the route and the checks of the server
// (server/api/native/serve.h), the requests of clients (client/call.h), and its part of openapi.json (openapi.h).
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "contract/record.h"
#include "net/http/message/method.h"

namespace cc::contract {

using http::Method;

// As a request: it has no parameters. As a response: it has no body.
struct Nothing {};
Record describe(Of<Nothing>);

// A response that is not the JSON of one record: raw content, a stream, a zip. Its handler makes it.
struct Raw {};

// What an operation accepts beside the fields of its request. Each brings its statuses and headers.
enum Accepts : unsigned {
  kConsistency = 1U << 0,     // ?consistency= and ?min_revision=
  kDryRun = 1U << 1,          // ?dry_run=true only checks the change: 204, or its error
  kIdempotencyKey = 1U << 2,  // the header Idempotency-Key
  kEmergency = 1U << 3,       // the header X-Config-Emergency
  kPipeline = 1U << 4,        // the header X-Config-Pipeline
  kChange = kDryRun | kIdempotencyKey,
};

enum class Login : unsigned char {
  required,
  unless_anonymous_read,  // the setting security.anonymous_read
  ignored,                // the handler's caller is anonymous
};

// What a node that may be behind does with a request other than GET and HEAD (server/service/current.h).
enum class IfBehind : unsigned char {
  wait,    // until it is current; otherwise 503
  answer,  // as for a read, with X-Config-Stale. The operation cannot propose a command
};

template <class T>
const Type& type_for() {
  return type_of(Of<T>());
}

struct Success {
  unsigned status = 0;  // 0: no entry
  std::string_view description;
  std::string_view headers{};           // further ones of openapi_common.json, separated by spaces
  std::string_view example{};           // JSON; default: that of the response's record
  std::string_view content{};           // of a Raw response: OpenAPI's "content", as JSON
  const Type& (*response)() = nullptr;  // in place of that: type_for<T> of the record with this status
};

struct OperationInfo {
  Method method = Method::get;
  std::string_view path;  // as for http::Router
  std::string_view id, tag, summary, description;
  unsigned accepts = 0;
  Login login = Login::required;
  IfBehind if_behind = IfBehind::wait;
  std::string_view body;  // of a raw request: OpenAPI's "requestBody", as JSON
  std::array<Success, 3> successes{};
  // The usual errors are 400, 414, 431, 500, 503 and 504; with a login 401, 403 and 429; with a body 408 and 413.
  std::array<unsigned, 5> further_errors{}, never{};
  std::string_view not_found = "NotFound";  // the response of openapi_common.json for 404

  std::array<const Type& (*)(), 4> schemas{};  // type_for<T> of the records that `body` and Success::content refer to

  // Set by Operation.
  const Record& (*request)() = nullptr;
  const Type& (*response)() = nullptr;  // null for Nothing and Raw
};

template <class RequestType, class ResponseType>
struct Operation : OperationInfo {
  using Request = RequestType;
  using Response = ResponseType;

  constexpr Operation(const OperationInfo& info) : OperationInfo(info) {
    request = record_of<Request>;
    if constexpr (!std::same_as<Response, Nothing> && !std::same_as<Response, Raw>) response = type_for<Response>;
  }
};

// Whether only a node that is current handles it.
constexpr bool needs_current_node(const OperationInfo& operation) {
  return operation.method != Method::get && operation.method != Method::head && operation.if_behind == IfBehind::wait;
}

// Whether the request has members, and so a JSON body.
bool has_json_body(const OperationInfo& operation);

// Reads a parameter from its text. Errors: invalid_argument, with its name.
Result<> read_parameter(const BoundField& bound, const std::optional<std::string>& text);
// The reverse. nullopt: it is not sent.
std::optional<std::string> write_parameter(const BoundField& bound);

}  // namespace cc::contract
