#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/changes/change_option.h"
#include "cli/commands.h"
#include "cli/configs/address_glob.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/conflict_checks.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/seen_releases.h"
#include "cli/configs/unseen_changes.h"
#include "cli/configs/warnings_output.h"
#include "cli/errors.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/team_filter.h"
#include "cli/terminal.h"
#include "contract/configs/configs.h"
#include "contract/configs/drafts.h"
#include "contract/scopes/environments.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

struct DraftOptions {
  std::vector<std::string> addresses;
  std::string address, file, encoding, format, message, scope;
  std::optional<std::uint64_t> if_match, draft_revision, base_release;
  ReviewOptions review;
  bool force = false, allow_empty = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// For --dry-run: returns the error that the server would return.
Result<> check_draft(Session& session, const DraftOptions& options, const ConfigAddress& address) {
  TRY(const http::ClientResponse draft, session.send(api_client::make_request(contract::kReadDraft, {address})));
  if (draft.status >= 400 && draft.status != 404) return fail(session.to_error(draft));
  if (draft.status == 404) TRYV(session.call(contract::kReadEnvironment, {address.environment}));
  const std::string revision(draft.status == 404 ? "" : draft.header("X-Config-Revision"));
  if (!options.if_match && !options.force) TRYV(check_draft_ownership(session, address));
  return check_draft_revision(options.address, revision, options.if_match);
}

// Adds advice on --force to a conflict with another user's draft.
template <class Outcome>
Result<Outcome> add_force_advice(Result<Outcome> outcome) {
  if (!outcome && outcome.error().reason == "draft_changed")
    outcome = fail(std::move(outcome).error().with_advice(errors::AddDraftOptions{}));
  return outcome;
}

Result<> run_draft_save(Session& session, const DraftOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  TRY(std::string content, read_content(options.file, options.allow_empty, options.encoding));
  TRYV(confirm_new_application(session, address));
  std::optional<ReleaseNumber> base_release = options.base_release;
  if (!base_release) {
    TRY(const FileBase base, find_file_base(session, address, options.file, content));
    if (base.refusal && !base.release && !options.force) return fail(*base.refusal);
    base_release = base.release;
  } else if (!options.force) {
    TRYV(check_file_has_own_edits(session, address, *base_release, content));
  }
  if (session.dry_run) {
    TRYV(check_draft(session, options, address));
    return session.print_dry_run(tr_plural(content.size(), "would save the draft of {} ({} byte)",
                                           "would save the draft of {} ({} bytes)", options.address, content.size()));
  }
  TRY(const auto format, parse_format_option(options.format));
  TRY(const auto draft,
      add_force_advice(session.call(contract::kSaveDraft, {.address = address,
                                                           .content = std::move(content),
                                                           .format = format,
                                                           .base_release = base_release,
                                                           .allow_empty = options.allow_empty,
                                                           .force = options.force,
                                                           .precondition = {format_etag(options.if_match), {}}})));
  SeenReleases::for_session(session).remember_base(address.to_string(), draft.base_release);
  // The draft is saved, whether or not this safeguard works.
  if (draft.base_release == 0) (void)remember_file_base(session, address, std::nullopt);
  if (draft.problem)
    session.add_notice(tr("warning: the draft cannot be published as is: {}", localize_error(draft.problem->error)));
  report_warnings(session, draft.address, draft.warnings);
  return session.print(draft.json, [&] {
    const std::string saved = draft.base_release == 0
                                  ? tr("saved the draft of {}: revision {}\n", options.address, draft.revision)
                                  : tr("saved the draft of {}, based on release {}: revision {}\n", options.address,
                                       draft.base_release, draft.revision);
    return saved + tr("to see the changes: config-center diff {}\n", options.address);
  });
}

Result<> show_draft(Session& session, const DraftOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  TRY(const http::ClientResponse response, session.call_raw(contract::kReadDraft, {address}, options.read_consistency));
  if (is_secret_masked(response) && session.output_format == OutputFormat::table)
    return fail(reveal_required_error(options.address));
  if (is_secret_masked(response)) {
    session.add_notice(reveal_required_error(options.address).message);
  } else {
    SeenReleases::for_session(session).remember(
        address.to_string(), {.number = parse_uint(response.header("X-Config-Base-Release"), "release").value_or(0)});
  }
  return session.print({{"address", options.address},
                        {"format", response.header("X-Config-Format")},
                        {"base_release", response.header("X-Config-Base-Release")},
                        {"etag", response.header("ETag")},
                        {"masked", is_secret_masked(response)},
                        {"content", response.body}},
                       [&] { return escape_control_chars_if_tty(response.body); });
}

Result<> run_draft_discard(Session& session, const DraftOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  if (session.dry_run) {
    TRYV(session.call_raw(contract::kReadDraft, {address}));
    TRYV(check_draft(session, options, address));
    return session.print_dry_run(tr("would discard the draft of {}", options.address));
  }
  TRYV(session.confirm(tr("Really discard the draft of {}?", options.address)));
  TRY(const auto discarded,
      add_force_advice(
          session.call(contract::kDiscardDraft,
                       {.address = address, .force = options.force, .if_match = format_etag(options.if_match)})));
  return session.print(discarded.json, tr("discarded the draft of {}\n", options.address));
}

Result<> list_drafts(Session& session, const DraftOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  TRY(const auto drafts,
      list_for_team(session, contract::kListDrafts, {.filter = scope}, options.page, options.read_consistency));
  return session.print_list(
      drafts, translate_table_headers({"CONFIG", "FORMAT", "FROM RELEASE", "REVISION", "SIZE", "AUTHOR", "TIME"}),
      [](const Draft& draft) {
        return make_row(draft.address, to_string(draft.format), draft.base_release, draft.revision,
                        draft.md5.empty() ? "" : format_byte_size(draft.size_bytes), format_actor(draft.author),
                        draft.saved_at);
      },
      tr("no drafts"));
}

Result<> publish_draft(Session& session, const DraftOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  const contract::PublishConfigRequest config{.address = address,
                                              .comment = options.message,
                                              .content_source = contract::kContentSourceDraft,
                                              .draft_revision = options.draft_revision,
                                              .force = options.force,
                                              .precondition = {format_etag(options.if_match), {}}};
  if (session.dry_run) {
    TRY(const http::ClientResponse draft, session.call_raw(contract::kReadDraft, {address}));
    TRYV(session.send_dry_run(contract::kPublishConfig, config));
    return print_release_preview(session, tr("would publish the draft of {}", options.address), address, draft);
  }
  TRY(const auto outcome, session.call(contract::kPublishConfig, config));
  return wait_and_print_publish_result(session, outcome);
}

// Publishes the current drafts in one revision.
Result<> publish_drafts(Session& session, const DraftOptions& options) {
  contract::WriteConfigsRequest writes{.configs = {}, .comment = options.message};
  TRY(const auto edits, collect_draft_edits(session, options.addresses));
  std::string list;
  for (const contract::EditRequest& edit : edits) {
    writes.configs.push_back({.address = edit.address, .draft_revision = edit.draft_revision});
    list += tr("to be published: {}\n", edit.address.to_string());
  }
  if (session.dry_run) {
    TRYV(session.send_dry_run(contract::kWriteConfigs, writes));
    return session.print({{"dry_run", true}, {"configs", contract::to_json(writes.configs)}},
                         list + format_dry_run(tr_plural(edits.size(), "would publish {} draft",
                                                         "would publish {} drafts", edits.size())));
  }
  if (std::ranges::any_of(options.addresses, is_glob)) {
    fmt::print(stderr, "{}", list);
    TRYV(session.confirm(
        tr_plural(edits.size(), "Really publish {} draft?", "Really publish {} drafts?", edits.size())));
  }
  TRY(const auto outcome, session.call(contract::kWriteConfigs, writes));
  return wait_and_print_commit_result(session, outcome);
}

Result<> propose_drafts(Session& session, const DraftOptions& options) {
  TRY(auto configs, collect_draft_edits(session, options.addresses));
  for (contract::EditRequest& edit : configs) {
    if (options.draft_revision) edit.draft_revision = options.draft_revision;
    edit.expected_revision = options.if_match;
  }
  return propose_edits(session, options.review, options.message, std::move(configs));
}

Result<> run_draft_publish(Session& session, DraftOptions& options) {
  const bool multiple = options.addresses.size() > 1 || is_glob(options.addresses.front());
  session.pipeline_header = make_ci_pipeline_header("", options.force);
  // For several drafts, --force only lets a pipeline pass.
  if (multiple && (options.if_match || options.draft_revision || (options.force && session.pipeline_header.empty())))
    return usage_error(tr("--if-match, --draft-revision and --force require a single config"));
  if (options.review.is_set()) return propose_drafts(session, options);
  if (multiple) return publish_drafts(session, options);
  options.address = options.addresses.front();
  return publish_draft(session, options);
}

CLI::App* add_draft_subcommand(CLI::App& group, const std::string& name, const std::string& description,
                               DraftOptions& options) {
  CLI::App* command = add_command(group, name, description);
  command->add_option("config", options.address, "environment/application[/cluster]/name")
      ->required()
      ->type_name("CONFIG");
  return command;
}

}  // namespace

void add_draft_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<DraftOptions>();
  CLI::App* group = add_command_group(root, "draft", "Edit content that clients do not see until it is published");
  group->footer(format_examples({
      "config-center draft save dev/shop/application.yaml --file application.yaml",
      "config-center diff dev/shop/application.yaml",
      "config-center draft publish dev/shop/application.yaml -m \"raise pool size\"",
  }));

  CLI::App* command = add_draft_subcommand(*group, "save", "Save the draft of a config", *options);
  command->add_option("-f,--file", options->file, "File to read the content from; - for standard input")
      ->required()
      ->type_name("FILE");
  command
      ->add_option("--format", options->format,
                   "Format; default: the config's current format, or inferred from its name")
      ->check(one_of(supported_format_names()))
      ->type_name("FORMAT");
  add_if_match_option(*command, options->if_match, "Only if the draft is still at this revision");
  command
      ->add_option("--base-release", options->base_release,
                   "Release that the content is based on; default: the one that you last read or wrote, or the latest")
      ->check(non_negative_integer())
      ->type_name("RELEASE");
  command->add_flag("--force", options->force, "Overwrite the draft even if it belongs to another user");
  add_allow_empty_flag(*command, options->allow_empty);
  add_encoding_option(*command, options->encoding);
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center draft save dev/shop/application.yaml --file application.yaml",
      "config-center draft save dev/shop/application.yaml --file application.yaml --base-release 3",
  }));
  set_handler(*command, session, [&session, options] { return run_draft_save(session, *options); });

  command = add_draft_subcommand(*group, "show", "Print the content of a draft", *options);
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({"config-center draft show dev/shop/application.yaml"}));
  set_handler(*command, session, [&session, options] { return show_draft(session, *options); });

  command = add_draft_subcommand(*group, "discard", "Discard a draft", *options);
  add_if_match_option(*command, options->if_match, "Only if the draft is still at this revision");
  command->add_flag("--force", options->force, "Discard the draft even if it belongs to another user");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center draft discard dev/shop/application.yaml --yes"}));
  set_handler(*command, session, [&session, options] { return run_draft_discard(session, *options); });

  command = add_command(*group, "list", "List drafts");
  command->add_option("prefix", options->scope, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("PREFIX");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({"config-center draft list", "config-center draft list dev/shop"}));
  set_handler(*command, session, [&session, options] { return list_drafts(session, *options); });

  command = add_command(*group, "publish", "Publish one or more drafts in one revision");
  command
      ->add_option("config", options->addresses, "environment/application[/cluster]/name; or a pattern: 'dev/shop/*/*'")
      ->required()
      ->type_name("CONFIG");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  add_if_match_option(*command, options->if_match, "Only if the config is still at this revision");
  command->add_option("--draft-revision", options->draft_revision, "Only if the draft is still at this revision")
      ->type_name("REVISION");
  command->add_flag(
      "--force", options->force,
      "Publish even if the draft is based on an older release, or a pipeline would overwrite manual changes");
  add_publishing_options(*command, session, options->review);
  command->footer(format_examples({
      "config-center draft publish dev/shop/application.yaml -m \"raise pool size\"",
      "config-center draft publish 'dev/shop/*/*' -m \"release 2.1\"",
      "config-center draft publish dev/shop/application.yaml --draft-revision 44",
      "config-center draft publish 'prod/shop/*/*' --change-request \"Release 2.1\"",
  }));
  set_handler(*command, session, [&session, options] { return run_draft_publish(session, *options); });
}

}  // namespace cc::cli
