#include "contract/identity/teams.h"

namespace cc::contract {

Record describe(Of<TeamMember> of) {
  using T = TeamMember;
  return record(of, {.name = "TeamMember", .description = "A user, or a group of the directory or the provider"},
                member<&T::name>("name"),
                member<&T::admin>("admin", "Runs the team: has the role admin for its applications"));
}

Record describe(Of<TeamRules> of) {
  using T = TeamRules;
  return record(of, {.name = "TeamRules", .description = "What a team requires in addition to an environment"},
                member<&T::environment>("environment"),
                member<&T::approvals>("approvals", "The minimum number of approvals that a change needs").if_set(),
                member<&T::freezes>("freezes").if_set(), member<&T::steps>("steps"));
}

Record describe(Of<Team> of) {
  using T = Team;
  return record(of, {}, member<&T::name>("name"), member<&T::description>("description"),
                member<&T::members>("members", "Users"), member<&T::groups>("groups", "Their users are members, too"),
                member<&T::grants>("grants", "The roles that all members have"), member<&T::rules>("rules"),
                hidden<&T::revision>(), member<&T::created>("created"));
}

Record describe(Of<ShownTeam> of) {
  using T = ShownTeam;
  return record(of, {.name = "Team", .example = R"({"name": "sales", "description": "Orders and carts",
                   "members": [{"name": "zhang", "admin": true}], "groups": [{"name": "sales-dev", "admin": false}],
                   "grants": [{"role": "developer", "environment": "", "application": "", "team": "sales"}],
                   "rules": [{"environment": "prod", "approvals": 2}], "created": "2026-01-02T03:04:05.678Z",
                   "applications": ["order-service"]})"},
                base<Team>(of), member<&T::applications>("applications", "Those that the caller may see"),
                member<&T::dependents>(
                    "dependents",
                    "What depends on the roles that users lose, and the directly granted roles that they keep; only in "
                    "the response to a change of members or roles. Its dry run returns them with the status 200")
                    .if_set());
}

Record describe(Of<TeamName> of) {
  return record(of, {},
                in_path<&TeamName::name>("name", "The name of the team", R"("sales")")
                    .schema(R"({"minLength": 1, "maxLength": 128})"));
}

Record describe(Of<TeamChange> of) {
  using T = TeamChange;
  return record(of,
                {.name = "TeamChange",
                 .description = "Absent members stay unchanged",
                 .example = R"({"description": "Orders and carts"})"},
                flat<&T::team>(), member<&T::description>("description"));
}

Record describe(Of<TeamMemberRequest> of) {
  using T = TeamMemberRequest;
  return record(
      of,
      {.name = "TeamMemberRequest",
       .description = "Either a user or a group",
       .example = R"({"user": "zhang", "admin": true})"},
      flat<&T::team>(), member<&T::user>("user", "A user that exists").if_set(),
      member<&T::group>("group", "A group of the directory or the provider, as it appears in its users' `groups`")
          .if_set(),
      member<&T::admin>("admin", "Runs the team; ignored in a removal").if_set());
}

Record describe(Of<TeamGrantRequest> of) {
  using T = TeamGrantRequest;
  return record(
      of,
      {.name = "TeamGrantRequest",
       .description = "A role and its scope, as for a user. For the applications of the team itself, give its "
                      "name as `team`: without a scope, the role applies everywhere.",
       .example = R"({"role": "developer", "team": "sales"})"},
      flat<&T::team>(), flat<&T::grant>(grant_in_request()));
}

Record describe(Of<TeamRulesChange> of) {
  using T = TeamRulesChange;
  return record(
      of, {.name = "TeamRulesChange", .description = "Absent members stay unchanged", .example = R"({"approvals": 2})"},
      flat<&T::team>(), environment_in_path<&T::environment>(),
      member<&T::approvals>("approvals", "The minimum number of approvals that a change needs; 0: none")
          .schema(R"({"maximum": 10})"),
      member<&T::freezes>("freezes", "Replaces all freeze times of the team; []: none"),
      member<&T::more_freezes>("add_freezes", "Freeze times to add").if_set(),
      member<&T::steps>("steps", "Require steps for each change; {}: the default steps; null: none"));
}

}  // namespace cc::contract
