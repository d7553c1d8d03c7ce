#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/config_name_patterns.h"
#include "cli/configs/confirm_new_application.h"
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
#include "documents/formats/env.h"
#include "model/formats.h"

namespace cc::cli {
namespace {

struct PublishOptions {
  std::string key, file, message, format;
  std::optional<std::uint64_t> if_match;
  ChangeRequestOption change_request;
  bool only_new = false, from_draft = false, secret = false, not_secret = false, force = false, empty = false;
};

Result<> show_only(Session& session, const PublishOptions& options, const contract::ConfigToPublish& config) {
  const ConfigKey& key = config.key;
  std::string content = config.content;
  std::optional<Format> given_format = config.format;
  bool secret_draft = false;
  if (options.from_draft) {
    TRY(http::ClientResponse draft, session.call(client::request_of(contract::kReadDraft, {key})));
    if (is_masked(draft)) {
      TRYV(session.check_change(client::request_of(contract::kPublishConfig, config)));
      return print_planned_release(session, translated("publish the draft of {}", options.key), key, draft);
    }
    TRY(given_format, parse_format(draft.header("X-Config-Format")));
    secret_draft = !draft.header("X-Config-Secret").empty();
    content = std::move(draft.body);
  }
  TRY(const auto before, published(session, key));
  const Format format = given_format.value_or(before ? before->format : format_of_new_config(key.name, content));
  TRY(const bool was_secret, before ? before->secret : is_secret(session, key));
  const bool secret = config.secret.value_or(was_secret || secret_draft);
  const bool hidden = secret || secret_draft || (before && may_reveal(*before, content));
  TRYV(check_content(session, key, format, content, hidden));
  TRYV(session.check_change(client::request_of(contract::kPublishConfig, config)));
  const std::string size = format_size(content.size());
  const std::string what = secret ? translated("publish {} ({}, {}, secret)", options.key, to_string(format), size)
                                  : translated("publish {} ({}, {})", options.key, to_string(format), size);
  return print_planned_release(session, what, key, before, content, hidden);
}

Result<> propose_config(Session& session, const PublishOptions& options, const contract::ConfigToPublish& config) {
  const ConfigKey& key = config.key;
  contract::WantedConfig wanted{.key = key,
                                .format = config.format,
                                .secret = config.secret,
                                .expected = options.only_new ? std::optional<Revision>(0) : options.if_match,
                                .may_be_empty = options.empty};
  if (options.from_draft) {
    TRY(const std::vector<Draft> drafts, matching_drafts(session, options.key));
    wanted.draft = drafts.front().revision;
    return propose(session, options.change_request, options.message, {wanted});
  }
  // The caller may propose a secret content without seeing the published one.
  const auto before = published(session, key).value_or(std::nullopt);
  if (before && !before->masked && !wanted.expected && before->content == config.content &&
      config.format.value_or(before->format) == before->format &&
      config.secret.value_or(before->secret) == before->secret)
    return propose(session, options.change_request, options.message, {}, {key});
  wanted.content = config.content;
  return propose(session, options.change_request, options.message, {wanted});
}

Result<> publish_config(Session& session, const PublishOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  if (options.from_draft == !options.file.empty()) {
    return wrong_usage(translated(
        "specify the content with --file FILE (--file - for standard input), or publish the draft with --from-draft"));
  }
  if (options.from_draft && !options.format.empty())
    return wrong_usage(translated("a draft has its own format; omit --format"));
  contract::ConfigToPublish config{
      .key = key,
      .comment = options.message,
      .may_be_empty = options.empty,
      .force = options.force,
      .precondition = {.if_match = etag_of(options.if_match), .if_none_match = options.only_new ? "*" : ""}};
  TRY(config.format, parse_format_option(options.format));
  if (options.secret || options.not_secret) config.secret = options.secret;
  if (options.from_draft) {
    config.from = contract::kFromDraft;
  } else {
    TRY(config.content, read_content(options.file, options.empty));
  }
  session.pipeline = pipeline_in_ci(options.file, options.force);
  TRYV(confirm_new_application(session, key));

  if (options.change_request.is_given()) return propose_config(session, options, config);
  if (session.dry_run) return show_only(session, options, config);
  TRY(const auto outcome, session.call(contract::kPublishConfig, config));
  return print_published(session, outcome);
}

}  // namespace

void add_publish(CLI::App& root, Session& session) {
  auto options = std::make_shared<PublishOptions>();
  CLI::App* command = add_command(root, "publish", "Publish a new release of a config from a file or from its draft");
  command->add_option("config", options->key, "environment/application/cluster/name")->required()->type_name("CONFIG");
  command->add_option("-f,--file", options->file, "File to read the content from; - for standard input")
      ->type_name("FILE");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  command
      ->add_option("--format", options->format,
                   "Format; default: the config's current format, or inferred from its name")
      ->check(one_of(format_names()))
      ->type_name("FORMAT");
  auto* secret = command->add_flag(
      "--secret", options->secret,
      "Mark the config and its future releases as secret: stored encrypted, and readable only with permission");
  command->add_flag("--not-secret", options->not_secret, "Stop treating the config as secret")->excludes(secret);
  add_if_match(*command, options->if_match, "Only if the config is still at this revision");
  command->add_flag("--new", options->only_new, "Only if the config does not exist yet");
  add_empty(*command, options->empty);
  command->add_flag("--from-draft", options->from_draft, "Publish the draft");
  command->add_flag("--force", options->force,
                    "Publish even if the content is unchanged, the draft is based on an older release, or a pipeline "
                    "would overwrite manual changes");
  add_no_wait(*command, session);
  add_emergency(*command, session);
  add_change_request(*command, options->change_request);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center publish dev/shop/default/application.yaml --file application.yaml -m \"raise pool size\"",
      "sed s/debug/info/ log.yaml | config-center publish dev/shop/default/log.yaml --file -",
      "config-center publish dev/shop/default/application.yaml --from-draft",
      "config-center publish dev/shop/default/passwords.properties --file passwords.properties --secret",
      "config-center publish dev/shop/default/application.yaml --file application.yaml --if-match 17",
      "config-center publish dev/shop/default/application.yaml --file application.yaml --dry-run",
      "config-center publish prod/shop/default/log.yaml --file log.yaml --change-request \"Less logging\"",
  }));
  on_run(*command, session, [&session, options] { return publish_config(session, *options); });
}

}  // namespace cc::cli
