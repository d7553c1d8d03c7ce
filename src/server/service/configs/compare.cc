#include "server/service/configs/compare.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>

#include "documents/keys/changed_keys.h"
#include "documents/keys/equal_sections.h"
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
#include "store/state/queries/page.h"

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

// The configs of both places that have one name; one of them may be null.
struct ConfigPair {
  std::string_view name;  // relative to the places; a part of a key
  view::PackedPtr left{}, right{};
};

constexpr char kByComparedName = 'd';
// In bytes of contents. A slice takes about a second at most, and other long work has its turn in between.
constexpr std::uint64_t kCostOfSlice = 1u << 20, kCostOfPair = 1000, kReadForOneParsed = 32;
constexpr int kSlicesOfPage = 4;

bool is_config(std::string_view place) {
  return std::ranges::count(place, '/') >= 3;
}

// With tombstones, in order of key. `after`: a name relative to the place, or "".
std::vector<view::PackedPtr> releases_to_compare(const Context& context, const Call& call, const std::string& place,
                                                 const std::string& after) {
  std::vector<view::PackedPtr> found;
  if (!is_config(place)) {
    found = list_readable(context.view, *call.caller, place + '/', after.empty() ? "" : place + '/' + after, SIZE_MAX,
                          view::Tombstones::include);
  } else if (after.empty() && may_read_all_below(*call.caller, place)) {
    found = context.view.list(place, "", 1, view::Tombstones::include);
    std::erase_if(found, [&](const view::PackedPtr& first) { return first->key() != place; });
  }
  if (call.caller->kind == identity::Caller::Kind::anonymous)
    std::erase_if(found, [](const view::PackedPtr& each) { return each->secret(); });
  return found;
}

std::vector<ConfigPair> pair_by_name(const contract::ComparedPlaces& places, std::span<view::PackedPtr> left,
                                     std::span<view::PackedPtr> right) {
  const auto first_name = [](std::span<view::PackedPtr> side, const std::string& place) -> std::string_view {
    if (side.empty()) return "\xff";  // after all names: UTF-8 does not have this byte
    return side.front()->key().substr(place.size() + (is_config(place) ? 0 : 1));
  };
  const auto take_first = [](std::span<view::PackedPtr>& side) {
    return std::move(std::exchange(side, side.subspan(1)).front());
  };
  std::vector<ConfigPair> pairs;
  while (!left.empty() || !right.empty()) {
    const std::string_view on_left = first_name(left, places.left.place),
                           on_right = first_name(right, places.right.place);
    pairs.push_back({.name = std::min(on_left, on_right),
                     .left = on_left <= on_right ? take_first(left) : nullptr,
                     .right = on_right <= on_left ? take_first(right) : nullptr});
  }
  return pairs;
}

Standing standing_now(const Call& call, const contract::ComparedPlaces& places, const view::PackedRelease& packed) {
  // The same value has different ciphertexts in different configs, but one in all releases of a config. Encrypted
  // values are environment-specific, which only shows while they are encrypted.
  const bool in_clear = !places.ignore_environment_keys && places.left.at.index() == 0 && places.right.at.index() == 0;
  const ReleasePtr release = packed.unpack();
  const bool may_see = !places.skip_secrets && may_reveal(*call.caller, release->key);
  return {.release = in_clear && may_see ? with_values_for(*call.caller, release) : release,
          .is_secret = release->secret || release->with_values != nullptr,
          .is_hidden = release->secret && !may_see,
          .may_see = may_see};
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

std::uint64_t size_or_zero(const ReleasePtr& release) {
  return release ? release->content.size() : 0;
}

// `keys`: the patterns of environment-specific keys, if these are ignored. Returns its cost.
Result<std::uint64_t> compare_pair(const Call& call, const HistorySource& source,
                                   const contract::ComparedPlaces& places, const ConfigPair& pair,
                                   const std::optional<std::vector<EnvironmentKeys>>& keys, Comparison& into) {
  Standing before, after;
  if (pair.left) {
    TRY(before, standing_at(source, standing_now(call, places, *pair.left), places.left.at));
  }
  if (pair.right) {
    TRY(after, standing_at(source, standing_now(call, places, *pair.right), places.right.at));
  }
  const bool is_hidden = before.is_hidden || after.is_hidden, is_secret = before.is_secret || after.is_secret;
  // The end of a page must not tell the size of a hidden content.
  const auto size = [&] { return is_hidden ? 0 : size_or_zero(before.release) + size_or_zero(after.release); };
  const std::uint64_t cost_of_reading = kCostOfPair + size() / kReadForOneParsed;
  if (!is_hidden) leave_out_equal_sections(call, before.release, after.release);
  ComparedConfig specific{.name = std::string(pair.name), .difference = Difference::keys, .left = {}, .right = {}};
  if (keys && !is_hidden)
    before.release = with_values_of_right(call, before.release, after.release, *keys, source.until(), specific.keys);
  if (!specific.keys.empty()) into.environment_specific.push_back(std::move(specific));
  auto compared =
      compare_configs(call, before.release, after.release, is_secret, is_hidden, source.until(), keys ? kMask : "");
  if (source.until().passed()) return fail(errors::CompareTimeout{});
  if (compared) {
    compared->name = pair.name;
    into.configs.push_back(*std::move(compared));
  } else if (before.release) {
    ++into.equal;
  }
  return cost_of_reading + size();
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

void leave_out_equal_sections(const Call& call, ReleasePtr& left, ReleasePtr& right) {
  if (!left || !right || left == right || left->format != right->format) return;
  const std::string &on_left = open_content(call, *left), &on_right = open_content(call, *right);
  if (on_left == on_right) return;
  auto shorter = without_equal_sections(left->format, on_left, on_right);
  if (!shorter) return;
  const auto replace = [](ReleasePtr& release, std::string content) {
    auto copy = std::make_shared<Release>(*release);
    copy->content = std::move(content);
    release = std::move(copy);
  };
  replace(left, std::move(shorter->front()));
  replace(right, std::move(shorter->back()));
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
  CO_TRY(const std::string after,
         state::decode_cursor({.limit = places.limit.value_or(1), .cursor = places.cursor}, kByComparedName));
  auto on_left = releases_to_compare(context, call, left.place, after);
  auto on_right = releases_to_compare(context, call, right.place, after);
  std::vector<ConfigPair> pairs;
  std::optional<std::vector<EnvironmentKeys>> keys;
  CO_TRYV(co_await query_state(context, call, Work::query, [&](const state::Queries& queries) -> Result<> {
    pairs = pair_by_name(places, on_left, on_right);
    if (places.ignore_environment_keys) {
      TRY(keys, queries.environment_keys());
    }
    if (!after.empty()) return {};
    TRYV(check_place_exists(queries, left.place, !on_left.empty(), !on_right.empty()));
    TRYV(check_place_exists(queries, right.place, !on_right.empty(), !on_left.empty()));
    if (is_config(left.place)) return {};
    TRYV(check_has_deleted_configs(queries, left.place, left.at));
    return check_has_deleted_configs(queries, right.place, right.at);
  }));

  Comparison comparison;
  std::size_t done = 0;
  const auto has_more = [&] {
    const std::size_t listed = std::max(comparison.configs.size(), comparison.environment_specific.size());
    return done < pairs.size() && listed < places.limit.value_or(UINT64_MAX);
  };
  const auto compare_slice = [&](const HistorySource& source) -> Result<> {
    for (std::uint64_t cost = 0; cost < kCostOfSlice && has_more(); ++done) {
      TRY(const std::uint64_t of_pair, compare_pair(call, source, places, pairs[done], keys, comparison));
      cost += of_pair;
    }
    return {};
  };
  const Work work = depth(left) == 0 ? Work::scan : Work::parse;
  for (int slices = 0; has_more() && (!places.limit || slices < kSlicesOfPage); ++slices)
    CO_TRYV(co_await query_history(context, call, work, compare_slice));
  comparison.remaining = pairs.size() - done;
  if (comparison.remaining != 0) comparison.next = state::make_cursor(kByComparedName, pairs[done - 1].name);
  co_return comparison;
}

}  // namespace cc::service
