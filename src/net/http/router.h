// Maps method and path to a handler.
//
//   router.add(Method::get, "/v1/configs/{env}/{app}/{cluster}/{name...}", handler);
//
// {x} matches one segment, percent-decoded after splitting; {x...} matches the rest, at least one segment. Literal
// segments have priority over captures, and match only in their literal form: a load balancer that limits logins by
// path must see the same path as the node. HEAD uses the handler of GET unless it has its own. Requests whose target is
// not valid UTF-8 are refused. Immutable once the server runs, and then thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/message/request_response.h"

namespace cc::http {

// Whether the time that a handler needs on its thread has a small limit, about 0.1 ms for a request of up to
// Server::kSmallRequestBytes. Such a handler gives larger work to workers, or calls Request::try_defer_to_background().
enum class HandlerCost : unsigned char { unbounded, bounded };

class Router {
 public:
  Router();
  ~Router();
  Router(Router&&) noexcept;
  Router& operator=(Router&&) noexcept;

  void add(Method method, std::string pattern, Handler handler, HandlerCost cost = HandlerCost::unbounded);

  struct Match {
    const Handler* handler = nullptr;         // null: see status
    std::string_view pattern;                 // "" when no route matches
    HandlerCost cost = HandlerCost::bounded;  // of the handler
    unsigned status = 200;                    // 404, 405 or 400
    std::string allowed_methods;              // of 405: "GET, HEAD, PUT"
    Error error;                              // of 400
  };
  // Fills request.captures and request.route.
  Match match(Request& request) const;

  struct Route {
    Method method;
    std::string pattern;
  };
  std::vector<Route> routes() const;  // in order of addition

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::http
