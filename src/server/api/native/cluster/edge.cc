#include "server/service/cluster/edge.h"

#include "server/api/native/cluster/projection_json.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> edge(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const ProjectionStatus status, service::edge_status(context, call));
  co_return json_response(200, projection_json(status));
}

}  // namespace

void add_edge_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/edge", authenticated(context, edge));
}

}  // namespace cc::api::native
