#include <algorithm>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/option_checks.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/rollout_wait.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/configs.h"
#include "contract/configs/drafts.h"
#include "contract/places/environments.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

struct DraftOptions {
  std::vector<std::string> keys;
  std::string key, file, format, message, where;
  std::optional<std::uint64_t> if_match, draft_revision, base_version;
  ChangeRequestOption change_request;
  bool force = false, empty = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// For --dry-run: returns the error that the server would return.
Result<> check_draft(Session& session, const DraftOptions& options, const ConfigKey& key) {
  TRY(const http::ClientResponse draft, session.send(client::request_of(contract::kReadDraft, {key})));
  if (draft.status >= 400 && draft.status != 404) return fail(session.error_of_answer(draft));
  if (draft.status == 404) TRYV(session.call(contract::kReadEnvironment, {key.environment}));
  const std::string revision(draft.status == 404 ? "" : draft.header("X-Config-Revision"));
  if (!options.if_match && !options.force) TRYV(check_draft_is_own(session, key));
  return check_draft_revision(options.key, revision, options.if_match);
}

// Adds advice on --force to a conflict with another user's draft.
template <class Outcome>
Result<Outcome> with_way_out(Result<Outcome> outcome) {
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
  TRY(const auto format, parse_format_option(options.format));
  TRY(const auto draft,
      with_way_out(session.call(contract::kSaveDraft, {.key = key,
                                                       .content = std::move(content),
                                                       .format = format,
                                                       .base_version = options.base_version,
                                                       .may_be_empty = options.empty,
                                                       .force = options.force,
                                                       .precondition = {etag_of(options.if_match), {}}})));
  if (draft.problem)
    session.notice =
        translated("warning: the draft cannot be published as is: {}", translated_error(draft.problem->error));
  print_warnings(session, draft.key, draft.warnings);
  return session.print(draft.json, [&] {
    const std::string saved = draft.base_version == 0
                                  ? translated("saved the draft of {}: revision {}\n", options.key, draft.revision)
                                  : translated("saved the draft of {}, based on release {}: revision {}\n", options.key,
                                               draft.base_version, draft.revision);
    return saved + translated("to see the changes: config-center diff {}\n", options.key);
  });
}

Result<> show_draft(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  TRY(const http::ClientResponse answer,
      session.call(client::consistent(client::request_of(contract::kReadDraft, {key}), options.read_consistency)));
  if (is_masked(answer) && session.output == Output::table) return fail(reveal_required(options.key));
  if (is_masked(answer)) session.add_notice(reveal_required(options.key).message);
  return session.print({{"key", options.key},
                        {"format", answer.header("X-Config-Format")},
                        {"base_version", answer.header("X-Config-Base-Version")},
                        {"etag", answer.header("ETag")},
                        {"masked", is_masked(answer)},
                        {"content", answer.body}},
                       [&] { return for_output(answer.body); });
}

Result<> discard(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  const std::string what = translated("discard the draft of {}", options.key);
  if (session.dry_run) {
    TRYV(session.call(client::request_of(contract::kReadDraft, {key})));
    TRYV(check_draft(session, options, key));
    return session.print_dry_run(what);
  }
  TRYV(session.confirm(what));
  TRY(const auto discarded,
      with_way_out(session.call(contract::kDiscardDraft,
                                {.key = key, .force = options.force, .if_match = etag_of(options.if_match)})));
  return session.print(discarded.json, [&] { return translated("discarded the draft of {}\n", options.key); });
}

Result<> list_drafts(Session& session, const DraftOptions& options) {
  TRY(const Where where, parse_where(options.where));
  TRY(const auto drafts, session.list(contract::kListDrafts, {.where = where}, options.page, options.read_consistency));
  return session.print_list(
      drafts, columns({"CONFIG", "FORMAT", "FROM RELEASE", "REVISION", "SIZE", "AUTHOR", "TIME"}),
      [](const Draft& each) {
        return cells(each.key, to_string(each.format), each.base_version, each.revision, format_size(each.size),
                     each.author, each.time);
      },
      translated("no drafts"));
}

Result<> publish_draft(Session& session, const DraftOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  const contract::ConfigToPublish config{.key = key,
                                         .comment = options.message,
                                         .from = contract::kFromDraft,
                                         .draft_revision = options.draft_revision,
                                         .force = options.force,
                                         .precondition = {etag_of(options.if_match), {}}};
  if (session.dry_run) {
    TRY(const http::ClientResponse draft, session.call(client::request_of(contract::kReadDraft, {key})));
    TRYV(session.check_change(client::request_of(contract::kPublishConfig, config)));
    return print_planned_release(session, translated("publish the draft of {}", options.key), key, draft);
  }
  TRY(const auto outcome, session.call(contract::kPublishConfig, config));
  return print_published(session, outcome);
}

// Publishes the current drafts in one revision.
Result<> publish_drafts(Session& session, const DraftOptions& options) {
  contract::ConfigWrites writes{.configs = {}, .comment = options.message};
  std::set<std::string> named;
  std::string list;
  for (const std::string& pattern : options.keys) {
    TRY(const std::vector<Draft> drafts, matching_drafts(session, pattern));
    for (const Draft& draft : drafts) {
      if (!named.insert(draft.key).second) continue;
      TRY(ConfigKey key, parse_key(draft.key));
      writes.configs.push_back({.key = std::move(key), .draft_revision = draft.revision});
      list += translated("to be published: {}\n", draft.key);
    }
  }
  const std::string what = translated_plural(named.size(), "publish {} draft", "publish {} drafts", named.size());
  if (session.dry_run) {
    TRYV(session.check_change(client::request_of(contract::kWriteConfigs, writes)));
    return session.print({{"dry_run", true}, {"configs", contract::to_json(writes.configs)}},
                         [&] { return list + translated("would {}; nothing was changed\n", what); });
  }
  if (std::ranges::any_of(options.keys, is_pattern)) {
    fmt::print(stderr, "{}", list);
    TRYV(session.confirm(what));
  }
  TRY(const auto outcome, session.call(contract::kWriteConfigs, writes));
  return print_commit(session, outcome);
}

Result<> propose_drafts(Session& session, const DraftOptions& options) {
  std::vector<contract::WantedConfig> configs;
  std::set<std::string> named;
  for (const std::string& pattern : options.keys) {
    TRY(const std::vector<Draft> drafts, matching_drafts(session, pattern));
    for (const Draft& draft : drafts) {
      if (!named.insert(draft.key).second) continue;
      TRY(ConfigKey key, parse_key(draft.key));
      configs.push_back({.key = std::move(key),
                         .draft = options.draft_revision.value_or(draft.revision),
                         .expected = options.if_match});
    }
  }
  return propose(session, options.change_request, options.message, std::move(configs));
}

Result<> publish_named(Session& session, DraftOptions& options) {
  const bool several = options.keys.size() > 1 || is_pattern(options.keys.front());
  session.pipeline = pipeline_in_ci("", options.force);
  // For several drafts, --force only lets a pipeline pass.
  if (several && (options.if_match || options.draft_revision || (options.force && session.pipeline.empty())))
    return wrong_usage(translated("--if-match, --draft-revision and --force require a single config"));
  if (options.change_request.is_given()) return propose_drafts(session, options);
  if (several) return publish_drafts(session, options);
  options.key = options.keys.front();
  return publish_draft(session, options);
}

CLI::App* add_with_key(CLI::App& group, const std::string& name, const std::string& meaning, DraftOptions& options) {
  CLI::App* command = add_command(group, name, meaning);
  command->add_option("config", options.key, "environment/application/cluster/name")->required()->type_name("CONFIG");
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
  command->add_option("-f,--file", options->file, "File to read the content from; - for standard input")
      ->required()
      ->type_name("FILE");
  command
      ->add_option("--format", options->format,
                   "Format; default: the config's current format, or inferred from its name")
      ->check(one_of(format_names()))
      ->type_name("FORMAT");
  add_if_match(*command, options->if_match, "Only if the draft is still at this revision");
  command
      ->add_option("--base-release", options->base_version, "Release that the content is based on; default: the latest")
      ->check(whole_number())
      ->type_name("RELEASE");
  command->add_flag("--force", options->force, "Overwrite the draft even if it belongs to another user");
  add_empty(*command, options->empty);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center draft save dev/shop/default/application.yaml --file application.yaml",
      "config-center draft save dev/shop/default/application.yaml --file application.yaml --base-release 3",
  }));
  on_run(*command, session, [&session, options] { return save(session, *options); });

  command = add_with_key(*group, "show", "Print the content of a draft", *options);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({"config-center draft show dev/shop/default/application.yaml"}));
  on_run(*command, session, [&session, options] { return show_draft(session, *options); });

  command = add_with_key(*group, "discard", "Discard a draft", *options);
  add_if_match(*command, options->if_match, "Only if the draft is still at this revision");
  command->add_flag("--force", options->force, "Discard the draft even if it belongs to another user");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center draft discard dev/shop/default/application.yaml --yes"}));
  on_run(*command, session, [&session, options] { return discard(session, *options); });

  command = add_command(*group, "list", "List drafts");
  command->add_option("where", options->where, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("WHERE");
  add_page_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({"config-center draft list", "config-center draft list dev/shop"}));
  on_run(*command, session, [&session, options] { return list_drafts(session, *options); });

  command = add_command(*group, "publish", "Publish one or more drafts in one revision");
  command->add_option("config", options->keys, "environment/application/cluster/name; or a pattern: 'dev/shop/*/*'")
      ->required()
      ->type_name("CONFIG");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match(*command, options->if_match, "Only if the config is still at this revision");
  command->add_option("--draft-revision", options->draft_revision, "Only if the draft is still at this revision")
      ->type_name("REVISION");
  command->add_flag(
      "--force", options->force,
      "Publish even if the draft is based on an older release, or a pipeline would overwrite manual changes");
  add_no_wait(*command, session);
  add_emergency(*command, session);
  add_change_request(*command, options->change_request);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center draft publish dev/shop/default/application.yaml -m \"raise pool size\"",
      "config-center draft publish 'dev/shop/*/*' -m \"release 2.1\"",
      "config-center draft publish dev/shop/default/application.yaml --draft-revision 44",
      "config-center draft publish 'prod/shop/*/*' --change-request \"Release 2.1\"",
  }));
  on_run(*command, session, [&session, options] { return publish_named(session, *options); });
}

}  // namespace cc::cli
