#include "server/api/probe/routes.h"

#include <utility>

#include <boost/json.hpp>

#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/identity/probe_signature.h"
#include "server/service/cluster/probes.h"

namespace cc::api::probe {
namespace {

Result<std::string> authorized_probe_id(const service::ServiceContext& services, const http::Request& request) {
  TRYV(service::authorize_propagation_probe(services, request.path_params[0],
                                            request.header(identity::kProxyProbeSignatureHeader)));
  return request.path_params[0];
}

Task<Result<http::Response>> put_probe(service::ServiceContext& services, service::RequestContext ctx,
                                       http::Request& request) {
  CO_TRY(std::string id, authorized_probe_id(services, request));
  CO_TRYV(native::validate_query_parameters(request, {}));
  CO_TRYV(co_await service::write_propagation_probe(services, ctx, std::move(id)));
  co_return http::Response(204);
}

boost::json::object projection_json(const ProjectionStatus& status) {
  return {{"revision", status.revision}, {"trouble", status.error}};
}

Task<Result<http::Response>> get_probe(service::ServiceContext& services, service::RequestContext ctx,
                                       http::Request& request) {
  CO_TRY(std::string id, authorized_probe_id(services, request));
  CO_TRYV(native::validate_query_parameters(request, {"wait"}));
  CO_TRY(const auto wait, native::parse_wait_duration(request.query_param("wait").value_or("0s")));
  const SteadyTime deadline =
      wait.count() > 0 ? request.start_long_poll(services.clock.now() + wait) : services.clock.now();
  const service::PropagationProbeResult reading =
      co_await service::await_propagation_probe(services, std::move(id), deadline);
  boost::json::object out{{"found", reading.found},
                          {"woken", reading.arrived_while_waiting},
                          {"revision", reading.revision},
                          {"address", ctx.client_ip}};
  if (reading.archive_status) out["archive"] = projection_json(*reading.archive_status);
  if (reading.edge_copy_status) out["edge"] = projection_json(*reading.edge_copy_status);
  co_return native::json_response(200, out);
}

}  // namespace

void add_routes(http::Router& router, service::ServiceContext& services) {
  router.add(http::Method::put, "/probes/{id}",
             native::make_write_handler(services, put_probe, contract::AuthPolicy::none));
  router.add(http::Method::get, "/probes/{id}", native::make_anonymous_handler(services, get_probe));
}

}  // namespace cc::api::probe
