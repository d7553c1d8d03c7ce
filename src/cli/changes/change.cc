#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/audience_options.h"
#include "cli/changes/change_details.h"
#include "cli/changes/change_format.h"
#include "cli/changes/change_option.h"
#include "cli/changes/change_wait.h"
#include "cli/commands.h"
#include "cli/configs/address_glob.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/recent_changes.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/configs/unseen_changes.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/team_filter.h"
#include "cli/terminal.h"
#include "contract/identity/login.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

using contract::ChangeResponse;

struct ChangeOptions {
  std::vector<std::string> addresses, deleted, without, reviewers, without_reviewers, states;
  ChangeNumber number = 0, from = 0;
  std::uint32_t thread = 0;
  std::string title, file, encoding, format, text, comment_location, scope, author, at;
  std::optional<std::string> description;
  AudienceOptions audience;
  std::optional<std::uint64_t> if_match, base_release;
  bool secret = false, allow_empty = false, force = false, waiting = false, undo = false;
  ListOptions page;
};

std::string format_next_step_suffix(const ChangeResponse& change) {
  const std::string next = format_next_step(change);
  return next.empty() ? "" : tr("; next: {}", next);
}

// --- open, update ---

// Drafts selected by key or pattern, or one config with the content of a file; and configs to delete.
Result<std::vector<contract::EditRequest>> collect_edits(Session& session, const ChangeOptions& options) {
  session.pipeline_header = make_ci_pipeline_header(options.file, options.force);
  std::vector<contract::EditRequest> configs;
  if (!options.file.empty()) {
    if (options.addresses.size() != 1) return usage_error(tr("--file requires exactly one config"));
    TRY(const ConfigAddress address, parse_config_address(options.addresses.front()));
    contract::EditRequest config{
        .address = address, .base_release = options.base_release, .allow_empty = options.allow_empty};
    TRY(config.content, read_content(options.file, options.allow_empty, options.encoding));
    TRY(config.format, parse_format_option(options.format));
    if (options.secret) config.secret = true;
    if (!options.force && options.base_release) {
      TRYV(check_file_has_own_edits(session, address, *options.base_release, *config.content));
    } else if (!options.force) {
      TRY(const FileBase base, check_file_undoes_nothing(session, address, options.file, *config.content));
      config.expected_revision = base.checked_revision;
    }
    TRYV(remember_file_base(session, address, options.base_release));
    configs.push_back(std::move(config));
  } else {
    if (!options.format.empty() || options.secret || options.allow_empty)
      return usage_error(tr("--format, --secret and --empty require --file; a draft has its own format"));
    auto drafts = collect_draft_edits(session, options.addresses);
    if (!drafts && drafts.error().code == Code::not_found)
      return fail(std::move(drafts).error().with_advice(tr("; to take the content from a file, add --file FILE")));
    TRY(configs, std::move(drafts));
  }
  for (const std::string& name : options.deleted) {
    TRY(const ConfigAddress address, parse_config_address(name));
    configs.push_back({.address = address, .remove = true});
  }
  return configs;
}

// Prints a change whose audience has been set by hand.
Result<> print_gray_release(Session& session, const ParsedChange& change, bool is_new) {
  if (change.selects_no_instance)
    session.add_notice(tr("warning: change {} matches no instance known to this server", change.number));
  if (!change.audience) return session.print(change.json, summarize_change(change) + "\n");
  if (is_new && !(change.steps && change.steps->then_publish))
    session.add_notice(tr("to publish it to all instances: config-center change publish {}", change.number));
  const bool is_choosing = change.audience->percent.share == 0 && change.audience->members.empty() && change.steps;
  const std::string audience = is_choosing ? tr("starting with {} of its instances", change.steps->instances)
                                           : format_audience(*change.audience);
  return session.print(change.json,
                       (is_new ? tr("started change {} as a gray release: {}", change.number, audience)
                               : tr("updated the gray release of change {}: {}", change.number, audience)) +
                           format_next_step_suffix(change) + "\n");
}

// Returns what new content would replace: that of the gray release with its name, or else the published one.
Result<std::optional<PublishedConfig>> fetch_replaced_content(Session& session, const ConfigAddress& address,
                                                              const std::optional<contract::Targeting>& targeting) {
  if (!targeting || targeting->name.empty()) return fetch_published_config(session, address);
  TRY(const auto changes,
      session.list_all(contract::kListChanges, {.config = address.to_string(), .state = "in_progress"}));
  const auto named = std::ranges::find(changes, targeting->name, &ChangeResponse::name);
  if (named == changes.end()) return fetch_published_config(session, address);
  auto response = session.call_raw(
      contract::kReadConfig,
      {.address = address, .change_number = named->number, .value_mode = contract::kValueModeEncrypted});
  if (!response && response.error().code == Code::not_found) return std::nullopt;  // It deletes the config.
  TRYV(response);
  return parse_published_config(*std::move(response));
}

Result<> preview_opening(Session& session, const std::vector<ChangePlan>& plans) {
  TRYV(dry_run_changes(session, plans));
  const contract::OpenChangeRequest& request = plans.front().desired;
  const std::string dry_run_message =
      request.targeting ? tr("would start a gray release")
                        : tr_plural(plans.size(), "would open {} change", "would open {} changes", plans.size());
  if (request.edits.size() != 1 || !request.edits.front().content) return session.print_dry_run(dry_run_message);
  const contract::EditRequest& edit = request.edits.front();
  TRY(const auto before, fetch_replaced_content(session, edit.address, request.targeting));
  TRY(const bool was_secret, before ? before->is_secret : is_secret_config(session, edit.address));
  const bool is_hidden =
      was_secret || edit.secret.value_or(false) || (before && diff_could_expose_secret(*before, *edit.content));
  const ConfigFormat format = edit.format.value_or(before ? before->format : format_from_extension(edit.address.name));
  TRYV(validate_content_on_server(session, edit.address, format, *edit.content, is_hidden));
  return print_release_preview(session, dry_run_message, edit.address, before,
                               preview_merge(session, edit.address, before, edit.base_release, *edit.content),
                               is_hidden);
}

Result<> open_change(Session& session, const ChangeOptions& options) {
  if ((options.addresses.empty() && options.deleted.empty()) == (options.from == 0))
    return usage_error(tr("specify the drafts to publish, configs to delete with --delete, or a change with --from"));
  contract::OpenChangeRequest request{.title = options.title,
                                      .description = options.description.value_or(""),
                                      .from = options.from,
                                      .reviewers = options.reviewers};
  TRY(request.targeting, build_targeting(options.audience));
  request.force = options.force && request.targeting;
  if (request.targeting) TRYV(check_steps_are_named(request.targeting->steps, false));
  if (request.title.empty() && !request.targeting && options.from == 0)
    return usage_error(tr("--title is required, except for a gray release"));
  TRY(auto edits, collect_edits(session, options));
  std::map<std::string, ChangePlan> by_scope;
  for (contract::EditRequest& edit : edits) {
    const ConfigAddress& address = edit.address;
    const auto plan = by_scope.try_emplace(address.environment + "/" + address.application,
                                           ChangePlan{.application = address.application, .desired = request});
    plan.first->second.desired.edits.push_back(std::move(edit));
  }
  std::vector<ChangePlan> plans;
  if (options.from != 0) plans.push_back({.desired = request});
  for (auto& [scope, plan] : by_scope)
    plans.push_back(std::move(plan));
  if (request.targeting && plans.size() > 1) return usage_error(tr("a gray release belongs to one application"));
  // The usual advice names --change-request, which this command does not have.
  const auto reword = [](const Error& error) {
    if (error.reason != "review_required") return error;
    return Error(Code::permission_denied,
                 tr("this change needs approvals: open it without its audience and with --title, and set the audience "
                    "with config-center change publish once it is approved. In an emergency, add --emergency TEXT"));
  };
  if (session.dry_run) {
    const Result<> previewed = preview_opening(session, plans);
    return previewed ? previewed : fail(reword(previewed.error()));
  }
  if (plans.size() > 1) return submit_changes(session, plans, "");

  const Result<ParsedChange> opened = submit_change(session, plans.front());
  if (!opened) return fail(reword(opened.error()));
  const ParsedChange& change = *opened;
  if (request.targeting) return print_gray_release(session, change, true);
  session.add_notice(tr("to see it: config-center change show {}", change.number));
  return print_submitted_changes(session, {change});
}

// "removed the approvals of li, wang: the contents are new\n"; "" if all approvals are still valid.
std::string format_removed_approvals(const ChangeResponse& before, const ChangeResponse& after) {
  std::vector<std::string_view> removed;
  for (const std::string& user : before.approvals) {
    if (std::ranges::count(after.approvals, user) == 0) removed.push_back(user);
  }
  if (removed.empty()) return "";
  return tr_plural(removed.size(), "removed the approval of {}, because the content changed\n",
                   "removed the approvals of {}, because the content changed\n", format_list(removed));
}

// "" if it was not scheduled, or still is.
std::string format_cancelled_schedule(const ChangeResponse& before, const ChangeResponse& after) {
  if (!before.publish_at || after.publish_at) return "";
  return tr("canceled the publish that was scheduled for {}, because the content changed\n",
            format_display_time(*before.publish_at));
}

// Returns all edits after an update: `edits` replace those with the same addresses or are added, and the others are
// kept, unless they are in `removed`.
Result<std::vector<contract::EditRequest>> merge_edits(const ChangeResponse& before,
                                                       std::vector<contract::EditRequest> edits,
                                                       const std::vector<std::string>& removed) {
  std::set<std::string> unknown(removed.begin(), removed.end());
  for (const contract::EditResponse& edit : before.edits) {
    if (unknown.erase(edit.address.to_string()) == 0 &&
        std::ranges::count(edits, edit.address, &contract::EditRequest::address) == 0)
      edits.push_back({.address = edit.address, .keep = true});
  }
  if (!unknown.empty()) return usage_error(tr("{} is not in change {}", *unknown.begin(), before.number));
  if (!edits.empty()) return edits;
  return usage_error(tr("change {0} would be empty; to close it: config-center change close {0}", before.number));
}

Result<> update_change(Session& session, const ChangeOptions& options) {
  contract::UpdateChangeRequest update{.change = {}, .description = options.description};
  std::optional<std::uint64_t> seen = options.if_match;
  TRY(const auto before, session.call(contract::kReadChange, {options.number}));
  if (!options.addresses.empty() || !options.deleted.empty() || !options.without.empty()) {
    TRY(auto edits, collect_edits(session, options));
    TRY(update.edits, merge_edits(before, std::move(edits), options.without));
    if (!seen) seen = before.revision;
  }
  if (!options.title.empty()) update.title = options.title;
  if (!options.reviewers.empty() || !options.without_reviewers.empty()) {
    std::vector<std::string>& names = update.reviewers.emplace(before.reviewers);
    names.insert(names.end(), options.reviewers.begin(), options.reviewers.end());
    for (const std::string& name : options.without_reviewers)
      std::erase(names, name);
  }
  update.change = contract::make_change_ref(options.number, seen);
  TRY(const auto change, session.call(contract::kUpdateChange, update));
  return session.print(change.json, tr("updated {}\n", summarize_change(change)) +
                                        format_removed_approvals(before, change) +
                                        format_cancelled_schedule(before, change));
}

// --- list, show ---

// Returns the approvals of an open change, or how far one in progress has come.
std::string format_progress_cell(const ChangeResponse& change) {
  if (change.state == ChangeState::open && change.approvals_needed != 0)
    return tr_plural(change.approvals_needed, "{} approval", "{} approvals", format_approval_count(change));
  if (change.stop) return format_stop(*change.stop);
  if (!change.audience || !is_in_progress(change.state)) return "";
  std::string text = format_audience(*change.audience);
  if (const std::string adoption = format_adoption(change); !adoption.empty()) text = tr("{}: {}", text, adoption);
  return change.problem.empty() ? text + format_next_step_suffix(change) : tr("{}; {}", text, format_problem(change));
}

Result<> list_changes(Session& session, const ChangeOptions& options) {
  contract::ListChangesRequest filter{.author = options.author, .team = options.page.team, .waiting = options.waiting};
  TRYV(set_change_scope(filter, options.scope));
  if (std::ranges::count(options.states, "all") == 0)
    filter.state = options.states.empty() ? "active,baking" : fmt::format("{}", fmt::join(options.states, ","));
  std::ranges::replace(filter.state, '-', '_');
  TRY(const auto changes, session.list_all(contract::kListChanges, filter, options.page));
  if (changes.empty()) TRYV(TeamFilter::load(session, filter.team));
  if (changes.empty()) TRYV(validate_change_author(session, options.author));
  const auto to_row = [](const ChangeResponse& change) {
    return make_row(change.number, change.environment + "/" + change.application, change.title, change.edit_count,
                    format_change_status(change), format_progress_cell(change), format_actor(change.author),
                    change.updated_at);
  };
  return session.print_list(
      changes,
      translate_table_headers({"NUMBER", "APPLICATION", "TITLE", "CONFIGS", "STATE", "PROGRESS", "AUTHOR", "UPDATED"}),
      to_row,
      options.waiting                                    ? tr("no changes are waiting for you")
      : options.states.empty() && options.author.empty() ? tr("no changes are open or in progress")
                                                         : tr("no matching changes"));
}

// Returns true if `change retry` is worth offering to the caller.
bool can_copy_change(Session& session, const ChangeResponse& change) {
  if (!has_ended(change.state) || change.state == ChangeState::published) return false;
  if (change.hidden_edit_count != 0 || std::ranges::any_of(change.edits, &contract::EditResponse::masked)) return false;
  const auto caller = session.call(contract::kWhoAmI);
  return caller && std::ranges::any_of(caller->grants, [&](const Grant& grant) {
           const AccessScope& scope = grant.scope;
           return grant_allows(grant, Permission::edit_draft) &&
                  (scope.environment.empty() || scope.environment == change.environment) &&
                  (scope.application.empty() || scope.application == change.application);
         });
}

Result<> show_change(Session& session, const ChangeOptions& options) {
  TRY(const auto change, session.call(contract::kReadChange, {options.number}));
  return session.print(change.json, [&] {
    return format_change_details(change) + format_change_actions(change, can_copy_change(session, change));
  });
}

// --- reviews ---

// "prod/shop/default/application.yaml:12", or without a line.
void set_review_location(const std::string& comment_location, contract::ReviewChangeRequest& review) {
  review.address = comment_location;
  const std::size_t colon = comment_location.rfind(':');
  if (colon == std::string::npos) return;
  const auto line = parse_uint(comment_location.substr(colon + 1), "line");
  if (!line) return;
  review.address.resize(colon);
  review.line = static_cast<std::uint32_t>(std::min<std::uint64_t>(*line, UINT32_MAX));
}

// An approval is only valid for contents that the user has seen: the revision of --if-match, or the one that is shown
// now. The configs that it shows are added to `configs`.
Result<std::uint64_t> revision_to_approve(Session& session, const ChangeOptions& options,
                                          std::vector<std::string>& configs) {
  if (options.if_match) return *options.if_match;
  if (!is_stdin_tty()) {
    return usage_error(
        tr("specify the revision that you reviewed with --if-match REVISION. To find it: config-center change "
           "show {} -o json",
           options.number));
  }
  TRY(const auto details, session.call(contract::kReadChange, {options.number}));
  fmt::print(stderr, "{}", format_change_details(details));
  TRYV(session.confirm(tr("Really approve change {}?", options.number)));
  for (const contract::EditResponse& config : details.edits) {
    if (!config.masked || config.remove) configs.push_back(config.address.to_string());
  }
  return details.revision;
}

std::string format_review_result(std::string_view verdict, const std::string& change) {
  if (verdict == "comment") return tr("commented on {}\n", change);
  if (verdict == "resolve") return tr("resolved the comment in {}\n", change);
  if (verdict == "unresolve") return tr("reopened the comment in {}\n", change);
  if (verdict == "approve") return tr("approved {}\n", change);
  if (verdict == "send_back") return tr("sent back {}\n", change);
  return tr("closed {}\n", change);
}

// An approval does not fail for an outdated change, although that cannot be published.
void warn_if_outdated(Session& session, const ChangeResponse& change) {
  const auto edit = std::ranges::find_if(change.edits, &contract::EditResponse::outdated);
  const auto publish = std::ranges::find(change.actions, "publish", &contract::ActionResponse::action);
  if (edit == change.edits.end() || publish == change.actions.end() || !publish->refusal) return;
  session.add_notice(tr(
      "warning: change {0} is outdated and cannot be published as it is, because it conflicts with a later release of "
      "{1}; its author must update it: config-center change update {0} {1} --file FILE",
      change.number, edit->address.to_string()));
}

Result<> submit_review(Session& session, const ChangeOptions& options, std::string_view verdict) {
  std::optional<std::uint64_t> seen = options.if_match;
  std::vector<std::string> configs;
  if (verdict == "approve") {
    TRY(seen, revision_to_approve(session, options, configs));
  }
  contract::ReviewChangeRequest body{.change = contract::make_change_ref(options.number, seen),
                                     .verdict = std::string(verdict),
                                     .text = options.text,
                                     .thread = options.thread,
                                     .configs = std::move(configs)};
  set_review_location(options.comment_location, body);
  TRY(const auto change, session.call(contract::kReviewChange, body));
  if (verdict == "approve") warn_if_outdated(session, change);
  return session.print(change.json, [&] {
    std::string text = format_review_result(verdict, summarize_change(change));
    if (verdict != "approve" || (change.state == ChangeState::open && change.publisher.empty())) return text;
    return text + tr("its state is now: {}\n", format_change_status(change));
  });
}

Result<> close_change(Session& session, const ChangeOptions& options) {
  TRYV(session.confirm(tr("Really close change {}?", options.number)));
  return submit_review(session, options, "close");
}

// --- publish, pause, resume, stop ---

// For --dry-run. The server says with the change whether the action is possible.
Result<> preview_action(Session& session, const ChangeResponse& change, std::string_view name,
                        const std::string& dry_run_message) {
  const auto action = std::ranges::find(change.actions, name, &contract::ActionResponse::action);
  if (action == change.actions.end())
    return fail(Code::conflict, tr("this is not possible for change {}, because its state is: {}", change.number,
                                   format_change_status(change)));
  if (action->refusal && !(action->emergency && !session.emergency_reason.empty())) return fail(*action->refusal);
  if (action->route == "steps")
    session.add_notice(tr("the environment requires steps: this change would be rolled out"));
  const std::string diff = name == "publish" ? format_edits(change) : "";
  return session.print({{"dry_run", true}, {"would", format_would_field(dry_run_message)}, {"diff", diff}},
                       format_dry_run(dry_run_message) + diff);
}

Result<> preview_publishing(Session& session, const ChangeResponse& change,
                            const std::optional<contract::Targeting>& targeting) {
  if (!targeting) return preview_action(session, change, "publish", tr("would publish change {}", change.number));
  contract::PreviewAudienceRequest request{.change = change.number, .targeting = *targeting};
  for (const contract::EditResponse& edit : change.edits)
    request.configs.push_back(edit.address);
  TRY(const auto preview, session.call(contract::kPreviewAudience, request));
  const std::size_t total = preview.items.size();
  return preview_action(
      session, change, "target",
      tr_plural(total, "would give change {} to {} of {} instance", "would give change {} to {} of {} instances",
                change.number, std::ranges::count_if(preview.items, &contract::PreviewedInstance::selected), total));
}

// Shows edits of other users that nobody has approved, and asks for confirmation.
Result<> confirm_unreviewed_edits(Session& session, const ChangeResponse& change) {
  if (change.state != ChangeState::open || !change.approvals.empty()) return {};
  if (change.approvals_missing != 0 && session.emergency_reason.empty()) return {};  // The server refuses it.
  TRY(const auto caller, session.call(contract::kWhoAmI));
  const auto is_own = [&](const contract::EditResponse& edit) { return edit.author == caller.name; };
  if (std::ranges::all_of(change.edits, is_own)) return {};
  if (is_stdin_tty() && !session.assume_yes) fmt::print(stderr, "{}", format_change_details(change));
  return session.confirm(tr("Really publish change {}, which has no approval?", change.number));
}

Result<> wait_and_print_change(Session& session, ParsedChange change) {
  std::vector<contract::ChangeStatus> statuses{
      {change.number, change.environment, change.application, change.state, change.blocked_by}};
  PublishedEdits published{.revision = change.published_revision};
  if (change.state != ChangeState::published) {
    TRY(published, wait_for_changes(session, statuses, change.state_revision));
    if (published.changes.empty())
      return session.print(change.json, [&] { return format_unpublished_changes(statuses); });
    change = std::move(published.changes.front());
  }
  TextTable table(translate_table_headers({"CONFIG", "RELEASE"}));
  for (const contract::EditResponse& edit : change.edits) {
    table.add_row(make_row(edit.address.to_string(), to_cell_if_nonzero(edit.release_number)));
    if (!edit.summary) continue;
    for (const ChangeNumber overlay : edit.summary->overlays)
      session.warn_about_gray_release(edit.address.to_string(), overlay);
  }
  return session.print(change.json, [&] {
    return table.render() + tr_plural(change.edit_count, "published {} config; revision {}\n",
                                      "published {} configs; revision {}\n", change.edit_count, published.revision);
  });
}

Result<> publish_change(Session& session, const ChangeOptions& options) {
  contract::PublishChangeRequest request{.change = {}, .force = options.force};
  if (!options.at.empty()) {
    TRY(request.publish_at, parse_time_option(options.at, SystemClock().wall_time(), TimeDirection::future));
  }
  TRY(request.targeting, build_targeting(options.audience));
  if (request.targeting && request.publish_at) return usage_error(tr("a gray release cannot be scheduled; omit --at"));
  // A revision from the user replaces the confirmation, so the contents are not needed.
  TRY(const auto before,
      session.call(contract::kReadChange, {.number = options.number, .brief = options.if_match && !session.dry_run}));
  if (request.targeting)
    TRYV(check_steps_are_named(request.targeting->steps, is_in_progress(before.state) && before.steps));
  if (session.dry_run) return preview_publishing(session, before, request.targeting);
  if (!options.if_match) TRYV(confirm_unreviewed_edits(session, before));
  request.change = contract::make_change_ref(options.number, options.if_match.value_or(before.revision));
  TRY(ParsedChange change, session.call(contract::kPublishChange, request));
  if ((request.targeting || (before.state == ChangeState::open && !change.name.empty())) &&
      is_in_progress(change.state))
    return print_gray_release(session, change, before.state == ChangeState::open);
  if (!change.publish_at || change.state != ChangeState::open) return wait_and_print_change(session, std::move(change));
  return session.print(change.json,
                       tr("to be published at {}: {}\n", to_cell(change.publish_at), summarize_change(change)));
}

// A copy that needs approvals stays open, like any other change.
Result<> retry_change(Session& session, const ChangeOptions& options) {
  TRY(const auto source, session.call(contract::kReadChange, {.number = options.number}));
  if (!has_ended(source.state) || source.state == ChangeState::published)
    return usage_error(tr("only a change that was stopped, rolled back or closed can be retried; change {} is {}",
                          source.number, format_change_status(source)));
  TRY(const ParsedChange copy, session.call(contract::kOpenChange, {.from = options.number}));
  const auto refuse = [&](const std::string& reason) -> Result<> {
    TRYV(session.call(contract::kReviewChange,
                      {.change = contract::make_change_ref(copy.number, copy.revision), .verdict = "close"}));
    return fail(Code::conflict, tr("{0}\nto open a copy and review it first: config-center change open --from {1}",
                                   reason, source.number));
  };
  if (!was_for_all_instances(source) || (source.steps && !copy.steps))
    return refuse(tr("change {} was closed, or had an audience or steps of its own, which a retry would not keep",
                     source.number));
  if (copy.approvals_missing != 0) return print_submitted_changes(session, {copy});
  auto published = session.call(contract::kPublishChange,
                                {.change = contract::make_change_ref(copy.number, copy.revision), .force = true});
  if (published) return wait_and_print_change(session, *std::move(published));
  return fail(std::move(published).error().with_advice(
      tr("\nchange {0} stays open; to publish it later: config-center change publish {0}", copy.number)));
}

Result<> pause_change(Session& session, const ChangeOptions& options) {
  TRY(const auto change, session.call(contract::kPauseChange, {options.number, options.text}));
  return session.print(change.json,
                       change.state == ChangeState::open
                           ? tr("canceled the pending publish of change {}, which stays open\n", change.number)
                           : tr("paused change {}; the instances that have it keep it\n", change.number));
}

Result<> resume_change(Session& session, const ChangeOptions& options) {
  TRY(const auto change, session.call(contract::kResumeChange, {options.number, options.text}));
  return session.print(change.json, tr("resumed change {}", change.number) + format_next_step_suffix(change) + "\n");
}

Result<> stop_change(Session& session, const ChangeOptions& options) {
  if (session.dry_run) {
    TRY(const auto change, session.call(contract::kReadChange, {.number = options.number, .brief = true}));
    return preview_action(session, change, "stop", tr("would stop change {}", options.number));
  }
  TRY(const auto change, session.call(contract::kStopChange, {options.number, options.text}));
  return session.print(change.json, tr("stopped change {}; its instances get what they had before\n", change.number));
}

// --- options ---

void add_content_options(CLI::App& command, ChangeOptions& options) {
  command
      .add_option(
          "key", options.addresses,
          "Configs whose drafts to publish: environment/application[/cluster]/name, or a pattern: 'prod/shop/*/*'")
      ->type_name("CONFIG");
  command.add_option("-f,--file", options.file, "New content of a single config, instead of its draft")
      ->type_name("FILE");
  command.add_option("--delete", options.deleted, "Config to delete; may be repeated")
      ->allow_extra_args(false)
      ->type_name("CONFIG");
  command.add_option("--format", options.format, "With --file: format of the content")
      ->check(one_of(supported_format_names()))
      ->type_name("FORMAT");
  command.add_flag("--secret", options.secret, "With --file: make the config secret");
  add_base_release_option(command, options.base_release);
  add_allow_empty_flag(command, options.allow_empty);
  add_encoding_option(command, options.encoding);
  command.add_flag("--force", options.force,
                   "Allow previously encrypted values in plain text, and let a file or a pipeline undo the changes of "
                   "others");
}

void add_reviewer_option(CLI::App& command, ChangeOptions& options) {
  command.add_option("-r,--reviewer", options.reviewers, "Request a review from this user; may be repeated")
      ->allow_extra_args(false)
      ->type_name("USER");
}

CLI::App* add_numbered_command(CLI::App& group, const std::string& name, const std::string& description,
                               ChangeOptions& options) {
  CLI::App* command = add_command(group, name, description);
  command->add_option("number", options.number, "Change number")
      ->required()
      ->check(positive_integer())
      ->type_name("NUMBER");
  return command;
}

void add_review_commands(CLI::App& group, Session& session, const std::shared_ptr<ChangeOptions>& options) {
  constexpr auto kIfMatchHelp = "Revision that you reviewed, from change show";
  CLI::App* command = add_numbered_command(group, "comment", "Comment on a change, or on a line of a config", *options);
  command->add_option("text", options->text, "Comment text")->required()->type_name("TEXT");
  command->add_option("--on", options->comment_location, "Config in the change, and a line of its new content")
      ->type_name("CONFIG[:LINE]");
  command->add_option("--reply-to", options->thread, "Comment number, from change show")
      ->check(positive_integer())
      ->excludes("--on")
      ->type_name("COMMENT");
  command->footer(format_examples({
      "config-center change comment 12 \"What is it for?\"",
      "config-center change comment 12 \"50 is too many\" --on prod/shop/application.yaml:2",
      "config-center change comment 12 \"Now 20\" --reply-to 3",
  }));
  set_handler(*command, session, [&session, options] { return submit_review(session, *options, "comment"); });

  command = add_numbered_command(group, "resolve", "Mark a comment and its replies as resolved", *options);
  command->add_option("comment", options->thread, "Comment number, from change show")
      ->required()
      ->check(positive_integer())
      ->type_name("COMMENT");
  command->add_flag("--undo", options->undo, "Mark them as unresolved");
  command->footer(format_examples({"config-center change resolve 12 3"}));
  set_handler(*command, session, [&session, options] {
    return submit_review(session, *options, options->undo ? "unresolve" : "resolve");
  });

  command = add_numbered_command(group, "approve", "Approve another user's change", *options);
  command->add_option("-m,--message", options->text, "A comment")->type_name("TEXT");
  add_if_match_option(*command, options->if_match, kIfMatchHelp);
  command->footer(format_examples({
      "config-center change approve 12                  shows the changes and asks for confirmation",
      "config-center change approve 12 --if-match 57    approves exactly this revision",
  }));
  set_handler(*command, session, [&session, options] { return submit_review(session, *options, "approve"); });

  command = add_numbered_command(group, "send-back", "Request changes from the author; dismisses existing approvals",
                                 *options);
  command->add_option("-m,--message", options->text, "What needs to change")->required()->type_name("TEXT");
  command->footer(format_examples({"config-center change send-back 12 -m \"the port is taken\""}));
  set_handler(*command, session, [&session, options] { return submit_review(session, *options, "send_back"); });

  command = add_numbered_command(group, "close", "Close a change without publishing; drafts are kept", *options);
  command->add_option("-m,--message", options->text, "Reason for closing it")->type_name("TEXT");
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center change close 12 --yes"}));
  set_handler(*command, session, [&session, options] { return close_change(session, *options); });
}

void add_change_wait_command(CLI::App& group, Session& session, const std::shared_ptr<ChangeOptions>& options) {
  auto wait = std::make_shared<ChangeWait>(ChangeWait{.includes_review = true, .follows_updates = true});
  CLI::App* command =
      add_numbered_command(group, "wait", "Wait until a change is published, through its review and steps", *options);
  add_wait_timeout_option(*command, *wait);
  command->footer(format_examples({"config-center change wait 12 --timeout 1h"}));
  set_handler(*command, session, [&session, options, wait]() -> Result<> {
    TRY(const auto change, session.call(contract::kReadChange, {.number = options->number, .brief = true}));
    std::vector<contract::ChangeStatus> statuses{contract::ChangeStatus{.number = change.number}};
    TRY(const PublishedEdits published, wait_for_changes(session, statuses, change.state_revision, *wait));
    const auto& result = published.changes.front();
    return session.print(result.json,
                         tr("change {} ({}/{}) is published\n", result.number, result.environment, result.application));
  });
}

void add_progress_commands(CLI::App& group, Session& session, const std::shared_ptr<ChangeOptions>& options) {
  CLI::App* command = add_numbered_command(
      group, "publish", "Publish a change: now or at a given time, to all instances or to some", *options);
  command->add_option("--at", options->at, "Time, or a duration from now: 2026-12-24T22:00 (local), 2h")
      ->type_name("TIME");
  add_audience_options(*command, options->audience);
  add_if_match_option(*command, options->if_match, "Only if the content is still at this revision");
  command->add_flag("--force", options->force, "Publish even a value that was stopped since the change was written");
  add_no_wait_flag(*command, session);
  add_emergency_option(*command, session);
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center change publish 12",
      "config-center change publish 12 --at 2027-12-24T22:00",
      "config-center change publish 12 --percent 20",
      "config-center change publish 12 --steps 5%,25%,100% --every 30m --then-publish",
      "config-center change publish 12 --emergency \"the shop is down\"",
  }));
  set_handler(*command, session, [&session, options] { return publish_change(session, *options); });

  command = add_numbered_command(
      group, "retry", "Publish the edits of a change that was stopped or rolled back again, as a new change", *options);
  add_no_wait_flag(*command, session);
  command->footer(format_examples({"config-center change retry 12"}));
  set_handler(*command, session, [&session, options] { return retry_change(session, *options); });

  command =
      add_numbered_command(group, "pause", "Pause the steps of a change, or cancel its scheduled publish", *options);
  command->add_option("-m,--message", options->text, "Reason, for the audit log")->type_name("TEXT");
  command->footer(format_examples({"config-center change pause 12 -m \"checking the latency\""}));
  set_handler(*command, session, [&session, options] { return pause_change(session, *options); });

  command = add_numbered_command(group, "resume", "Resume the steps of a paused change", *options);
  command->add_option("-m,--message", options->text, "Reason, for the audit log")->type_name("TEXT");
  add_emergency_option(*command, session);
  command->footer(format_examples({"config-center change resume 12"}));
  set_handler(*command, session, [&session, options] { return resume_change(session, *options); });

  command = add_numbered_command(group, "stop", "Stop a change in progress: its instances get what they had before",
                                 *options);
  command->add_option("-m,--message", options->text, "Reason, for the audit log")->type_name("TEXT");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center change stop 12 -m \"more errors\""}));
  set_handler(*command, session, [&session, options] { return stop_change(session, *options); });
}

}  // namespace

void add_change_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ChangeOptions>();
  CLI::App* group = add_command_group(root, "change", "Review, roll out and stop changes");
  group->footer(format_examples({
      "config-center change open prod/shop/application.yaml --file new.yaml --title \"Raise pool size\"",
      "config-center change approve 12",
      "config-center change publish 12 --percent 20",
      "config-center change publish 12",
  }));

  CLI::App* command = add_command(*group, "open", "Open a change for review, or start it as a gray release");
  add_content_options(*command, *options);
  command->add_option("--from", options->from, "Copy the edits of this change, such as one that was stopped")
      ->check(positive_integer())
      ->type_name("NUMBER");
  add_reviewer_option(*command, *options);
  command->add_option("-t,--title", options->title, "Title of the change")->type_name("TITLE");
  command->add_option("-m,--message", options->title, "Same as --title")->excludes("--title")->type_name("TEXT");
  command->add_option("-d,--description", options->description, "Why the change is needed, and notes for reviewers")
      ->type_name("TEXT");
  add_audience_options(*command, options->audience);
  add_emergency_option(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center change open prod/shop/application.yaml --title \"Raise pool size\"",
      "config-center change open 'prod/shop/*/*' --delete prod/shop/old.yaml -t \"Release 2.1\"",
      "config-center change open prod/shop/log.yaml --file log.yaml -t \"Less logging\" -r zhang",
      "config-center change open prod/shop/log.yaml --file log.yaml --name canary --percent 20",
      "config-center change open prod/shop/log.yaml --file log.yaml --label blue --address 10.0.0.0/24",
      ("config-center change open prod/shop/log.yaml --file log.yaml --steps default --guard-prometheus "
       "http://prometheus:9090 --guard-query 'rate(errors[1m]) > 5'"),
      "config-center change open --from 12",
  }));
  set_handler(*command, session, [&session, options] { return open_change(session, *options); });

  command = add_command(*group, "list", "List changes, the most recently updated first");
  command->add_option("scope", options->scope, "Config, or environment[/application]; default: all")
      ->type_name("SCOPE");
  command->add_option("--state", options->states, "Only those in these states; default: open, in-progress and baking")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(one_of({"open", "in-progress", "rolling-out", "paused", "baking", "published", "stopped", "rolled-back",
                      "closed", "all"}))
      ->type_name("STATE");
  command->add_option("--author", options->author, "Only those opened by this user")->type_name("USER");
  command->add_flag("--waiting", options->waiting, "Only those awaiting your review or sent back to you");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  command->footer(format_examples({"config-center change list", "config-center change list --waiting",
                                   "config-center change list prod/shop --state all"}));
  set_handler(*command, session, [&session, options] { return list_changes(session, *options); });

  command =
      add_numbered_command(*group, "show", "Show the state, diff, reviews, steps and instances of a change", *options);
  command->footer(format_examples({"config-center change show 12", "config-center change show 12 -o json"}));
  set_handler(*command, session, [&session, options] { return show_change(session, *options); });

  command = add_numbered_command(*group, "update",
                                 "Replace or add configs, which needs new approvals, or change the title", *options);
  add_content_options(*command, *options);
  command->add_option("--without", options->without, "Remove this config from the change; may be repeated")
      ->allow_extra_args(false)
      ->type_name("CONFIG");
  command->add_option("-t,--title", options->title, "Title of the change")->type_name("TITLE");
  command->add_option("-d,--description", options->description, "Why the change is needed, and notes for reviewers")
      ->type_name("TEXT");
  add_reviewer_option(*command, *options);
  command->add_option("--without-reviewer", options->without_reviewers, "Remove this reviewer; may be repeated")
      ->allow_extra_args(false)
      ->type_name("USER");
  add_if_match_option(*command, options->if_match, "Only if the content is still at this revision");
  command->footer(format_examples({
      "config-center change update 12 prod/shop/application.yaml     picks up the latest draft",
      "config-center change update 12 --without prod/shop/log.yaml   leaves this config as it is published",
      "config-center change update 12                                asks for another review",
  }));
  set_handler(*command, session, [&session, options] { return update_change(session, *options); });

  add_review_commands(*group, session, options);
  add_progress_commands(*group, session, options);
  add_change_wait_command(*group, session, options);
}

}  // namespace cc::cli
