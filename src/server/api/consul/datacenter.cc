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

std::optional<http::Response> refuse_other_datacenter(service::Context& context, const http::Request& request) {
  const std::string name = datacenter_of(request);
  if (name.empty()) return std::nullopt;
  const auto known = context.mappings->datacenters();
  if (std::ranges::find(known, name) != known.end()) return std::nullopt;
  if (const auto call = call_of(context, request, authorization_of(request)); !call)
    return caller_error_answer(call.error());
  const bool is_mapped = context.mappings->target_of(MappingKind::consul_datacenter, known.front()) == kLocalDatacenter;
  const std::string caution =
      is_mapped ? "" : fmt::format(" (first run it for {}, or its clients are refused afterwards)", known.front());
  // Clients recognise the status and the first words.
  return http::Response::text(
      500, fmt::format("No path to datacenter {0}: this is {1}. If both have the same values, run: config-center "
                       "app mapping set consul-datacenter {0} {2}{3}",
                       quote(name), fmt::join(known, ", "), kLocalDatacenter, caution));
}

http::Handler in_datacenter(service::Context& context, http::Handler handler) {
  return [&context, handler = std::move(handler)](http::Request& request) {
    auto refusal = refuse_other_datacenter(context, request);
    return refusal ? ready(*std::move(refusal)) : handler(request);
  };
}

}  // namespace cc::api::consul
