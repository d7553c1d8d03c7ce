#include "cli/configs/recent_changes.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/clients/known_instances.h"
#include "cli/configs/compare.h"
#include "cli/configs/key_summary_text.h"
#include "cli/releases/gray_title.h"
#include "cli/releases/open_change_request.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/gray/gray.h"
#include "contract/places/environments.h"
#include "model/audit_action.h"

namespace cc::cli {
namespace {

using contract::RecentChangesQuery;

// What is printed above the changes.
struct PendingItems {
  std::string text;
  boost::json::array reviews, gray_releases, freezes;
};

bool is_asked_for(const RecentChangesQuery& query, const KeyParts& place) {
  return (query.environment.empty() || query.environment == place.environment) &&
         (query.application.empty() || query.application == place.application);
}

Result<> add_waiting_reviews(Session& session, const RecentChangesQuery& query, PendingItems& pending) {
  ChangeRequestFilter filter;
  filter.environment = query.environment;
  filter.application = query.application;
  filter.waiting = true;
  const auto requests = session.list(contract::kListChangeRequests, {.filter = filter});
  if (!requests && requests.error().code == Code::permission_denied) return {};  // a viewer reviews nothing
  TRYV(requests);
  pending.reviews = requests->json.as_array();
  for (const contract::ShownChangeRequest& request : *requests) {
    pending.text += translated("waiting for you: {}, by {}: {}\n", summary_of(request), printable(request.author),
                               printable(request.title));
  }
  return {};
}

Result<> add_running_gray_releases(Session& session, const RecentChangesQuery& query, PendingItems& pending) {
  TRY(const auto running, session.call(contract::kListGrayReleases));
  for (std::size_t i = 0; i < running.items.size(); ++i) {
    const contract::ShownGrayRelease& gray = running.items[i];
    if (!is_asked_for(query, parts_of(gray.key))) continue;
    pending.gray_releases.push_back(running.json.at("items").at(i));
    const std::string percent = percent_text(gray.rule.share());
    pending.text += gray.held ? translated("{} of {} is paused: {}%, instances: {}\n", gray_title(gray.name), gray.key,
                                           percent, gray.instances)
                              : translated("{} of {} is running: {}%, instances: {}\n", gray_title(gray.name), gray.key,
                                           percent, gray.instances);
  }
  return {};
}

std::string freeze_reason_text(const std::string& reason) {
  return reason.empty() ? "" : " (" + printable(reason) + ")";
}

bool concerns_team(const RecentChangesQuery& query, const contract::TeamRulesNow& team) {
  const auto is_there = [&](const std::string& config) { return config.starts_with(query.application + "/"); };
  return query.application.empty() || std::ranges::count(team.applications, query.application) != 0 ||
         std::ranges::any_of(team.configs, is_there);
}

Result<> add_active_freezes(Session& session, const RecentChangesQuery& query, PendingItems& pending) {
  TRY(const auto environments, session.list(contract::kListEnvironments));
  for (std::size_t i = 0; i < environments.size(); ++i) {
    const contract::EnvironmentNow& each = environments[i];
    if (!query.environment.empty() && each.name != query.environment) continue;
    std::string text;
    if (each.frozen_until) {
      text = translated("{} is frozen until {}{}\n", each.name, time_text(*each.frozen_until),
                        freeze_reason_text(each.frozen_reason));
    }
    for (const contract::TeamRulesNow& team : each.teams) {
      // Its rules include those of the environment.
      if (!team.frozen_until || team.frozen_until == each.frozen_until || !concerns_team(query, team)) continue;
      text += translated("{} is frozen for the team {} until {}{}\n", each.name, team.team,
                         time_text(*team.frozen_until), freeze_reason_text(team.frozen_reason));
    }
    if (text.empty()) continue;
    pending.freezes.push_back(environments.json.at(i));
    pending.text += text;
  }
  return {};
}

std::vector<std::string> marks_of_change(const contract::RecentChange& change) {
  const std::string& action = change.action;
  std::vector<std::string> marks;
  if (!change.emergency.empty()) marks.push_back(translated("EMERGENCY: {}", printable(change.emergency)));
  if (action == AuditAction::config_rollback) marks.push_back(translated("rollback"));
  if (action == AuditAction::config_import) marks.push_back(translated("import"));
  if (action == AuditAction::config_restore) marks.push_back(translated("restore from a backup"));
  if (action == AuditAction::gray_promote) marks.push_back(translated("{} promoted", gray_title(change.gray)));
  if (action == AuditAction::gray_abandon) marks.push_back(translated("{} abandoned", gray_title(change.gray)));
  if (change.gray_percent == "0") {
    marks.push_back(translated("{} for selected instances", gray_title(change.gray)));
  } else if (!change.gray_percent.empty()) {
    marks.push_back(translated("{} for {}%", gray_title(change.gray), change.gray_percent));
  }
  if (change.change_request != 0) marks.push_back(translated("change request {}", change.change_request));
  if (const auto& instances = change.instances) {
    marks.push_back(translated("{} of {} instances", instances->have, instances->total));
    if (instances->states.total() != 0) marks.push_back(states_text(instances->states));
    if (instances->incomplete) marks.push_back(translated("incomplete: a node did not respond or has just started"));
  }
  return marks;
}

// requires: change.failure
std::string change_failure_text(const contract::RecentChange& change) {
  const contract::ChangeFailure& failure = *change.failure;
  const std::string reason = printable(failure.reason);
  // Their reasons can quote a value, so the history does not have them.
  const std::string reports =
      "  " + translated("to see what instances report: config-center instances {}\n", failure.key);
  if (change.action == AuditAction::gray_abandon)
    return "  " + translated("ABANDONED automatically: {}\n", reason) + reports;
  if (change.action == AuditAction::gray_change)
    return "  " + translated("PAUSED automatically: {}\n", reason) + reports;
  std::string text = "  " + translated("FAILED: {}: {}\n", failure.key, reason);
  if (failure.inconclusive) {
    text += "  " + translated(
                       "inconclusive: the evidence comes from anonymous callers, or from just one of the applications "
                       "that read a shared config\n");
  }
  if (failure.changed_since) return text + "  " + translated("the config has changed since\n");
  return text + reports + "  " + translated("to roll it back: config-center rollback --revision {}\n", change.revision);
}

std::string recent_change_text(const contract::RecentChange& change) {
  std::string text = translated("revision {}  {}  {}  {}", change.revision, time_text(change.time),
                                printable(change.author), list_text(change.places));
  if (change.place_count > change.places.size()) text += " …";
  for (const std::string& mark : marks_of_change(change))
    text += "  [" + mark + "]";
  const bool repeats_failure = change.failure && change.comment == change.failure->reason;
  if (!change.comment.empty() && !repeats_failure) text += "  " + printable(change.comment);
  text += '\n';
  if (change.failure) text += change_failure_text(change);
  for (const contract::ConfigSummary& config : change.configs)
    text += config_summary_text(config);
  if (const std::uint64_t more = change.config_count - change.configs.size(); more != 0)
    text += "  " + translated_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  return text;
}

// For a query without results. Deleted applications and users are known by their older changes.
Result<> check_names_in(Session& session, const RecentChangesQuery& query) {
  const auto has_changes = [&](RecentChangesQuery wanted) -> Result<bool> {
    wanted.page.limit = 1;
    TRY(const auto page, session.call(contract::kListRecentChanges, wanted));
    return !page.items.empty();
  };
  TRY(const bool is_place, has_changes({.environment = query.environment, .application = query.application}));
  if (!is_place) TRYV(session.check_places());
  if (query.author.empty()) return {};
  TRY(const bool is_author, has_changes({.author = query.author}));
  if (is_author) return {};
  TRY(const auto newest, session.call(contract::kListRecentChanges));
  std::vector<std::string> authors;
  authors.reserve(newest.items.size());
  for (const contract::RecentChange& each : newest.items)
    authors.push_back(each.author);
  return check_user(session, query.author, std::move(authors));
}

}  // namespace

std::string config_summary_text(const contract::ConfigSummary& config) {
  using contract::Difference;
  std::vector<std::string> lines;
  lines.reserve(config.keys.size());
  for (const contract::ComparedKey& key : config.keys)
    lines.push_back(
        key_change_text({.key = compared_key_text(key), .before = key.left, .after = key.right, .configs = 1}));
  if (const std::uint64_t more = config.more_keys; more != 0)
    lines.push_back(translated_plural(more, "and {} other key", "and {} other keys", more));
  if (config.difference == Difference::right_only) lines.push_back(translated("created"));
  if (config.difference == Difference::left_only) lines.push_back(translated("deleted"));
  if (config.difference == Difference::hidden) lines.push_back(translated("(secret, not compared)"));
  if (config.difference == Difference::text) lines.push_back(translated("(same keys, different text)"));
  if (lines.empty() && config.left != config.right)
    lines.push_back(translated("release {} → {}", config.left.value_or(0), config.right.value_or(0)));
  std::string text = lines.empty() ? "  " + config.name + '\n' : "";
  for (const std::string& line : lines)
    text += "  " + config.name + "  " + line + '\n';
  return text;
}

void tell_of_failed_release(Session& session, const ConfigKey& key, Revision revision, Wall time) {
  // The list has no filter for a revision.
  constexpr std::chrono::seconds kAround(1);
  const RecentChangesQuery query{
      .environment = key.environment, .application = key.application, .since = time - kAround, .until = time + kAround};
  const auto page = session.call(contract::kListRecentChanges, query);
  if (!page) return;
  for (const contract::RecentChange& change : page->items) {
    if (change.revision == revision && change.failure && change.failure->key == key.to_string())
      session.add_notice(trim(change_failure_text(change)));
  }
}

Result<> print_recent_changes(Session& session, const RecentChangesQuery& query, const ListOptions& page,
                              const ReadConsistency& consistency) {
  TRY(const auto changes, session.list(contract::kListRecentChanges, query, page, consistency));
  if (changes.empty()) TRYV(check_names_in(session, query));
  PendingItems pending;
  if (page.cursor.empty()) {
    TRYV(add_waiting_reviews(session, query, pending));
    TRYV(add_running_gray_releases(session, query, pending));
    TRYV(add_active_freezes(session, query, pending));
  }
  const boost::json::object all{{"reviews", pending.reviews},
                                {"gray_releases", pending.gray_releases},
                                {"freezes", pending.freezes},
                                {"changes", changes.json}};
  return session.print(all, [&] {
    std::string text = pending.text.empty() ? "" : pending.text + '\n';
    for (const contract::RecentChange& change : changes)
      text += recent_change_text(change);
    return changes.empty() ? text + translated("no changes match\n") : text;
  });
}

}  // namespace cc::cli
