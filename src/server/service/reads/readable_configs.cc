#include "server/service/reads/readable_configs.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <limits>
#include <set>
#include <string>

namespace cc::service {
namespace {

// Returns the applications that are public, or granted directly or through their team, each followed by '/'.
std::set<std::string> granted_application_prefixes(const identity::Caller& caller) {
  std::set<std::string> directories;
  for (const Grant& grant : caller.grants) {
    if (!grant.scope.application.empty()) directories.insert(grant.scope.application + '/');
    if (grant.scope.team.empty() || !caller.application_teams) continue;
    for (const auto& [application, team] : *caller.application_teams) {
      if (team == grant.scope.team) directories.insert(application + '/');
    }
  }
  if (caller.public_applications) {
    for (const auto& [application, environments] : *caller.public_applications)
      if (!application.empty()) directories.insert(application + '/');
  }
  return directories;
}

}  // namespace

std::vector<std::string> readable_prefixes(const view::ConfigView& view, const identity::Caller& caller,
                                           std::string_view prefix) {
  std::vector<std::string> prefixes;
  if (can_read_prefix(caller, prefix)) {
    prefixes.emplace_back(prefix);
    return prefixes;
  }
  const std::set<std::string> applications = granted_application_prefixes(caller);
  std::string after;
  for (;;) {
    const auto first = view.list_by_prefix(prefix, after, 1, view::TombstonePolicy::include);
    if (first.empty()) return prefixes;
    const std::string environment = std::string(split_config_address(first.front()->address()).environment) + '/';
    after = environment + '\xff';  // sorts after all its addresses, since UTF-8 never has this byte
    if (can_read_prefix(caller, environment)) {
      prefixes.push_back(environment);  // `prefix` is shorter, or the first check would have been true
      continue;
    }
    for (const std::string& application : applications) {
      const std::string directory = environment + application;
      if (directory.starts_with(prefix) && can_read_prefix(caller, directory)) prefixes.push_back(directory);
    }
  }
}

ScopeSet readable_scopes(const identity::Caller& caller, Permission permission) {
  if (caller.has_permission(permission)) return {{"", ""}};
  ScopeSet scopes;
  const auto consider = [&](const std::string& environment, const std::string& application) {
    if (caller.has_permission(permission, environment, application)) scopes.emplace(environment, application);
  };
  for (const Grant& grant : caller.grants) {
    consider(grant.scope.environment, grant.scope.application);
    if (grant.scope.team.empty() || !caller.application_teams) continue;
    for (const auto& [application, team] : *caller.application_teams) {
      if (team == grant.scope.team) consider(grant.scope.environment, application);
    }
  }
  if (caller.public_applications && permission == Permission::read) {
    for (const auto& [application, environments] : *caller.public_applications) {
      for (const std::string& environment : environments)
        consider(environment, application);
    }
  }
  return scopes;
}

bool can_read_prefix(const identity::Caller& caller, std::string_view prefix) {
  const ConfigAddressParts parts = split_config_address(prefix);
  return caller.has_permission(Permission::read, parts.environment, parts.application);
}

std::vector<view::PackedReleasePtr> list_readable_configs(const view::ConfigView& view, const identity::Caller& caller,
                                                          std::string_view prefix, view::TombstonePolicy tombstones) {
  return list_readable_configs(view, caller, prefix, "", std::numeric_limits<std::size_t>::max(), tombstones);
}

std::vector<view::PackedReleasePtr> list_readable_configs(const view::ConfigView& view, const identity::Caller& caller,
                                                          std::string_view prefix, std::string_view start_after,
                                                          std::size_t limit, view::TombstonePolicy tombstones) {
  std::vector<view::PackedReleasePtr> found;
  for (const std::string& readable : readable_prefixes(view, caller, prefix)) {
    auto batch = view.list_by_prefix(readable, start_after, limit - found.size(), tombstones);
    std::ranges::move(batch, std::back_inserter(found));
  }
  return found;
}

}  // namespace cc::service
