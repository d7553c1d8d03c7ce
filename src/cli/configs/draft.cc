#include <algorithm>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct DraftOptions {
  std::vector<std::string> keys;
  std::string key, file, format, message, where;
  std::optional<std::uint64_t> if_match, draft_revision, base_version;
  bool force = false, empty = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

std::string option_text(const std::optional<std::uint64_t>& number) {
  return number ? std::to_string(*number) : "";
}

// For --dry-run: returns the error that the server would return.
Result<> check_draft(Session& session, const DraftOptions& options, const ConfigKey& key) {
  TRY(const http::ClientResponse draft, session.send({.target = path_of("/v1/drafts", key)}));
  if (draft.status >= 400 && draft.status != 404) return fail(session.error_of_answer(draft));
  if (draft.status == 404) TRYV(session.get_json("/v1/environments/" + percent_encode(key.environment)));
  const std::string revision(draft.status == 404 ? "" : draft.header("X-Config-Revision"));
  if (!options.if_match && !options.force) TRYV(check_draft_is_own(session, key));
  return check_draft_revision(options.key, revision, options.if_match);
}

// Adds advice on --force to a conflict with another user's draft.
Result<boost::json::value> with_way_out(Result<boost::json::value> outcome) {
  if (!outcome && outcome.error().code == Code::conflict)
    outcome = fail(std::move(outcome).error().with_advice(
        translated(" (--if-match REVISION), or replace any draft with --force")));
  return outcome;
}

Result<> save(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  TRY(std::string content, read_content(options.file, options.empty));
  TRYV(confirm_new_application(session, key));
  if (session.dry_run) {
    TRYV(check_draft(session, options, key));
    return session.print_dry_run(translated("save the draft of {} ({} bytes)", options.key, content.size()));
  }
  http::ClientRequest request{
      .method = "PUT",
      .target = with_query(path_of("/v1/drafts", key), {{"format", options.format},
                                                        {"base_version", option_text(options.base_version)},
                                                        {"empty", options.empty ? "true" : ""},
                                                        {"force", options.force ? "true" : ""}}),
      .headers = {},
      .body = std::move(content)};
  if (options.if_match) request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  TRY(const boost::json::value outcome, with_way_out(session.call_json(std::move(request))));
  if (const auto* problem = outcome.as_object().if_contains("problem"))
    session.notice = translated("warning: the draft cannot be published in this state: {}",
                                translated_error(error_from_problem(*problem)));
  print_warnings(session, outcome);
  return session.print(outcome, [&] {
    const std::string base = member_text(outcome, "base_version"), revision = member_text(outcome, "revision");
    const std::string saved = base == "0" ? translated("saved the draft of {}: revision {}\n", options.key, revision)
                                          : translated("saved the draft of {}, based on version {}: revision {}\n",
                                                       options.key, base, revision);
    return saved + translated("to see the changes: config-center diff {}\n", options.key);
  });
}

Result<> show_draft(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  TRY(const http::ClientResponse answer,
      session.call({.target = with_query(path_of("/v1/drafts", key), with_consistency({}, options.read_consistency))}));
  return session.print({{"key", options.key},
                        {"format", answer.header("X-Config-Format")},
                        {"base_version", answer.header("X-Config-Base-Version")},
                        {"etag", answer.header("ETag")},
                        {"content", answer.body}},
                       [&] { return for_output(answer.body); });
}

Result<> discard(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  const std::string what = translated("discard the draft of {}", options.key);
  if (session.dry_run) {
    TRYV(session.call({.target = path_of("/v1/drafts", key)}));
    TRYV(check_draft(session, options, key));
    return session.print_dry_run(what);
  }
  TRYV(session.confirm(what));
  http::ClientRequest request{
      .method = "DELETE", .target = with_query(path_of("/v1/drafts", key), {{"force", options.force ? "true" : ""}})};
  if (options.if_match) request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  TRY(const boost::json::value outcome, with_way_out(session.call_json(std::move(request))));
  return session.print(outcome, [&] { return translated("discarded the draft of {}\n", options.key); });
}

Result<> list_drafts(Session& session, const DraftOptions& options) {
  TRY(const Where where, parse_where(options.where));
  TRY(const boost::json::array drafts,
      session.list("/v1/drafts", with_consistency(query_of(where), options.read_consistency), options.page));
  return session.print_list(drafts,
                            {{"KEY", "key"},
                             {"FORMAT", "format"},
                             {"FROM VERSION", "base_version"},
                             {"REVISION", "revision"},
                             {"SIZE", "size"},
                             {"AUTHOR", "author"},
                             {"TIME", "time"}},
                            translated("no drafts"));
}

Result<> publish_draft(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  http::ClientRequest request{
      .method = "PUT",
      .target = with_query(path_of("/v1/configs", key), {{"from", "draft"},
                                                         {"comment", options.message},
                                                         {"draft_revision", option_text(options.draft_revision)},
                                                         {"force", options.force ? "true" : ""}})};
  if (options.if_match) request.headers.emplace_back("If-Match", etag_of(*options.if_match));
  if (session.dry_run) {
    TRY(const http::ClientResponse draft, session.call({.target = path_of("/v1/drafts", key)}));
    TRYV(session.check_change(std::move(request)));
    TRY(const auto before, published(session, key));
    return print_planned_release(session, translated("publish the draft of {}", options.key), key, before, draft.body);
  }
  TRY(const boost::json::value outcome, session.call_json(std::move(request)));
  return print_published(session, outcome);
}

// Publishes the current drafts in one revision.
Result<> publish_drafts(Session& session, const DraftOptions& options) {
  if (options.if_match || options.draft_revision || options.force)
    return wrong_usage(translated("--if-match, --draft-revision and --force require a single config"));
  boost::json::array configs;
  std::set<std::string> named;
  for (const std::string& key : options.keys) {
    TRY(const boost::json::array drafts, matching(session, "/v1/drafts", key));
    for (const boost::json::value& draft : drafts) {
      if (named.insert(member_text(draft, "key")).second)
        configs.push_back({{"key", draft.at("key")}, {"draft_revision", draft.at("revision")}});
    }
  }
  std::string list;
  for (const boost::json::value& each : configs)
    list += translated("to be published: {}\n", member_text(each, "key"));
  const std::string what = translated_plural(configs.size(), "publish {} draft", "publish {} drafts", configs.size());
  const std::string target = with_query("/v1/configs", {{"comment", options.message}});
  if (session.dry_run) {
    TRYV(session.check_change(json_request("POST", target, {{"configs", configs}})));
    return session.print({{"dry_run", true}, {"configs", configs}},
                         [&] { return list + translated("would {}; nothing was changed\n", what); });
  }
  if (std::ranges::any_of(options.keys, is_pattern)) {
    fmt::print(stderr, "{}", list);
    TRYV(session.confirm(what));
  }
  TRY(const boost::json::value outcome, session.send_json("POST", target, {{"configs", std::move(configs)}}));
  return print_commit(session, outcome);
}

Result<> publish_named(Session& session, DraftOptions& options) {
  if (options.keys.size() > 1 || is_pattern(options.keys.front())) return publish_drafts(session, options);
  options.key = options.keys.front();
  return publish_draft(session, options);
}

CLI::App* add_with_key(CLI::App& group, const std::string& name, const std::string& meaning, DraftOptions& options) {
  CLI::App* command = add_command(group, name, meaning);
  command->add_option("key", options.key, "environment/application/cluster/name")->required()->type_name("KEY");
  return command;
}

}  // namespace

void add_draft(CLI::App& root, Session& session) {
  auto options = std::make_shared<DraftOptions>();
  CLI::App* group =
      add_command(root, "draft", "Edit content that clients do not see until it is published")->require_subcommand(1);
  group->footer(examples({
      "config-center draft save dev/shop/default/application.yaml --file application.yaml",
      "config-center diff dev/shop/default/application.yaml",
      "config-center draft publish dev/shop/default/application.yaml -m \"raise pool size\"",
  }));

  CLI::App* command = add_with_key(*group, "save", "Save the draft of a config", *options);
  command->add_option("-f,--file", options->file, "File with the content; - is standard input")
      ->required()
      ->type_name("FILE");
  command->add_option("--format", options->format, "Format; default: that of the config, or from its name")
      ->check(one_of({"properties", "yaml", "json", "toml", "xml", "text"}))
      ->type_name("FORMAT");
  add_if_match(*command, options->if_match, "Only if the draft still has this revision");
  command
      ->add_option("--base-version", options->base_version,
                   "Version on which the content is based; default: the latest")
      ->check(whole_number())
      ->type_name("VERSION");
  command->add_flag("--force", options->force, "Also replace another user's draft");
  add_empty(*command, options->empty);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center draft save dev/shop/default/application.yaml --file application.yaml",
      "config-center draft save dev/shop/default/application.yaml --file application.yaml --base-version 3",
  }));
  on_run(*command, session, [&session, options] { return save(session, *options); });

  command = add_with_key(*group, "show", "Print the content of a draft", *options);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({"config-center draft show dev/shop/default/application.yaml"}));
  on_run(*command, session, [&session, options] { return show_draft(session, *options); });

  command = add_with_key(*group, "discard", "Discard a draft", *options);
  add_if_match(*command, options->if_match, "Only if the draft still has this revision");
  command->add_flag("--force", options->force, "Also another user's draft");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center draft discard dev/shop/default/application.yaml --yes"}));
  on_run(*command, session, [&session, options] { return discard(session, *options); });

  command = add_command(*group, "list", "List drafts");
  command->add_option("where", options->where, "environment[/application[/cluster[/prefix of the name]]]; default: all")
      ->type_name("WHERE");
  add_page_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({"config-center draft list", "config-center draft list dev/shop"}));
  on_run(*command, session, [&session, options] { return list_drafts(session, *options); });

  command = add_command(*group, "publish", "Publish one or more drafts in one revision");
  command->add_option("key", options->keys, "environment/application/cluster/name; or a pattern: 'dev/shop/*/*'")
      ->required()
      ->type_name("KEY");
  command->add_option("-m,--message", options->message, "Reason, for the history")->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the config still has this revision");
  command->add_option("--draft-revision", options->draft_revision, "Only if the draft still has this revision")
      ->type_name("REVISION");
  command->add_flag("--force", options->force,
                    "Publish even if a newer version exists than the one on which the draft is based");
  add_emergency(*command, session);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center draft publish dev/shop/default/application.yaml -m \"raise pool size\"",
      "config-center draft publish 'dev/shop/*/*' -m \"release 2.1\"",
      "config-center draft publish dev/shop/default/application.yaml --draft-revision 44",
  }));
  on_run(*command, session, [&session, options] { return publish_named(session, *options); });
}

}  // namespace cc::cli
