#include "server/service/history/recent_changes.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "documents/diff/abbreviate_values.h"
#include "documents/diff/diff_budget.h"
#include "server/service/authorization.h"
#include "server/service/configs/compare.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"
#include "store/state/queries/recent_changes.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxRecentChanges = 100, kMaxListedScopes = 10, kMaxKeysPerChange = 5;

state::RecentChangeFilter make_change_filter(const identity::Caller& caller,
                                             const contract::RecentChangesQuery& query) {
  state::RecentChangeFilter filter{.scopes = {},
                                   .since = query.since,
                                   .until = query.until,
                                   .author = query.author,
                                   .emergency_only = query.emergency,
                                   .exclude_secrets = !can_list_secret_configs(caller)};
  const auto intersect = [](const std::string& readable, const std::string& requested) -> std::optional<std::string> {
    if (readable.empty()) return requested;
    return requested.empty() || requested == readable ? std::optional(readable) : std::nullopt;
  };
  for (const auto& scope : readable_scopes(caller)) {
    const auto environment = intersect(scope.first, query.environment);
    const auto application = intersect(scope.second, query.application);
    if (environment && application) filter.scopes.emplace(*environment, *application);
  }
  return filter;
}

contract::ConfigDiffSummary summarize_config_change(const RequestContext& ctx, const encryption::Keyring* keyring,
                                                    DiffBudget& budget, const state::ChangedConfig& config) {
  const bool is_hidden = config.is_secret && !authorize_metadata_reveal(
                                                 ctx, ConfigAddress::from_parts(split_config_address(config.address)));
  auto summary =
      make_config_diff_summary(config.address, config.old_release_number, config.new_release_number, is_hidden);
  summary.superseded = config.superseded;
  if (is_hidden || !config.before || !config.after) return summary;
  auto before = encryption::decrypt_release(keyring, config.before);
  auto after = encryption::decrypt_release(keyring, config.after);
  if (!before || !after) return summary;
  strip_common_sections(ctx, *before, *after);
  if (!budget.try_consume((*before)->format, reveal_content(ctx, **before), (*after)->format,
                          reveal_content(ctx, **after)))
    return summary;
  summarize_key_changes(ctx, **before, **after, config.is_secret, kMaxKeysPerChange, summary);
  return summary;
}

contract::RecentChange describe_change(const RequestContext& ctx, const encryption::Keyring* keyring,
                                       DiffBudget& budget, const state::RevisionSummary& change) {
  contract::RecentChange response{.revision = change.revision,
                                  .time = change.time,
                                  .author = change.author,
                                  .comment = change.comment,
                                  .action = change.action,
                                  .emergency_reason = change.emergency_reason,
                                  .change_request = change.change_request_number,
                                  .gray_name = change.gray_name,
                                  .scope_count = change.scopes.size(),
                                  .config_count = change.config_count};
  if (!change.has_releases && change.action != AuditAction::gray_abandon)
    response.gray_percent = format_slot_percent(change.gray_basis_points);
  if (const auto& failure = change.failure) {
    response.failure = contract::ChangeFailure{.address = failure->address,
                                               .reason = failure->reason,
                                               .inconclusive = failure->is_inconclusive,
                                               .superseded = failure->superseded};
  }
  for (const std::string& scope : change.scopes | std::views::take(kMaxListedScopes))
    response.scopes.push_back(scope);
  for (const state::ChangedConfig& config : change.configs)
    response.configs.push_back(summarize_config_change(ctx, keyring, budget, config));
  return response;
}

// The numbers of several configs cannot be added: one instance reads several.
void add_instance_counts(const CountInstancesResult& counts, contract::RecentChange& change) {
  const bool is_gray = !change.gray_percent.empty();
  for (const contract::ConfigDiffSummary& config : change.configs) {
    if (!is_gray && !config.right_release) continue;
    contract::ChangeAdoption found{.incomplete = counts.is_incomplete()};
    for (const ReleaseInstanceCounts& count :
         std::ranges::equal_range(counts.items, config.name, {}, &ReleaseInstanceCounts::address)) {
      found.total += count.state_counts.total();
      if (is_gray ? count.gray_name == change.gray_name
                  : count.gray_name.empty() && count.release_number == config.right_release)
        found.states += count.state_counts;
    }
    found.updated_instances = found.states.total() - found.states.refused;
    if (found.total > (change.instances ? change.instances->total : 0)) change.instances = found;
  }
}

}  // namespace

contract::ConfigDiffSummary make_config_diff_summary(std::string address, ReleaseNumber before_release,
                                                     ReleaseNumber after_release, bool is_hidden) {
  using contract::ConfigDiffKind;
  contract::ConfigDiffSummary summary{};
  summary.name = std::move(address);
  if (before_release != 0) summary.left_release = before_release;
  if (after_release != 0) summary.right_release = after_release;
  if (summary.left_release.has_value() != summary.right_release.has_value()) {
    summary.kind = summary.left_release ? ConfigDiffKind::left_only : ConfigDiffKind::right_only;
  } else if (is_hidden) {
    summary.kind = ConfigDiffKind::hidden;
  }
  return summary;
}

void summarize_key_changes(const RequestContext& ctx, const Release& before, const Release& after, bool is_secret,
                           std::size_t max_keys, contract::ConfigDiffSummary& out) {
  auto keys =
      compare_keys(before.format, reveal_content(ctx, before), after.format, reveal_content(ctx, after), is_secret);
  if (!keys) return;
  out.kind = keys->empty() ? contract::ConfigDiffKind::text_changed : contract::ConfigDiffKind::keys_changed;
  out.omitted_key_count = keys->size() - std::min(keys->size(), max_keys);
  for (KeyDiff& key : *keys | std::views::take(max_keys)) {
    const bool is_encrypted = encryption::has_encrypted_values(key.left.value_or("")) ||
                              encryption::has_encrypted_values(key.right.value_or(""));
    key.key = escape_unprintable(key.key, kMaxSummaryTextBytes);
    key.item_name =
        encryption::has_encrypted_values(key.item_name) ? "" : escape_unprintable(key.item_name, kMaxSummaryTextBytes);
    for (std::optional<std::string>* value : {&key.left, &key.right}) {
      if (*value && is_encrypted) *value = std::string(kSecretMask);
    }
    abbreviate_values(key.left, key.right, kMaxSummaryTextBytes);
    out.keys.push_back(std::move(key));
  }
}

Task<Result<Page<contract::RecentChange>>> list_recent_changes(ServiceContext& services, const RequestContext& ctx,
                                                               contract::RecentChangesQuery query) {
  using Response = Page<contract::RecentChange>;
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::revision_list, query.environment,
                                 query.application));
  if (query.page.limit <= PageRequest::kMaxLimit) query.page.limit = std::min(query.page.limit, kMaxRecentChanges);
  std::set<Revision> ended_gray_revisions;  // no instance can have these
  const auto read = [&, keyring = services.keyring](const state::Queries& queries) -> Result<Response> {
    TRY(const auto found, queries.list_recent_changes(make_change_filter(*ctx.caller, query), query.page));
    Response response{.items = {}, .next_cursor = found.next_cursor};
    DiffBudget budget(2u << 20);  // at most 65,000 keys; the state knows only the sizes of the texts
    for (const state::RevisionSummary& change : found.items) {
      response.items.push_back(describe_change(ctx, keyring.get(), budget, change));
      if (!change.has_releases && !change.gray_active) ended_gray_revisions.insert(change.revision);
    }
    return response;
  };
  CO_TRY(Response page, co_await query_state(services, ctx, WorkKind::sql_query, read));
  std::vector<std::string> addresses;
  for (const contract::RecentChange& change : page.items) {
    for (const contract::ConfigDiffSummary& config : change.configs)
      addresses.push_back(config.name);
  }
  // The list is needed most when nodes are in trouble, so it neither waits long for them nor fails.
  const RequestContext short_ctx = with_short_fan_out_deadline(services, ctx);
  if (const auto counts = co_await count_instances(services, short_ctx, std::move(addresses))) {
    for (contract::RecentChange& change : page.items) {
      if (!ended_gray_revisions.contains(change.revision)) add_instance_counts(*counts, change);
    }
  }
  co_return page;
}

}  // namespace cc::service
