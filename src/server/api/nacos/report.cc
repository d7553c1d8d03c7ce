// Takes the reports of our Spring Boot starter, which names a config by its dataId and its content by an MD5.
#include <string>
#include <utility>
#include <vector>

#include "server/api/authentication.h"
#include "server/api/client_report.h"
#include "server/api/nacos/configs.h"
#include "server/api/nacos/handler.h"

namespace cc::api::nacos {
namespace {

// make_handler() would read the body as a form, and wait for the leader as for a write.
Task<Result<http::Response>> take_report(RouteContext& route_context, http::Request& request) {
  service::ServiceContext& services = route_context.services;
  const Result<contract::ClientReport> report = parse_client_report(request);
  request.body.clear();
  const RequestParameters parameters(request);
  Credential credential = parameters.credential();
  std::string authorization = std::move(credential.authorization);
  if (credential.needs_login()) {
    CO_TRY(authorization, co_await route_context.login_cache.log_in(make_unauthenticated_context(services, request),
                                                                    std::move(credential)));
  }
  CO_TRY(service::RequestContext ctx, authenticate(services, request, authorization));
  if (!report) co_return fail(report.error());
  ctx.instance = identify_http_instance(request, *ctx.caller);
  std::vector<service::FollowedConfigs> followed;
  for (const contract::ClientReport::Config& config : report->configs) {
    // The client goes on without a config whose name is invalid.
    const Result<ConfigAddress> address = resolve_config_id(
        services, {.tenant = parameters.get("tenant"), .group = config.group, .data_id = config.name});
    if (!address) continue;
    const auto md5 = find_content_md5(services, ctx, *address, ctx.instance);
    followed.push_back(resolve_versions(config, {address->to_string()}, [&](std::string_view version) {
      return md5 == version ? services.view.revision() : Revision{0};
    }));
    if (md5 && followed.back().applied == 0) followed.back().applied_md5 = config.applied.value_or("");
  }
  co_return co_await accept_client_report(services, request, ctx, kProtocol.name, *report, followed);
}

Task<http::Response> handle_report(RouteContext& route_context, http::Request& request) {
  auto response = co_await take_report(route_context, request);
  co_return response ? *std::move(response) : error_response(ApiVersion::v1, response.error());
}

}  // namespace

void add_report_route(http::Router& router, const RouteContextPtr& route_context) {
  router.add(http::Method::post, "/nacos/v1/cs/reports",
             [route_context](http::Request& request) { return handle_report(*route_context, request); });
}

}  // namespace cc::api::nacos
