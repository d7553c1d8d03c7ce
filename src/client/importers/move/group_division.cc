#include "client/importers/move/group_division.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "client/importers/move/plan.h"
#include "documents/import/third_party_export.h"
#include "model/name_check.h"
#include "model/name_mappings.h"

namespace cc::importers {
namespace {

constexpr std::string_view kDefaultGroup = "DEFAULT_GROUP";
constexpr std::string_view kBetweenWords = "-_.";
constexpr auto kCommonProfiles =
    std::to_array<std::string_view>({"default", "local", "dev", "test", "qa", "sit", "fat", "uat", "pre", "stage",
                                     "staging", "gray", "pro", "prod", "production"});

struct Placement {
  const GroupedConfig* config;
  std::string service{};  // empty: unknown
  std::string application{};
};

// "pay.yml" for "cipher-aes-pay.yml".
std::string_view without_cipher(std::string_view data_id) {
  if (!is_encrypted_in_nacos(data_id)) return data_id;
  data_id.remove_prefix(data_id.find('-') + 1);
  return data_id.substr(data_id.find('-') + 1);
}

bool begins_with_word(std::string_view name, std::string_view word) {
  return name.starts_with(word) && (name.size() == word.size() || kBetweenWords.contains(name[word.size()]));
}

// "order" for "order-prod.yml". Empty if Spring Cloud Alibaba does not ask for such a name.
std::string spring_service_of(std::string_view data_id, const DivisionHints& hints) {
  const Format format = format_of_name(data_id);
  if (format != Format::yaml && format != Format::properties) return {};
  std::string_view name = without_cipher(data_id);
  name = name.substr(0, name.rfind('.'));
  const std::size_t hyphen = name.rfind('-');
  const std::string profile(name.substr(hyphen + 1));
  const bool is_profile =
      hints.profiles.contains(profile) || std::ranges::find(kCommonProfiles, profile) != kCommonProfiles.end();
  return std::string(is_profile ? name.substr(0, hyphen) : name);
}

// "order" if a permission for NAMESPACE:GROUP:config/order* covers the config; of several, the longest.
std::string permitted_service_of(const GroupedConfig& config, const DivisionHints& hints) {
  constexpr std::string_view kBeforeName = ":config/";
  std::string_view longest;
  for (const NacosPermission& each : hints.permissions) {
    const std::string_view resource = each.resource;
    const std::size_t at = resource.find(kBeforeName);
    if (at == std::string_view::npos || !resource.ends_with('*')) continue;
    const std::string_view place = resource.substr(0, at), pattern = resource.substr(at + kBeforeName.size());
    if (!matches_wildcards(pattern, config.data_id) ||
        !matches_wildcards(place.substr(place.find(':') + 1), config.group))
      continue;
    std::string_view name = without_cipher(pattern.substr(0, pattern.find('*')));
    name = name.substr(0, name.find_last_not_of(kBetweenWords) + 1);
    if (name.size() > longest.size() && begins_with_word(without_cipher(config.data_id), name)) longest = name;
  }
  return std::string(longest);
}

void find_services(std::vector<Placement>& group, const DivisionHints& hints) {
  const bool is_default = group.front().config->group == kDefaultGroup;
  std::map<std::string, std::string> app_names;  // people enter one for only some profiles of a service
  for (const Placement& each : group) {
    const std::string by_name = spring_service_of(each.config->data_id, hints);
    if (!by_name.empty() && !each.config->app_name.empty()) app_names.emplace(by_name, each.config->app_name);
  }
  std::set<std::string> services;
  for (Placement& each : group) {
    const std::string by_name = spring_service_of(each.config->data_id, hints);
    for (const std::string& name : {each.config->app_name, app_names[by_name],
                                    permitted_service_of(*each.config, hints), is_default ? by_name : ""}) {
      if (each.service.empty() && check_new_name(name, "application")) each.service = name;
    }
    if (!each.service.empty()) services.insert(each.service);
  }
  const bool is_one_service =
      !is_default && services.size() < 2 &&
      std::ranges::all_of(
          group, [&](const Placement& each) { return each.config->rights == group.front().config->rights; });
  for (Placement& each : group) {
    if (is_one_service) {
      each.service.clear();
    } else if (each.service.empty()) {
      for (const std::string& service : services) {  // a longer one comes later
        if (begins_with_word(without_cipher(each.config->data_id), service)) each.service = service;
      }
    }
  }
}

// Groups choose their names before services, and plain configs before encrypted ones.
void choose_applications(std::vector<Placement>& all, const DivisionHints& hints) {
  std::ranges::sort(all, {}, [](const Placement& each) {
    return std::tuple(!each.service.empty(), each.config->group != kDefaultGroup,
                      is_encrypted_in_nacos(each.config->data_id), std::string_view(each.config->group),
                      std::string_view(each.config->data_id));
  });
  // Two groups are never joined: a client that asks one of them for a missing dataId would get that of the other.
  std::map<std::string, const GroupedConfig*> first_in;  // by application
  std::set<std::string> groups;
  for (const Placement& each : all)
    groups.insert(each.config->group);
  for (Placement& each : all) {
    const GroupedConfig& config = *each.config;
    each.application = free_name(each.service.empty() ? config.group : each.service, [&](const std::string& name) {
      if (name == hints.shared_application || (name != config.group && groups.contains(name))) return false;
      const GroupedConfig& first = *first_in.emplace(name, &config).first->second;
      return first.group == config.group && first.rights == config.rights;
    });
  }
}

// Clients also ask for profiles that do not exist, and stop at a 403. So a service gets a pattern, if it can.
std::string pattern_for(const Placement& place, const DivisionHints& hints) {
  const GroupedConfig& config = *place.config;
  if (place.service.empty()) return config.group;
  const std::string_view name = without_cipher(config.data_id);
  const std::string stem =
      begins_with_word(name, place.service) ? place.service : spring_service_of(config.data_id, hints);
  if (stem.empty()) return fmt::format("{}/{}", config.group, config.data_id);
  return fmt::format("{}/{}{}*", config.group, config.data_id.substr(0, config.data_id.size() - name.size()), stem);
}

}  // namespace

std::map<std::string, std::string> divide_groups(const std::vector<GroupedConfig>& configs,
                                                 const DivisionHints& hints) {
  std::map<std::string, std::vector<Placement>> groups;
  for (const GroupedConfig& each : configs)
    groups[each.group].push_back({.config = &each});
  std::vector<Placement> all;
  for (auto& [name, group] : groups) {
    find_services(group, hints);
    all.insert(all.end(), group.begin(), group.end());
  }
  choose_applications(all, hints);

  std::map<std::string, std::string> targets;
  std::vector<Mapping> patterns;
  for (const Placement& each : all) {
    if (const auto [added, is_new] = targets.emplace(pattern_for(each, hints), each.application); is_new)
      patterns.push_back({MappingKind::nacos_group, added->first, added->second});
  }
  const NameMappings mappings(patterns);
  for (const auto& [config, service, application] : all) {
    if (mappings.application_of_nacos(config->group, config->data_id) != application)
      targets[fmt::format("{}/{}", config->group, config->data_id)] = application;
  }
  std::erase_if(targets, [](const auto& each) { return each.first == each.second; });
  return targets;
}

}  // namespace cc::importers
