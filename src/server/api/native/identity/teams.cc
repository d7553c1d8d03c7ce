// Teams, their members, grants and rules.
#include "server/service/access/teams.h"

#include <string>
#include <utility>

#include "contract/identity/teams.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;

using TeamReply = Reply<contract::TeamResponse>;

// The team after a change. A dry run has a body only if there are dependents; then the team is unchanged.
Result<TeamReply> team_reply(const ServiceContext& services, const RequestContext& ctx, const std::string& name,
                             const service::CommitResult& result) {
  if (ctx.dry_run && result.dependents.empty()) return TeamReply{};
  TRY(contract::TeamResponse response, service::describe_team(services, ctx, name));
  response.dependents = result.dependents;
  return TeamReply{
      std::move(response),
      {.status = result.created ? 201U : 200U, .is_idempotent_replay = result.replayed, .send_body_on_dry_run = true}};
}

Task<Result<TeamReply>> put_team(ServiceContext& services, const RequestContext& ctx, contract::PutTeamRequest change) {
  CO_TRY(const auto result, co_await service::put_team(services, ctx, change));
  co_return team_reply(services, ctx, change.team.name, result);
}

Task<Result<Reply<contract::DeleteResponse>>> delete_team(ServiceContext& services, const RequestContext& ctx,
                                                          contract::TeamRef target) {
  CO_TRY(const auto result, co_await service::delete_team(services, ctx, target.name));
  co_return Reply{contract::DeleteResponse{target.name, result.revision}, make_reply_metadata(result)};
}

Task<Result<TeamReply>> change_team_member(ServiceContext& services, const RequestContext& ctx,
                                           contract::TeamMemberRequest change, http::Request& request) {
  const bool remove = request.method == http::Method::delete_;
  CO_TRY(const auto result, co_await service::add_or_remove_team_member(services, ctx, change, remove));
  co_return team_reply(services, ctx, change.team.name, result);
}

Task<Result<TeamReply>> add_or_revoke_team_grant(ServiceContext& services, const RequestContext& ctx,
                                                 contract::TeamGrantRequest change, http::Request& request) {
  const bool revoke = request.method == http::Method::delete_;
  CO_TRY(const auto result, co_await service::add_or_revoke_team_grant(services, ctx, change, revoke));
  co_return team_reply(services, ctx, change.team.name, result);
}

Task<Result<TeamReply>> put_team_rules(ServiceContext& services, const RequestContext& ctx,
                                       contract::PutTeamRulesRequest change) {
  CO_TRY(const auto result, co_await service::put_team_rules(services, ctx, change));
  co_return team_reply(services, ctx, change.team.name, result);
}

}  // namespace

void add_team_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListTeams, service::list_teams);
  routes.add_route(contract::kReadTeam, service::read_team);
  routes.add_route(contract::kPutTeam, put_team);
  routes.add_route(contract::kDeleteTeam, delete_team);
  routes.add_route(contract::kAddTeamMember, change_team_member);
  routes.add_route(contract::kRemoveTeamMember, change_team_member);
  routes.add_route(contract::kGrantTeamRole, add_or_revoke_team_grant);
  routes.add_route(contract::kRevokeTeamRole, add_or_revoke_team_grant);
  routes.add_route(contract::kPutTeamRules, put_team_rules);
}

}  // namespace cc::api::native
