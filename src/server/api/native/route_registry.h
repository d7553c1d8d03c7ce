// Serves the operations of contract/: authenticates, reads and checks the request, calls a function, and writes what
// that returns.
//
//   routes.serve(contract::kPutApplication, service::put_application);
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "contract/operation.h"
#include "net/http/router.h"
#include "server/api/native/handler.h"
#include "server/service/commit_result.h"

namespace cc::api::native {

// What a response has beside its body.
struct ReplyHead {
  unsigned status = 0;    // 0: the operation's first
  bool replayed = false;  // X-Config-Repeated
  std::vector<std::pair<std::string_view, std::string>> headers{};
  bool send_body_on_dry_run = false;  // the status and the body are sent, and not 204
};

template <class Response>
struct Reply {
  Response body;
  ReplyHead head{};
};

// 201 if the change has created something, and whether it was a repetition. `result`: any result with these members.
template <class T>
ReplyHead make_reply_head(const T& result) {
  return {.status = result.created ? 201U : 0U, .replayed = result.replayed};
}

// Fills `out`, a request of this operation, and RequestContext::dry_run. Errors: invalid_argument for unknown, repeated
// or invalid parameters and members; exhausted for a JSON body above the limits.
Result<> decode_request(const contract::OperationInfo& operation, const http::Request& request, JsonLimits limits,
                        void* out, service::RequestContext& ctx);
// `body`: a response of this operation. After a dry run it is ignored, and the status is 204.
http::Response encode_response(const contract::OperationInfo& operation, const service::RequestContext& ctx,
                               const void* body, const ReplyHead& head);

struct RouteOptions {
  JsonLimits json_limits{};
  http::HandlerCost cost = http::HandlerCost::unbounded;
  FingerprintSource fingerprint_source = FingerprintSource::request;
  bool forward_to_voter = false;  // an observer forwards it, although it is no change: server/api/forwarding.h
};

// The routes of one I/O thread. They are also what openapi.json describes, so no operation is served without being
// described.
class RouteRegistry {
 public:
  RouteRegistry(http::Router& router, service::ServiceContext& services) : router_(router), services_(services) {}

  // `handler` is called as handle(context, call, request), or with the http_request::Request as a fourth argument; all
  // live until it has ended. It returns a Result, or a Task of one, with the operation's response, a Reply or PutResult
  // of that, or a finished http_request::Response.
  template <class Request, class Response, class Handler>
  void add_route(const contract::Operation<Request, Response>& operation, Handler handler, RouteOptions options = {}) {
    register_handler(operation, options,
                     [&operation, handler, options](auto& context, service::RequestContext ctx, auto& http_request) {
                       return invoke_handler(operation, handler, options.json_limits, context, std::move(ctx),
                                             http_request);
                     });
  }

  // For the read path, whose handlers authenticate and read their requests themselves.
  void add_raw_route(const contract::OperationInfo& operation, http::Handler handler,
                     http::HandlerCost cost = http::HandlerCost::unbounded);
  // For a HEAD that the handler of GET serves.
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
      return encode_response(operation, ctx, &result->body, result->head);
    } else {
      static_assert(std::same_as<T, service::PutResult<Response>>, "this is not the response of the operation");
      return encode_response(operation, ctx, &result->item, make_reply_head(*result));
    }
  }

  http::Router& router_;
  service::ServiceContext& services_;
  std::vector<const contract::OperationInfo*> operations_;
};

}  // namespace cc::api::native
