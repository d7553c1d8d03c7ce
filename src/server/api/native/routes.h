// The routes of the native protocol (/v1). Each function serves the operations of one subject of contract/.
#pragma once

#include "server/api/native/serve.h"

namespace cc::api::native {

void add_config_routes(Routes& routes);
void add_transaction_routes(Routes& routes);
void add_check_routes(Routes& routes);
void add_compare_routes(Routes& routes);
void add_promote_routes(Routes& routes);
void add_mapping_routes(Routes& routes);
void add_merged_routes(Routes& routes);
void add_snapshot_routes(Routes& routes);
void add_explain_routes(Routes& routes);
void add_gray_routes(Routes& routes);
void add_rollout_routes(Routes& routes);
void add_schema_routes(Routes& routes);
void add_draft_routes(Routes& routes);
void add_change_request_routes(Routes& routes);
void add_release_routes(Routes& routes);
void add_revision_routes(Routes& routes);
void add_watch_routes(Routes& routes);
void add_transfer_routes(Routes& routes);
void add_instance_routes(Routes& routes);
void add_login_routes(Routes& routes);
void add_session_routes(Routes& routes);
void add_user_routes(Routes& routes);
void add_team_routes(Routes& routes);
void add_key_routes(Routes& routes);
void add_place_routes(Routes& routes);
void add_audit_routes(Routes& routes);
void add_archive_routes(Routes& routes);
void add_edge_routes(Routes& routes);
void add_encryption_routes(Routes& routes);
void add_metrics_routes(Routes& routes);
void add_backup_routes(Routes& routes);
void add_subscription_routes(Routes& routes);
void add_node_routes(Routes& routes);

// All of the above, and /openapi.json, which describes them. `context` must outlive the router; both belong to one I/O
// thread.
void add_all_routes(http::Router& router, service::Context& context);

}  // namespace cc::api::native
