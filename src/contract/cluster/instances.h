// The programs that read configs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"

namespace cc::contract {

struct Instance {
  std::string key, address, client, name, protocol;
  Version version = 0;
  Revision revision = 0;
  std::string gray;
  bool behind = false;
  Wall seen{};
  NodeId node{};
  std::string site{};
};
Record describe(Of<Instance>);

struct InstancePage {
  std::vector<Instance> items{};
  std::string next{};
  std::vector<NodeId> missing_nodes{};
};
Record describe(Of<InstancePage>);

struct InstanceCountsRequest {
  std::string key;
};
Record describe(Of<InstanceCountsRequest>);

struct InstanceCount {
  Version version = 0;
  std::string gray;
  std::uint64_t instances = 0, active = 0;
};
Record describe(Of<InstanceCount>);

struct InstanceCounts {
  std::vector<InstanceCount> items{};
  std::vector<NodeId> missing_nodes{};
};
Record describe(Of<InstanceCounts>);

// At most one of key and prefix.
struct InstanceFilter {
  std::optional<std::string> key{}, prefix{};
  PageRequest page{};
};
Record describe(Of<InstanceFilter>);

inline constexpr Operation<InstanceFilter, InstancePage> kListInstances{
    {.path = "/v1/instances",
     .id = "listInstances",
     .tag = "Configs",
     .summary = "List the programs that read configs, and their releases",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {
         {{200,
           "The programs that have read from any node within 15 minutes, for configs that the caller may read"}}}}};

inline constexpr Operation<InstanceCountsRequest, InstanceCounts> kCountInstances{
    {.path = "/v1/instances/counts",
     .id = "countInstances",
     .tag = "Configs",
     .summary = "Count the programs that read a config, by release",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The numbers for all nodes; none if the caller may not read the config"}}}}};

}  // namespace cc::contract
