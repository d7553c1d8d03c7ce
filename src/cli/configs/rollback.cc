#include "contract/configs/rollback.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/recent_changes.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/configs/warnings_output.h"
#include "cli/option_checks.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/open_change_request.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/releases.h"
#include "contract/gray/gray.h"

namespace cc::cli {
namespace {

struct RollbackOptions {
  std::string key, message, to;
  ChangeRequestOption change_request;
  std::uint64_t version = 0, revision = 0;
  std::optional<std::uint64_t> if_match;
  bool force = false, abandon_gray = false;
};

bool agrees_to_abandon(const Session& session, const RollbackOptions& options, const std::string& key,
                       const std::string& name) {
  if (options.abandon_gray) return true;
  if (!input_is_terminal() || session.output != Output::table) return false;
  const auto answer = ask(
      translated("{} is rolled back, but not for the instances of the gray release {}. Abandon it? [y/N] ", key, name),
      false);
  return answer && (equal_ignoring_case(trim(*answer), "y") || equal_ignoring_case(trim(*answer), "yes"));
}

// Offers to end the gray releases that keep a rollback from instances. `release` and its `json`: from the response to
// the rollback; afterwards they name only the gray releases that remain, also if there is an error.
Result<> abandon_gray_releases(Session& session, const RollbackOptions& options, contract::Published& release,
                               boost::json::value& json) {
  TRY(const ConfigKey key, parse_key(release.key));
  for (const std::string& name : std::vector(release.gray_releases)) {
    if (!agrees_to_abandon(session, options, release.key, name)) continue;
    // It may have ended together with that of another config.
    TRYV(session.find(contract::kAbandonGrayRelease, {.gray = {key, name}, .comment = options.message}));
    session.add_notice(translated("abandoned the gray release {} of {}", name, release.key));
    std::erase(release.gray_releases, name);
    json.as_object()["gray_releases"] = contract::to_json(release.gray_releases);
    if (release.gray_releases.empty()) json.as_object().erase("gray_releases");
  }
  return {};
}

Result<> roll_back_config(Session& session, const RollbackOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  const std::string version = std::to_string(options.version);
  const contract::ConfigRollback wanted{.key = key,
                                        .version = options.version,
                                        .comment = options.message,
                                        .precondition = contract::expecting(options.if_match)};
  TRY(const std::string rollout, running_rollout(session, key));
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kRollBackConfig, wanted)));
    std::string what = translated("roll back {} to release {}", options.key, version);
    if (!rollout.empty()) what = translated("{}, and abandon {}", what, rollout);
    TRY(const http::ClientResponse old,
        session.call(client::request_of(contract::kReadConfig, {key, options.version})));
    return print_planned_release(session, what, key, old);
  }
  TRY(auto release, session.call(contract::kRollBackConfig, wanted));
  if (!rollout.empty() && release.unchanged) session.notice.clear();  // the result names the rollout
  const Result<> abandoned = abandon_gray_releases(session, options, release, release.json);
  if (!rollout.empty() && release.unchanged) {
    print_warnings(session, {static_cast<const contract::Published&>(release)});
    TRYV(session.print(release.json, [&] {
      return translated("abandoned {}: {} stays at release {}\n", rollout, release.key, release.version);
    }));
    return abandoned;
  }
  TRYV(print_release(session, release,
                     translated("rolled back {}: release {}, revision {} (the content of release {})\n", release.key,
                                release.version, release.revision, version)));
  return abandoned;
}

// Checks that the configs have not changed since the revision. The error lists all that have.
Result<> check_unchanged_since(Session& session, const contract::RevisionChanges& commit) {
  std::vector<std::string> changed;
  for (const ReleaseInfo& each : commit.changes) {
    TRY(const ConfigKey key, parse_key(each.key_text));
    TRY(const auto history, session.call(contract::kReadHistory, {.key = key, .page = {.limit = 1}}));
    if (!history.items.empty() && history.items.front().revision == commit.revision) continue;
    TRY(const std::string change, newest_change(session, key));
    changed.push_back(translated("{}: {}", each.key_text, change));
  }
  if (changed.empty()) return {};
  return fail(
      Code::conflict,
      translated_plural(changed.size(),
                        "nothing was rolled back: {} config changed since revision {}. Roll back the others one by "
                        "one, or also revert this later change with --force:\n{}",
                        "nothing was rolled back: {} configs changed since revision {}. Roll back the others one by "
                        "one, or also revert these later changes with --force:\n{}",
                        changed.size(), commit.revision, fmt::join(changed, "\n")));
}

Result<> print_rollback(Session& session, const RollbackOptions& options, client::Received<contract::Committed>& commit,
                        const std::string& done) {
  Result<> abandoned;
  for (std::size_t i = 0; abandoned && i < commit.published.size(); ++i)
    abandoned = abandon_gray_releases(session, options, commit.published[i], commit.json.at("published").at(i));
  print_warnings(session, commit.published);
  const auto as_text = [&] {
    std::string text;
    for (const contract::Published& each : commit.published) {
      text += each.deleted.value_or(false) ? translated("deleted {}\n", each.key)
                                           : translated("rolled back {}: release {}\n", each.key, each.version);
    }
    return text + done;
  };
  TRYV(session.print(commit.json, as_text));
  return abandoned;
}

Result<> roll_back_revision(Session& session, const RollbackOptions& options) {
  TRY(const auto changed, session.call(contract::kReadRevision, {options.revision}));
  if (!options.force) TRYV(check_unchanged_since(session, changed));
  const contract::RevisionToRollBack wanted{
      .revision = options.revision, .comment = options.message, .force = options.force};
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kRollBackRevision, wanted)));
    Table table(columns({"CONFIG", "IS NOW", "WOULD BE"}));
    for (const contract::HistoryEntry& each : changed.changes) {
      const Version before = each.version_before.value_or(0);
      table.add({each.key_text, each.deleted ? translated("deleted") : translated("release {}", each.version),
                 before == 0 ? translated("deleted") : translated("as release {}", before)});
    }
    const std::string what = translated("revert the changes of revision {}", options.revision);
    return session.print({{"dry_run", true}, {"would", what}, {"changes", changed.json.at("changes")}},
                         [&] { return translated("would {}; nothing was changed\n", what) + table.to_text(); });
  }
  TRY(auto commit, session.call(contract::kRollBackRevision, wanted));
  return print_rollback(session, options, commit,
                        translated("reverted revision {} with revision {}\n", options.revision, commit.revision));
}

std::string preview_text(const contract::RollbackPreview& preview) {
  std::string text;
  for (const contract::ConfigSummary& config : preview.configs)
    text += config_summary_text(config);
  if (const std::uint64_t more = preview.config_count - preview.configs.size(); more != 0)
    text += "  " + translated_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  return text;
}

Result<> request_rollback(Session& session, const RollbackOptions& options, const contract::RollbackTarget& target,
                          const client::Received<contract::RollbackPreview>& preview) {
  const contract::RollbackRequest wanted{.target = target,
                                         .previewed = preview.revision,
                                         .title = options.change_request.title,
                                         .description = options.message,
                                         .reviewers = options.change_request.reviewers};
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kOpenRollbackRequest, wanted)));
    const std::string what = translated_plural(preview.config_count, "open a change request for {} config",
                                               "open a change request for {} configs", preview.config_count);
    return session.print({{"dry_run", true}, {"would", what}, {"configs", preview.json.at("configs")}},
                         [&] { return preview_text(preview) + translated("would {}; nothing was changed\n", what); });
  }
  TRY(const auto request, session.call(contract::kOpenRollbackRequest, wanted));
  return session.print(request.json,
                       [&] { return preview_text(preview) + translated("opened {}\n", summary_of(request)); });
}

// Rolls back exactly what the preview shows.
Result<> roll_back_with_preview(Session& session, const RollbackOptions& options) {
  contract::RollbackTarget target{
      .place = options.key, .revision = options.revision, .version = options.version, .force = options.force};
  if (target.place.ends_with('/')) target.place.pop_back();
  if (!options.to.empty()) {
    TRY(target.to, parse_revision_or_time(options.to, SystemClock().wall()));
  }
  TRY(const auto preview, session.call(contract::kPreviewRollback, target));
  if (preview.config_count == 0) {
    return session.print({{"revision", preview.revision}, {"published", boost::json::array()}},
                         [] { return translated("nothing to roll back: the configs are already as they were\n"); });
  }
  if (options.change_request.is_given()) return request_rollback(session, options, target, preview);
  const contract::Rollback wanted{.target = target, .previewed = preview.revision, .comment = options.message};
  const std::string what = translated_plural(preview.config_count, "roll back {} config in {}",
                                             "roll back {} configs in {}", preview.config_count, target.place);
  if (session.output == Output::table) TRYV(write_output(preview_text(preview)));
  if (session.dry_run || !session.yes) TRYV(session.check_change(client::request_of(contract::kRollBack, wanted)));
  if (session.dry_run) {
    return session.print({{"dry_run", true}, {"would", what}, {"configs", preview.json.at("configs")}},
                         [&] { return translated("would {}; nothing was changed\n", what); });
  }
  TRYV(session.confirm(what));
  session.notice.clear();  // of the check; the rollback warns again
  TRY(auto commit, session.call(contract::kRollBack, wanted));
  return print_rollback(session, options, commit,
                        translated("rolled back {} with revision {}\n", target.place, commit.revision));
}

// For a config without a version: selects the one before the published one, or the last one of a deleted config.
// During a rollout, that is the change to undo, so it selects the published one.
Result<RollbackOptions> with_previous_version(Session& session, RollbackOptions options) {
  TRY(const ConfigKey key, parse_key(options.key));
  // Between two versions there can be a deletion.
  TRY(const auto history, session.call(contract::kReadHistory, {.key = key, .page = {.limit = 3}}));
  const auto& all = history.items;
  // After the history, so that a promotion between the two requests is a conflict.
  TRY(const std::string rollout, running_rollout(session, key));
  const auto previous = std::find_if(all.begin() + (all.empty() || !rollout.empty() ? 0 : 1), all.end(),
                                     [](const ReleaseInfo& each) { return !each.deleted; });
  if (previous == all.end()) return fail(Code::conflict, translated("{} has no earlier release", options.key));
  // Two people who react to one incident must not publish the bad version again.
  if (const ReleaseInfo& newest = all.front(); newest.rolled_back_from && rollout.empty()) {
    return fail(Code::conflict,
                translated("{0} has already rolled {1} back to release {2}. To go to another release, add its number; "
                           "to list them: config-center history {1}",
                           newest.author, options.key, *newest.rolled_back_from));
  }
  options.version = previous->version;
  // After another publish, this would no longer be the previous version.
  if (!options.if_match && !all.front().deleted) options.if_match = all.front().revision;
  return options;
}

Result<> roll_back(Session& session, RollbackOptions options) {
  // People mean a version here. As a revision, the number would usually delete the config, which did not exist then.
  if (parse_key(options.key) && parse_uint(options.to, "revision")) {
    return wrong_usage(
        translated("--to does not select a release. For release {1}, run: config-center rollback {0} {1}", options.key,
                   options.to));
  }
  if (options.version == 0 && options.revision == 0 && options.to.empty() && std::ranges::count(options.key, '/') > 1) {
    TRY(options, with_previous_version(session, options));
  }
  const bool one = options.version != 0, all = options.revision != 0;
  if (int{one} + int{all} + int{!options.to.empty()} != 1 || (!all && options.key.empty()))
    return wrong_usage(
        translated("give a config, or --revision N to revert all changes of revision N, or a place and --to"));
  if (!one && options.if_match)
    return wrong_usage(translated("--if-match requires a single config; --revision checks all of its configs"));
  if (options.change_request.is_given()) return roll_back_with_preview(session, options);
  if (one) return roll_back_config(session, options);
  return options.key.empty() ? roll_back_revision(session, options) : roll_back_with_preview(session, options);
}

}  // namespace

void add_rollback(CLI::App& root, Session& session) {
  auto options = std::make_shared<RollbackOptions>();
  CLI::App* command =
      add_command(root, "rollback", "Publish an earlier release again, revert one revision, or go back to a time");
  command->add_option("place", options->key, "environment[/application[/cluster[/name]]]")->type_name("PLACE");
  command->add_option("release", options->version, "Release to publish again; default: the previous one")
      ->check(positive())
      ->type_name("RELEASE");
  command
      ->add_option("--revision", options->revision,
                   "Revert all changes of this revision, such as an import, in one revision")
      ->check(positive())
      ->type_name("REVISION");
  command
      ->add_option("--to", options->to,
                   "Make the place as it was at this revision or time, such as 1h, after a preview")
      ->type_name("REVISION|TIME");
  command->add_flag("--force", options->force, "With --revision: also configs that have changed since");
  command->add_flag("--abandon-gray", options->abandon_gray,
                    "Also end the gray releases of these configs, so that all instances get the rollback");
  command->add_option("-m,--message", options->message, "Reason, for the history")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the config still has this revision");
  add_emergency(*command, session);
  add_change_request(*command, options->change_request)
      ->excludes("--if-match")
      ->excludes("--abandon-gray")
      ->description("Open a change request with this title instead of publishing");
  add_dry_run(*command, session);
  add_yes(*command, session);
  command->footer(examples({
      "config-center rollback dev/shop/default/application.yaml   to the previous release",
      "config-center rollback dev/shop/default/application.yaml 1 -m \"the new pool size was too large\"",
      "config-center rollback dev/shop/default/application.yaml 1 --dry-run",
      "config-center rollback --revision 42 --dry-run",
      "config-center rollback prod/shop --to 1h --dry-run",
  }));
  on_run(*command, session, [&session, options] { return roll_back(session, *options); });
}

}  // namespace cc::cli
