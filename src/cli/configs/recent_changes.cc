#include "cli/configs/recent_changes.h"

#include <algorithm>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/clients/instances.h"
#include "cli/configs/compare.h"
#include "cli/configs/key_summary_output.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/suggestion.h"
#include "cli/team_filter.h"
#include "contract/scopes/environments.h"

namespace cc::cli {
namespace {

using contract::ListChangesRequest;

// What is printed above the changes.
struct PendingItems {
  std::string text;
  boost::json::array reviews, in_progress, freezes;
};

Result<> add_waiting_reviews(Session& session, const ListChangesRequest& query, PendingItems& pending) {
  const auto changes = session.list_all(
      contract::kListChanges,
      {.environment = query.environment, .application = query.application, .team = query.team, .waiting = true});
  if (!changes && changes.error().code == Code::permission_denied) return {};  // a viewer reviews nothing
  TRYV(changes);
  pending.reviews = changes->json.as_array();
  for (const contract::ChangeResponse& change : *changes) {
    pending.text += tr("waiting for you: {}, by {}: {}\n", summarize_change(change), format_actor(change.author),
                       escape_unprintable(change.title));
  }
  return {};
}

// A gray release can be older than all listed changes.
Result<> add_changes_in_progress(Session& session, const ListChangesRequest& query, PendingItems& pending) {
  TRY(const auto changes, session.list_all(contract::kListChanges, {.environment = query.environment,
                                                                    .application = query.application,
                                                                    .team = query.team,
                                                                    .state = "in_progress"}));
  pending.in_progress = changes.json.as_array();
  for (const contract::ChangeResponse& change : changes) {
    pending.text += tr("in progress: change {} ({}/{}): {}", change.number, change.environment, change.application,
                       format_change_status(change));
    pending.text += (change.audience ? ": " + format_audience(*change.audience) : "") + '\n';
  }
  return {};
}

std::string format_freeze_reason(const std::string& reason) {
  return reason.empty() ? "" : " (" + escape_unprintable(reason) + ")";
}

bool query_covers_team(const ListChangesRequest& query, const contract::EffectiveTeamRules& team) {
  const auto in_application = [&](const std::string& config) { return config.starts_with(query.application + "/"); };
  if (!query.team.empty() && query.team != team.team) return false;
  return query.application.empty() || std::ranges::count(team.applications, query.application) != 0 ||
         std::ranges::any_of(team.configs, in_application);
}

Result<> add_active_freezes(Session& session, const ListChangesRequest& query, PendingItems& pending) {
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

std::vector<std::string> change_labels(const contract::ChangeResponse& change) {
  std::vector<std::string> labels;
  if (!change.emergency_reason.empty())
    labels.push_back(tr("EMERGENCY: {}", escape_unprintable(change.emergency_reason)));
  if (change.kind == ChangeKind::rollback) labels.push_back(tr("rollback"));
  if (change.kind == ChangeKind::import) labels.push_back(tr("import"));
  if (change.kind == ChangeKind::restore) labels.push_back(tr("restore from a backup"));
  if (change.state != ChangeState::published || change.baking_until) labels.push_back(format_change_status(change));
  if (const auto& instances = change.instances) {
    labels.push_back(tr_plural(instances->total, "{} of {} instance", "{} of {} instances",
                               instances->updated_instances, instances->total));
    if (instances->states.total() != 0) labels.push_back(format_state_counts(instances->states));
    if (instances->incomplete) labels.push_back(tr("incomplete: a node did not respond or has just started"));
  }
  return labels;
}

// requires: change.stop
std::string format_change_stop(const contract::ChangeResponse& change) {
  const std::string reason = format_stop(*change.stop);
  if (change.state == ChangeState::paused) return "  " + tr("Paused: {}\n", reason);
  if (change.published_revision == 0) return "  " + tr("Stopped: {}\n", reason);
  std::string text = "  " + tr("Failed: {}\n", reason);
  if (change.stop->inconclusive) {
    text += "  " + tr("inconclusive: the evidence comes from anonymous callers, or from just one of the applications "
                      "that read a shared config\n");
  }
  const auto is_superseded = [](const contract::EditResponse& edit) {
    return edit.summary && edit.summary->superseded;
  };
  const bool is_moot = change.state == ChangeState::published && !change.stop->rollback_withheld &&
                       std::ranges::all_of(change.edits, is_superseded);
  return is_moot ? text : text + "  " + format_remedy(change) + "\n";
}

std::string format_recent_change(const contract::ChangeResponse& change) {
  std::string text = tr("change {}  {}  {}  {}/{}", change.number, format_display_time(change.updated_at),
                        format_actor(change.author), change.environment, change.application);
  if (change.published_revision != 0) text += "  " + tr("revision {}", change.published_revision);
  for (const std::string& label : change_labels(change))
    text += "  [" + label + "]";
  if (!change.title.empty()) text += "  " + escape_unprintable(change.title);
  text += '\n';
  if (change.stop) text += format_change_stop(change);
  std::uint64_t more = change.edit_count;
  for (const contract::EditResponse& edit : change.edits) {
    if (!edit.summary) continue;
    text += format_config_diff_summary(*edit.summary);
    --more;
  }
  if (more != 0) text += "  " + tr_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  return text;
}

Result<bool> has_any_change(Session& session, ListChangesRequest request) {
  request.page.limit = 1;
  TRY(const auto page, session.call(contract::kListChanges, request));
  return !page.items.empty();
}

// For a query without results. Deleted applications are known by their older changes.
Result<> validate_query_names(Session& session, const ListChangesRequest& query) {
  TRYV(TeamFilter::load(session, query.team));
  TRY(const bool scope_exists,
      has_any_change(session, {.environment = query.environment, .application = query.application}));
  if (!scope_exists) TRYV(session.validate_scopes());
  return validate_change_author(session, query.author);
}

}  // namespace

Result<> set_change_scope(ListChangesRequest& query, const std::string& scope) {
  TRY(const AddressFilter filter, parse_address_filter(scope));
  if (!filter.name_prefix.empty()) {
    TRYV(parse_config_address(scope));
    query.config = scope;
    return {};
  }
  if (!filter.cluster.empty()) {
    return usage_error(tr("changes cannot be listed by cluster; specify the application {}/{} or one of its configs",
                          filter.environment, filter.application));
  }
  query.environment = filter.environment;
  query.application = filter.application;
  return {};
}

Result<> validate_change_author(Session& session, const std::string& author) {
  if (author.empty()) return {};
  TRY(const bool author_exists, has_any_change(session, {.author = author}));
  if (author_exists) return {};
  TRY(const auto latest, session.call(contract::kListChanges));
  return validate_actor_name(session, author, collect_names(latest.items, &contract::ChangeResponse::author));
}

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

void warn_if_change_failed(Session& session, ChangeNumber number) {
  if (number == 0) return;
  const auto change = session.call(contract::kReadChange, {.number = number, .brief = true});
  if (change && change->stop) session.add_notice(trim(format_change_stop(*change)));
}

Result<> print_recent_changes(Session& session, ListChangesRequest query, const ListOptions& list_options,
                              const ReadConsistency& consistency) {
  query.state = "in_progress,published,stopped,rolled_back";
  TRY(const auto changes, session.list_all(contract::kListChanges, query, list_options, consistency));
  if (changes.empty()) TRYV(validate_query_names(session, query));
  PendingItems pending;
  if (list_options.cursor.empty()) {
    TRYV(add_waiting_reviews(session, query, pending));
    TRYV(add_changes_in_progress(session, query, pending));
    TRYV(add_active_freezes(session, query, pending));
  }
  const boost::json::object output{{"reviews", pending.reviews},
                                   {"in_progress", pending.in_progress},
                                   {"freezes", pending.freezes},
                                   {"changes", changes.json}};
  return session.print(output, [&] {
    std::string text = pending.text.empty() ? "" : pending.text + '\n';
    for (const contract::ChangeResponse& change : changes)
      text += format_recent_change(change);
    return changes.empty() ? text + tr("no changes match\n") : text;
  });
}

}  // namespace cc::cli
