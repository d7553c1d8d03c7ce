#include "server/service/configs/recent_changes.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/shortened_values.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/sealing/sealed_values_in_text.h"
#include "store/state/queries/recent_changes.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxRecentChanges = 100, kListedPlaces = 10, kKeysOfRecentChange = 5;

state::ChangeFilter change_filter(const identity::Caller& caller, const contract::RecentChangesQuery& query) {
  state::ChangeFilter filter{
      .scopes = {}, .since = query.since, .until = query.until, .author = query.author, .emergency = query.emergency};
  const auto narrowed = [](const std::string& readable, const std::string& wanted) -> std::optional<std::string> {
    if (readable.empty()) return wanted;
    return wanted.empty() || wanted == readable ? std::optional(readable) : std::nullopt;
  };
  for (const auto& scope : readable_scopes(caller)) {
    const auto environment = narrowed(scope.first, query.environment);
    const auto application = narrowed(scope.second, query.application);
    if (environment && application) filter.scopes.emplace(*environment, *application);
  }
  return filter;
}

contract::ConfigSummary summary_of_change(const Call& call, const sealing::Keyring* keyring, std::uint64_t& room,
                                          const state::ChangedConfig& config) {
  const bool is_hidden = config.secret && !lists_secrets_for(call, ConfigKey::of(parts_of(config.key)));
  auto summary = summary_of_versions(config.key, config.version_before, config.version_after, is_hidden);
  summary.changed_since = config.changed_since;
  if (is_hidden || !config.before || !config.after) return summary;
  auto before = sealing::open_release(keyring, config.before);
  auto after = sealing::open_release(keyring, config.after);
  if (!before || !after) return summary;
  leave_out_equal_sections(call, *before, *after);
  const std::uint64_t cost = parsing_cost((*before)->format, open_content(call, **before), room) +
                             parsing_cost((*after)->format, open_content(call, **after), room);
  if (cost > room) return summary;
  room -= cost;
  summarize_keys(call, **before, **after, config.secret, kKeysOfRecentChange, summary);
  return summary;
}

contract::RecentChange shown_change(const Call& call, const sealing::Keyring* keyring, std::uint64_t& room,
                                    const state::ChangeOfRevision& change) {
  contract::RecentChange shown{.revision = change.revision,
                               .time = change.time,
                               .author = change.author,
                               .comment = change.comment,
                               .action = change.action,
                               .emergency = change.emergency,
                               .change_request = change.change_request,
                               .gray = change.gray_name,
                               .place_count = change.places.size(),
                               .config_count = change.config_count};
  if (!change.has_releases && change.action != AuditAction::gray_abandon)
    shown.gray_percent = percent_text(change.gray_share);
  if (const auto& failure = change.failure) {
    shown.failure = contract::ChangeFailure{.key = failure->key,
                                            .reason = failure->reason,
                                            .inconclusive = failure->inconclusive,
                                            .changed_since = failure->changed_since};
  }
  for (const std::string& place : change.places | std::views::take(kListedPlaces))
    shown.places.push_back(place);
  for (const state::ChangedConfig& config : change.configs)
    shown.configs.push_back(summary_of_change(call, keyring, room, config));
  return shown;
}

// The numbers of several configs cannot be added: one instance reads several.
void add_instances_with_change(const InstanceCounts& counts, contract::RecentChange& change) {
  const bool is_gray = !change.gray_percent.empty();
  for (const contract::ConfigSummary& config : change.configs) {
    if (!is_gray && !config.right) continue;
    contract::InstancesWithChange found{.incomplete = counts.may_lack_instances()};
    for (const InstanceCount& count : std::ranges::equal_range(counts.items, config.name, {}, &InstanceCount::key)) {
      found.total += count.states.total();
      if (is_gray ? count.gray == change.gray : count.gray.empty() && count.version == config.right)
        found.states += count.states;
    }
    found.have = found.states.total() - found.states.refused;
    if (found.total > (change.instances ? change.instances->total : 0)) change.instances = found;
  }
}

}  // namespace

contract::ConfigSummary summary_of_versions(std::string key, Version before, Version after, bool is_hidden) {
  using contract::Difference;
  contract::ConfigSummary summary{};
  summary.name = std::move(key);
  if (before != 0) summary.left = before;
  if (after != 0) summary.right = after;
  if (summary.left.has_value() != summary.right.has_value()) {
    summary.difference = summary.left ? Difference::left_only : Difference::right_only;
  } else if (is_hidden) {
    summary.difference = Difference::hidden;
  }
  return summary;
}

void summarize_keys(const Call& call, const Release& before, const Release& after, bool is_secret, std::size_t max_keys,
                    contract::ConfigSummary& into) {
  auto keys =
      compare_keys(before.format, open_content(call, before), after.format, open_content(call, after), is_secret);
  if (!keys) return;
  into.difference = keys->empty() ? contract::Difference::text : contract::Difference::keys;
  into.more_keys = keys->size() - std::min(keys->size(), max_keys);
  for (ComparedKey& key : *keys | std::views::take(max_keys)) {
    const bool is_encrypted =
        sealing::has_sealed_values(key.left.value_or("")) || sealing::has_sealed_values(key.right.value_or(""));
    key.key = printable(key.key, kLongestSummaryText);
    key.item = sealing::has_sealed_values(key.item) ? "" : printable(key.item, kLongestSummaryText);
    for (std::optional<std::string>* value : {&key.left, &key.right}) {
      if (*value && is_encrypted) *value = std::string(kMask);
    }
    shorten_values(key.left, key.right, kLongestSummaryText);
    into.keys.push_back(std::move(key));
  }
}

Task<Result<Page<contract::RecentChange>>> list_recent_changes(Context& context, const Call& call,
                                                               contract::RecentChangesQuery query) {
  using Shown = Page<contract::RecentChange>;
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::revision_list, query.environment,
                              query.application));
  if (query.page.limit <= PageRequest::kMaxItems) query.page.limit = std::min(query.page.limit, kMaxRecentChanges);
  std::set<Revision> of_ended_gray;  // no instance can have these
  const auto read = [&, keyring = context.keyring](const state::Queries& queries) -> Result<Shown> {
    TRY(const auto found, queries.recent_changes(change_filter(*call.caller, query), query.page));
    Shown shown{.items = {}, .next = found.next};
    std::uint64_t room = 4u << 20;  // of parsing_cost(); the state knows only the sizes of the texts
    for (const state::ChangeOfRevision& change : found.items) {
      shown.items.push_back(shown_change(call, keyring.get(), room, change));
      if (!change.has_releases && !change.gray_runs) of_ended_gray.insert(change.revision);
    }
    return shown;
  };
  CO_TRY(Shown page, co_await query_state(context, call, Work::query, read));
  std::vector<std::string> keys;
  for (const contract::RecentChange& change : page.items) {
    for (const contract::ConfigSummary& config : change.configs)
      keys.push_back(config.name);
  }
  // The list is needed most when nodes are in trouble, so it neither waits long for them nor fails.
  const Call brief = with_short_deadline(context, call);
  if (const auto counts = co_await count_instances(context, brief, std::move(keys))) {
    for (contract::RecentChange& change : page.items) {
      if (!of_ended_gray.contains(change.revision)) add_instances_with_change(*counts, change);
    }
  }
  co_return page;
}

}  // namespace cc::service
