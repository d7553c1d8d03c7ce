#include "server/service/cluster/edge.h"

#include "server/redis/edge_copy.h"
#include "server/service/access/login.h"
#include "server/service/cluster/errors.h"

namespace cc::service {

Result<ProjectionStatus> edge_status(Context& context, const Call& call) {
  TRYV(require_login(context, call, AuditAction::edge_status));
  if (context.edge == nullptr) {
    return fail(errors::EdgeCopyNotConfigured{});
  }
  return context.edge->status();
}

}  // namespace cc::service
