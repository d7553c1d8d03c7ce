#include <algorithm>
#include <optional>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/change_requests/open_change_request.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/configs/time_option.h"
#include "cli/gray/gray_rollout.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

struct ChangeOptions {
  std::vector<std::string> keys, deleted, without;
  std::uint64_t number = 0;
  std::string title, file, format, text, on, where, status, author, at, gray;
  std::optional<std::string> description;
  GrayRollout rollout;
  std::optional<std::uint64_t> if_match;
  bool secret = false, empty = false, unschedule = false;
  ListOptions page;
};

std::string path_of_request(std::uint64_t number, std::string_view below = "") {
  return fmt::format("/v1/change-requests/{}{}", number, below);
}

// --- open, update ---

// The request body: drafts selected by key or pattern, or one config with the content of a file; and configs to delete.
Result<json::array> configs_of(Session& session, const ChangeOptions& options) {
  json::array configs;
  if (!options.file.empty()) {
    if (options.keys.size() != 1) return wrong_usage(translated("--file requires exactly one config"));
    TRY(const ConfigKey key, parse_key(options.keys.front()));
    TRY(const std::string content, read_content(options.file, options.empty));
    json::object config{{"key", key.to_string()}, {"content", content}};
    if (!options.format.empty()) config["format"] = options.format;
    if (options.secret) config["secret"] = true;
    if (options.empty) config["empty"] = true;
    configs.push_back(std::move(config));
  } else {
    if (!options.format.empty() || options.secret || options.empty)
      return wrong_usage(translated("--format, --secret and --empty require --file; a draft has its own format"));
    std::set<std::string> named;
    for (const std::string& key : options.keys) {
      TRY(const json::array drafts, matching(session, "/v1/drafts", key));
      for (const json::value& draft : drafts) {
        if (named.insert(member_text(draft, "key")).second)
          configs.push_back({{"key", draft.at("key")}, {"draft_revision", draft.at("revision")}});
      }
    }
  }
  for (const std::string& each : options.deleted) {
    TRY(const ConfigKey key, parse_key(each));
    configs.push_back({{"key", key.to_string()}, {"delete", true}});
  }
  return configs;
}

Result<> open_change(Session& session, const ChangeOptions& options) {
  if (options.keys.empty() && options.deleted.empty())
    return wrong_usage(translated("give the drafts to publish, or configs to delete with --delete"));
  TRY(json::array configs, configs_of(session, options));
  TRY(const json::value request, session.send_json("POST", "/v1/change-requests",
                                                   {{"title", options.title},
                                                    {"description", options.description.value_or("")},
                                                    {"configs", std::move(configs)}}));
  session.notice = translated("to see the changes: config-center change show {}", member_text(request, "number"));
  return session.print(request, [&] { return translated("opened {}\n", summary_of(request)); });
}

http::ClientRequest request_of(std::string_view method, std::string target, const json::value& body,
                               const std::optional<std::uint64_t>& if_match) {
  http::ClientRequest request{.method = std::string(method),
                              .target = std::move(target),
                              .headers = {{"Content-Type", "application/json"}},
                              .body = json::serialize(body)};
  if (if_match) request.headers.emplace_back("If-Match", etag_of(*if_match));
  return request;
}

// "removed the approvals of li, wang: the contents are new\n"; "" if all approvals are still valid.
std::string removed_approvals(const json::value& before, const json::value& after) {
  std::vector<std::string_view> removed;
  const json::array& left = after.at("approvals").as_array();
  for (const json::value& user : before.at("approvals").as_array()) {
    if (std::ranges::find(left, user) == left.end()) removed.push_back(user.as_string());
  }
  if (removed.empty()) return "";
  return translated_plural(removed.size(), "removed the approval of {}, because the contents have changed\n",
                           "removed the approvals of {}, because the contents have changed\n", list_text(removed));
}

Result<> update_change(Session& session, const ChangeOptions& options) {
  json::object body;
  std::optional<std::uint64_t> seen = options.if_match;
  TRY(const json::value before, session.get_json(path_of_request(options.number)));
  if (!options.keys.empty() || !options.deleted.empty() || !options.without.empty()) {
    TRY(json::array configs, configs_of(session, options));
    TRY(configs, updated_configs(before, std::move(configs), options.without));
    body["configs"] = std::move(configs);
    if (!seen) seen = before.at("revision").to_number<std::uint64_t>();
  }
  if (!options.title.empty()) body["title"] = options.title;
  if (options.description) body["description"] = *options.description;
  TRY(const json::value request, session.call_json(request_of("PUT", path_of_request(options.number), body, seen)));
  return session.print(
      request, [&] { return translated("updated {}\n", summary_of(request)) + removed_approvals(before, request); });
}

// --- list, show ---

// "li, wang"
std::string names_text(const json::value& names) {
  std::vector<std::string_view> all;
  for (const json::value& name : names.as_array())
    all.push_back(name.as_string());
  return list_text(all);
}

std::string request_status(const json::value& request) {
  const std::string at = member_text(request, "publish_at"), status = member_text(request, "status");
  if (!at.empty()) return translated("at {}", time_text(at));
  if (const json::value* const gray = request.as_object().if_contains("gray"); gray != nullptr && status == "open")
    return translated("gray release {}", names_text(*gray));
  return status == "sent_back" ? translated("sent back") : translated_word("status", status);
}

Result<> list_changes(Session& session, const ChangeOptions& options) {
  TRY(const Where where, parse_where(options.where));
  if (!where.cluster.empty()) return wrong_usage(translated("give an environment, or environment/application"));
  TRY(const json::array requests,
      session.list("/v1/change-requests",
                   {{"environment", where.environment},
                    {"application", where.application},
                    {"author", options.author},
                    {"status", options.status == "sent-back" ? "sent_back" : options.status}},
                   options.page));
  return session.print(requests, [&] {
    if (requests.empty()) return translated("no change requests\n");
    Table table(columns({"NUMBER", "ENVIRONMENT", "TITLE", "CONFIGS", "STATUS", "APPROVALS", "AUTHOR", "UPDATED"}));
    for (const json::value& each : requests) {
      table.add({member_text(each, "number"), member_text(each, "environment"), member_text(each, "title"),
                 std::to_string(each.at("configs").as_array().size()), request_status(each), approvals_of(each),
                 member_text(each, "author"), time_text(member_text(each, "updated"))});
    }
    return table_text(table);
  });
}

// What the publish changes besides the text, one line for each change.
std::string changes_besides_text(const json::value& config) {
  const std::string key = member_text(config, "key"), was_secret = member_text(config, "published_secret");
  if (was_secret.empty()) return "";  // the request is closed
  if (member_text(config, "delete") == "true") return translated("{}: will be deleted\n", key);
  const std::string format = member_text(config, "format"), before = member_text(config, "published_format");
  std::string text;
  if (before.empty()) {
    text = translated("{}: new config in the format {}\n", key, format);
  } else if (before != format) {
    text = translated("{}: the format changes from {} to {}\n", key, before, format);
  }
  const std::string secret = member_text(config, "secret");
  if (secret == "true" && was_secret == "false") text += translated("{}: becomes secret\n", key);
  if (secret == "false" && was_secret == "true")
    text += translated("{}: stops being secret; all readers will see its content\n", key);
  return text;
}

std::string config_text(const json::value& config) {
  const std::string key = member_text(config, "key"), version = member_text(config, "version");
  if (!version.empty()) return translated("{}: version {}\n", key, version);
  std::string text;
  if (member_text(config, "outdated") == "true") {
    const std::string published = member_text(config, "published_version");
    text = published == "0"
               ? translated("{}: deleted after the request was opened; update the change request\n", key)
               : translated("{}: version {} was published after the request was opened; update the change request\n",
                            key, published);
  }
  const std::string others = changes_besides_text(config);
  text += others;
  if (member_text(config, "masked") == "true") return text + translated("{}: secret, content not shown\n", key);
  const std::string diff = member_text(config, "diff");
  if (!diff.empty()) return text + printed_diff(diff);
  return others.empty() ? text + translated("{}: no difference\n", key) : text;
}

std::string events_text(const json::array& events) {
  Table table(columns({"TIME", "USER", "WHAT", "ABOUT", "TEXT"}));
  for (const json::value& each : events) {
    const std::string line = member_text(each, "line");
    table.add({time_text(member_text(each, "time")), member_text(each, "user"),
               translated_word("event", member_text(each, "what")),
               member_text(each, "key") + (line.empty() ? "" : ":" + line), member_text(each, "text")});
  }
  return table_text(table);
}

std::string request_text(const json::value& request) {
  std::string text = visible(member_text(request, "title")) + "\n" +
                     translated("{}, {}\n", summary_of(request), request_status(request));
  if (const json::value* const ignored = request.as_object().if_contains("ignored_approvals")) {
    text += translated("not counted: {}, who lack the permission to publish all configs or to read the secret ones\n",
                       names_text(*ignored));
  }
  if (const std::string description = member_text(request, "description"); !description.empty())
    text += fmt::format("\n{}\n", escape_lines_for_terminal(description));
  text += '\n';
  for (const json::value& config : request.at("configs").as_array())
    text += config_text(config);
  return text + "\n" + events_text(request.at("events").as_array());
}

// The command that an open change request needs next.
std::string next_command(const json::value& request) {
  const std::string number = member_text(request, "number"), revision = member_text(request, "revision");
  for (const json::value& config : request.at("configs").as_array()) {
    if (member_text(config, "outdated") == "true") {
      return translated("to update it: config-center change update {} {} --file FILE", number,
                        member_text(config, "key"));
    }
  }
  return is_approved(request)
             ? translated("to publish it: config-center change publish {} --if-match {}", number, revision)
             : translated("to approve it: config-center change approve {} --if-match {}", number, revision);
}

Result<> show_change(Session& session, const ChangeOptions& options) {
  TRY(const json::value request, session.get_json(path_of_request(options.number)));
  if (member_text(request, "status") == "open" && session.output == Output::table)
    session.notice = next_command(request);
  return session.print(request, [&] { return request_text(request); });
}

// --- reviews ---

// "prod/shop/default/application.yaml:12", or without a line.
Result<> put_place(const std::string& on, json::object& body) {
  if (on.empty()) return {};
  const std::size_t colon = on.rfind(':');
  const auto line =
      colon == std::string::npos ? fail(Code::invalid_argument, "") : parse_uint(on.substr(colon + 1), "line");
  body["key"] = line ? on.substr(0, colon) : on;
  if (line) body["line"] = *line;
  return {};
}

// An approval is only valid for contents that the user has seen: the revision of --if-match, or the one that is shown
// now.
Result<std::uint64_t> revision_to_approve(Session& session, const ChangeOptions& options) {
  if (options.if_match) return *options.if_match;
  if (!input_is_terminal()) {
    return wrong_usage(
        translated("the revision of the reviewed contents is missing: config-center change show {} prints the command "
                   "with --if-match REVISION",
                   options.number));
  }
  TRY(const json::value request, session.get_json(path_of_request(options.number)));
  fmt::print(stderr, "{}", request_text(request));
  TRYV(session.confirm(translated("approve change request {}", options.number)));
  return parse_uint(member_text(request, "revision"), "revision");
}

std::string review_text(std::string_view verdict, const std::string& request) {
  if (verdict == "comment") return translated("commented on {}\n", request);
  if (verdict == "approve") return translated("approved {}\n", request);
  if (verdict == "send_back") return translated("sent back {}\n", request);
  return translated("withdrew {}\n", request);
}

Result<> review(Session& session, const ChangeOptions& options, std::string_view verdict) {
  std::optional<std::uint64_t> seen = options.if_match;
  if (verdict == "approve") {
    TRY(seen, revision_to_approve(session, options));
  }
  json::object body{{"verdict", verdict}, {"text", options.text}};
  TRYV(put_place(options.on, body));
  TRY(const json::value request,
      session.call_json(request_of("POST", path_of_request(options.number, "/reviews"), body, seen)));
  return session.print(request, [&] { return review_text(verdict, summary_of(request)); });
}

Result<> withdraw(Session& session, const ChangeOptions& options) {
  TRYV(session.confirm(translated("withdraw change request {}", options.number)));
  return review(session, options, "withdraw");
}

// --- publish ---

// Shows contents of other users that are not approved, and asks for confirmation.
Result<std::uint64_t> revision_to_publish(Session& session, const ChangeOptions& options) {
  if (options.if_match) return *options.if_match;
  TRY(const json::value request, session.get_json(path_of_request(options.number)));
  TRY(const std::uint64_t revision, parse_uint(member_text(request, "revision"), "revision"));
  if (member_text(request, "status") != "open" || !request.at("approvals").as_array().empty()) return revision;
  if (!is_approved(request) && session.emergency.empty()) return revision;  // the server refuses it with the reason
  TRY(const json::value caller, session.get_json("/v1/whoami"));
  const std::string name = member_text(caller, "name");
  const auto is_own = [&](const json::value& config) { return member_text(config, "author") == name; };
  if (std::ranges::all_of(request.at("configs").as_array(), is_own)) return revision;
  if (input_is_terminal() && !session.yes) fmt::print(stderr, "{}", request_text(request));
  TRYV(session.confirm(translated("publish change request {}, which has no approval", options.number)));
  return revision;
}

Result<> start_gray(Session& session, const ChangeOptions& options, json::object gray, const std::string& target,
                    std::uint64_t seen) {
  gray["name"] = options.gray;
  json::object body;
  body["gray"] = std::move(gray);
  TRY(const json::value request,
      session.call_json(request_of("POST", with_query(target, {{"comment", options.text}}), body, seen)));
  warn_if_no_instance(session, request, options.gray);
  session.add_notice(translated("to publish it for all instances: config-center change publish {}", options.number));
  return session.print(
      request, [&] { return translated("started the gray release {} of {}\n", options.gray, summary_of(request)); });
}

Result<> publish_change(Session& session, const ChangeOptions& options) {
  const std::string target = path_of_request(options.number, "/publish");
  if (options.unschedule) {
    TRY(const json::value request, session.call_json({.method = "DELETE", .target = target}));
    return session.print(request, [&] { return translated("unscheduled {}\n", summary_of(request)); });
  }
  TRY(const json::object rollout, json_of(options.rollout, true));
  if (options.gray.empty() && !rollout.empty())
    return wrong_usage(translated("--percent, --label, --address and --steps require --gray NAME"));
  if (!options.gray.empty() && rollout.empty())
    return wrong_usage(translated("--gray NAME requires --percent, --label, --address or --steps"));
  json::object body;
  if (!options.at.empty()) {
    TRY(const Wall at, parse_moment(options.at));
    body["at"] = format_time(at);
  }
  TRY(const std::uint64_t seen, revision_to_publish(session, options));
  if (!options.gray.empty()) return start_gray(session, options, rollout, target, seen);
  TRY(const json::value outcome,
      session.call_json(request_of("POST", with_query(target, {{"comment", options.text}}), body, seen)));
  if (options.at.empty()) return print_commit(session, outcome);
  return session.print(outcome, [&] {
    return translated("to be published at {}: {}\n", time_text(member_text(outcome, "publish_at")),
                      summary_of(outcome));
  });
}

void add_contents(CLI::App& command, ChangeOptions& options) {
  command
      .add_option(
          "key", options.keys,
          "Configs whose drafts to publish: environment/application/cluster/name, or a pattern: 'prod/shop/*/*'")
      ->type_name("KEY");
  command.add_option("-f,--file", options.file, "New content of a single config, instead of its draft")
      ->type_name("FILE");
  command.add_option("--delete", options.deleted, "Config to delete; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  command.add_option("--format", options.format, "With --file: format of the content")
      ->check(one_of({"properties", "yaml", "json", "toml", "xml", "text"}))
      ->type_name("FORMAT");
  command.add_flag("--secret", options.secret, "With --file: make the config secret");
  add_empty(command, options.empty);
}

CLI::App* add_numbered(CLI::App& group, const std::string& name, const std::string& meaning, ChangeOptions& options) {
  CLI::App* command = add_command(group, name, meaning);
  command->add_option("number", options.number, "Number of the change request")
      ->required()
      ->check(positive())
      ->type_name("NUMBER");
  return command;
}

void add_reviews(CLI::App& group, Session& session, const std::shared_ptr<ChangeOptions>& options) {
  constexpr auto kSeen = "Revision of the reviewed contents, from change show";
  CLI::App* command = add_numbered(group, "comment", "Comment on a change request, or on a line of a config", *options);
  command->add_option("text", options->text, "Text of the comment")->required()->type_name("TEXT");
  command->add_option("--on", options->on, "Config in the change request, and a line of its new content")
      ->type_name("KEY[:LINE]");
  command->footer(examples({
      "config-center change comment 12 \"What is it for?\"",
      "config-center change comment 12 \"50 is too many\" --on prod/shop/default/application.yaml:2",
  }));
  on_run(*command, session, [&session, options] { return review(session, *options, "comment"); });

  command = add_numbered(group, "approve", "Approve the contents of another user's change request", *options);
  command->add_option("-m,--message", options->text, "A comment")->type_name("TEXT");
  add_if_match(*command, options->if_match, kSeen);
  command->footer(examples({
      "config-center change approve 12                  shows the contents, and asks",
      "config-center change approve 12 --if-match 57    approves the contents of this revision",
  }));
  on_run(*command, session, [&session, options] { return review(session, *options, "approve"); });

  command = add_numbered(group, "send-back", "Ask the author for changes; revokes the approvals", *options);
  command->add_option("-m,--message", options->text, "Required changes")->required()->type_name("TEXT");
  command->footer(examples({"config-center change send-back 12 -m \"the port is taken\""}));
  on_run(*command, session, [&session, options] { return review(session, *options, "send_back"); });

  command = add_numbered(group, "withdraw", "Close a change request without publishing; drafts are kept", *options);
  command->add_option("-m,--message", options->text, "Why")->type_name("TEXT");
  add_yes(*command, session);
  command->footer(examples({"config-center change withdraw 12 --yes"}));
  on_run(*command, session, [&session, options] { return withdraw(session, *options); });
}

}  // namespace

void add_change(CLI::App& root, Session& session) {
  auto options = std::make_shared<ChangeOptions>();
  CLI::App* group =
      add_command(root, "change", "Review changes of configs, and publish them together")->require_subcommand(1);
  group->footer(examples({
      "config-center draft save prod/shop/default/application.yaml --file application.yaml",
      "config-center change open prod/shop/default/application.yaml --title \"Raise pool size\"",
      "config-center change publish 12",
  }));

  CLI::App* command = add_command(*group, "open", "Open a change request from drafts, a file, or configs to delete");
  add_contents(*command, *options);
  command->add_option("-t,--title", options->title, "Title of the change request")->required()->type_name("TITLE");
  command->add_option("-d,--description", options->description, "Reasons, and notes for reviewers")->type_name("TEXT");
  command->footer(examples({
      "config-center change open prod/shop/default/application.yaml --title \"Raise pool size\"",
      "config-center change open 'prod/shop/*/*' --delete prod/shop/default/old.yaml -t \"Release 2.1\"",
      "config-center change open prod/shop/default/log.yaml --file log.yaml -t \"Less logging\"",
  }));
  on_run(*command, session, [&session, options] { return open_change(session, *options); });

  command = add_command(*group, "list", "List change requests, the newest first");
  command->add_option("where", options->where, "environment[/application]; default: all")->type_name("WHERE");
  command->add_option("--status", options->status, "State of the change requests; default: open and sent-back ones")
      ->check(one_of({"open", "sent-back", "published", "withdrawn", "all"}))
      ->type_name("STATUS");
  command->add_option("--author", options->author, "Only those opened by this user")->type_name("USER");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center change list", "config-center change list prod/shop --status all"}));
  on_run(*command, session, [&session, options] { return list_changes(session, *options); });

  command = add_numbered(*group, "show", "Show the changes and comments", *options);
  command->footer(examples({"config-center change show 12", "config-center change show 12 -o json"}));
  on_run(*command, session, [&session, options] { return show_change(session, *options); });

  command =
      add_numbered(*group, "update", "Replace or add configs, or change the title; requires a new review", *options);
  add_contents(*command, *options);
  command->add_option("--without", options->without, "Remove this config from the change request; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY");
  command->add_option("-t,--title", options->title, "Title of the change request")->type_name("TITLE");
  command->add_option("-d,--description", options->description, "Reasons, and notes for reviewers")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the contents still have this revision");
  command->footer(examples({
      "config-center change update 12 prod/shop/default/application.yaml     takes the draft as it is now",
      "config-center change update 12 --without prod/shop/default/log.yaml   leaves this config as it is published",
      "config-center change update 12                                        asks for another review",
  }));
  on_run(*command, session, [&session, options] { return update_change(session, *options); });

  add_reviews(*group, session, options);

  command = add_numbered(*group, "publish", "Publish all changes in one revision, now or at a given time", *options);
  command->add_option("--at", options->at, "Time: 2026-12-24T22:00 (local), or with a time zone")->type_name("TIME");
  command->add_flag("--unschedule", options->unschedule, "Cancel the scheduled publish")->excludes("--at");
  command
      ->add_option("--gray", options->gray,
                   "Publish as a gray release with this name, for some instances. The change request stays open")
      ->excludes("--at")
      ->excludes("--unschedule")
      ->type_name("NAME");
  add_rollout(*command, options->rollout);
  command->add_option("-m,--message", options->text, "Message for the history; default: the title")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the contents still have this revision");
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
