#include "server/service/scopes/mappings.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/name_validation.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/scopes/read_simulator.h"
#include "server/service/scopes/scopes.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

Result<> authorize_mapping(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                           NameMappingKind kind, std::string_view name) {
  return authorize(services, ctx, Permission::manage_environments, action, fmt::format("{}/{}", to_string(kind), name));
}

// The names of clusters and configs among the targets that the caller knows from no config. They refer to `mappings`.
std::set<std::pair<NameMappingKind, std::string_view>> foreign_targets(const ServiceContext& services,
                                                                       const identity::Caller& caller,
                                                                       const std::vector<NameMappingEntry>& mappings) {
  std::set<std::pair<NameMappingKind, std::string_view>> foreign;
  if (caller.has_permission(Permission::read) || caller.has_permission(Permission::inspect)) return foreign;
  // An import must know where to put configs that do not exist yet.
  const bool imports = caller.has_permission_anywhere(Permission::edit_draft);
  for (const NameMappingEntry& mapping : mappings) {
    if (mapping.kind == NameMappingKind::spring_label || (mapping.kind == NameMappingKind::nacos_data_id && !imports))
      foreign.emplace(mapping.kind, mapping.target);
  }
  if (foreign.empty()) return foreign;
  for (const view::PackedReleasePtr& release : list_readable_configs(services.view, caller, "")) {
    const ConfigAddressParts parts = split_config_address(release->address());
    foreign.erase({NameMappingKind::spring_label, parts.cluster});
    foreign.erase({NameMappingKind::nacos_data_id, parts.name});
  }
  return foreign;
}

}  // namespace

Result<std::vector<NameMappingEntry>> list_mappings(ServiceContext& services, const RequestContext& ctx) {
  TRYV(authorize_seeing_scope(services, ctx, AuditAction::mapping_list));
  const std::vector<NameMappingEntry> all_mappings = services.mappings->list();
  const auto foreign = foreign_targets(services, *ctx.caller, all_mappings);
  std::vector<NameMappingEntry> mappings = all_mappings;
  std::erase_if(mappings, [&](const NameMappingEntry& mapping) {
    if (foreign.contains({mapping.kind, mapping.target})) return true;
    // It could be the name of a secret config.
    if (mapping.kind == NameMappingKind::nacos_data_id && ctx.caller->kind == identity::Caller::Kind::anonymous)
      return true;
    const auto target_if = [&](NameMappingKind kind) {
      return mapping.kind == kind ? std::string_view(mapping.target) : "";
    };
    return !ctx.caller->can_see_scope(target_if(NameMappingKind::nacos_namespace),
                                      target_if(NameMappingKind::nacos_group));
  });
  return mappings;
}

Task<Result<CommitResult>> put_mapping(ServiceContext& services, const RequestContext& ctx, NameMappingEntry mapping) {
  CO_TRYV(authorize_mapping(services, ctx, AuditAction::mapping_put, mapping.kind, mapping.name));
  CO_TRYV(validate(mapping));
  CO_TRYV(validate_nfc(mapping.target, "target"));
  log::Command command;
  log::PutMapping& payload = *command.mutable_put_mapping();
  payload.set_kind(std::string(to_string(mapping.kind)));
  payload.set_name(std::move(mapping.name));
  payload.set_target(std::move(mapping.target));
  co_return co_await commit_command(services, ctx, std::move(command));
}

Task<Result<CommitResult>> delete_mapping(ServiceContext& services, const RequestContext& ctx, NameMappingKind kind,
                                          std::string name) {
  CO_TRYV(authorize_mapping(services, ctx, AuditAction::mapping_delete, kind, name));
  CO_TRYV(validate_mapping_name(kind, name));
  log::Command command;
  log::DeleteMapping& payload = *command.mutable_delete_mapping();
  payload.set_kind(std::string(to_string(kind)));
  payload.set_name(std::move(name));
  co_return co_await commit_command(services, ctx, std::move(command));
}

Task<Result<contract::NameMappingPreview>> preview_mapping(ServiceContext& services, const RequestContext& ctx,
                                                           NameMappingEntry mapping) {
  constexpr std::size_t kPageSize = 1000, kMaxLosses = 1000, kMaxListedInstances = 5;
  const auto current = services.mappings;
  const NameMappings changed = current->with_mapping(mapping);
  contract::NameMappingPreview preview;
  if (changed == *current) co_return preview;
  ReadSimulator before(services, ctx, *current), after(services, ctx, changed);
  std::map<std::pair<std::string, std::string>, contract::NameMappingImpact> losses;
  InstanceQueryRange range{.address = "", .is_prefix = true};
  do {
    CO_TRY(const InstancePage page, co_await list_instances(services, ctx, range, kPageSize));
    if (page.is_incomplete()) preview.instances_incomplete = true;
    for (const MergedInstance& instance : page.items) {
      const std::string replacement = co_await after.resolve(instance);
      if (replacement == instance.config_address) continue;
      // It is still listed for a config that an earlier change has taken away.
      if (const std::string address = co_await before.resolve(instance); address != instance.config_address) continue;
      if (losses.size() == kMaxLosses && !losses.contains({instance.config_address, replacement})) {
        preview.instances_incomplete = true;
        continue;
      }
      contract::NameMappingImpact& loss = losses[{instance.config_address, replacement}];
      if (loss.instance_count++ == 0)
        std::tie(loss.address, loss.replacement_address) = std::tie(instance.config_address, replacement);
      if (loss.instance_count <= kMaxListedInstances)
        loss.instances.push_back(escape_unprintable(instance.name_or_ip(), services.limits.max_name_bytes));
    }
    range.cursor = page.next_cursor;
  } while (!range.cursor.empty());
  for (auto& [keys, loss] : losses)
    preview.impacts.push_back(std::move(loss));
  co_return preview;
}

Task<bool> is_config_cluster_served(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                                    const std::vector<std::string>& applications, const std::string& cluster) {
  if (cluster.empty() || cluster == kDefaultCluster || is_default_git_branch(cluster)) co_return true;
  for (const std::string& application : applications) {
    const std::string directory = fmt::format("{}/{}/{}/", environment, application, cluster);
    if (!services.view.list_by_prefix(directory, {}, 1).empty()) co_return true;
    // The change that creates a cluster takes the instances there step by step.
    for (const view::PackedReleasePtr& release :
         services.view.list_by_prefix(directory, {}, SIZE_MAX, view::TombstonePolicy::with_overlay)) {
      if (!view::is_deleted_for(*release, ctx.instance)) co_return true;
    }
  }
  for (const std::string& application : applications) {
    const auto clusters = co_await list_clusters(services, ctx, environment, application, {});
    if (clusters && std::ranges::find(clusters->items, cluster, &ConfigCluster::name) != clusters->items.end())
      co_return true;
  }
  co_return false;
}

}  // namespace cc::service
