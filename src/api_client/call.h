// A typed client for the operations declared in contract/. A misspelled operation or field does not compile.
#pragma once

#include <type_traits>

#include "contract/common.h"
#include "net/http/client/client.h"

namespace cc::api_client {

// A decoded response plus the server's original JSON, which may have members that this version does not know.
template <class Response>
struct ParsedResponse : Response {
  boost::json::value json;
};

// Type-erased implementations of make_request() and parse_response(). `request` and `out` must point to objects of the
// operation's request and response types.
http::ClientRequest encode_request(const contract::OperationInfo& operation, const void* request);
Result<boost::json::value> decode_response(const contract::OperationInfo& operation,
                                           const http::ClientResponse& response, void* out);

// Adds the query parameters for `consistency`. The request's operation must support contract::kConsistency.
http::ClientRequest with_consistency(http::ClientRequest request, const contract::ReadConsistency& consistency);

// Returns true if the server has rejected a request for its size, and false if it is merely busy.
bool is_too_large_error(const Error& error);

// Builds the HTTP request, placing each field in the path, query, headers or body as the contract declares.
template <class Request, class Response>
http::ClientRequest make_request(const contract::Operation<Request, Response>& operation,
                                 const std::type_identity_t<Request>& request) {
  return encode_request(operation, &request);
}

// Decodes a response. One without a body, as from a dry run, yields default values. Fails with the server's error if
// the status is 400 or above, and with corruption if the body does not match the operation.
template <class Request, class Response>
Result<ParsedResponse<Response>> parse_response(const contract::Operation<Request, Response>& operation,
                                                const http::ClientResponse& response) {
  static_assert(!std::same_as<Response, contract::RawResponse>, "read the body of a raw response yourself");
  ParsedResponse<Response> parsed{};
  TRY(parsed.json, decode_response(operation, response, static_cast<Response*>(&parsed)));
  return parsed;
}

// Sends the request and blocks until the response arrives. Fails with a transport error, or as parse_response() does.
template <class Request, class Response>
Result<ParsedResponse<Response>> call(http::Client& client, const contract::Operation<Request, Response>& operation,
                                      const std::type_identity_t<Request>& request) {
  TRY(const http::ClientResponse response, client.send(make_request(operation, request)));
  return parse_response(operation, response);
}

}  // namespace cc::api_client
