#include "net/http/router.h"

#include <array>

#include "base/check.h"
#include "base/text/text.h"
#include "net/http/errors.h"

namespace cc::http {
namespace {

constexpr std::size_t kMethodCount = 7;
constexpr std::size_t kMaxCaptures = 8;

// The handlers of one path by method.
struct Endpoint {
  std::array<Handler, kMethodCount> handlers;
  std::array<std::string, kMethodCount> patterns;
  std::array<HandlerCost, kMethodCount> costs{};

  bool empty() const {
    for (const Handler& handler : handlers) {
      if (handler) return false;
    }
    return true;
  }
};

struct RouteNode {
  std::vector<std::pair<std::string, std::unique_ptr<RouteNode>>> literals;
  std::unique_ptr<RouteNode> capture;  // {x}
  std::unique_ptr<Endpoint> wildcard;  // {x...}
  std::unique_ptr<Endpoint> exact;
};

// The encoded captures of the path being matched; point into the request's target.
struct Captures {
  std::array<std::string_view, kMaxCaptures> values;
  std::size_t count = 0;
};

// `rest`: the path after the slash. On success `captures` are those of the endpoint.
const Endpoint* find_endpoint(const RouteNode& node, std::string_view rest, Captures& captures) {
  const auto slash = rest.find('/');
  const std::string_view segment = rest.substr(0, slash);
  const bool last = slash == std::string_view::npos;
  const std::size_t before = captures.count;

  const auto descend = [&](const RouteNode& child) -> const Endpoint* {
    if (last) return child.exact.get();
    return find_endpoint(child, rest.substr(slash + 1), captures);
  };
  for (const auto& [literal, child] : node.literals) {
    if (segment != literal) continue;
    if (const Endpoint* found = descend(*child)) return found;
    captures.count = before;
  }
  if (node.capture && !segment.empty()) {
    captures.values[captures.count++] = segment;
    if (const Endpoint* found = descend(*node.capture)) return found;
    captures.count = before;
  }
  if (node.wildcard && !rest.empty()) {
    captures.values[captures.count++] = rest;
    return node.wildcard.get();
  }
  return nullptr;
}

std::string format_allow_header(const Endpoint& endpoint) {
  std::string out;
  const auto add = [&out](std::string_view name) {
    if (!out.empty()) out += ", ";
    out += name;
  };
  const auto has = [&endpoint](Method method) { return bool{endpoint.handlers[static_cast<std::size_t>(method)]}; };
  for (const Method method : {Method::get, Method::head, Method::put, Method::post, Method::delete_}) {
    if (has(method) || (method == Method::head && has(Method::get))) add(to_string(method));
  }
  add("OPTIONS");
  return out;
}

}  // namespace

struct Router::Impl {
  RouteNode root;
  std::vector<Route> routes;
};

Router::Router() : impl_(std::make_unique<Impl>()) {}
Router::~Router() = default;
Router::Router(Router&&) noexcept = default;
Router& Router::operator=(Router&&) noexcept = default;

void Router::add(Method method, std::string pattern, Handler handler, HandlerCost cost) {
  CHECK(pattern.starts_with('/') && handler, pattern);
  RouteNode* node = &impl_->root;
  std::unique_ptr<Endpoint>* endpoint = nullptr;
  std::size_t captures = 0;
  for (const std::string_view segment : split(std::string_view(pattern).substr(1), '/')) {
    CHECK(endpoint == nullptr, pattern);  // {x...} is the last segment
    const bool is_capture = segment.starts_with('{') && segment.ends_with('}');
    captures += is_capture ? 1 : 0;
    if (is_capture && segment.ends_with("...}")) {
      endpoint = &node->wildcard;
    } else if (is_capture) {
      if (!node->capture) node->capture = std::make_unique<RouteNode>();
      node = node->capture.get();
    } else {
      RouteNode* next = nullptr;
      for (const auto& [literal, child] : node->literals) {
        if (literal == segment) next = child.get();
      }
      if (next == nullptr) {
        next = node->literals.emplace_back(std::string(segment), std::make_unique<RouteNode>()).second.get();
      }
      node = next;
    }
  }
  CHECK(captures <= kMaxCaptures, pattern);
  if (endpoint == nullptr) endpoint = &node->exact;
  if (!*endpoint) *endpoint = std::make_unique<Endpoint>();
  const auto index = static_cast<std::size_t>(method);
  CHECK(!(*endpoint)->handlers[index], pattern);  // a route is added once
  impl_->routes.push_back({method, pattern});
  (*endpoint)->handlers[index] = std::move(handler);
  (*endpoint)->patterns[index] = std::move(pattern);
  (*endpoint)->costs[index] = cost;
}

Router::Match Router::match(Request& request) const {
  Match match;
  const auto reject = [&match](Error error) {
    match.status = 400;
    match.error = std::move(error);
    return match;
  };
  if (find_invalid_utf8(request.target) != std::string_view::npos) return reject(errors::RequestTargetNotUtf8{});
  const std::string_view path = request.path();
  Captures captures;
  const Endpoint* endpoint = path.starts_with('/') ? find_endpoint(impl_->root, path.substr(1), captures) : nullptr;
  if (endpoint == nullptr || endpoint->empty()) {
    match.status = 404;
    return match;
  }

  auto index = static_cast<std::size_t>(request.method);
  if (request.method == Method::head && !endpoint->handlers[index]) index = static_cast<std::size_t>(Method::get);
  if (request.method == Method::other || !endpoint->handlers[index]) {
    for (const std::string& pattern : endpoint->patterns) {
      if (!pattern.empty()) match.pattern = pattern;
    }
    match.status = 405;
    match.allowed_methods = format_allow_header(*endpoint);
    return match;
  }

  match.pattern = endpoint->patterns[index];
  request.path_params.clear();
  request.path_params.reserve(captures.count);
  for (std::size_t i = 0; i < captures.count; ++i) {
    const std::string_view encoded = captures.values[i];
    if (!encoded.contains('%')) {
      request.path_params.emplace_back(encoded);
      continue;
    }
    auto decoded = percent_decode(encoded);
    if (!decoded) return reject(errors::RequestPathBadlyEncoded{});
    if (find_invalid_utf8(*decoded) != std::string_view::npos) return reject(errors::RequestPathNotUtf8{});
    request.path_params.push_back(*std::move(decoded));
  }
  if (!request.is_query_valid_utf8()) return reject(errors::RequestQueryNotUtf8{});
  if (const auto name = request.find_non_utf8_header()) return reject(errors::RequestHeaderNotUtf8{.name = *name});
  request.route_pattern = match.pattern;
  match.handler = &endpoint->handlers[index];
  match.cost = endpoint->costs[index];
  return match;
}

std::vector<Router::Route> Router::routes() const {
  return impl_->routes;
}

}  // namespace cc::http
