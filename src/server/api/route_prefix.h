// The path prefix of a protocol: /apollo/{environment} on the port of /v1, and / on a separate port, which serves one
// environment.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "net/http/router.h"

namespace cc::api {

struct RoutePrefix {
  // Set one of them. `pattern` captures the environment, as in "/apollo/{env}".
  std::string pattern, environment;

  // Registers a route whose first path parameter is the environment. For GET, the handler's cost must be bounded.
  void add_route(http::Router& router, std::string_view path, http::Handler handler,
                 http::Method method = http::Method::get) const {
    const auto cost = method == http::Method::get ? http::HandlerCost::bounded : http::HandlerCost::unbounded;
    if (!environment.empty()) {
      handler = [environment = environment, handler = std::move(handler)](http::Request& request) {
        request.path_params.insert(request.path_params.begin(), environment);
        return handler(request);
      };
    }
    // If the configured address ends with '/', the path begins with two slashes; the original servers of these
    // protocols accept this.
    router.add(method, pattern + "/" + std::string(path), handler, cost);
    router.add(method, pattern + std::string(path), std::move(handler), cost);
  }
};

}  // namespace cc::api
