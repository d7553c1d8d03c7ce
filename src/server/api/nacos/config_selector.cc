#include "server/api/nacos/config_selector.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "model/quote.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::nacos {
namespace {

Result<> check_name_pattern(std::string pattern, NameMappingKind kind) {
  constexpr std::size_t kMaxLength = 256;
  const std::string quoted_pattern = quote_for_message(pattern);
  std::ranges::replace(pattern, '*', 'x');
  if (pattern.size() <= kMaxLength && validate_external_name(kind, pattern)) return {};
  return fail(Code::invalid_argument,
              fmt::format("The pattern {} is invalid: use at most {} letters, digits and _ - . : *", quoted_pattern,
                          kMaxLength));
}

}  // namespace

bool is_visible_to(const identity::Caller& caller, const view::PackedRelease& release,
                   const InstanceIdentity& instance) {
  if (view::is_deleted_for(release, instance) || (release.is_secret() && !service::can_list_secret_configs(caller)))
    return false;
  const ConfigAddressParts scope = split_config_address(release.address());
  return caller.has_permission(Permission::read, scope.environment, scope.application);
}

ConfigSelector::NameMatcher::NameMatcher(std::string pattern, NameMappingKind kind,
                                         const std::vector<NameMappingEntry>& mappings)
    : pattern_(std::move(pattern)), kind_(kind) {
  for (const auto& [entry_kind, name, native_name] : mappings) {
    const auto part = parse_nacos_group_pattern(entry_kind, name);
    const std::string_view nacos_name = part ? part->group : std::string_view(name);
    if (entry_kind != kind || !matches_wildcards(pattern_, nacos_name) ||
        !aliases_by_native_name_[native_name].emplace(nacos_name).second)
      continue;
    memory_bytes_ += service::WatchMemoryBudget::estimate_bytes(nacos_name) +
                     service::WatchMemoryBudget::estimate_bytes(native_name);
  }
}

std::vector<std::string> ConfigSelector::NameMatcher::matching_names(
    std::string_view native_name, const std::function<bool(std::string_view)>& resolves_to_config) const {
  std::vector<std::string> names;
  if (const auto mapped = aliases_by_native_name_.find(native_name); mapped != aliases_by_native_name_.end())
    std::ranges::copy_if(mapped->second, std::back_inserter(names), resolves_to_config);
  if (names.empty() && matches_wildcards(pattern_, native_name) && resolves_to_config(native_name) &&
      validate_external_name(kind_, native_name))
    names.emplace_back(native_name);
  return names;
}

Result<ConfigSelector> ConfigSelector::create(const service::ServiceContext& services, const ConfigId& id_pattern) {
  TRYV(check_name_pattern(id_pattern.group, NameMappingKind::nacos_group));
  TRYV(check_name_pattern(id_pattern.data_id, NameMappingKind::nacos_data_id));
  const std::string any = "any";
  TRY(const ConfigAddress sample_address,
      resolve_config_id(services, {.tenant = id_pattern.tenant,
                                   .group = id_pattern.group.contains('*') ? any : id_pattern.group,
                                   .data_id = any}));
  return ConfigSelector(services.mappings, services.mappings->list(), id_pattern, sample_address);
}

ConfigSelector::ConfigSelector(std::shared_ptr<const NameMappings> mappings,
                               const std::vector<NameMappingEntry>& entries, const ConfigId& patterns,
                               const ConfigAddress& sample_address)
    : mappings_(std::move(mappings)),
      tenant_(patterns.tenant),
      environment_(sample_address.environment),
      application_(patterns.group.contains('*') || mappings_->has_nacos_group_patterns(patterns.group)
                       ? ""
                       : sample_address.application),
      groups_(patterns.group, NameMappingKind::nacos_group, entries),
      data_ids_(patterns.data_id, NameMappingKind::nacos_data_id, entries) {}

std::string ConfigSelector::address_prefix() const {
  if (application_.empty()) return environment_ + '/';
  return fmt::format("{}/{}/{}/", environment_, application_, service::kDefaultCluster);
}

std::vector<ConfigId> ConfigSelector::matching_ids(std::string_view config_address) const {
  std::vector<ConfigId> ids;
  const ConfigAddressParts parts = split_config_address(config_address);
  if (parts.environment != environment_ || parts.cluster != service::kDefaultCluster) return ids;
  const auto has_name = [&](std::string_view data_id) {
    return mappings_->resolve(NameMappingKind::nacos_data_id, data_id) == parts.name;
  };
  for (const std::string& data_id : data_ids_.matching_names(parts.name, has_name)) {
    const auto has_application = [&](std::string_view group) {
      return mappings_->resolve_nacos_application(group, data_id) == parts.application;
    };
    for (std::string& group : groups_.matching_names(parts.application, has_application))
      ids.push_back({.tenant = tenant_, .group = std::move(group), .data_id = data_id});
  }
  return ids;
}

}  // namespace cc::api::nacos
