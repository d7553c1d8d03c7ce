#include "contract/cluster/backups.h"

#include "server/api/native/cluster/errors.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/cluster/backup_list.h"
#include "server/service/on_worker.h"

namespace cc::api::native {
namespace {

Task<Result<contract::BackupReport>> list_backups(service::Context& context, const service::Call& call,
                                                  contract::Nothing) {
  CO_TRYV(service::authorize(context, call, Permission::operate, AuditAction::backup_list, "backups"));
  if (context.backups == nullptr) co_return fail(errors::BackupListMissing{});
  // An object store can be as slow as a database.
  co_return co_await service::on_worker(context, call, service::Work::archive_query,
                                        [&](const Deadline&) { return context.backups->report(); });
}

}  // namespace

void add_backup_routes(Routes& routes) {
  routes.serve(contract::kListBackups, list_backups);
}

}  // namespace cc::api::native
