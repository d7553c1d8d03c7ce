// Selects the configs of a namespace by patterns for group and dataId: for lists and fuzzy watches.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/name_mappings.h"
#include "server/api/nacos/name_mapping.h"
#include "server/identity/caller.h"
#include "server/service/context.h"
#include "store/view/packed_release.h"

namespace cc::api::nacos {

// Whether lists contain the config: it exists for the instance, and the caller may know its name.
bool is_visible_to(const identity::Caller& caller, const view::PackedRelease& release,
                   const InstanceIdentity& instance = {});

class ConfigSelector {
 public:
  // `id_pattern` holds a namespace and the patterns for group and dataId. The selector keeps using the mappings that
  // are current now. Fails with invalid_argument for an invalid namespace, or a pattern that no name can match.
  static Result<ConfigSelector> create(const service::ServiceContext& services, const ConfigId& id_pattern);

  const std::string& environment() const { return environment_; }
  // The only application that it can select; "" if there are several.
  const std::string& application() const { return application_; }
  // Returns the address prefix shared by all selected configs.
  std::string address_prefix() const;
  // The memory of the mappings that it keeps, as WatchMemoryBudget counts it.
  std::size_t memory_bytes() const { return groups_.memory_bytes() + data_ids_.memory_bytes(); }

  // Returns the matching IDs under which clients reach the config, or none if it is not selected. Its native group and
  // name are used only if no mapped one matches, so that an application sees the names that it had in Nacos.
  std::vector<ConfigId> matching_ids(std::string_view config_address) const;

 private:
  // Matches either groups or dataIds.
  class NameMatcher {
   public:
    NameMatcher(std::string pattern, NameMappingKind kind, const std::vector<NameMappingEntry>& mappings);
    // `resolves_to_config`: whether a client that sends a name gets the config.
    std::vector<std::string> matching_names(std::string_view native_name,
                                            const std::function<bool(std::string_view)>& resolves_to_config) const;
    std::size_t memory_bytes() const { return memory_bytes_; }

   private:
    std::string pattern_;
    NameMappingKind kind_;
    // The entries of the mapping whose name in Nacos matches.
    std::map<std::string, std::set<std::string>, std::less<>> aliases_by_native_name_;
    std::size_t memory_bytes_ = 0;
  };
  ConfigSelector(std::shared_ptr<const NameMappings> mappings, const std::vector<NameMappingEntry>& entries,
                 const ConfigId& patterns, const ConfigAddress& sample_address);

  std::shared_ptr<const NameMappings> mappings_;
  std::string tenant_, environment_, application_;
  NameMatcher groups_, data_ids_;
};

}  // namespace cc::api::nacos
