#include "server/api/native/routes.h"

namespace cc::api::native {

void add_all_routes(http::Router& router, service::Context& context) {
  add_config_routes(router, context);
  add_transaction_routes(router, context);
  add_check_routes(router, context);
  add_compare_routes(router, context);
  add_promote_routes(router, context);
  add_mapping_routes(router, context);
  add_merged_routes(router, context);
  add_gray_routes(router, context);
  add_schema_routes(router, context);
  add_draft_routes(router, context);
  add_change_request_routes(router, context);
  add_release_routes(router, context);
  add_revision_routes(router, context);
  add_watch_routes(router, context);
  add_transfer_routes(router, context);
  add_instance_routes(router, context);
  add_login_routes(router, context);
  add_session_routes(router, context);
  add_user_routes(router, context);
  add_key_routes(router, context);
  add_application_routes(router, context);
  add_audit_routes(router, context);
  add_archive_routes(router, context);
  add_edge_routes(router, context);
  add_encryption_routes(router, context);
  add_metrics_routes(router, context);
  add_backup_routes(router, context);
  add_notification_routes(router, context);
  add_node_routes(router, context);
}

}  // namespace cc::api::native
