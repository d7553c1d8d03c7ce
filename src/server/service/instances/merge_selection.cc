#include "server/service/instances/merge_selection.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "documents/merge/merge_order.h"
#include "model/types.h"

namespace cc::service {

std::size_t MergeSelection::size_bytes() const {
  std::size_t bytes =
      (address_hashes.size() + hidden_hashes.size()) * sizeof(std::uint64_t) + listed_application.size();
  for (const auto* const list : {&names, &profiles, &main_profiles, &active_profiles, &patterns}) {
    for (const std::string& item : *list)
      bytes += sizeof(std::string) + item.size();
  }
  return bytes;
}

std::vector<std::string_view> MergeSelection::select(std::span<const std::string_view> addresses) const {
  std::vector<std::string_view> selected;
  std::set<std::string_view> in_cluster, merged;
  std::vector<std::string> listed = names, optional;
  for (const std::string_view address : addresses) {
    const ConfigAddressParts parts = split_config_address(address);
    if (parts.cluster != cluster && parts.cluster != "default") continue;
    selected.push_back(address);
    if (parts.cluster == cluster) in_cluster.insert(parts.name);
    (parts.application == listed_application ? listed : optional).emplace_back(parts.name);
  }
  if (!profiles.empty() && !selected.empty()) {
    const MergeDeclaration declaration{.patterns = patterns};
    MergeOrderQuery query{.names = listed,
                          .is_explicit = listed_application.empty(),
                          .optional_names = optional,
                          .environment = split_config_address(selected.front()).environment,
                          .profiles = profiles,
                          .declaration = &declaration};
    // The names are ordered before and after the lowest layer has added its profiles. An overlay of only the first
    // order counts too, because it can push another config out of that layer.
    for (const auto* const known_profiles : {&main_profiles, &active_profiles}) {
      query.active_profiles = *known_profiles;
      for (const MergeOrder order = order_configs(query); const OrderedConfig& config : order.configs)
        merged.insert(config.name);
    }
  }
  std::erase_if(selected, [&](std::string_view address) {
    const ConfigAddressParts parts = split_config_address(address);
    const std::uint64_t hash = hash64(address);
    const bool is_used = std::ranges::binary_search(address_hashes, hash) ||
                         (merged.contains(parts.name) && !std::ranges::binary_search(hidden_hashes, hash));
    return !is_used || (parts.cluster != cluster && in_cluster.contains(parts.name));
  });
  return selected;
}

MergeSelectionPtr make_merge_selection(const PropertySourceQuery& query, const PropertySourceSelection& selection) {
  constexpr std::size_t kMaxBytes = 16u << 10;  // fits into the reserve of a response to another node
  // The shared application can ask for its own configs.
  const ConfigAddressPrefixes& own =
      query.application_prefixes.empty() ? query.shared_prefixes : query.application_prefixes.back();
  if (own.empty()) return nullptr;
  const ConfigAddressParts scope = split_config_address(own.front());
  const bool lists_all = query.named_configs && !query.named_configs->is_explicit;
  const auto& requested = query.named_configs && !lists_all ? query.named_configs->names : query.config_base_names;
  MergeSelection result{
      .request_hash = hash64(fmt::format("{}{}{}{}", query.application_prefixes, query.profiles, requested, lists_all)),
      .cluster = std::string(scope.cluster)};
  for (const SearchedConfig& config : selection.searched_configs)
    (config.is_hidden ? result.hidden_hashes : result.address_hashes).push_back(hash64(config.address));
  for (const std::string& address : selection.probed_addresses)
    result.address_hashes.push_back(hash64(address));
  std::ranges::sort(result.address_hashes);
  std::ranges::sort(result.hidden_hashes);
  if (query.named_configs) {
    result.names = query.named_configs->names;
    result.profiles = query.profiles;
    result.main_profiles = selection.main_profiles;
    result.active_profiles = selection.profiles;
    if (selection.declaration) result.patterns = selection.declaration->patterns;
    if (lists_all) result.listed_application = scope.application;
  }
  return result.size_bytes() <= kMaxBytes ? std::make_shared<const MergeSelection>(std::move(result)) : nullptr;
}

}  // namespace cc::service
