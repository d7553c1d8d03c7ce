// The routes of the native protocol (/v1). Each function serves the operations of one subject of contract/.
#pragma once

#include "server/api/native/route_registry.h"

namespace cc::api::native {

void add_config_routes(RouteRegistry& routes);
void add_transaction_routes(RouteRegistry& routes);
void add_config_check_routes(RouteRegistry& routes);
void add_promote_routes(RouteRegistry& routes);
void add_name_mapping_routes(RouteRegistry& routes);
void add_merged_config_routes(RouteRegistry& routes);
void add_snapshot_routes(RouteRegistry& routes);
void add_explain_routes(RouteRegistry& routes);
void add_schema_routes(RouteRegistry& routes);
void add_draft_routes(RouteRegistry& routes);
void add_change_routes(RouteRegistry& routes);
void add_release_routes(RouteRegistry& routes);
void add_revision_routes(RouteRegistry& routes);
void add_watch_routes(RouteRegistry& routes);
void add_import_export_routes(RouteRegistry& routes);
void add_instance_routes(RouteRegistry& routes);
void add_login_routes(RouteRegistry& routes);
void add_session_routes(RouteRegistry& routes);
void add_user_routes(RouteRegistry& routes);
void add_team_routes(RouteRegistry& routes);
void add_access_key_routes(RouteRegistry& routes);
void add_scope_routes(RouteRegistry& routes);
void add_audit_routes(RouteRegistry& routes);
void add_archive_routes(RouteRegistry& routes);
void add_metrics_routes(RouteRegistry& routes);
void add_backup_routes(RouteRegistry& routes);
void add_subscription_routes(RouteRegistry& routes);
void add_node_routes(RouteRegistry& routes);

// All of the above, and /openapi.json, which describes them. `services` must outlive the router; both belong to one I/O
// thread.
void add_all_routes(http::Router& router, service::ServiceContext& services);

}  // namespace cc::api::native
