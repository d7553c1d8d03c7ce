#include "contract/cluster/instances.h"

#include <algorithm>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/roles.h"
#include "server/api/authentication.h"
#include "server/api/native/cluster/errors.h"
#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/instances/unused_keys.h"
#include "server/service/run_on_worker.h"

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

bool is_behind(const service::ServiceContext& services, const service::MergedInstance& instance) {
  const view::PackedRelease* const latest = services.view.find_packed(instance.config_address);
  if (latest == nullptr || (instance.running_content.release_number == 0 && instance.state != InstanceState::refused &&
                            instance.running_content.change == 0 && view::is_deleted_for(*latest, instance.identity)))
    return false;
  return instance.reported_state == ReportedApplyState::applying ||
         view::effective_revision(*latest, instance.identity) > instance.running_content.revision;
}

bool is_in_experiment(const service::ServiceContext& services, const service::MergedInstance& instance) {
  const view::PackedRelease* const latest = services.view.find_packed(instance.config_address);
  return latest != nullptr && latest->overlay() != nullptr && latest->overlay()->withholds_from(instance.identity);
}

contract::Instance to_instance_record(const service::ServiceContext& services, const identity::Caller& caller,
                                      const service::MergedInstance& instance) {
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
      .labels = escape_unprintable(instance.identity.label_text),
      .release_number = instance.running_content.release_number,
      .revision = instance.running_content.revision,
      .change = instance.running_content.change,
      .has_outdated_release = is_behind(services, instance),
      .needs_restart = !instance.keys.restart.empty(),
      .has_unusable_metrics = std::ranges::any_of(
          instance.processes,
          [](const ProcessRecord& process) { return process.has_unusable_metrics && !process.has_said_goodbye; }),
      .is_in_experiment = is_in_experiment(services, instance),
      .state = instance.state,
      .received_at = instance.received_at,
      .last_seen_at = instance.last_seen_at,
      .node = instance.node,
      .site = instance.site,
      .access_key_id = std::string(credential.id),
      .access_key_name = escape_unprintable(credential.name)};
  if (const auto& refusal = instance.refusal) {
    record.refusal = contract::InstanceConfigRefusal{.release_number = refusal->content.release_number,
                                                     .change = refusal->content.change,
                                                     .reason = refusal->reason ? refusal->reason->text : "",
                                                     .time = refusal->refused_at};
  }
  return record;
}

contract::Instance to_program_record(const service::ServiceContext& services, const identity::Caller& caller,
                                     const service::Program& program) {
  contract::Instance record = to_instance_record(services, caller, program.worst());
  for (const service::MergedInstance& config : program.configs) {
    record.configs.push_back({.address = config.config_address,
                              .release_number = config.running_content.release_number,
                              .change = config.running_content.change,
                              .has_outdated_release = is_behind(services, config),
                              .state = config.state});
    record.has_outdated_release = record.has_outdated_release || record.configs.back().has_outdated_release;
    record.needs_restart = record.needs_restart || !config.keys.restart.empty();
    record.is_in_experiment = record.is_in_experiment || is_in_experiment(services, config);
    record.last_seen_at = std::max(record.last_seen_at, config.last_seen_at);
  }
  return record;
}

// Returns a change without edits if there is none. Like an unknown address, that has no instances, and so does a change
// that the caller may not read.
Task<Result<Change>> load_change_edits(service::ServiceContext& services, const service::RequestContext& ctx,
                                       ChangeNumber number) {
  const Timestamp now = services.clock.wall_time();
  const auto load = [&](const state::Queries& queries) -> Result<Change> {
    auto change = queries.get_change(number, now);
    if (!change && change.error().code != Code::not_found) return fail(std::move(change).error());
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the stored change is needed
    return change ? Change(*std::move(change)) : Change();
  };
  co_return co_await service::query_state(services, ctx, service::WorkKind::sql_query, load);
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
  const auto make_page = [](const auto& found) {
    return contract::InstancePage{.next = to_base64url(found.next_cursor),
                                  .missing_nodes = found.missing_nodes,
                                  .warming_up = found.is_warming_up,
                                  .overflow = found.has_forgotten};
  };
  if (filter.address) {
    CO_TRY(const service::InstancePage found,
           co_await service::list_instances(services, ctx, range, filter.page.limit));
    contract::InstancePage page = make_page(found);
    for (const service::MergedInstance& item : found.items)
      page.items.push_back(to_instance_record(services, *ctx.caller, item));
    co_return page;
  }
  Change change;
  if (filter.change) {
    CO_TRY(change, co_await load_change_edits(services, ctx, *filter.change));
  }
  if (!ctx.caller->has_permission(Permission::read, change.environment, change.application)) change.edits.clear();
  CO_TRY(const service::ProgramPage found,
         co_await service::list_programs(services, ctx, range, filter.change ? &change : nullptr, filter.page.limit));
  contract::InstancePage page = make_page(found);
  for (const service::Program& program : found.items) {
    page.items.push_back(to_program_record(services, *ctx.caller, program));
    if (filter.change) page.items.back().has_change = program.has_change;
  }
  co_return page;
}

Task<Result<contract::InstanceCountsResponse>> handle_count_instances(service::ServiceContext& services,
                                                                      const service::RequestContext& ctx,
                                                                      contract::InstanceCountsRequest request) {
  CO_TRYV(service::authorize_in_any_scope(services, ctx, Permission::read, AuditAction::instances_list));
  CO_TRY(service::CountInstancesResult found, co_await service::count_instances(services, ctx, {request.address}));
  contract::InstanceCountsResponse counts{.missing_nodes = std::move(found.missing_nodes),
                                          .warming_up = found.is_warming_up,
                                          .overflow = found.has_forgotten};
  for (const service::ReleaseInstanceCounts& item : found.items)
    counts.items.push_back({.release_number = item.release_number,
                            .change = item.change,
                            .instances = item.state_counts.total(),
                            .states = item.state_counts});
  for (const auto& [application, states] : found.by_application)
    counts.applications.push_back(
        {.application = escape_unprintable(application), .instances = states.total(), .states = states});
  co_return counts;
}

Task<Result<contract::UnusedKeysResponse>> handle_list_unused_keys(service::ServiceContext& services,
                                                                   const service::RequestContext& ctx,
                                                                   contract::UnusedKeysRequest request) {
  CO_TRYV(service::authorize_in_any_scope(services, ctx, Permission::read, AuditAction::instances_list));
  co_return co_await service::list_unused_keys(services, ctx, std::move(request.prefix));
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
  routes.add_route(contract::kListUnusedKeys, handle_list_unused_keys);
  routes.add_route(contract::kReportInstanceState, handle_instance_report,
                   {.json_limits = {.max_bytes = 1U << 20, .max_values = 4 * contract::InstanceReport::kMaxConfigs}});
}

}  // namespace cc::api::native
