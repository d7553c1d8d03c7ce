// Instances, their states, and their reports: docs/users/instances.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"
#include "model/instance.h"

namespace cc::contract {

const Type& type_of(Of<InstanceState>);
const Type& type_of(Of<Report>);
Record describe(Of<StateCounts>);
// The description of a member "filling".
inline constexpr std::string_view kFilling =
    "A node has started within the last minute: instances that have not asked again since may be missing";

// The last content that an instance has refused.
struct InstanceRefusal {
  Version version = 0;  // 0: not known
  std::string gray{};
  std::string reason{};  // untrusted; empty for a caller who may not see that content
  Wall time{};
};
Record describe(Of<InstanceRefusal>);

struct Instance {
  std::string key, address, client, name, protocol;
  std::string application{};
  // The content that it runs. In the state refused, that is an earlier one than it has got last: see `refusal`.
  Version version = 0;
  Revision revision = 0;
  std::string gray;
  bool behind = false;
  InstanceState state = InstanceState::unknown;
  std::optional<InstanceRefusal> refusal{};  // it stays when the instance has got another content
  Wall got{}, seen{};
  NodeId node{};
  std::string site{};
  std::string access_key{}, access_key_name{};  // ID and name; empty if it has no access key
};
Record describe(Of<Instance>);

struct InstancePage {
  std::vector<Instance> items{};
  std::string next{};
  std::vector<NodeId> missing_nodes{};
  bool filling = false;
};
Record describe(Of<InstancePage>);

struct InstanceCountsRequest {
  std::string key;
};
Record describe(Of<InstanceCountsRequest>);

// The instances that have got the same content last, also those that have refused it.
struct InstanceCount {
  Version version = 0;
  std::string gray;
  std::uint64_t instances = 0;  // states.total()
  StateCounts states{};
};
Record describe(Of<InstanceCount>);

struct InstancesOfApplication {
  std::string application;
  std::uint64_t instances = 0;  // states.total()
  StateCounts states{};
};
Record describe(Of<InstancesOfApplication>);

struct InstanceCounts {
  std::vector<InstanceCount> items{};
  std::vector<InstancesOfApplication> applications{};
  std::vector<NodeId> missing_nodes{};
  bool filling = false;
};
Record describe(Of<InstanceCounts>);

struct ReportedConfig {
  std::string key;
  Revision revision = 0;  // X-Config-Revision of its content; 0: the content that the instance has got last
};
Record describe(Of<ReportedConfig>);

struct InstanceReport {
  static constexpr std::size_t kMaxConfigs = 1000;
  static constexpr std::size_t kLongestReason = 300;  // bytes; the node cuts a longer one

  Report state = Report::applied;  // applying, applied or refused
  std::string reason{};
  std::vector<ReportedConfig> configs{};
};
Record describe(Of<InstanceReport>);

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
     .summary = "List the instances of configs, with their releases and states",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200,
                     "The programs that wait at any node, or have read within 15 minutes, for configs that the "
                     "caller may read"}}}}};

inline constexpr Operation<InstanceCountsRequest, InstanceCounts> kCountInstances{
    {.path = "/v1/instances/counts",
     .id = "countInstances",
     .tag = "Configs",
     .summary = "Count the instances of a config, by release, application and state",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The numbers for all nodes; none if the caller may not read the config"}}}}};

inline constexpr Operation<InstanceReport, Nothing> kReportInstance{
    {.method = Method::post,
     .path = "/v1/instances/reports",
     .id = "reportInstance",
     .tag = "Configs",
     .summary = "Report that an instance has applied or refused configs",
     .description = "Send it with the credential with which the instance reads, and with its name or address in the "
                    "header X-Config-Instance. The node keeps the report in memory: repeat it about once a minute.",
     .login = Login::unless_anonymous_read,
     .if_behind = IfBehind::answer,
     .successes = {{{204, "The report was recorded"}}}}};

}  // namespace cc::contract
