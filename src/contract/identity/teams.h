// Teams, their members, grants and rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contract/identity/dependent.h"
#include "contract/identity/roles.h"
#include "contract/places/environments.h"
#include "model/team.h"

namespace cc::contract {

Record describe(Of<TeamMember>);
Record describe(Of<TeamRules>);
Record describe(Of<Team>);

struct ShownTeam : Team {
  std::vector<std::string> applications{};
  std::vector<Dependent> dependents{};
};
Record describe(Of<ShownTeam>);

struct TeamName {
  std::string name;
};
Record describe(Of<TeamName>);

struct TeamChange {
  TeamName team;
  std::optional<std::string> description{};
};
Record describe(Of<TeamChange>);

// Has either a user or a group.
struct TeamMemberRequest {
  TeamName team;
  std::string user{}, group{};
  bool admin = false;
};
Record describe(Of<TeamMemberRequest>);

struct TeamGrantRequest {
  TeamName team;
  Grant grant;
};
Record describe(Of<TeamGrantRequest>);

// The rules are those of EnvironmentChange.
struct TeamRulesChange {
  TeamName team;
  std::string environment;
  std::optional<std::uint64_t> approvals{};
  std::optional<std::vector<Freeze>> freezes{};
  std::vector<Freeze> more_freezes{};
  std::optional<StepsChange> steps{};
};
Record describe(Of<TeamRulesChange>);

inline constexpr std::string_view kAboutSeeingTeams =
    "A team is shown to its members, and to users who administer or audit its applications.";

inline constexpr Operation<PageRequest, Page<ShownTeam>> kListTeams{
    {.path = "/v1/teams",
     .id = "listTeams",
     .tag = "Identity",
     .summary = "List teams",
     .description = kAboutSeeingTeams,
     .accepts = kConsistency,
     .successes = {{{200, "The teams that the caller may see, by name"}}},
     .never = {403}}};

inline constexpr Operation<TeamName, ShownTeam> kReadTeam{{.path = "/v1/teams/{name}",
                                                           .id = "readTeam",
                                                           .tag = "Identity",
                                                           .summary = "Read a team",
                                                           .description = kAboutSeeingTeams,
                                                           .accepts = kConsistency,
                                                           .successes = {{{200, "The team"}}},
                                                           .further_errors = {404}}};

inline constexpr Operation<TeamChange, ShownTeam> kPutTeam{
    {.method = Method::put,
     .path = "/v1/teams/{name}",
     .id = "putTeam",
     .tag = "Identity",
     .summary = "Create or change a team",
     .accepts = kChange,
     .successes = {{{200, "The team was changed"}, {201, "The team was created"}}},
     .further_errors = {404}}};

inline constexpr Operation<TeamName, Removed> kDeleteTeam{
    {.method = Method::delete_,
     .path = "/v1/teams/{name}",
     .id = "deleteTeam",
     .tag = "Identity",
     .summary = "Delete a team without applications",
     .accepts = kChange,
     .successes = {{{200, "Deleted, with its roles and all roles for its applications"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<TeamMemberRequest, ShownTeam> kAddTeamMember{
    {.method = Method::post,
     .path = "/v1/teams/{name}/members",
     .id = "addTeamMember",
     .tag = "Identity",
     .summary = "Add a user or a group to a team",
     .description =
         "For an existing member, this updates `admin`. The caller must be allowed to grant each role of the team.",
     .accepts = kChange,
     .successes = {{{200, "The team"}}},
     .further_errors = {404}}};

inline constexpr Operation<TeamMemberRequest, ShownTeam> kRemoveTeamMember{
    {.method = Method::delete_,
     .path = "/v1/teams/{name}/members",
     .id = "removeTeamMember",
     .tag = "Identity",
     .summary = "Remove a user or a group from a team",
     .accepts = kChange,
     .successes = {{{200, "The team"}}},
     .further_errors = {404}}};

inline constexpr Operation<TeamGrantRequest, ShownTeam> kGrantTeamRole{
    {.method = Method::post,
     .path = "/v1/teams/{name}/grants",
     .id = "grantTeamRole",
     .tag = "Identity",
     .summary = "Grant a role to all members of a team",
     .accepts = kChange,
     .successes = {{{200, "The team"}}},
     .further_errors = {404}}};

inline constexpr Operation<TeamGrantRequest, ShownTeam> kRevokeTeamRole{{.method = Method::delete_,
                                                                         .path = "/v1/teams/{name}/grants",
                                                                         .id = "revokeTeamRole",
                                                                         .tag = "Identity",
                                                                         .summary = "Revoke a role of a team",
                                                                         .accepts = kChange,
                                                                         .successes = {{{200, "The team"}}},
                                                                         .further_errors = {404}}};

inline constexpr Operation<TeamRulesChange, ShownTeam> kPutTeamRules{
    {.method = Method::put,
     .path = "/v1/teams/{name}/rules/{env}",
     .id = "putTeamRules",
     .tag = "Identity",
     .summary = "Change the rules of a team in an environment",
     .description = "They apply to the applications of the team, in addition to the rules of the environment.",
     .accepts = kChange,
     .successes = {{{200, "The team"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
