#include "server/service/configs/compare.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <utility>

#include "base/text/text.h"
#include "documents/diff/equal_sections.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/key_matching.h"
#include "documents/formats/format.h"
#include "documents/keys/parsed_config.h"
#include "documents/keys/value_kind.h"
#include "documents/promote/promote_text.h"
#include "model/encrypted_content.h"
#include "server/service/authorization.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/promotion/environment_keys.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"
#include "store/state/errors.h"
#include "store/state/queries/page.h"

namespace cc::service {
namespace {

using contract::ConfigDiffKind;
using contract::PointInTime;

// A config in one of the two scopes: its published release or its tombstone.
struct ComparedSide {
  ReleasePtr release;
  bool is_secret = false, is_hidden = false;
  bool can_see = false;  // whether the caller may see its secret contents
};

// The configs with the same name in both scopes. One of them may be null.
struct ConfigPair {
  std::string_view name;  // relative to the scopes; points into an address
  view::PackedReleasePtr left{}, right{};
};

constexpr char kByComparedName = 'd';
// In bytes of contents. A slice takes about a second at most, and other long work has its turn in between.
constexpr std::uint64_t kSliceBudget = 1u << 20, kPairCost = 1000, kParseToReadCostRatio = 32;
constexpr int kSlicesPerPage = 4;

// Includes tombstones, sorted by address. `after` is a name relative to the scope, or "".
std::vector<view::PackedReleasePtr> list_compared_releases(const ServiceContext& services, const RequestContext& ctx,
                                                           const std::string& scope, const std::string& after) {
  std::vector<view::PackedReleasePtr> found;
  if (!is_config_path(scope)) {
    found = list_readable_configs(services.view, *ctx.caller, scope + '/', after.empty() ? "" : scope + '/' + after,
                                  SIZE_MAX, view::TombstonePolicy::include);
  } else if (after.empty() && can_read_prefix(*ctx.caller, scope)) {
    found = services.view.list_by_prefix(scope, "", 1, view::TombstonePolicy::include);
    std::erase_if(found, [&](const view::PackedReleasePtr& first) { return first->address() != scope; });
  }
  const bool lists_secrets = can_list_secret_configs(*ctx.caller);
  std::erase_if(found, [&](const view::PackedReleasePtr& entry) {
    return entry->revision() == 0 || (entry->is_secret() && !lists_secrets);
  });
  return found;
}

std::vector<ConfigPair> pair_by_name(const contract::CompareRequest& request, std::span<view::PackedReleasePtr> left,
                                     std::span<view::PackedReleasePtr> right) {
  const auto first_name = [](std::span<view::PackedReleasePtr> side, const std::string& scope) -> std::string_view {
    if (side.empty()) return "\xff";  // after all names: UTF-8 does not have this byte
    return side.front()->address().substr(scope.size() + (is_config_path(scope) ? 0 : 1));
  };
  const auto take_first = [](std::span<view::PackedReleasePtr>& side) {
    return std::move(std::exchange(side, side.subspan(1)).front());
  };
  std::vector<ConfigPair> pairs;
  while (!left.empty() || !right.empty()) {
    const std::string_view on_left = first_name(left, request.left.scope),
                           on_right = first_name(right, request.right.scope);
    pairs.push_back({.name = std::min(on_left, on_right),
                     .left = on_left <= on_right ? take_first(left) : nullptr,
                     .right = on_right <= on_left ? take_first(right) : nullptr});
  }
  return pairs;
}

ComparedSide current_side(const RequestContext& ctx, const contract::CompareRequest& request,
                          const view::PackedRelease& packed) {
  const ReleasePtr release = packed.unpack();
  const bool can_see = !request.skip_secrets && can_reveal_secret(*ctx.caller, release->address);
  return {.release = release,
          .is_secret = release->is_secret,
          .is_hidden = release->is_secret && !can_see,
          .can_see = can_see};
}

// The release at that time; null when there was none.
Result<ReleasePtr> load_release_at(const HistorySource& source, const ReleasePtr& current, const PointInTime& at) {
  if (is_published_as_of(*current, at)) return current->deleted ? nullptr : current;
  TRY(const ReleaseNumber release_number, source.release_number_at(current->address, at));
  if (release_number == 0) return nullptr;
  TRY(auto release, source.load_release(current->address, release_number));
  return std::move(release.value);
}

// The config as it was at that time. A release from when it was secret stays secret.
Result<ComparedSide> load_side_at(const HistorySource& source, const ComparedSide& current, const PointInTime& at) {
  ComparedSide past = current;
  TRY(past.release, load_release_at(source, current.release, at));
  if (past.release && past.release->is_secret) {
    past.is_secret = true;
    past.is_hidden = !current.can_see;
  }
  return past;
}

KeyDiff to_compared_key(ChangedKey row, bool is_masked) {
  const auto value = [&](std::optional<std::string>& text) {
    return text && is_masked ? std::optional(std::string(kSecretMask)) : std::move(text);
  };
  return {.key = std::move(row.key),
          .left = value(row.before),
          .right = value(row.after),
          .item_name = is_masked ? "" : std::move(row.item_name),
          .moved = row.kind == ChangedKey::Kind::moved};
}

// See compare_keys().
std::optional<std::vector<KeyDiff>> compare_parsed_keys(const ParsedConfig& left, const ParsedConfig& right,
                                                        bool is_secret, const Deadline& deadline, std::string_view mask,
                                                        const KeyMatching::NameNormalizer& naming = {}) {
  // The key of a line is a part of its text.
  if (is_secret && !(can_flatten(left.format()) && can_flatten(right.format()))) return std::nullopt;
  auto changed = diff_keys(left, right, deadline, mask, naming);
  if (!changed) return std::nullopt;
  std::vector<KeyDiff> compared;
  compared.reserve(changed->size());
  for (ChangedKey& entry : *changed)
    compared.push_back(to_compared_key(std::move(entry), is_secret));
  return compared;
}

// nullopt if both are equal, or neither exists.
std::optional<ConfigDiff> compare_configs(ParseCache& parsed, const RequestContext& ctx, const ReleasePtr& left,
                                          const ReleasePtr& right, bool is_secret, bool is_hidden,
                                          const Deadline& deadline, std::string_view mask) {
  if (!left && !right) return std::nullopt;
  ConfigDiff compared{.name = {}};
  if (left) compared.left_release = left->number;
  if (right) compared.right_release = right->number;
  if (!left || !right) {
    compared.kind = left ? ConfigDiffKind::left_only : ConfigDiffKind::right_only;
  } else if (is_hidden) {
    compared.kind = ConfigDiffKind::hidden;
  } else if (left == right ||
             (reveal_content(ctx, *left) == reveal_content(ctx, *right) && left->format == right->format)) {
    return std::nullopt;
  } else if (auto keys = compare_parsed_keys(*parsed.get(left->format, reveal_content(ctx, *left)),
                                             *parsed.get(right->format, reveal_content(ctx, *right)), is_secret,
                                             deadline, mask)) {
    compared.kind = keys->empty() ? ConfigDiffKind::text_changed : ConfigDiffKind::keys_changed;
    compared.keys = *std::move(keys);
  }
  return compared;
}

// Returns the values of `left` that `promoted` replaces. They are always listed, even in pipeline logs, so passwords
// are masked.
std::vector<KeyDiff> diff_environment_keys(ParseCache& parsed, const Release& left, std::string_view content,
                                           std::string_view promoted, const PromotionRules& rules,
                                           const Deadline& deadline) {
  if (!can_flatten(left.format) && (rules.is_secret || is_credential_file(left.address.name, content)))
    return {to_compared_key({.key = left.address.name, .before = "", .after = ""}, true)};
  return compare_parsed_keys(*parsed.get(left.format, content), *parsed.get(left.format, promoted), rules.is_secret,
                             deadline, kSecretMask, rules.name_normalizer())
      .value_or(std::vector<KeyDiff>());
}

// The left release as a promotion would write it to the right. `specific` gets the values that this changes. If it
// cannot be promoted, it is compared as it is.
ReleasePtr apply_target_values(ParseCache& parsed, const RequestContext& ctx, const ReleasePtr& left,
                               const ReleasePtr& right, const std::vector<EnvironmentSpecificKeyPatterns>& keys,
                               const Deadline& deadline, std::vector<KeyDiff>& specific) {
  if (!left || !right || left == right || left->format != right->format) return left;
  const std::string &on_left = reveal_content(ctx, *left), &on_right = reveal_content(ctx, *right);
  if (on_left == on_right) return left;
  const PromotionRules rules{
      .environment_specific_keys = KeyPatterns(environment_specific_key_patterns(keys, right->address.application)),
      .is_secret = left->is_secret || right->is_secret,
      .source_environment = left->address.environment,
      .target_environment = right->address.environment};
  auto promoted = promote_config_text(parsed, left->format, right->address.name, on_left, on_right, rules, deadline);
  if (!promoted || promoted->content == on_left) return left;
  specific = diff_environment_keys(parsed, *left, on_left, promoted->content, rules, deadline);
  auto copy = std::make_shared<Release>(*left);
  copy->content = std::move(promoted->content);
  return copy;
}

// The same value has different ciphertexts in different configs. Returns the left release with those of the right one
// for equal values, if the caller may know which are equal.
ReleasePtr match_encrypted_values(const encryption::Keyring* keyring, const RequestContext& ctx,
                                  const ComparedSide& left, const ComparedSide& right) {
  for (const ComparedSide* const side : {&left, &right}) {
    if (!side->can_see || !side->release || !side->release->revealed_copy || keyring == nullptr ||
        !keyring->has_data_key(side->release->address.environment))
      return left.release;
  }
  if (view::is_same_release(left.release, right.release)) return left.release;
  for (const ComparedSide* const side : {&left, &right}) {
    if (!authorize_secret_reveal(ctx, side->release->address_text, side->release->number)) return left.release;
  }
  auto matched = std::make_shared<Release>(*left.release);
  matched->content =
      encryption::reencrypt_values_for_target(*keyring, left.release->address, reveal_content(ctx, *left.release),
                                              right.release->address, reveal_content(ctx, *right.release));
  return matched;
}

// A ciphertext tells people nothing, and those of match_encrypted_values() are in no release. A text may end in the
// middle of one.
void mask_ciphertexts(std::string& text) {
  std::string masked;
  std::string_view rest = text;
  for (std::size_t start = 0; (start = rest.find(kEncryptedValuePrefix)) != std::string_view::npos;) {
    masked.append(rest.substr(0, start)).append(kSecretMask);
    rest.remove_prefix(
        std::min(rest.find_first_not_of(kEncryptedValueAlphabet, start + kEncryptedValuePrefix.size()), rest.size()));
    if (rest.starts_with(')')) rest.remove_prefix(1);
  }
  text = masked.append(rest);
}

void mask_ciphertexts(std::vector<KeyDiff>& keys) {
  for (KeyDiff& key : keys) {
    if (key.left) mask_ciphertexts(*key.left);
    if (key.right) mask_ciphertexts(*key.right);
    mask_ciphertexts(key.item_name);
  }
}

std::uint64_t size_or_zero(const ReleasePtr& release) {
  return release ? release->content.size() : 0;
}

// `keys`: the patterns of environment-specific keys, if these are ignored. Returns its cost.
Result<std::uint64_t> compare_pair(const encryption::Keyring* keyring, const RequestContext& ctx,
                                   const HistorySource& source, const contract::CompareRequest& request,
                                   const ConfigPair& pair,
                                   const std::optional<std::vector<EnvironmentSpecificKeyPatterns>>& keys,
                                   CompareResponse& out) {
  ComparedSide before, after;
  if (pair.left) {
    TRY(before, load_side_at(source, current_side(ctx, request, *pair.left), request.left.as_of));
  }
  if (pair.right) {
    TRY(after, load_side_at(source, current_side(ctx, request, *pair.right), request.right.as_of));
  }
  const bool is_hidden = before.is_hidden || after.is_hidden, is_secret = before.is_secret || after.is_secret;
  // The end of a page must not tell the size of a hidden content.
  const std::uint64_t size = is_hidden ? 0 : size_or_zero(before.release) + size_or_zero(after.release);
  const std::uint64_t read_cost = kPairCost + size / kParseToReadCostRatio;
  // Encrypted values are environment-specific, which only shows while their ciphertexts differ.
  if (!is_hidden && !keys) before.release = match_encrypted_values(keyring, ctx, before, after);
  if (!is_hidden) strip_common_sections(ctx, before.release, after.release);
  ParseCache parsed;
  ConfigDiff specific{.name = std::string(pair.name), .kind = ConfigDiffKind::keys_changed};
  if (keys && !is_hidden)
    before.release =
        apply_target_values(parsed, ctx, before.release, after.release, *keys, source.deadline(), specific.keys);
  if (!specific.keys.empty()) out.environment_specific.push_back(std::move(specific));
  auto compared = compare_configs(parsed, ctx, before.release, after.release, is_secret, is_hidden, source.deadline(),
                                  keys ? kSecretMask : "");
  if (source.deadline().is_expired()) return fail(errors::CompareTimeout{});
  if (compared) {
    compared->name = pair.name;
    mask_ciphertexts(compared->keys);
    out.configs.push_back(*std::move(compared));
  } else if (before.release) {
    ++out.equal_count;
  }
  if (is_hidden) return read_cost;
  if (!before.release || !after.release || view::is_same_release(before.release, after.release))
    return read_cost + size_or_zero(before.release) + size_or_zero(after.release);
  // Only aliases let a text have more keys than bytes.
  const auto diff_cost = [&](const Release& release) -> std::uint64_t {
    const std::string& content = reveal_content(ctx, release);
    if (!might_have_yaml_aliases(content)) return content.size();
    const ParsedConfigPtr config = parsed.get(release.format, content);
    return config->document() ? measure_document(*config->document()).diff : content.size();
  };
  return read_cost + diff_cost(*before.release) + diff_cost(*after.release);
}

// Fails with not_found for a mistyped name, which would otherwise show no differences. A cluster or config may be
// missing on one side, since the comparison shows that.
Result<> check_scope_exists(const state::Queries& queries, const std::string& scope, bool has_configs,
                            bool other_has_configs) {
  const ConfigAddress parts = ConfigAddress::from_parts(split_config_address(scope_prefix(scope)));
  TRY(const auto environments, queries.list_environments());
  if (std::ranges::find(environments, parts.environment, &Environment::name) == environments.end())
    return fail(errors::UnknownEnvironment{.name = parts.environment});
  if (has_configs || parts.application.empty()) return {};
  TRYV(queries.get_application(parts.application));
  if (other_has_configs || parts.cluster.empty()) return {};
  TRY(const auto clusters, queries.list_clusters(parts.environment, parts.application));
  if (std::ranges::find(clusters, parts.cluster, &ConfigCluster::name) == clusters.end()) {
    return fail(errors::ComparedClusterNotFound{
        .environment = parts.environment, .application = parts.application, .cluster = parts.cluster});
  }
  if (parts.name.empty()) return {};
  return fail(errors::ConfigNotFound{.key = scope});
}

}  // namespace

bool is_config_path(std::string_view scope) {
  return std::ranges::count(scope, '/') >= 3;
}

std::string scope_prefix(const std::string& scope) {
  return scope.empty() || is_config_path(scope) ? scope : scope + '/';
}

Result<> validate_scope_path(const std::string& scope) {
  if (is_config_path(scope)) return validate(ConfigAddress::from_parts(split_config_address(scope)));
  constexpr std::array kLabels{"environment", "application", "cluster"};
  for (std::size_t i = 0; const std::string_view name : split(scope, '/'))
    TRYV(validate_name(name, kLabels.at(i++)));
  return {};
}

std::optional<std::vector<KeyDiff>> compare_keys(ConfigFormat left_format, std::string_view left,
                                                 ConfigFormat right_format, std::string_view right, bool is_secret,
                                                 const Deadline& deadline, std::string_view mask,
                                                 const KeyMatching::NameNormalizer& naming) {
  return compare_parsed_keys(ParsedConfig(left_format, left), ParsedConfig(right_format, right), is_secret, deadline,
                             mask, naming);
}

void strip_common_sections(const RequestContext& ctx, ReleasePtr& left, ReleasePtr& right) {
  if (!left || !right || left == right || left->format != right->format) return;
  const std::string &on_left = reveal_content(ctx, *left), &on_right = reveal_content(ctx, *right);
  if (on_left == on_right) return;
  auto shorter = remove_equal_sections(left->format, on_left, on_right);
  if (!shorter) return;
  const auto replace = [](ReleasePtr& release, std::string content) {
    auto copy = std::make_shared<Release>(*release);
    copy->content = std::move(content);
    release = std::move(copy);
  };
  replace(left, std::move(shorter->front()));
  replace(right, std::move(shorter->back()));
}

Task<Result<CompareResponse>> compare_scopes(ServiceContext& services, const RequestContext& ctx,
                                             contract::CompareRequest request) {
  const CompareSide &left = request.left, &right = request.right;
  for (const CompareSide* scope : {&left, &right}) {
    CO_TRYV(validate_scope_path(scope->scope));
    const std::string text = scope_prefix(scope->scope);
    const ConfigAddressParts parts = split_config_address(text);
    CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_compare, parts.environment,
                                   parts.application, scope->scope));
  }
  const auto depth = [](const CompareSide& scope) { return std::min<long>(std::ranges::count(scope.scope, '/'), 3); };
  if (depth(left) != depth(right)) {
    co_return fail(errors::CompareDifferentKinds{.left = left.scope, .right = right.scope});
  }
  CO_TRY(const std::string after,
         state::decode_cursor({.limit = request.limit.value_or(1), .cursor = request.cursor}, kByComparedName));
  auto on_left = list_compared_releases(services, ctx, left.scope, after);
  auto on_right = list_compared_releases(services, ctx, right.scope, after);
  std::vector<ConfigPair> pairs;
  std::optional<std::vector<EnvironmentSpecificKeyPatterns>> keys;
  CO_TRYV(co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) -> Result<> {
    pairs = pair_by_name(request, on_left, on_right);
    if (request.ignore_environment_keys) {
      TRY(keys, queries.list_environment_key_patterns());
    }
    if (!after.empty()) return {};
    TRYV(check_scope_exists(queries, left.scope, !on_left.empty(), !on_right.empty()));
    TRYV(check_scope_exists(queries, right.scope, !on_right.empty(), !on_left.empty()));
    if (is_config_path(left.scope)) return {};
    TRYV(check_tombstones_retained(queries, left.scope, left.as_of));
    return check_tombstones_retained(queries, right.scope, right.as_of);
  }));

  CompareResponse comparison;
  std::size_t done = 0;
  const auto has_more = [&] {
    const std::size_t listed = std::max(comparison.configs.size(), comparison.environment_specific.size());
    return done < pairs.size() && listed < request.limit.value_or(UINT64_MAX);
  };
  const auto compare_slice = [&, keyring = services.keyring](const HistorySource& source) -> Result<> {
    for (std::uint64_t cost = 0; cost < kSliceBudget && has_more(); ++done) {
      TRY(const std::uint64_t pair_cost,
          compare_pair(keyring.get(), ctx, source, request, pairs[done], keys, comparison));
      cost += pair_cost;
    }
    return {};
  };
  const WorkKind work = depth(left) == 0 ? WorkKind::scan : WorkKind::parse;
  for (int slices = 0; has_more() && (!request.limit || slices < kSlicesPerPage); ++slices)
    CO_TRYV(co_await query_history(services, ctx, work, compare_slice));
  comparison.remaining = pairs.size() - done;
  if (comparison.remaining != 0) comparison.next = state::encode_cursor(kByComparedName, pairs[done - 1].name);
  co_return comparison;
}

}  // namespace cc::service
