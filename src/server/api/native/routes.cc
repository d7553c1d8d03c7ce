#include "server/api/native/routes.h"

#include "contract/openapi.h"
#include "server/api/cached_response.h"

namespace cc::api::native {
namespace {

// All threads have the same routes, so the key needs no more than a name.
CachedBodySpec openapi_body(const std::vector<const contract::OperationInfo*>& operations) {
  return {.cache_key = service::ResponseCacheKey("openapi"),
          .quota_owner = identity::QuotaOwner(),
          .estimated_bytes = service::kLargeResponseThresholdBytes,
          .build_body = [&operations] { return json::serialize(contract::build_openapi_document(operations)); }};
}

}  // namespace

void add_all_routes(http::Router& router, service::ServiceContext& services) {
  RouteRegistry routes(router, services);
  add_config_routes(routes);
  add_transaction_routes(routes);
  add_config_check_routes(routes);
  add_promote_routes(routes);
  add_name_mapping_routes(routes);
  add_merged_config_routes(routes);
  add_snapshot_routes(routes);
  add_explain_routes(routes);
  add_schema_routes(routes);
  add_draft_routes(routes);
  add_change_routes(routes);
  add_release_routes(routes);
  add_revision_routes(routes);
  add_watch_routes(routes);
  add_import_export_routes(routes);
  add_instance_routes(routes);
  add_login_routes(routes);
  add_session_routes(routes);
  add_user_routes(routes);
  add_team_routes(routes);
  add_access_key_routes(routes);
  add_scope_routes(routes);
  add_audit_routes(routes);
  add_archive_routes(routes);
  add_metrics_routes(routes);
  add_backup_routes(routes);
  add_subscription_routes(routes);
  add_node_routes(routes);
  std::vector<const contract::OperationInfo*> operations = routes.operations();
  operations.push_back(&contract::kReadOpenApi);
  routes.add_route(
      contract::kReadOpenApi, [operations](service::ServiceContext& service_context, const service::RequestContext&,
                                           contract::Empty, http::Request& request) {
        return make_cached_response(service_context, request, http::Response::json(200, {}), openapi_body(operations));
      });
}

}  // namespace cc::api::native
