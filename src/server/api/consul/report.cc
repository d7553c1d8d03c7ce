#include "server/api/consul/report.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "server/api/authentication.h"
#include "server/api/client_report.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"
#include "server/api/consul/routes.h"

namespace cc::api::consul {
namespace {

service::FollowedConfigs resolve_key(const service::ServiceContext& services, const service::RequestContext& ctx,
                                     const contract::ClientReport::Config& config) {
  const std::string key = collapse_slashes(config.name);
  const bool is_config = services.view.find_packed(key) != nullptr;
  std::vector<std::string> addresses =
      is_config ? std::vector{key} : service::list_tracked_configs(services, *ctx.caller, key);
  const bool is_missing = std::ranges::all_of(addresses, [&](const std::string& address) {
    return view::is_deleted_for(*services.view.find_packed(address), ctx.instance);
  });
  // The client would read a new config with this key, or in this directory.
  if (!is_config && !key.ends_with('/')) addresses.push_back(key);
  service::FollowedConfigs followed = resolve_versions(config, std::move(addresses), [&](std::string_view index) {
    // Spring keeps no index from a 404.
    return index.empty() && is_missing ? services.view.revision() : parse_uint(index, "index").value_or(0);
  });
  followed.is_applied_exact = followed.applied != 0;
  if (!is_config && key.ends_with('/')) followed.prefixes = {key};
  return followed;
}

}  // namespace

Task<http::Response> handle_report(service::ServiceContext& services, const http::Request& request) {
  const auto ctx = authenticate(services, request, extract_authorization(request));
  if (!ctx) co_return auth_error_response(ctx.error());
  const auto report = parse_client_report(request);
  if (!report) co_return error_response(report.error());
  std::vector<service::FollowedConfigs> followed;
  for (const contract::ClientReport::Config& config : report->configs)
    followed.push_back(resolve_key(services, *ctx, config));
  co_return co_await accept_client_report(services, request, *ctx, kProtocol.name, *report, followed);
}

}  // namespace cc::api::consul
