#include <algorithm>
#include <optional>
#include <set>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/key_summary_text.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/option_checks.h"
#include "cli/releases/gray_targeting.h"
#include "cli/releases/open_change_request.h"
#include "cli/releases/rollout_wait.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/identity/login.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

using contract::ChangeRequestWithContent;
using contract::ShownConfig;
using contract::WantedConfig;

struct ChangeOptions {
  std::vector<std::string> keys, deleted, without, reviewers, without_reviewers;
  std::uint64_t number = 0;
  std::uint32_t thread = 0;
  std::string title, file, format, text, on, where, status, author, at, gray;
  std::optional<std::string> description;
  TargetingOptions targeting;
  std::optional<std::uint64_t> if_match;
  bool secret = false, empty = false, force = false, unschedule = false, waiting = false, undo = false;
  ListOptions page;
};

// --- open, update ---

// Drafts selected by key or pattern, or one config with the content of a file; and configs to delete.
Result<std::vector<WantedConfig>> configs_of(Session& session, const ChangeOptions& options) {
  session.pipeline = pipeline_in_ci(options.file, options.force);
  std::vector<WantedConfig> configs;
  if (!options.file.empty()) {
    if (options.keys.size() != 1) return wrong_usage(translated("--file requires exactly one config"));
    TRY(const ConfigKey key, parse_key(options.keys.front()));
    WantedConfig config{.key = key, .may_be_empty = options.empty};
    TRY(config.content, read_content(options.file, options.empty));
    TRY(config.format, parse_format_option(options.format));
    if (options.secret) config.secret = true;
    configs.push_back(std::move(config));
  } else {
    if (!options.format.empty() || options.secret || options.empty)
      return wrong_usage(translated("--format, --secret and --empty require --file; a draft has its own format"));
    std::set<std::string> named;
    for (const std::string& key : options.keys) {
      TRY(const std::vector<Draft> drafts, matching_drafts(session, key));
      for (const Draft& draft : drafts) {
        if (!named.insert(draft.key).second) continue;
        TRY(ConfigKey drafted, parse_key(draft.key));
        configs.push_back({.key = std::move(drafted), .draft = draft.revision});
      }
    }
  }
  for (const std::string& each : options.deleted) {
    TRY(const ConfigKey key, parse_key(each));
    configs.push_back({.key = key, .remove = true});
  }
  return configs;
}

Result<> open_change(Session& session, const ChangeOptions& options) {
  if (options.keys.empty() && options.deleted.empty())
    return wrong_usage(translated("specify the drafts to publish, or configs to delete with --delete"));
  contract::NewChangeRequest wanted{.title = options.title, .description = options.description.value_or("")};
  TRY(wanted.configs, configs_of(session, options));
  wanted.reviewers = options.reviewers;
  TRY(const auto request, session.call(contract::kOpenChangeRequest, wanted));
  session.notice = translated("to see the changes: config-center change show {}", request.number);
  return print_request(session, request);
}

// "removed the approvals of li, wang: the contents are new\n"; "" if all approvals are still valid.
std::string removed_approvals(const ChangeRequest& before, const ChangeRequest& after) {
  std::vector<std::string_view> removed;
  for (const std::string& user : before.approvals) {
    if (std::ranges::count(after.approvals, user) == 0) removed.push_back(user);
  }
  if (removed.empty()) return "";
  return translated_plural(removed.size(), "removed the approval of {}, because the content changed\n",
                           "removed the approvals of {}, because the content changed\n", list_text(removed));
}

// "" if it was not scheduled, or still is.
std::string cancelled_schedule(const ChangeRequest& before, const ChangeRequest& after) {
  if (!before.due || after.due) return "";
  return translated("canceled the publish that was scheduled for {}, because the content changed\n",
                    time_text(*before.due));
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
  if (!options.keys.empty() || !options.deleted.empty() || !options.without.empty()) {
    TRY(auto configs, configs_of(session, options));
    TRY(edit.configs, updated_configs(before, std::move(configs), options.without));
    if (!seen) seen = before.request.revision;
  }
  if (!options.title.empty()) edit.title = options.title;
  if (!options.reviewers.empty() || !options.without_reviewers.empty())
    edit.reviewers = updated_reviewers(before.request.reviewers, options);
  TRY(const auto request,
      session.call(contract::kUpdateChangeRequest, {contract::seen_at(options.number, seen), std::move(edit)}));
  return session.print(request.json, [&] {
    return translated("updated {}\n", summary_of(request)) + removed_approvals(before.request, request) +
           cancelled_schedule(before.request, request);
  });
}

// --- list, show ---

std::string request_status(const ChangeRequest& request) {
  if (request.due) return translated("at {}", time_text(*request.due));
  if (!request.gray.empty() && request.status == "open") return translated("gray release {}", list_text(request.gray));
  return request.status == "sent_back" ? translated("sent back") : translated_word("status", request.status);
}

// A deleted user is known by old change requests.
Result<> check_request_author(Session& session, const std::string& author) {
  TRY(const auto own, session.call(contract::kListChangeRequests,
                                   {.filter = {.author = author, .status = "all"}, .page = {.limit = 1}}));
  if (!own.items.empty()) return {};
  TRY(const auto newest, session.call(contract::kListChangeRequests, {.filter = {.status = "all"}}));
  std::vector<std::string> authors;
  authors.reserve(newest.items.size());
  for (const ChangeRequest& each : newest.items)
    authors.push_back(each.author);
  return check_user(session, author, std::move(authors));
}

Result<> list_changes(Session& session, const ChangeOptions& options) {
  TRY(const Where where, parse_where(options.where));
  if (!where.cluster.empty()) return wrong_usage(translated("specify an environment, or environment/application"));
  const ChangeRequestFilter filter{.environment = where.environment,
                                   .application = where.application,
                                   .author = options.author,
                                   .status = options.status == "sent-back" ? "sent_back" : options.status,
                                   .waiting = options.waiting};
  TRY(const auto requests, session.list(contract::kListChangeRequests, {.filter = filter}, options.page));
  if (requests.empty() && !options.author.empty()) TRYV(check_request_author(session, options.author));
  return session.print(requests.json, [&] {
    if (requests.empty()) return translated("no change requests\n");
    Table table(columns({"NUMBER", "ENVIRONMENT", "TITLE", "CONFIGS", "STATUS", "APPROVALS", "AUTHOR", "UPDATED"}));
    for (const ChangeRequest& each : requests) {
      table.add(cells(each.number, each.environment, each.title, each.configs.size(), request_status(each),
                      approvals_of(each), each.author, each.updated));
    }
    return table_text(table);
  });
}

// What the publish changes besides the text, one line for each change.
std::string changes_besides_text(const ShownConfig& config) {
  if (!config.published_secret) return "";  // the request is closed
  const std::string key = config.key.to_string();
  if (config.remove) return translated("{}: will be deleted\n", key);
  const std::string_view format = to_string(config.format.value_or(Format::text));
  std::string text;
  for (const std::string& name : config.abandons)
    text += translated("{}: abandons the gray release {}\n", key, name);
  if (!config.published_format) {
    text += translated("{}: new config in {} format\n", key, format);
  } else if (config.published_format != config.format) {
    text += translated("{}: the format changes from {} to {}\n", key, to_string(*config.published_format), format);
  }
  if (!config.secret || config.secret == config.published_secret) return text;
  return text + (*config.secret ? translated("{}: becomes secret\n", key)
                                : translated("{}: will no longer be secret; all readers will see its content\n", key));
}

// An auditor gets no content of any config. Whether that of a closed request was secret is not known.
std::string masked_config_text(const ShownConfig& config) {
  const std::string key = config.key.to_string();
  if (config.secret.value_or(false) || config.published_secret.value_or(false)) return hidden_diff(key);
  return translated("{}: you do not have permission to see its content\n", key);
}

std::string config_text(const ShownConfig& config) {
  const std::string key = config.key.to_string();
  if (config.version != 0) {
    return translated("{}: release {}\n", key, config.version) +
           (config.masked ? masked_config_text(config) : printed_diff(config.diff.value_or("")));
  }
  std::string text;
  if (config.outdated.value_or(false)) {
    text = config.published_version == 0
               ? translated("{}: deleted after the request was opened; update the change request\n", key)
               : translated("{}: release {} was published after the request was opened; update the change request\n",
                            key, config.published_version);
  }
  const std::string others = changes_besides_text(config);
  text += others;
  if (config.masked) return text + masked_config_text(config);
  if (!config.diff) return text + translated("{}: the content is no longer kept\n", key);
  if (!config.diff->empty()) return text + printed_diff(*config.diff);
  return others.empty() ? text + translated("{}: no difference\n", key) : text;
}

// "#3 prod/shop/default/a.yaml:2 (outdated)", the line, and the comments of the thread.
std::string thread_text(const ReviewEvent& first, const std::vector<ReviewEvent>& events) {
  std::string text = fmt::format("#{}", first.id);
  if (!first.key.empty()) text += " " + first.key;
  if (first.line != 0) text += fmt::format(":{}", first.current_line != 0 ? first.current_line : first.line);
  if (first.outdated) text += translated(" (outdated)");
  if (!first.resolved_by.empty()) text += translated(" (resolved by {})", first.resolved_by);
  text += '\n';
  if (!first.quote.empty()) text += fmt::format("  > {}\n", visible(first.quote));
  for (const ReviewEvent& each : events) {
    if (each.what != "comment" || (&each != &first && (each.thread == 0 || each.thread != first.id))) continue;
    text += fmt::format("  {} {}:\n", time_text(each.time), each.user);
    // Indented, so that a comment cannot look like other output.
    const std::string comment = escape_lines_for_terminal(each.text);
    for (const std::string_view line : split(comment, '\n'))
      text += fmt::format("    {}\n", line);
  }
  return text;
}

std::string threads_text(const std::vector<ReviewEvent>& events) {
  std::string text;
  for (const ReviewEvent& each : events) {
    if (each.what == "comment" && each.thread == 0) text += "\n" + thread_text(each, events);
  }
  return text;
}

std::string events_text(const std::vector<ReviewEvent>& events) {
  Table table(columns({"TIME", "USER", "WHAT", "ABOUT", "TEXT"}));
  for (const ReviewEvent& each : events) {
    if (each.what == "comment") continue;
    table.add(cells(each.time, each.user, translated_word("event", each.what),
                    each.line == 0 ? each.key : fmt::format("{}:{}", each.key, each.line), each.text));
  }
  return table_text(table);
}

// Which configs still need approvals, unless that is all of them; and which cannot get them.
std::string parts_text(const ChangeRequestWithContent& shown) {
  const std::size_t others = shown.request.other_configs;
  std::string text;
  if (others != 0) {
    text += translated_plural(others, "it also has {} config that you cannot read\n",
                              "it also has {} configs that you cannot read\n", others);
  }
  if (shown.request.status != "open") return text;
  std::vector<std::string> waiting;
  for (const ShownConfig& config : shown.configs) {
    if (config.approvals.size() < config.approvals_needed) waiting.push_back(config.key.to_string());
  }
  if (waiting.empty() && !is_approved(shown.request)) {
    text += translated("your part is approved; the other configs are still waiting for approval\n");
  } else if (!waiting.empty() && waiting.size() < shown.configs.size()) {
    text += translated("waiting for approvals: {}\n", list_text(waiting));
  }
  const auto stuck = std::ranges::find_if(shown.configs, [](const ShownConfig& each) { return each.lacks_approvers; });
  if (stuck != shown.configs.end()) text += too_few_approvers_text(stuck->key, stuck->approvals_needed) + "\n";
  return text;
}

std::string request_text(const ChangeRequestWithContent& shown) {
  const ChangeRequest& request = shown.request;
  std::string text = visible(request.title) + "\n" +
                     translated("{}, {}\n", summary_of(request, shown.configs.size()), request_status(request));
  if (!request.ignored_approvals.empty()) {
    text += translated("not counted: {}, who have lost the permission to publish or to read what they approved\n",
                       list_text(request.ignored_approvals));
  }
  if (!request.reviewers.empty()) text += translated("reviewers: {}\n", list_text(request.reviewers));
  if (!request.approvals.empty()) text += translated("approved by: {}\n", list_text(request.approvals));
  if (!shown.possible_approvers.empty()) text += translated("can approve: {}\n", list_text(shown.possible_approvers));
  text += parts_text(shown);
  if (request.published_revision != 0) text += translated("published in revision {}\n", request.published_revision);
  if (!request.description.empty()) text += fmt::format("\n{}\n", escape_lines_for_terminal(request.description));
  text += '\n';
  if (shown.summary && !shown.summary->keys.empty()) text += key_summary_text(*shown.summary) + "\n";
  for (const ShownConfig& config : shown.configs)
    text += config_text(config);
  return text + threads_text(shown.events) + "\n" + events_text(shown.events);
}

// The event that has paused or abandoned the latest gray release of the current contents; null if there is none.
const ReviewEvent* stop_of_gray_release(const ChangeRequestWithContent& shown) {
  const ReviewEvent* stop = nullptr;
  for (const ReviewEvent& each : shown.events) {
    if (each.what.starts_with("gray") && each.revision == shown.request.revision)
      stop = each.what == "gray" ? nullptr : &each;
  }
  return stop;
}

// The command that an open change request needs next.
std::string next_command(const ChangeRequestWithContent& shown) {
  const ChangeRequest& request = shown.request;
  for (const ShownConfig& config : shown.configs) {
    if (config.outdated.value_or(false)) {
      return translated("to update it: config-center change update {} {} --file FILE", request.number,
                        config.key.to_string());
    }
  }
  if (const ReviewEvent* const stop = stop_of_gray_release(shown)) {
    return translated("its gray release was stopped ({}); check the cause before you publish it", visible(stop->text));
  }
  for (const std::string& name : request.gray) {
    if (start_of_rollout(name))
      return translated("it is rolling out as {}; to follow it: config-center gray list", name);
  }
  const auto needs_approval = [](const ShownConfig& config) {
    return config.approvals.size() < config.approvals_needed;
  };
  if (request.other_configs != 0 && std::ranges::none_of(shown.configs, needs_approval))
    return translated("it must be published by a user or pipeline with permission for all its configs");
  // With --if-match, it would also approve parts for which the user gets a role until then.
  if (request.other_configs != 0)
    return translated("to approve your part: config-center change approve {}", request.number);
  return is_approved(request) ? translated("to publish it: config-center change publish {} --if-match {}",
                                           request.number, request.revision)
                              : translated("to approve it: config-center change approve {} --if-match {}",
                                           request.number, request.revision);
}

Result<> show_change(Session& session, const ChangeOptions& options) {
  TRY(const auto shown, session.call(contract::kReadChangeRequest, {options.number}));
  if (shown.request.status == "open" && session.output == Output::table) session.notice = next_command(shown);
  return session.print(shown.json, [&] { return request_text(shown); });
}

// --- reviews ---

// "prod/shop/default/application.yaml:12", or without a line.
void put_place(const std::string& on, contract::Review& review) {
  review.key = on;
  const std::size_t colon = on.rfind(':');
  if (colon == std::string::npos) return;
  const auto line = parse_uint(on.substr(colon + 1), "line");
  if (!line) return;
  review.key.resize(colon);
  review.line = static_cast<std::uint32_t>(std::min<std::uint64_t>(*line, UINT32_MAX));
}

// An approval is only valid for contents that the user has seen: the revision of --if-match, or the one that is shown
// now. The configs that it shows are added to `configs`.
Result<std::uint64_t> revision_to_approve(Session& session, const ChangeOptions& options,
                                          std::vector<std::string>& configs) {
  if (options.if_match) return *options.if_match;
  if (!input_is_terminal()) {
    return wrong_usage(
        translated("specify the revision that you reviewed with --if-match REVISION. To find it: config-center change "
                   "show {} -o json",
                   options.number));
  }
  TRY(const auto shown, session.call(contract::kReadChangeRequest, {options.number}));
  fmt::print(stderr, "{}", request_text(shown));
  TRYV(session.confirm(translated("approve change request {}", options.number)));
  for (const ShownConfig& config : shown.configs) {
    if (!config.masked || config.remove) configs.push_back(config.key.to_string());
  }
  return shown.request.revision;
}

std::string review_text(std::string_view verdict, const std::string& request) {
  if (verdict == "comment") return translated("commented on {}\n", request);
  if (verdict == "resolve") return translated("resolved the comment in {}\n", request);
  if (verdict == "unresolve") return translated("reopened the comment in {}\n", request);
  if (verdict == "approve") return translated("approved {}\n", request);
  if (verdict == "send_back") return translated("sent back {}\n", request);
  return translated("withdrew {}\n", request);
}

Result<> review(Session& session, const ChangeOptions& options, std::string_view verdict) {
  std::optional<std::uint64_t> seen = options.if_match;
  std::vector<std::string> configs;
  if (verdict == "approve") {
    TRY(seen, revision_to_approve(session, options, configs));
  }
  contract::Review wanted{.request = contract::seen_at(options.number, seen),
                          .verdict = std::string(verdict),
                          .text = options.text,
                          .thread = options.thread,
                          .configs = std::move(configs)};
  put_place(options.on, wanted);
  TRY(const auto request, session.call(contract::kReviewChangeRequest, wanted));
  return session.print(request.json, [&] { return review_text(verdict, summary_of(request)); });
}

Result<> withdraw(Session& session, const ChangeOptions& options) {
  TRYV(session.confirm(translated("withdraw change request {}", options.number)));
  return review(session, options, "withdraw");
}

// --- publish ---

// Shows contents of other users that are not approved, and asks for confirmation.
Result<std::uint64_t> revision_to_publish(Session& session, const ChangeOptions& options) {
  if (options.if_match) return *options.if_match;
  TRY(const auto shown, session.call(contract::kReadChangeRequest, {options.number}));
  const ChangeRequest& request = shown.request;
  const Revision revision = request.revision;
  if (request.status != "open" || !request.approvals.empty()) return revision;
  if (!is_approved(request) && session.emergency.empty()) return revision;  // the server refuses it with the reason
  TRY(const auto caller, session.call(contract::kWhoAmI));
  const auto is_own = [&](const ShownConfig& config) { return config.author == caller.name; };
  if (std::ranges::all_of(shown.configs, is_own)) return revision;
  if (input_is_terminal() && !session.yes) fmt::print(stderr, "{}", request_text(shown));
  TRYV(session.confirm(translated("publish change request {}, which has no approval", options.number)));
  return revision;
}

Result<> start_gray(Session& session, const ChangeOptions& options, const contract::PublishChangeRequest& wanted) {
  TRY(const auto request, session.call(contract::kPublishChangeRequestLater, wanted));
  if (request.selects_no_instance) warn_of_no_instance(session, options.gray);
  session.add_notice(translated("to publish it to all instances: config-center change publish {}", options.number));
  return session.print(request.json, [&] {
    return translated("started the gray release {} of {}\n", options.gray, summary_of(request));
  });
}

Result<> publish_request_now(Session& session, const contract::PublishChangeRequest& wanted) {
  TRY(const http::ClientResponse response, session.call(client::request_of(contract::kPublishChangeRequest, wanted)));
  if (response.status != contract::kRollingOut.status) {
    TRY(const auto committed, client::response_of(contract::kPublishChangeRequestNow, response));
    return print_commit(session, committed);
  }
  TRY(const auto request, client::response_of(contract::kPublishChangeRequestLater, response));
  client::Received<contract::Committed> commit{};
  commit.rollout = request.rollout;
  commit.revision = request.rollout.value().revision;
  for (const ProposedConfig& config : request.configs) {
    commit.published.push_back({.key = config.key.to_string(),
                                .version = config.version,
                                .revision = commit.revision,
                                .md5 = {},
                                .sha256 = {},
                                .deleted = config.remove});
  }
  return print_commit(session, std::move(commit));
}

Result<> publish_change(Session& session, const ChangeOptions& options) {
  if (options.unschedule) {
    TRY(const auto request, session.call(contract::kUnscheduleChangeRequest, {options.number}));
    return session.print(request.json, [&] { return translated("unscheduled {}\n", summary_of(request)); });
  }
  TRY(const contract::GrayTargeting targeting, targeting_of(options.targeting, true));
  if (options.gray.empty() && !targeting.is_empty())
    return wrong_usage(translated("--percent, --label, --address and --steps require --gray NAME"));
  if (!options.gray.empty() && targeting.is_empty())
    return wrong_usage(translated("--gray NAME requires --percent, --label, --address or --steps"));
  contract::PublishChangeRequest wanted{.request = {}, .comment = options.text};
  if (!options.at.empty()) {
    TRY(wanted.at, parse_time_option(options.at, SystemClock().wall(), Relative::after_now));
  }
  TRY(const std::uint64_t seen, revision_to_publish(session, options));
  wanted.request = contract::seen_at(options.number, seen);
  if (!options.gray.empty()) {
    wanted.gray = {.name = options.gray, .targeting = targeting};
    return start_gray(session, options, wanted);
  }
  if (!wanted.at) return publish_request_now(session, wanted);
  TRY(const auto request, session.call(contract::kPublishChangeRequestLater, wanted));
  return session.print(
      request.json, [&] { return translated("to be published at {}: {}\n", cell(request.due), summary_of(request)); });
}

void add_contents(CLI::App& command, ChangeOptions& options) {
  command
      .add_option(
          "key", options.keys,
          "Configs whose drafts to publish: environment/application/cluster/name, or a pattern: 'prod/shop/*/*'")
      ->type_name("CONFIG");
  command.add_option("-f,--file", options.file, "New content of a single config, instead of its draft")
      ->type_name("FILE");
  command.add_option("--delete", options.deleted, "Config to delete; may be repeated")
      ->allow_extra_args(false)
      ->type_name("CONFIG");
  command.add_option("--format", options.format, "With --file: format of the content")
      ->check(one_of(format_names()))
      ->type_name("FORMAT");
  command.add_flag("--secret", options.secret, "With --file: make the config secret");
  add_empty(command, options.empty);
  command.add_flag("--force", options.force, "Let a pipeline overwrite manual changes");
}

void add_reviewer_option(CLI::App& command, ChangeOptions& options) {
  command.add_option("-r,--reviewer", options.reviewers, "Request a review from this user; may be repeated")
      ->allow_extra_args(false)
      ->type_name("USER");
}

CLI::App* add_numbered(CLI::App& group, const std::string& name, const std::string& meaning, ChangeOptions& options) {
  CLI::App* command = add_command(group, name, meaning);
  command->add_option("number", options.number, "Change request number")
      ->required()
      ->check(positive())
      ->type_name("NUMBER");
  return command;
}

void add_reviews(CLI::App& group, Session& session, const std::shared_ptr<ChangeOptions>& options) {
  constexpr auto kSeen = "Revision that you reviewed, from change show";
  CLI::App* command = add_numbered(group, "comment", "Comment on a change request, or on a line of a config", *options);
  command->add_option("text", options->text, "Comment text")->required()->type_name("TEXT");
  command->add_option("--on", options->on, "Config in the change request, and a line of its new content")
      ->type_name("CONFIG[:LINE]");
  command->add_option("--reply-to", options->thread, "Comment number, from change show")
      ->check(positive())
      ->excludes("--on")
      ->type_name("COMMENT");
  command->footer(examples({
      "config-center change comment 12 \"What is it for?\"",
      "config-center change comment 12 \"50 is too many\" --on prod/shop/default/application.yaml:2",
      "config-center change comment 12 \"Now 20\" --reply-to 3",
  }));
  on_run(*command, session, [&session, options] { return review(session, *options, "comment"); });

  command = add_numbered(group, "resolve", "Mark a comment and its replies as resolved", *options);
  command->add_option("comment", options->thread, "Comment number, from change show")
      ->required()
      ->check(positive())
      ->type_name("COMMENT");
  command->add_flag("--undo", options->undo, "Mark them as unresolved");
  command->footer(examples({"config-center change resolve 12 3"}));
  on_run(*command, session,
         [&session, options] { return review(session, *options, options->undo ? "unresolve" : "resolve"); });

  command = add_numbered(group, "approve", "Approve another user's change request", *options);
  command->add_option("-m,--message", options->text, "A comment")->type_name("TEXT");
  add_if_match(*command, options->if_match, kSeen);
  command->footer(examples({
      "config-center change approve 12                  shows the changes and asks for confirmation",
      "config-center change approve 12 --if-match 57    approves exactly this revision",
  }));
  on_run(*command, session, [&session, options] { return review(session, *options, "approve"); });

  command = add_numbered(group, "send-back", "Request changes from the author; dismisses existing approvals", *options);
  command->add_option("-m,--message", options->text, "What needs to change")->required()->type_name("TEXT");
  command->footer(examples({"config-center change send-back 12 -m \"the port is taken\""}));
  on_run(*command, session, [&session, options] { return review(session, *options, "send_back"); });

  command = add_numbered(group, "withdraw", "Close a change request without publishing; drafts are kept", *options);
  command->add_option("-m,--message", options->text, "Reason for withdrawing")->type_name("TEXT");
  add_yes(*command, session);
  command->footer(examples({"config-center change withdraw 12 --yes"}));
  on_run(*command, session, [&session, options] { return withdraw(session, *options); });
}

}  // namespace

void add_change(CLI::App& root, Session& session) {
  auto options = std::make_shared<ChangeOptions>();
  CLI::App* group =
      add_command(root, "change", "Review config changes and publish them together")->require_subcommand(1);
  group->footer(examples({
      "config-center draft save prod/shop/default/application.yaml --file application.yaml",
      "config-center change open prod/shop/default/application.yaml --title \"Raise pool size\"",
      "config-center change publish 12",
  }));

  CLI::App* command = add_command(*group, "open", "Open a change request from drafts, a file, or configs to delete");
  add_contents(*command, *options);
  add_reviewer_option(*command, *options);
  command->add_option("-t,--title", options->title, "Title of the change request")->required()->type_name("TITLE");
  command->add_option("-d,--description", options->description, "Why the change is needed, and notes for reviewers")
      ->type_name("TEXT");
  command->footer(examples({
      "config-center change open prod/shop/default/application.yaml --title \"Raise pool size\"",
      "config-center change open 'prod/shop/*/*' --delete prod/shop/default/old.yaml -t \"Release 2.1\"",
      "config-center change open prod/shop/default/log.yaml --file log.yaml -t \"Less logging\" -r zhang",
  }));
  on_run(*command, session, [&session, options] { return open_change(session, *options); });

  command = add_command(*group, "list", "List change requests, newest first");
  command->add_option("where", options->where, "environment[/application]; default: all")->type_name("WHERE");
  command->add_option("--status", options->status, "Filter by status; default: open and sent back")
      ->check(one_of({"open", "sent-back", "published", "withdrawn", "all"}))
      ->type_name("STATUS");
  command->add_option("--author", options->author, "Only those opened by this user")->type_name("USER");
  command->add_flag("--waiting", options->waiting, "Only those awaiting your review or sent back to you");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center change list", "config-center change list --waiting",
                            "config-center change list prod/shop --status all"}));
  on_run(*command, session, [&session, options] { return list_changes(session, *options); });

  command = add_numbered(*group, "show", "Show the changes and comments", *options);
  command->footer(examples({"config-center change show 12", "config-center change show 12 -o json"}));
  on_run(*command, session, [&session, options] { return show_change(session, *options); });

  command =
      add_numbered(*group, "update", "Replace or add configs, or change the title; requires a new review", *options);
  add_contents(*command, *options);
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
  add_if_match(*command, options->if_match, "Only if the content is still at this revision");
  command->footer(examples({
      "config-center change update 12 prod/shop/default/application.yaml     picks up the latest draft",
      "config-center change update 12 --without prod/shop/default/log.yaml   leaves this config as it is published",
      "config-center change update 12                                        asks for another review",
  }));
  on_run(*command, session, [&session, options] { return update_change(session, *options); });

  add_reviews(*group, session, options);

  command = add_numbered(*group, "publish", "Publish all changes in one revision, now or at a given time", *options);
  command->add_option("--at", options->at, "Time, or a duration from now: 2026-12-24T22:00 (local), 2h")
      ->type_name("TIME");
  command->add_flag("--unschedule", options->unschedule, "Cancel the scheduled publish")->excludes("--at");
  command
      ->add_option("--gray", options->gray,
                   "Publish as a gray release with this name, for some instances. The change request stays open")
      ->excludes("--at")
      ->excludes("--unschedule")
      ->type_name("NAME");
  add_targeting(*command, options->targeting);
  command->add_option("-m,--message", options->text, "Message for the history; default: the title")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the content is still at this revision");
  add_no_wait(*command, session);
  add_emergency(*command, session);
  add_yes(*command, session);
  command->footer(examples({
      "config-center change publish 12",
      "config-center change publish 12 --at 2026-12-24T22:00",
      "config-center change publish 12 --gray canary --percent 20",
      "config-center change publish 12 --gray canary --steps 5%,25%,100% --every 30m --then-promote",
      "config-center change publish 12 --emergency \"the shop is down\"",
  }));
  on_run(*command, session, [&session, options] { return publish_change(session, *options); });
}

}  // namespace cc::cli
