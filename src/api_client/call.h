// The typed client: requests and responses of the operations in contract/. A wrong name does not compile.
#pragma once

#include <type_traits>

#include "contract/common.h"
#include "net/http/client/client.h"

namespace cc::api_client {

// A response, and its JSON as the server has sent it, with members that this release does not know.
template <class Response>
struct ParsedResponse : Response {
  boost::json::value json;
};

http::ClientRequest encode_request(const contract::OperationInfo& operation, const void* request);
// Errors: that of the response, if its status is 400 or more; corruption if its body is not of this operation.
Result<boost::json::value> decode_response(const contract::OperationInfo& operation,
                                           const http::ClientResponse& response, void* out);

// Requires: the request is of an operation that accepts kConsistency.
http::ClientRequest with_consistency(http::ClientRequest request, const contract::ReadConsistency& consistency);

// With the path, query, headers and body that the request's table gives.
template <class Request, class Response>
http::ClientRequest make_request(const contract::Operation<Request, Response>& operation,
                                 const std::type_identity_t<Request>& request) {
  return encode_request(operation, &request);
}

// A response without a body, such as that of a dry run, gives default values.
template <class Request, class Response>
Result<ParsedResponse<Response>> parse_response(const contract::Operation<Request, Response>& operation,
                                                const http::ClientResponse& response) {
  static_assert(!std::same_as<Response, contract::RawResponse>, "read the body of a raw response yourself");
  ParsedResponse<Response> parsed{};
  TRY(parsed.json, decode_response(operation, response, static_cast<Response*>(&parsed)));
  return parsed;
}

template <class Request, class Response>
Result<ParsedResponse<Response>> call(http::Client& client, const contract::Operation<Request, Response>& operation,
                                      const std::type_identity_t<Request>& request) {
  TRY(const http::ClientResponse response, client.send(make_request(operation, request)));
  return parse_response(operation, response);
}

}  // namespace cc::api_client
