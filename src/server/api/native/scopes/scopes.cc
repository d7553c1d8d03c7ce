// Environments, applications and clusters.
#include "server/service/scopes/scopes.h"

#include "contract/create_only.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

using contract::DeleteResponse;
using contract::EnvironmentResponse;
using service::RequestContext;
using service::ServiceContext;

Task<Result<Page<EnvironmentResponse>>> list_environments(ServiceContext& services, const RequestContext& ctx,
                                                          PageRequest page) {
  CO_TRY(const auto found, co_await service::list_environments(services, ctx, page));
  Page<EnvironmentResponse> response{.next_cursor = found.next_cursor};
  CO_TRY(const auto team_rules, co_await service::list_team_rules(services, ctx));
  for (const Environment& environment : found.items) {
    response.items.push_back(contract::to_environment_response(environment, services.clock.wall_time()));
    for (const state::TeamRulesInfo& entry : team_rules) {
      if (entry.rules.name != environment.name) continue;
      // NOLINTNEXTLINE(cppcoreguidelines-slicing): only its freeze times matter
      const EnvironmentResponse status = contract::to_environment_response(entry.rules, services.clock.wall_time());
      response.items.back().teams.push_back({.team = entry.rules.team,
                                             .applications = entry.applications,
                                             .configs = entry.shared_configs,
                                             .approvals = status.approvals,
                                             .steps = status.steps,
                                             .frozen_until = status.frozen_until,
                                             .frozen_reason = status.frozen_reason,
                                             .quick_rollback = entry.rules.has_quick_rollback});
    }
  }
  co_return response;
}

Task<Result<EnvironmentResponse>> read_environment(ServiceContext& services, const RequestContext& ctx,
                                                   contract::EnvironmentRef target) {
  CO_TRY(const Environment found, co_await service::read_environment(services, ctx, target.name));
  co_return contract::to_environment_response(found, services.clock.wall_time());
}

Task<Result<Reply<EnvironmentResponse>>> put_environment(ServiceContext& services, const RequestContext& ctx,
                                                         contract::PutEnvironmentRequest change) {
  CO_TRY(const auto put, co_await service::put_environment(services, ctx, std::move(change)));
  co_return Reply{contract::to_environment_response(put.item, services.clock.wall_time()), make_reply_metadata(put)};
}

Task<Result<Reply<DeleteResponse>>> delete_environment(ServiceContext& services, const RequestContext& ctx,
                                                       contract::EnvironmentRef target) {
  CO_TRY(const auto result, co_await service::delete_environment(services, ctx, target.name));
  co_return Reply{DeleteResponse{target.name, result.revision}, make_reply_metadata(result)};
}

Task<Result<Reply<contract::CopyEnvironmentResponse>>> copy_environment(ServiceContext& services, RequestContext& ctx,
                                                                        contract::CopyEnvironmentRequest params) {
  ctx.dry_run = params.dry_run;
  CO_TRY(const auto result, co_await service::copy_environment(services, ctx, std::move(params)));
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): `is_idempotent_replay` is no part of the body
  co_return Reply<contract::CopyEnvironmentResponse>{result, {.is_idempotent_replay = result.replayed}};
}

Task<Result<Reply<contract::DeleteApplicationResponse>>> delete_application(ServiceContext& services,
                                                                            const RequestContext& ctx,
                                                                            contract::DeleteApplicationRequest params) {
  CO_TRY(const auto result, co_await service::delete_application(services, ctx, params));
  co_return Reply<contract::DeleteApplicationResponse>{
      // NOLINTNEXTLINE(cppcoreguidelines-slicing): `is_idempotent_replay` is no part of the body
      result,
      {.is_idempotent_replay = result.replayed, .send_body_on_dry_run = params.with_configs}};
}

Task<Result<Reply<contract::DeleteConfigClusterResponse>>> delete_cluster(ServiceContext& services,
                                                                          const RequestContext& ctx,
                                                                          contract::ConfigClusterRef target) {
  CO_TRY(const auto result, co_await service::delete_cluster(services, ctx, target));
  co_return Reply{
      contract::DeleteConfigClusterResponse{target.environment, target.application, target.name, result.revision},
      make_reply_metadata(result)};
}

}  // namespace

void add_scope_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListEnvironments, list_environments);
  routes.add_route(contract::kReadEnvironment, read_environment);
  routes.add_route(contract::kPutEnvironment, put_environment);
  routes.add_route(contract::kCopyEnvironment, copy_environment, {.cost = http::HandlerCost::bulk});
  routes.add_route(contract::kDeleteEnvironment, delete_environment);
  routes.add_route(contract::kListApplications, service::list_applications);
  routes.add_route(contract::kReadApplication,
                   [](ServiceContext& services, const RequestContext& ctx, contract::ApplicationRef target) {
                     return service::read_application(services, ctx, std::move(target.name));
                   });
  routes.add_route(contract::kPutApplication, service::put_application);
  routes.add_route(contract::kDeleteApplication, delete_application);
  routes.add_route(contract::kListConfigClusters,
                   [](ServiceContext& services, const RequestContext& ctx, contract::ListConfigClustersRequest filter) {
                     return service::list_clusters(services, ctx, filter.environment, filter.application, filter.page);
                   });
  routes.add_route(contract::kPutConfigCluster,
                   [](ServiceContext& services, const RequestContext& ctx, contract::PutConfigClusterRequest change) {
                     return service::put_cluster(services, ctx, change.cluster, change.description,
                                                 contract::is_create_only(change.if_none_match));
                   });
  routes.add_route(contract::kDeleteConfigCluster, delete_cluster);
}

}  // namespace cc::api::native
