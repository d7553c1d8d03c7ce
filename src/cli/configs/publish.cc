#include <cstdint>
#include <limits>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_option.h"
#include "cli/commands.h"
#include "cli/configs/address_glob.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/content_option.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/seen_releases.h"
#include "cli/configs/unseen_changes.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/session.h"
#include "contract/configs/configs.h"
#include "contract/configs/drafts.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

struct PublishOptions {
  std::string address, file, encoding, message, format;
  std::optional<std::uint64_t> if_match, base_release;
  ReviewOptions review;
  bool only_new = false, from_draft = false, secret = false, not_secret = false, force = false, allow_empty = false;
};

Result<> preview_publish(Session& session, const PublishOptions& options,
                         const contract::PublishConfigRequest& config) {
  const ConfigAddress& address = config.address;
  std::string content = config.content;
  std::optional<ConfigFormat> requested_format = config.format;
  bool secret_draft = false;
  if (options.from_draft) {
    TRY(http::ClientResponse draft, session.call_raw(contract::kReadDraft, {address}));
    if (is_secret_masked(draft)) {
      TRYV(session.send_dry_run(contract::kPublishConfig, config));
      return print_release_preview(session, tr("would publish the draft of {}", options.address), address, draft);
    }
    TRY(requested_format, parse_format(draft.header("X-Config-Format")));
    secret_draft = !draft.header("X-Config-Secret").empty();
    content = std::move(draft.body);
  }
  TRY(const auto before, fetch_published_config(session, address));
  const ConfigFormat format = requested_format.value_or(before ? before->format : format_from_extension(address.name));
  TRY(const bool was_secret, before ? before->is_secret : is_secret_config(session, address));
  const bool secret = config.secret.value_or(was_secret || secret_draft);
  const bool hidden = secret || secret_draft || (before && diff_could_expose_secret(*before, content));
  TRYV(validate_content_on_server(session, address, format, content, hidden));
  TRYV(session.send_dry_run(contract::kPublishConfig, config));
  content = preview_merge(session, address, before, config.base_release, std::move(content));
  const std::string size = format_byte_size(content.size());
  const std::string dry_run_message =
      secret ? tr("would publish {} ({}, {}, secret)", options.address, to_string(format), size)
             : tr("would publish {} ({}, {})", options.address, to_string(format), size);
  return print_release_preview(session, dry_run_message, address, before, content, hidden);
}

Result<> propose_config(Session& session, const PublishOptions& options, const contract::PublishConfigRequest& config,
                        std::optional<Revision> checked_revision) {
  const ConfigAddress& address = config.address;
  contract::EditRequest proposed{.address = address,
                                 .format = config.format,
                                 .secret = config.secret,
                                 .expected_revision = options.only_new ? std::optional<Revision>(0) : options.if_match,
                                 .base_release = options.base_release,
                                 .allow_empty = options.allow_empty};
  if (options.from_draft) {
    TRY(const std::vector<Draft> drafts, list_matching_drafts(session, options.address));
    proposed.draft_revision = drafts.front().revision;
    return propose_edits(session, options.review, options.message, {proposed});
  }
  // The caller may propose a secret content without seeing the published one.
  const auto before = fetch_published_config(session, address).value_or(std::nullopt);
  if (before && !before->is_masked && !proposed.expected_revision && before->content == config.content &&
      config.format.value_or(before->format) == before->format &&
      config.secret.value_or(before->is_secret) == before->is_secret)
    return propose_edits(session, options.review, options.message, {}, {address});
  proposed.content = config.content;
  if (checked_revision) proposed.expected_revision = checked_revision;
  return propose_edits(session, options.review, options.message, {proposed});
}

using PublishOutcome = Result<api_client::ParsedResponse<contract::PublishResponse>>;

// Publishes only if the config is still as it was when the file was checked. A command with an --idempotency-key must
// send the same precondition each time, so it names its base instead.
PublishOutcome publish_checked_file(Session& session, const Path& file, contract::PublishConfigRequest& config,
                                    const FileBase& base) {
  if (session.idempotency_key.empty()) {
    config.precondition = contract::make_precondition(base.checked_revision);
  } else {
    config.base_release = base.release;
  }
  auto outcome = session.call(contract::kPublishConfig, config);
  // Whoever has won a race is named like anyone who was earlier.
  if (!outcome && outcome.error().code == Code::conflict)
    TRYV(check_file_undoes_nothing(session, config.address, file, config.content));
  return outcome;
}

// A command with an --idempotency-key may have succeeded before the others published. No release has the base that this
// sends, so the node can only return that first result, or refuse.
Result<> repeat_or_refuse(Session& session, const PublishOptions& options, contract::PublishConfigRequest config,
                          Error refusal) {
  if (session.idempotency_key.empty() || session.dry_run || options.review.is_set()) return fail(std::move(refusal));
  config.base_release = std::numeric_limits<std::int32_t>::max();
  const PublishOutcome first = session.call(contract::kPublishConfig, config);
  return first ? wait_and_print_publish_result(session, *first) : fail(std::move(refusal));
}

// After a merge the file still lacks the changes of others, so it stays based on the same release. A change that is not
// published yet may still be merged.
void remember_published_file(Session& session, const contract::PublishConfigRequest& config,
                             const contract::PublishResponse& result, bool was_checked) {
  SeenReleases seen = SeenReleases::for_session(session);
  const ReleaseNumber number = result.release_number;
  if (config.base_release.value_or(0) != 0 && *config.base_release + (result.unchanged ? 0 : 1) != number) {
    seen.remember_base(result.address, *config.base_release);
  } else if (number != 0) {
    seen.remember(result.address, {number, result.unchanged ? 0 : result.revision});
  } else if (!was_checked) {
    seen.forget(result.address);
    // The change has been submitted, which a failure of this safeguard must not hide.
    (void)remember_file_base(session, config.address, std::nullopt);
  }
}

Result<> publish_config(Session& session, const PublishOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  if (options.from_draft == !options.file.empty()) {
    return usage_error(tr(
        "specify the content with --file FILE (--file - for standard input), or publish the draft with --from-draft"));
  }
  if (options.from_draft && !options.format.empty())
    return usage_error(tr("a draft has its own format; omit --format"));
  contract::PublishConfigRequest config{
      .address = address,
      .comment = options.message,
      .base_release = options.base_release,
      .allow_empty = options.allow_empty,
      .force = options.force,
      .precondition = {.if_match = format_etag(options.if_match), .if_none_match = options.only_new ? "*" : ""}};
  TRY(config.format, parse_format_option(options.format));
  if (options.secret || options.not_secret) config.secret = options.secret;
  if (options.from_draft) {
    config.content_source = contract::kContentSourceDraft;
  } else {
    TRY(config.content, read_content(options.file, options.allow_empty, options.encoding));
  }
  session.pipeline_header = make_ci_pipeline_header(options.file, options.force);
  TRYV(confirm_new_application(session, address));
  if (options.not_secret) {
    TRY(const bool is_secret, is_secret_config(session, address));
    if (is_secret)
      TRYV(session.confirm(tr("Really let everyone who can read {}/{} see {}?", address.environment,
                              address.application, address.to_string())));
  }

  FileBase base;
  if (options.base_release && !options.force) {
    if (Result<> own = check_file_has_own_edits(session, address, *options.base_release, config.content); !own)
      return repeat_or_refuse(session, options, std::move(config), std::move(own).error());
  } else if (!options.from_draft && !options.force && !options.if_match && !options.only_new) {
    TRY(base, find_file_base(session, address, options.file, config.content));
    if (base.refusal) return repeat_or_refuse(session, options, std::move(config), *std::move(base.refusal));
  }

  if (options.review.is_set()) {
    if (!options.from_draft) TRYV(remember_file_base(session, address, options.base_release));
    return propose_config(session, options, config, base.checked_revision);
  }
  if (session.dry_run) return preview_publish(session, options, config);
  TRY(const auto outcome, base.checked_revision ? publish_checked_file(session, options.file, config, base)
                                                : session.call(contract::kPublishConfig, config));
  if (!options.from_draft) remember_published_file(session, config, outcome, base.checked_revision.has_value());
  // Without this record, the next publish of the file could only be refused.
  if (!config.base_release && outcome.release_number != 0 && !outcome.unchanged &&
      find_exported_revision(session, options.file, address).value_or(std::nullopt))
    (void)record_published_file(options.file, address, outcome.revision, config.content);
  return wait_and_print_publish_result(session, outcome);
}

}  // namespace

void add_publish_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<PublishOptions>();
  CLI::App* command = add_command(root, "publish", "Publish a new release of a config from a file or from its draft");
  command->add_option("config", options->address, "environment/application[/cluster]/name")
      ->required()
      ->type_name("CONFIG");
  command->add_option("-f,--file", options->file, "File to read the content from; - for standard input")
      ->type_name("FILE");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  command
      ->add_option("--format", options->format,
                   "Format; default: the config's current format, or inferred from its name")
      ->check(one_of(supported_format_names()))
      ->type_name("FORMAT");
  auto* secret = command->add_flag(
      "--secret", options->secret,
      "Mark the config and its future releases as secret: stored encrypted, and readable only with permission");
  command->add_flag("--not-secret", options->not_secret, "Stop treating the config as secret")->excludes(secret);
  add_if_match_option(*command, options->if_match, "Only if the config is still at this revision");
  add_base_release_option(*command, options->base_release);
  command->add_flag("--new", options->only_new, "Only if the config does not exist yet");
  add_allow_empty_flag(*command, options->allow_empty);
  add_encoding_option(*command, options->encoding);
  command->add_flag("--from-draft", options->from_draft, "Publish the draft");
  command->add_flag("--force", options->force,
                    "Publish even if the content is unchanged, the file would undo the changes of others, the draft is "
                    "based on an older release, or a pipeline would overwrite manual changes");
  add_publishing_options(*command, session, options->review);
  command->footer(format_examples({
      "config-center publish dev/shop/application.yaml --file application.yaml -m \"raise pool size\"",
      "sed s/debug/info/ log.yaml | config-center publish dev/shop/log.yaml --file -",
      "config-center publish dev/shop/application.yaml --from-draft",
      "config-center publish dev/shop/passwords.properties --file passwords.properties --secret",
      "config-center publish dev/shop/application.yaml --file application.yaml --if-match 17",
      "config-center publish dev/shop/application.yaml --file application.yaml --base-release 3",
      "config-center publish dev/shop/application.yaml --file application.yaml --dry-run",
      "config-center publish prod/shop/log.yaml --file log.yaml --change-request \"Less logging\"",
  }));
  set_handler(*command, session, [&session, options] { return publish_config(session, *options); });
}

}  // namespace cc::cli
