#include "server/service/instances/merge_selection.h"

#include <algorithm>
#include <utility>

#include "base/crypto/crypto.h"
#include "documents/merge/merge_order.h"
#include "model/types.h"

namespace cc::service {

std::size_t MergeSelection::size_bytes() const {
  std::size_t bytes = address_hashes.size() * sizeof(std::uint64_t) + listed_application.size();
  for (const auto* const list : {&names, &profiles, &active_profiles}) {
    for (const std::string& item : *list)
      bytes += sizeof(item) + item.size();
  }
  return bytes;
}

bool MergeSelection::includes(std::string_view address) const {
  if (std::ranges::binary_search(address_hashes, hash64(address))) return true;
  const ConfigAddressParts parts = split_config_address(address);
  // A name that is merged has been searched for at all of its addresses, so this one is hidden.
  if (profiles.empty() || std::ranges::count(names, parts.name) != 0) return false;
  std::vector<std::string> listed = names, optional;
  (parts.application == listed_application ? listed : optional).emplace_back(parts.name);
  return order_configs({.names = listed,
                        .is_explicit = listed_application.empty(),
                        .optional_names = optional,
                        .environment = parts.environment,
                        .profiles = profiles,
                        .active_profiles = active_profiles})
      .contains(parts.name);
}

MergeSelectionPtr make_merge_selection(const PropertySourceQuery& query, const PropertySourceSelection& selection,
                                       std::vector<std::string> names) {
  constexpr std::size_t kMaxBytes = 16u << 10;  // fits into the reserve of a response to another node
  MergeSelection result;
  for (const SearchedConfig& config : selection.searched_configs)
    if (!config.is_hidden) result.address_hashes.push_back(hash64(config.address));
  std::ranges::sort(result.address_hashes);
  if (query.named_configs) {
    std::ranges::sort(names);
    names.erase(std::ranges::unique(names).begin(), names.end());
    result.names = std::move(names);
    result.profiles = query.profiles;
    result.active_profiles = selection.profiles;
    // The shared application can ask for its own configs.
    const ConfigAddressPrefixes& own =
        query.application_prefixes.empty() ? query.shared_prefixes : query.application_prefixes.back();
    if (!query.named_configs->is_explicit && !own.empty())
      result.listed_application = split_config_address(own.front()).application;
  }
  return result.size_bytes() <= kMaxBytes ? std::make_shared<const MergeSelection>(std::move(result)) : nullptr;
}

}  // namespace cc::service
