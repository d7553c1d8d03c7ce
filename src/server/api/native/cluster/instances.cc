#include "contract/cluster/instances.h"

#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/api/native/cluster/errors.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"

namespace cc::api::native {
namespace {

contract::Instance shown_instance(const service::Context& context, const service::LocatedInstance& instance) {
  const view::PackedRelease* const newest = context.view.look_up(instance.key);
  return {.key = instance.key,
          .address = instance.address,
          .client = printable(instance.client),
          .name = printable(instance.name),
          .protocol = instance.protocol,
          .version = instance.version,
          .revision = instance.revision,
          .gray = instance.gray,
          .behind = newest != nullptr && view::revision_for(*newest, instance.who) > instance.revision,
          .seen = instance.seen,
          .node = instance.node,
          .site = instance.site};
}

Task<Result<contract::InstancePage>> instance_page(service::Context& context, const service::Call& call,
                                                   contract::InstanceFilter filter) {
  CO_TRYV(service::authorize_somewhere(context, call, Permission::read, AuditAction::instances_list));
  const auto after = from_base64url(filter.page.cursor);
  if (!after) co_return fail(errors::InstanceCursorInvalid{});
  const service::InstanceRange range{
      .key = filter.key.value_or(filter.prefix.value_or("")), .is_prefix = !filter.key, .after = *after};
  CO_TRY(service::InstanceListing found, co_await service::list_instances(context, call, range, filter.page.limit));
  contract::InstancePage page{.next = to_base64url(found.next), .missing_nodes = std::move(found.missing_nodes)};
  for (const service::LocatedInstance& each : found.items)
    page.items.push_back(shown_instance(context, each));
  co_return page;
}

Task<Result<contract::InstanceCounts>> instance_counts(service::Context& context, const service::Call& call,
                                                       contract::InstanceCountsRequest request) {
  CO_TRYV(service::authorize_somewhere(context, call, Permission::read, AuditAction::instances_list));
  CO_TRY(service::InstanceCounts found, co_await service::count_instances(context, call, {request.key}));
  contract::InstanceCounts counts{.missing_nodes = std::move(found.missing_nodes)};
  for (const service::InstanceCount& each : found.items)
    counts.items.push_back(
        {.version = each.version, .gray = each.gray, .instances = each.instances, .active = each.active});
  co_return counts;
}

}  // namespace

void add_instance_routes(Routes& routes) {
  routes.serve(contract::kListInstances, instance_page);
  routes.serve(contract::kCountInstances, instance_counts);
}

}  // namespace cc::api::native
