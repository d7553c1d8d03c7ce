#include "server/api/apollo/namespace.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/apollo/spellings.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/property_sources.h"

namespace cc::api::apollo {
namespace {

Location location_at(const view::View& view, std::string_view folder, std::string_view spelled, const Namespace& name) {
  Location location;
  std::string& key = location.stem;
  key.reserve(folder.size() + name.configs.front().size());
  const std::size_t size = key.append(folder).append(spelled).size();
  for (std::size_t i = 0; i < name.configs.size(); ++i) {
    location.configs[i] = view.look_up(key.append(name.configs[i], name.name.size()));
    if (location.configs[i] != nullptr && location.configs[i]->is_from_apollo()) location.is_from_apollo = true;
    key.resize(size);
  }
  return location;
}

// `folder`: of one cluster. Returns whether the namespace is published in the client's spelling.
bool add_locations(const view::View& view, std::string_view folder, const Namespace& name, std::vector<Location>& all) {
  if (all.emplace_back(location_at(view, folder, name.name, name)).published() != nullptr) return true;
  for (std::string& spelled : spellings_in(view, folder, name.is_text ? name.name : name.name + '.')) {
    spelled.resize(name.name.size());
    if (spelled != name.name) all.push_back(location_at(view, folder, spelled, name));
  }
  return false;
}

// In Apollo, `application` and `application.yml` are two namespaces.
void separate_imported(std::vector<Location>& all) {
  if (std::ranges::none_of(all, &Location::is_from_apollo)) return;
  for (Location& location : all) {
    location.configs = {location.configs.front()};
    location.is_from_apollo = true;
  }
}

}  // namespace

Place place_of(std::string_view environment, std::string_view application, std::string_view cluster,
               std::string_view data_center) {
  const std::array<std::string_view, 2> named{cluster == service::kDefaultCluster ? std::string_view() : cluster,
                                              data_center};
  return {.environment = std::string(environment),
          .application = std::string(application),
          .clusters = service::clusters_to_search(named)};
}

std::vector<std::string> applications_of(const service::Context& context, const Place& place, const Namespace& name,
                                         bool with_shared) {
  std::vector<std::string> applications;
  if (!equal_ignoring_case(place.application, kNoApplication)) applications.push_back(place.application);
  const std::string& shared = context.directory->policy().shared_application;
  if (with_shared && shared != place.application && !equal_ignoring_case(name.name, "application"))
    applications.push_back(shared);
  return applications;
}

std::string respelled_application(const service::Context& context, std::string_view environment,
                                  std::string_view app_id) {
  const std::string_view known = context.directory->application_named(app_id);
  if (known == app_id || app_id.size() > context.limits.name || app_id.contains('/')) return {};
  const std::string prefix = fmt::format(FMT_COMPILE("{}/{}/"), environment, app_id);
  if (context.view.first_key_from(prefix).starts_with(prefix)) return {};
  const std::size_t begin = environment.size() + 1;
  const auto others = spellings_in(context.view, prefix.substr(0, begin), prefix.substr(begin));
  return others.empty() ? std::string(known) : others.front().substr(0, app_id.size());
}

bool reads_application(const service::Context& context, const service::SessionPtr& session,
                       std::string_view environment, std::string_view application) {
  const auto& caller = session->caller(context.directory, context.clock.wall());
  return caller && (*caller)->may(Permission::read, environment, application);
}

const view::PackedRelease* Location::published() const {
  for (const view::PackedRelease* const one : configs) {
    if (one != nullptr && !one->deleted()) return one;
  }
  return nullptr;
}

std::vector<Location> locations_of(const view::View& view, const Place& place, std::string_view application,
                                   const Namespace& name) {
  std::vector<Location> all;
  all.reserve(place.clusters.size());
  for (const std::string& cluster : place.clusters) {
    const std::string folder = fmt::format(FMT_COMPILE("{}/{}/{}/"), place.environment, application, cluster);
    if (add_locations(view, folder, name, all) || cluster == service::kDefaultCluster) continue;
    const std::string_view above = std::string_view(folder).substr(0, folder.size() - cluster.size() - 1);
    const std::string_view sent = std::string_view(folder).substr(above.size());
    for (const std::string& spelled : spellings_in(view, above, sent)) {
      if (spelled != sent) add_locations(view, std::string(above) + spelled, name, all);
    }
  }
  separate_imported(all);
  return all;
}

std::vector<Location> all_locations_of(const service::Context& context, const Place& place, const Namespace& name,
                                       bool with_shared) {
  std::vector<Location> all;
  for (const std::string& application : applications_of(context, place, name, with_shared)) {
    std::vector<Location> more = locations_of(context.view, place, application, name);
    if (all.empty()) {
      all = std::move(more);
    } else {
      std::ranges::move(more, std::back_inserter(all));
    }
  }
  return all;
}

std::vector<const view::PackedRelease*> served_from(const std::vector<Location>& all, const Namespace& name) {
  std::vector<const view::PackedRelease*> served;
  for (const Location& location : all) {
    const view::PackedRelease* const release = location.published();
    if (release == nullptr) continue;
    if (served.empty() || parts_of(served.back()->key()).application != parts_of(release->key()).application)
      served.push_back(release);
    if (name.is_text) break;  // text is replaced by the application's own; keys are merged
  }
  return served;
}

Found find_namespace(const service::Context& context, const Place& place, const Namespace& name, bool with_shared) {
  Found found;
  // A name with '/' must not lead to another application.
  if (place.environment.contains('/') || place.application.contains('/')) return found;
  for (const view::PackedRelease* const release :
       served_from(all_locations_of(context, place, name, with_shared), name)) {
    const bool is_own = parts_of(release->key()).application == place.application;
    (is_own ? found.own : found.shared) = context.view.find(release->key());
  }
  return found;
}

bool has_gray_releases(const Found& published) {
  return (published.own && published.own->gray) || (published.shared && published.shared->gray);
}

Found given_of(const Found& published, const InstanceIdentity& who) {
  const auto given = [&](const ReleasePtr& release) {
    return release && release->gray ? release->gray->release_for(release, who) : release;
  };
  return {.own = given(published.own), .shared = given(published.shared)};
}

std::vector<ReleasePtr> in_merge_order(const Found& found) {
  std::vector<ReleasePtr> releases{found.shared, found.own};
  std::erase(releases, nullptr);
  return releases;
}

FlatKeys merged_items(std::span<const service::FlatConfigPtr> configs) {
  FlatKeys keys;
  for (const service::FlatConfigPtr& config : configs)
    merge(keys, config->documents, service::kNoProfile);
  return keys;
}

}  // namespace cc::api::apollo
