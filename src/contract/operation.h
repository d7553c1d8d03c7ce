// Each operation of the HTTP API is declared once. The server's routes and checks (server/api/native/route_registry.h),
// client requests (api_client/call.h) and openapi.json (openapi.h) are derived from the declaration.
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

// A request without parameters, or a response without a body.
struct Empty {};
RecordDescriptor describe(TypeTag<Empty>);

// A response that the handler builds itself instead of returning a record, such as raw content, a stream or a zip file.
struct RawResponse {};

// Standard parameters that an operation accepts besides its request fields. Each implies certain statuses and headers.
enum OperationFeatures : unsigned {
  kAcceptsConsistency = 1U << 0,      // ?consistency= and ?min_revision=; implied by an authenticated GET or HEAD
  kAcceptsDryRun = 1U << 1,           // ?dry_run=true only checks the change: 204, or its error
  kAcceptsIdempotencyKey = 1U << 2,   // the header Idempotency-Key
  kAcceptsEmergencyHeader = 1U << 3,  // the header X-Config-Emergency
  kAcceptsPipelineHeader = 1U << 4,   // the header X-Config-Pipeline
  kRejectsConsistency = 1U << 5,      // keeps a read from implying kAcceptsConsistency
  kMutation = kAcceptsDryRun | kAcceptsIdempotencyKey,
};

enum class AuthPolicy : unsigned char {
  required,
  allow_anonymous_read,  // no login is needed if security.anonymous_read is enabled
  none,                  // the handler always sees an anonymous caller
};

// What a node that may be behind does with a request other than GET and HEAD (server/service/freshness.h).
enum class StaleNodePolicy : unsigned char {
  wait,         // waits until it has caught up, or responds with 503
  serve_stale,  // responds as to a read, with X-Config-Stale; the operation cannot propose a command
};

template <class T>
const Codec& default_codec() {
  return get_codec(TypeTag<T>());
}

// Describes one response of an operation in the OpenAPI document.
struct ResponseSpec {
  unsigned status = 0;  // 0 marks an unused entry
  std::string_view description;
  std::string_view header_names{};     // extra headers from openapi_common.json, separated by spaces
  std::string_view example{};          // JSON; defaults to the response record's example
  std::string_view openapi_content{};  // OpenAPI "content" of a RawResponse, as JSON
};

// The type-independent part of an Operation.
struct OperationInfo {
  Method method = Method::get;
  std::string_view path;  // in the syntax of http::Router
  std::string_view id, tag, summary, description;
  unsigned features = 0;  // a mask of OperationFeatures
  AuthPolicy auth = AuthPolicy::required;
  StaleNodePolicy stale_policy = StaleNodePolicy::wait;
  std::string_view openapi_request_body;  // OpenAPI "requestBody" of a raw request, as JSON
  std::array<ResponseSpec, 3> responses{};
  // Adjustments to the documented error statuses. The defaults are 400, 414, 431, 500, 503 and 504, plus 401, 403 and
  // 429 with authentication, 408 and 413 with a request body, 404 with a path parameter, and 412 with If-Match.
  std::array<unsigned, 5> extra_statuses{}, excluded_statuses{};
  std::string_view not_found_response = "NotFound";  // names the 404 response in openapi_common.json

  // default_codec<T> of each record that `openapi_request_body` or ResponseSpec::openapi_content refers to.
  std::array<const Codec& (*)(), 4> referenced_codecs{};

  // Set by Operation.
  const RecordDescriptor& (*request_descriptor)() = nullptr;
  const Codec& (*response_codec)() = nullptr;  // null for Empty and RawResponse

  constexpr bool is_read() const { return method == Method::get || method == Method::head; }
};

template <class RequestType, class ResponseType>
struct Operation : OperationInfo {
  using Request = RequestType;
  using Response = ResponseType;

  constexpr Operation(const OperationInfo& info) : OperationInfo(info) {
    if (is_read() && auth != AuthPolicy::none && (features & kRejectsConsistency) == 0) features |= kAcceptsConsistency;
    request_descriptor = get_descriptor<Request>;
    if constexpr (!std::same_as<Response, Empty> && !std::same_as<Response, RawResponse>)
      response_codec = default_codec<Response>;
  }
};

// Returns true if a node must catch up before it handles the operation.
constexpr bool requires_up_to_date_node(const OperationInfo& operation) {
  return !operation.is_read() && operation.stale_policy == StaleNodePolicy::wait;
}

// Returns true if the request has at least one body member.
bool has_json_body(const OperationInfo& operation);

// Parses `text`, which is nullopt for an absent parameter, into the bound member. Fails with invalid_argument if the
// parameter is malformed, or required and absent.
Result<> decode_parameter(const BoundField& bound_field, const std::optional<std::string>& text);
// Returns the text of a parameter, or nullopt if it should be omitted.
std::optional<std::string> encode_parameter(const BoundField& bound_field);

}  // namespace cc::contract
