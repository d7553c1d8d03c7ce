#include "server/service/history/rollback.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/diff/diff_budget.h"
#include "documents/merge/source_selection.h"
#include "model/rollout.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/content_policy.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history.h"
#include "server/service/history/history_source.h"
#include "server/service/history/recent_changes.h"
#include "server/service/history/rollback_passwords.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/tables/mapping_rows.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

constexpr std::size_t kMaxPreviewConfigs = 1000, kMaxPreviewKeys = 50, kMaxPreviewNotes = 100;
constexpr std::size_t kMaxPreviewConfigBytes = 256u << 10, kMaxPreviewBytes = 8u << 20;  // of contents that are parsed

// One config of a rollback.
struct RollbackItem {
  ReleasePtr current;     // may be a tombstone
  ReleasePtr restored;    // null: it did not exist
  Revision expected = 0;  // of the config; 0: it must not exist
  bool changed_since = false;
  std::vector<GrayRelease> abandoned_grays{};  // also if `restored` is the published release

  bool keeps_release() const {
    return restored && !current->deleted && !current->load_error && restored->number == current->number;
  }
  bool is_secret() const { return current->is_secret || (restored && restored->is_secret); }
  bool is_hidden_from(const identity::Caller& caller) const {
    return is_secret() && !can_reveal_secret(caller, current->address);
  }
  bool has_changes(const RequestContext& ctx) const { return !abandoned_grays.empty() || changes_release(ctx); }
  // Hidden contents are not compared: the result would confirm a guess.
  bool changes_release(const RequestContext& ctx) const {
    if (!restored || current->deleted) return restored || !current->deleted;
    if (current->load_error) return true;
    if (keeps_release()) return false;
    return is_hidden_from(*ctx.caller) || reveal_content(ctx, *restored) != reveal_content(ctx, *current) ||
           restored->format != current->format;
  }
};

struct RollbackPlan {
  Revision revision = 0;  // of the view from which it was made
  std::vector<RollbackItem> configs{};
  std::vector<GrayRelease> running{};  // the gray releases of all configs
  std::vector<Error> warnings{};
};

bool targets_single_config(const RollbackTarget& target) {
  return std::ranges::count(target.scope, '/') >= 3;
}

// Returns the address prefix of the scope, or the full address of a single config.
std::string rollback_prefix(const RollbackTarget& target) {
  return target.scope.empty() || targets_single_config(target) ? target.scope : target.scope + '/';
}

bool is_in_rollback_scope(const RollbackTarget& target, std::string_view address) {
  return targets_single_config(target) ? address == target.scope : address.starts_with(rollback_prefix(target));
}

// Returns the config's release or tombstone, as a list of at most one.
std::vector<view::PackedReleasePtr> find_latest_release(const ServiceContext& services, const std::string& address) {
  auto found = services.view.list_by_prefix(address, "", 1, view::TombstonePolicy::include);
  std::erase_if(found, [&](const view::PackedReleasePtr& entry) { return entry->address() != address; });
  return found;
}

Result<std::vector<GrayRelease>> running_gray_releases(const state::Queries& queries, const identity::Caller& caller) {
  TRY(std::vector<GrayRelease> running, queries.list_gray_releases("", true, {}));
  if (!can_list_secret_configs(caller)) std::erase_if(running, [](const GrayRelease& gray) { return gray.secret; });
  return running;
}

// `running` must be sorted by address.
auto config_gray_releases(const std::vector<GrayRelease>& running, const std::string& address) {
  return std::ranges::equal_range(running, address, {}, &GrayRelease::address);
}

bool ends_together(const GrayRelease& gray, const GrayRelease& other) {
  return gray.name == other.name && gray.rule.group == other.rule.group &&
         (gray.rule.group != 0 || gray.address == other.address);
}

bool has_config_permission(const identity::Caller& caller, Permission permission, std::string_view address) {
  return caller.has_permission(permission, ConfigAddress::from_parts(split_config_address(address)));
}

// A group that was started by hand needs the permission for all its configs. Any rollback ends a rollout.
bool can_end_group(const identity::Caller& caller, const std::vector<GrayRelease>& running, const GrayRelease& gray) {
  return gray.rule.group == 0 || parse_rollout_revision(gray.name) ||
         std::ranges::all_of(running, [&](const GrayRelease& entry) {
           return entry.address == gray.address || !ends_together(gray, entry) ||
                  has_config_permission(caller, Permission::publish, entry.address);
         });
}

// Selects the gray releases of the config that have begun after `moment`, and names the others that differ from then.
Result<> plan_gray_releases(const identity::Caller& caller, const state::Queries& queries,
                            const contract::PointInTime& moment, RollbackItem& item, RollbackPlan& plan) {
  const std::string& address = item.current->address_text;
  TRY(auto periods, queries.list_gray_periods(address));
  std::erase_if(periods, [&](const state::GrayPeriod& entry) {
    return !is_committed_as_of(entry.revision, entry.time, moment) ||
           (entry.end_revision != 0 && is_committed_as_of(entry.end_revision, entry.ended_at, moment));
  });
  for (const GrayRelease& gray : config_gray_releases(plan.running, address)) {
    if (!is_committed_as_of(gray.start_revision, gray.started_at, moment) &&
        can_end_group(caller, plan.running, gray)) {
      item.abandoned_grays.push_back(gray);
      continue;
    }
    const auto period = std::ranges::find(periods, gray.start_revision, &state::GrayPeriod::start_revision);
    if (period == periods.end() || period->content_revision != gray.content_revision || period->rule != gray.rule)
      plan.warnings.push_back(errors::RollbackLeavesChangedGray{.name = gray.name, .key = address});
    if (period != periods.end()) periods.erase(period);
  }
  for (const state::GrayPeriod& ended : periods)
    plan.warnings.push_back(
        errors::RollbackLeavesEndedGray{.name = ended.name, .key = address, .revision = ended.content_revision});
  return {};
}

Result<> add_rollback_item(const SizeLimits& limits, RollbackItem item, std::uint64_t& bytes, RollbackPlan& plan) {
  bytes += item.restored ? item.restored->content.size() : 0;
  if (bytes > limits.max_transfer_bytes) {
    return fail(errors::RollbackTooLarge{.limit = format_byte_size(limits.max_transfer_bytes)},
                boost::json::serialize(boost::json::object{{"limit_bytes", limits.max_transfer_bytes}}));
  }
  plan.configs.push_back(std::move(item));
  return {};
}

Result<ReleasePtr> load_optional_release(const HistorySource& source, const ConfigAddress& address,
                                         ReleaseNumber release_number) {
  if (release_number == 0) return nullptr;
  TRY(auto found, source.load_release(address, release_number));
  return std::move(found.value);
}

Result<> require_readable(ServiceContext& services, const RequestContext& ctx, Revision revision,
                          const std::vector<state::ConfigChange>& changes) {
  const auto is_readable = [&](const state::ConfigChange& change) {
    const ConfigAddressParts scope = split_config_address(change.release.address_text);
    return ctx.caller->has_permission(Permission::read, scope.environment, scope.application);
  };
  if (changes.empty()) return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  const auto hidden = std::ranges::find_if_not(changes, is_readable);
  if (hidden == changes.end()) return {};
  const auto denial = authorize(services, ctx, Permission::publish, AuditAction::config_rollback,
                                ConfigAddress::from_parts(split_config_address(hidden->release.address_text)));
  if (std::ranges::none_of(changes, is_readable))
    TRYV(mask_denial_as_not_found(denial, errors::RevisionWithoutVisibleChange{.revision = revision}));
  return fail(errors::RevisionHasHiddenConfigs{.revision = revision});
}

// Whether the revision has started the gray release. A later content is only undone with `force`.
bool is_undone_with_revision(const identity::Caller& caller, const RollbackTarget& target,
                             const std::vector<GrayRelease>& running, const GrayRelease& gray) {
  if (!is_in_rollback_scope(target, gray.address) || !has_config_permission(caller, Permission::read, gray.address))
    return false;
  if (const auto start = parse_rollout_revision(gray.name)) return *start == target.revision;
  return gray.start_revision == target.revision && (target.force || gray.content_revision == target.revision) &&
         can_end_group(caller, running, gray);
}

// Warns about the gray releases that `change` abandoned, since a rollback does not restart them.
Result<> warn_abandoned_grays(const state::Queries& queries, const state::ConfigChange& change, RollbackPlan& plan) {
  TRY(const auto periods, queries.list_gray_periods(change.release.address_text));
  for (const state::GrayPeriod& entry : periods) {
    if (entry.end_revision != change.release.revision || entry.end_action != AuditAction::gray_abandon) continue;
    plan.warnings.push_back(
        errors::RollbackLeavesEndedGray{.name = entry.name, .key = entry.address, .revision = entry.content_revision});
  }
  return {};
}

Task<Result<RollbackPlan>> plan_revision_rollback(ServiceContext& services, const RequestContext& ctx,
                                                  const RollbackTarget& target) {
  const std::string prefix = rollback_prefix(target);
  std::vector<state::ConfigChange> changes;
  std::vector<GrayRelease> running;
  bool is_complete = false;
  CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) -> Result<> {
    TRY(changes, queries.list_changes_in_revision(target.revision));
    TRY(const std::uint64_t release_count, queries.count_releases_in_revision(target.revision, prefix));
    const ConfigAddressParts scope = split_config_address(prefix);
    std::erase_if(changes, [&](const state::ConfigChange& change) {
      const ConfigAddressParts parts = split_config_address(change.release.address_text);
      return (!scope.environment.empty() && parts.environment != scope.environment) ||
             (!scope.application.empty() && parts.application != scope.application);
    });
    is_complete = changes.size() >= release_count;
    std::erase_if(changes,
                  [&](const auto& change) { return !is_in_rollback_scope(target, change.release.address_text); });
    TRY(running, running_gray_releases(queries, *ctx.caller));
    return {};
  }));
  std::erase_if(changes, [&](const state::ConfigChange& change) {
    return is_unlisted(services, *ctx.caller, change.release.address_text) ||
           (change.release.is_secret && !can_list_secret_configs(*ctx.caller));
  });
  std::vector<GrayRelease> started;
  for (const GrayRelease& gray : running) {
    if (is_undone_with_revision(*ctx.caller, target, running, gray)) started.push_back(gray);
  }
  if (!changes.empty() || started.empty()) CO_TRYV(require_readable(services, ctx, target.revision, changes));
  if (!is_complete) co_return fail(errors::RevisionNotKept{.revision = target.revision});
  CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.min_revision = target.revision}));
  RollbackPlan plan{.revision = services.view.revision(), .running = std::move(running)};
  std::vector<view::PackedReleasePtr> latest;
  for (const state::ConfigChange& change : changes) {
    const auto found = find_latest_release(services, change.release.address_text);
    if (found.empty()) co_return fail(errors::ConfigNotFound{.key = change.release.address_text});
    latest.push_back(found.front());
  }
  // The part of the revision that has no releases yet.
  for (const GrayRelease& gray : started) {
    if (const ReleasePtr current = services.view.find(gray.address))
      plan.configs.push_back(
          {.current = current, .restored = current, .expected = current->revision, .abandoned_grays = {gray}});
  }
  CO_TRYV(co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) -> Result<> {
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < changes.size(); ++i) {
      const ReleaseInfo& after = changes[i].release;
      RollbackItem item{.current = latest[i]->unpack(), .restored = nullptr};
      // A restore has replaced the release with the previous number, which only the archive can have.
      ReleaseNumber release_number = changes[i].previous_release_number;
      if (after.author != "restore") {
        TRY(release_number, source.release_number_at(item.current->address, Revision{target.revision - 1}));
      }
      TRY(item.restored, load_optional_release(source, item.current->address, release_number));
      const ReleaseInfo& replaced = target.force ? static_cast<const ReleaseInfo&>(*item.current) : after;
      item.expected = replaced.deleted ? 0 : replaced.revision;
      item.changed_since = item.current->revision != target.revision;
      if (ctx.dry_run) TRYV(warn_abandoned_grays(source.local_queries(), changes[i], plan));
      TRYV(add_rollback_item(services.limits, std::move(item), bytes, plan));
    }
    return {};
  }));
  co_return plan;
}

// Includes tombstones.
std::vector<view::PackedReleasePtr> list_latest_releases(const ServiceContext& services, const identity::Caller& caller,
                                                         const RollbackTarget& target) {
  auto latest = targets_single_config(target)
                    ? find_latest_release(services, target.scope)
                    : services.view.list_by_prefix(rollback_prefix(target), "", std::numeric_limits<std::size_t>::max(),
                                                   view::TombstonePolicy::include);
  if (!can_list_secret_configs(caller))
    std::erase_if(latest, [](const view::PackedReleasePtr& release) { return release->is_secret(); });
  return latest;
}

// Takes the configs back to `moment`, or to `release_number` unless that is 0.
Result<> plan_configs(const RequestContext& ctx, const SizeLimits& limits, const HistorySource& source,
                      const std::vector<view::PackedReleasePtr>& latest, const contract::PointInTime& moment,
                      ReleaseNumber release_number, RollbackPlan& plan) {
  std::uint64_t bytes = 0;
  for (const view::PackedReleasePtr& packed : latest) {
    if (source.deadline().is_expired()) return fail(errors::CompareTimeout{});
    const ReleasePtr current = packed->unpack();
    RollbackItem item{.current = current, .restored = current, .expected = current->deleted ? 0 : current->revision};
    if (release_number != 0) {
      TRY(item.restored, load_optional_release(source, current->address, release_number));
      for (const GrayRelease& gray : config_gray_releases(plan.running, current->address_text)) {
        if (parse_rollout_revision(gray.name)) item.abandoned_grays.push_back(gray);
      }
    } else {
      TRYV(plan_gray_releases(*ctx.caller, source.local_queries(), moment, item, plan));
      if (!is_published_as_of(*current, moment)) {
        TRY(const ReleaseNumber restored_number,
            source.release_number_at(current->address, moment, HistorySource::HistoryGapPolicy::reject));
        TRY(item.restored, load_optional_release(source, current->address, restored_number));
      } else if (current->deleted || current->load_error) {  // an unloadable config must not fail its whole scope
        continue;
      }
    }
    if (item.has_changes(ctx)) TRYV(add_rollback_item(limits, std::move(item), bytes, plan));
  }
  return {};
}

// Adds the configs of a cluster that have this name, in any format that is merged with it.
void add_same_name_configs(const ServiceContext& services, const identity::Caller& caller, const std::string& cluster,
                           std::string_view name, std::vector<std::string>& addresses) {
  const auto stem = config_name_stem(name);
  const auto found =
      services.view.list_by_prefix(cluster + '/' + std::string(stem.value_or(name)), "",
                                   std::numeric_limits<std::size_t>::max(), view::TombstonePolicy::include);
  for (const view::PackedReleasePtr& entry : found) {
    const std::string_view other = split_config_address(entry->address()).name;
    const bool is_visible = has_config_permission(caller, Permission::read, entry->address()) &&
                            !is_unlisted(services, caller, entry->address());
    if (is_visible && (other == name || (stem && config_name_stem(other) == stem)))
      addresses.emplace_back(entry->address());
  }
}

// The other scopes whose configs this scope's instances receive: the default cluster and the shared application. For a
// single config, only those with its name.
std::vector<std::string> inherited_scopes(const ServiceContext& services, const identity::Caller& caller,
                                          const RollbackTarget& target) {
  const std::string prefix = rollback_prefix(target);
  const ConfigAddressParts scope = split_config_address(prefix);
  if (scope.application.empty()) return {};
  const std::string environment = std::string(scope.environment) + '/';
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  std::vector<std::string> scopes;
  const bool has_own_cluster = !scope.cluster.empty() && scope.cluster != "default";
  const bool reads_shared = !shared.empty() && scope.application != shared;
  if (has_own_cluster) scopes.push_back(environment + std::string(scope.application) + "/default");
  if (!targets_single_config(target)) {
    if (reads_shared) scopes.push_back(environment + shared);
    return scopes;
  }
  if (reads_shared && has_own_cluster) scopes.push_back(environment + shared + '/' + std::string(scope.cluster));
  if (reads_shared) scopes.push_back(environment + shared + "/default");
  std::vector<std::string> addresses;
  for (const std::string& cluster : scopes)
    add_same_name_configs(services, caller, cluster, scope.name, addresses);
  return addresses;
}

// Whether a mapping with this target leads clients to one of the configs.
bool maps_to_any(NameMappingKind kind, std::string_view target, const std::vector<view::PackedReleasePtr>& configs) {
  return std::ranges::any_of(configs, [&](const view::PackedReleasePtr& config) {
    const ConfigAddressParts parts = split_config_address(config->address());
    switch (kind) {
      case NameMappingKind::nacos_namespace:
        return target == parts.environment;
      case NameMappingKind::nacos_group:
        return target == parts.application;
      case NameMappingKind::nacos_data_id:
        return target == parts.name;
      case NameMappingKind::spring_label:
        return target == parts.cluster || (is_default_git_branch(target) && parts.cluster == "default");
      case NameMappingKind::consul_datacenter:
        break;
    }
    return true;
  });
}

// Whether a mapping for a part of a group, if it is one, is about one of the configs.
bool partial_mapping_matches(const NameMappings& current, const NameMappingEntry& mapping,
                             const std::vector<view::PackedReleasePtr>& configs) {
  const auto part = parse_nacos_group_pattern(mapping.kind, mapping.name);
  return part && std::ranges::any_of(configs, [&](const view::PackedReleasePtr& config) {
           const ConfigAddressParts parts = split_config_address(config->address());
           return matches_wildcards(part->data_id_pattern, parts.name) &&
                  current.can_nacos_group_resolve_to(part->group, parts.application);
         });
}

// Mappings are for all environments, so a rollback of one leaves them.
Result<> warn_changed_mappings(const identity::Caller& caller, const HistorySource& source, const NameMappings& current,
                               const std::vector<view::PackedReleasePtr>& configs, const contract::PointInTime& moment,
                               RollbackPlan& plan) {
  TRY(const auto changes, source.local_queries().list_name_mapping_changes());
  const ConfigAddressParts scope = split_config_address(configs.front()->address());
  std::set<std::pair<NameMappingKind, std::string>> seen;
  for (const state::NameMappingChange& change : changes) {
    if (source.deadline().is_expired()) return fail(errors::CompareTimeout{});
    const auto& [kind, name, target] = change.previous_mapping;
    if (is_committed_as_of(change.revision, change.changed_at, moment) || !seen.emplace(kind, name).second) continue;
    const std::string before = target.empty() ? name : target, after = current.resolve(kind, name);
    if (before == after || !(maps_to_any(kind, before, configs) || maps_to_any(kind, after, configs) ||
                             partial_mapping_matches(current, change.previous_mapping, configs)))
      continue;
    if (target.empty()) {
      plan.warnings.push_back(errors::RollbackLeavesNewMapping{.kind = to_string(kind), .name = name});
      continue;
    }
    const bool is_visible =
        caller.has_permission(Permission::read, kind == NameMappingKind::nacos_namespace ? target : scope.environment,
                              kind == NameMappingKind::nacos_group ? target : scope.application);
    plan.warnings.push_back(errors::RollbackLeavesChangedMapping{
        .kind = to_string(kind), .name = name, .target = is_visible ? std::string_view(target) : kSecretMask});
  }
  return {};
}

Task<Result<RollbackPlan>> plan_scope_rollback(ServiceContext& services, const RequestContext& ctx,
                                               const RollbackTarget& target) {
  contract::PointInTime moment;
  if (target.release_number == 0) {
    CO_TRY(moment, contract::parse_point_in_time(target.restore_point));
    // The current second is not in the future, although its end is.
    if (is_committed_as_of(services.view.revision() + 1, services.clock.wall_time() + std::chrono::seconds(1), moment))
      co_return fail(errors::RollbackToFuture{.to = target.restore_point});
  }
  RollbackPlan plan{.revision = services.view.revision()};
  const auto latest = list_latest_releases(services, *ctx.caller, target);
  if (latest.empty()) co_return fail(errors::RollbackScopeEmpty{.scope = target.scope});
  const bool should_warn = ctx.dry_run && target.release_number == 0;
  std::map<std::string, std::vector<view::PackedReleasePtr>> inherited;
  if (should_warn) {
    for (const std::string& scope : inherited_scopes(services, *ctx.caller, target))
      inherited[scope] = list_latest_releases(services, *ctx.caller, {.scope = scope});
  }
  const auto mappings = services.mappings;
  const WorkKind work = target.scope.contains('/') ? WorkKind::sql_query : WorkKind::scan;
  CO_TRYV(co_await query_history(services, ctx, work, [&](const HistorySource& source) -> Result<> {
    if (!targets_single_config(target)) TRYV(check_tombstones_retained(source.local_queries(), target.scope, moment));
    const identity::Caller& caller = *ctx.caller;
    TRY(plan.running, running_gray_releases(source.local_queries(), caller));
    TRYV(plan_configs(ctx, services.limits, source, latest, moment, target.release_number, plan));
    for (const auto& [scope, configs] : inherited) {
      RollbackPlan other{.running = plan.running};
      // If that fails, it is not known to be the same.
      const bool is_known = plan_configs(ctx, services.limits, source, configs, moment, 0, other).has_value();
      if (!is_known || !other.configs.empty() || !other.warnings.empty())
        plan.warnings.push_back(errors::RollbackLeavesOtherScope{.scope = scope, .to = target.restore_point});
    }
    // The name of a mapping could be that of a secret config.
    if (!should_warn || !can_list_secret_configs(caller)) return {};
    return warn_changed_mappings(caller, source, *mappings, latest, moment, plan);
  }));
  co_return plan;
}

Task<Result<>> preserve_passwords(ServiceContext& services, const RequestContext& ctx, RollbackPlan& plan) {
  const auto replaces_content = [](const RollbackItem& item) {
    return item.restored && !item.current->deleted && !item.keeps_release();
  };
  // Whether the passwords can be kept depends on whether they differ, which would confirm a guess.
  for (const RollbackItem& item : plan.configs) {
    if (replaces_content(item) && item.is_hidden_from(*ctx.caller))
      CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::config_rollback, item.current->address));
  }
  co_return co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline& deadline) -> Result<> {
    for (RollbackItem& item : plan.configs) {
      if (deadline.is_expired()) return fail(errors::CompareTimeout{});
      if (!replaces_content(item)) continue;
      TRY(item.restored, keep_current_passwords(ctx, item.current, item.restored, deadline));
    }
    return {};
  });
}

Task<Result<RollbackPlan>> plan_rollback(ServiceContext& services, const RequestContext& ctx,
                                         const RollbackTarget& target, std::optional<Revision> previewed) {
  const int selector_count =
      int{target.revision != 0} + int{!target.restore_point.empty()} + int{target.release_number != 0};
  if (selector_count != 1 || (target.revision == 0 && (target.scope.empty() || target.force)) ||
      (target.release_number != 0 && !targets_single_config(target)))
    co_return fail(errors::RollbackTargetInvalid{});
  if (target.scope.empty()) {
    CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_rollback));
  } else {
    CO_TRYV(validate_scope_path(target.scope, services.limits));
    const std::string prefix = rollback_prefix(target);
    const ConfigAddressParts scope = split_config_address(prefix);
    CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_rollback, target.scope, scope.environment,
                      scope.application));
  }
  if (previewed) CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.min_revision = *previewed}));
  CO_TRY(RollbackPlan plan,
         co_await (target.revision != 0 ? plan_revision_rollback : plan_scope_rollback)(services, ctx, target));
  if (target.keep_passwords) CO_TRYV(co_await preserve_passwords(services, ctx, plan));
  co_return plan;
}

Result<log::PublishConfigs::Item> encode_rollback_item(const RequestContext& ctx, const RollbackItem& item,
                                                       ContentPolicy policy, const encryption::Keyring* keyring,
                                                       const Deadline& deadline) {
  const ConfigAddress& address = item.current->address;
  log::PublishConfigs::Item entry;
  to_proto(address, *entry.mutable_address());
  to_proto(ExpectedRevision(item.expected), *entry.mutable_expected());
  for (const GrayRelease& gray : item.abandoned_grays)
    entry.add_abandon_gray_revisions(gray.start_revision);
  if (!item.restored) {
    entry.set_remove(true);
    return entry;
  }
  const Release& release = *item.restored;
  copy_format_metadata(release, entry);
  if (item.keeps_release()) {
    entry.set_same_content_revision(item.current->revision);
  } else {
    TRYV(check_rollback_schemas(ctx, policy, release, deadline));
  }
  const std::string& content = read_content_for_validation(ctx, release, policy);
  set_command_content(keyring, address, policy.is_secret, content,
                      {.md5 = release.md5, .sha256 = release.sha256, .schema_revision = policy.schema_revision()},
                      entry);
  // A config that has become secret stays secret.
  if (release.is_secret) entry.set_secret(true);
  entry.set_rolled_back_from(release.number);
  return entry;
}

Task<Result<log::Outcome>> propose_rollback(ServiceContext& services, const RequestContext& ctx,
                                            const contract::RollbackRequest& request, const RollbackPlan& plan) {
  const RollbackTarget& target = request.target;
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(request.comment);
  publishing.set_action(std::string(to_string(AuditAction::config_rollback)));
  const auto require_unchanged = [&](std::string text, bool is_prefix) {
    log::PublishConfigs::ReadCondition& read = *publishing.add_read_conditions();
    read.set_address(std::move(text));
    read.set_is_prefix(is_prefix);
    read.set_revision(request.preview_revision.value_or(plan.revision));
  };
  if (target.revision == 0) require_unchanged(rollback_prefix(target), !targets_single_config(target));
  std::vector<ContentPolicy> policies;  // copies, since the view may only be used on this thread
  for (const RollbackItem& item : plan.configs) {
    const ConfigAddress& address = item.current->address;
    CO_TRYV(authorize(services, ctx, item.restored ? Permission::publish : Permission::remove,
                      AuditAction::config_rollback, address));
    for (const GrayRelease& gray : item.abandoned_grays) {
      if (gray.start_revision > request.preview_revision.value_or(gray.start_revision))
        co_return fail(errors::RollbackPreviewOutdated{.key = gray.address});
    }
    policies.push_back(make_content_policy(services, address, item.is_secret()));
    if (target.revision != 0 && request.preview_revision) require_unchanged(item.current->address_text, false);
  }
  CO_TRYV(co_await run_on_worker(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
        for (std::size_t i = 0; i < policies.size(); ++i) {
          TRY(*publishing.add_configs(),
              encode_rollback_item(ctx, plan.configs[i], std::move(policies[i]), keyring.get(), deadline));
        }
        return {};
      }));
  enable_skip_unchanged(services, ctx, publishing);
  // A release is equal to itself, which tells nothing of a hidden content.
  for (log::PublishConfigs::Item& entry : *publishing.mutable_configs()) {
    if (entry.same_content_revision() != 0) entry.set_force_release(false);
  }
  auto outcome = co_await propose(services, ctx, std::move(command));
  const bool force_helps = !target.force && std::ranges::any_of(plan.configs, &RollbackItem::changed_since);
  if (!outcome && outcome.error().code == Code::conflict && force_helps)
    co_return fail(std::move(outcome).error().with_advice(errors::RollbackWithForce{}));
  co_return outcome;
}

// The content that the preview shows as undone: that of a gray release if the published one stays.
ReleasePtr find_undone_release(const RequestContext& ctx, const RollbackItem& item) {
  if (item.changes_release(ctx) || !item.current->gray_releases) return item.current;
  const ReleasePtr gray = item.current->gray_releases->find(item.abandoned_grays.front().name);
  return gray ? gray : item.current;
}

Result<> summarize_plan(const RequestContext& ctx, const RollbackPlan& plan, const Deadline& deadline,
                        contract::RollbackPreview& preview) {
  DiffBudget budget(kMaxPreviewBytes, kMaxPreviewConfigBytes);
  for (const RollbackItem& item : plan.configs) {
    if (deadline.is_expired()) return fail(errors::CompareTimeout{});
    if (!item.has_changes(ctx)) continue;
    const Release& current = *item.current;
    const ReleasePtr undone = find_undone_release(ctx, item);
    const bool is_hidden = (item.is_secret() || undone->is_secret) && !can_reveal_secret(*ctx.caller, current.address);
    contract::ConfigDiffSummary summary =
        make_config_diff_summary(current.address_text, current.deleted ? 0 : current.number,
                                 item.restored ? item.restored->number : 0, is_hidden);
    summary.superseded = item.changed_since;
    const bool is_listed = ++preview.config_count <= kMaxPreviewConfigs;
    if (!is_hidden && !current.deleted && !current.load_error && item.restored) {
      if (budget.try_consume(undone->format, reveal_content(ctx, *undone), item.restored->format,
                             reveal_content(ctx, *item.restored))) {
        if (is_listed)
          summarize_key_changes(ctx, *undone, *item.restored, item.is_secret() || undone->is_secret, kMaxPreviewKeys,
                                summary);
        if (!item.keeps_release())
          std::ranges::move(collect_restored_password_warnings(ctx, current, *item.restored),
                            std::back_inserter(preview.reverted_password_warnings));
      } else if (!item.keeps_release()) {
        preview.unreverted_change_warnings.push_back(errors::RollbackPasswordsNotCompared{.key = current.address_text});
      }
    }
    if (is_listed) preview.configs.push_back(std::move(summary));
  }
  return {};
}

// Includes the other members of their groups, as far as the caller may read them.
std::vector<contract::GrayReleaseRef> list_ended_grays(const identity::Caller& caller, const RollbackPlan& plan) {
  std::set<std::pair<std::string, std::string>> alone;
  std::set<std::pair<std::uint64_t, std::string>> groups;
  for (const RollbackItem& item : plan.configs) {
    for (const GrayRelease& gray : config_gray_releases(plan.running, item.current->address_text)) {
      const bool is_selected =
          std::ranges::count(item.abandoned_grays, gray.start_revision, &GrayRelease::start_revision) != 0;
      const bool with_group = is_selected || parse_rollout_revision(gray.name);
      if (with_group || !item.restored) alone.emplace(gray.address, gray.name);
      if (with_group && gray.rule.group != 0) groups.emplace(gray.rule.group, gray.name);
    }
  }
  std::vector<contract::GrayReleaseRef> ended;
  for (const GrayRelease& gray : plan.running) {
    if ((alone.contains({gray.address, gray.name}) || groups.contains({gray.rule.group, gray.name})) &&
        has_config_permission(caller, Permission::read, gray.address))
      ended.push_back({.address = gray.address, .name = gray.name});
  }
  return ended;
}

Result<> warn_deleted_applications(const state::Queries& queries, RollbackPlan& plan) {
  std::set<std::string> names;
  for (const RollbackItem& item : plan.configs) {
    const std::string& name = item.current->address.application;
    if (!item.current->deleted || !item.restored || !names.insert(name).second) continue;
    auto found = queries.get_application(name);
    if (found) continue;
    if (found.error().code != Code::not_found) return fail(std::move(found).error());
    plan.warnings.push_back(errors::RollbackLeavesDeletedApplication{.name = name});
  }
  return {};
}

Result<std::vector<ChangeRequest>> scheduled_requests(const state::Queries& queries,
                                                      const state::VisibilityFilter& visible) {
  std::vector<ChangeRequest> scheduled;
  PageRequest page{.limit = PageRequest::kMaxLimit, .cursor = {}};
  do {
    TRY(auto found, queries.list_change_requests({}, page, visible));
    std::ranges::copy_if(found.items, std::back_inserter(scheduled),
                         [](const ChangeRequest& entry) { return entry.publish_at.has_value(); });
    page.cursor = std::move(found.next_cursor);
  } while (!page.cursor.empty());
  return scheduled;
}

// Warns about scheduled publishes in the scope or, without one, in the affected applications. Skips requests that can
// no longer be published because one of their configs has a newer release.
void warn_scheduled_requests(const ServiceContext& services, const RequestContext& ctx, const RollbackTarget& target,
                             const RollbackPlan& plan, const std::vector<ChangeRequest>& scheduled,
                             contract::RollbackPreview& preview) {
  std::set<std::string> released;
  std::set<std::pair<std::string, std::string>> applications;
  for (const RollbackItem& item : plan.configs) {
    if (item.changes_release(ctx)) released.insert(item.current->address_text);
    applications.emplace(item.current->address.environment, item.current->address.application);
  }
  std::set<std::pair<std::uint64_t, Revision>> stopped;  // requests and their contents
  for (const contract::GrayReleaseRef& ended : preview.gray_releases_to_abandon) {
    for (const GrayRelease& gray : config_gray_releases(plan.running, ended.address)) {
      if (gray.name == ended.name) stopped.emplace(gray.change_request, gray.reviewed_revision);
    }
  }
  const auto is_affected = [&](const ProposedConfig& config) {
    return target.scope.empty() ? applications.contains({config.address.environment, config.address.application})
                                : is_in_rollback_scope(target, config.address.to_string());
  };
  const auto keeps_base = [&](const ProposedConfig& config) {
    const std::string address = config.address.to_string();
    const auto latest = find_latest_release(services, address);
    const Revision base = latest.empty() || latest.front()->is_deleted() ? 0 : latest.front()->revision();
    return base == config.base_revision && !released.contains(address);
  };
  for (const ChangeRequest& request : scheduled) {
    if (stopped.contains({request.number, request.revision})) {
      preview.unreverted_change_warnings.push_back(errors::RollbackLeavesRequest{.number = request.number});
    } else if (std::ranges::any_of(request.configs, is_affected) && std::ranges::all_of(request.configs, keeps_base)) {
      preview.unreverted_change_warnings.push_back(errors::RollbackLeavesSchedule{
          .number = request.number, .time = format_timestamp(request.publish_at.value_or(Timestamp{}))});
    }
  }
}

void limit_notes(std::vector<Error>& notes) {
  if (notes.size() <= kMaxPreviewNotes) return;
  const std::size_t omitted = notes.size() - kMaxPreviewNotes;
  notes.resize(kMaxPreviewNotes);
  notes.push_back(errors::RollbackLeavesMore{.count = omitted});
}

}  // namespace

Task<Result<contract::RollbackPreview>> preview_rollback(ServiceContext& services, const RequestContext& ctx,
                                                         RollbackTarget target) {
  RequestContext dry = ctx;
  dry.dry_run = true;
  const UrgentScope urgent(dry);  // the command line and the console show a preview before each rollback
  CO_TRYV(authorize_in_any_scope(services, dry, Permission::read, AuditAction::config_rollback));
  // A node that is behind would find nothing to roll back.
  CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  CO_TRY(RollbackPlan plan, co_await plan_rollback(services, dry, target, std::nullopt));
  std::vector<ChangeRequest> scheduled;
  CO_TRYV(co_await query_state(services, dry, WorkKind::sql_query, [&](const state::Queries& queries) -> Result<> {
    TRY(scheduled, scheduled_requests(queries, make_visibility_filter(ctx, Permission::read_draft)));
    return warn_deleted_applications(queries, plan);
  }));
  contract::RollbackPreview preview{.revision = plan.revision, .unreverted_change_warnings = std::move(plan.warnings)};
  CO_TRYV(co_await run_on_worker(services, dry, WorkKind::parse, [&](const Deadline& deadline) -> Result<> {
    TRYV(summarize_plan(ctx, plan, deadline, preview));
    preview.gray_releases_to_abandon = list_ended_grays(*ctx.caller, plan);
    return {};
  }));
  // Without a config, a note would mean that instances do not read what they read then.
  if (preview.config_count != 0) warn_scheduled_requests(services, ctx, target, plan, scheduled, preview);
  limit_notes(preview.unreverted_change_warnings);
  limit_notes(preview.reverted_password_warnings);
  for (contract::ConfigDiffSummary& config : preview.configs) {
    if (config.right_release) config.gray_releases = gray_release_names(services, config.name);
    for (const auto& ended : std::ranges::equal_range(preview.gray_releases_to_abandon, config.name, {},
                                                      &contract::GrayReleaseRef::address))
      std::erase(config.gray_releases, ended.name);
  }
  const contract::RollbackRequest request{.target = std::move(target)};
  if (auto outcome = co_await propose_rollback(services, dry, request, plan); !outcome)
    preview.rejection = std::move(outcome).error();
  co_return preview;
}

Task<Result<PublishResult>> roll_back_configs(ServiceContext& services, const RequestContext& ctx,
                                              contract::RollbackRequest request) {
  const UrgentScope urgent(ctx);
  const std::string prefix = rollback_prefix(request.target);
  const ConfigAddressParts scope = split_config_address(prefix);
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::publish, AuditAction::config_rollback, scope.environment,
                                 scope.application));
  CO_TRYV(validate_text_field(services.limits, request.comment, "comment"));
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    CO_TRY(const RollbackPlan plan, co_await plan_rollback(services, ctx, request.target, request.preview_revision));
    outcome = co_await propose_rollback(services, ctx, request, plan);
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_publish_result(services, ctx, *std::move(outcome));
}

Task<Result<ChangeRequestResult>> open_rollback_request(ServiceContext& services, const RequestContext& ctx,
                                                        contract::ProposeRollbackRequest request) {
  const UrgentScope urgent(ctx);
  constexpr auto kAction = AuditAction::change_request_open;
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::edit_draft, kAction));
  CO_TRY(const RollbackPlan plan, co_await plan_rollback(services, ctx, request.target, request.preview_revision));
  ChangeRequestUpdate change{.title = std::move(request.title), .description = std::move(request.description)};
  if (!request.reviewers.empty()) change.reviewers = std::move(request.reviewers);
  for (const RollbackItem& item : plan.configs) {
    if (!item.has_changes(ctx)) continue;
    const ReleasePtr& restored = item.restored;
    const Revision previewed = request.preview_revision.value_or(std::numeric_limits<Revision>::max());
    const auto is_newer = [&](const GrayRelease& gray) { return gray.start_revision > previewed; };
    if (item.current->revision > previewed || std::ranges::any_of(item.abandoned_grays, is_newer))
      co_return fail(errors::RollbackPreviewOutdated{.key = item.current->address_text});
    ChangeRequestItem& config = change.configs.emplace_back(ChangeRequestItem{.address = item.current->address,
                                                                              .remove = !restored,
                                                                              .expected_revision = item.expected,
                                                                              .allow_empty = true});
    // Marking it as a rollback exempts it from a rollout. A deletion restores no release, so it names the one that it
    // undoes.
    config.rolled_back_from = restored ? restored->number : item.current->number;
    for (const GrayRelease& gray : item.abandoned_grays) {
      // Each rollback ends a rollout.
      if (!parse_rollout_revision(gray.name)) config.gray_releases_to_abandon.push_back(gray.name);
    }
    if (!restored) continue;
    // The author of a change request sees its contents.
    if (item.is_secret()) CO_TRYV(authorize(services, ctx, Permission::reveal, kAction, config.address));
    config.content = reveal_content(ctx, *restored);
    config.format = restored->format;
    if (restored->is_secret) config.secret = true;
  }
  co_return co_await put_change_request(services, ctx, std::move(change));
}

}  // namespace cc::service
