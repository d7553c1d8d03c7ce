#include "server/service/configs/mappings.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/name_check.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/cluster/instance_tracking.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/environments.h"
#include "server/service/configs/property_sources.h"
#include "server/service/configs/readable_configs.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

Result<> authorize_mapping(Context& context, const Call& call, AuditAction action, MappingKind kind,
                           std::string_view name) {
  return authorize(context, call, Permission::manage_environments, action, fmt::format("{}/{}", to_string(kind), name));
}

// The names of clusters and configs among the targets that the caller knows from no config. They refer to `mappings`.
std::set<std::pair<MappingKind, std::string_view>> foreign_targets(const Context& context,
                                                                   const identity::Caller& caller,
                                                                   const std::vector<Mapping>& mappings) {
  std::set<std::pair<MappingKind, std::string_view>> foreign;
  if (caller.may(Permission::read)) return foreign;
  // An import must know where to put configs that do not exist yet.
  const bool imports = caller.may_somewhere(Permission::edit_draft);
  for (const Mapping& each : mappings) {
    if (each.kind == MappingKind::spring_label || (each.kind == MappingKind::nacos_data_id && !imports))
      foreign.emplace(each.kind, each.target);
  }
  if (foreign.empty()) return foreign;
  for (const view::PackedPtr& release : list_readable(context.view, caller, "")) {
    const KeyParts parts = parts_of(release->key());
    foreign.erase({MappingKind::spring_label, parts.cluster});
    foreign.erase({MappingKind::nacos_data_id, parts.name});
  }
  return foreign;
}

// Repeats the requests of instances with other mappings.
class MappedReads {
 public:
  MappedReads(Context& context, const Call& call) : context_(context), call_(call) {}

  // The key of the config that the instance gets in the place of its own; "" if it gets none.
  Task<std::string> read(const MergedInstance& instance, const NameMappings& mappings) {
    const SentNames& sent = instance.names;
    ConfigKey key = ConfigKey::of(parts_of(instance.key));
    if (instance.protocol == "nacos") {
      const auto either = [](const std::string& name, const std::string& part) { return name.empty() ? part : name; };
      key = mappings.key_of_nacos(either(sent.tenant, key.environment), either(sent.group, key.application),
                                  either(sent.data_id, key.name));
    } else if (!sent.label.empty()) {
      key.cluster = mappings.target_of(MappingKind::spring_label, sent.label);
      auto [known, is_new] = clusters_.try_emplace({key.environment, sent.applications, key.cluster});
      if (is_new) {
        const std::vector<std::string> applications = source_names_in(sent.applications);
        known->second = co_await answers_for_cluster(context_, call_, key.environment, applications, key.cluster);
      }
      if (!known->second) co_return "";
      if (!is_published(key)) key.cluster = kDefaultCluster;
    } else if (!sent.datacenter.empty() && std::ranges::count(mappings.datacenters(), sent.datacenter) == 0) {
      co_return "";
    }
    co_return is_published(key) && may_get(instance, key.to_string()) ? key.to_string() : "";
  }

 private:
  bool is_published(const ConfigKey& key) const {
    const view::PackedRelease* const release = context_.view.look_up(key.to_string());
    return release != nullptr && !release->deleted();
  }

  bool may_get(const MergedInstance& instance, const std::string& key) {
    const view::PackedRelease& release = *context_.view.look_up(key);
    if (key == instance.key) return true;
    if (instance.is_anonymous) return !release.secret();
    auto [known, is_new] = callers_.try_emplace(instance.owner);
    if (is_new) known->second = context_.directory->find_by_name(instance.owner, context_.clock.wall());
    return known->second && gets_content(*known->second, release);
  }

  Context& context_;
  const Call& call_;
  std::map<std::tuple<std::string, std::string, std::string>, bool> clusters_;  // results of answers_for_cluster()
  std::map<std::string, identity::CallerPtr> callers_;
};

}  // namespace

Result<std::vector<Mapping>> list_mappings(Context& context, const Call& call) {
  TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::mapping_list));
  const std::vector<Mapping> all = context.mappings->all();
  const auto foreign = foreign_targets(context, *call.caller, all);
  std::vector<Mapping> mappings = all;
  std::erase_if(mappings, [&](const Mapping& each) {
    if (foreign.contains({each.kind, each.target})) return true;
    // It could be the name of a secret config.
    if (each.kind == MappingKind::nacos_data_id && call.caller->kind == identity::Caller::Kind::anonymous) return true;
    const auto target_if = [&](MappingKind kind) { return each.kind == kind ? std::string_view(each.target) : ""; };
    return !call.caller->may_somewhere(Permission::read, target_if(MappingKind::nacos_namespace),
                                       target_if(MappingKind::nacos_group));
  });
  return mappings;
}

Task<Result<CommitResult>> put_mapping(Context& context, const Call& call, Mapping mapping) {
  CO_TRYV(authorize_mapping(context, call, AuditAction::mapping_put, mapping.kind, mapping.name));
  CO_TRYV(check(mapping));
  CO_TRYV(check_nfc(mapping.target, "target"));
  log::Command command;
  log::PutMapping& what = *command.mutable_put_mapping();
  what.set_kind(std::string(to_string(mapping.kind)));
  what.set_name(std::move(mapping.name));
  what.set_target(std::move(mapping.target));
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> delete_mapping(Context& context, const Call& call, MappingKind kind, std::string name) {
  CO_TRYV(authorize_mapping(context, call, AuditAction::mapping_delete, kind, name));
  CO_TRYV(check_name_of_mapping(kind, name));
  log::Command command;
  log::DeleteMapping& what = *command.mutable_delete_mapping();
  what.set_kind(std::string(to_string(kind)));
  what.set_name(std::move(name));
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<contract::MappingPreview>> preview_mapping(Context& context, const Call& call, Mapping after) {
  constexpr std::size_t kPage = 1000, kMaxLosses = 1000, kNamedInstances = 5;
  const auto now = context.mappings;
  const NameMappings changed = now->with(after);
  contract::MappingPreview preview;
  if (changed == *now) co_return preview;
  MappedReads reads(context, call);
  std::map<std::pair<std::string, std::string>, contract::MappingLoss> losses;
  InstanceRange range{.key = "", .is_prefix = true};
  do {
    CO_TRY(const InstanceListing page, co_await list_instances(context, call, range, kPage));
    if (page.is_filling || !page.missing_nodes.empty()) preview.may_have_more_instances = true;
    for (const MergedInstance& each : page.items) {
      const std::string instead = co_await reads.read(each, changed);
      if (instead == each.key) continue;
      // It is still listed for a config that an earlier change has taken away.
      if (const std::string before = co_await reads.read(each, *now); before != each.key) continue;
      if (losses.size() == kMaxLosses && !losses.contains({each.key, instead})) {
        preview.may_have_more_instances = true;
        continue;
      }
      contract::MappingLoss& loss = losses[{each.key, instead}];
      if (loss.count++ == 0) std::tie(loss.key, loss.instead) = std::tie(each.key, instead);
      if (loss.count <= kNamedInstances) loss.instances.push_back(printable(each.member_name(), context.limits.name));
    }
    range.after = page.next;
  } while (!range.after.empty());
  for (auto& [keys, loss] : losses)
    preview.losses.push_back(std::move(loss));
  co_return preview;
}

Task<bool> answers_for_cluster(Context& context, const Call& call, const std::string& environment,
                               const std::vector<std::string>& applications, const std::string& cluster) {
  if (cluster.empty() || cluster == kDefaultCluster || is_default_branch(cluster)) co_return true;
  for (const std::string& application : applications) {
    if (!context.view.list(fmt::format("{}/{}/{}/", environment, application, cluster), {}, 1).empty()) co_return true;
  }
  for (const std::string& application : applications) {
    const auto clusters = co_await list_clusters(context, call, environment, application, {});
    if (clusters && std::ranges::find(clusters->items, cluster, &Cluster::name) != clusters->items.end())
      co_return true;
  }
  co_return false;
}

}  // namespace cc::service
