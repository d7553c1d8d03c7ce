// An observer decides nothing for the cluster (decision 0070). It passes each change and each login to a voter: the
// whole request, with its credential. The voter handles it like a request of its own clients.
//
//   router.add(Method::put, path, with_voter_forwarding(context, handler, error_response));
//
// A route that lacks with_voter_forwarding() cannot make a change at an observer, because the leader refuses its
// command.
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

// Writes an error as the protocol of the route does.
using ErrorRenderer = std::function<http::Response(const Error&, const http::Request&)>;

// `handler` at a voter; at an observer it forwards the request. Without `render_error`, errors are those of /v1.
http::Handler with_voter_forwarding(service::ServiceContext& services, http::Handler handler,
                                    ErrorRenderer render_error = nullptr);

// The response of a voter. This node then has all that the request has changed. Errors: unavailable.
Task<Result<http::Response>> forward_to_voter(service::ServiceContext& services, const http::Request& request);

// service::log_in(), also at an observer.
Task<Result<contract::LoginResponse>> log_in_via_voter(service::ServiceContext& services,
                                                       const service::RequestContext& ctx, std::string user,
                                                       std::string password);

// The target of a forwarded request whose body is a gRPC message of Nacos. No client can send it.
inline constexpr std::string_view kForwardedGrpcTarget = "nacos-grpc";

// What a voter needs to answer observers. The references must stay valid until the answer.
struct ForwardedRequestOptions {
  const http::Router& router;
  http::Handler grpc_handler;  // for kForwardedGrpcTarget; null without Nacos
  http::ResourceUsage& resource_usage;
  std::uint64_t max_body_bytes = 0;
  // The nodes have certificates. Then not even a token that an observer has seen changes members or encryption keys.
  bool deny_cluster_admin = false;
};
// Answers the bytes that forward_to_voter() has sent. Only handlers of with_voter_forwarding() are reached.
Task<std::string> handle_forwarded_request(service::ServiceContext& services, const ForwardedRequestOptions& options,
                                           std::string observer, std::string encoded_request);

}  // namespace cc::api
