// An observer decides nothing for the cluster (decision 0070). It forwards every write and login to a voter as a whole
// request, including the credential. The voter handles it like a request from one of its own clients.
//
//   router.add(Method::put, path, with_voter_forwarding(services, handler, error_response));
//
// Without with_voter_forwarding(), a write on an observer fails, because the leader rejects its command.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/identity/login.h"
#include "net/http/message/request_response.h"
#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api {

// Renders an error in the route's protocol.
using ErrorRenderer = std::function<http::Response(const Error&, const http::Request&)>;

// Returns a handler that runs `handler` on a voter, and forwards the request on an observer. Forwarding errors use the
// /v1 format unless `render_error` is set. `services` must outlive the result.
http::Handler with_voter_forwarding(service::ServiceContext& services, http::Handler handler,
                                    ErrorRenderer render_error = nullptr);

// Forwards the request and returns the voter's response. By then this node has applied the request's changes. Fails
// with unavailable if no voter responds.
Task<Result<http::Response>> forward_to_voter(service::ServiceContext& services, const http::Request& request);

// Calls service::log_in() on a voter, and forwards the login on an observer.
Task<Result<contract::LoginResponse>> log_in_via_voter(service::ServiceContext& services,
                                                       const service::RequestContext& ctx, std::string user,
                                                       std::string password);

// The target of a forwarded request whose body is a gRPC message of Nacos. No client can send it.
inline constexpr std::string_view kForwardedGrpcRequestTarget = "nacos-grpc";

// What a voter needs to handle forwarded requests. The references must stay valid until it has responded.
struct ForwardedRequestOptions {
  const http::Router& router;
  http::Handler grpc_handler;  // for kForwardedGrpcRequestTarget; null without Nacos
  http::ResourceUsage& resource_usage;
  std::uint64_t max_body_bytes = 0;
  // Set if the nodes use certificates. Rejects forwarded changes to members and encryption keys, so that a compromised
  // observer cannot make them with a token that it has seen.
  bool deny_cluster_admin = false;
};
// Returns the cost of the route for a request encoded by forward_to_voter(), or HandlerCost::unbounded if it has none.
// Reads only the start of the request, and validates nothing.
http::HandlerCost find_forwarded_request_cost(const http::Router& router, std::string_view encoded_request);
// Handles a request encoded by forward_to_voter(), and returns the encoded response. The observer is not trusted: the
// request is validated again, and can reach only routes wrapped in with_voter_forwarding().
Task<std::string> handle_forwarded_request(service::ServiceContext& services, const ForwardedRequestOptions& options,
                                           std::string observer_name, std::string encoded_request);

}  // namespace cc::api
