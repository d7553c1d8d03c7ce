#include "importers/migration/group_splitter.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>

#include <fmt/format.h>

#include "documents/import/third_party_export.h"
#include "importers/migration/plan.h"
#include "model/name_mappings.h"
#include "model/name_validation.h"

namespace cc::importers {
namespace {

constexpr std::string_view kDefaultGroup = "DEFAULT_GROUP";
constexpr std::string_view kWordSeparators = "-_.";
constexpr auto kCommonProfiles =
    std::to_array<std::string_view>({"default", "local", "dev", "test", "qa", "sit", "fat", "uat", "pre", "stage",
                                     "staging", "gray", "pro", "prod", "production"});

struct Assignment {
  const NacosConfigInfo* config;
  std::string service{};  // Empty if unknown.
  std::string application{};
};

// "pay.yml" for "cipher-aes-pay.yml".
std::string_view strip_cipher_prefix(std::string_view data_id) {
  if (!is_encrypted_in_nacos(data_id)) return data_id;
  data_id.remove_prefix(data_id.find('-') + 1);
  return data_id.substr(data_id.find('-') + 1);
}

bool starts_with_word(std::string_view name, std::string_view word) {
  return name.starts_with(word) && (name.size() == word.size() || kWordSeparators.contains(name[word.size()]));
}

// Returns "order" for "order-prod.yml", or "" if Spring Cloud Alibaba would not request this dataId.
std::string service_from_data_id(std::string_view data_id, const GroupSplitHints& hints) {
  const ConfigFormat format = format_from_extension(data_id);
  if (format != ConfigFormat::yaml && format != ConfigFormat::properties) return {};
  std::string_view name = strip_cipher_prefix(data_id);
  name = name.substr(0, name.rfind('.'));
  const std::size_t hyphen = name.rfind('-');
  const std::string profile(name.substr(hyphen + 1));
  const bool is_profile =
      hints.profiles.contains(profile) || std::ranges::find(kCommonProfiles, profile) != kCommonProfiles.end();
  return std::string(is_profile ? name.substr(0, hyphen) : name);
}

// "order" if a permission for NAMESPACE:GROUP:config/order* covers the config; of several, the longest.
std::string service_from_permissions(const NacosConfigInfo& config, const GroupSplitHints& hints) {
  constexpr std::string_view kConfigMarker = ":config/";
  std::string_view longest;
  for (const NacosPermission& permission : hints.permissions) {
    const std::string_view resource = permission.resource;
    const std::size_t pos = resource.find(kConfigMarker);
    if (pos == std::string_view::npos || !resource.ends_with('*')) continue;
    const std::string_view scope = resource.substr(0, pos), pattern = resource.substr(pos + kConfigMarker.size());
    if (!matches_wildcards(pattern, config.data_id) ||
        !matches_wildcards(scope.substr(scope.find(':') + 1), config.group))
      continue;
    std::string_view name = strip_cipher_prefix(pattern.substr(0, pattern.find('*')));
    name = name.substr(0, name.find_last_not_of(kWordSeparators) + 1);
    if (name.size() > longest.size() && starts_with_word(strip_cipher_prefix(config.data_id), name)) longest = name;
  }
  return std::string(longest);
}

void infer_services(std::vector<Assignment>& group, const GroupSplitHints& hints) {
  const bool is_default = group.front().config->group == kDefaultGroup;
  std::map<std::string, std::string> app_names;  // people enter one for only some profiles of a service
  for (const Assignment& entry : group) {
    const std::string by_name = service_from_data_id(entry.config->data_id, hints);
    if (!by_name.empty() && !entry.config->app_name.empty()) app_names.emplace(by_name, entry.config->app_name);
  }
  std::set<std::string> services;
  for (Assignment& entry : group) {
    const std::string by_name = service_from_data_id(entry.config->data_id, hints);
    for (const std::string& name : {entry.config->app_name, app_names[by_name],
                                    service_from_permissions(*entry.config, hints), is_default ? by_name : ""}) {
      if (entry.service.empty() && validate_new_name(name, "application")) entry.service = name;
    }
    if (!entry.service.empty()) services.insert(entry.service);
  }
  const bool is_one_service =
      !is_default && services.size() < 2 &&
      std::ranges::all_of(
          group, [&](const Assignment& entry) { return entry.config->grants == group.front().config->grants; });
  for (Assignment& entry : group) {
    if (is_one_service) {
      entry.service.clear();
    } else if (entry.service.empty()) {
      for (const std::string& service : services) {  // a longer one comes later
        if (starts_with_word(strip_cipher_prefix(entry.config->data_id), service)) entry.service = service;
      }
    }
  }
}

// Groups choose their names before services, and plain configs before encrypted ones.
void assign_applications(std::vector<Assignment>& assignments, const GroupSplitHints& hints) {
  std::ranges::sort(assignments, {}, [](const Assignment& entry) {
    return std::tuple(!entry.service.empty(), entry.config->group != kDefaultGroup,
                      is_encrypted_in_nacos(entry.config->data_id), std::string_view(entry.config->group),
                      std::string_view(entry.config->data_id));
  });
  // Groups are never merged: a client that requests a missing dataId from one would get the other's config.
  std::map<std::string, const NacosConfigInfo*> first_by_application;
  std::set<std::string> groups;
  for (const Assignment& entry : assignments)
    groups.insert(entry.config->group);
  for (Assignment& entry : assignments) {
    const NacosConfigInfo& config = *entry.config;
    entry.application =
        make_unique_name(entry.service.empty() ? config.group : entry.service, [&](const std::string& name) {
          if (name == hints.shared_application || (name != config.group && groups.contains(name))) return false;
          const NacosConfigInfo& first = *first_by_application.emplace(name, &config).first->second;
          return first.group == config.group && first.grants == config.grants;
        });
  }
}

// Clients also request profiles that do not exist, and abort on a 403, so a service gets a wildcard where possible.
std::string mapping_pattern(const Assignment& assignment, const GroupSplitHints& hints) {
  const NacosConfigInfo& config = *assignment.config;
  if (assignment.service.empty()) return config.group;
  const std::string_view name = strip_cipher_prefix(config.data_id);
  const std::string stem =
      starts_with_word(name, assignment.service) ? assignment.service : service_from_data_id(config.data_id, hints);
  if (stem.empty()) return fmt::format("{}/{}", config.group, config.data_id);
  return fmt::format("{}/{}{}*", config.group, config.data_id.substr(0, config.data_id.size() - name.size()), stem);
}

}  // namespace

std::map<std::string, std::string> split_groups_into_applications(const std::vector<NacosConfigInfo>& configs,
                                                                  const GroupSplitHints& hints) {
  std::map<std::string, std::vector<Assignment>> groups;
  for (const NacosConfigInfo& entry : configs)
    groups[entry.group].push_back({.config = &entry});
  std::vector<Assignment> assignments;
  for (auto& [name, group] : groups) {
    infer_services(group, hints);
    assignments.insert(assignments.end(), group.begin(), group.end());
  }
  assign_applications(assignments, hints);

  std::map<std::string, std::string> targets;
  std::vector<NameMappingEntry> patterns;
  for (const Assignment& entry : assignments) {
    if (const auto [added, is_new] = targets.emplace(mapping_pattern(entry, hints), entry.application); is_new)
      patterns.push_back({NameMappingKind::nacos_group, added->first, added->second});
  }
  const NameMappings mappings(patterns);
  for (const auto& [config, service, application] : assignments) {
    if (mappings.resolve_nacos_application(config->group, config->data_id) != application)
      targets[fmt::format("{}/{}", config->group, config->data_id)] = application;
  }
  std::erase_if(targets, [](const auto& entry) { return entry.first == entry.second; });
  return targets;
}

}  // namespace cc::importers
