#include "server/service/cluster/edge.h"

#include "server/redis/edge_copy.h"
#include "server/service/access/login.h"

namespace cc::service {

Result<ProjectionStatus> edge_status(Context& context, const Call& call) {
  TRYV(require_login(context, call, "edge.status"));
  if (context.edge == nullptr) {
    return fail(Code::not_found,
                "this node has no edge copy: set cache.host or cache.sentinels to keep one in Redis (docs/edge.md)");
  }
  return context.edge->status();
}

}  // namespace cc::service
