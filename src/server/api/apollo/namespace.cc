#include "server/api/apollo/namespace.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/property_sources.h"

namespace cc::api::apollo {
namespace {

// Limits of the search without regard to case: spellings of a name, and configs that begin with one of them.
constexpr std::size_t kMaxSpellings = 8, kMaxEndings = 32;

// `folder` followed by `text`, in each upper and lower case with which the key of a config begins. In order of key. The
// time does not depend on the number of configs in the folder.
std::vector<std::string> spellings_in(const view::View& view, const std::string& folder, std::string_view text) {
  constexpr char kToLower = 'a' - 'A';
  std::vector<std::string> found{folder};
  for (std::size_t i = 0; i < text.size() && !found.empty(); ++i) {
    const char upper = text[i] >= 'a' && text[i] <= 'z' ? static_cast<char>(text[i] - kToLower) : text[i];
    std::vector<std::string> longer;
    const auto add = [&](std::string prefix) {
      if (longer.size() < kMaxSpellings && !view.list(prefix, {}, 1).empty()) longer.push_back(std::move(prefix));
    };
    for (const std::string& begun : found) {
      add(begun + upper);
      if (upper >= 'A' && upper <= 'Z') add(begun + static_cast<char>(upper + kToLower));
    }
    found = std::move(longer);
  }
  return found;
}

}  // namespace

Place place_of(std::string_view environment, std::string_view application, std::string_view cluster,
               std::string_view data_center) {
  const std::array<std::string_view, 2> named{cluster, data_center};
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

ReleasePtr find_ignoring_case(const view::View& view, const Place& place, std::string_view application,
                              const Namespace& name) {
  for (const std::string& cluster : place.clusters) {
    const std::string folder = fmt::format("{}/{}/{}/", place.environment, application, cluster);
    for (const std::string& spelled : spellings_in(view, folder, name.is_text ? name.name : name.name + '.')) {
      for (const view::PackedPtr& release : view.list(spelled, {}, kMaxEndings)) {
        const std::string_view there = release->key().substr(folder.size());
        if (std::ranges::any_of(name.configs, [&](std::string_view one) { return equal_ignoring_case(one, there); }))
          return service::find_config(view, place.environment, application, cluster, there, view::kSeesMain);
      }
    }
  }
  return nullptr;
}

namespace {

// Offers the configs that could serve a namespace to `take(application, cluster, config)`, in the order of precedence.
// It returns whether that config exists, which ends the search in its application.
template <class Take>
void search_namespace(const service::Context& context, const Place& place, const Namespace& name, bool with_shared,
                      const Take& take) {
  const auto search_in = [&](const std::string& application) -> bool {
    for (const std::string& cluster : place.clusters) {
      for (const std::string& config : name.configs) {
        if (take(application, cluster, config)) return true;
      }
    }
    const ReleasePtr other = find_ignoring_case(context.view, place, application, name);
    return other && take(application, other->key.cluster, other->key.name);
  };
  for (const std::string& application : applications_of(context, place, name, with_shared)) {
    if (search_in(application) && name.is_text) break;  // text is replaced by the application's own; keys are merged
  }
}

}  // namespace

Found find_namespace(const service::Context& context, const Place& place, const Namespace& name, bool with_shared) {
  Found found;
  const auto take = [&](std::string_view application, std::string_view cluster, std::string_view config) {
    ReleasePtr& release = application == place.application ? found.own : found.shared;
    release = service::find_config(context.view, place.environment, application, cluster, config, view::kSeesMain);
    return release != nullptr;
  };
  search_namespace(context, place, name, with_shared, take);
  return found;
}

std::vector<std::string> keys_of_namespace(const service::Context& context, const Place& place, const Namespace& name,
                                           bool with_shared) {
  std::vector<std::string> keys;
  const auto take = [&](std::string_view application, std::string_view cluster, std::string_view config) {
    std::string key = fmt::format("{}/{}/{}/{}", place.environment, application, cluster, config);
    const view::PackedRelease* const release = context.view.look_up(key);
    if (release == nullptr || release->deleted()) return false;
    keys.push_back(std::move(key));
    return true;
  };
  search_namespace(context, place, name, with_shared, take);
  return keys;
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
