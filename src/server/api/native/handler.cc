#include "server/api/native/handler.h"

#include <utility>
#include <vector>

#include "base/text/text.h"
#include "model/changes/overlay.h"
#include "model/encrypted_content.h"
#include "net/http/message/etag.h"
#include "server/api/errors.h"
#include "server/api/forwarding.h"
#include "server/api/native/errors.h"
#include "server/api/native/responses.h"
#include "server/api/session_cookie.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kConsistency = "consistency", kMinRevision = "min_revision";
constexpr std::string_view kUserHeader = "X-Config-User";

http::Response to_response(Result<http::Response> response, const http::Request& request) {
  if (response) return *std::move(response);
  http::Response rejection = http::Response::error(response.error(), request.request_id);
  set_idempotent_replay_header(rejection, response.error().is_idempotent_replay);
  return rejection;
}

Task<http::Response> run_action(service::ServiceContext& services, const RouteHandler& route_handler,
                                service::RequestContext ctx, http::Request& request) {
  http::Response response = to_response(co_await route_handler(services, std::move(ctx), request), request);
  if (!is_read_request(request)) mark_response_if_stale(services, response);  // not the health checks
  co_return response;
}

Task<http::Response> run_write_action(service::ServiceContext& services, const RouteHandler& route_handler,
                                      contract::AuthPolicy auth_policy, RequestFingerprintSource fingerprint_source,
                                      http::Request& request) {
  const Result<Authorization> authorization = extract_authorization(services, request);
  const auto current = co_await service::ensure_fresh_state(
      services, {.authorization_header = authorization ? authorization->header_value() : std::string_view(),
                 .client_ip = request.remote_address});
  if (!current) co_return http::Response::error(current.error(), request.request_id);
  Result<service::RequestContext> ctx = auth_policy == contract::AuthPolicy::none
                                            ? make_anonymous_context(services, request)
                                            : authenticate(services, request, fingerprint_source);
  if (!ctx) co_return http::Response::error(ctx.error(), request.request_id);
  current->attach_to(*ctx);
  co_return to_response(co_await route_handler(services, *std::move(ctx), request), request);
}

Task<Result<service::RequestContext>> await_read_consistency(service::ServiceContext& services,
                                                             service::RequestContext ctx,
                                                             const http::Request& request) {
  CO_TRY(const service::ReadConsistency requested, parse_consistency(request));
  CO_TRY(const Authorization authorization, extract_authorization(services, request));
  co_return co_await api::await_read_consistency(services, std::move(ctx), request, authorization.header_value(),
                                                 requested);
}

Task<http::Response> run_read_action(service::ServiceContext& services, const RouteHandler& route_handler,
                                     service::RequestContext ctx, http::Request& request) {
  Result<http::Response> result;
  if (!request.query_param(kConsistency) && !request.query_param(kMinRevision)) {
    result = co_await route_handler(services, std::move(ctx), request);
  } else if (auto refreshed = co_await await_read_consistency(services, std::move(ctx), request); refreshed) {
    result = co_await route_handler(services, *std::move(refreshed), request);
  } else {
    result = fail(std::move(refreshed).error());
  }
  co_return finish_read(services, request, std::move(result));
}

// "\"12\"", W/"12" or "12-masked" → 12. A proxy that compresses may have made the tag weak; the revision is the same.
Result<Revision> parse_if_match_revision(std::string_view if_match) {
  const auto etags = http::parse_etags(if_match);
  if (!etags || etags->tags.size() != 1) return fail(errors::IfMatchInvalid{.value = if_match});
  std::string_view revision = etags->tags.front().opaque_tag;
  for (const std::string_view tag : {service::kMaskedEtagSuffix, kRevealedEtagSuffix})
    if (revision.ends_with(tag)) revision.remove_suffix(tag.size());
  revision = revision.substr(0, revision.find(kOverlayEtagSuffix));
  return parse_uint(revision, errors::RevisionInIfMatch{});
}

// curl -d and many libraries send JSON with the content type of a form by default: it is accepted as JSON. Browsers are
// the exception, recognised by the header Origin: any web page can send a form to this server, but needs permission
// (CORS) to send JSON.
Result<> require_json_content_type(const http::Request& request) {
  const std::string_view type = request.header("Content-Type");
  const std::string_view media = trim(type.substr(0, type.find(';')));
  if (equals_ignore_case("application/json", media)) return {};
  const bool undeclared = media.empty() || (equals_ignore_case("application/x-www-form-urlencoded", media) &&
                                            (request.body.empty() || trim(request.body).starts_with('{')));
  if (undeclared && request.header("Origin").empty()) return {};
  if (media.empty()) return fail(errors::JsonContentTypeMissing{});
  return fail(errors::JsonContentTypeRequired{.type = media});
}

// The console sends the name of its user: another user may have logged in in the same browser since, which replaces the
// cookie.
Result<> check_user_header(const http::Request& request, std::string_view caller) {
  const std::string_view header = request.header(kUserHeader);
  if (header.empty()) return {};
  TRY(const std::string user, percent_decode(header));
  if (user == caller) return {};
  return fail(errors::LoginOfOtherUser{.header = kUserHeader, .user = user, .caller = caller});
}

}  // namespace

Result<service::RequestContext> authenticate(service::ServiceContext& services, const http::Request& request,
                                             RequestFingerprintSource fingerprint_source) {
  TRY(const Authorization authorization, extract_authorization(services, request));
  TRY(service::RequestContext ctx,
      api::authenticate(services, request, authorization.header_value(), fingerprint_source));
  TRYV(check_user_header(request, ctx.caller->name));
  return ctx;
}

http::Handler make_authenticated_handler(service::ServiceContext& services, RouteHandler route_handler) {
  return [&services, route_handler = std::move(route_handler)](http::Request& request) {
    auto ctx = authenticate(services, request);
    if (!ctx) return make_ready_task(http::Response::error(ctx.error(), request.request_id));
    if (is_read_request(request)) return run_read_action(services, route_handler, *std::move(ctx), request);
    return run_action(services, route_handler, *std::move(ctx), request);
  };
}

http::Handler make_write_handler(service::ServiceContext& services, RouteHandler route_handler,
                                 contract::AuthPolicy auth_policy, RequestFingerprintSource fingerprint_source) {
  return with_voter_forwarding(services, [&services, route_handler = std::move(route_handler), auth_policy,
                                          fingerprint_source](http::Request& request) {
    return run_write_action(services, route_handler, auth_policy, fingerprint_source, request);
  });
}

service::RequestContext make_anonymous_context(const service::ServiceContext& services, const http::Request& request) {
  static const auto kAnonymous = std::make_shared<const identity::Caller>(identity::Caller{.name = "anonymous"});
  service::RequestContext ctx = make_unauthenticated_context(services, request);
  ctx.caller = kAnonymous;
  return ctx;
}

http::Handler make_anonymous_handler(service::ServiceContext& services, RouteHandler route_handler) {
  return [&services, route_handler = std::move(route_handler)](http::Request& request) {
    return run_action(services, route_handler, make_anonymous_context(services, request), request);
  };
}

http::Response finish_read(const service::ServiceContext& services, const http::Request& request,
                           Result<http::Response> result) {
  http::Response response = result ? *std::move(result) : http::Response::error(result.error(), request.request_id);
  mark_response_if_stale(services, response);
  return response;
}

Result<ConfigAddress> parse_config_address(const http::Request& request) {
  const auto& captures = request.path_params;
  ConfigAddress address{
      .environment = captures.at(0), .application = captures.at(1), .cluster = captures.at(2), .name = captures.at(3)};
  TRYV(validate(address));
  return address;
}

Result<json::object> parse_json_body(const http::Request& request, JsonLimits limits) {
  TRYV(require_json_content_type(request));
  if (request.body.empty()) return json::object{};
  TRY(json::value value, parse_json(request.body, limits));
  if (!value.is_object()) return fail(errors::BodyNotJsonObject{});
  return std::move(value.get_object());
}

Result<std::optional<service::ExpectedRevision>> parse_precondition(const http::Request& request) {
  const std::string_view match = trim(request.header("If-Match"));
  const std::string_view none_match = trim(request.header("If-None-Match"));
  if (!match.empty() && !none_match.empty()) return fail(errors::IfMatchWithIfNoneMatch{});
  if (!none_match.empty()) {
    if (none_match == "*") return service::ExpectedRevision(0);
    return fail(errors::IfNoneMatchOfChangeInvalid{});
  }
  if (match.empty()) return std::nullopt;
  if (match == "*") return service::ExpectedRevision::any_revision();
  TRY(const Revision revision, parse_if_match_revision(match));
  return service::ExpectedRevision(revision);
}

Result<> validate_query_parameters(const http::Request& request, const std::vector<std::string_view>& allowed_names) {
  const auto unknown = request.find_unknown_query_param(allowed_names);
  if (!unknown) {
    // A proxy may use another one of the duplicate parameters than this node.
    const auto repeated = request.target.contains('&') ? request.find_duplicate_query_param() : std::nullopt;
    if (!repeated) return {};
    return fail(errors::QueryParameterRepeated{.name = *repeated});
  }
  if (allowed_names.empty()) return fail(errors::QueryParameterUnexpected{.name = *unknown});
  const std::string_view near = find_closest_match(*unknown, allowed_names);
  if (near.empty()) return fail(errors::QueryParameterUnknown{.name = *unknown, .known = allowed_names});
  return fail(errors::QueryParameterMistyped{.name = *unknown, .near = near});
}

Result<> validate_read_query_parameters(const http::Request& request, std::vector<std::string_view> allowed_names) {
  allowed_names.insert(allowed_names.end(), {kConsistency, kMinRevision});
  return validate_query_parameters(request, allowed_names);
}

Result<service::ReadConsistency> parse_consistency(const http::Request& request) {
  service::ReadConsistency requested;
  if (const auto consistency = request.query_param(kConsistency)) {
    if (*consistency != "strong") return fail(errors::ConsistencyInvalid{.value = *consistency});
    requested.linearizable = true;
  }
  if (const auto revision = request.query_param(kMinRevision)) {
    TRY(requested.min_revision, parse_uint(*revision, kMinRevision));
  }
  return requested;
}

state::ConfigFilter to_config_filter(contract::AddressFilter filter) {
  return {.environment = std::move(filter.environment),
          .application = std::move(filter.application),
          .cluster = std::move(filter.cluster),
          .name_prefix = std::move(filter.name_prefix)};
}

void set_result_source_header(archive::ResultSource source, http::Response& response) {
  response.add_header("X-Config-Source", std::string(archive::to_string(source)));
}

http::Response json_response(unsigned status, const json::value& body) {
  return http::Response::json(status, json::serialize(body));
}

}  // namespace cc::api::native
