#include "server/service/cluster/instances.h"

#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "contract/cluster/instances.h"
#include "server/api/native/cluster/errors.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"

namespace cc::api::native {
namespace {

contract::Instance shown_instance(const service::Context& context, const service::Instance& instance) {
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
          .seen = instance.seen};
}

Result<Page<contract::Instance>> list_instances(service::Context& context, const service::Call& call,
                                                const contract::InstanceFilter& filter) {
  const PageRequest& page = filter.page;
  TRYV(service::authorise_somewhere(context, call, Permission::read, "instances.list"));
  const auto after = from_base64url(page.cursor);
  if (!after) return fail(errors::InstanceCursorInvalid{});
  std::vector<service::Instance> found;
  if (context.instances != nullptr) {
    found = context.instances->list(filter.key.value_or(filter.prefix.value_or("")), !filter.key, context.clock.wall(),
                                    {.after = *after, .limit = page.limit + 1, .reader = call.caller.get()});
  }
  const bool has_more = found.size() > page.limit;
  if (has_more) found.pop_back();
  Page<contract::Instance> shown;
  for (const service::Instance& each : found)
    shown.items.push_back(shown_instance(context, each));
  if (has_more) shown.next = to_base64url(service::position_of(found.back()));
  return shown;
}

}  // namespace

void add_instance_routes(Routes& routes) {
  routes.serve(contract::kListInstances, list_instances);
}

}  // namespace cc::api::native
