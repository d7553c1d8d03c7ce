#include <algorithm>
#include <optional>
#include <set>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/address_glob.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/key_summary_output.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/option_validators.h"
#include "cli/releases/gray_targeting.h"
#include "cli/releases/open_change_request.h"
#include "cli/releases/rollout_wait.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "contract/identity/login.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

using contract::ChangeRequestItem;
using contract::ChangeRequestWithContent;
using contract::ProposedConfigDetails;

struct ChangeOptions {
  std::vector<std::string> addresses, deleted, without, reviewers, without_reviewers;
  std::uint64_t number = 0;
  std::uint32_t thread = 0;
  std::string title, file, format, text, comment_location, scope, status, author, at, gray;
  std::optional<std::string> description;
  TargetingOptions targeting;
  std::optional<std::uint64_t> if_match;
  bool secret = false, allow_empty = false, force = false, unschedule = false, waiting = false, undo = false;
  ListOptions page;
};

// --- open, update ---

// Drafts selected by key or pattern, or one config with the content of a file; and configs to delete.
Result<std::vector<ChangeRequestItem>> collect_proposed_configs(Session& session, const ChangeOptions& options) {
  session.pipeline_header = make_ci_pipeline_header(options.file, options.force);
  std::vector<ChangeRequestItem> configs;
  if (!options.file.empty()) {
    if (options.addresses.size() != 1) return usage_error(tr("--file requires exactly one config"));
    TRY(const ConfigAddress address, parse_config_address(options.addresses.front()));
    ChangeRequestItem config{.address = address, .allow_empty = options.allow_empty};
    TRY(config.content, read_content(options.file, options.allow_empty));
    TRY(config.format, parse_format_option(options.format));
    if (options.secret) config.secret = true;
    configs.push_back(std::move(config));
  } else {
    if (!options.format.empty() || options.secret || options.allow_empty)
      return usage_error(tr("--format, --secret and --empty require --file; a draft has its own format"));
    std::set<std::string> seen;
    for (const std::string& address : options.addresses) {
      TRY(const std::vector<Draft> drafts, list_matching_drafts(session, address));
      for (const Draft& draft : drafts) {
        if (!seen.insert(draft.address).second) continue;
        TRY(ConfigAddress drafted, parse_config_address(draft.address));
        configs.push_back({.address = std::move(drafted), .draft_revision = draft.revision});
      }
    }
  }
  for (const std::string& name : options.deleted) {
    TRY(const ConfigAddress address, parse_config_address(name));
    configs.push_back({.address = address, .remove = true});
  }
  return configs;
}

Result<> open_change(Session& session, const ChangeOptions& options) {
  if (options.addresses.empty() && options.deleted.empty())
    return usage_error(tr("specify the drafts to publish, or configs to delete with --delete"));
  contract::NewChangeRequest body{.title = options.title, .description = options.description.value_or("")};
  TRY(body.configs, collect_proposed_configs(session, options));
  body.reviewers = options.reviewers;
  TRY(const auto request, session.call(contract::kOpenChangeRequest, body));
  session.notice_text = tr("to see the changes: config-center change show {}", request.number);
  return print_change_request(session, request);
}

// "removed the approvals of li, wang: the contents are new\n"; "" if all approvals are still valid.
std::string format_removed_approvals(const ChangeRequest& before, const ChangeRequest& after) {
  std::vector<std::string_view> removed;
  for (const std::string& user : before.approvals) {
    if (std::ranges::count(after.approvals, user) == 0) removed.push_back(user);
  }
  if (removed.empty()) return "";
  return tr_plural(removed.size(), "removed the approval of {}, because the content changed\n",
                   "removed the approvals of {}, because the content changed\n", format_list(removed));
}

// "" if it was not scheduled, or still is.
std::string format_cancelled_schedule(const ChangeRequest& before, const ChangeRequest& after) {
  if (!before.publish_at || after.publish_at) return "";
  return tr("canceled the publish that was scheduled for {}, because the content changed\n",
            format_display_time(*before.publish_at));
}

std::vector<std::string> updated_reviewers(std::vector<std::string> names, const ChangeOptions& options) {
  names.insert(names.end(), options.reviewers.begin(), options.reviewers.end());
  for (const std::string& name : options.without_reviewers)
    std::erase(names, name);
  return names;
}

Result<> update_change(Session& session, const ChangeOptions& options) {
  contract::ChangeRequestEdit edit{.description = options.description};
  std::optional<std::uint64_t> seen = options.if_match;
  TRY(const auto before, session.call(contract::kReadChangeRequest, {options.number}));
  if (!options.addresses.empty() || !options.deleted.empty() || !options.without.empty()) {
    TRY(auto configs, collect_proposed_configs(session, options));
    TRY(edit.configs, merge_proposed_configs(before, std::move(configs), options.without));
    if (!seen) seen = before.request.revision;
  }
  if (!options.title.empty()) edit.title = options.title;
  if (!options.reviewers.empty() || !options.without_reviewers.empty())
    edit.reviewers = updated_reviewers(before.request.reviewers, options);
  TRY(const auto request, session.call(contract::kUpdateChangeRequest,
                                       {contract::make_change_request_ref(options.number, seen), std::move(edit)}));
  return session.print(request.json, [&] {
    return tr("updated {}\n", summarize_change_request(request)) + format_removed_approvals(before.request, request) +
           format_cancelled_schedule(before.request, request);
  });
}

// --- list, show ---

std::string request_status(const ChangeRequest& request) {
  if (request.publish_at) return tr("at {}", format_display_time(*request.publish_at));
  if (!request.gray_names.empty() && request.status == "open")
    return tr("gray release {}", format_list(request.gray_names));
  return request.status == "sent_back" ? tr("sent back") : translate_term("status", request.status);
}

// A deleted user is known by old change requests.
Result<> check_request_author(Session& session, const std::string& author) {
  TRY(const auto matches, session.call(contract::kListChangeRequests,
                                       {.filter = {.author = author, .status = "all"}, .page = {.limit = 1}}));
  if (!matches.items.empty()) return {};
  TRY(const auto latest, session.call(contract::kListChangeRequests, {.filter = {.status = "all"}}));
  std::vector<std::string> authors;
  authors.reserve(latest.items.size());
  for (const ChangeRequest& request : latest.items)
    authors.push_back(request.author);
  return validate_actor_name(session, author, std::move(authors));
}

Result<> list_changes(Session& session, const ChangeOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (!scope.cluster.empty()) return usage_error(tr("specify an environment, or environment/application"));
  const ChangeRequestFilter filter{.environment = scope.environment,
                                   .application = scope.application,
                                   .author = options.author,
                                   .status = options.status == "sent-back" ? "sent_back" : options.status,
                                   .awaiting_caller = options.waiting};
  TRY(const auto requests, session.list_all(contract::kListChangeRequests, {.filter = filter}, options.page));
  if (requests.empty() && !options.author.empty()) TRYV(check_request_author(session, options.author));
  return session.print(requests.json, [&] {
    if (requests.empty()) return tr("no change requests\n");
    TextTable table(translate_table_headers(
        {"NUMBER", "ENVIRONMENT", "TITLE", "CONFIGS", "STATUS", "APPROVALS", "AUTHOR", "UPDATED"}));
    for (const ChangeRequest& request : requests) {
      table.add_row(make_row(request.number, request.environment, request.title, request.configs.size(),
                             request_status(request), format_approval_count(request), request.author,
                             request.updated_at));
    }
    return render_table(table);
  });
}

// What the publish changes besides the text, one line for each change.
std::string format_metadata_changes(const ProposedConfigDetails& config) {
  if (!config.published_secret) return "";  // the request is closed
  const std::string address = config.address.to_string();
  if (config.remove) return tr("{}: will be deleted\n", address);
  const std::string_view format = to_string(config.format.value_or(ConfigFormat::text));
  std::string text;
  for (const std::string& name : config.gray_releases_to_abandon)
    text += tr("{}: abandons the gray release {}\n", address, name);
  if (!config.published_format) {
    text += tr("{}: new config in {} format\n", address, format);
  } else if (config.published_format != config.format) {
    text += tr("{}: the format changes from {} to {}\n", address, to_string(*config.published_format), format);
  }
  if (!config.secret || config.secret == config.published_secret) return text;
  return text + (*config.secret ? tr("{}: becomes secret\n", address)
                                : tr("{}: will no longer be secret; all readers will see its content\n", address));
}

// An auditor gets no content of any config. Whether that of a closed request was secret is not known.
std::string format_masked_config(const ProposedConfigDetails& config) {
  const std::string address = config.address.to_string();
  if (config.secret.value_or(false) || config.published_secret.value_or(false)) return secret_diff_placeholder(address);
  return tr("{}: you do not have permission to see its content\n", address);
}

std::string format_proposed_config(const ProposedConfigDetails& config) {
  const std::string address = config.address.to_string();
  if (config.release_number != 0) {
    return tr("{}: release {}\n", address, config.release_number) +
           (config.masked ? format_masked_config(config) : render_diff_for_terminal(config.diff.value_or("")));
  }
  std::string text;
  if (config.outdated.value_or(false)) {
    text = config.published_release == 0
               ? tr("{}: deleted after the request was opened; update the change request\n", address)
               : tr("{}: release {} was published after the request was opened; update the change request\n", address,
                    config.published_release);
  }
  const std::string others = format_metadata_changes(config);
  text += others;
  if (config.masked) return text + format_masked_config(config);
  if (!config.diff) return text + tr("{}: the content is no longer kept\n", address);
  if (!config.diff->empty()) return text + render_diff_for_terminal(*config.diff);
  return others.empty() ? text + tr("{}: no difference\n", address) : text;
}

// "#3 prod/shop/default/a.yaml:2 (outdated)", the line, and the comments of the thread.
std::string format_thread(const ReviewEvent& first, const std::vector<ReviewEvent>& events) {
  std::string text = fmt::format("#{}", first.id);
  if (!first.address.empty()) text += " " + first.address;
  if (first.line != 0) text += fmt::format(":{}", first.current_line != 0 ? first.current_line : first.line);
  if (first.outdated) text += tr(" (outdated)");
  if (!first.resolved_by.empty()) text += tr(" (resolved by {})", first.resolved_by);
  text += '\n';
  if (!first.quote.empty()) text += fmt::format("  > {}\n", escape_for_terminal(first.quote));
  for (const ReviewEvent& event : events) {
    if (event.action != "comment" || (&event != &first && (event.thread == 0 || event.thread != first.id))) continue;
    text += fmt::format("  {} {}:\n", format_display_time(event.time), event.user);
    // Indented, so that a comment cannot look like other output.
    const std::string comment = escape_lines_for_terminal(event.text);
    for (const std::string_view line : split(comment, '\n'))
      text += fmt::format("    {}\n", line);
  }
  return text;
}

std::string format_threads(const std::vector<ReviewEvent>& events) {
  std::string text;
  for (const ReviewEvent& event : events) {
    if (event.action == "comment" && event.thread == 0) text += "\n" + format_thread(event, events);
  }
  return text;
}

std::string format_review_events(const std::vector<ReviewEvent>& events) {
  TextTable table(translate_table_headers({"TIME", "USER", "WHAT", "ABOUT", "TEXT"}));
  for (const ReviewEvent& event : events) {
    if (event.action == "comment") continue;
    table.add_row(make_row(event.time, event.user, translate_term("event", event.action),
                           event.line == 0 ? event.address : fmt::format("{}:{}", event.address, event.line),
                           event.text));
  }
  return render_table(table);
}

// Which configs still need approvals, unless that is all of them; and which cannot get them.
std::string format_pending_approvals(const ChangeRequestWithContent& details) {
  const std::size_t others = details.request.hidden_config_count;
  std::string text;
  if (others != 0) {
    text += tr_plural(others, "it also has {} config that you cannot read\n",
                      "it also has {} configs that you cannot read\n", others);
  }
  if (details.request.status != "open") return text;
  std::vector<std::string> waiting;
  for (const ProposedConfigDetails& config : details.configs) {
    if (config.approvals.size() < config.approvals_needed) waiting.push_back(config.address.to_string());
  }
  if (waiting.empty() && !is_approved(details.request)) {
    text += tr("your part is approved; the other configs are still waiting for approval\n");
  } else if (!waiting.empty() && waiting.size() < details.configs.size()) {
    text += tr("waiting for approvals: {}\n", format_list(waiting));
  }
  const auto stuck = std::ranges::find_if(
      details.configs, [](const ProposedConfigDetails& config) { return config.insufficient_approvers; });
  if (stuck != details.configs.end()) text += format_approver_shortage(stuck->address, stuck->approvals_needed) + "\n";
  return text;
}

std::string format_change_request(const ChangeRequestWithContent& details) {
  const ChangeRequest& request = details.request;
  std::string text = escape_for_terminal(request.title) + "\n" +
                     tr("{}, {}\n", summarize_change_request(request, details.configs.size()), request_status(request));
  if (!request.ignored_approvals.empty()) {
    text += tr("not counted: {}, who have lost the permission to publish or to read what they approved\n",
               format_list(request.ignored_approvals));
  }
  if (!request.reviewers.empty()) text += tr("reviewers: {}\n", format_list(request.reviewers));
  if (!request.approvals.empty()) text += tr("approved by: {}\n", format_list(request.approvals));
  if (!details.possible_approvers.empty()) text += tr("can approve: {}\n", format_list(details.possible_approvers));
  text += format_pending_approvals(details);
  if (request.published_revision != 0) text += tr("published in revision {}\n", request.published_revision);
  if (!request.description.empty()) text += fmt::format("\n{}\n", escape_lines_for_terminal(request.description));
  text += '\n';
  if (details.summary && !details.summary->keys.empty()) text += format_key_summary(*details.summary) + "\n";
  for (const ProposedConfigDetails& config : details.configs)
    text += format_proposed_config(config);
  return text + format_threads(details.events) + "\n" + format_review_events(details.events);
}

// The event that has paused or abandoned the latest gray release of the current contents; null if there is none.
const ReviewEvent* find_gray_stop_event(const ChangeRequestWithContent& details) {
  const ReviewEvent* stop = nullptr;
  for (const ReviewEvent& event : details.events) {
    if (event.action.starts_with("gray") && event.revision == details.request.revision)
      stop = event.action == "gray" ? nullptr : &event;
  }
  return stop;
}

// The command that an open change request needs next.
std::string next_command_hint(const ChangeRequestWithContent& details) {
  const ChangeRequest& request = details.request;
  for (const ProposedConfigDetails& config : details.configs) {
    if (config.outdated.value_or(false)) {
      return tr("to update it: config-center change update {} {} --file FILE", request.number,
                config.address.to_string());
    }
  }
  if (const ReviewEvent* const stop = find_gray_stop_event(details)) {
    return tr("its gray release was stopped ({}); check the cause before you publish it",
              escape_for_terminal(stop->text));
  }
  for (const std::string& name : request.gray_names) {
    if (parse_rollout_revision(name)) return tr("it is rolling out as {}; to follow it: config-center gray list", name);
  }
  const auto needs_approval = [](const ProposedConfigDetails& config) {
    return config.approvals.size() < config.approvals_needed;
  };
  if (request.hidden_config_count != 0 && std::ranges::none_of(details.configs, needs_approval))
    return tr("it must be published by a user or pipeline with permission for all its configs");
  // With --if-match, it would also approve parts for which the user gets a role until then.
  if (request.hidden_config_count != 0)
    return tr("to approve your part: config-center change approve {}", request.number);
  return is_approved(request)
             ? tr("to publish it: config-center change publish {} --if-match {}", request.number, request.revision)
             : tr("to approve it: config-center change approve {} --if-match {}", request.number, request.revision);
}

Result<> show_change(Session& session, const ChangeOptions& options) {
  TRY(const auto details, session.call(contract::kReadChangeRequest, {options.number}));
  if (details.request.status == "open" && session.output_format == OutputFormat::table)
    session.notice_text = next_command_hint(details);
  return session.print(details.json, [&] { return format_change_request(details); });
}

// --- reviews ---

// "prod/shop/default/application.yaml:12", or without a line.
void set_review_location(const std::string& comment_location, contract::ReviewRequest& review) {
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
  TRY(const auto details, session.call(contract::kReadChangeRequest, {options.number}));
  fmt::print(stderr, "{}", format_change_request(details));
  TRYV(session.confirm(tr("approve change request {}", options.number)));
  for (const ProposedConfigDetails& config : details.configs) {
    if (!config.masked || config.remove) configs.push_back(config.address.to_string());
  }
  return details.request.revision;
}

std::string format_review_result(std::string_view verdict, const std::string& request) {
  if (verdict == "comment") return tr("commented on {}\n", request);
  if (verdict == "resolve") return tr("resolved the comment in {}\n", request);
  if (verdict == "unresolve") return tr("reopened the comment in {}\n", request);
  if (verdict == "approve") return tr("approved {}\n", request);
  if (verdict == "send_back") return tr("sent back {}\n", request);
  return tr("withdrew {}\n", request);
}

Result<> submit_review(Session& session, const ChangeOptions& options, std::string_view verdict) {
  std::optional<std::uint64_t> seen = options.if_match;
  std::vector<std::string> configs;
  if (verdict == "approve") {
    TRY(seen, revision_to_approve(session, options, configs));
  }
  contract::ReviewRequest body{.request = contract::make_change_request_ref(options.number, seen),
                               .verdict = std::string(verdict),
                               .text = options.text,
                               .thread = options.thread,
                               .configs = std::move(configs)};
  set_review_location(options.comment_location, body);
  TRY(const auto request, session.call(contract::kReviewChangeRequest, body));
  return session.print(request.json, [&] { return format_review_result(verdict, summarize_change_request(request)); });
}

Result<> withdraw_change(Session& session, const ChangeOptions& options) {
  TRYV(session.confirm(tr("withdraw change request {}", options.number)));
  return submit_review(session, options, "withdraw");
}

// --- publish ---

// Shows contents of other users that are not approved, and asks for confirmation.
Result<std::uint64_t> revision_to_publish(Session& session, const ChangeOptions& options) {
  if (options.if_match) return *options.if_match;
  TRY(const auto details, session.call(contract::kReadChangeRequest, {options.number}));
  const ChangeRequest& request = details.request;
  const Revision revision = request.revision;
  if (request.status != "open" || !request.approvals.empty()) return revision;
  if (!is_approved(request) && session.emergency_reason.empty())
    return revision;  // the server refuses it with the reason
  TRY(const auto caller, session.call(contract::kWhoAmI));
  const auto is_own = [&](const ProposedConfigDetails& config) { return config.author == caller.name; };
  if (std::ranges::all_of(details.configs, is_own)) return revision;
  if (is_stdin_tty() && !session.assume_yes) fmt::print(stderr, "{}", format_change_request(details));
  TRYV(session.confirm(tr("publish change request {}, which has no approval", options.number)));
  return revision;
}

Result<> start_gray(Session& session, const ChangeOptions& options, const contract::PublishChangeRequest& body) {
  TRY(const auto request, session.call(contract::kPublishChangeRequestLater, body));
  if (request.selects_no_instance) warn_no_matching_instances(session, options.gray);
  session.add_notice(tr("to publish it to all instances: config-center change publish {}", options.number));
  return session.print(request.json, [&] {
    return tr("started the gray release {} of {}\n", options.gray, summarize_change_request(request));
  });
}

Result<> publish_request_now(Session& session, const contract::PublishChangeRequest& body) {
  TRY(const http::ClientResponse response,
      session.call(api_client::make_request(contract::kPublishChangeRequest, body)));
  if (response.status != contract::kRolloutStartedResponse.status) {
    TRY(const auto committed, api_client::parse_response(contract::kPublishChangeRequestNow, response));
    return wait_and_print_commit_result(session, committed);
  }
  TRY(const auto request, api_client::parse_response(contract::kPublishChangeRequestLater, response));
  api_client::ParsedResponse<contract::CommitResponse> commit{};
  commit.rollout = request.rollout;
  commit.revision = request.rollout.value().revision;
  for (const ProposedConfig& config : request.configs) {
    commit.published.push_back({.address = config.address.to_string(),
                                .release_number = config.release_number,
                                .revision = commit.revision,
                                .md5 = {},
                                .sha256 = {},
                                .deleted = config.remove});
  }
  return wait_and_print_commit_result(session, std::move(commit));
}

Result<> publish_change(Session& session, const ChangeOptions& options) {
  if (options.unschedule) {
    TRY(const auto request, session.call(contract::kUnscheduleChangeRequest, {options.number}));
    return session.print(request.json, [&] { return tr("unscheduled {}\n", summarize_change_request(request)); });
  }
  TRY(const contract::GrayTargeting targeting, build_gray_targeting(options.targeting, true));
  if (options.gray.empty() && !targeting.is_empty())
    return usage_error(tr("--percent, --label, --address and --steps require --gray NAME"));
  if (!options.gray.empty() && targeting.is_empty())
    return usage_error(tr("--gray NAME requires --percent, --label, --address or --steps"));
  contract::PublishChangeRequest body{.request = {}, .comment = options.text};
  if (!options.at.empty()) {
    TRY(body.publish_at, parse_time_option(options.at, SystemClock().wall_time(), TimeDirection::future));
  }
  TRY(const std::uint64_t seen, revision_to_publish(session, options));
  body.request = contract::make_change_request_ref(options.number, seen);
  if (!options.gray.empty()) {
    body.gray = {.name = options.gray, .targeting = targeting};
    return start_gray(session, options, body);
  }
  if (!body.publish_at) return publish_request_now(session, body);
  TRY(const auto request, session.call(contract::kPublishChangeRequestLater, body));
  return session.print(request.json, [&] {
    return tr("to be published at {}: {}\n", to_cell(request.publish_at), summarize_change_request(request));
  });
}

void add_content_options(CLI::App& command, ChangeOptions& options) {
  command
      .add_option(
          "key", options.addresses,
          "Configs whose drafts to publish: environment/application/cluster/name, or a pattern: 'prod/shop/*/*'")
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
  add_allow_empty_flag(command, options.allow_empty);
  command.add_flag("--force", options.force, "Let a pipeline overwrite manual changes");
}

void add_reviewer_option(CLI::App& command, ChangeOptions& options) {
  command.add_option("-r,--reviewer", options.reviewers, "Request a review from this user; may be repeated")
      ->allow_extra_args(false)
      ->type_name("USER");
}

CLI::App* add_numbered_command(CLI::App& group, const std::string& name, const std::string& description,
                               ChangeOptions& options) {
  CLI::App* command = add_command(group, name, description);
  command->add_option("number", options.number, "Change request number")
      ->required()
      ->check(positive_integer())
      ->type_name("NUMBER");
  return command;
}

void add_review_commands(CLI::App& group, Session& session, const std::shared_ptr<ChangeOptions>& options) {
  constexpr auto kIfMatchHelp = "Revision that you reviewed, from change show";
  CLI::App* command =
      add_numbered_command(group, "comment", "Comment on a change request, or on a line of a config", *options);
  command->add_option("text", options->text, "Comment text")->required()->type_name("TEXT");
  command->add_option("--on", options->comment_location, "Config in the change request, and a line of its new content")
      ->type_name("CONFIG[:LINE]");
  command->add_option("--reply-to", options->thread, "Comment number, from change show")
      ->check(positive_integer())
      ->excludes("--on")
      ->type_name("COMMENT");
  command->footer(format_examples({
      "config-center change comment 12 \"What is it for?\"",
      "config-center change comment 12 \"50 is too many\" --on prod/shop/default/application.yaml:2",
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

  command = add_numbered_command(group, "approve", "Approve another user's change request", *options);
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

  command =
      add_numbered_command(group, "withdraw", "Close a change request without publishing; drafts are kept", *options);
  command->add_option("-m,--message", options->text, "Reason for withdrawing")->type_name("TEXT");
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center change withdraw 12 --yes"}));
  set_handler(*command, session, [&session, options] { return withdraw_change(session, *options); });
}

}  // namespace

void add_change_request_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ChangeOptions>();
  CLI::App* group =
      add_command(root, "change", "Review config changes and publish them together")->require_subcommand(1);
  group->footer(format_examples({
      "config-center draft save prod/shop/default/application.yaml --file application.yaml",
      "config-center change open prod/shop/default/application.yaml --title \"Raise pool size\"",
      "config-center change publish 12",
  }));

  CLI::App* command = add_command(*group, "open", "Open a change request from drafts, a file, or configs to delete");
  add_content_options(*command, *options);
  add_reviewer_option(*command, *options);
  command->add_option("-t,--title", options->title, "Title of the change request")->required()->type_name("TITLE");
  command->add_option("-d,--description", options->description, "Why the change is needed, and notes for reviewers")
      ->type_name("TEXT");
  command->footer(format_examples({
      "config-center change open prod/shop/default/application.yaml --title \"Raise pool size\"",
      "config-center change open 'prod/shop/*/*' --delete prod/shop/default/old.yaml -t \"Release 2.1\"",
      "config-center change open prod/shop/default/log.yaml --file log.yaml -t \"Less logging\" -r zhang",
  }));
  set_handler(*command, session, [&session, options] { return open_change(session, *options); });

  command = add_command(*group, "list", "List change requests, latest first");
  command->add_option("prefix", options->scope, "environment[/application]; default: all")->type_name("PREFIX");
  command->add_option("--status", options->status, "Filter by status; default: open and sent back")
      ->check(one_of({"open", "sent-back", "published", "withdrawn", "all"}))
      ->type_name("STATUS");
  command->add_option("--author", options->author, "Only those opened by this user")->type_name("USER");
  command->add_flag("--waiting", options->waiting, "Only those awaiting your review or sent back to you");
  add_pagination_options(*command, options->page);
  command->footer(format_examples({"config-center change list", "config-center change list --waiting",
                                   "config-center change list prod/shop --status all"}));
  set_handler(*command, session, [&session, options] { return list_changes(session, *options); });

  command = add_numbered_command(*group, "show", "Show the changes and comments", *options);
  command->footer(format_examples({"config-center change show 12", "config-center change show 12 -o json"}));
  set_handler(*command, session, [&session, options] { return show_change(session, *options); });

  command = add_numbered_command(*group, "update", "Replace or add configs, or change the title; requires a new review",
                                 *options);
  add_content_options(*command, *options);
  command->add_option("--without", options->without, "Remove this config from the change request; may be repeated")
      ->allow_extra_args(false)
      ->type_name("CONFIG");
  command->add_option("-t,--title", options->title, "Title of the change request")->type_name("TITLE");
  command->add_option("-d,--description", options->description, "Why the change is needed, and notes for reviewers")
      ->type_name("TEXT");
  add_reviewer_option(*command, *options);
  command->add_option("--without-reviewer", options->without_reviewers, "Remove this reviewer; may be repeated")
      ->allow_extra_args(false)
      ->type_name("USER");
  add_if_match_option(*command, options->if_match, "Only if the content is still at this revision");
  command->footer(format_examples({
      "config-center change update 12 prod/shop/default/application.yaml     picks up the latest draft",
      "config-center change update 12 --without prod/shop/default/log.yaml   leaves this config as it is published",
      "config-center change update 12                                        asks for another review",
  }));
  set_handler(*command, session, [&session, options] { return update_change(session, *options); });

  add_review_commands(*group, session, options);

  command =
      add_numbered_command(*group, "publish", "Publish all changes in one revision, now or at a given time", *options);
  command->add_option("--at", options->at, "Time, or a duration from now: 2026-12-24T22:00 (local), 2h")
      ->type_name("TIME");
  command->add_flag("--unschedule", options->unschedule, "Cancel the scheduled publish")->excludes("--at");
  command
      ->add_option("--gray", options->gray,
                   "Publish as a gray release with this name, for some instances. The change request stays open")
      ->excludes("--at")
      ->excludes("--unschedule")
      ->type_name("NAME");
  add_targeting_options(*command, options->targeting);
  command->add_option("-m,--message", options->text, "Message for the history; default: the title")->type_name("TEXT");
  add_if_match_option(*command, options->if_match, "Only if the content is still at this revision");
  add_no_wait_flag(*command, session);
  add_emergency_option(*command, session);
  add_yes_flag(*command, session);
  command->footer(format_examples({
      "config-center change publish 12",
      "config-center change publish 12 --at 2026-12-24T22:00",
      "config-center change publish 12 --gray canary --percent 20",
      "config-center change publish 12 --gray canary --steps 5%,25%,100% --every 30m --then-promote",
      "config-center change publish 12 --emergency \"the shop is down\"",
  }));
  set_handler(*command, session, [&session, options] { return publish_change(session, *options); });
}

}  // namespace cc::cli
