// Environments, applications and clusters.
#include "contract/places/applications.h"
#include "contract/places/environments.h"
#include "server/api/native/routes.h"
#include "server/service/configs/environments.h"

namespace cc::api::native {
namespace {

using contract::EnvironmentNow;
using contract::Removed;
using service::Call;
using service::Context;

Task<Result<Page<EnvironmentNow>>> list_environments(Context& context, const Call& call, PageRequest page) {
  CO_TRY(const auto found, co_await service::list_environments(context, call, page));
  Page<EnvironmentNow> shown{.next = found.next};
  CO_TRY(const auto of_teams, co_await service::list_rules_of_teams(context, call));
  for (const Environment& each : found.items) {
    shown.items.push_back(contract::environment_at(each, context.clock.wall()));
    for (const state::RulesOfApplications& one : of_teams) {
      if (one.rules.name != each.name) continue;
      // NOLINTNEXTLINE(cppcoreguidelines-slicing): only its freeze times matter
      const EnvironmentNow now = contract::environment_at(one.rules, context.clock.wall());
      shown.items.back().teams.push_back({.team = one.rules.team,
                                          .applications = one.applications,
                                          .configs = one.configs,
                                          .approvals = now.approvals,
                                          .steps = now.steps,
                                          .frozen_until = now.frozen_until,
                                          .frozen_reason = now.frozen_reason});
    }
  }
  co_return shown;
}

Task<Result<EnvironmentNow>> read_environment(Context& context, const Call& call, contract::EnvironmentName which) {
  CO_TRY(const Environment found, co_await service::read_environment(context, call, which.name));
  co_return contract::environment_at(found, context.clock.wall());
}

Task<Result<Reply<EnvironmentNow>>> put_environment(Context& context, const Call& call, EnvironmentChange change) {
  CO_TRY(const auto put, co_await service::put_environment(context, call, std::move(change)));
  co_return Reply{contract::environment_at(put.item, context.clock.wall()), head_of(put)};
}

Task<Result<Reply<Removed>>> delete_environment(Context& context, const Call& call, contract::EnvironmentName which) {
  CO_TRY(const auto done, co_await service::delete_environment(context, call, which.name));
  co_return Reply{Removed{which.name, done.revision}, head_of(done)};
}

Task<Result<Reply<contract::CopiedEnvironment>>> copy_environment(Context& context, Call& call,
                                                                  contract::EnvironmentToCopy wanted) {
  call.dry_run = wanted.dry_run;
  CO_TRY(const auto done, co_await service::copy_environment(context, call, std::move(wanted)));
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): `repeated` is no part of the body
  co_return Reply<contract::CopiedEnvironment>{done, {.repeated = done.repeated}};
}

Task<Result<Reply<contract::DeletedApplication>>> delete_application(Context& context, const Call& call,
                                                                     contract::ApplicationToDelete wanted) {
  CO_TRY(const auto done, co_await service::delete_application(context, call, wanted));
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): `repeated` is no part of the body
  co_return Reply<contract::DeletedApplication>{done,
                                                {.repeated = done.repeated, .also_after_dry_run = wanted.with_configs}};
}

Task<Result<Reply<contract::RemovedCluster>>> delete_cluster(Context& context, const Call& call,
                                                             contract::ClusterName which) {
  CO_TRY(const auto done, co_await service::delete_cluster(context, call, which));
  co_return Reply{contract::RemovedCluster{which.environment, which.application, which.name, done.revision},
                  head_of(done)};
}

}  // namespace

void add_place_routes(Routes& routes) {
  routes.serve(contract::kListEnvironments, list_environments);
  routes.serve(contract::kReadEnvironment, read_environment);
  routes.serve(contract::kPutEnvironment, put_environment);
  routes.serve(contract::kCopyEnvironment, copy_environment);
  routes.serve(contract::kDeleteEnvironment, delete_environment);
  routes.serve(contract::kListApplications, service::list_applications);
  routes.serve(contract::kReadApplication, [](Context& context, const Call& call, contract::ApplicationName which) {
    return service::read_application(context, call, std::move(which.name));
  });
  routes.serve(contract::kPutApplication, service::put_application);
  routes.serve(contract::kDeleteApplication, delete_application);
  routes.serve(contract::kListClusters, [](Context& context, const Call& call, contract::ClusterFilter filter) {
    return service::list_clusters(context, call, filter.environment, filter.application, filter.page);
  });
  routes.serve(contract::kPutCluster, [](Context& context, const Call& call, contract::ClusterChange change) {
    return service::put_cluster(context, call, change.cluster, change.description);
  });
  routes.serve(contract::kDeleteCluster, delete_cluster);
}

}  // namespace cc::api::native
