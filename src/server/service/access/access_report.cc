#include "server/service/access/access_report.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/team.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/configs/environments.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

// The entries for one application. Each of its places is in another environment, and may name a config.
class AccessReport {
 public:
  AccessReport(const identity::UserDirectory& directory, std::vector<ConfigKey> places)
      : directory_(directory), places_(std::move(places)) {
    probe_.application_teams = directory.application_teams();
    probe_.shared_application = directory.policy().shared_application;
  }

  // Sorted by position().
  std::vector<contract::AccessEntry> entries(Wall now) {
    std::vector<contract::AccessEntry> all;
    if (contract::AccessEntry entry = anonymous_entry(); !entry.read.empty()) all.push_back(std::move(entry));
    for (const User& user : directory_.users()) {
      if (!user.disabled) add_person(all, {.kind = "user", .name = user.name, .description = user.display_name}, user);
    }
    // Their members have access before their first login makes them users.
    std::set<std::string> groups;
    for (const Team& team : directory_.teams()) {
      for (const TeamMember& group : team.groups)
        groups.insert(group.name);
    }
    for (const std::string& group : groups)
      add_person(all, {.kind = "group", .name = "group:" + group}, User{.groups = {group}});
    for (const AccessKey& key : directory_.keys()) {
      const identity::CallerPtr caller = directory_.caller_if_valid(key, now);
      if (!caller) continue;
      contract::AccessEntry entry{
          .kind = "access_key", .name = caller->name, .description = key.description, .created_by = key.created_by};
      add_other_grants(entry, *caller, "key");
      if (!entry.reasons.empty()) all.push_back(with_permissions(std::move(entry), *caller));
    }
    std::ranges::sort(all, {}, position);
    return all;
  }

  static std::string position(const contract::AccessEntry& entry) {
    return (entry.kind == "anonymous" ? "0" : entry.kind == "user" ? "1" : "2") + entry.name;
  }

 private:
  void add_person(std::vector<contract::AccessEntry>& all, contract::AccessEntry entry, const User& user) {
    const identity::Caller caller = directory_.caller_of(user);
    probe_.config_teams = caller.config_teams;
    for (const HeldGrant& held : directory_.memberships().held_by(user)) {
      const char* const source = held.team.empty() ? "own" : held.group.empty() ? "team" : "group";
      add_reason(entry, {.source = source, .grant = held.grant, .team = held.team, .group = held.group});
    }
    add_other_grants(entry, caller, "implied");
    if (!entry.reasons.empty()) all.push_back(with_permissions(std::move(entry), caller));
  }

  // Without the name of a config: for any.
  static bool may_there(const identity::Caller& caller, Permission permission, const ConfigKey& place) {
    return place.name.empty() ? caller.may_somewhere(permission, place.environment, place.application)
                              : caller.may(permission, place);
  }

  // It has no reasons if the setting of the node opens all applications.
  contract::AccessEntry anonymous_entry() const {
    const identity::Caller& anybody = directory_.anonymous();
    contract::AccessEntry entry{.kind = "anonymous", .name = anybody.name};
    for (const ConfigKey& place : places_) {
      if (anybody.may(Permission::read) || !anybody.may(Permission::read, place)) continue;
      const Scope scope{.environment = place.environment, .application = place.application};
      entry.reasons.push_back({.source = "own", .grant = {.role = Role::viewer, .scope = scope}});
    }
    return with_permissions(std::move(entry), anybody);
  }

  bool applies(const Grant& grant) {
    probe_.grants = {Grant{.role = Role::viewer, .scope = grant.scope}, grant};
    return std::ranges::any_of(places_, [&](const ConfigKey& place) {
      // The owners of a shared config get their permissions from read_draft upwards.
      return probe_.may(Permission::read, place) || may_there(probe_, Permission::read_draft, place);
    });
  }

  // Also those of roles that only add to others, such as emergency, so that they can be found and revoked.
  void add_reason(contract::AccessEntry& entry, contract::AccessReason reason) {
    if (reason.grant.role != Role::operator_ && applies(reason.grant) &&
        std::ranges::find(entry.reasons, reason) == entry.reasons.end())
      entry.reasons.push_back(std::move(reason));
  }

  // The grants of the caller that are no reason yet.
  void add_other_grants(contract::AccessEntry& entry, const identity::Caller& caller, const char* source) {
    for (const Grant& grant : caller.grants) {
      if (std::ranges::find(entry.reasons, grant, &contract::AccessReason::grant) == entry.reasons.end())
        add_reason(entry, {.source = source, .grant = grant});
    }
  }

  contract::AccessEntry with_permissions(contract::AccessEntry entry, const identity::Caller& caller) const {
    for (const ConfigKey& place : places_) {
      if (caller.may(Permission::read, place)) entry.read.push_back(place.environment);
      if (caller.may(Permission::reveal, place)) entry.reveal.push_back(place.environment);
      if (may_there(caller, Permission::publish, place)) entry.publish.push_back(place.environment);
    }
    return entry;
  }

  const identity::UserDirectory& directory_;
  const std::vector<ConfigKey> places_;
  identity::Caller probe_{};  // has the scope of one grant at a time, to ask whether that includes a place
};

}  // namespace

Task<Result<Page<contract::AccessEntry>>> report_access(Context& context, const Call& call,
                                                        contract::AccessQuery query) {
  if (!call.caller->may_somewhere(Permission::inspect, query.environment, query.application)) {
    CO_TRYV(authorize(context, call, Permission::inspect, AuditAction::access_report, query.application,
                      query.environment, query.application));
  }
  CO_TRYV(co_await read_application(context, call, query.application));
  if (!query.environment.empty()) CO_TRYV(co_await read_environment(context, call, query.environment));
  const identity::UserDirectoryPtr directory = context.directory;
  const Wall now = context.clock.wall();
  const auto make_page = [&](const state::Queries& queries) -> Result<Page<contract::AccessEntry>> {
    TRY(const std::vector<Environment> environments, queries.environments());
    std::vector<ConfigKey> places;
    for (const Environment& each : environments) {
      if ((query.environment.empty() || each.name == query.environment) &&
          call.caller->may(Permission::inspect, each.name, query.application))
        places.push_back(ConfigKey{each.name, query.application, {}, query.config});
    }
    AccessReport report(*directory, std::move(places));
    return page_by_name(report.entries(now), query.page, &AccessReport::position,
                        [](const contract::AccessEntry&) { return true; });
  };
  co_return co_await query_state(context, call, Work::scan, make_page);
}

}  // namespace cc::service
