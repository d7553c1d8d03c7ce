// An operation of the HTTP API, declared once. From it come the route and the checks of the server
// (server/api/native/route_registry.h), the requests of clients (api_client/call.h), and its part of openapi.json
// (openapi.h).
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
struct Empty {};
RecordDescriptor describe(TypeTag<Empty>);

// A response that is not the JSON of one record: raw content, a stream, a zip. Its handler makes it.
struct RawResponse {};

// What an operation accepts beside the fields of its request. Each brings its statuses and headers.
enum OperationFeatures : unsigned {
  kConsistency = 1U << 0,     // ?consistency= and ?min_revision=
  kDryRun = 1U << 1,          // ?dry_run=true only checks the change: 204, or its error
  kIdempotencyKey = 1U << 2,  // the header Idempotency-Key
  kEmergency = 1U << 3,       // the header X-Config-Emergency
  kPipeline = 1U << 4,        // the header X-Config-Pipeline
  kMutation = kDryRun | kIdempotencyKey,
};

enum class AuthPolicy : unsigned char {
  required,
  allow_anonymous_read,  // the setting security.anonymous_read
  none,                  // the handler's caller is anonymous
};

// What a node that may be behind does with a request other than GET and HEAD (server/service/freshness.h).
enum class StaleNodePolicy : unsigned char {
  wait,         // until it is current; otherwise 503
  serve_stale,  // as for a read, with X-Config-Stale. The operation cannot propose a command
};

template <class T>
const Codec& default_codec() {
  return get_codec(TypeTag<T>());
}

struct ResponseSpec {
  unsigned status = 0;  // 0: no entry
  std::string_view description;
  std::string_view header_names{};             // further ones of openapi_common.json, separated by spaces
  std::string_view example{};                  // JSON; default: that of the response's record
  std::string_view content_spec{};             // of a Raw response: OpenAPI's "content", as JSON
  const Codec& (*response_codec)() = nullptr;  // in place of that: default_codec<T> of the record with this status
};

struct OperationInfo {
  Method method = Method::get;
  std::string_view path;  // as for http::Router
  std::string_view id, tag, summary, description;
  unsigned features = 0;
  AuthPolicy auth = AuthPolicy::required;
  StaleNodePolicy stale_policy = StaleNodePolicy::wait;
  std::string_view raw_body_spec;  // of a raw request: OpenAPI's "requestBody", as JSON
  std::array<ResponseSpec, 3> responses{};
  // The usual errors are 400, 414, 431, 500, 503 and 504; with a login 401, 403 and 429; with a body 408 and 413.
  std::array<unsigned, 5> extra_statuses{}, excluded_statuses{};
  std::string_view not_found_response = "NotFound";  // the response of openapi_common.json for 404

  std::array<const Codec& (*)(), 4> referenced_codecs{};  // default_codec<T> of the records that `raw_body_spec` and
                                                          // ResponseSpec::content_spec refer to

  // Set by Operation.
  const RecordDescriptor& (*request_descriptor)() = nullptr;
  const Codec& (*response_codec)() = nullptr;  // null for Nothing and Raw
};

template <class RequestType, class ResponseType>
struct Operation : OperationInfo {
  using Request = RequestType;
  using Response = ResponseType;

  constexpr Operation(const OperationInfo& info) : OperationInfo(info) {
    request_descriptor = get_descriptor<Request>;
    if constexpr (!std::same_as<Response, Empty> && !std::same_as<Response, RawResponse>)
      response_codec = default_codec<Response>;
  }
};

// Whether only a node that is current handles it.
constexpr bool requires_up_to_date_node(const OperationInfo& operation) {
  return operation.method != Method::get && operation.method != Method::head &&
         operation.stale_policy == StaleNodePolicy::wait;
}

// Whether the request has members, and so a JSON body.
bool has_json_body(const OperationInfo& operation);

// Reads a parameter from its text. Errors: invalid_argument, with its name.
Result<> decode_parameter(const BoundField& bound_field, const std::optional<std::string>& text);
// The reverse. nullopt: it is not sent.
std::optional<std::string> encode_parameter(const BoundField& bound_field);

}  // namespace cc::contract
