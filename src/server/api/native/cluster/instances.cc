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
#include "server/service/instances/instance_queries.h"

namespace cc::api::native {
namespace {

// All teams read the shared configs. They do not see each other's access keys there.
bool can_see_access_key(const service::ServiceContext& services, const identity::Caller& caller,
                        const service::MergedInstance& instance) {
  const ConfigAddress config = ConfigAddress::from_parts(split_config_address(instance.config_address));
  return config.application != services.user_directory->auth_policy().shared_application ||
         caller.has_permission(Permission::read_draft, config) ||
         caller.has_permission(Permission::read, config.environment, instance.access_key_application);
}

contract::Instance to_instance_record(const service::ServiceContext& services, const identity::Caller& caller,
                                      const service::MergedInstance& instance) {
  const view::PackedRelease* const latest = services.view.find_packed(instance.config_address);
  const AccessKeyActor credential = can_see_access_key(services, caller, instance)
                                        ? parse_access_key_actor(instance.principal_name)
                                        : AccessKeyActor{};
  contract::Instance record{
      .address = instance.config_address,
      .ip = instance.ip,
      .user_agent = escape_unprintable(instance.user_agent),
      .name = escape_unprintable(instance.name),
      .protocol = instance.protocol,
      .application = escape_unprintable(instance.identity.application),
      .release_number = instance.running_content.release_number,
      .revision = instance.running_content.revision,
      .gray_name = instance.running_content.gray_name,
      .has_outdated_release =
          latest != nullptr && view::effective_revision(*latest, instance.identity) > instance.running_content.revision,
      .state = instance.state,
      .received_at = instance.received_at,
      .last_seen_at = instance.last_seen_at,
      .node = instance.node,
      .site = instance.site,
      .access_key_id = std::string(credential.id),
      .access_key_name = escape_unprintable(credential.name)};
  if (const auto& refusal = instance.refusal) {
    record.refusal = contract::InstanceConfigRefusal{.release_number = refusal->content.release_number,
                                                     .gray_name = refusal->content.gray_name,
                                                     .reason = refusal->reason ? refusal->reason->text : "",
                                                     .time = refusal->refused_at};
  }
  return record;
}

Task<Result<contract::InstancePage>> handle_list_instances(service::ServiceContext& services,
                                                           const service::RequestContext& ctx,
                                                           contract::ListInstancesRequest filter) {
  CO_TRYV(service::authorize_in_any_scope(services, ctx, Permission::read, AuditAction::instances_list));
  const auto after = from_base64url(filter.page.cursor);
  if (!after) co_return fail(errors::InstanceCursorInvalid{});
  const service::InstanceQueryRange range{.address = filter.address.value_or(filter.prefix.value_or("")),
                                          .is_prefix = !filter.address,
                                          .cursor = *after,
                                          .with_refusal_reasons = true};
  CO_TRY(service::InstancePage found, co_await service::list_instances(services, ctx, range, filter.page.limit));
  contract::InstancePage page{.next = to_base64url(found.next_cursor),
                              .missing_nodes = std::move(found.missing_nodes),
                              .warming_up = found.is_warming_up};
  for (const service::MergedInstance& item : found.items)
    page.items.push_back(to_instance_record(services, *ctx.caller, item));
  co_return page;
}

Task<Result<contract::InstanceCountsResponse>> handle_count_instances(service::ServiceContext& services,
                                                                      const service::RequestContext& ctx,
                                                                      contract::InstanceCountsRequest request) {
  CO_TRYV(service::authorize_in_any_scope(services, ctx, Permission::read, AuditAction::instances_list));
  CO_TRY(service::CountInstancesResult found, co_await service::count_instances(services, ctx, {request.address}));
  contract::InstanceCountsResponse counts{.missing_nodes = std::move(found.missing_nodes),
                                          .warming_up = found.is_warming_up};
  for (const service::ReleaseInstanceCounts& item : found.items)
    counts.items.push_back({.release_number = item.release_number,
                            .gray_name = item.gray_name,
                            .instances = item.state_counts.total(),
                            .states = item.state_counts});
  for (const auto& [application, states] : found.by_application)
    counts.applications.push_back(
        {.application = escape_unprintable(application), .instances = states.total(), .states = states});
  co_return counts;
}

Result<contract::Empty> handle_instance_report(service::ServiceContext& services, const service::RequestContext& ctx,
                                               const contract::InstanceReport& report, const http::Request& request) {
  // Also for a user: clients of Nacos log in as users.
  const service::Requester requester =
      make_requester(request, *ctx.caller, kNativeProtocolName, identify_client_instance(request, *ctx.caller));
  TRYV(service::record_instance_report(services, ctx, requester, report));
  return contract::Empty{};
}

}  // namespace

void add_instance_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListInstances, handle_list_instances);
  routes.add_route(contract::kCountInstances, handle_count_instances);
  routes.add_route(contract::kReportInstanceState, handle_instance_report,
                   {.json_limits = {.max_bytes = 1U << 20, .max_values = 4 * contract::InstanceReport::kMaxConfigs}});
}

}  // namespace cc::api::native
