#include "cli/configs/recent_changes.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/clients/instances.h"
#include "cli/configs/compare.h"
#include "cli/configs/key_summary_output.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/releases/gray_title.h"
#include "cli/releases/open_change_request.h"
#include "contract/gray/gray.h"
#include "contract/scopes/environments.h"
#include "model/audit_action.h"

namespace cc::cli {
namespace {

using contract::RecentChangesQuery;

// What is printed above the changes.
struct PendingItems {
  std::string text;
  boost::json::array reviews, gray_releases, freezes;
};

bool matches_query(const RecentChangesQuery& query, const ConfigAddressParts& scope) {
  return (query.environment.empty() || query.environment == scope.environment) &&
         (query.application.empty() || query.application == scope.application);
}

Result<> add_waiting_reviews(Session& session, const RecentChangesQuery& query, PendingItems& pending) {
  ChangeRequestFilter filter;
  filter.environment = query.environment;
  filter.application = query.application;
  filter.awaiting_caller = true;
  const auto requests = session.list_all(contract::kListChangeRequests, {.filter = filter});
  if (!requests && requests.error().code == Code::permission_denied) return {};  // a viewer reviews nothing
  TRYV(requests);
  pending.reviews = requests->json.as_array();
  for (const contract::ChangeRequestResponse& request : *requests) {
    pending.text += tr("waiting for you: {}, by {}: {}\n", summarize_change_request(request),
                       escape_unprintable(request.author), escape_unprintable(request.title));
  }
  return {};
}

Result<> add_running_gray_releases(Session& session, const RecentChangesQuery& query, PendingItems& pending) {
  TRY(const auto running, session.call(contract::kListGrayReleases));
  for (std::size_t i = 0; i < running.items.size(); ++i) {
    const contract::GrayReleaseResponse& gray = running.items[i];
    if (!matches_query(query, split_config_address(gray.address))) continue;
    pending.gray_releases.push_back(running.json.at("items").at(i));
    const std::string percent = format_slot_percent(gray.rule.slot_count());
    pending.text += gray.paused ? tr("{} of {} is paused: {}%, instances: {}\n", gray_display_name(gray.name),
                                     gray.address, percent, gray.instances)
                                : tr("{} of {} is running: {}%, instances: {}\n", gray_display_name(gray.name),
                                     gray.address, percent, gray.instances);
  }
  return {};
}

std::string format_freeze_reason(const std::string& reason) {
  return reason.empty() ? "" : " (" + escape_unprintable(reason) + ")";
}

bool query_covers_team(const RecentChangesQuery& query, const contract::EffectiveTeamRules& team) {
  const auto in_application = [&](const std::string& config) { return config.starts_with(query.application + "/"); };
  return query.application.empty() || std::ranges::count(team.applications, query.application) != 0 ||
         std::ranges::any_of(team.configs, in_application);
}

Result<> add_active_freezes(Session& session, const RecentChangesQuery& query, PendingItems& pending) {
  TRY(const auto environments, session.list_all(contract::kListEnvironments));
  for (std::size_t i = 0; i < environments.size(); ++i) {
    const contract::EnvironmentResponse& environment = environments[i];
    if (!query.environment.empty() && environment.name != query.environment) continue;
    std::string text;
    if (environment.frozen_until) {
      text = tr("{} is frozen until {}{}\n", environment.name, format_display_time(*environment.frozen_until),
                format_freeze_reason(environment.frozen_reason));
    }
    for (const contract::EffectiveTeamRules& team : environment.teams) {
      // Its rules include those of the environment.
      if (!team.frozen_until || team.frozen_until == environment.frozen_until || !query_covers_team(query, team))
        continue;
      text += tr("{} is frozen for the team {} until {}{}\n", environment.name, team.team,
                 format_display_time(*team.frozen_until), format_freeze_reason(team.frozen_reason));
    }
    if (text.empty()) continue;
    pending.freezes.push_back(environments.json.at(i));
    pending.text += text;
  }
  return {};
}

std::vector<std::string> change_labels(const contract::RecentChange& change) {
  const std::string& action = change.action;
  std::vector<std::string> labels;
  if (!change.emergency_reason.empty())
    labels.push_back(tr("EMERGENCY: {}", escape_unprintable(change.emergency_reason)));
  if (action == AuditAction::config_rollback) labels.push_back(tr("rollback"));
  if (action == AuditAction::config_import) labels.push_back(tr("import"));
  if (action == AuditAction::config_restore) labels.push_back(tr("restore from a backup"));
  if (action == AuditAction::gray_promote) labels.push_back(tr("{} promoted", gray_display_name(change.gray_name)));
  if (action == AuditAction::gray_abandon) labels.push_back(tr("{} abandoned", gray_display_name(change.gray_name)));
  if (change.gray_percent == "0") {
    labels.push_back(tr("{} for selected instances", gray_display_name(change.gray_name)));
  } else if (!change.gray_percent.empty()) {
    labels.push_back(tr("{} for {}%", gray_display_name(change.gray_name), change.gray_percent));
  }
  if (change.change_request != 0) labels.push_back(tr("change request {}", change.change_request));
  if (const auto& instances = change.instances) {
    labels.push_back(tr("{} of {} instances", instances->updated_instances, instances->total));
    if (instances->states.total() != 0) labels.push_back(format_state_counts(instances->states));
    if (instances->incomplete) labels.push_back(tr("incomplete: a node did not respond or has just started"));
  }
  return labels;
}

// requires: change.failure
std::string format_change_failure(const contract::RecentChange& change) {
  const contract::ChangeFailure& failure = *change.failure;
  const std::string reason = escape_unprintable(failure.reason);
  // Their reasons can quote a value, so the history does not have them.
  const std::string reports = "  " + tr("to see what instances report: config-center instances {}\n", failure.address);
  if (change.action == AuditAction::gray_abandon) return "  " + tr("ABANDONED automatically: {}\n", reason) + reports;
  if (change.action == AuditAction::gray_change) return "  " + tr("PAUSED automatically: {}\n", reason) + reports;
  std::string text = "  " + tr("FAILED: {}: {}\n", failure.address, reason);
  if (failure.inconclusive) {
    text += "  " + tr("inconclusive: the evidence comes from anonymous callers, or from just one of the applications "
                      "that read a shared config\n");
  }
  if (failure.superseded) return text + "  " + tr("the config has changed since\n");
  return text + reports + "  " + tr("to roll it back: config-center rollback --revision {}\n", change.revision);
}

std::string format_recent_change(const contract::RecentChange& change) {
  std::string text = tr("revision {}  {}  {}  {}", change.revision, format_display_time(change.time),
                        escape_unprintable(change.author), format_list(change.scopes));
  if (change.scope_count > change.scopes.size()) text += " …";
  for (const std::string& label : change_labels(change))
    text += "  [" + label + "]";
  const bool repeats_failure = change.failure && change.comment == change.failure->reason;
  if (!change.comment.empty() && !repeats_failure) text += "  " + escape_unprintable(change.comment);
  text += '\n';
  if (change.failure) text += format_change_failure(change);
  for (const contract::ConfigDiffSummary& config : change.configs)
    text += format_config_diff_summary(config);
  if (const std::uint64_t more = change.config_count - change.configs.size(); more != 0)
    text += "  " + tr_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  return text;
}

// For a query without results. Deleted applications and users are known by their older changes.
Result<> validate_query_names(Session& session, const RecentChangesQuery& query) {
  const auto has_changes = [&](RecentChangesQuery request) -> Result<bool> {
    request.page.limit = 1;
    TRY(const auto page, session.call(contract::kListRecentChanges, request));
    return !page.items.empty();
  };
  TRY(const bool scope_exists, has_changes({.environment = query.environment, .application = query.application}));
  if (!scope_exists) TRYV(session.validate_scopes());
  if (query.author.empty()) return {};
  TRY(const bool author_exists, has_changes({.author = query.author}));
  if (author_exists) return {};
  TRY(const auto latest, session.call(contract::kListRecentChanges));
  std::vector<std::string> authors;
  authors.reserve(latest.items.size());
  for (const contract::RecentChange& change : latest.items)
    authors.push_back(change.author);
  return validate_actor_name(session, query.author, std::move(authors));
}

}  // namespace

std::string format_config_diff_summary(const contract::ConfigDiffSummary& diff_summary) {
  using contract::ConfigDiffKind;
  std::vector<std::string> lines;
  lines.reserve(diff_summary.keys.size());
  for (const contract::KeyDiff& key : diff_summary.keys)
    lines.push_back(
        format_key_change({.key = format_diff_key(key), .before = key.left, .after = key.right, .config_count = 1}));
  if (const std::uint64_t more = diff_summary.omitted_key_count; more != 0)
    lines.push_back(tr_plural(more, "and {} other key", "and {} other keys", more));
  if (diff_summary.kind == ConfigDiffKind::right_only) lines.push_back(tr("created"));
  if (diff_summary.kind == ConfigDiffKind::left_only) lines.push_back(tr("deleted"));
  if (diff_summary.kind == ConfigDiffKind::hidden) lines.push_back(tr("(secret, not compared)"));
  if (diff_summary.kind == ConfigDiffKind::text_changed) lines.push_back(tr("(same keys, different text)"));
  if (lines.empty() && diff_summary.left_release != diff_summary.right_release)
    lines.push_back(
        tr("release {} → {}", diff_summary.left_release.value_or(0), diff_summary.right_release.value_or(0)));
  std::string text = lines.empty() ? "  " + diff_summary.name + '\n' : "";
  for (const std::string& line : lines)
    text += "  " + diff_summary.name + "  " + line + '\n';
  return text;
}

void warn_if_release_failed(Session& session, const ConfigAddress& address, Revision revision, Timestamp published_at) {
  // The list has no filter for a revision.
  constexpr std::chrono::seconds kTolerance(1);
  const RecentChangesQuery query{.environment = address.environment,
                                 .application = address.application,
                                 .since = published_at - kTolerance,
                                 .until = published_at + kTolerance};
  const auto page = session.call(contract::kListRecentChanges, query);
  if (!page) return;
  for (const contract::RecentChange& change : page->items) {
    if (change.revision == revision && change.failure && change.failure->address == address.to_string())
      session.add_notice(trim(format_change_failure(change)));
  }
}

Result<> print_recent_changes(Session& session, const RecentChangesQuery& query, const ListOptions& list_options,
                              const ReadConsistency& consistency) {
  TRY(const auto changes, session.list_all(contract::kListRecentChanges, query, list_options, consistency));
  if (changes.empty()) TRYV(validate_query_names(session, query));
  PendingItems pending;
  if (list_options.cursor.empty()) {
    TRYV(add_waiting_reviews(session, query, pending));
    TRYV(add_running_gray_releases(session, query, pending));
    TRYV(add_active_freezes(session, query, pending));
  }
  const boost::json::object output{{"reviews", pending.reviews},
                                   {"gray_releases", pending.gray_releases},
                                   {"freezes", pending.freezes},
                                   {"changes", changes.json}};
  return session.print(output, [&] {
    std::string text = pending.text.empty() ? "" : pending.text + '\n';
    for (const contract::RecentChange& change : changes)
      text += format_recent_change(change);
    return changes.empty() ? text + tr("no changes match\n") : text;
  });
}

}  // namespace cc::cli
