#include "server/service/scopes/redirection.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "model/name_mappings.h"
#include "server/service/admin_helpers.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/reads/property_sources.h"
#include "server/service/scopes/read_simulator.h"
#include "store/proto/command.pb.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// The requests of instances that depend on mappings or clusters, without repetitions.
struct IndirectReads {
  // The requests with a label that one Spring client has sent, by label. It reads the first one that is served.
  using LabeledRequests = std::map<std::string, RequestedScopeNames>;

  std::map<std::string, MergedInstance> nacos{};
  std::set<std::pair<std::string, std::string>> consul{};  // data centers, and the scopes that are read in them
  // By environment, applications and program.
  std::map<std::tuple<std::string, std::string, std::string>, LabeledRequests> spring{};
  std::set<std::string> nacos_bulk_scopes{};  // Their bulk records do not say which names the clients send.

  void add(MergedInstance& instance) {
    const RequestedScopeNames& sent = instance.requested_names;
    const std::optional<std::string> bulk = parse_bulk_record_address(instance.config_address);
    const std::string_view scope = leading_scope(bulk ? *bulk : instance.config_address);
    if (instance.protocol == "nacos" && bulk) {
      nacos_bulk_scopes.emplace(scope);
    } else if (instance.protocol == "nacos") {
      std::string key = fmt::format("{}\n{}\n{}\n{}\n{}", instance.config_address, sent.nacos_tenant, sent.nacos_group,
                                    sent.nacos_data_id, instance.principal_name);
      nacos.try_emplace(std::move(key), std::move(instance));
    } else if (!sent.spring_label.empty()) {
      const std::string environment(split_config_address(scope).environment);
      const std::string program = instance.name_or_ip() + '\n' + instance.principal_name;
      spring[{environment, sent.spring_applications, program}].try_emplace(sent.spring_label, sent);
    } else if (!sent.datacenter.empty()) {
      consul.emplace(sent.datacenter, scope);
    }
  }
};

// Compares what instances read now with what they would read afterwards.
class RedirectionFinder {
 public:
  RedirectionFinder(ServiceContext& services, ReadSimulator& before, ReadSimulator& after, log::Redirection& out)
      : services_(services), before_(before), after_(after), out_(out) {}

  Task<> compare_nacos(const MergedInstance& instance) {
    const std::string from = co_await before_.resolve(instance);
    const std::string to = co_await after_.resolve(instance);
    compare_configs(from, to);
  }

  void compare_consul(const std::string& datacenter, const std::string& scope) {
    const RequestedScopeNames sent{.datacenter = datacenter};
    if (before_.serves_datacenter(sent) && !after_.serves_datacenter(sent)) add(scope);
  }

  // The order of a client's labels is unknown, so each one that it reads now is compared with each possible successor.
  Task<> compare_spring(const std::string& environment, const IndirectReads::LabeledRequests& requests) {
    std::set<std::string> current, gained;
    std::set<std::pair<std::string, std::string>> moves;  // between clusters, where "" is a refusal
    for (const auto& [label, sent] : requests) {
      const std::string from = co_await before_.resolve_label(environment, sent);
      const std::string to = co_await after_.resolve_label(environment, sent);
      if (!from.empty()) {
        current.insert(from);
        moves.emplace(from, to);
      } else if (!to.empty()) {
        gained.insert(to);
      }
    }
    for (const std::string& from : current) {
      for (const std::string& to : gained)
        moves.emplace(from, to);
    }
    std::vector<std::string> applications = parse_name_list(requests.begin()->second.spring_applications);
    const std::string& shared = services_.user_directory->auth_policy().shared_application;
    if (!shared.empty()) applications.push_back(shared);
    for (const auto& [from, to] : moves) {
      for (const std::string& application : applications)
        compare_clusters(fmt::format("{}/{}/", environment, application), from, to);
    }
  }

 private:
  void compare_clusters(const std::string& scope, const std::string& from, const std::string& to) {
    if (from == to || !compared_clusters_.emplace(scope, from, to).second) return;
    const auto find = [&](const std::string& cluster, std::string_view name) {
      if (cluster.empty()) return std::string();
      for (const std::string_view searched : {std::string_view(cluster), kDefaultCluster}) {
        std::string address = fmt::format("{}{}/{}", scope, searched, name);
        const view::PackedRelease* const release = services_.view.find_packed(address);
        if (release != nullptr && (!release->is_deleted() || has_changes_in_progress(*release))) return address;
      }
      return std::string();
    };
    for (const std::string_view cluster : {std::string_view(from), to.empty() ? kDefaultCluster : to}) {
      for (const view::PackedReleasePtr& release : services_.view.list_by_prefix(
               fmt::format("{}{}/", scope, cluster), {}, SIZE_MAX, view::TombstonePolicy::with_overlay)) {
        const std::string_view name = split_config_address(release->address()).name;
        compare_configs(find(from, name), find(to, name));
      }
    }
  }

  static bool has_changes_in_progress(const view::PackedRelease& release) {
    return release.overlay() != nullptr && !release.overlay()->changes().empty();
  }

  // Secrets never count as equal, because the response would confirm a guess.
  bool have_same_content(const std::string& first, const std::string& second) const {
    const view::PackedRelease *const a = services_.view.find_packed(first), *const b =
                                                                                services_.view.find_packed(second);
    const auto is_comparable = [](const view::PackedRelease* release) {
      return release != nullptr && !release->is_deleted() && !release->is_restricted() &&
             !has_changes_in_progress(*release);
    };
    return is_comparable(a) && is_comparable(b) && a->format() == b->format() &&
           a->unpack()->sha256 == b->unpack()->sha256;
  }

  // An empty address means that the instance gets no config.
  void compare_configs(const std::string& from, const std::string& to) {
    if (from == to || have_same_content(from, to)) return;
    add(from);
    add(to);
  }

  void add(const std::string& address_or_scope) {
    constexpr int kMaxConfigs = 100;
    const ConfigAddress address = ConfigAddress::from_parts(split_config_address(address_or_scope));
    // A client can watch any address that it makes up.
    if (!address.application.empty() && !validate_name(address.application, "application")) return;
    if (out_.configs_size() < kMaxConfigs &&
        services_.user_directory->requires_steps(address.environment, address.application, address.name))
      to_proto(address, *out_.add_configs());
  }

  ServiceContext& services_;
  ReadSimulator &before_, &after_;
  log::Redirection& out_;
  std::set<std::tuple<std::string, std::string, std::string>> compared_clusters_;
};

// Returns false if the change of a Nacos mapping cannot matter to a client of this scope, whatever names it sends.
bool can_redirect_nacos_reads(const ServiceContext& services, const NameMappings& current,
                              const NameMappingEntry& changed, const std::string& scope) {
  const ConfigAddressParts parts = split_config_address(scope);
  if (parts.application.empty()) return true;
  const std::string before = current.resolve(changed.kind, changed.name);
  if (changed.kind == NameMappingKind::nacos_namespace) return before == parts.environment;
  if (changed.kind == NameMappingKind::nacos_group) {
    const std::optional<NacosGroupPattern> part = parse_nacos_group_pattern(changed.kind, changed.name);
    return current.can_nacos_group_resolve_to(part ? part->group : changed.name, parts.application);
  }
  const auto is_known = [&](const std::string& name) {
    return services.view.find_packed(fmt::format("{}{}/{}", scope, kDefaultCluster, name)) != nullptr;
  };
  return is_known(before) || is_known(changed.target.empty() ? changed.name : changed.target);
}

Task<> find_redirection(ServiceContext& services, const RequestContext& ctx, std::optional<NameMappingEntry> mapping,
                        std::optional<ClusterChange> cluster, log::Redirection& out) {
  const auto current = services.mappings;
  const NameMappings changed = mapping ? current->with_mapping(*mapping) : *current;
  if (mapping && changed == *current) co_return;
  IndirectReads reads;
  const bool is_complete = co_await visit_all_readers(services, ctx, cluster ? cluster->environment + "/" : "",
                                                      [&reads](MergedInstance& instance) { reads.add(instance); });
  out.set_is_incomplete(!is_complete);
  const RequestContext system = with_system_caller(ctx);
  ReadSimulator before(services, system, *current), after(services, system, changed, std::move(cluster));
  RedirectionFinder finder(services, before, after, out);
  const NameMappingKind kind = mapping ? mapping->kind : NameMappingKind::spring_label;
  if (kind == NameMappingKind::spring_label) {
    for (const auto& [client, requests] : reads.spring)
      co_await finder.compare_spring(std::get<0>(client), requests);
  } else if (kind == NameMappingKind::consul_datacenter) {
    for (const auto& [datacenter, scope] : reads.consul)
      finder.compare_consul(datacenter, scope);
  } else if (mapping) {
    const auto is_at_risk = [&](const std::string& scope) {
      return can_redirect_nacos_reads(services, *current, *mapping, scope);
    };
    if (std::ranges::any_of(reads.nacos_bulk_scopes, is_at_risk)) out.set_is_incomplete(true);
    for (const auto& [key, instance] : reads.nacos)
      co_await finder.compare_nacos(instance);
  }
}

}  // namespace

Task<> add_redirection(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  if (services.command_version < state::kCommandVersion21) co_return;
  std::optional<NameMappingEntry> mapping;
  std::optional<ClusterChange> cluster;
  log::Redirection* out = nullptr;
  const auto set_mapping = [&](auto& op, const std::string& target) {
    const Result<NameMappingKind> kind = parse_mapping_kind(op.kind());
    if (!kind) return;
    mapping = NameMappingEntry{.kind = *kind, .name = op.name(), .target = target};
    out = op.mutable_redirection();
  };
  const auto set_cluster = [&](auto& op, bool exists_afterwards) {
    if (!services.user_directory->publish_rules().step_teams_by_environment.contains(op.environment())) return;
    cluster = ClusterChange{op.environment(), op.application(), op.name(), exists_afterwards};
    out = op.mutable_redirection();
  };
  if (command.has_put_mapping()) set_mapping(*command.mutable_put_mapping(), command.put_mapping().target());
  if (command.has_delete_mapping()) set_mapping(*command.mutable_delete_mapping(), "");
  if (command.has_put_cluster()) set_cluster(*command.mutable_put_cluster(), true);
  if (command.has_delete_cluster()) set_cluster(*command.mutable_delete_cluster(), false);
  if (out != nullptr) co_await find_redirection(services, ctx, std::move(mapping), std::move(cluster), *out);
}

}  // namespace cc::service
