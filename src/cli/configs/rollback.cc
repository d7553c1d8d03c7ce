#include "contract/configs/rollback.h"

#include <algorithm>
#include <span>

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
  bool force = false, abandon_gray = false, keep_passwords = false;
};

bool is_yes_answer(const Result<std::string>& answer) {
  return answer && (equal_ignoring_case(trim(*answer), "y") || equal_ignoring_case(trim(*answer), "yes"));
}

std::string warning_lines(const std::vector<Error>& warnings) {
  std::string text;
  for (const Error& each : warnings)
    text += translated("warning: {}\n", escape_lines_for_terminal(translated_error(each)));
  return text;
}

// Warns before a rollback puts old passwords back. Returns whether the user wants to keep the current ones.
Result<bool> wants_current_passwords(Session& session, const contract::RollbackPreview& preview) {
  if (preview.old_passwords.empty()) return false;
  fmt::print(stderr, "{}", warning_lines(preview.old_passwords));
  if (session.yes || session.dry_run) {
    fmt::print(stderr, "{}", translated("to keep the current passwords: --keep-passwords\n"));
    return false;
  }
  if (!input_is_terminal()) {
    return wrong_usage(translated(
        "nothing was changed: add --keep-passwords to keep the current passwords, or --yes to restore the old ones"));
  }
  TRY(const std::string answer, ask(translated("Keep the current passwords? [Y/n] "), false));
  return !equal_ignoring_case(trim(answer), "n") && !equal_ignoring_case(trim(answer), "no");
}

bool agrees_to_abandon(const Session& session, const RollbackOptions& options, const std::string& key,
                       const std::string& name) {
  if (options.abandon_gray) return true;
  if (!input_is_terminal() || session.output != Output::table) return false;
  return is_yes_answer(ask(
      translated("{} is rolled back, but not for the instances of the gray release {}. Abandon it? [y/N] ", key, name),
      false));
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
  const std::string gray = options.abandon_gray ? fmt::format("{}", fmt::join(release.gray_releases, ", ")) : "";
  const Result<> abandoned = abandon_gray_releases(session, options, release, release.json);
  if (const std::string ended = rollout.empty() ? gray : rollout; !ended.empty() && release.unchanged && abandoned) {
    print_warnings(session, {static_cast<const contract::Published&>(release)});
    TRYV(session.print(release.json, [&] {
      return translated("abandoned {}: {} stays at release {}\n", ended, release.key, release.version);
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
      if (each.unchanged) continue;
      text += each.deleted.value_or(false) ? translated("deleted {}\n", each.key)
                                           : translated("rolled back {}: release {}\n", each.key, each.version);
    }
    return text + done;
  };
  TRYV(session.print(commit.json, as_text));
  return abandoned;
}

Result<> roll_back_with_preview(Session& session, const RollbackOptions& options);

Result<> roll_back_revision(Session& session, const RollbackOptions& options) {
  TRY(const auto changed, session.call(contract::kReadRevision, {options.revision}));
  if (changed.changes.empty() && !changed.gray_contents.empty()) {
    // It is not found if the gray release had begun before, or has changed or ended since.
    if (auto done = roll_back_with_preview(session, options); done || done.error().code != Code::not_found) return done;
    const GrayContentInfo& gray = changed.gray_contents.front();
    return fail(Code::not_found,
                translated("revision {} only changed a gray release; to end it: config-center gray abandon {} {}",
                           options.revision, gray.key, gray.name));
  }
  if (!options.force) TRYV(check_unchanged_since(session, changed));
  const contract::RevisionToRollBack wanted{
      .revision = options.revision, .comment = options.message, .force = options.force};
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kRollBackRevision, wanted)));
    Table table(columns({"CONFIG", "CURRENT", "AFTER ROLLBACK"}));
    for (const contract::HistoryEntry& each : changed.changes) {
      const Version before = each.version_before.value_or(0);
      table.add({each.key_text, each.deleted ? translated("deleted") : translated("release {}", each.version),
                 before == 0 ? translated("would be deleted") : translated("same as release {}", before)});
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
  for (const contract::GrayToAbandon& gray : preview.abandons)
    text += translated("  {}  abandons the gray release {}\n", gray.key, gray.name);
  for (const contract::ConfigSummary& config : preview.configs)
    text += config_summary_text(config);
  if (const std::uint64_t more = preview.config_count - preview.configs.size(); more != 0)
    text += "  " + translated_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  return text + warning_lines(preview.not_undone);
}

// The output of --dry-run. For programs it has all of the preview.
Result<> print_previewed(Session& session, const client::Received<contract::RollbackPreview>& preview,
                         const std::string& what, const std::string& before = {}) {
  boost::json::object shown{{"dry_run", true}, {"would", what}};
  for (const char* name : {"configs", "abandons", "not_undone", "old_passwords"}) {
    if (const auto* value = preview.json.as_object().if_contains(name)) shown[name] = *value;
  }
  return session.print(shown, [&] { return before + translated("would {}; nothing was changed\n", what); });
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
    return print_previewed(session, preview, what, preview_text(preview));
  }
  TRY(const auto request, session.call(contract::kOpenRollbackRequest, wanted));
  return session.print(request.json,
                       [&] { return preview_text(preview) + translated("opened {}\n", summary_of(request)); });
}

Result<contract::RollbackTarget> target_of(const RollbackOptions& options) {
  contract::RollbackTarget target{.place = options.key,
                                  .revision = options.revision,
                                  .version = options.version,
                                  .force = options.force && options.version == 0,
                                  .keep_passwords = options.keep_passwords};
  if (target.place.ends_with('/')) target.place.pop_back();
  if (!options.to.empty()) {
    TRY(target.to, parse_revision_or_time(options.to, SystemClock().wall()));
  }
  return target;
}

// Rolls back exactly what the preview shows.
Result<> roll_back_with_preview(Session& session, const RollbackOptions& options) {
  TRY(contract::RollbackTarget target, target_of(options));
  TRY(auto preview, session.call(contract::kPreviewRollback, target));
  if (target.keep_passwords) {
    fmt::print(stderr, "{}", warning_lines(preview.old_passwords));  // those without a current value
  } else {
    TRY(target.keep_passwords, wants_current_passwords(session, preview));
    if (target.keep_passwords) {
      TRY(preview, session.call(contract::kPreviewRollback, target));
    }
  }
  // After the preview, which guards against later changes.
  if (options.if_match) {
    TRY(const ConfigKey key, parse_key(options.key));
    TRY(const auto history, session.call(contract::kReadHistory, {.key = key, .page = {.limit = 1}}));
    if (history.items.empty() || history.items.front().revision != *options.if_match)
      return fail(Code::conflict, translated("nothing was rolled back: {} changed in the meantime", options.key));
  }
  if (preview.config_count == 0 && !preview.not_undone.empty()) {
    return fail(
        Code::conflict,
        translated("nothing was rolled back, but instances get different content than they did at that time:\n{}",
                   trim(warning_lines(preview.not_undone))));
  }
  if (preview.config_count == 0) {
    return session.print({{"revision", preview.revision}, {"published", boost::json::array()}},
                         [] { return translated("nothing to roll back: the configs are already as they were\n"); });
  }
  if (session.output != Output::table) fmt::print(stderr, "{}", warning_lines(preview.not_undone));
  if (options.change_request.is_given()) return request_rollback(session, options, target, preview);
  const contract::Rollback wanted{.target = target, .previewed = preview.revision, .comment = options.message};
  const std::string place = target.place.empty() ? translated("revision {}", target.revision) : target.place;
  const std::string what = translated_plural(preview.config_count, "roll back {} config in {}",
                                             "roll back {} configs in {}", preview.config_count, place);
  if (session.output == Output::table) TRYV(write_output(preview_text(preview)));
  // The preview knows of no emergency.
  if (session.dry_run || (preview.refusal && session.emergency.empty()))
    TRYV(session.check_change(client::request_of(contract::kRollBack, wanted)));
  if (session.dry_run) return print_previewed(session, preview, what);
  if (options.version == 0) TRYV(session.confirm(what));
  TRY(auto commit, session.call(contract::kRollBack, wanted));
  return print_rollback(session, options, commit,
                        translated("rolled back {} with revision {}\n", place, commit.revision));
}

// For the forms that show no preview: whether the current passwords must be kept, which only the preview can do.
// If not, prints what the rollback cannot undo.
Result<bool> keeps_passwords(Session& session, const RollbackOptions& options) {
  if (options.keep_passwords) return true;
  TRY(const contract::RollbackTarget target, target_of(options));
  const auto preview = session.call(contract::kPreviewRollback, target);
  if (preview) {
    TRY(const bool keeps, wants_current_passwords(session, *preview));
    if (!keeps) fmt::print(stderr, "{}", warning_lines(preview->not_undone));
    return keeps;
  }
  const Code code = preview.error().code;
  // The rollback gets these too, and explains them better.
  if (code == Code::not_found || code == Code::permission_denied || code == Code::invalid_argument) return false;
  return fail(preview.error());
}

// For a config without a version: selects the one before the published one, or the last one of a deleted config.
// If a rollout or a newer gray release runs, that is the change to undo, so it selects the published one.
Result<RollbackOptions> with_previous_version(Session& session, RollbackOptions options) {
  TRY(const ConfigKey key, parse_key(options.key));
  // Between two versions there can be a deletion, and restores.
  TRY(const auto history, session.call(contract::kReadHistory, {.key = key, .page = {.limit = 20}}));
  std::span all(history.items);
  // A restore that has published the same content again is no change to undo.
  while (all.size() > 1 && all[0].author == "restore" && !all[1].deleted && all[0].sha256 == all[1].sha256)
    all = all.subspan(1);
  // After the history, so that a promotion between the two requests is a conflict.
  TRY(const std::string rollout, running_rollout(session, key));
  TRY(const auto grays, session.call(contract::kListGrayReleases, {.key = key.to_string()}));
  const auto newer = std::ranges::find_if(grays.items, [&](const contract::ShownGrayRelease& each) {
    return !all.empty() && each.started > all.front().time;
  });
  const bool undoes_gray = !rollout.empty() || newer != grays.items.end();
  if (undoes_gray && rollout.empty() && !options.abandon_gray) {
    return fail(Code::conflict,
                translated("the latest change of {} is the gray release {}. To end it, add --abandon-gray; to roll "
                           "back the published release, add the number of an earlier one",
                           options.key, newer->name));
  }
  const auto previous = std::find_if(all.begin() + (all.empty() || undoes_gray ? 0 : 1), all.end(),
                                     [](const ReleaseInfo& each) { return !each.deleted; });
  if (previous == all.end()) return fail(Code::conflict, translated("{} has no earlier release", options.key));
  // Two people who react to one incident must not publish the bad version again.
  if (const ReleaseInfo& newest = all.front(); newest.rolled_back_from && !undoes_gray) {
    return fail(Code::conflict,
                translated("{0} has already rolled {1} back to release {2}. To go to another release, add its number; "
                           "to list them: config-center history {1}",
                           newest.author, options.key, *newest.rolled_back_from));
  }
  options.version = previous->version;
  // After another publish, this would no longer be the previous version.
  if (!options.if_match && !all.front().deleted) options.if_match = history.items.front().revision;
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
        translated("specify a config, or --revision N to revert all changes of revision N, or a place and --to"));
  if (!one && options.if_match)
    return wrong_usage(translated("--if-match requires a single config; --revision checks all of its configs"));
  if (options.change_request.is_given() || (!one && !options.key.empty()))
    return roll_back_with_preview(session, options);
  if (one) TRYV(parse_key(options.key));
  TRY(options.keep_passwords, keeps_passwords(session, options));
  if (!options.keep_passwords) return one ? roll_back_config(session, options) : roll_back_revision(session, options);
  return roll_back_with_preview(session, options);
}

}  // namespace

void add_rollback(CLI::App& root, Session& session) {
  auto options = std::make_shared<RollbackOptions>();
  CLI::App* command =
      add_command(root, "rollback", "Republish an earlier release, revert a revision, or restore to a point in time");
  command->add_option("place", options->key, "environment[/application[/cluster[/name]]]")->type_name("PLACE");
  command->add_option("release", options->version, "Release to roll back to; default: the previous one")
      ->check(positive())
      ->type_name("RELEASE");
  command
      ->add_option("--revision", options->revision,
                   "Atomically revert every change in this revision, such as an import")
      ->check(positive())
      ->type_name("REVISION");
  command
      ->add_option("--to", options->to,
                   "Restore the configs to this revision or time, such as 1h; shows a preview first")
      ->type_name("REVISION|TIME");
  command->add_flag("--force", options->force, "With --revision: include configs that have changed since");
  command->add_flag("--abandon-gray", options->abandon_gray,
                    "Also abandon the gray releases of these configs, so that all instances get the rollback");
  command->add_flag("--keep-passwords", options->keep_passwords,
                    "Keep the current passwords and encrypted values, and roll back the rest");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the config is still at this revision");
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
