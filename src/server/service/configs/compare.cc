#include "server/service/configs/compare.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "documents/keys/changed_keys.h"
#include "documents/keys/pairing.h"
#include "documents/keys/promote_text.h"
#include "documents/keys/value_kind.h"
#include "server/service/authorization.h"
#include "server/service/configs/environment_keys.h"
#include "server/service/configs/errors.h"
#include "server/service/configs/history_source.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

using contract::Difference;
using contract::Moment;

// A config at one of the two places: its published release, or its tombstone.
struct Standing {
  ReleasePtr release;
  bool is_secret = false, is_hidden = false;
  bool may_see = false;  // whether the caller may see its secret contents
};
using Configs = std::map<std::string, Standing>;  // by name relative to the place

bool is_config(std::string_view place) {
  return std::ranges::count(place, '/') >= 3;
}

// With tombstones.
std::vector<view::PackedPtr> releases_to_compare(const Context& context, const Call& call, const std::string& place) {
  if (!is_config(place)) return list_readable(context.view, *call.caller, place + '/', view::Tombstones::include);
  std::vector<view::PackedPtr> found = context.view.list(place, "", 1, view::Tombstones::include);
  if (!found.empty() && (found.front()->key() != place || !may_read_all_below(*call.caller, place))) found.clear();
  return found;
}

// `in_clear`: encrypted values are decrypted, if the caller may see them. The same value has different ciphertexts in
// different configs, but one ciphertext in all releases of a config.
Configs configs_in(const std::vector<view::PackedPtr>& releases, const Call& call, const std::string& place,
                   bool skips_secrets, bool in_clear) {
  Configs configs;
  for (const view::PackedPtr& packed : releases) {
    ReleasePtr release = packed->unpack();
    if (release->secret && call.caller->kind == identity::Caller::Kind::anonymous) continue;
    const std::string name = is_config(place) ? "" : release->key_text.substr(place.size() + 1);
    const bool may_see = !skips_secrets && may_reveal(*call.caller, release->key);
    const bool secret = release->secret, has_values = release->with_values != nullptr;
    release = in_clear && may_see ? with_values_for(*call.caller, std::move(release)) : std::move(release);
    configs.emplace(name, Standing{.release = std::move(release),
                                   .is_secret = secret || has_values,
                                   .is_hidden = secret && !may_see,
                                   .may_see = may_see});
  }
  return configs;
}

// The release at that time; null when there was none.
Result<ReleasePtr> at_moment(const HistorySource& source, const ReleasePtr& now, const Moment& at) {
  if (was_published_at(*now, at)) return now->deleted ? nullptr : now;
  TRY(const Version version, source.version_at(now->key, at));
  if (version == 0) return nullptr;
  TRY(auto release, source.release(now->key, version));
  return std::move(release.value);
}

// The config as it was at that time. A release from when it was secret stays secret.
Result<Standing> standing_at(const HistorySource& source, const Standing& now, const Moment& at) {
  Standing then = now;
  TRY(then.release, at_moment(source, now.release, at));
  if (then.release && then.release->secret) {
    then.is_secret = true;
    then.is_hidden = !now.may_see;
  }
  return then;
}

ComparedKey compared_key(ChangedKey row, bool is_masked) {
  const auto value = [&](std::optional<std::string>& text) {
    return text && is_masked ? std::optional(std::string(kMask)) : std::move(text);
  };
  return {.key = std::move(row.key),
          .left = value(row.before),
          .right = value(row.after),
          .item = is_masked ? "" : std::move(row.item_name),
          .moved = row.kind == ChangedKey::Kind::moved};
}

// compare_keys(), with the `mask` and `naming` of changed_keys().
std::optional<std::vector<ComparedKey>> masked_keys(Format left_format, std::string_view left, Format right_format,
                                                    std::string_view right, bool is_secret, const Deadline& until,
                                                    std::string_view mask, const Pairing::Naming& naming = {}) {
  // The key of a line is a part of its text.
  if (is_secret && !(has_flat_keys(left_format) && has_flat_keys(right_format))) return std::nullopt;
  auto changed = changed_keys(left_format, left, right_format, right, until, mask, naming);
  if (!changed) return std::nullopt;
  std::vector<ComparedKey> compared;
  for (ChangedKey& each : *changed)
    compared.push_back(compared_key(std::move(each), is_secret));
  return compared;
}

// nullopt if both are equal, or neither exists.
std::optional<ComparedConfig> compare_configs(const Call& call, const ReleasePtr& left, const ReleasePtr& right,
                                              bool is_secret, bool is_hidden, const Deadline& until,
                                              std::string_view mask) {
  if (!left && !right) return std::nullopt;
  ComparedConfig compared{.name = {}};
  if (left) compared.left = left->version;
  if (right) compared.right = right->version;
  if (!left || !right) {
    compared.difference = left ? Difference::left_only : Difference::right_only;
  } else if (is_hidden) {
    compared.difference = Difference::hidden;
  } else if (left == right ||
             (open_content(call, *left) == open_content(call, *right) && left->format == right->format)) {
    return std::nullopt;
  } else if (auto keys = masked_keys(left->format, open_content(call, *left), right->format, open_content(call, *right),
                                     is_secret, until, mask)) {
    compared.difference = keys->empty() ? Difference::text : Difference::keys;
    compared.keys = *std::move(keys);
  }
  return compared;
}

// The values of `left` that `promoted` replaces. They are listed unasked, also in the log of a pipeline, so passwords
// are masked.
std::vector<ComparedKey> specific_keys(const Release& left, std::string_view content, std::string_view promoted,
                                       const PromotionRules& rules, const Deadline& until) {
  if (!has_flat_keys(left.format) && (rules.is_secret || is_credential_file(left.key.name, content)))
    return {compared_key({.key = left.key.name, .before = "", .after = ""}, true)};
  return masked_keys(left.format, content, left.format, promoted, rules.is_secret, until, kMask, rules.naming())
      .value_or(std::vector<ComparedKey>());
}

// The left release as a promotion would write it to the right. `specific` gets the values that this changes. If it
// cannot be promoted, it is compared as it is.
ReleasePtr with_values_of_right(const Call& call, const ReleasePtr& left, const ReleasePtr& right,
                                const std::vector<EnvironmentKeys>& keys, const Deadline& until,
                                std::vector<ComparedKey>& specific) {
  if (!left || !right || left == right || left->format != right->format) return left;
  const std::string &on_left = open_content(call, *left), &on_right = open_content(call, *right);
  if (on_left == on_right) return left;
  const PromotionRules rules{.specific = PropertyPatterns(patterns_for(keys, right->key.application)),
                             .is_secret = left->secret || right->secret,
                             .from = left->key.environment,
                             .to = right->key.environment};
  auto promoted = promote_text(left->format, right->key.name, on_left, on_right, rules, until);
  if (!promoted || promoted->content == on_left) return left;
  specific = specific_keys(*left, on_left, promoted->content, rules, until);
  auto copy = std::make_shared<Release>(*left);
  copy->content = std::move(promoted->content);
  return copy;
}

// `keys`: the patterns of environment-specific keys, if these are ignored.
Result<Comparison> compare_all(const Call& call, const HistorySource& source, const Configs& left,
                               const Moment& left_at, const Configs& right, const Moment& right_at,
                               const std::optional<std::vector<EnvironmentKeys>>& keys) {
  std::map<std::string, std::pair<const Standing*, const Standing*>> names;
  for (const auto& [name, standing] : left)
    names[name].first = &standing;
  for (const auto& [name, standing] : right)
    names[name].second = &standing;
  Comparison comparison;
  for (const auto& [name, sides] : names) {
    if (source.until().passed()) return fail(errors::CompareTimeout{});
    const auto& [left_now, right_now] = sides;
    Standing before, after;
    if (left_now != nullptr) {
      TRY(before, standing_at(source, *left_now, left_at));
    }
    if (right_now != nullptr) {
      TRY(after, standing_at(source, *right_now, right_at));
    }
    ComparedConfig specific{.name = name, .difference = Difference::keys, .left = {}, .right = {}};
    if (keys && !before.is_hidden && !after.is_hidden)
      before.release = with_values_of_right(call, before.release, after.release, *keys, source.until(), specific.keys);
    if (!specific.keys.empty()) comparison.environment_specific.push_back(std::move(specific));
    auto compared = compare_configs(call, before.release, after.release, before.is_secret || after.is_secret,
                                    before.is_hidden || after.is_hidden, source.until(), keys ? kMask : "");
    if (!compared) {
      comparison.equal += before.release ? 1 : 0;
      continue;
    }
    compared->name = name;
    comparison.configs.push_back(*std::move(compared));
  }
  if (source.until().passed()) return fail(errors::CompareTimeout{});
  return comparison;
}

// not_found for a mistyped name, because a place without configs would have no differences. A cluster or a config can
// be missing in one of the places, which the comparison shows.
Result<> check_place_exists(const state::Queries& queries, const std::string& place, bool has_configs,
                            bool other_has_configs) {
  const ConfigKey parts = ConfigKey::of(parts_of(is_config(place) ? place : place + '/'));
  TRY(const auto environments, queries.environments());
  if (std::ranges::find(environments, parts.environment, &Environment::name) == environments.end())
    return fail(errors::UnknownEnvironment{.name = parts.environment});
  if (has_configs || parts.application.empty()) return {};
  TRYV(queries.application(parts.application));
  if (other_has_configs || parts.cluster.empty()) return {};
  TRY(const auto clusters, queries.clusters(parts.environment, parts.application));
  if (std::ranges::find(clusters, parts.cluster, &Cluster::name) == clusters.end()) {
    return fail(errors::ComparedClusterNotFound{
        .environment = parts.environment, .application = parts.application, .cluster = parts.cluster});
  }
  if (parts.name.empty()) return {};
  return fail(errors::ConfigNotFound{.key = place});
}

}  // namespace

Result<> check_place(const std::string& place, const Limits& limits) {
  if (is_config(place)) {
    TRYV(ConfigKey::parse(place));
    return {};
  }
  std::string_view rest = place;
  for (const std::string_view what : {"environment", "application", "cluster"}) {
    const std::size_t slash = rest.find('/');
    TRYV(check_name(rest.substr(0, slash), what, limits.name));
    if (slash == std::string_view::npos) return {};
    rest.remove_prefix(slash + 1);
  }
  return {};
}

std::optional<std::vector<ComparedKey>> compare_keys(Format left_format, std::string_view left, Format right_format,
                                                     std::string_view right, bool is_secret, const Deadline& until) {
  return masked_keys(left_format, left, right_format, right, is_secret, until, "");
}

Task<Result<Comparison>> compare(Context& context, const Call& call, contract::ComparedPlaces places) {
  const ComparedPlace &left = places.left, &right = places.right;
  for (const ComparedPlace* place : {&left, &right}) {
    CO_TRYV(check_place(place->place, context.limits));
    const std::string text = place->place + (is_config(place->place) ? "" : "/");
    const KeyParts parts = parts_of(text);
    if (!call.caller->may_somewhere(Permission::read, parts.environment, parts.application))
      CO_TRYV(authorize(context, call, Permission::read, AuditAction::config_compare, place->place, parts.environment,
                        parts.application));
  }
  const auto depth = [](const ComparedPlace& place) { return std::min<long>(std::ranges::count(place.place, '/'), 3); };
  if (depth(left) != depth(right)) {
    co_return fail(errors::CompareDifferentKinds{.left = left.place, .right = right.place});
  }
  // Encrypted values are environment-specific, which only shows while they are encrypted.
  const bool in_clear = !places.ignore_environment_keys && left.at.index() == 0 && right.at.index() == 0;
  const auto on_left = releases_to_compare(context, call, left.place);
  const auto on_right = releases_to_compare(context, call, right.place);
  Configs before, after;
  std::optional<std::vector<EnvironmentKeys>> keys;
  CO_TRYV(co_await run_on_worker(context, call, Work::query, [&](const Deadline&) {
    before = configs_in(on_left, call, left.place, places.skip_secrets, in_clear);
    after = configs_in(on_right, call, right.place, places.skip_secrets, in_clear);
  }));
  CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) -> Result<> {
    if (places.ignore_environment_keys) {
      TRY(keys, queries.environment_keys());
    }
    TRYV(check_place_exists(queries, left.place, !before.empty(), !after.empty()));
    return check_place_exists(queries, right.place, !after.empty(), !before.empty());
  }));
  co_return co_await query_history(context, call, Work::scan, [&](const HistorySource& source) {
    return compare_all(call, source, before, left.at, after, right.at, keys);
  });
}

}  // namespace cc::service
