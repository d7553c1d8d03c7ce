#include "server/api/apollo/namespace.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/apollo/case_variants.h"
#include "server/api/apollo/items.h"
#include "server/service/instances/instance_record.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/reads/property_sources.h"

namespace cc::api::apollo {
namespace {

NamespaceLocation make_location(const view::ConfigView& view, std::string_view prefix, std::string_view spelling,
                                const NamespaceName& name) {
  NamespaceLocation location;
  std::string& address = location.address_prefix;
  address.reserve(prefix.size() + name.candidate_config_names.front().size());
  const std::size_t size = address.append(prefix).append(spelling).size();
  for (std::size_t i = 0; i < name.candidate_config_names.size(); ++i) {
    location.releases[i] = view.find_packed(address.append(name.candidate_config_names[i], name.name.size()));
    if (location.releases[i] != nullptr && location.releases[i]->is_from_apollo())
      location.is_imported_from_apollo = true;
    address.resize(size);
  }
  return location;
}

// `prefix`: of one cluster. Returns whether the namespace exists in the client's spelling.
bool add_locations(const view::ConfigView& view, std::string_view prefix, const NamespaceName& name,
                   const InstanceIdentity& instance, std::vector<NamespaceLocation>& locations) {
  if (locations.emplace_back(make_location(view, prefix, name.name, name)).first_existing(instance) != nullptr)
    return true;
  for (std::string& spelling : find_case_variants(view, prefix, name.is_text ? name.name : name.name + '.')) {
    spelling.resize(name.name.size());
    if (spelling != name.name) locations.push_back(make_location(view, prefix, spelling, name));
  }
  return false;
}

// In Apollo, `application` and `application.yml` are two namespaces.
void separate_imported(std::vector<NamespaceLocation>& locations) {
  if (std::ranges::none_of(locations, &NamespaceLocation::is_imported_from_apollo)) return;
  for (NamespaceLocation& location : locations) {
    location.releases = {location.releases.front()};
    location.is_imported_from_apollo = true;
  }
}

}  // namespace

NamespaceSearchScope make_search_scope(std::string_view environment, std::string_view application,
                                       std::string_view cluster, std::string_view data_center) {
  const std::array<std::string_view, 2> named{cluster == service::kDefaultCluster ? std::string_view() : cluster,
                                              data_center};
  return {.environment = std::string(environment),
          .application = std::string(application),
          .clusters = service::cluster_search_order(named)};
}

std::vector<std::string> applications_to_search(const service::ServiceContext& services,
                                                const NamespaceSearchScope& scope, const NamespaceName& name,
                                                bool include_shared) {
  std::vector<std::string> applications;
  if (!equals_ignore_case(scope.application, kNoAppIdPlaceholder)) applications.push_back(scope.application);
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  if (include_shared && shared != scope.application && !equals_ignore_case(name.name, "application"))
    applications.push_back(shared);
  return applications;
}

std::string find_application_ignoring_case(const service::ServiceContext& services, std::string_view environment,
                                           std::string_view app_id) {
  const std::string_view known = services.user_directory->canonical_application_name(app_id);
  if (known == app_id || app_id.size() > services.limits.max_name_bytes || app_id.contains('/')) return {};
  const std::string prefix = fmt::format(FMT_COMPILE("{}/{}/"), environment, app_id);
  if (services.view.lower_bound_address(prefix).starts_with(prefix)) return {};
  const std::size_t begin = environment.size() + 1;
  const auto others = find_case_variants(services.view, prefix.substr(0, begin), prefix.substr(begin));
  return others.empty() ? std::string(known) : others.front().substr(0, app_id.size());
}

bool can_read_application(const service::ServiceContext& services, const service::SessionPtr& session,
                          std::string_view environment, std::string_view application) {
  const auto& caller = session->resolve_caller(services.user_directory, services.clock.wall_time());
  return caller && (*caller)->has_permission(Permission::read, environment, application);
}

const view::PackedRelease* NamespaceLocation::first_existing(const InstanceIdentity& instance) const {
  for (const view::PackedRelease* const release : releases) {
    if (release != nullptr && !view::is_deleted_for(*release, instance)) return release;
  }
  return nullptr;
}

std::vector<NamespaceLocation> find_namespace_locations(const view::ConfigView& view, const NamespaceSearchScope& scope,
                                                        std::string_view application, const NamespaceName& name,
                                                        const InstanceIdentity& instance) {
  std::vector<NamespaceLocation> locations;
  locations.reserve(scope.clusters.size());
  for (const std::string& cluster : scope.clusters) {
    const std::string prefix = fmt::format(FMT_COMPILE("{}/{}/{}/"), scope.environment, application, cluster);
    if (add_locations(view, prefix, name, instance, locations) || cluster == service::kDefaultCluster) continue;
    const std::string_view parent_prefix = std::string_view(prefix).substr(0, prefix.size() - cluster.size() - 1);
    const std::string_view sent = std::string_view(prefix).substr(parent_prefix.size());
    for (const std::string& spelling : find_case_variants(view, parent_prefix, sent)) {
      if (spelling != sent) add_locations(view, std::string(parent_prefix) + spelling, name, instance, locations);
    }
  }
  separate_imported(locations);
  return locations;
}

std::vector<NamespaceLocation> find_all_namespace_locations(const service::ServiceContext& services,
                                                            const NamespaceSearchScope& scope,
                                                            const NamespaceName& name, bool include_shared,
                                                            const InstanceIdentity& instance) {
  std::vector<NamespaceLocation> locations;
  for (const std::string& application : applications_to_search(services, scope, name, include_shared)) {
    std::vector<NamespaceLocation> more = find_namespace_locations(services.view, scope, application, name, instance);
    if (locations.empty()) {
      locations = std::move(more);
    } else {
      std::ranges::move(more, std::back_inserter(locations));
    }
  }
  return locations;
}

std::vector<const view::PackedRelease*> select_served_releases(const std::vector<NamespaceLocation>& locations,
                                                               const NamespaceName& name,
                                                               const InstanceIdentity& instance) {
  std::vector<const view::PackedRelease*> served;
  for (const NamespaceLocation& location : locations) {
    const view::PackedRelease* const release = location.first_existing(instance);
    if (release == nullptr) continue;
    if (served.empty() || split_config_address(served.back()->address()).application !=
                              split_config_address(release->address()).application)
      served.push_back(release);
    if (name.is_text) break;  // text is replaced by the application's own; keys are merged
  }
  return served;
}

FutureSources list_future_sources(const std::vector<NamespaceLocation>& locations, const NamespaceName& name,
                                  const InstanceIdentity& instance) {
  FutureSources sources;
  std::string_view served_application;  // Its later locations are hidden.
  for (const NamespaceLocation& location : locations) {
    const std::string& prefix = location.address_prefix;
    const std::string_view application = split_config_address(prefix).application;
    if (application == served_application) continue;
    const view::PackedRelease* const release = location.first_existing(instance);
    if (release == nullptr) {
      if (name.is_text) {
        sources.addresses.push_back(prefix);
      } else {
        sources.prefixes.push_back(prefix + std::string(service::kAnyExtension));
      }
      continue;
    }
    if (name.is_text) break;  // as in select_served_releases()
    // These extensions have precedence. The instance is already tracked for a config that a change takes from it.
    for (std::size_t i = 0; location.releases[i] != release; ++i) {
      if (location.releases[i] == nullptr || location.releases[i]->is_deleted())
        sources.addresses.push_back(prefix + name.candidate_config_names[i].substr(name.name.size()));
    }
    served_application = application;
  }
  return sources;
}

NamespaceReleases find_namespace_releases(const service::ServiceContext& services, const NamespaceSearchScope& scope,
                                          const NamespaceName& name, bool include_shared,
                                          const InstanceIdentity& instance) {
  NamespaceReleases found;
  // A name with '/' must not lead to another application.
  if (scope.environment.contains('/') || scope.application.contains('/')) return found;
  const auto locations = find_all_namespace_locations(services, scope, name, include_shared, instance);
  for (const NamespaceLocation& location : locations) {
    for (const view::PackedRelease* const release : location.releases)
      if (release != nullptr && release->overlay() != nullptr) found.depends_on_instance = true;
  }
  for (const view::PackedRelease* const release : select_served_releases(locations, name, instance)) {
    const bool is_own = split_config_address(release->address()).application == scope.application;
    (is_own ? found.application_release : found.shared_release) = services.view.find(release->address(), instance);
  }
  return found;
}

std::vector<ReleasePtr> releases_in_merge_order(const NamespaceReleases& namespace_releases) {
  std::vector<ReleasePtr> releases{namespace_releases.shared_release, namespace_releases.application_release};
  std::erase(releases, nullptr);
  return releases;
}

FlatKeyValues merge_items(std::span<const service::FlatConfigPtr> configs) {
  FlatKeyValues keys;
  for (const service::FlatConfigPtr& config : configs)
    merge_items_into(keys, config->release->format, config->documents);
  return keys;
}

}  // namespace cc::api::apollo
