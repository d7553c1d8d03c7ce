#include "server/service/cluster/archive.h"

#include "server/service/access/login.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/cluster/errors.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

Result<> require_archive(const Context& context) {
  if (context.archive != nullptr) return {};
  return fail(errors::ArchiveNotConfigured{});
}

}  // namespace

Task<Result<ProjectionStatus>> archive_status(Context& context, const Call& call) {
  CO_TRYV(require_login(context, call, AuditAction::archive_status));
  CO_TRYV(require_archive(context));
  co_return context.archive->status(context.view.revision());
}

Task<Result<archive::Archive::Verified>> verify_archive(Context& context, const Call& call, state::FeedPosition after) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::archive_verify, "archive"));
  CO_TRYV(require_archive(context));
  co_return co_await on_worker(context, call, Work::archive_query,
                               [&](const Deadline& until) { return context.archive->verify(after, until); });
}

Task<Result<CommitResult>> rebuild_archive(Context& context, const Call& call) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::archive_rebuild, "archive"));
  CO_TRYV(require_archive(context));
  // A node that is behind would take newer rows of the archive for those of another history, and delete them. The other
  // nodes may no longer have them.
  CO_TRYV(co_await await_what_is_acknowledged(context, call.deadline));
  CO_TRYV(co_await on_worker(context, call, Work::archive_query, [&](const Deadline& until) -> Result<> {
    TRYV(context.log.flush(until.left()));
    return context.archive->rebuild(until);
  }));
  record_audit(context, call, call.caller->name, AuditAction::archive_rebuild, "archive");
  co_return CommitResult{.revision = context.view.revision()};
}

}  // namespace cc::service
