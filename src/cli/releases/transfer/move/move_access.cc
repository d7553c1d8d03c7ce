#include "cli/releases/transfer/move/move_access.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/identity/keys.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/places/applications.h"

namespace cc::cli {
namespace {

using NameSet = std::set<std::string>;

std::string claim_mark(const std::string& kind, const std::string& name) {
  return fmt::format("claim/{}/{}", kind, name);
}

// Whether it has configs that did not come from the old server. An empty `application`: all.
bool has_own_configs(const MovedEnvironment& environment, const std::string& application) {
  const std::string prefix = environment.name + "/" + (application.empty() ? "" : application + "/");
  for (auto each = environment.md5s.lower_bound(prefix);
       each != environment.md5s.end() && each->first.starts_with(prefix); ++each) {
    const auto imported = environment.imported.find(each->first);
    if (imported == environment.imported.end() || !is_same_source(imported->second.source, environment.old.source))
      return true;
  }
  return false;
}

// Creates users or teams, and returns those that can be used. One that only has the same name here is somebody else.
// The free names are claimed first, so that a move knows its own ones after an interruption.
template <class Planned>
Result<NameSet> create_named(MoveRun& run, const std::string& kind, const std::map<std::string, Planned>& planned,
                             const NameSet& here, const std::function<Result<>(const std::string&)>& create) {
  for (const auto& [name, each] : planned) {
    if (!each.existing && !here.contains(name)) TRYV(run.marks.set(claim_mark(kind, name), "yes"));
  }
  TRYV(run.marks.store());
  NameSet usable;
  Progress progress(translated("users and teams"), planned.size());
  for (const auto& [name, each] : planned) {
    const std::string mark = fmt::format("{}/{}", kind, name);
    if (each.existing && here.contains(name)) {
      usable.insert(name);
    } else if (each.existing) {
      run.report.notes[translated("these do not exist here yet; rerun the migration once they do")].insert(mark);
    } else if (!is_claimed(run.marks, kind, name)) {
      run.report
          .problems[translated("the name is taken here. If it is the same user or team, add `existing: true` in the "
                               "plan; otherwise remove it there")]
          .insert(mark);
    } else {
      TRY(const bool exists, run.create(mark, here.contains(name), [&] { return create(name); }));
      if (exists) {
        usable.insert(name);
      } else {
        TRYV(run.marks.set(claim_mark(kind, name), ""));
      }
    }
    progress.advance();
  }
  return usable;
}

// The verification knows no passwords, so it cannot find these.
void note_changed_logins(MoveRun& run, const NameSet& here, const std::map<std::string, std::string>& password_hashes) {
  for (const auto& [name, hash] : password_hashes) {
    if (!hash.empty() && !here.contains(name) && !run.plan.users.contains(name))
      run.report.notes[translated("these users are not in the plan, so their clients cannot log in here")].insert(name);
  }
  for (const auto& [name, digest] : run.marks.below("password/")) {
    if (!here.contains(name) || !run.plan.users.contains(name)) continue;
    if (const auto now = password_hashes.find(name); now == password_hashes.end() || sha256_hex(now->second) != digest)
      run.report
          .notes[translated("since these users were migrated, Nacos has deleted them or changed their passwords. Make "
                            "the same changes here")]
          .insert(name);
  }
}

Result<NameSet> move_users(MoveRun& run, const std::map<std::string, std::string>& password_hashes) {
  TRY(const NameSet here, names_here(run.session, contract::kListUsers));
  note_changed_logins(run, here, password_hashes);
  return create_named(run, "user", run.plan.users, here, [&](const std::string& name) -> Result<> {
    const auto found = password_hashes.find(name);
    const std::string hash = found == password_hashes.end() ? "" : found->second;
    TRYV(run.session.call(contract::kPutUser,
                          {.name = name, .display_name = run.plan.users.at(name).display_name, .password_hash = hash}));
    if (!hash.empty()) return run.marks.set("password/" + name, sha256_hex(hash));
    run.report.notes[translated("these users need a password: config-center user password NAME")].insert(name);
    return {};
  });
}

// The administrator of any team can create an application with a name that the old server has.
bool belongs_to_other_team(const MoveRun& run, const Application& here, const NameSet& teams) {
  if (here.team.empty() || here.name == run.plan.shared_application) return false;
  return here.team != run.plan.applications.at(here.name).team || !teams.contains(here.team);
}

Result<> move_applications(MoveRun& run, const NameSet& teams) {
  TRY(const auto listed, run.session.list(contract::kListApplications));
  std::map<std::string, Application> here;
  for (const Application& each : listed)
    here.emplace(each.name, each);
  Progress progress(translated("applications"), run.plan.applications.size());
  for (const auto& [name, planned] : run.plan.applications) {
    progress.advance();
    const std::string mark = "application/" + name;
    if (here.contains(name) && run.marks.value_of(mark).empty() && belongs_to_other_team(run, here[name], teams)) {
      run.report
          .problems[translated(
              "these applications belong to the team {} here, which would get their configs. If that is intended, make "
              "it their `team` in the plan, and add it to `teams` with `existing: true`",
              here[name].team)]
          .insert(name);
      continue;
    }
    TRY(const bool exists, run.create(mark, here.contains(name), run.by(contract::kPutApplication, {.name = name})));
    if (!exists) continue;
    const Application& now = run.applications.emplace(name, here[name]).first->second;
    TRYV(run.bring(mark + "/description", planned.description, now.description,
                   run.by(contract::kPutApplication, {.name = name, .description = planned.description})));
    if (planned.team.empty() || teams.contains(planned.team))
      TRYV(run.bring(mark + "/team", planned.team, now.team,
                     run.by(contract::kPutApplication, {.name = name, .team = planned.team})));
  }
  return {};
}

// Also removes those that a move has added, and that the plan no longer has.
Result<> move_members(MoveRun& run, const Team& team, const NameSet& users) {
  const importers::PlannedTeam& planned = run.plan.teams.at(team.name);
  std::map<std::string, std::string> here;
  for (const NameSet& names : {planned.admins, planned.members}) {
    for (const std::string& name : names) {
      if (users.contains(name)) here.try_emplace(name);
    }
  }
  for (const TeamMember& each : team.members)
    here[each.name] = each.admin ? "admin" : "member";
  for (const auto& [user, now] : here) {
    const std::string wanted = planned.admins.contains(user) ? "admin" : planned.members.contains(user) ? "member" : "";
    if (!wanted.empty() && !users.contains(user)) continue;
    TRYV(run.bring(fmt::format("team/{}/member/{}", team.name, user), wanted, now,
                   run.by(wanted.empty() ? contract::kRemoveTeamMember : contract::kAddTeamMember,
                          {.team = {team.name}, .user = user, .admin = wanted == "admin"})));
  }
  return {};
}

// Likewise, in the environments that move.
Result<> move_roles(MoveRun& run, const Team& team, const NameSet& teams, const MovedEnvironments& environments) {
  std::set<Grant> wanted;
  for (Grant each : run.plan.teams.at(team.name).roles) {
    Scope& scope = each.scope;
    scope.environment = run.plan.environments.at(scope.environment).to;
    if ((scope.application.empty() || run.applications.contains(scope.application)) &&
        (scope.team.empty() || teams.contains(scope.team)))
      wanted.insert(each);
  }
  const std::set<Grant> here(team.grants.begin(), team.grants.end());
  std::set<Grant> all = wanted;
  all.insert(here.begin(), here.end());
  for (const Grant& each : all) {
    const auto& [environment, application, of_team] = each.scope;
    const auto moved = environments.find(environment);
    if (moved == environments.end()) continue;
    const auto change = [&]() -> Result<> {
      if (!wanted.contains(each)) return run.by(contract::kRevokeTeamRole, {{team.name}, each})();
      if (application.empty() && of_team.empty() && has_own_configs(moved->second, "")) {
        return fail(Code::conflict,
                    translated("these roles would also cover the other configs of the environment. List their "
                               "applications in the plan, or if that is intended: config-center team grant TEAM ROLE "
                               "--environment NAME --all-applications"));
      }
      return run.by(contract::kGrantTeamRole, {{team.name}, each})();
    };
    const std::string what = of_team.empty() ? application : "team/" + of_team;
    TRYV(run.bring(fmt::format("team/{}/role/{}/{}/{}", team.name, to_string(each.role), environment, what),
                   wanted.contains(each) ? "yes" : "", here.contains(each) ? "yes" : "", change));
  }
  return {};
}

Result<> move_shared_configs(MoveRun& run, const std::string& team) {
  const auto shared = run.applications.find(run.plan.shared_application);
  if (shared == run.applications.end()) return {};
  for (const std::string& config : run.plan.teams.at(team).shared_configs) {
    TRYV(run.bring(
        "owner/" + config, team, shared->second.config_teams[config],
        run.by(contract::kPutApplication, {.name = shared->first, .config_teams = ConfigTeams{{config, team}}})));
  }
  return {};
}

// The server keeps a secret revoked that was revoked once.
Result<> move_access_keys(MoveRun& run, const std::string& environment, const std::string& application,
                          const importers::ClientAccess& access) {
  const std::string prefix = fmt::format("key/{}/{}/", environment, application);
  NameSet valid;
  for (const auto& [id, secret] : access.secrets) {
    const auto add = [&]() -> Result<> {
      TRY(const auto created, run.session.call(contract::kCreateKey, {.application = application,
                                                                      .environment = environment,
                                                                      .description = "imported from Apollo",
                                                                      .apollo_secret = secret}));
      valid.insert(created.key.id);
      if (created.key.revoked) run.report.add_kept(prefix + created.key.id);
      run.report.other_changes += run.marks.value_of(prefix + created.key.id).empty() ? 1 : 0;
      TRYV(run.marks.set(prefix + created.key.id, "yes"));
      return run.marks.store();
    };
    TRY(const bool is_added, run.succeeded(prefix + id, add()));
    if (!is_added) return {};
  }
  for (const auto& [id, value] : run.marks.below(prefix)) {
    if (valid.contains(id)) continue;
    TRYV(run.session.find(contract::kRevokeKey, {id}));
    run.report.notes[translated("revoked these access keys, which Apollo no longer accepts")].insert(prefix + id);
    TRYV(run.marks.set(prefix + id, ""));
  }
  return {};
}

Result<> move_anonymous_read(MoveRun& run, const MovedEnvironment& environment, const std::string& application,
                             bool opens) {
  const std::vector<std::string>& open = run.applications.at(application).anonymous_read;
  const bool is_open = std::ranges::find(open, environment.name) != open.end();
  TRYV(run.bring(fmt::format("anonymous-read/{}/{}", environment.name, application), opens ? "yes" : "",
                 is_open ? "yes" : "", [&]() -> Result<> {
                   if (opens && has_own_configs(environment, application)) {
                     return fail(
                         Code::conflict,
                         translated("anyone could then also read the other configs that the application has here. If "
                                    "that is intended: config-center app set NAME --anonymous-read ENVIRONMENT"));
                   }
                   return run.by(contract::kPutApplication,
                                 {.name = application,
                                  .anonymous_read = std::map<std::string, bool>{{environment.name, opens}}})();
                 }));
  return {};
}

}  // namespace

bool is_claimed(const ImportMarks& marks, const std::string& kind, const std::string& name) {
  return !marks.value_of(claim_mark(kind, name)).empty();
}

Result<> move_owners(MoveRun& run, const std::map<std::string, std::string>& password_hashes,
                     const MovedEnvironments& environments) {
  TRY(const NameSet users, move_users(run, password_hashes));
  TRY(const NameSet teams_before, names_here(run.session, contract::kListTeams));
  const auto add_team = [&](const std::string& name) {
    return run.by(contract::kPutTeam, {{name}, run.plan.teams.at(name).description})();
  };
  TRY(const NameSet teams, create_named(run, "team", run.plan.teams, teams_before, add_team));
  TRYV(move_applications(run, teams));
  TRY(const auto here, run.session.list(contract::kListTeams, {}, {}, {"strong", ""}));
  Progress progress(translated("members and roles"), teams.size());
  for (const Team& team : here) {
    if (!teams.contains(team.name)) continue;
    TRYV(move_roles(run, team, teams, environments));
    TRYV(move_members(run, team, users));
    TRYV(move_shared_configs(run, team.name));
    progress.advance();
  }
  return run.marks.store();
}

Result<> move_client_access(MoveRun& run, const MovedEnvironment& environment) {
  Progress progress(translated("{}: access of clients", environment.name), environment.old.access.size());
  for (const auto& [application, access] : environment.old.access) {
    progress.advance();
    if (!run.applications.contains(application)) continue;
    TRYV(move_access_keys(run, environment.name, application, access));
    TRYV(move_anonymous_read(run, environment, application, run.stays_open(environment, application)));
  }
  return run.marks.store();
}

}  // namespace cc::cli
