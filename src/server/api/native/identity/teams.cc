// Teams, their members, grants and rules.
#include "server/service/access/teams.h"

#include <string>
#include <utility>

#include "contract/identity/teams.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

using TeamReply = Reply<contract::ShownTeam>;

// The team after a change. A dry run has a body only if there are dependents; then the team is unchanged.
Result<TeamReply> changed_team(const Context& context, const Call& call, const std::string& name,
                               const service::CommitResult& done) {
  if (call.dry_run && done.dependents.empty()) return TeamReply{};
  TRY(contract::ShownTeam shown, service::shown_team(context, call, name));
  shown.dependents = done.dependents;
  return TeamReply{std::move(shown),
                   {.status = done.created ? 201U : 200U, .repeated = done.repeated, .also_after_dry_run = true}};
}

Task<Result<TeamReply>> put_team(Context& context, const Call& call, contract::TeamChange change) {
  CO_TRY(const auto done, co_await service::put_team(context, call, change));
  co_return changed_team(context, call, change.team.name, done);
}

Task<Result<Reply<contract::Removed>>> delete_team(Context& context, const Call& call, contract::TeamName which) {
  CO_TRY(const auto done, co_await service::delete_team(context, call, which.name));
  co_return Reply{contract::Removed{which.name, done.revision}, head_of(done)};
}

Task<Result<TeamReply>> change_team_member(Context& context, const Call& call, contract::TeamMemberRequest change,
                                           http::Request& request) {
  const bool remove = request.method == http::Method::delete_;
  CO_TRY(const auto done, co_await service::change_team_member(context, call, change, remove));
  co_return changed_team(context, call, change.team.name, done);
}

Task<Result<TeamReply>> change_team_grant(Context& context, const Call& call, contract::TeamGrantRequest change,
                                          http::Request& request) {
  const bool revoke = request.method == http::Method::delete_;
  CO_TRY(const auto done, co_await service::change_team_grant(context, call, change, revoke));
  co_return changed_team(context, call, change.team.name, done);
}

Task<Result<TeamReply>> put_team_rules(Context& context, const Call& call, contract::TeamRulesChange change) {
  CO_TRY(const auto done, co_await service::put_team_rules(context, call, change));
  co_return changed_team(context, call, change.team.name, done);
}

}  // namespace

void add_team_routes(Routes& routes) {
  routes.serve(contract::kListTeams, service::list_teams);
  routes.serve(contract::kReadTeam, service::read_team);
  routes.serve(contract::kPutTeam, put_team);
  routes.serve(contract::kDeleteTeam, delete_team);
  routes.serve(contract::kAddTeamMember, change_team_member);
  routes.serve(contract::kRemoveTeamMember, change_team_member);
  routes.serve(contract::kGrantTeamRole, change_team_grant);
  routes.serve(contract::kRevokeTeamRole, change_team_grant);
  routes.serve(contract::kPutTeamRules, put_team_rules);
}

}  // namespace cc::api::native
