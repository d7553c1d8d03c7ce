#include "server/service/history/automatic_rollback.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include "base/check.h"
#include "base/system/ip_address.h"
#include "base/text/text.h"
#include "documents/diff/key_diff.h"
#include "model/changes/overlay.h"
#include "server/service/admin_helpers.h"
#include "server/service/history/history_source.h"
#include "server/service/history/rollback_passwords.h"
#include "server/service/history/rollback_plan.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/run_on_worker.h"
#include "store/state/changes/revert_edit.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// "dbHost", "DB_HOST" and "db.hosts[0]" all end in the words "db" and "host".
std::vector<std::string> split_key_into_words(std::string_view key) {
  std::vector<std::string> words;
  bool was_letter = false, was_lower = false;
  for (const char c : key.substr(0, key.find(" ("))) {
    const bool is_letter = std::isalpha(static_cast<unsigned char>(c)) != 0,
               is_lower = is_letter && c == to_ascii_lower(c);
    if (is_letter && (!was_letter || (was_lower && !is_lower))) words.emplace_back();
    if (is_letter) words.back() += to_ascii_lower(c);
    was_letter = is_letter;
    was_lower = is_lower;
  }
  return words;
}

bool names_place(std::string_view key) {
  constexpr auto kPlaces = std::to_array<std::string_view>(
      {"addr",   "address",  "addresses", "broker",   "bucket", "cluster",  "database", "datasource", "db",   "domain",
       "dsn",    "endpoint", "host",      "hostname", "index",  "ip",       "keyspace", "node",       "port", "queue",
       "region", "schema",   "server",    "table",    "topic",  "upstream", "uri",      "url"});
  constexpr auto kSuffixes = std::to_array<std::string_view>({"name", "id", "list"});
  constexpr auto kLimits = std::to_array<std::string_view>({"max", "min", "per", "num"});
  std::vector<std::string> words = split_key_into_words(key);
  if (!words.empty() && std::ranges::count(kSuffixes, words.back()) != 0) words.pop_back();
  if (words.empty() || (words.size() > 1 && std::ranges::count(kLimits, words[words.size() - 2]) != 0)) return false;
  const std::string_view word = words.back();
  return std::ranges::count(kPlaces, word) != 0 ||
         (word.ends_with('s') && std::ranges::count(kPlaces, word.substr(0, word.size() - 1)) != 0);
}

// "https://…", "Server=…;", "10.0.0.7" or "db-2:5432".
bool looks_like_place(std::string_view value) {
  const std::size_t colon = value.rfind(':');
  const bool has_port = colon != std::string_view::npos && parse_uint(value.substr(colon + 1), "port") &&
                        value.substr(0, colon).find_first_not_of("0123456789:") != std::string_view::npos &&
                        !value.contains(' ');
  return value.contains("://") || (value.contains('=') && value.contains(';')) || has_port || parse_ip(value);
}

struct UndoneContent {
  ReleasePtr current, earlier;  // Null or a tombstone if there is none.
};

// Blocks.
void add_risks(const RequestContext& ctx, const UndoneContent& config, const std::vector<std::string>& restart_keys,
               const Deadline& deadline, RollbackRisks& risks) {
  const auto exists = [](const ReleasePtr& release) { return release && !release->deleted; };
  const auto is_secret = [](const ReleasePtr& release) { return release && release->is_secret; };
  if (is_secret(config.current) || is_secret(config.earlier)) {
    risks.is_secret = risks.is_secret || exists(config.earlier);
    risks.has_only_restart_keys = false;
    return;
  }
  if (exists(config.current) && exists(config.earlier) &&
      !collect_restored_password_warnings(ctx, *config.current, *config.earlier).empty())
    risks.is_secret = true;
  const Release& some = exists(config.current) ? *config.current : *config.earlier;
  const auto format = [&](const ReleasePtr& release) { return exists(release) ? release->format : some.format; };
  const auto text = [&](const ReleasePtr& release) {
    return exists(release) ? std::string_view(content_unless_secret(*release)) : std::string_view();
  };
  const auto rows =
      diff_keys(format(config.earlier), text(config.earlier), format(config.current), text(config.current), deadline);
  risks.has_address = risks.has_address || !rows;
  for (const ChangedKey& row : rows.value_or(std::vector<ChangedKey>())) {
    if (std::ranges::count(restart_keys, row.key) == 0) risks.has_only_restart_keys = false;
    const auto is_place = [](const FlatKeyValue& entry) { return changes_address(entry.key, "", entry.value); };
    if (row.kind != ChangedKey::Kind::moved &&
        (changes_address(row.key, row.before.value_or(""), row.after.value_or("")) ||
         std::ranges::any_of(row.item_values, is_place)))
      risks.has_address = true;
  }
}

Result<> keep_later_changes(const HistorySource& history, AutomaticRollbackPlan& plan) {
  for (RollbackItem& item : plan.configs) {
    if (item.current->revision == plan.change->state_revision) continue;
    const Edit& edit = *plan.change->find_edit(item.current->address);
    std::shared_ptr<Release> merged;
    if (item.restored && !edit.remove) {
      TRY(const auto after, history.load_release(edit.address, edit.release_number));
      merged = state::revert_edit(*item.restored, *after.value, *item.current, history.deadline());
    }
    plan.has_conflict = !merged;
    if (!merged) break;
    merged->number = 0;
    item.restored = std::move(merged);
    item.expected = item.current->revision;
  }
  return {};
}

}  // namespace

bool changes_address(std::string_view key, std::string_view before, std::string_view after) {
  const auto without_options = [](std::string_view value) { return trim(value.substr(0, value.find('?'))); };
  before = without_options(before);
  after = without_options(after);
  return before != after && (names_place(key) || looks_like_place(before) || looks_like_place(after));
}

Task<Result<AutomaticRollbackPlan>> plan_automatic_rollback(ServiceContext& services, const RequestContext& ctx,
                                                            ChangeNumber number) {
  // A new password may be the cause, so keeping it could undo nothing. The judge decides from the risks instead.
  CO_TRY(RollbackPlan whole,
         co_await plan_rollback(services, ctx, {.change = number, .keep_passwords = false}, std::nullopt));
  AutomaticRollbackPlan plan{std::move(whole)};
  CHECK(plan.change.has_value());
  const Change& change = *plan.change;
  plan.stops.clear();
  if (is_in_progress(change.state)) co_return plan;
  std::erase_if(plan.configs,
                [&](const RollbackItem& item) { return change.find_edit(item.current->address) == nullptr; });
  for (const RollbackItem& item : plan.configs) {
    if (item.current->revision != change.state_revision)
      plan.later_revision = std::max(plan.later_revision, item.current->revision);
  }
  plan.has_conflict = plan.configs.size() != change.edits.size() ||
                      (plan.later_revision != 0 && services.command_version < state::kCommandVersion21);
  if (plan.has_conflict || plan.later_revision == 0) co_return plan;
  CO_TRYV(co_await query_history(services, ctx, WorkKind::sql_query,
                                 [&](const HistorySource& history) { return keep_later_changes(history, plan); }));
  co_return plan;
}

Task<Result<RollbackRisks>> find_rollback_risks(ServiceContext& services, ChangeNumber number) {
  CO_TRY(const RequestContext ctx, co_await make_system_context(services));
  const UrgentScope urgent(ctx);
  CO_TRY(const AutomaticRollbackPlan plan, co_await plan_automatic_rollback(services, ctx, number));
  const Change& change = *plan.change;
  const std::vector<std::string> restart_keys =
      change.evidence && change.evidence->awaits_start() ? change.evidence->restart_keys : std::vector<std::string>();
  RollbackRisks risks{.has_only_restart_keys = !restart_keys.empty()};
  std::vector<UndoneContent> configs;
  if (is_in_progress(change.state)) {
    for (const Edit& edit : change.edits) {
      const ReleasePtr published = find_release_or_tombstone(services, edit.address);
      configs.push_back({published->overlay ? published->overlay->find(number) : nullptr, published});
    }
  } else {
    risks.has_conflict = plan.has_conflict;
    risks.later_revision = plan.later_revision;
    for (const RollbackItem& item : plan.configs)
      configs.push_back({item.current, item.restored});
  }
  std::erase_if(configs, [](const UndoneContent& config) {
    return (!config.current || config.current->deleted) && (!config.earlier || config.earlier->deleted);
  });
  CO_TRYV(co_await run_on_worker(services, ctx, WorkKind::parse, [&](const Deadline& deadline) -> Result<> {
    for (const UndoneContent& config : configs)
      add_risks(ctx, config, restart_keys, deadline, risks);
    return {};
  }));
  co_return risks;
}

}  // namespace cc::service
