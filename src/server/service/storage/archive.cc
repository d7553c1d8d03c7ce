#include "server/service/storage/archive.h"

#include "server/service/access/login.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/run_on_worker.h"

namespace cc::service {
namespace {

Result<> require_archive(const ServiceContext& services) {
  if (services.archive != nullptr) return {};
  return fail(errors::ArchiveNotConfigured{});
}

}  // namespace

Task<Result<ProjectionStatus>> read_archive_status(ServiceContext& services, const RequestContext& ctx) {
  CO_TRYV(require_login(services, ctx, AuditAction::archive_status));
  CO_TRYV(require_archive(services));
  co_return services.archive->status(services.view.revision());
}

Task<Result<archive::Archive::VerifyResult>> verify_archive(ServiceContext& services, const RequestContext& ctx,
                                                            state::FeedPosition after) {
  CO_TRYV(authorize(services, ctx, Permission::operate, AuditAction::archive_verify, "archive"));
  CO_TRYV(require_archive(services));
  co_return co_await run_on_worker(services, ctx, WorkKind::archive_query, [&](const Deadline& deadline) {
    return services.archive->verify_batch(after, deadline);
  });
}

Task<Result<CommitResult>> rebuild_archive(ServiceContext& services, const RequestContext& ctx) {
  CO_TRYV(authorize(services, ctx, Permission::operate, AuditAction::archive_rebuild, "archive"));
  CO_TRYV(require_archive(services));
  // A node that is behind would take newer rows of the archive for those of another history, and delete them. The other
  // nodes may no longer have them.
  CO_TRYV(co_await await_read_barrier(services, ctx.deadline));
  CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::archive_query, [&](const Deadline& deadline) -> Result<> {
    TRYV(services.log.flush(deadline.remaining()));
    return services.archive->request_rebuild(deadline);
  }));
  record_audit(services, ctx, ctx.caller->name, AuditAction::archive_rebuild, "archive");
  co_return CommitResult{.revision = services.view.revision()};
}

}  // namespace cc::service
