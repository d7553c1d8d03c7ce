#include "server/api/consul/datacenter.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/quote.h"
#include "server/api/authentication.h"
#include "server/api/consul/request.h"
#include "server/api/consul/responses.h"

namespace cc::api::consul {

std::optional<http::Response> reject_unknown_datacenter(service::ServiceContext& services,
                                                        const http::Request& request) {
  const std::string name = requested_datacenter(request);
  if (name.empty()) return std::nullopt;
  const auto known = services.mappings->consul_datacenters();
  if (std::ranges::find(known, name) != known.end()) return std::nullopt;
  if (const auto ctx = authenticate(services, request, extract_authorization(request)); !ctx)
    return auth_error_response(ctx.error());
  const bool is_mapped =
      services.mappings->resolve(NameMappingKind::consul_datacenter, known.front()) == kLocalConsulDatacenter;
  const std::string caution =
      is_mapped ? "" : fmt::format(" (first run it for {}, or its clients are refused afterwards)", known.front());
  // Clients recognise the status and the first words.
  return http::Response::text(
      500, fmt::format("No path to datacenter {0}: this is {1}. If both have the same values, run: config-center "
                       "app mapping set consul-datacenter {0} {2}{3}",
                       quote_for_message(name), fmt::join(known, ", "), kLocalConsulDatacenter, caution));
}

http::Handler with_datacenter_check(service::ServiceContext& services, http::Handler handler) {
  return [&services, handler = std::move(handler)](http::Request& request) {
    auto rejection = reject_unknown_datacenter(services, request);
    return rejection ? make_ready_task(*std::move(rejection)) : handler(request);
  };
}

}  // namespace cc::api::consul
