#include "contract/cluster/backups.h"

#include "server/api/native/cluster/errors.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/run_on_worker.h"
#include "server/service/storage/backup_catalog.h"

namespace cc::api::native {
namespace {

Task<Result<contract::ListBackupsResponse>> list_backups(service::ServiceContext& services,
                                                         const service::RequestContext& ctx) {
  CO_TRYV(service::authorize(services, ctx, Permission::operate, AuditAction::backup_list, "backups"));
  if (services.backups == nullptr) co_return fail(errors::BackupListMissing{});
  // An object store can be as slow as a database.
  co_return co_await service::run_on_worker(services, ctx, service::WorkKind::archive_query,
                                            [&](const Deadline&) { return services.backups->list_backups(); });
}

}  // namespace

void add_backup_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListBackups, list_backups);
}

}  // namespace cc::api::native
