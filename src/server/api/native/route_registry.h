// Serves the operations declared in contract/. A route authenticates the caller, decodes and validates the request,
// calls a handler, and encodes its result.
//
//   routes.add_route(contract::kPutApplication, service::put_application);
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "contract/operation.h"
#include "net/http/router.h"
#include "server/api/native/handler.h"
#include "server/service/commit_result.h"

namespace cc::api::native {

// The status and headers of a response.
struct ReplyMetadata {
  unsigned status = 0;                // 0 selects the operation's first declared status
  bool is_idempotent_replay = false;  // sets X-Config-Repeated
  std::vector<std::pair<std::string_view, std::string>> headers{};
  bool send_body_on_dry_run = false;  // otherwise a dry run responds with 204
};

template <class Response>
struct Reply {
  Response body;
  ReplyMetadata metadata{};
};

// Builds the head from any result with `created` and `is_idempotent_replay` members. The status is 201 if it created
// something.
template <class T>
ReplyMetadata make_reply_metadata(const T& result) {
  return {.status = result.created ? 201U : 0U, .is_idempotent_replay = result.replayed};
}

// Decodes `request` into `decoded_request`, which must point to the operation's request type, and sets ctx.dry_run.
// Fails with invalid_argument for unknown, repeated or invalid parameters and members, and with exhausted if the JSON
// body exceeds `limits`.
Result<> decode_request(const contract::OperationInfo& operation, const http::Request& request, JsonLimits limits,
                        void* decoded_request, service::RequestContext& ctx);
// Encodes `body`, which must point to the operation's response type. A dry run yields an empty 204 by default.
http::Response encode_response(const contract::OperationInfo& operation, const service::RequestContext& ctx,
                               const void* body, const ReplyMetadata& metadata);

struct RouteOptions {
  JsonLimits json_limits{};
  http::HandlerCost cost = http::HandlerCost::unbounded;
  RequestFingerprintSource fingerprint_source = RequestFingerprintSource::request;
  bool forward_to_voter = false;  // forward it even though it is not a write; see server/api/forwarding.h
};

// Registers the routes of one I/O thread. openapi.json is generated from the same list, so every served operation is
// documented. Not thread-safe. `services` and the operations must outlive the router.
class RouteRegistry {
 public:
  RouteRegistry(http::Router& router, service::ServiceContext& services) : router_(router), services_(services) {}

  // Serves `operation` by calling handler(services, ctx, request), optionally with the http::Request as a fourth
  // argument. Otherwise an Empty request is left out. The arguments stay valid until the handler finishes. It returns a
  // Result, or a Task of one, that holds the operation's response, a Reply or PutResult of it, or a complete
  // http::Response.
  template <class Request, class Response, class Handler>
  void add_route(const contract::Operation<Request, Response>& operation, Handler handler, RouteOptions options = {}) {
    register_handler(operation, options,
                     [&operation, handler, options](auto& context, service::RequestContext ctx, auto& http_request) {
                       return invoke_handler(operation, handler, options.json_limits, context, std::move(ctx),
                                             http_request);
                     });
  }

  // Registers a handler that authenticates and parses requests itself, as those on the hot read path do.
  void add_raw_route(const contract::OperationInfo& operation, http::Handler handler,
                     http::HandlerCost cost = http::HandlerCost::unbounded);
  // Documents an operation without adding a route, such as a HEAD that the GET handler serves.
  void add_to_openapi(const contract::OperationInfo& operation) { operations_.push_back(&operation); }

  service::ServiceContext& services() const { return services_; }
  const std::vector<const contract::OperationInfo*>& operations() const { return operations_; }

 private:
  void register_handler(const contract::OperationInfo& operation, const RouteOptions& options,
                        RouteHandler route_handler);

  template <class Request, class Response, class Handler>
  static Task<Result<http::Response>> invoke_handler(const contract::Operation<Request, Response>& operation,
                                                     Handler handler, JsonLimits limits,
                                                     service::ServiceContext& services, service::RequestContext ctx,
                                                     http::Request& http_request) {
    Request request{};
    CO_TRYV(decode_request(operation, http_request, limits, &request, ctx));
    const auto start = [&] {
      if constexpr (std::invocable<Handler, service::ServiceContext&, service::RequestContext&, Request,
                                   http::Request&>) {
        return handler(services, ctx, std::move(request), http_request);
      } else if constexpr (std::same_as<Request, contract::Empty>) {
        return handler(services, ctx);
      } else {
        return handler(services, ctx, std::move(request));
      }
    };
    if constexpr (requires { start().has_value(); }) {
      co_return to_http_response(operation, ctx, start());
    } else {
      co_return to_http_response(operation, ctx, co_await start());
    }
  }

  template <class Request, class Response, class T>
  static Result<http::Response> to_http_response(const contract::Operation<Request, Response>& operation,
                                                 const service::RequestContext& ctx, Result<T> result) {
    if (!result) return fail(std::move(result).error());
    if constexpr (std::same_as<T, http::Response>) {
      return *std::move(result);
    } else if constexpr (std::same_as<T, Response>) {
      return encode_response(operation, ctx, &*result, {});
    } else if constexpr (std::same_as<T, Reply<Response>>) {
      return encode_response(operation, ctx, &result->body, result->metadata);
    } else {
      static_assert(std::same_as<T, service::PutResult<Response>>, "this is not the response of the operation");
      return encode_response(operation, ctx, &result->item, make_reply_metadata(*result));
    }
  }

  http::Router& router_;
  service::ServiceContext& services_;
  std::vector<const contract::OperationInfo*> operations_;
};

}  // namespace cc::api::native
