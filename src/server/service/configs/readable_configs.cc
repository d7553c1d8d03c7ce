#include "server/service/configs/readable_configs.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <limits>
#include <set>
#include <string>

namespace cc::service {
namespace {

// The applications that are open, or that grants name directly or by their team, each followed by '/'. In order of key.
std::set<std::string> granted_application_folders(const identity::Caller& caller) {
  std::set<std::string> folders;
  for (const Grant& grant : caller.grants) {
    if (!grant.scope.application.empty()) folders.insert(grant.scope.application + '/');
    if (grant.scope.team.empty() || !caller.application_teams) continue;
    for (const auto& [application, team] : *caller.application_teams) {
      if (team == grant.scope.team) folders.insert(application + '/');
    }
  }
  if (caller.open_applications) {
    for (const auto& [application, environments] : *caller.open_applications)
      folders.insert(application + '/');
  }
  return folders;
}

}  // namespace

std::vector<std::string> readable_prefixes(const view::View& view, const identity::Caller& caller,
                                           std::string_view prefix) {
  std::vector<std::string> prefixes;
  if (may_read_all_below(caller, prefix)) {
    prefixes.emplace_back(prefix);
    return prefixes;
  }
  const std::set<std::string> applications = granted_application_folders(caller);
  std::string after;
  for (;;) {
    const auto first = view.list(prefix, after, 1, view::Tombstones::include);
    if (first.empty()) return prefixes;
    const std::string environment = std::string(parts_of(first.front()->key()).environment) + '/';
    after = environment + '\xff';  // follows all keys of the environment: UTF-8 does not have this byte
    if (may_read_all_below(caller, environment)) {
      prefixes.push_back(environment);  // `prefix` is shorter, or the first check would have been true
      continue;
    }
    for (const std::string& application : applications) {
      const std::string folder = environment + application;
      if (folder.starts_with(prefix) && may_read_all_below(caller, folder)) prefixes.push_back(folder);
    }
  }
}

Scopes readable_scopes(const identity::Caller& caller, Permission permission) {
  if (caller.may(permission)) return {{"", ""}};
  Scopes scopes;
  const auto consider = [&](const std::string& environment, const std::string& application) {
    if (caller.may(permission, environment, application)) scopes.emplace(environment, application);
  };
  for (const Grant& grant : caller.grants) {
    consider(grant.scope.environment, grant.scope.application);
    if (grant.scope.team.empty() || !caller.application_teams) continue;
    for (const auto& [application, team] : *caller.application_teams) {
      if (team == grant.scope.team) consider(grant.scope.environment, application);
    }
  }
  if (caller.open_applications) {
    for (const auto& [application, environments] : *caller.open_applications) {
      for (const std::string& environment : environments)
        scopes.emplace(environment, application);
    }
  }
  return scopes;
}

bool may_read_all_below(const identity::Caller& caller, std::string_view prefix) {
  const KeyParts place = parts_of(prefix);
  return caller.may(Permission::read, place.environment, place.application);
}

std::vector<view::PackedPtr> list_readable(const view::View& view, const identity::Caller& caller,
                                           std::string_view prefix, view::Tombstones tombstones) {
  return list_readable(view, caller, prefix, "", std::numeric_limits<std::size_t>::max(), tombstones);
}

std::vector<view::PackedPtr> list_readable(const view::View& view, const identity::Caller& caller,
                                           std::string_view prefix, std::string_view after, std::size_t limit,
                                           view::Tombstones tombstones) {
  std::vector<view::PackedPtr> found;
  for (const std::string& readable : readable_prefixes(view, caller, prefix)) {
    auto more = view.list(readable, after, limit - found.size(), tombstones);
    std::ranges::move(more, std::back_inserter(found));
  }
  return found;
}

}  // namespace cc::service
