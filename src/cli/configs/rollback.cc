#include "contract/configs/rollback.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/changes/change_option.h"
#include "cli/commands.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/recent_changes.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/configs/releases.h"

namespace cc::cli {
namespace {

struct RollbackOptions {
  std::string scope, message, to;
  ReviewOptions review;
  std::uint64_t release_number = 0, revision = 0, change = 0;
  std::optional<std::uint64_t> if_match;
  bool force = false, stop_gray = false, keep_passwords = true;
};

std::string format_warning_lines(const std::vector<Error>& warnings) {
  std::string text;
  for (const Error& warning : warnings)
    text += tr("warning: {}\n", escape_lines_for_terminal(localize_error(warning)));
  return text;
}

void print_password_notes(const contract::RollbackPreview& preview) {
  fmt::print(stderr, "{}", format_warning_lines(preview.reverted_password_warnings));
  if (preview.kept_password_notes.empty()) return;
  for (const Error& note : preview.kept_password_notes)
    fmt::print(stderr, "{}\n", escape_lines_for_terminal(localize_error(note)));
  fmt::print(stderr, "{}", tr("to restore the old passwords too: --old-passwords\n"));
}

// Offers to stop the gray releases that keep a rollback from instances. `release` and its `json` come from the response
// to the rollback. Afterwards they name only the gray releases that remain, even if there is an error.
Result<> offer_to_stop_gray_releases(Session& session, const RollbackOptions& options,
                                     contract::PublishResponse& release, boost::json::value& json) {
  if (!is_stdin_tty() || session.output_format != OutputFormat::table) return {};
  for (const ChangeNumber number : std::vector(release.overlays)) {
    const std::string question =
        tr("{} is rolled back, but not for the instances of change {}, a gray release. Stop it? [y/N] ",
           release.address, number);
    const std::string reply = prompt_line(question, false).value_or("");
    if (!equals_ignore_case(trim(reply), "y") && !equals_ignore_case(trim(reply), "yes")) continue;
    TRYV(session.call(contract::kStopChange, {.number = number, .comment = options.message}));
    session.add_notice(tr("stopped change {}", number));
    std::erase(release.overlays, number);
    json.as_object()["overlays"] = contract::to_json(release.overlays);
  }
  return {};
}

Result<> roll_back_config(Session& session, const RollbackOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.scope));
  const std::string release_number = std::to_string(options.release_number);
  const contract::RollbackConfigRequest request{.address = address,
                                                .release_number = options.release_number,
                                                .comment = options.message,
                                                .force = options.force,
                                                .precondition = contract::make_precondition(options.if_match)};
  if (session.dry_run) {
    TRYV(session.send_dry_run(contract::kRollBackConfig, request));
    TRY(const http::ClientResponse old, fetch_release(session, address, options.release_number));
    return print_release_preview(session, tr("would roll back {} to release {}", options.scope, release_number),
                                 address, old);
  }
  TRY(auto release, session.call(contract::kRollBackConfig, request));
  const Result<> stopped = offer_to_stop_gray_releases(session, options, release, release.json);
  TRYV(print_publish_result(session, release,
                            tr("rolled back {}: release {}, revision {} (the content of release {})\n", release.address,
                               release.release_number, release.revision, release_number)));
  return stopped;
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
  return fail(Code::conflict, tr_plural(changed.size(),
                                        "nothing was rolled back: {0} config changed since revision {1}:\n{2}\n"
                                        "to undo this later change too, add --force\n"
                                        "to roll back only a part: config-center rollback SCOPE --revision {1}",
                                        "nothing was rolled back: {0} configs changed since revision {1}:\n{2}\n"
                                        "to undo these later changes too, add --force\n"
                                        "to roll back only a part: config-center rollback SCOPE --revision {1}",
                                        changed.size(), commit.revision, fmt::join(changed, "\n")));
}

template <class Response>
Result<> print_rollback(Session& session, const RollbackOptions& options, api_client::ParsedResponse<Response>& commit,
                        const std::string& success_message) {
  Result<> stopped;
  for (std::size_t i = 0; stopped && i < commit.published.size(); ++i)
    stopped = offer_to_stop_gray_releases(session, options, commit.published[i], commit.json.at("published").at(i));
  remember_own_releases(session, commit.published);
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
  return stopped;
}

Result<> roll_back_revision(Session& session, const RollbackOptions& options) {
  TRY(const auto changed, session.call(contract::kReadRevision, {options.revision}));
  if (!options.force) TRYV(check_unchanged_since(session, changed));
  const contract::RollbackRevisionRequest request{
      .revision = options.revision, .comment = options.message, .force = options.force};
  if (session.dry_run) {
    TRYV(session.send_dry_run(contract::kRollBackRevision, request));
    TextTable table(translate_table_headers({"CONFIG", "CURRENT", "AFTER ROLLBACK"}));
    for (const contract::HistoryEntry& release : changed.changes) {
      const ReleaseNumber before = release.previous_release.value_or(0);
      table.add_row({release.address_text, release.deleted ? tr("deleted") : tr("release {}", release.number),
                     before == 0 ? tr("would be deleted") : tr("same as release {}", before)});
    }
    const std::string dry_run_message = tr("would revert the changes of revision {}", options.revision);
    return session.print(
        {{"dry_run", true}, {"would", format_would_field(dry_run_message)}, {"changes", changed.json.at("changes")}},
        [&] { return format_dry_run(dry_run_message) + table.render(); });
  }
  TRY(auto commit, session.call(contract::kRollBackRevision, request));
  return print_rollback(session, options, commit,
                        tr("reverted revision {} with revision {}\n", options.revision, commit.revision));
}

std::string format_rollback_preview(const contract::RollbackPreview& preview) {
  std::string text;
  if (const auto& change = preview.change) {
    text =
        tr("change {}  {}  {}", change->number, format_display_time(change->updated_at), format_actor(change->author));
    text += (change->title.empty() ? "" : "  " + escape_unprintable(change->title)) + '\n';
  }
  for (const contract::UndoneChange& change : preview.stops) {
    if (preview.change && preview.change->number == change.number) continue;
    const std::string label = change.name.empty() ? format_list(change.configs) : change.name;
    text += "  " + tr("stops change {} ({})\n", change.number, label);
  }
  for (const contract::ConfigDiffSummary& config : preview.configs)
    text += format_config_diff_summary(config);
  if (const std::uint64_t more = preview.config_count - preview.configs.size(); more != 0)
    text += "  " + tr_plural(more, "and {} other config", "and {} other configs", more) + '\n';
  if (preview.is_quick) text += "  " + tr("quick rollback: the team's rule lets it pass approvals and freeze times\n");
  return text + format_warning_lines(preview.unreverted_change_warnings);
}

// The output of --dry-run. For programs it has all of the preview.
Result<> print_rollback_dry_run(Session& session, const api_client::ParsedResponse<contract::RollbackPreview>& preview,
                                const std::string& dry_run_message) {
  boost::json::object output{{"dry_run", true}, {"would", format_would_field(dry_run_message)}};
  for (const char* name : {"change", "configs", "quick", "stops", "not_undone", "old_passwords", "kept_passwords"}) {
    if (const auto* value = preview.json.as_object().if_contains(name)) output[name] = *value;
  }
  return session.print(output, format_dry_run(dry_run_message));
}

Result<> open_rollback_changes(Session& session, const RollbackOptions& options, contract::RollbackRequest request,
                               const api_client::ParsedResponse<contract::RollbackPreview>& preview) {
  request.title = options.review.title;
  request.reviewers = fmt::format("{}", fmt::join(options.review.reviewers, ","));
  if (session.dry_run) {
    TRYV(session.send_dry_run(contract::kRollBack, request));
    return print_rollback_dry_run(session, preview,
                                  tr_plural(preview.config_count, "would open a change for {} config",
                                            "would open a change for {} configs", preview.config_count));
  }
  TRY(const auto opened, session.call(contract::kRollBack, request));
  if (opened.already_undone) return session.print(opened.json, localize_error(*opened.already_undone) + '\n');
  std::vector<ParsedChange> changes;
  for (const contract::ChangeStatus& status : opened.changes) {
    TRY(ParsedChange change, session.call(contract::kReadChange, {.number = status.number, .brief = true}));
    changes.push_back(std::move(change));
  }
  return print_submitted_changes(session, changes);
}

Result<contract::RollbackTarget> build_rollback_target(const RollbackOptions& options) {
  contract::RollbackTarget target{.scope = options.scope,
                                  .change = options.change,
                                  .revision = options.revision,
                                  .release_number = options.release_number,
                                  .force = options.force,
                                  .keep_passwords = options.keep_passwords,
                                  .stop_gray = options.stop_gray};
  if (target.scope.ends_with('/')) target.scope.pop_back();
  if (!options.to.empty()) {
    TRY(target.restore_point, parse_revision_or_time(options.to, SystemClock().wall_time()));
  }
  return target;
}

// Says that there is nothing to undo. This is no error: two people may react to one incident.
Result<> print_already_undone(Session& session, const contract::RollbackResponse& response) {
  return session.print(contract::to_json(response), localize_error(*response.already_undone) + '\n');
}

// Rolls back exactly what the preview shows.
Result<> roll_back_with_preview(Session& session, const RollbackOptions& options) {
  TRY(contract::RollbackTarget target, build_rollback_target(options));
  TRY(auto preview, session.call(contract::kPreviewRollback, target));
  if (preview.already_undone && preview.change) {
    return print_already_undone(
        session, {{.revision = preview.revision, .published = {}}, preview.change->number, preview.already_undone});
  }
  const bool is_latest_change = preview.change && target.change == 0;
  // Another change may be published before the rollback arrives.
  if (is_latest_change) {
    target.change = preview.change->number;
    target.scope.clear();
  }
  if (preview.config_count == 0 && preview.rejection && !preview.kept_password_notes.empty())
    return fail(*preview.rejection);
  print_password_notes(preview);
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
                         tr("nothing to roll back: the configs are already as they were\n"));
  }
  if (session.output_format != OutputFormat::table)
    fmt::print(stderr, "{}", format_warning_lines(preview.unreverted_change_warnings));
  if (session.output_format == OutputFormat::table) TRYV(write_stdout(format_rollback_preview(preview)));
  const contract::RollbackRequest request{
      .target = target, .preview_revision = preview.revision, .comment = options.message};
  const bool only_stops = preview.change && is_in_progress(preview.change->state);
  if (options.review.is_set() && !only_stops) return open_rollback_changes(session, options, request, preview);
  const std::string scope = preview.change         ? tr("change {}", target.change)
                            : target.scope.empty() ? tr("revision {}", target.revision)
                                                   : target.scope;
  const std::string dry_run_message = only_stops
                                          ? tr("would stop change {}", target.change)
                                          : tr_plural(preview.config_count, "would roll back {} config in {}",
                                                      "would roll back {} configs in {}", preview.config_count, scope);
  // The preview does not take --emergency into account.
  if (session.dry_run || (preview.rejection && session.emergency_reason.empty()))
    TRYV(session.send_dry_run(contract::kRollBack, request));
  if (session.dry_run) return print_rollback_dry_run(session, preview, dry_run_message);
  // Who names only a config expects an earlier release, and not that there is none.
  const bool only_deletes = std::ranges::none_of(
      preview.configs, [](const contract::ConfigDiffSummary& config) { return config.right_release.has_value(); });
  if (preview.change ? is_latest_change && only_deletes && !only_stops : options.revision != 0 || !options.to.empty())
    TRYV(session.confirm(only_stops ? tr("Really stop change {}?", target.change)
                                    : tr_plural(preview.config_count, "Really roll back {} config in {}?",
                                                "Really roll back {} configs in {}?", preview.config_count, scope)));
  TRY(auto commit, session.call(contract::kRollBack, request));
  if (commit.already_undone) return print_already_undone(session, commit);
  std::string text;
  for (const ChangeNumber number : commit.stopped) {
    text += tr("stopped change {}", number) + '\n';
    // The server also reports it as superseded, which would read like a second event.
    const std::string notices = std::exchange(session.notice_text, {});
    for (const std::string_view line : split(notices, '\n')) {
      if (line != tr("this supersedes change {}", number)) session.add_notice(line);
    }
  }
  if (!std::ranges::all_of(commit.published, &contract::PublishResponse::unchanged))
    text += tr("rolled back {} with revision {}\n", scope, commit.revision);
  return print_rollback(session, options, commit, text);
}

// For the forms that show no preview. Returns true if the rollback needs one after all, because it restores old
// passwords or stops a change. Otherwise prints what it cannot undo.
Result<bool> needs_preview(Session& session, const RollbackOptions& options) {
  if (!options.keep_passwords || options.stop_gray) return true;
  TRY(const contract::RollbackTarget target, build_rollback_target(options));
  const auto preview = session.call(contract::kPreviewRollback, target);
  if (preview) {
    if (!preview->stops.empty()) return true;
    if (!preview->rejection) print_password_notes(*preview);
    fmt::print(stderr, "{}", format_warning_lines(preview->unreverted_change_warnings));
    return false;
  }
  const Code code = preview.error().code;
  // The rollback gets these too, and explains them better.
  if (code == Code::not_found || code == Code::permission_denied || code == Code::invalid_argument) return false;
  return fail(preview.error());
}

Result<> run_rollback(Session& session, const RollbackOptions& options) {
  // People mean a release number here. As a revision, the number would usually delete the config, which did not exist
  // then.
  if (parse_config_address(options.scope) && parse_uint(options.to, "revision")) {
    return usage_error(tr("--to does not select a release. For release {1}, run: config-center rollback {0} {1}",
                          options.scope, options.to));
  }
  const bool by_release = options.release_number != 0, by_revision = options.revision != 0;
  const int selector_count = int{by_release} + int{by_revision} + int{options.change != 0} + int{!options.to.empty()};
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (selector_count > 1 || (selector_count == 0 && scope.application.empty()) ||
      (!options.to.empty() && options.scope.empty())) {
    return usage_error(
        tr("specify a config or an application to undo its latest change, or --change N, or --revision N, or a scope "
           "and --to"));
  }
  if (by_release || (selector_count == 0 && !scope.name_prefix.empty())) TRYV(parse_config_address(options.scope));
  if (selector_count == 0 && !scope.cluster.empty() && scope.name_prefix.empty()) {
    return usage_error(
        tr("a cluster can only go back to a revision or a time: add --to. To undo the latest change, specify the "
           "application {}/{} or one of its configs",
           scope.environment, scope.application));
  }
  if (options.if_match && !by_release && (selector_count != 0 || !parse_config_address(options.scope)))
    return usage_error(tr("--if-match requires a single config; --revision checks all of its configs"));
  if (options.review.is_set() || !(by_release || (by_revision && options.scope.empty())))
    return roll_back_with_preview(session, options);
  TRY(const bool with_preview, needs_preview(session, options));
  if (with_preview) return roll_back_with_preview(session, options);
  return by_release ? roll_back_config(session, options) : roll_back_revision(session, options);
}

}  // namespace

void add_rollback_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<RollbackOptions>();
  CLI::App* command =
      add_command(root, "rollback", "Undo the latest change or another one, or go back to a release or a time");
  command->add_option("scope", options->scope, "environment[/application[/cluster[/name]]]")->type_name("SCOPE");
  command->add_option("release", options->release_number, "Release of the config to go back to")
      ->check(positive_integer())
      ->type_name("RELEASE");
  command->add_option("--change", options->change, "Undo this change; default: the latest one in the scope")
      ->check(positive_integer())
      ->type_name("NUMBER");
  command
      ->add_option("--revision", options->revision,
                   "Atomically revert every change in this revision, such as an import")
      ->check(positive_integer())
      ->type_name("REVISION");
  command
      ->add_option("--to", options->to,
                   "Restore the configs to this revision or time, such as 1h; shows a preview first")
      ->type_name("REVISION|TIME");
  command->add_flag("--force", options->force,
                    "Include configs that have changed again since; lets an access key undo a person's rollback");
  command->add_flag("--stop-gray", options->stop_gray,
                    "Also stop the gray releases of these configs, so that all instances get the rollback");
  CLI::Option* keep = command->add_flag("--keep-passwords")
                          ->description("Keep the current passwords and encrypted values; the default");
  command
      ->add_flag_callback(
          "--old-passwords", [options] { options->keep_passwords = false; },
          "Also restore the old passwords and encrypted values")
      ->excludes(keep);
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match_option(*command, options->if_match, "Only if the config is still at this revision");
  add_emergency_option(*command, session);
  add_review_options(*command, options->review)->excludes("--if-match");
  add_dry_run_flag(*command, session);
  add_yes_flag(*command, session);
  command->footer(format_examples({
      "config-center rollback dev/shop/application.yaml   undoes its latest change",
      "config-center rollback prod/shop --dry-run",
      "config-center rollback --change 12",
      "config-center rollback dev/shop/application.yaml 1 -m \"the new pool size was too large\"",
      "config-center rollback dev/shop/application.yaml 1 --dry-run",
      "config-center rollback --revision 42 --dry-run",
      "config-center rollback prod/shop --to 1h --dry-run",
  }));
  set_handler(*command, session, [&session, options] { return run_rollback(session, *options); });
}

}  // namespace cc::cli
