#include "server/service/configs/rollback.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/source_selection.h"
#include "model/rollout.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history.h"
#include "server/service/configs/history_source.h"
#include "server/service/configs/old_passwords.h"
#include "server/service/configs/recent_changes.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/apply/mapping_rows.h"
#include "store/state/errors.h"
#include "store/state/gray/gray_periods.h"

namespace cc::service {
namespace {

using contract::RollbackTarget;

constexpr std::size_t kPreviewedConfigs = 1000, kPreviewedKeys = 50, kPreviewedNotes = 100;
constexpr std::size_t kLargestPreviewed = 512u << 10, kPreviewedBytes = 8u << 20;  // of contents that are parsed

// One config of a rollback.
struct Reversal {
  ReleasePtr now;         // may be a tombstone
  ReleasePtr then;        // null: it did not exist
  Revision expected = 0;  // of the config; 0: it must not exist
  bool changed_since = false;
  std::vector<GrayRelease> abandons{};  // also if `then` is the published release

  bool keeps_release() const { return then && !now->deleted && then->version == now->version; }
  bool is_secret() const { return now->secret || (then && then->secret); }
  bool is_hidden_from(const identity::Caller& caller) const { return is_secret() && !may_reveal(caller, now->key); }
  bool changes_for(const Call& call) const { return !abandons.empty() || changes_release_for(call); }
  // Hidden contents are not compared: the result would confirm a guess.
  bool changes_release_for(const Call& call) const {
    if (!then || now->deleted) return then || !now->deleted;
    if (keeps_release()) return false;
    return is_hidden_from(*call.caller) || open_content(call, *then) != open_content(call, *now) ||
           then->format != now->format;
  }
};

struct RollbackPlan {
  Revision revision = 0;  // of the view from which it was made
  std::vector<Reversal> configs{};
  std::vector<GrayRelease> running{};  // the gray releases of all configs
  std::vector<Error> not_undone{};
};

bool names_config(const RollbackTarget& target) {
  return std::ranges::count(target.place, '/') >= 3;
}

// Of the keys in the place; for a config its key.
std::string rollback_prefix(const RollbackTarget& target) {
  return target.place.empty() || names_config(target) ? target.place : target.place + '/';
}

bool is_in_place(const RollbackTarget& target, std::string_view key) {
  return names_config(target) ? key == target.place : key.starts_with(rollback_prefix(target));
}

// With tombstones.
std::vector<view::PackedPtr> newest_release_of(const Context& context, const std::string& key) {
  auto found = context.view.list(key, "", 1, view::Tombstones::include);
  std::erase_if(found, [&](const view::PackedPtr& each) { return each->key() != key; });
  return found;
}

Result<std::vector<GrayRelease>> running_gray_releases(const state::Queries& queries) {
  return queries.gray_releases("", true, {});
}

// requires: `running` is sorted by key
auto gray_releases_of(const std::vector<GrayRelease>& running, const std::string& key) {
  return std::ranges::equal_range(running, key, {}, &GrayRelease::key);
}

bool ends_together(const GrayRelease& one, const GrayRelease& other) {
  return one.name == other.name && one.rule.group == other.rule.group && (one.rule.group != 0 || one.key == other.key);
}

bool has_permission_for(const identity::Caller& caller, Permission permission, std::string_view key) {
  return caller.may(permission, ConfigKey::of(parts_of(key)));
}

// A group that was started by hand needs the permission for all its configs. Any rollback ends a rollout.
bool may_end_group(const identity::Caller& caller, const std::vector<GrayRelease>& running, const GrayRelease& gray) {
  return gray.rule.group == 0 || start_of_rollout(gray.name) ||
         std::ranges::all_of(running, [&](const GrayRelease& each) {
           return each.key == gray.key || !ends_together(gray, each) ||
                  has_permission_for(caller, Permission::publish, each.key);
         });
}

// Selects the gray releases of the config that have begun after `at`, and names the others that differ from then.
Result<> plan_gray_releases(const identity::Caller& caller, const state::Queries& queries, const contract::Moment& at,
                            Reversal& reversal, RollbackPlan& plan) {
  const std::string& key = reversal.now->key_text;
  TRY(auto periods, queries.gray_periods(key));
  std::erase_if(periods, [&](const state::GrayPeriod& each) {
    return !was_made_at(each.revision, each.time, at) ||
           (each.ended != 0 && was_made_at(each.ended, each.ended_time, at));
  });
  for (const GrayRelease& gray : gray_releases_of(plan.running, key)) {
    if (!was_made_at(gray.begun, gray.started, at) && may_end_group(caller, plan.running, gray)) {
      reversal.abandons.push_back(gray);
      continue;
    }
    const auto then = std::ranges::find(periods, gray.begun, &state::GrayPeriod::begun);
    if (then == periods.end() || then->content != gray.content_revision || then->rule != gray.rule)
      plan.not_undone.push_back(errors::RollbackLeavesChangedGray{.name = gray.name, .key = key});
    if (then != periods.end()) periods.erase(then);
  }
  for (const state::GrayPeriod& ended : periods)
    plan.not_undone.push_back(
        errors::RollbackLeavesEndedGray{.name = ended.name, .key = key, .revision = ended.content});
  return {};
}

Result<> add_reversal(const Limits& limits, Reversal reversal, std::uint64_t& bytes, RollbackPlan& plan) {
  bytes += reversal.then ? reversal.then->content.size() : 0;
  if (bytes > limits.transfer) {
    return fail(errors::RollbackTooLarge{.limit = format_size(limits.transfer)},
                boost::json::serialize(boost::json::object{{"limit_bytes", limits.transfer}}));
  }
  plan.configs.push_back(std::move(reversal));
  return {};
}

Result<ReleasePtr> release_or_none(const HistorySource& source, const ConfigKey& key, Version version) {
  if (version == 0) return nullptr;
  TRY(auto found, source.release(key, version));
  return std::move(found.value);
}

Result<> require_readable(Context& context, const Call& call, Revision revision,
                          const std::vector<state::ConfigChange>& changes) {
  const auto is_readable = [&](const state::ConfigChange& change) {
    const KeyParts place = parts_of(change.after.key_text);
    return call.caller->may(Permission::read, place.environment, place.application);
  };
  if (changes.empty()) return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  const auto hidden = std::ranges::find_if_not(changes, is_readable);
  if (hidden == changes.end()) return {};
  const auto refused = authorize(context, call, Permission::publish, AuditAction::config_rollback,
                                 ConfigKey::of(parts_of(hidden->after.key_text)));
  if (std::ranges::none_of(changes, is_readable))
    TRYV(hide_refusal(refused, errors::RevisionWithoutVisibleChange{.revision = revision}));
  return fail(errors::RevisionHasHiddenConfigs{.revision = revision});
}

// Whether the revision has started the gray release. A later content is only undone with `force`.
bool is_undone_with_revision(const identity::Caller& caller, const RollbackTarget& target,
                             const std::vector<GrayRelease>& running, const GrayRelease& gray) {
  if (!is_in_place(target, gray.key) || !has_permission_for(caller, Permission::read, gray.key)) return false;
  if (const auto start = start_of_rollout(gray.name)) return *start == target.revision;
  return gray.begun == target.revision && (target.force || gray.content_revision == target.revision) &&
         may_end_group(caller, running, gray);
}

// A rollback does not start them again.
Result<> name_gray_releases_abandoned_in(const state::Queries& queries, const state::ConfigChange& change,
                                         RollbackPlan& plan) {
  TRY(const auto periods, queries.gray_periods(change.after.key_text));
  for (const state::GrayPeriod& each : periods) {
    if (each.ended != change.after.revision || each.ended_how != AuditAction::gray_abandon) continue;
    plan.not_undone.push_back(
        errors::RollbackLeavesEndedGray{.name = each.name, .key = each.key, .revision = each.content});
  }
  return {};
}

Task<Result<RollbackPlan>> plan_for_revision(Context& context, const Call& call, const RollbackTarget& target) {
  const std::string prefix = rollback_prefix(target);
  std::vector<state::ConfigChange> changes;
  std::vector<GrayRelease> running;
  bool is_complete = false;
  CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) -> Result<> {
    TRY(changes, queries.changes_in(target.revision));
    TRY(const std::uint64_t made, queries.releases_made_in(target.revision, prefix));
    const KeyParts place = parts_of(prefix);
    std::erase_if(changes, [&](const state::ConfigChange& change) {
      const KeyParts parts = parts_of(change.after.key_text);
      return (!place.environment.empty() && parts.environment != place.environment) ||
             (!place.application.empty() && parts.application != place.application);
    });
    is_complete = changes.size() >= made;
    std::erase_if(changes, [&](const auto& change) { return !is_in_place(target, change.after.key_text); });
    TRY(running, running_gray_releases(queries));
    return {};
  }));
  std::vector<GrayRelease> started;
  for (const GrayRelease& gray : running) {
    if (is_undone_with_revision(*call.caller, target, running, gray)) started.push_back(gray);
  }
  if (!changes.empty() || started.empty()) CO_TRYV(require_readable(context, call, target.revision, changes));
  if (!is_complete) co_return fail(errors::RevisionNotKept{.revision = target.revision});
  CO_TRYV(co_await await_consistency(context, call.session, call.deadline, {.min_revision = target.revision}));
  RollbackPlan plan{.revision = context.view.revision(), .running = std::move(running)};
  std::vector<view::PackedPtr> newest;
  for (const state::ConfigChange& change : changes) {
    const auto found = newest_release_of(context, change.after.key_text);
    if (found.empty()) co_return fail(errors::ConfigNotFound{.key = change.after.key_text});
    newest.push_back(found.front());
  }
  // The part of the revision that has no releases yet.
  for (const GrayRelease& gray : started) {
    if (const ReleasePtr now = context.view.find(gray.key))
      plan.configs.push_back({.now = now, .then = now, .expected = now->revision, .abandons = {gray}});
  }
  CO_TRYV(co_await query_history(context, call, Work::query, [&](const HistorySource& source) -> Result<> {
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < changes.size(); ++i) {
      const ReleaseInfo& after = changes[i].after;
      Reversal reversal{.now = newest[i]->unpack(), .then = nullptr};
      // A restore has replaced the version with the previous number, which only the archive can have.
      Version version = changes[i].before;
      if (after.author != "restore") {
        TRY(version, source.version_at(reversal.now->key, Revision{target.revision - 1}));
      }
      TRY(reversal.then, release_or_none(source, reversal.now->key, version));
      const ReleaseInfo& replaced = target.force ? static_cast<const ReleaseInfo&>(*reversal.now) : after;
      reversal.expected = replaced.deleted ? 0 : replaced.revision;
      reversal.changed_since = reversal.now->revision != target.revision;
      if (call.dry_run) TRYV(name_gray_releases_abandoned_in(source.here(), changes[i], plan));
      TRYV(add_reversal(context.limits, std::move(reversal), bytes, plan));
    }
    return {};
  }));
  co_return plan;
}

// With tombstones.
std::vector<view::PackedPtr> newest_releases_in(const Context& context, const RollbackTarget& target) {
  if (names_config(target)) return newest_release_of(context, target.place);
  return context.view.list(rollback_prefix(target), "", std::numeric_limits<std::size_t>::max(),
                           view::Tombstones::include);
}

// Takes the configs back to `at`, or to `version` unless that is 0.
Result<> plan_configs(const Call& call, const Limits& limits, const HistorySource& source,
                      const std::vector<view::PackedPtr>& newest, const contract::Moment& at, Version version,
                      RollbackPlan& plan) {
  std::uint64_t bytes = 0;
  for (const view::PackedPtr& packed : newest) {
    if (source.until().passed()) return fail(errors::CompareTimeout{});
    const ReleasePtr now = packed->unpack();
    Reversal reversal{.now = now, .then = now, .expected = now->deleted ? 0 : now->revision};
    if (version != 0) {
      TRY(reversal.then, release_or_none(source, now->key, version));
      for (const GrayRelease& gray : gray_releases_of(plan.running, now->key_text)) {
        if (start_of_rollout(gray.name)) reversal.abandons.push_back(gray);
      }
    } else {
      TRYV(plan_gray_releases(*call.caller, source.here(), at, reversal, plan));
      if (!was_published_at(*now, at)) {
        TRY(const Version then, source.version_at(now->key, at, HistorySource::Restores::refuse));
        TRY(reversal.then, release_or_none(source, now->key, then));
      } else if (now->deleted) {
        continue;
      }
    }
    if (reversal.changes_for(call)) TRYV(add_reversal(limits, std::move(reversal), bytes, plan));
  }
  return {};
}

// Adds the configs of a cluster that have this name, in any format that is merged with it.
void add_namesakes(const Context& context, const identity::Caller& caller, const std::string& cluster,
                   std::string_view name, std::vector<std::string>& keys) {
  const auto stem = source_stem(name);
  const auto found = context.view.list(cluster + '/' + std::string(stem.value_or(name)), "",
                                       std::numeric_limits<std::size_t>::max(), view::Tombstones::include);
  for (const view::PackedPtr& each : found) {
    const std::string_view other = parts_of(each->key()).name;
    const bool is_visible = has_permission_for(caller, Permission::read, each->key()) &&
                            !(each->secret() && caller.kind == identity::Caller::Kind::anonymous);
    if (is_visible && (other == name || (stem && source_stem(other) == stem))) keys.emplace_back(each->key());
  }
}

// The other places whose configs the instances of this one get: the default cluster, and the shared application. For
// one config, those of its name in them.
std::vector<std::string> places_also_read(const Context& context, const identity::Caller& caller,
                                          const RollbackTarget& target) {
  const std::string prefix = rollback_prefix(target);
  const KeyParts place = parts_of(prefix);
  if (place.application.empty()) return {};
  const std::string environment = std::string(place.environment) + '/';
  const std::string& shared = context.directory->policy().shared_application;
  std::vector<std::string> places;
  const bool has_own_cluster = !place.cluster.empty() && place.cluster != "default";
  const bool reads_shared = !shared.empty() && place.application != shared;
  if (has_own_cluster) places.push_back(environment + std::string(place.application) + "/default");
  if (!names_config(target)) {
    if (reads_shared) places.push_back(environment + shared);
    return places;
  }
  if (reads_shared && has_own_cluster) places.push_back(environment + shared + '/' + std::string(place.cluster));
  if (reads_shared) places.push_back(environment + shared + "/default");
  std::vector<std::string> keys;
  for (const std::string& cluster : places)
    add_namesakes(context, caller, cluster, place.name, keys);
  return keys;
}

// Whether a mapping with this target leads clients to one of the configs.
bool maps_to_any(MappingKind kind, std::string_view target, const std::vector<view::PackedPtr>& configs) {
  return std::ranges::any_of(configs, [&](const view::PackedPtr& config) {
    const KeyParts parts = parts_of(config->key());
    switch (kind) {
      case MappingKind::nacos_namespace:
        return target == parts.environment;
      case MappingKind::nacos_group:
        return target == parts.application;
      case MappingKind::nacos_data_id:
        return target == parts.name;
      case MappingKind::spring_label:
        return target == parts.cluster || (is_default_branch(target) && parts.cluster == "default");
      case MappingKind::consul_datacenter:
        break;
    }
    return true;
  });
}

// Whether a mapping for a part of a group, if it is one, is about one of the configs.
bool divides_any(const NameMappings& now, const Mapping& mapping, const std::vector<view::PackedPtr>& configs) {
  const auto part = group_part_of(mapping.kind, mapping.name);
  return part && std::ranges::any_of(configs, [&](const view::PackedPtr& config) {
           const KeyParts parts = parts_of(config->key());
           return matches_wildcards(part->pattern, parts.name) && now.may_lead_to(part->group, parts.application);
         });
}

// Mappings are for all environments, so a rollback of one leaves them.
Result<> name_changed_mappings(const identity::Caller& caller, const HistorySource& source, const NameMappings& now,
                               const std::vector<view::PackedPtr>& configs, const contract::Moment& at,
                               RollbackPlan& plan) {
  TRY(const auto changes, source.here().mapping_changes());
  const KeyParts place = parts_of(configs.front()->key());
  std::set<std::pair<MappingKind, std::string>> seen;
  for (const state::MappingChange& change : changes) {
    if (source.until().passed()) return fail(errors::CompareTimeout{});
    const auto& [kind, name, target] = change.before;
    if (was_made_at(change.revision, change.time, at) || !seen.emplace(kind, name).second) continue;
    const std::string before = target.empty() ? name : target, after = now.target_of(kind, name);
    if (before == after || !(maps_to_any(kind, before, configs) || maps_to_any(kind, after, configs) ||
                             divides_any(now, change.before, configs)))
      continue;
    if (target.empty()) {
      plan.not_undone.push_back(errors::RollbackLeavesNewMapping{.kind = to_string(kind), .name = name});
      continue;
    }
    const bool is_visible =
        caller.may(Permission::read, kind == MappingKind::nacos_namespace ? target : place.environment,
                   kind == MappingKind::nacos_group ? target : place.application);
    plan.not_undone.push_back(errors::RollbackLeavesChangedMapping{
        .kind = to_string(kind), .name = name, .target = is_visible ? std::string_view(target) : kMask});
  }
  return {};
}

Task<Result<RollbackPlan>> plan_for_place(Context& context, const Call& call, const RollbackTarget& target) {
  contract::Moment at;
  if (target.version == 0) {
    CO_TRY(at, contract::parse_moment(target.to));
    // The current second is not in the future, although its end is.
    if (was_made_at(context.view.revision() + 1, context.clock.wall() + std::chrono::seconds(1), at))
      co_return fail(errors::RollbackToFuture{.to = target.to});
  }
  RollbackPlan plan{.revision = context.view.revision()};
  const auto newest = newest_releases_in(context, target);
  if (newest.empty()) co_return fail(errors::RollbackPlaceEmpty{.place = target.place});
  const bool names_rest = call.dry_run && target.version == 0;
  std::map<std::string, std::vector<view::PackedPtr>> also_read;
  if (names_rest) {
    for (const std::string& place : places_also_read(context, *call.caller, target))
      also_read[place] = newest_releases_in(context, {.place = place});
  }
  const auto mappings = context.mappings;
  const Work work = target.place.contains('/') ? Work::query : Work::scan;
  CO_TRYV(co_await query_history(context, call, work, [&](const HistorySource& source) -> Result<> {
    if (!names_config(target)) TRYV(check_has_deleted_configs(source.here(), target.place, at));
    const identity::Caller& caller = *call.caller;
    TRY(plan.running, running_gray_releases(source.here()));
    TRYV(plan_configs(call, context.limits, source, newest, at, target.version, plan));
    for (const auto& [place, configs] : also_read) {
      RollbackPlan other{.running = plan.running};
      // If that fails, it is not known to be the same.
      const bool is_known = plan_configs(call, context.limits, source, configs, at, 0, other).has_value();
      if (!is_known || !other.configs.empty() || !other.not_undone.empty())
        plan.not_undone.push_back(errors::RollbackLeavesOtherPlace{.place = place, .to = target.to});
    }
    // The name of a mapping could be that of a secret config.
    if (!names_rest || caller.kind == identity::Caller::Kind::anonymous) return {};
    return name_changed_mappings(caller, source, *mappings, newest, at, plan);
  }));
  co_return plan;
}

Task<Result<>> keep_passwords_in(Context& context, const Call& call, RollbackPlan& plan) {
  const auto replaces_content = [](const Reversal& reversal) {
    return reversal.then && !reversal.now->deleted && !reversal.keeps_release();
  };
  // Whether the passwords can be kept depends on whether they differ, which would confirm a guess.
  for (const Reversal& reversal : plan.configs) {
    if (replaces_content(reversal) && reversal.is_hidden_from(*call.caller))
      CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::config_rollback, reversal.now->key));
  }
  co_return co_await on_worker(context, call, Work::parse, [&](const Deadline& until) -> Result<> {
    for (Reversal& reversal : plan.configs) {
      if (until.passed()) return fail(errors::CompareTimeout{});
      if (!replaces_content(reversal)) continue;
      TRY(reversal.then, with_current_passwords(call, reversal.now, reversal.then, until));
    }
    return {};
  });
}

Task<Result<RollbackPlan>> plan_rollback(Context& context, const Call& call, const RollbackTarget& target,
                                         std::optional<Revision> previewed) {
  const int given = int{target.revision != 0} + int{!target.to.empty()} + int{target.version != 0};
  if (given != 1 || (target.revision == 0 && (target.place.empty() || target.force)) ||
      (target.version != 0 && !names_config(target)))
    co_return fail(errors::RollbackTargetInvalid{});
  if (target.place.empty()) {
    CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::config_rollback));
  } else {
    CO_TRYV(check_place(target.place, context.limits));
    const std::string prefix = rollback_prefix(target);
    const KeyParts place = parts_of(prefix);
    CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_rollback, target.place, place.environment,
                      place.application));
  }
  if (previewed)
    CO_TRYV(co_await await_consistency(context, call.session, call.deadline, {.min_revision = *previewed}));
  CO_TRY(RollbackPlan plan,
         co_await (target.revision != 0 ? plan_for_revision : plan_for_place)(context, call, target));
  if (target.keep_passwords) CO_TRYV(co_await keep_passwords_in(context, call, plan));
  co_return plan;
}

Result<log::PublishConfigs::One> command_for_reversal(const Call& call, const Reversal& reversal, ContentPolicy policy,
                                                      const sealing::Keyring* keyring, const Deadline& until) {
  const ConfigKey& key = reversal.now->key;
  log::PublishConfigs::One one;
  put(key, *one.mutable_key());
  put(Expected(reversal.expected), *one.mutable_expected());
  for (const GrayRelease& gray : reversal.abandons)
    one.add_abandon_gray(gray.begun);
  if (!reversal.then) {
    one.set_remove(true);
    return one;
  }
  const Release& release = *reversal.then;
  put_type(release, one);
  if (reversal.keeps_release()) {
    one.set_same_as(reversal.now->revision);
  } else {
    TRYV(check_schemas_of_rollback(call, policy, release, until));
  }
  const std::string& content = open_for_check(call, release, policy);
  put_content(keyring, key, policy.secret, content,
              {.md5 = release.md5, .sha256 = release.sha256, .schemas = policy.newest_schema()}, one);
  // A config that has become secret stays secret.
  if (release.secret) one.set_secret(true);
  one.set_rolled_back_from(release.version);
  return one;
}

Task<Result<log::Outcome>> propose_rollback(Context& context, const Call& call, const contract::Rollback& wanted,
                                            const RollbackPlan& plan) {
  const RollbackTarget& target = wanted.target;
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(wanted.comment);
  publishing.set_action(std::string(to_string(AuditAction::config_rollback)));
  const auto require_unchanged = [&](std::string text, bool is_prefix) {
    log::PublishConfigs::Read& read = *publishing.add_reads();
    read.set_text(std::move(text));
    read.set_prefix(is_prefix);
    read.set_revision(wanted.previewed.value_or(plan.revision));
  };
  if (target.revision == 0) require_unchanged(rollback_prefix(target), !names_config(target));
  std::vector<ContentPolicy> policies;  // copies, since the view may only be used on this thread
  for (const Reversal& reversal : plan.configs) {
    const ConfigKey& key = reversal.now->key;
    CO_TRYV(authorize(context, call, reversal.then ? Permission::publish : Permission::remove,
                      AuditAction::config_rollback, key));
    for (const GrayRelease& gray : reversal.abandons) {
      if (gray.begun > wanted.previewed.value_or(gray.begun))
        co_return fail(errors::RollbackPreviewOutdated{.key = gray.key});
    }
    policies.push_back(content_policy(context, key, reversal.is_secret()));
    if (target.revision != 0 && wanted.previewed) require_unchanged(reversal.now->key_text, false);
  }
  CO_TRYV(
      co_await on_worker(context, call, Work::parse, [&, keyring = context.keyring](const Deadline& until) -> Result<> {
        for (std::size_t i = 0; i < policies.size(); ++i) {
          TRY(*publishing.add_configs(),
              command_for_reversal(call, plan.configs[i], std::move(policies[i]), keyring.get(), until));
        }
        return {};
      }));
  skip_unchanged(context, call, publishing);
  // A release is equal to itself, which tells nothing of a hidden content.
  for (log::PublishConfigs::One& one : *publishing.mutable_configs()) {
    if (one.same_as() != 0) one.set_always(false);
  }
  auto outcome = co_await propose(context, call, std::move(command));
  const bool force_helps = !target.force && std::ranges::any_of(plan.configs, &Reversal::changed_since);
  if (!outcome && outcome.error().code == Code::conflict && force_helps)
    co_return fail(std::move(outcome).error().with_advice(errors::RollbackWithForce{}));
  co_return outcome;
}

// The content that the preview shows as undone: that of a gray release if the published one stays.
ReleasePtr undone_by(const Call& call, const Reversal& reversal) {
  if (reversal.changes_release_for(call) || !reversal.now->gray) return reversal.now;
  const ReleasePtr gray = reversal.now->gray->find(reversal.abandons.front().name);
  return gray ? gray : reversal.now;
}

Result<> summarize_plan(const Call& call, const RollbackPlan& plan, const Deadline& until,
                        contract::RollbackPreview& preview) {
  std::size_t room = kPreviewedBytes;
  for (const Reversal& reversal : plan.configs) {
    if (until.passed()) return fail(errors::CompareTimeout{});
    if (!reversal.changes_for(call)) continue;
    const Release& now = *reversal.now;
    const ReleasePtr undone = undone_by(call, reversal);
    const bool is_hidden = (reversal.is_secret() || undone->secret) && !may_reveal(*call.caller, now.key);
    contract::ConfigSummary summary = summary_of_versions(now.key_text, now.deleted ? 0 : now.version,
                                                          reversal.then ? reversal.then->version : 0, is_hidden);
    summary.changed_since = reversal.changed_since;
    const bool is_listed = ++preview.config_count <= kPreviewedConfigs;
    if (!is_hidden && !now.deleted && reversal.then) {
      const std::size_t limit = std::min(kLargestPreviewed, room);
      const std::uint64_t bytes = parsing_cost(undone->format, open_content(call, *undone), limit) +
                                  parsing_cost(reversal.then->format, open_content(call, *reversal.then), limit);
      if (bytes <= limit) {
        room -= bytes;
        if (is_listed)
          summarize_keys(call, *undone, *reversal.then, reversal.is_secret() || undone->secret, kPreviewedKeys,
                         summary);
        if (!reversal.keeps_release())
          std::ranges::move(warnings_of_old_passwords(call, now, *reversal.then),
                            std::back_inserter(preview.old_passwords));
      } else if (!reversal.keeps_release()) {
        preview.not_undone.push_back(errors::RollbackPasswordsNotCompared{.key = now.key_text});
      }
    }
    if (is_listed) preview.configs.push_back(std::move(summary));
  }
  return {};
}

// With the other members of their groups, as far as the caller may read them.
std::vector<contract::GrayToAbandon> gray_releases_ended_by(const identity::Caller& caller, const RollbackPlan& plan) {
  std::set<std::pair<std::string, std::string>> alone;
  std::set<std::pair<std::uint64_t, std::string>> groups;
  for (const Reversal& reversal : plan.configs) {
    for (const GrayRelease& gray : gray_releases_of(plan.running, reversal.now->key_text)) {
      const bool is_selected = std::ranges::count(reversal.abandons, gray.begun, &GrayRelease::begun) != 0;
      const bool with_group = is_selected || start_of_rollout(gray.name);
      if (with_group || !reversal.then) alone.emplace(gray.key, gray.name);
      if (with_group && gray.rule.group != 0) groups.emplace(gray.rule.group, gray.name);
    }
  }
  std::vector<contract::GrayToAbandon> ended;
  for (const GrayRelease& gray : plan.running) {
    if ((alone.contains({gray.key, gray.name}) || groups.contains({gray.rule.group, gray.name})) &&
        has_permission_for(caller, Permission::read, gray.key))
      ended.push_back({.key = gray.key, .name = gray.name});
  }
  return ended;
}

Result<> name_deleted_applications(const state::Queries& queries, RollbackPlan& plan) {
  std::set<std::string> names;
  for (const Reversal& reversal : plan.configs) {
    const std::string& name = reversal.now->key.application;
    if (!reversal.now->deleted || !reversal.then || !names.insert(name).second) continue;
    auto found = queries.application(name);
    if (found) continue;
    if (found.error().code != Code::not_found) return fail(std::move(found).error());
    plan.not_undone.push_back(errors::RollbackLeavesDeletedApplication{.name = name});
  }
  return {};
}

Result<std::vector<ChangeRequest>> scheduled_requests(const state::Queries& queries, const state::Visible& visible) {
  std::vector<ChangeRequest> scheduled;
  PageRequest page{.limit = PageRequest::kMaxItems, .cursor = {}};
  do {
    TRY(auto found, queries.change_requests({}, page, visible));
    std::ranges::copy_if(found.items, std::back_inserter(scheduled),
                         [](const ChangeRequest& each) { return each.due.has_value(); });
    page.cursor = std::move(found.next);
  } while (!page.cursor.empty());
  return scheduled;
}

// Names the scheduled publishes in the place; without a place, in the applications of the rollback. A request cannot be
// published once one of its configs has a newer release, so these are left out.
void name_schedules(const Context& context, const Call& call, const RollbackTarget& target, const RollbackPlan& plan,
                    const std::vector<ChangeRequest>& scheduled, contract::RollbackPreview& preview) {
  std::set<std::string> released;
  std::set<std::pair<std::string, std::string>> applications;
  for (const Reversal& reversal : plan.configs) {
    if (reversal.changes_release_for(call)) released.insert(reversal.now->key_text);
    applications.emplace(reversal.now->key.environment, reversal.now->key.application);
  }
  std::set<std::pair<std::uint64_t, Revision>> stopped;  // requests and their contents
  for (const contract::GrayToAbandon& ended : preview.abandons) {
    for (const GrayRelease& gray : gray_releases_of(plan.running, ended.key)) {
      if (gray.name == ended.name) stopped.emplace(gray.change_request, gray.reviewed);
    }
  }
  const auto is_affected = [&](const ProposedConfig& config) {
    return target.place.empty() ? applications.contains({config.key.environment, config.key.application})
                                : is_in_place(target, config.key.to_string());
  };
  const auto keeps_base = [&](const ProposedConfig& config) {
    const std::string key = config.key.to_string();
    const auto newest = newest_release_of(context, key);
    const Revision base = newest.empty() || newest.front()->deleted() ? 0 : newest.front()->revision();
    return base == config.base_revision && !released.contains(key);
  };
  for (const ChangeRequest& request : scheduled) {
    if (stopped.contains({request.number, request.revision})) {
      preview.not_undone.push_back(errors::RollbackLeavesRequest{.number = request.number});
    } else if (std::ranges::any_of(request.configs, is_affected) && std::ranges::all_of(request.configs, keeps_base)) {
      preview.not_undone.push_back(
          errors::RollbackLeavesSchedule{.number = request.number, .time = format_time(request.due.value_or(Wall{}))});
    }
  }
}

void limit_notes(std::vector<Error>& notes) {
  if (notes.size() <= kPreviewedNotes) return;
  const std::size_t more = notes.size() - kPreviewedNotes;
  notes.resize(kPreviewedNotes);
  notes.push_back(errors::RollbackLeavesMore{.count = more});
}

}  // namespace

Task<Result<contract::RollbackPreview>> preview_rollback(Context& context, const Call& call, RollbackTarget target) {
  Call dry = call;
  dry.dry_run = true;
  CO_TRYV(authorize_somewhere(context, dry, Permission::read, AuditAction::config_rollback));
  // A node that is behind would find nothing to roll back.
  CO_TRYV(co_await await_consistency(context, call.session, call.deadline, {.strong = true}));
  CO_TRY(RollbackPlan plan, co_await plan_rollback(context, dry, target, std::nullopt));
  std::vector<ChangeRequest> scheduled;
  CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) -> Result<> {
    TRY(scheduled, scheduled_requests(queries, visible_to(call, Permission::read_draft)));
    return name_deleted_applications(queries, plan);
  }));
  contract::RollbackPreview preview{.revision = plan.revision, .not_undone = std::move(plan.not_undone)};
  CO_TRYV(co_await on_worker(context, call, Work::parse, [&](const Deadline& until) -> Result<> {
    TRYV(summarize_plan(call, plan, until, preview));
    preview.abandons = gray_releases_ended_by(*call.caller, plan);
    return {};
  }));
  // Without a config, a note would mean that instances do not read what they read then.
  if (preview.config_count != 0) name_schedules(context, call, target, plan, scheduled, preview);
  limit_notes(preview.not_undone);
  limit_notes(preview.old_passwords);
  for (contract::ConfigSummary& config : preview.configs) {
    if (config.right) config.gray_releases = gray_release_names(context, config.name);
    for (const auto& ended : std::ranges::equal_range(preview.abandons, config.name, {}, &contract::GrayToAbandon::key))
      std::erase(config.gray_releases, ended.name);
  }
  const contract::Rollback wanted{.target = std::move(target)};
  if (auto outcome = co_await propose_rollback(context, dry, wanted, plan); !outcome)
    preview.refusal = std::move(outcome).error();
  co_return preview;
}

Task<Result<Change>> roll_back_configs(Context& context, const Call& call, contract::Rollback wanted) {
  const std::string prefix = rollback_prefix(wanted.target);
  const KeyParts place = parts_of(prefix);
  CO_TRYV(authorize_somewhere(context, call, Permission::publish, AuditAction::config_rollback, place.environment,
                              place.application));
  CO_TRYV(check_text(context.limits, wanted.comment, "comment"));
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  do {
    CO_TRY(const RollbackPlan plan, co_await plan_rollback(context, call, wanted.target, wanted.previewed));
    outcome = co_await propose_rollback(context, call, wanted, plan);
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome));
}

Task<Result<ChangeRequestDone>> open_rollback_request(Context& context, const Call& call,
                                                      contract::RollbackRequest wanted) {
  constexpr auto kAction = AuditAction::change_request_open;
  CO_TRYV(authorize_somewhere(context, call, Permission::edit_draft, kAction));
  CO_TRY(const RollbackPlan plan, co_await plan_rollback(context, call, wanted.target, wanted.previewed));
  ChangeRequestChange change{.title = std::move(wanted.title), .description = std::move(wanted.description)};
  if (!wanted.reviewers.empty()) change.reviewers = std::move(wanted.reviewers);
  for (const Reversal& reversal : plan.configs) {
    if (!reversal.changes_for(call)) continue;
    const ReleasePtr& then = reversal.then;
    const Revision previewed = wanted.previewed.value_or(std::numeric_limits<Revision>::max());
    const auto is_newer = [&](const GrayRelease& gray) { return gray.begun > previewed; };
    if (reversal.now->revision > previewed || std::ranges::any_of(reversal.abandons, is_newer))
      co_return fail(errors::RollbackPreviewOutdated{.key = reversal.now->key_text});
    WantedConfig& config = change.configs.emplace_back(
        WantedConfig{.key = reversal.now->key, .remove = !then, .expected = reversal.expected, .may_be_empty = true});
    // The mark lets it pass without steps. A deletion has no earlier version, so it names the one that it undoes.
    config.rolled_back_from = then ? then->version : reversal.now->version;
    for (const GrayRelease& gray : reversal.abandons) {
      // Each rollback ends a rollout.
      if (!start_of_rollout(gray.name)) config.abandons.push_back(gray.name);
    }
    if (!then) continue;
    // The author of a change request sees its contents.
    if (reversal.is_secret()) CO_TRYV(authorize(context, call, Permission::reveal, kAction, config.key));
    config.content = open_content(call, *then);
    config.format = then->format;
    if (then->secret) config.secret = true;
  }
  co_return co_await put_change_request(context, call, std::move(change));
}

}  // namespace cc::service
