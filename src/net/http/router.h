// Maps a method and path to a handler.
//
//   router.add(Method::get, "/v1/configs/{env}/{app}/{cluster}/{name...}", handler);
//
// {x} matches one segment, and {x...} matches the non-empty rest of the path. Both are percent-decoded after splitting.
// Literal segments take priority over parameters. They do not match percent-encoded spellings, so that a load balancer
// that limits logins by path cannot be bypassed. HEAD falls back to the GET handler. Targets that are not valid UTF-8
// are rejected.
//
// Add all routes before the server starts. After that, the router is safe to share between threads.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/message/request_response.h"

namespace cc::http {

// Decides on which thread a handler runs (server.h).
enum class HandlerCost : unsigned char {
  unbounded,
  // Occupies its I/O thread for at most about 0.1 ms on a request of up to Server::kMaxInlineRequestBytes. It passes
  // larger work to a worker or calls Request::try_defer_to_background().
  bounded,
  // Likewise, but with a body of up to Server::kMaxSmallBodyBytes on top. Such requests share a time slice in each
  // round of the thread, so that reads do not wait for many of them.
  bounded_write,
  // Unbounded, and it may loop over so many items that other requests must not share its thread.
  bulk,
  // Unbounded, and it must not wait for any other kind of request.
  urgent,
};

class Router {
 public:
  Router();
  ~Router();
  Router(Router&&) noexcept;
  Router& operator=(Router&&) noexcept;

  // Aborts the process if `pattern` is malformed or the route already exists.
  void add(Method method, std::string pattern, Handler handler, HandlerCost cost = HandlerCost::unbounded);

  struct Match {
    const Handler* handler = nullptr;  // If null, `status` says why.
    std::string_view pattern;          // Empty if no route matches the path.
    HandlerCost cost = HandlerCost::bounded;
    unsigned status = 200;        // 400, 404 or 405 if there is no handler.
    std::string allowed_methods;  // The Allow header for status 405.
    Error error;                  // The reason for status 400.
  };
  // Finds the handler, and sets `request.path_params` and `request.route_pattern`.
  Match match(Request& request) const;

  struct Route {
    Method method;
    std::string pattern;
  };
  std::vector<Route> routes() const;  // Returns the routes in the order in which they were added.

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::http
