#include "server/service/checks/compared_merge.h"

#include <unordered_map>
#include <utility>

#include <fmt/format.h>

namespace cc::service {

ComparedMerge::ComparedMerge(std::span<const ComparedConfig> configs, ComparedSide side, const ConfigAddress& scope,
                             std::string_view cluster)
    : configs_(configs), side_(side) {
  const auto prefixes_of = [&](std::string_view application) {
    return ConfigAddressPrefixes{fmt::format("{}/{}/{}/", scope.environment, application, cluster),
                                 fmt::format("{}/{}/default/", scope.environment, application)};
  };
  query_.application_prefixes = {prefixes_of(scope.application)};
  if (cluster == "default") query_.application_prefixes.front().pop_back();
  NamedConfigs& named = query_.named_configs.emplace(NamedConfigs{.names = {}, .environment = scope.environment});
  const FlatDocuments* declared = nullptr;
  for (const ComparedConfig& config : configs) {
    const ConfigAddress& address = config.address;
    if (!(config.*side).has_keys || (address.cluster != cluster && address.cluster != "default")) continue;
    const bool is_own = address.application == scope.application;
    (is_own ? named.names : named.optional_names).push_back(address.name);
    if (!is_own) query_.shared_prefixes = prefixes_of(address.application);
    if (is_own && address.name == MergeDeclaration::kConfigName && (declared == nullptr || address.cluster == cluster))
      declared = (config.*side).documents;
  }
  if (declared == nullptr) return;
  if (auto parsed = parse_merge_declaration(*declared)) declaration_ = *std::move(parsed);
}

MergeOrder ComparedMerge::order(std::span<const std::string> profiles) const {
  return order_configs({.names = names().names,
                        .environment = names().environment,
                        .profiles = profiles,
                        .declaration = declaration_ ? &*declaration_ : nullptr});
}

PropertySourceSelection ComparedMerge::select(std::span<const std::string> profiles) const {
  static const FlatDocuments kUnknown;
  std::unordered_map<std::string, const FlatDocuments*> by_address;
  for (const ComparedConfig& config : configs_) {
    const ComparedConfig::State& state = config.*side_;
    if (state.has_keys)
      by_address.emplace(config.address.to_string(), state.documents != nullptr ? state.documents : &kUnknown);
  }
  PropertySourceQuery query = query_;
  if (!profiles.empty()) query.profiles.assign(profiles.begin(), profiles.end());
  const auto find = [&](const std::string& address) {
    const auto found = by_address.find(address);
    return found != by_address.end() ? found->second : nullptr;
  };
  return select_property_sources(query, find)
      .value_or(PropertySourceSelection{.documents = {}, .searched_configs = {}, .profiles = {}});
}

}  // namespace cc::service
