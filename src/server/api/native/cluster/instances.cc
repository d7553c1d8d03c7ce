#include "contract/cluster/instances.h"

#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/roles.h"
#include "server/api/authentication.h"
#include "server/api/native/cluster/errors.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"

namespace cc::api::native {
namespace {

// All teams read the shared configs. They do not see each other's access keys there.
bool may_see_access_key(const service::Context& context, const identity::Caller& caller,
                        const service::MergedInstance& instance) {
  const ConfigKey config = ConfigKey::of(parts_of(instance.key));
  return config.application != context.directory->policy().shared_application ||
         caller.may(Permission::read_draft, config) ||
         caller.may(Permission::read, config.environment, instance.key_application);
}

contract::Instance shown_instance(const service::Context& context, const identity::Caller& caller,
                                  const service::MergedInstance& instance) {
  const view::PackedRelease* const newest = context.view.look_up(instance.key);
  const KeyActor credential = may_see_access_key(context, caller, instance) ? key_of_actor(instance.owner) : KeyActor{};
  contract::Instance shown{
      .key = instance.key,
      .address = instance.address,
      .client = printable(instance.client),
      .name = printable(instance.name),
      .protocol = instance.protocol,
      .application = printable(instance.who.application),
      .version = instance.runs.version,
      .revision = instance.runs.revision,
      .gray = instance.runs.gray,
      .behind = newest != nullptr && view::revision_for(*newest, instance.who) > instance.runs.revision,
      .state = instance.state,
      .got = instance.got,
      .seen = instance.seen,
      .node = instance.node,
      .site = instance.site,
      .access_key = std::string(credential.id),
      .access_key_name = printable(credential.name)};
  if (const auto& refusal = instance.refusal) {
    shown.refusal = contract::InstanceRefusal{.version = refusal->content.version,
                                              .gray = refusal->content.gray,
                                              .reason = refusal->reason,
                                              .time = refusal->time};
  }
  return shown;
}

Task<Result<contract::InstancePage>> instance_page(service::Context& context, const service::Call& call,
                                                   contract::InstanceFilter filter) {
  CO_TRYV(service::authorize_somewhere(context, call, Permission::read, AuditAction::instances_list));
  const auto after = from_base64url(filter.page.cursor);
  if (!after) co_return fail(errors::InstanceCursorInvalid{});
  const service::InstanceRange range{
      .key = filter.key.value_or(filter.prefix.value_or("")), .is_prefix = !filter.key, .after = *after};
  CO_TRY(service::InstanceListing found, co_await service::list_instances(context, call, range, filter.page.limit));
  contract::InstancePage page{
      .next = to_base64url(found.next), .missing_nodes = std::move(found.missing_nodes), .filling = found.is_filling};
  for (const service::MergedInstance& each : found.items)
    page.items.push_back(shown_instance(context, *call.caller, each));
  co_return page;
}

Task<Result<contract::InstanceCounts>> instance_counts(service::Context& context, const service::Call& call,
                                                       contract::InstanceCountsRequest request) {
  CO_TRYV(service::authorize_somewhere(context, call, Permission::read, AuditAction::instances_list));
  CO_TRY(service::InstanceCounts found, co_await service::count_instances(context, call, {request.key}));
  contract::InstanceCounts counts{.missing_nodes = std::move(found.missing_nodes), .filling = found.is_filling};
  for (const service::InstanceCount& each : found.items)
    counts.items.push_back(
        {.version = each.version, .gray = each.gray, .instances = each.states.total(), .states = each.states});
  for (const auto& [application, states] : found.by_application)
    counts.applications.push_back(
        {.application = printable(application), .instances = states.total(), .states = states});
  co_return counts;
}

Result<contract::Nothing> take_report(service::Context& context, const service::Call& call,
                                      const contract::InstanceReport& report, const http::Request& request) {
  // Also for a user: clients of Nacos log in as users.
  const service::Requester requester =
      requester_of(request, *call.caller, kNativeProtocol, instance_of_program(request, *call.caller));
  TRYV(service::report_instance(context, call, requester, report));
  return contract::Nothing{};
}

}  // namespace

void add_instance_routes(Routes& routes) {
  routes.serve(contract::kListInstances, instance_page);
  routes.serve(contract::kCountInstances, instance_counts);
  routes.serve(contract::kReportInstance, take_report,
               {.limits = {.bytes = 1U << 20, .values = 4 * contract::InstanceReport::kMaxConfigs}});
}

}  // namespace cc::api::native
