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
  bool repeated = false;  // X-Config-Repeated
  std::vector<std::pair<std::string_view, std::string>> headers{};
  bool also_after_dry_run = false;  // the status and the body are sent, and not 204
};

template <class Response>
struct Reply {
  Response body;
  ReplyHead head{};
};

// 201 if the change has created something, and whether it was a repetition. `done`: any result with these members.
template <class Done>
ReplyHead head_of(const Done& done) {
  return {.status = done.created ? 201U : 0U, .repeated = done.repeated};
}

// Fills `into`, a request of this operation, and Call::dry_run. Errors: invalid_argument for unknown, repeated or
// invalid parameters and members; exhausted for a JSON body above the limits.
Result<> read_request(const contract::OperationInfo& operation, const http::Request& from, JsonLimits limits,
                      void* into, service::Call& call);
// `body`: a response of this operation. After a dry run it is ignored, and the status is 204.
http::Response write_response(const contract::OperationInfo& operation, const service::Call& call, const void* body,
                              const ReplyHead& head);

struct RouteOptions {
  JsonLimits limits{};
  http::Cost cost = http::Cost::unbounded;
  Fingerprint fingerprint = Fingerprint::of_request;
  bool at_voter = false;  // an observer forwards it, although it is no change: server/api/forwarding.h
};

// The routes of one I/O thread. They are also what openapi.json describes, so no operation is served without being
// described.
class Routes {
 public:
  Routes(http::Router& router, service::Context& context) : router_(router), context_(context) {}

  // `handle` is called as handle(context, call, request), or with the http::Request as a fourth argument; all live
  // until it has ended. It returns a Result, or a Task of one, with the operation's response, a Reply or PutResult of
  // that, or a finished http::Response.
  template <class Request, class Response, class Handle>
  void serve(const contract::Operation<Request, Response>& operation, Handle handle, RouteOptions options = {}) {
    add(operation, options, [&operation, handle, options](auto& context, service::Call call, auto& http) {
      return run(operation, handle, options.limits, context, std::move(call), http);
    });
  }

  // For the read path, whose handlers authenticate and read their requests themselves.
  void serve_by_hand(const contract::OperationInfo& operation, http::Handler handler,
                     http::Cost cost = http::Cost::unbounded);
  // For a HEAD that the handler of GET serves.
  void describe(const contract::OperationInfo& operation) { operations_.push_back(&operation); }

  service::Context& context() const { return context_; }
  const std::vector<const contract::OperationInfo*>& operations() const { return operations_; }

 private:
  void add(const contract::OperationInfo& operation, const RouteOptions& options, Action act);

  template <class Request, class Response, class Handle>
  static Task<Result<http::Response>> run(const contract::Operation<Request, Response>& operation, Handle handle,
                                          JsonLimits limits, service::Context& context, service::Call call,
                                          http::Request& http) {
    Request request{};
    CO_TRYV(read_request(operation, http, limits, &request, call));
    const auto start = [&] {
      if constexpr (std::invocable<Handle, service::Context&, service::Call&, Request, http::Request&>) {
        return handle(context, call, std::move(request), http);
      } else {
        return handle(context, call, std::move(request));
      }
    };
    if constexpr (requires { start().has_value(); }) {
      co_return respond(operation, call, start());
    } else {
      co_return respond(operation, call, co_await start());
    }
  }

  template <class Request, class Response, class Done>
  static Result<http::Response> respond(const contract::Operation<Request, Response>& operation,
                                        const service::Call& call, Result<Done> done) {
    if (!done) return fail(std::move(done).error());
    if constexpr (std::same_as<Done, http::Response>) {
      return *std::move(done);
    } else if constexpr (std::same_as<Done, Response>) {
      return write_response(operation, call, &*done, {});
    } else if constexpr (std::same_as<Done, Reply<Response>>) {
      return write_response(operation, call, &done->body, done->head);
    } else {
      static_assert(std::same_as<Done, service::PutResult<Response>>, "this is not the response of the operation");
      return write_response(operation, call, &done->item, head_of(*done));
    }
  }

  http::Router& router_;
  service::Context& context_;
  std::vector<const contract::OperationInfo*> operations_;
};

}  // namespace cc::api::native
