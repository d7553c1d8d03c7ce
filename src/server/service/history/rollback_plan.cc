#include "server/service/history/rollback_plan.h"

#include <algorithm>
#include <limits>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/merge/source_selection.h"
#include "model/migration.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_queries.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/history/rollback_passwords.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/changes/change_list.h"
#include "store/state/errors.h"
#include "store/state/tables/mapping_rows.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

// Removes the edits that the caller may not see.
void remove_unreadable_edits(const ServiceContext& services, const identity::Caller& caller, Change& change) {
  std::erase_if(change.edits, [&](const Edit& edit) {
    return !caller.has_permission(Permission::read, edit.address) ||
           (!can_list_secret_configs(caller) && is_secret_edit(services, edit));
  });
}

Task<Result<std::vector<Change>>> list_visible_changes_in_progress(ServiceContext& services,
                                                                   const RequestContext& ctx) {
  CO_TRY(auto changes, co_await query_state(services, ctx, WorkKind::sql_query, [](const state::Queries& queries) {
           return queries.list_active_changes();
         }));
  for (Change& change : changes)
    remove_unreadable_edits(services, *ctx.caller, change);
  std::erase_if(changes, [](const Change& change) { return !is_in_progress(change.state) || change.edits.empty(); });
  co_return changes;
}

bool edits_rollback_scope(const Change& change, const RollbackTarget& target) {
  return std::ranges::any_of(change.edits,
                             [&](const Edit& edit) { return is_in_rollback_scope(target, edit.address.to_string()); });
}

// Gives each config of the stopped changes an item, which keeps its release unless it already has one. The rollback
// also stops the rollouts of its configs, the gray releases of those that it deletes, and with `stop_gray` all of them.
void complete_stops(const ServiceContext& services, const RequestContext& ctx, const RollbackTarget& target,
                    RollbackPlan& plan) {
  std::map<ConfigAddress, std::size_t> positions;
  for (std::size_t i = 0; i < plan.configs.size(); ++i)
    positions.emplace(plan.configs[i].current->address, i);
  for (const Change& change : plan.in_progress) {
    for (const Edit& edit : change.edits) {
      const auto position = positions.find(edit.address);
      if (position == positions.end()) continue;
      const RollbackItem& item = plan.configs[position->second];
      if (target.stop_gray || change.is_rollout() || (!item.restored && item.changes_release(ctx)))
        plan.stops.insert(change.number);
    }
  }
  for (const Change& change : plan.in_progress) {
    if (!plan.stops.contains(change.number)) continue;
    for (const Edit& edit : change.edits) {
      if (!positions.contains(edit.address)) {
        if (!is_in_rollback_scope(target, edit.address.to_string())) continue;
        const ReleasePtr current = find_release_or_tombstone(services, edit.address);
        positions.emplace(edit.address, plan.configs.size());
        plan.configs.push_back({.current = current,
                                .restored = current->deleted ? nullptr : current,
                                .expected = current->deleted ? 0 : current->revision});
      }
      plan.configs[positions.at(edit.address)].stopped_change = change.number;
    }
  }
}

// Returns true if instances could read the change at `moment`, or before. Only its events have the time of its start.
Result<bool> has_started_as_of(const state::Queries& queries, const Change& change,
                               const contract::PointInTime& moment) {
  if (!is_committed_as_of(change.start_revision, change.created_at, moment)) return false;
  if (is_committed_as_of(change.start_revision, change.updated_at, moment)) return true;
  TRY(const auto details, queries.get_change(change.number, change.updated_at));
  const auto start = std::ranges::find(details.events, "start", &ChangeEvent::action);
  return start == details.events.end() || is_committed_as_of(change.start_revision, start->time, moment);
}

// A change in progress also gets a new revision when it follows a publish, so only its events tell. They have a time
// but no revision: if `moment` is a revision, each of them counts as later.
Result<bool> may_have_other_audience(const state::Queries& queries, const Change& change,
                                     const contract::PointInTime& moment) {
  TRY(const auto details, queries.get_change(change.number, change.updated_at));
  return std::ranges::any_of(details.events, [&](const ChangeEvent& event) {
    return (event.action == "step" || event.action == "resume") &&
           !is_committed_as_of(change.state_revision, event.time, moment);
  });
}

// Names the changes that some instances of the config read at `moment`, and that have ended or changed since.
Result<> warn_earlier_changes(const state::Queries& queries, const std::string& address,
                              const contract::PointInTime& moment, RollbackPlan& plan) {
  TRY(const auto changes, queries.list_started_changes(address));
  for (const Change& change : changes) {
    if (is_committed_as_of(change.state_revision, change.updated_at, moment)) continue;
    TRY(const bool has_started, has_started_as_of(queries, change, moment));
    if (!has_started) continue;
    if (is_in_progress(change.state)) {
      TRY(const bool has_changed, may_have_other_audience(queries, change, moment));
      if (has_changed)
        plan.warnings.push_back(errors::RollbackLeavesChangedGray{.number = change.number, .key = address});
    } else {
      plan.warnings.push_back(errors::RollbackLeavesEndedGray{.number = change.number, .key = address});
    }
  }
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
  const ConfigAddressParts own = split_config_address(std::ranges::find_if(changes, is_readable)->release.address_text);
  return fail(errors::RevisionHasHiddenConfigs{.revision = revision,
                                               .scope = fmt::format("{}/{}", own.environment, own.application)});
}

// Warns about the changes that were stopped together with a release, since a rollback does not restart them.
Result<> warn_superseded_changes(const state::Queries& queries, const ReleaseInfo& release, RollbackPlan& plan) {
  TRY(const auto changes, queries.list_started_changes(release.address_text));
  for (const Change& change : changes) {
    if (change.state == ChangeState::stopped && change.state_revision == release.revision)
      plan.warnings.push_back(errors::RollbackLeavesEndedGray{.number = change.number, .key = release.address_text});
  }
  return {};
}

// Returns the release that first had the published content: it follows rollbacks, and restores that have published the
// same content again. Returns 0 if the config is deleted.
Result<ReleaseNumber> find_origin_release(const HistorySource& source, const ConfigAddress& address) {
  TRY(const auto found, source.list_releases(address, {.limit = 100, .cursor = {}}));
  const std::vector<ReleaseInfo>& releases = found.value.items;
  if (releases.empty() || releases.front().deleted) return 0;
  ReleaseNumber origin = releases.front().number;
  for (auto release = releases.begin(); release != releases.end(); ++release) {
    if (release->deleted || release->number != origin) continue;
    if (release->rolled_back_from) {
      origin = *release->rolled_back_from;
    } else if (release->author == "restore") {
      const auto same = std::ranges::find(std::next(release), releases.end(), release->sha256, &ReleaseInfo::sha256);
      if (same != releases.end()) origin = same->number;
    }
  }
  return origin;
}

// For the rollback of a change. A config that was rolled back to the release of that change counts as unchanged, so
// that changes can be undone one after the other. Returns false if the config is already rolled back.
Result<bool> follow_earlier_rollbacks(const HistorySource& source, const ReleaseInfo& after, RollbackItem& item) {
  const Release& current = *item.current;
  if (item.restored ? !current.deleted && current.rolled_back_from == item.restored->number : current.deleted)
    return false;
  TRY(const ReleaseNumber origin, find_origin_release(source, current.address));
  if (origin != (after.deleted ? 0 : after.number)) return true;
  item.changed_since = false;
  item.expected = current.deleted ? 0 : current.revision;
  return true;
}

Task<Result<RollbackPlan>> plan_revision_rollback(ServiceContext& services, const RequestContext& ctx,
                                                  const RollbackTarget& target) {
  const std::string prefix = scope_prefix(target.scope);
  std::vector<state::ConfigChange> changes;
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
    return {};
  }));
  std::erase_if(changes, [&](const state::ConfigChange& change) {
    return is_unlisted(services, *ctx.caller, change.release.address_text) ||
           (change.release.is_secret && !can_list_secret_configs(*ctx.caller));
  });
  RollbackPlan plan;
  CO_TRY(plan.in_progress, co_await list_visible_changes_in_progress(services, ctx));
  for (const Change& change : plan.in_progress) {
    if (change.start_revision == target.revision && edits_rollback_scope(change, target))
      plan.stops.insert(change.number);
  }
  if (!changes.empty() || plan.stops.empty()) CO_TRYV(require_readable(services, ctx, target.revision, changes));
  if (!is_complete) co_return fail(errors::RevisionNotKept{.revision = target.revision});
  CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.min_revision = target.revision}));
  plan.revision = services.view.revision();
  std::vector<view::PackedReleasePtr> latest;
  for (const state::ConfigChange& change : changes) {
    const view::PackedRelease* const found = services.view.find_packed(change.release.address_text);
    if (found == nullptr) co_return fail(errors::ConfigNotFound{.key = change.release.address_text});
    latest.emplace_back(found);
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
      if (item.changed_since && target.change != 0) {
        TRY(const bool needs_rollback, follow_earlier_rollbacks(source, after, item));
        if (!needs_rollback) continue;
      }
      if (ctx.dry_run) TRYV(warn_superseded_changes(source.local_queries(), after, plan));
      TRYV(add_rollback_item(services.limits, std::move(item), bytes, plan));
    }
    return {};
  }));
  co_return plan;
}

// --- the rollback of a change ---

// Returns the changes in the scope that instances have read, the latest first. A restore is left out: it is not what a
// person wants to undo.
Result<std::vector<state::ListedChange>> list_latest_changes(const state::Queries& queries, const RequestContext& ctx,
                                                             const RollbackTarget& target, Timestamp now) {
  using enum ChangeState;
  const std::string prefix = scope_prefix(target.scope);
  const ConfigAddressParts scope = split_config_address(prefix);
  const state::ChangeFilter filter{.scopes = {{std::string(scope.environment), std::string(scope.application)}},
                                   .states = {rolling_out, paused, published, stopped, rolled_back},
                                   .config = is_config_path(target.scope) ? target.scope : "",
                                   .exclude_secrets = !can_list_secret_configs(*ctx.caller),
                                   .now = now};
  TRY(auto found, queries.list_changes(filter, {.limit = 50, .cursor = {}}));
  std::erase_if(found.items, [](const Change& change) { return change.kind == ChangeKind::restore; });
  // A change has the same revision as the one that it was superseded by. Following a publish does not make it later.
  std::ranges::sort(found.items, std::greater(), [](const Change& change) {
    const bool has_followed = is_in_progress(change.state) &&
                              std::ranges::count(change.edits, change.state_revision, &Edit::base_revision) != 0;
    return std::tuple(has_followed ? change.start_revision : change.state_revision, change.state != stopped,
                      !is_in_progress(change.state), change.number);
  });
  return std::move(found.items);
}

// Says why the change needs no rollback, and names a command that goes one step further back in the scope.
Result<Error> describe_undone_change(const HistorySource& source, const RequestContext& ctx, const Change& change,
                                     RollbackTarget target) {
  const Error reason = change.state == ChangeState::stopped || change.first_release_id == 0
                           ? Error(errors::RollbackOfStoppedChange{.number = change.number})
                       : change.state == ChangeState::published && change.kind == ChangeKind::rollback
                           ? Error(errors::RollbackOfRollback{.author = change.author, .number = change.number})
                           : Error(errors::RollbackAlreadyDone{.number = change.number});
  if (is_config_path(target.scope)) {
    const auto origin = find_origin_release(source, ConfigAddress::from_parts(split_config_address(target.scope)));
    if (origin.value_or(0) > 1)
      return Error(reason).with_advice(errors::RollbackFurtherToRelease{.key = target.scope, .release = *origin - 1});
  } else {
    target.scope = change.scope();
    TRY(const auto changes, list_latest_changes(source.local_queries(), ctx, target, change.updated_at));
    for (const Change& earlier : changes) {
      const auto is_in_effect = [&](const Edit& edit) {
        return find_origin_release(source, edit.address) == (edit.remove ? 0 : edit.release_number);
      };
      if (earlier.state == ChangeState::published && earlier.kind != ChangeKind::rollback &&
          std::ranges::all_of(earlier.edits | std::views::take(state::ListedChange::kMaxListedEdits), is_in_effect))
        return Error(reason).with_advice(errors::RollbackFurtherToChange{.number = earlier.number});
    }
  }
  return Error(reason).with_advice(errors::RollbackFurtherByHistory{.scope = target.scope});
}

Task<Result<RollbackPlan>> plan_scope_rollback(ServiceContext& services, const RequestContext& ctx,
                                               const RollbackTarget& target);

// Without a number, the target is the latest change in the scope, and all of it is undone.
Task<Result<RollbackPlan>> plan_change_rollback(ServiceContext& services, const RequestContext& ctx,
                                                const RollbackTarget& target) {
  const Timestamp now = services.clock.wall_time();
  const auto find = [&](const state::Queries& queries) -> Result<state::ChangeDetails> {
    if (target.change != 0) return queries.get_change(target.change, now);
    TRY(const auto latest, list_latest_changes(queries, ctx, target, now));
    if (latest.empty()) return fail(errors::RollbackScopeEmpty{.scope = target.scope});
    return queries.get_change(latest.front().number, now);
  };
  CO_TRY(state::ChangeDetails change, co_await query_state(services, ctx, WorkKind::sql_query, find));
  const errors::ChangeNotFound not_found{.number = change.number};
  CO_TRYV(mask_denial_as_not_found(
      authorize(services, ctx, state::is_draft_like(change.state) ? Permission::read_draft : Permission::read,
                AuditAction::config_rollback, change.audit_target(), change.environment, change.application),
      not_found));
  remove_unreadable_edits(services, *ctx.caller, change);
  if (change.edits.empty()) co_return fail(not_found);
  if (state::is_draft_like(change.state)) co_return fail(errors::RollbackOfUnpublishedChange{.number = change.number});
  if (target.change != 0 && !edits_rollback_scope(change, target))
    co_return fail(errors::RollbackChangeOutsideScope{.number = change.number, .scope = target.scope});

  RollbackTarget part = target;
  // A migration brings the history of the other product, and the latest change of a config is the last one in there.
  if (target.change == 0 && is_config_path(target.scope) && change.state == ChangeState::published) {
    const Edit* const edit = change.find_edit(ConfigAddress::from_parts(split_config_address(target.scope)));
    if (edit != nullptr && is_imported_author(edit->author) && !edit->remove) {
      // After a rollback there, the next one goes further back, and not to the release that was rolled back.
      const auto find_origin = [&](const HistorySource& source) { return find_origin_release(source, edit->address); };
      CO_TRY(const ReleaseNumber origin, co_await query_history(services, ctx, WorkKind::sql_query, find_origin));
      if (origin == 1 && edit->release_number > 1)
        co_return fail(errors::RollbackOfRollback{.author = edit->author, .number = change.number});
      if (origin > 1 && origin != edit->base_release + 1) {
        part.release_number = origin - 1;
        co_return co_await plan_scope_rollback(services, ctx, part);
      }
    }
  }
  if (target.change == 0 && !is_config_path(target.scope) && change.state == ChangeState::published &&
      std::ranges::any_of(change.edits, [](const Edit& edit) { return is_imported_author(edit.author); }))
    co_return fail(errors::RollbackOfMigration{.scope = target.scope, .number = change.number});
  part.change = change.number;
  part.revision = change.published_revision;
  if (target.change == 0 || std::ranges::count(target.scope, '/') < 2) part.scope = change.scope();
  RollbackPlan plan{.revision = services.view.revision()};
  if (is_in_progress(change.state)) {
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the stored change is needed
    plan.in_progress = {change};
    plan.stops = {change.number};
  } else if (change.state == ChangeState::published && (target.change != 0 || change.kind != ChangeKind::rollback)) {
    CO_TRY(plan, co_await plan_revision_rollback(services, ctx, part));
  }
  complete_stops(services, ctx, part, plan);
  if (plan.configs.empty()) {
    CO_TRY(plan.already_undone,
           co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
             return describe_undone_change(source, ctx, change, target);
           }));
  }
  plan.change = std::move(change);
  co_return plan;
}

// --- going back to a time or a release ---

// Includes tombstones.
std::vector<view::PackedReleasePtr> list_latest_releases(const ServiceContext& services, const identity::Caller& caller,
                                                         const RollbackTarget& target) {
  const bool is_single = is_config_path(target.scope);
  auto latest = services.view.list_by_prefix(scope_prefix(target.scope), "", is_single ? 1 : SIZE_MAX,
                                             view::TombstonePolicy::include);
  if (is_single && !latest.empty() && latest.front()->address() != target.scope) return {};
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
    } else {
      if (ctx.dry_run) TRYV(warn_earlier_changes(source.local_queries(), current->address_text, moment, plan));
      if (!is_published_as_of(*current, moment)) {
        TRY(const ReleaseNumber restored_number,
            source.release_number_at(current->address, moment, HistorySource::HistoryGapPolicy::reject));
        TRY(item.restored, load_optional_release(source, current->address, restored_number));
      } else if (current->deleted || current->load_error) {  // an unloadable config must not fail its whole scope
        continue;
      }
    }
    if (release_number != 0 || item.has_changes(ctx)) TRYV(add_rollback_item(limits, std::move(item), bytes, plan));
  }
  return {};
}

// Selects the changes in the scope that have started after `moment`.
Result<> plan_later_changes(const state::Queries& queries, const RollbackTarget& target,
                            const contract::PointInTime& moment, RollbackPlan& plan) {
  for (const Change& change : plan.in_progress) {
    if (!edits_rollback_scope(change, target)) continue;
    TRY(const bool has_started, has_started_as_of(queries, change, moment));
    if (!has_started) plan.stops.insert(change.number);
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
    const ConfigAddressParts parts = split_config_address(entry->address());
    const bool is_visible = caller.has_permission(Permission::read, ConfigAddress::from_parts(parts)) &&
                            !is_unlisted(services, caller, entry->address());
    if (is_visible && (parts.name == name || (stem && config_name_stem(parts.name) == stem)))
      addresses.emplace_back(entry->address());
  }
}

// The other scopes whose configs this scope's instances receive: the default cluster and the shared application. For a
// single config, only those with its name.
std::vector<std::string> inherited_scopes(const ServiceContext& services, const identity::Caller& caller,
                                          const RollbackTarget& target) {
  const std::string prefix = scope_prefix(target.scope);
  const ConfigAddressParts scope = split_config_address(prefix);
  if (scope.application.empty()) return {};
  const std::string environment = std::string(scope.environment) + '/';
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  std::vector<std::string> scopes;
  const bool has_own_cluster = !scope.cluster.empty() && scope.cluster != "default";
  const bool reads_shared = !shared.empty() && scope.application != shared;
  if (has_own_cluster) scopes.push_back(environment + std::string(scope.application) + "/default");
  if (!is_config_path(target.scope)) {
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
                               const std::string& prefix, const std::vector<view::PackedReleasePtr>& configs,
                               const contract::PointInTime& moment, RollbackPlan& plan) {
  TRY(auto changes, source.local_queries().list_name_mapping_changes());
  std::erase_if(changes, [&](const state::NameMappingChange& change) {
    return is_committed_as_of(change.revision, change.changed_at, moment);
  });
  if (changes.empty()) return {};
  const ConfigAddressParts scope = split_config_address(configs.front()->address());
  // With the mappings of a migration, clients read what they read from the old server at any earlier time.
  TRY(const auto imported, source.local_queries().list_imported_releases(prefix));
  const Revision migrated =
      imported.empty() ? 0 : std::ranges::max(imported, {}, &state::ImportedRelease::revision).revision;
  std::set<std::pair<NameMappingKind, std::string>> seen;
  for (const state::NameMappingChange& change : changes) {
    if (change.revision < migrated) continue;
    if (source.deadline().is_expired()) return fail(errors::CompareTimeout{});
    const auto& [kind, name, target] = change.previous_mapping;
    if (!seen.emplace(kind, name).second) continue;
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
  RollbackPlan plan;
  CO_TRY(plan.in_progress, co_await list_visible_changes_in_progress(services, ctx));
  plan.revision = services.view.revision();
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
    if (!is_config_path(target.scope)) TRYV(check_tombstones_retained(source.local_queries(), target.scope, moment));
    const identity::Caller& caller = *ctx.caller;
    if (target.release_number == 0) TRYV(plan_later_changes(source.local_queries(), target, moment, plan));
    TRYV(plan_configs(ctx, services.limits, source, latest, moment, target.release_number, plan));
    for (const auto& [scope, configs] : inherited) {
      RollbackPlan other{.in_progress = plan.in_progress};
      // If that fails, it is not known to be the same.
      const bool is_known = plan_configs(ctx, services.limits, source, configs, moment, 0, other) &&
                            plan_later_changes(source.local_queries(), {.scope = scope}, moment, other);
      if (!is_known || !other.configs.empty() || !other.stops.empty() || !other.warnings.empty())
        plan.warnings.push_back(errors::RollbackLeavesOtherScope{.scope = scope, .to = target.restore_point});
    }
    // The name of a mapping could be that of a secret config.
    if (!should_warn || !can_list_secret_configs(caller)) return {};
    return warn_changed_mappings(caller, source, *mappings, scope_prefix(target.scope), latest, moment, plan);
  }));
  co_return plan;
}

Task<Result<>> preserve_passwords(ServiceContext& services, const RequestContext& ctx, RollbackPlan& plan) {
  const auto replaces_content = [](const RollbackItem& item) {
    return item.restored && item.restored->number != item.current->number;
  };
  if (std::ranges::none_of(plan.configs, replaces_content)) co_return Result<>{};
  co_return co_await run_on_worker(
      services, ctx, WorkKind::parse, [&, keyring = services.keyring](const Deadline& deadline) -> Result<> {
        const state::Queries queries = services.queries.with_deadline(deadline);
        const HistorySource history(*ctx.caller, queries, nullptr, keyring.get(), deadline);
        for (RollbackItem& item : plan.configs) {
          if (deadline.is_expired()) return fail(errors::CompareTimeout{});
          if (!replaces_content(item)) continue;
          TRY(KeptPasswords kept, keep_current_passwords(ctx, history, item.current, item.restored));
          item.restored = std::move(kept.release);
          const std::string& key = item.current->address_text;
          if (item.is_hidden_from(*ctx.caller))
            plan.kept_passwords.push_back(errors::RollbackKeepsHiddenPasswords{.key = key});
          if (!kept.names.empty())
            plan.kept_passwords.push_back(errors::RollbackKeepsPasswords{.key = key, .names = kept.names});
          if (kept.leaves_nothing) plan.refusal = errors::RollbackOnlyPasswords{.key = key, .names = kept.names};
        }
        if (plan.refusal &&
            std::ranges::any_of(plan.configs, [&](const RollbackItem& item) { return item.has_changes(ctx); }))
          plan.refusal.reset();
        return {};
      });
}

}  // namespace

bool is_in_rollback_scope(const RollbackTarget& target, std::string_view address) {
  return is_config_path(target.scope) ? address == target.scope : address.starts_with(scope_prefix(target.scope));
}

Task<Result<RollbackPlan>> plan_rollback(ServiceContext& services, const RequestContext& ctx,
                                         const RollbackTarget& target, std::optional<Revision> previewed) {
  const bool goes_back = !target.restore_point.empty() || target.release_number != 0;
  const int selector_count = int{target.change != 0} + int{target.revision != 0} + int{!target.restore_point.empty()} +
                             int{target.release_number != 0};
  const auto depth = std::ranges::count(target.scope, '/');
  if (selector_count > 1 || (selector_count == 0 && (depth == 0 || depth == 2)) ||
      (goes_back && target.scope.empty()) || (target.release_number != 0 && !is_config_path(target.scope)))
    co_return fail(errors::RollbackTargetInvalid{});
  if (target.scope.empty()) {
    CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_rollback));
  } else {
    CO_TRYV(validate_scope_path(target.scope));
    const std::string prefix = scope_prefix(target.scope);
    const ConfigAddressParts scope = split_config_address(prefix);
    CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::config_rollback, target.scope, scope.environment,
                      scope.application));
  }
  if (previewed) CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.min_revision = *previewed}));
  const auto planner = goes_back              ? plan_scope_rollback
                       : target.revision != 0 ? plan_revision_rollback
                                              : plan_change_rollback;
  CO_TRY(RollbackPlan plan, co_await planner(services, ctx, target));
  if (!plan.change) complete_stops(services, ctx, target, plan);
  if (target.keep_passwords.value_or(true)) CO_TRYV(co_await preserve_passwords(services, ctx, plan));
  co_return plan;
}

}  // namespace cc::service
