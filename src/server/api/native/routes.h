// The routes of the native protocol (/v1), one function per subject; each registers handlers that parse the request,
// call the service, and write the response. `context` must outlive the router; both belong to one I/O thread.
// openapi.json describes exactly these routes.
#pragma once

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::native {

void add_transaction_routes(http::Router& router,
                            service::Context& context);                    // transaction.cc  several in one commit
void add_config_routes(http::Router& router, service::Context& context);   // configs.cc      /v1/configs
void add_check_routes(http::Router& router, service::Context& context);    // check.cc        /v1/check
void add_compare_routes(http::Router& router, service::Context& context);  // compare.cc      /v1/compare
void add_merged_routes(http::Router& router, service::Context& context);   // merged.cc       /v1/merged
void add_draft_routes(http::Router& router, service::Context& context);    // drafts.cc       /v1/drafts
void add_change_request_routes(http::Router& router,
                               service::Context& context);                // change_requests.cc
void add_gray_routes(http::Router& router, service::Context& context);    // gray.cc         /v1/gray
void add_schema_routes(http::Router& router, service::Context& context);  // schemas.cc      /v1/schemas
void add_promote_routes(http::Router& router,
                        service::Context& context);  // promote.cc      /v1/promote, /v1/environment-keys
void add_mapping_routes(http::Router& router, service::Context& context);   // mappings.cc     /v1/mappings
void add_release_routes(http::Router& router, service::Context& context);   // releases.cc     /v1/releases
void add_revision_routes(http::Router& router, service::Context& context);  // revisions.cc    /v1/revisions
void add_watch_routes(http::Router& router, service::Context& context);     // watch.cc        /v1/watch
void add_transfer_routes(http::Router& router, service::Context& context);  // transfer.cc     /v1/import, /v1/export
void add_instance_routes(http::Router& router, service::Context& context);  // instances.cc    /v1/instances
void add_login_routes(http::Router& router, service::Context& context);     // login.cc        /v1/login, logout, whoami
void add_session_routes(http::Router& router, service::Context& context);   // session.cc      /v1/session
void add_user_routes(http::Router& router, service::Context& context);      // users.cc        /v1/users, /v1/roles
void add_key_routes(http::Router& router, service::Context& context);       // keys.cc         /v1/keys
void add_application_routes(http::Router& router,
                            service::Context& context);  // applications.cc environments, applications, clusters
void add_audit_routes(http::Router& router, service::Context& context);    // audit.cc        /v1/audit
void add_archive_routes(http::Router& router, service::Context& context);  // archive.cc      /v1/archive
void add_encryption_routes(http::Router& router, service::Context& context);
void add_edge_routes(http::Router& router, service::Context& context);     // edge.cc         /v1/edge
void add_metrics_routes(http::Router& router, service::Context& context);  // metrics.cc      /v1/metrics/recent
void add_backup_routes(http::Router& router, service::Context& context);   // backups.cc      /v1/backups
void add_notification_routes(http::Router& router,
                             service::Context& context);                // notifications.cc /v1/notifications
void add_node_routes(http::Router& router, service::Context& context);  // cluster.cc      cluster, health, openapi

void add_all_routes(http::Router& router, service::Context& context);  // routes.cc: all of the above

}  // namespace cc::api::native
