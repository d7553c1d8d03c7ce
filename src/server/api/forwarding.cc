#include "server/api/forwarding.h"

#include <utility>

#include <boost/json.hpp>
#include <google/protobuf/io/coded_stream.h>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/system/ip_address.h"
#include "net/http/errors.h"
#include "net/http/proxy/external_url.h"
#include "server/api/authentication.h"
#include "server/api/errors.h"
#include "server/api/secret_response_filter.h"
#include "server/service/access/login.h"
#include "store/proto/peer.pb.h"

namespace cc::api {
namespace {

constexpr std::size_t kMaxForwardedHeaderBytes = 64u << 10;

// A type of its own, so that a voter can tell these handlers from all others.
struct ForwardingHandler {
  service::ServiceContext& services;
  http::Handler handler;
  ErrorRenderer render_error;

  Task<http::Response> operator()(http::Request& request) const {
    return services.log.is_observer() && request.forwarding_info == nullptr ? forward(request) : handler(request);
  }

  Task<http::Response> forward(http::Request& request) const {
    Result<http::Response> response = co_await forward_to_voter(services, request);
    if (response) co_return *std::move(response);
    co_return render_error ? render_error(response.error(), request)
                           : http::Response::error(response.error(), request.request_id);
  }
};

std::string encode_forwarded_request(const service::ServiceContext& services, const http::Request& request) {
  peer::ForwardedRequest out;
  out.set_method(std::string(http::to_string(request.method)));
  out.set_target(request.target);
  for (const auto& [name, value] : request.all_headers()) {
    peer::ForwardedRequest::Header& header = *out.add_headers();
    header.set_name(std::string(name));
    header.set_value(std::string(value));
  }
  out.set_body(request.body);
  out.set_client_ip(request.remote_address);
  out.set_request_id(request.request_id);
  out.set_encrypted(request.is_tls());
  out.set_channel(request.channel_binding());
  out.set_url(services.sso_url.empty() ? http::resolve_external_url(request).to_string() : services.sso_url);
  return out.SerializeAsString();
}

http::Method parse_forwarded_method(std::string_view name) {
  for (const auto method : {http::Method::get, http::Method::put, http::Method::post, http::Method::delete_}) {
    if (http::to_string(method) == name) return method;
  }
  return http::Method::other;
}

// An observer is not trusted, so this checks what the HTTP parser checks for a client.
bool decode_forwarded_request(const std::string& bytes, std::uint64_t max_body_bytes, http::Request& request,
                              http::ForwardingInfo& origin) {
  peer::ForwardedRequest in;
  if (bytes.size() > max_body_bytes + kMaxForwardedHeaderBytes || !in.ParseFromString(bytes)) return false;
  if (bytes.size() - in.body().size() > kMaxForwardedHeaderBytes || !parse_ip(in.client_ip())) return false;
  const auto has_no_line_break = [](std::string_view text) {
    return text.find_first_of(std::string_view("\0\r\n", 3)) == std::string_view::npos;
  };
  request.method = parse_forwarded_method(in.method());
  for (const auto& header : in.headers()) {
    if (!has_no_line_break(header.name()) || !has_no_line_break(header.value())) return false;
    request.add_header(header.name(), header.value());
  }
  request.target = in.target();
  request.body = std::move(*in.mutable_body());
  request.remote_address = cc::to_string(*parse_ip(in.client_ip()));
  request.request_id = http::is_valid_request_id(in.request_id()) ? in.request_id() : random_id();
  origin.is_tls = in.encrypted();
  origin.channel_binding = in.channel();
  origin.external_url = in.url();
  return (request.target.starts_with('/') || request.target == kForwardedGrpcRequestTarget) &&
         has_no_line_break(request.target);
}

// Returns null if the request may not come through an observer.
const http::Handler* find_forwarded_handler(const ForwardedRequestOptions& routes, http::Request& request) {
  if (request.target == kForwardedGrpcRequestTarget) return routes.grpc_handler ? &routes.grpc_handler : nullptr;
  const http::Handler* const handler = routes.router.match(request).handler;
  if (handler == nullptr || handler->target<ForwardingHandler>() == nullptr) return nullptr;
  const bool concerns_cluster =
      request.route_pattern.starts_with("/v1/cluster/") || request.route_pattern.starts_with("/v1/encryption/");
  return routes.deny_cluster_admin && concerns_cluster ? nullptr : handler;
}

Task<http::Response> dispatch_forwarded(service::ServiceContext& services, const ForwardedRequestOptions& routes,
                                        http::Request& request, bool is_valid) {
  const http::Handler* const handler = is_valid ? find_forwarded_handler(routes, request) : nullptr;
  if (handler == nullptr) {
    const Error rejection = errors::NotThroughObserver{};
    audit_auth_failure(services, request, rejection);
    co_return http::Response::error(rejection, request.request_id);
  }
  if (!request.body_reservation.try_grow_to(routes.resource_usage.request_memory,
                                            request.body.size() + request.header_bytes(),
                                            routes.resource_usage.request_memory.large_transfer_limit_bytes()))
    co_return http::Response::error(errors::NoMemoryForRequests{}, request.request_id);
  http::Response response = co_await (*handler)(request);
  if (http::needs_secret_response_filter(request, response))
    co_await filter_secret_response(services, request, response);
  co_return response;
}

}  // namespace

http::Handler with_voter_forwarding(service::ServiceContext& services, http::Handler handler,
                                    ErrorRenderer render_error) {
  return ForwardingHandler{
      .services = services, .handler = std::move(handler), .render_error = std::move(render_error)};
}

Task<Result<http::Response>> forward_to_voter(service::ServiceContext& services, const http::Request& request) {
  const auto send = [&](consensus::Log::Timeout timeout, consensus::Log::ResponseCallback callback) {
    services.log.forward_request(encode_forwarded_request(services, request), timeout, std::move(callback));
  };
  const Result<std::string> bytes =
      co_await service::await_log_response(services, services.clock.now() + services.request_timeout, send);
  // Hide the log's error: it can contain paths and a raft.recover code, and the sender is not authenticated.
  if (!bytes && consensus::is_definitely_not_applied(bytes.error()))
    co_return fail(errors::NoVoterReached{}, std::string(consensus::kNotAppliedErrorDetails));
  peer::ForwardedResponse in;
  if (!bytes || !in.ParseFromString(*bytes)) co_return fail(errors::VoterDidNotRespond{});
  http::Response response(in.status());
  response.add_header_lines(in.head());
  response.set_body(std::move(*in.mutable_body()));
  co_return response;
}

Task<Result<contract::LoginResponse>> log_in_via_voter(service::ServiceContext& services,
                                                       const service::RequestContext& ctx, std::string user,
                                                       std::string password) {
  if (!services.log.is_observer())
    co_return co_await service::log_in(services, ctx, std::move(user), std::move(password));
  http::Request request;
  request.method = contract::kLogIn.method;
  request.target = contract::kLogIn.path;
  request.body = boost::json::serialize(boost::json::object{{"username", user}, {"password", password}});
  request.remote_address = ctx.client_ip;
  request.request_id = ctx.request_id;
  CO_TRY(const http::Response response, co_await forward_to_voter(services, request));
  boost::json::object body = cc::parse_json_object_or_empty(response.body());
  if (response.status != 200) co_return fail(error_from_json(body["error"]).value_or(errors::VoterDidNotRespond{}));
  co_return contract::from_json<contract::LoginResponse>(body, contract::DecodeMode::lenient);
}

// Fields are encoded in the order of their numbers, so the method and the target come first.
http::HandlerCost find_forwarded_request_cost(const http::Router& router, std::string_view encoded_request) {
  const std::string_view head = encoded_request.substr(0, kMaxForwardedHeaderBytes);
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(head.data()),
                                            static_cast<int>(head.size()));
  const auto read_field = [&](std::uint32_t number, std::string& value) {
    constexpr std::uint32_t kLengthDelimited = 2;
    int size = 0;
    return in.ReadTag() == (number << 3 | kLengthDelimited) && in.ReadVarintSizeAsInt(&size) &&
           std::cmp_less(size, head.size()) && in.ReadString(&value, size);
  };
  std::string method;
  http::Request request;
  if (!read_field(peer::ForwardedRequest::kMethodFieldNumber, method) ||
      !read_field(peer::ForwardedRequest::kTargetFieldNumber, request.target))
    return http::HandlerCost::unbounded;
  request.method = parse_forwarded_method(method);
  const http::Router::Match match = router.match(request);
  return match.handler != nullptr ? match.cost : http::HandlerCost::unbounded;
}

Task<std::string> handle_forwarded_request(service::ServiceContext& services, const ForwardedRequestOptions& options,
                                           std::string observer_name, std::string encoded_request) {
  http::ForwardingInfo origin{.server_name = std::move(observer_name)};
  http::Request request;
  request.forwarding_info = &origin;
  request.resource_usage = &options.resource_usage;
  const bool is_valid =
      decode_forwarded_request(std::exchange(encoded_request, {}), options.max_body_bytes, request, origin);
  const http::Response response = co_await dispatch_forwarded(services, options, request, is_valid);
  peer::ForwardedResponse out;
  out.set_status(response.status);
  out.set_head(response.header_lines());
  out.set_body(std::string(response.body()));
  co_return out.SerializeAsString();
}

}  // namespace cc::api
