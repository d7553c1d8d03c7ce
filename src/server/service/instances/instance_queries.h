// Queries the instances of all nodes. An instance that has used several nodes appears once, with its records merged as
// in instance_record.h.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/changes/changes.h"
#include "model/changes/change.h"
#include "model/instance.h"
#include "model/node_id.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/instances/instance_record.h"
#include "server/service/instances/instance_registry.h"

namespace cc::peer {
class ChangedConfigsQuery;
class InstancesQuery;
}  // namespace cc::peer

namespace cc::service {

struct RequestContext;

// --- for requests ---
//
// An instance whose change was published is not notified, and immediately appears with the published release. One
// that stopped long after receiving its content is omitted: it was replaced, which says nothing about that content.
//
// The instances of a config that does not exist are the programs that would read it: those that wait for its address or
// for a prefix of it, and those that read the config in `default` that it would hide without waiting for it.

// Explains why a result may be missing instances.
struct InstanceQueryCoverage {
  std::vector<NodeId> missing_nodes{};  // their instances may be absent, or appear with an older content
  bool is_warming_up = false;           // see InstanceRegistry::start()
  bool has_forgotten = false;           // a node lacked the room for some instances in the queried applications

  bool is_incomplete() const { return is_warming_up || !missing_nodes.empty() || has_forgotten; }
};

// Selects the instances to list.
struct InstanceQueryRange {
  std::string address;  // a config address or a prefix
  bool is_prefix = false;
  std::string cursor{};               // InstancePage::next_cursor of the previous page
  bool with_refusal_reasons = false;  // as far as reveal_refusal_reasons() lets the caller see them
};

struct InstancePage : InstanceQueryCoverage {
  std::vector<MergedInstance> items{};  // sorted by config address, then name_or_ip()
  std::string next_cursor{};            // empty on the last page
};
// Returns up to `limit` instances of the configs that the caller may read. `limit` must be positive.
Task<Result<InstancePage>> list_instances(ServiceContext& services, const RequestContext& ctx, InstanceQueryRange range,
                                          std::size_t limit);

// The instances of several configs that have the same name, credential and application.
struct Program {
  std::vector<MergedInstance> configs{};  // sorted by address, and never empty
  bool has_change = false;                // it has received the requested change, even if it refused it

  const MergedInstance& worst() const;  // the first config in the worst state
};
struct ProgramPage : InstanceQueryCoverage {
  std::vector<Program> items{};  // sorted by name_or_ip()
  std::string next_cursor{};
};
// Like list_instances(), with one item for each program. If `change` is not null, its edits replace the address of
// `range`. It can be in any state.
Task<Result<ProgramPage>> list_programs(ServiceContext& services, const RequestContext& ctx, InstanceQueryRange range,
                                        const Change* change, std::size_t limit);
// Returns the adoption of each of `changes`, which need their edits but no contents. Queries the nodes once for all of
// them, and skips the configs that the caller may not read.
Task<Result<std::map<ChangeNumber, contract::ChangeAdoption>>> count_adoption(ServiceContext& services,
                                                                              const RequestContext& ctx,
                                                                              std::span<const Change* const> changes);

// Counts the instances of one config that last received the same content.
struct ReleaseInstanceCounts {
  std::string address;
  ReleaseNumber release_number = 0;
  ChangeNumber change = 0;
  InstanceStateCounts state_counts{};
  bool operator==(const ReleaseInstanceCounts&) const = default;
};
struct CountInstancesResult : InstanceQueryCoverage {
  std::vector<ReleaseInstanceCounts> items{};  // sorted by address, release number and change
  // totals over all configs; "" if the application is unknown
  std::map<std::string, InstanceStateCounts> by_application{};
};
// Skips the configs that the caller may not read.
Task<Result<CountInstancesResult>> count_instances(ServiceContext& services, const RequestContext& ctx,
                                                   std::vector<std::string> addresses);

struct UnusedKeyReports : InstanceQueryCoverage {
  // For each config, how many running instances have reported each value of ReportedKeys::unused.
  std::map<std::string, std::map<std::optional<std::vector<std::uint64_t>>, std::uint64_t>> by_address{};
};
// Skips the configs that the caller may not read.
Task<Result<UnusedKeyReports>> collect_unused_key_reports(ServiceContext& services, const RequestContext& ctx,
                                                          std::string prefix);

// Addresses, each with the format that a change gives to its config, if any.
using EditedConfigs = std::map<std::string, std::optional<ConfigFormat>>;
// Returns the addresses, of configs that may or may not exist, that are known to have no instances, as in
// ConfigInstancesSnapshot::is_known_to_have_no_instances(). Gives up if the nodes do not respond quickly. Checks no
// permissions, because a caller may publish without being allowed to read.
Task<std::set<std::string>> find_configs_without_instances(ServiceContext& services, const RequestContext& ctx,
                                                           EditedConfigs configs);

struct ConfigReaders {
  std::vector<InstanceIdentity> instances{};
  bool has_forgotten = false;  // a node lacked the room for some of them
};
// Returns all instances of a config that may or may not exist, including those with a bulk record, except lost ones.
// Checks no permissions.
Task<Result<ConfigReaders>> find_config_readers(ServiceContext& services, const RequestContext& ctx,
                                                std::string address);

// Calls `visitor`, on a worker, for each instance whose address starts with `prefix`. That includes those of missing
// configs, and prefix and bulk records under their pseudo-addresses. Returns false if some may be missing. Checks no
// permissions.
Task<bool> visit_all_readers(ServiceContext& services, const RequestContext& ctx, std::string prefix,
                             std::function<void(MergedInstance&)> visitor);

// Returns a copy of `ctx` that waits only briefly for other nodes. Used to add details to the response of a change that
// is already committed.
RequestContext with_short_fan_out_deadline(const ServiceContext& services, RequestContext ctx);

// --- for the jobs of the leader ---
//
// They block for about a second at most, on any thread, and check no permissions.

// The instances of one config on all nodes.
struct ConfigInstancesSnapshot {
  // Stopped instances remain for kLostInstanceTtl, however long they had their content. Their release_number and
  // change do not reflect a later publish, so compare ClientInstance::content_id instead.
  std::vector<cc::ClientInstance> instances{};
  std::map<std::string, ReportedTextPtr> refusal_reasons{};  // by program_key(), for those that refuse their content
  bool has_missing_nodes = false;
  std::vector<std::string> missing_sites{};  // see FanOut::missing_sites()
  bool is_warming_up = false;
  bool is_truncated = false;          // a node sent only part of its records, perhaps for lack of time
  bool has_forgotten = false;         // a node lacked the room for some instances of its application
  bool has_unlisted_readers = false;  // it has no `instances`, but a bulk record

  // Returns true if the config certainly has no instances. A stopped one still counts: a proxy may only have
  // disconnected it, and Apollo's client then waits up to two minutes before retrying.
  bool is_known_to_have_no_instances() const {
    return instances.empty() && !has_missing_nodes && !is_warming_up && !has_forgotten && !has_unlisted_readers;
  }
};
// A config that a change creates, or gives keys to. The programs that would read it are its instances.
struct CreatedConfig {
  std::optional<ConfigFormat> format{};  // nullopt if it is not known
  ChangeNumber change = 0;               // the configs of one change can hide each other; 0 considers this one alone
};
using ConfigsToQuery = std::map<std::string, std::optional<CreatedConfig>>;  // by address
using InstancesByConfig = std::map<std::string, ConfigInstancesSnapshot>;
// Returns an entry for each of `configs`. It asks each node once for all of them. If their instances are too many for
// that, it takes longer, and only the configs that have too many by themselves are truncated.
InstancesByConfig query_config_instances(const FanOutDependencies& dependencies, const ConfigsToQuery& configs);
// Returns the instances with one of these IP addresses, of the configs whose addresses start with `prefix`.
std::vector<MergedInstance> query_instances_at(const FanOutDependencies& dependencies, const std::string& prefix,
                                               const std::set<std::string>& ips);
// Counts the programs of all configs by their worst state. Can take three seconds, and returns nullopt if that is not
// enough.
std::optional<InstanceStateCounts> query_program_states(const FanOutDependencies& dependencies);

// Returns the sorted addresses of the configs for which a watching or reporting instance received different content, or
// reported a new refusal, within InstanceRegistry::kRecentChangeWindow. The cost does not depend on the number of
// instances.
std::vector<std::string> query_recently_changed_configs(const FanOutDependencies& dependencies);

// --- for handle_peer_request() ---

std::string handle_instances_request(const FanOutDependencies& dependencies, const peer::InstancesQuery& request,
                                     const std::vector<std::string>& peer_environments);
std::string handle_changed_configs_request(const FanOutDependencies& dependencies,
                                           const peer::ChangedConfigsQuery& request);

}  // namespace cc::service
