// The programs that read configs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

struct Instance {
  std::string key, address, client, name, protocol;
  Version version = 0;
  Revision revision = 0;
  std::string gray;
  bool behind = false;
  Wall seen{};
};
Record describe(Of<Instance>);

// At most one of key and prefix.
struct InstanceFilter {
  std::optional<std::string> key{}, prefix{};
  PageRequest page{};
};
Record describe(Of<InstanceFilter>);

inline constexpr Operation<InstanceFilter, Page<Instance>> kListInstances{
    {.path = "/v1/instances",
     .id = "listInstances",
     .tag = "Configs",
     .summary = "List the programs that read configs, and their versions",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {
         {{200,
           "The programs that have read from this node within 15 minutes, for configs that the caller may read"}}}}};

}  // namespace cc::contract
