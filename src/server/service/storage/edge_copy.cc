#include "server/service/storage/edge_copy.h"

#include "server/redis/edge_copy.h"
#include "server/service/access/login.h"
#include "server/service/cluster/errors.h"

namespace cc::service {

Result<ProjectionStatus> read_edge_copy_status(ServiceContext& services, const RequestContext& ctx) {
  TRYV(require_login(services, ctx, AuditAction::edge_status));
  if (services.edge_copy == nullptr) {
    return fail(errors::EdgeCopyNotConfigured{});
  }
  return services.edge_copy->status();
}

}  // namespace cc::service
