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
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/open_change_request.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/configs/releases.h"
#include "contract/gray/gray.h"

namespace cc::cli {
namespace {

struct RollbackOptions {
  std::string scope, message, to;
  ChangeRequestOptions change_request;
  std::uint64_t release_number = 0, revision = 0;
  std::optional<std::uint64_t> if_match;
  bool force = false, abandon_gray = false, keep_passwords = false;
};

bool is_affirmative(const Result<std::string>& reply) {
  return reply && (equals_ignore_case(trim(*reply), "y") || equals_ignore_case(trim(*reply), "yes"));
}

std::string format_warning_lines(const std::vector<Error>& warnings) {
  std::string text;
  for (const Error& warning : warnings)
    text += tr("warning: {}\n", escape_lines_for_terminal(localize_error(warning)));
  return text;
}

// Warns before a rollback puts old passwords back. Returns whether the user wants to keep the current ones.
Result<bool> prompt_keep_passwords(Session& session, const contract::RollbackPreview& preview) {
  if (preview.reverted_password_warnings.empty()) return false;
  fmt::print(stderr, "{}", format_warning_lines(preview.reverted_password_warnings));
  if (session.assume_yes || session.dry_run) {
    fmt::print(stderr, "{}", tr("to keep the current passwords: --keep-passwords\n"));
    return false;
  }
  if (!is_stdin_tty()) {
    return usage_error(tr(
        "nothing was changed: add --keep-passwords to keep the current passwords, or --yes to restore the old ones"));
  }
  TRY(const std::string reply, prompt_line(tr("Keep the current passwords? [Y/n] "), false));
  return !equals_ignore_case(trim(reply), "n") && !equals_ignore_case(trim(reply), "no");
}

bool confirm_abandon(const Session& session, const RollbackOptions& options, const std::string& address,
                     const std::string& name) {
  if (options.abandon_gray) return true;
  if (!is_stdin_tty() || session.output_format != OutputFormat::table) return false;
  return is_affirmative(prompt_line(
      tr("{} is rolled back, but not for the instances of the gray release {}. Abandon it? [y/N] ", address, name),
      false));
}

// Offers to end the gray releases that keep a rollback from instances. `release` and its `json`: from the response to
// the rollback; afterwards they name only the gray releases that remain, also if there is an error.
Result<> abandon_gray_releases(Session& session, const RollbackOptions& options, contract::PublishResponse& release,
                               boost::json::value& json) {
  TRY(const ConfigAddress address, parse_config_address(release.address));
  for (const std::string& name : std::vector(release.gray_releases)) {
    if (!confirm_abandon(session, options, release.address, name)) continue;
    // It may have ended together with that of another config.
    TRYV(session.call_ignoring_not_found(contract::kAbandonGrayRelease,
                                         {.gray = {address, name}, .comment = options.message}));
    session.add_notice(tr("abandoned the gray release {} of {}", name, release.address));
    std::erase(release.gray_releases, name);
    json.as_object()["gray_releases"] = contract::to_json(release.gray_releases);
    if (release.gray_releases.empty()) json.as_object().erase("gray_releases");
  }
  return {};
}

Result<> roll_back_config(Session& session, const RollbackOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.scope));
  const std::string release_number = std::to_string(options.release_number);
  const contract::RollbackConfigRequest request{.address = address,
                                                .release_number = options.release_number,
                                                .comment = options.message,
                                                .precondition = contract::make_precondition(options.if_match)};
  TRY(const std::string rollout, fetch_active_rollout_name(session, address));
  if (session.dry_run) {
    TRYV(session.send_dry_run(api_client::make_request(contract::kRollBackConfig, request)));
    std::string action = tr("roll back {} to release {}", options.scope, release_number);
    if (!rollout.empty()) action = tr("{}, and abandon {}", action, rollout);
    TRY(const http::ClientResponse old,
        session.call(api_client::make_request(contract::kReadConfig, {.address = address,
                                                                      .release_number = options.release_number,
                                                                      .value_mode = contract::kValueModeEncrypted})));
    return print_release_preview(session, action, address, old);
  }
  TRY(auto release, session.call(contract::kRollBackConfig, request));
  const std::string gray = options.abandon_gray ? fmt::format("{}", fmt::join(release.gray_releases, ", ")) : "";
  const Result<> abandoned = abandon_gray_releases(session, options, release, release.json);
  if (const std::string ended = rollout.empty() ? gray : rollout; !ended.empty() && release.unchanged && abandoned) {
    report_warnings(session, {static_cast<const contract::PublishResponse&>(release)});
    TRYV(session.print(release.json, [&] {
      return tr("abandoned {}: {} stays at release {}\n", ended, release.address, release.release_number);
    }));
    return abandoned;
  }
  TRYV(print_publish_result(session, release,
                            tr("rolled back {}: release {}, revision {} (the content of release {})\n", release.address,
                               release.release_number, release.revision, release_number)));
  return abandoned;
}

// Checks that the configs have not changed since the revision. The error lists all that have.
Result<> check_unchanged_since(Session& session, const contract::RevisionChanges& commit) {
  std::vector<std::string> changed;
  for (const ReleaseInfo& release : commit.changes) {
    TRY(const ConfigAddress address, parse_config_address(release.address_text));
    TRY(const auto history, session.call(contract::kReadReleaseHistory, {.address = address, .page = {.limit = 1}}));
    if (!history.items.empty() && history.items.front().revision == commit.revision) continue;
    TRY(const std::string change, describe_latest_change(session, address));
    changed.push_back(tr("{}: {}", release.address_text, change));
  }
  if (changed.empty()) return {};
  return fail(Code::conflict,
              tr_plural(changed.size(),
                        "nothing was rolled back: {} config changed since revision {}. Roll back the others one by "
                        "one, or also revert this later change with --force:\n{}",
                        "nothing was rolled back: {} configs changed since revision {}. Roll back the others one by "
                        "one, or also revert these later changes with --force:\n{}",
                        changed.size(), commit.revision, fmt::join(changed, "\n")));
}

Result<> print_rollback(Session& session, const RollbackOptions& options,
                        api_client::ParsedResponse<contract::CommitResponse>& commit,
                        const std::string& success_message) {
  Result<> abandoned;
  for (std::size_t i = 0; abandoned && i < commit.published.size(); ++i)
    abandoned = abandon_gray_releases(session, options, commit.published[i], commit.json.at("published").at(i));
  report_warnings(session, commit.published);
  const auto format_text = [&] {
    std::string text;
    for (const contract::PublishResponse& release : commit.published) {
      if (release.unchanged) continue;
      text += release.deleted.value_or(false)
                  ? tr("deleted {}\n", release.address)
                  : tr("rolled back {}: release {}\n", release.address, release.release_number);
    }
    return text + success_message;
  };
  TRYV(session.print(commit.json, format_text));
  return abandoned;
}

Result<> roll_back_with_preview(Session& session, const RollbackOptions& options);

Result<> roll_back_revision(Session& session, const RollbackOptions& options) {
  TRY(const auto changed, session.call(contract::kReadRevision, {options.revision}));
  if (changed.changes.empty() && !changed.gray_contents.empty()) {
    // It is not found if the gray release had begun before, or has changed or ended since.
    if (auto result = roll_back_with_preview(session, options); result || result.error().code != Code::not_found)
      return result;
    const GrayContentInfo& gray = changed.gray_contents.front();
    return fail(Code::not_found,
                tr("revision {} only changed a gray release; to end it: config-center gray abandon {} {}",
                   options.revision, gray.address, gray.name));
  }
  if (!options.force) TRYV(check_unchanged_since(session, changed));
  const contract::RollbackRevisionRequest request{
      .revision = options.revision, .comment = options.message, .force = options.force};
  if (session.dry_run) {
    TRYV(session.send_dry_run(api_client::make_request(contract::kRollBackRevision, request)));
    TextTable table(translate_table_headers({"CONFIG", "CURRENT", "AFTER ROLLBACK"}));
    for (const contract::HistoryEntry& release : changed.changes) {
      const ReleaseNumber before = release.previous_release.value_or(0);
      table.add_row({release.address_text, release.deleted ? tr("deleted") : tr("release {}", release.number),
                     before == 0 ? tr("would be deleted") : tr("same as release {}", before)});
    }
    const std::string action = tr("revert the changes of revision {}", options.revision);
    return session.print({{"dry_run", true}, {"would", action}, {"changes", changed.json.at("changes")}},
                         [&] { return tr("would {}; nothing was changed\n", action) + table.render(); });
  }
  TRY(auto commit, session.call(contract::kRollBackRevision, request));
  return print_rollback(session, options, commit,
                        tr("reverted revision {} with revision {}\n", options.revision, commit.revision));
}

std::string format_rollback_preview(const contract::RollbackPreview& preview) {
  std::string text;
  for (const contract::GrayReleaseRef& gray : preview.gray_releases_to_abandon)
    text += tr("  {}  abandons the gray release {}\n", gray.address, gray.name);
  for (const contract::ConfigDiffSummary& config : preview.configs)
    text += format_config_diff_summary(config);
  if (const std::uint64_t more = preview.config_count - preview.configs.size(); more != 0)
    text += "  " + tr_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  return text + format_warning_lines(preview.unreverted_change_warnings);
}

// The output of --dry-run. For programs it has all of the preview.
Result<> print_rollback_dry_run(Session& session, const api_client::ParsedResponse<contract::RollbackPreview>& preview,
                                const std::string& action, const std::string& prefix = {}) {
  boost::json::object output{{"dry_run", true}, {"would", action}};
  for (const char* name : {"configs", "abandons", "not_undone", "old_passwords"}) {
    if (const auto* value = preview.json.as_object().if_contains(name)) output[name] = *value;
  }
  return session.print(output, [&] { return prefix + tr("would {}; nothing was changed\n", action); });
}

Result<> open_rollback_request(Session& session, const RollbackOptions& options, const contract::RollbackTarget& target,
                               const api_client::ParsedResponse<contract::RollbackPreview>& preview) {
  const contract::ProposeRollbackRequest body{.target = target,
                                              .preview_revision = preview.revision,
                                              .title = options.change_request.title,
                                              .description = options.message,
                                              .reviewers = options.change_request.reviewers};
  if (session.dry_run) {
    TRYV(session.send_dry_run(api_client::make_request(contract::kProposeRollback, body)));
    const std::string action = tr_plural(preview.config_count, "open a change request for {} config",
                                         "open a change request for {} configs", preview.config_count);
    return print_rollback_dry_run(session, preview, action, format_rollback_preview(preview));
  }
  TRY(const auto request, session.call(contract::kProposeRollback, body));
  return session.print(request.json, [&] {
    return format_rollback_preview(preview) + tr("opened {}\n", summarize_change_request(request));
  });
}

Result<contract::RollbackTarget> build_rollback_target(const RollbackOptions& options) {
  contract::RollbackTarget target{.scope = options.scope,
                                  .revision = options.revision,
                                  .release_number = options.release_number,
                                  .force = options.force && options.release_number == 0,
                                  .keep_passwords = options.keep_passwords};
  if (target.scope.ends_with('/')) target.scope.pop_back();
  if (!options.to.empty()) {
    TRY(target.restore_point, parse_revision_or_time(options.to, SystemClock().wall_time()));
  }
  return target;
}

// Rolls back exactly what the preview shows.
Result<> roll_back_with_preview(Session& session, const RollbackOptions& options) {
  TRY(contract::RollbackTarget target, build_rollback_target(options));
  TRY(auto preview, session.call(contract::kPreviewRollback, target));
  if (target.keep_passwords) {
    // Those without a current value.
    fmt::print(stderr, "{}", format_warning_lines(preview.reverted_password_warnings));
  } else {
    TRY(target.keep_passwords, prompt_keep_passwords(session, preview));
    if (target.keep_passwords) {
      TRY(preview, session.call(contract::kPreviewRollback, target));
    }
  }
  // After the preview, which guards against later changes.
  if (options.if_match) {
    TRY(const ConfigAddress address, parse_config_address(options.scope));
    TRY(const auto history, session.call(contract::kReadReleaseHistory, {.address = address, .page = {.limit = 1}}));
    if (history.items.empty() || history.items.front().revision != *options.if_match)
      return fail(Code::conflict, tr("nothing was rolled back: {} changed in the meantime", options.scope));
  }
  if (preview.config_count == 0 && !preview.unreverted_change_warnings.empty()) {
    return fail(Code::conflict,
                tr("nothing was rolled back, but instances get different content than they did at that time:\n{}",
                   trim(format_warning_lines(preview.unreverted_change_warnings))));
  }
  if (preview.config_count == 0) {
    return session.print({{"revision", preview.revision}, {"published", boost::json::array()}},
                         [] { return tr("nothing to roll back: the configs are already as they were\n"); });
  }
  if (session.output_format != OutputFormat::table)
    fmt::print(stderr, "{}", format_warning_lines(preview.unreverted_change_warnings));
  if (options.change_request.is_set()) return open_rollback_request(session, options, target, preview);
  const contract::RollbackRequest request{
      .target = target, .preview_revision = preview.revision, .comment = options.message};
  const std::string scope = target.scope.empty() ? tr("revision {}", target.revision) : target.scope;
  const std::string action = tr_plural(preview.config_count, "roll back {} config in {}", "roll back {} configs in {}",
                                       preview.config_count, scope);
  if (session.output_format == OutputFormat::table) TRYV(write_stdout(format_rollback_preview(preview)));
  // The preview does not take --emergency into account.
  if (session.dry_run || (preview.rejection && session.emergency_reason.empty()))
    TRYV(session.send_dry_run(api_client::make_request(contract::kRollBack, request)));
  if (session.dry_run) return print_rollback_dry_run(session, preview, action);
  if (options.release_number == 0) TRYV(session.confirm(action));
  TRY(auto commit, session.call(contract::kRollBack, request));
  return print_rollback(session, options, commit, tr("rolled back {} with revision {}\n", scope, commit.revision));
}

// For the forms that show no preview: whether the current passwords must be kept, which only the preview can do.
// If not, prints what the rollback cannot undo.
Result<bool> should_keep_passwords(Session& session, const RollbackOptions& options) {
  if (options.keep_passwords) return true;
  TRY(const contract::RollbackTarget target, build_rollback_target(options));
  const auto preview = session.call(contract::kPreviewRollback, target);
  if (preview) {
    TRY(const bool keep, prompt_keep_passwords(session, *preview));
    if (!keep) fmt::print(stderr, "{}", format_warning_lines(preview->unreverted_change_warnings));
    return keep;
  }
  const Code code = preview.error().code;
  // The rollback gets these too, and explains them better.
  if (code == Code::not_found || code == Code::permission_denied || code == Code::invalid_argument) return false;
  return fail(preview.error());
}

// For a config without a release number: selects the one before the published one, or the last one of a deleted config.
// If a rollout or a newer gray release runs, that is the change to undo, so it selects the published one.
Result<RollbackOptions> select_previous_release(Session& session, RollbackOptions options) {
  TRY(const ConfigAddress address, parse_config_address(options.scope));
  // Between two releases there can be a deletion, and restores.
  TRY(const auto history, session.call(contract::kReadReleaseHistory, {.address = address, .page = {.limit = 20}}));
  std::span releases(history.items);
  // A restore that has published the same content again is no change to undo.
  while (releases.size() > 1 && releases[0].author == "restore" && !releases[1].deleted &&
         releases[0].sha256 == releases[1].sha256)
    releases = releases.subspan(1);
  // After the history, so that a promotion between the two requests is a conflict.
  TRY(const std::string rollout, fetch_active_rollout_name(session, address));
  TRY(const auto grays, session.call(contract::kListGrayReleases, {.address = address.to_string()}));
  const auto newer = std::ranges::find_if(grays.items, [&](const contract::GrayReleaseResponse& gray) {
    return !releases.empty() && gray.started_at > releases.front().published_at;
  });
  const bool undoes_gray = !rollout.empty() || newer != grays.items.end();
  if (undoes_gray && rollout.empty() && !options.abandon_gray) {
    return fail(Code::conflict,
                tr("the latest change of {} is the gray release {}. To end it, add --abandon-gray; to roll "
                   "back the published release, add the number of an earlier one",
                   options.scope, newer->name));
  }
  const auto previous = std::find_if(releases.begin() + (releases.empty() || undoes_gray ? 0 : 1), releases.end(),
                                     [](const ReleaseInfo& release) { return !release.deleted; });
  if (previous == releases.end()) return fail(Code::conflict, tr("{} has no earlier release", options.scope));
  // Two people who react to one incident must not publish the bad release again.
  if (const ReleaseInfo& latest = releases.front(); latest.rolled_back_from && !undoes_gray) {
    return fail(Code::conflict,
                tr("{0} has already rolled {1} back to release {2}. To go to another release, add its number; "
                   "to list them: config-center history {1}",
                   latest.author, options.scope, *latest.rolled_back_from));
  }
  options.release_number = previous->number;
  // After another publish, this would no longer be the previous release.
  if (!options.if_match && !releases.front().deleted) options.if_match = history.items.front().revision;
  return options;
}

Result<> run_rollback(Session& session, RollbackOptions options) {
  // People mean a release number here. As a revision, the number would usually delete the config, which did not exist
  // then.
  if (parse_config_address(options.scope) && parse_uint(options.to, "revision")) {
    return usage_error(tr("--to does not select a release. For release {1}, run: config-center rollback {0} {1}",
                          options.scope, options.to));
  }
  if (options.release_number == 0 && options.revision == 0 && options.to.empty() &&
      std::ranges::count(options.scope, '/') > 1) {
    TRY(options, select_previous_release(session, options));
  }
  const bool by_release = options.release_number != 0, by_revision = options.revision != 0;
  if (int{by_release} + int{by_revision} + int{!options.to.empty()} != 1 || (!by_revision && options.scope.empty()))
    return usage_error(
        tr("specify a config, or --revision N to revert all changes of revision N, or a scope and --to"));
  if (!by_release && options.if_match)
    return usage_error(tr("--if-match requires a single config; --revision checks all of its configs"));
  if (options.change_request.is_set() || (!by_release && !options.scope.empty()))
    return roll_back_with_preview(session, options);
  if (by_release) TRYV(parse_config_address(options.scope));
  TRY(options.keep_passwords, should_keep_passwords(session, options));
  if (!options.keep_passwords)
    return by_release ? roll_back_config(session, options) : roll_back_revision(session, options);
  return roll_back_with_preview(session, options);
}

}  // namespace

void add_rollback_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<RollbackOptions>();
  CLI::App* command =
      add_command(root, "rollback", "Republish an earlier release, revert a revision, or restore to a point in time");
  command->add_option("scope", options->scope, "environment[/application[/cluster[/name]]]")->type_name("SCOPE");
  command->add_option("release", options->release_number, "Release to roll back to; default: the previous one")
      ->check(positive_integer())
      ->type_name("RELEASE");
  command
      ->add_option("--revision", options->revision,
                   "Atomically revert every change in this revision, such as an import")
      ->check(positive_integer())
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
  add_if_match_option(*command, options->if_match, "Only if the config is still at this revision");
  add_emergency_option(*command, session);
  add_change_request_options(*command, options->change_request)
      ->excludes("--if-match")
      ->excludes("--abandon-gray")
      ->description("Open a change request with this title instead of publishing");
  add_dry_run_flag(*command, session);
  add_yes_flag(*command, session);
  command->footer(format_examples({
      "config-center rollback dev/shop/default/application.yaml   to the previous release",
      "config-center rollback dev/shop/default/application.yaml 1 -m \"the new pool size was too large\"",
      "config-center rollback dev/shop/default/application.yaml 1 --dry-run",
      "config-center rollback --revision 42 --dry-run",
      "config-center rollback prod/shop --to 1h --dry-run",
  }));
  set_handler(*command, session, [&session, options] { return run_rollback(session, *options); });
}

}  // namespace cc::cli
