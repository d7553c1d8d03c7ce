#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_option.h"
#include "cli/changes/change_wait.h"
#include "cli/clients/hook.h"
#include "cli/commands.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/configs/seen_releases.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/configs/drafts.h"

namespace cc::cli {
namespace {

struct EditOptions {
  std::string address, message;
  ReviewOptions review;
  bool draft = false, allow_empty = false;
};

// The state before an edit. What is published meanwhile is merged with it, but the draft must stay unchanged.
struct EditBase {
  std::string content;
  std::optional<std::string> published_content;
  Revision published_revision = 0;  // of the config; 0: there was none
  Revision draft_revision = 0;      // of its draft, with --draft; 0: there was none
  ReleaseNumber base_release = 0;   // of the content
  bool masked = false;              // `content` is the placeholder for a secret
};

std::string editor_command() {
  for (const char* name : {"VISUAL", "EDITOR"})
    if (std::string value = getenv_or_empty(name); !value.empty()) return value;
  return "vi";
}

Result<EditBase> load_edit_base(Session& session, const EditOptions& options, const ConfigAddress& address) {
  TRY(const auto before, fetch_published_config(session, address));
  TRY(EditableContent editable, EditableContentLoader(session, options.review).load(address, before));
  EditBase base{.content = std::move(editable.content), .published_content = {}, .masked = editable.masked};
  if (before) {
    base.published_content = before->content;
    base.published_revision = before->revision;
    base.base_release = before->release_number;
  }
  if (!options.draft) return base;
  TRY(http::ClientResponse response, session.send(api_client::make_request(contract::kReadDraft, {address})));
  if (response.status == 404) return base;
  if (response.status >= 400) return fail(session.to_error(response));
  TRY(base.draft_revision, parse_uint(response.header("X-Config-Revision"), "revision"));
  TRY(base.base_release, parse_uint(response.header("X-Config-Base-Release"), "release"));
  base.masked = is_secret_masked(response);
  base.content = std::move(response.body);
  return base;
}

// Opens the file in an editor and returns the new text.
Result<std::string> run_editor(const Path& file) {
  DeferredSignals signals;
  const std::string command = editor_command();
  TRY(const int status,
      run_hook(command + " \"$CONFIG_CENTER_FILE\"", {{"CONFIG_CENTER_FILE", file.string()}}, {}, signals));
  if (status != 0) {
    return fail(Code::conflict, tr("the editor ({}) failed with status {}; nothing was changed", command, status));
  }
  signals.clear();  // Ctrl-C was for the editor
  return read_file(file);
}

// Saves a text that was not published, and returns its file name.
Result<std::string> save_recovery_file(const ConfigAddress& address, const std::string& content) {
  std::error_code error;
  const Path directory = std::filesystem::temp_directory_path(error) / ("config-center-edit-" + random_id());
  TRYV(make_directories(directory, 0700));
  const Path file = directory / address.name.substr(address.name.rfind('/') + 1);
  TRYV(write_file(file, content, 0600));
  return file.string();
}

// Saves the text, and adds the file name to the error.
Error add_recovery_advice(Error error, const ConfigAddress& address, const std::string& content) {
  const auto saved_path = save_recovery_file(address, content);
  return std::move(error).with_advice(saved_path ? tr("\nYour text is saved in {}", *saved_path)
                                                 : "\n" + localize_error(saved_path.error()));
}

Result<> save_edited_draft(Session& session, const EditOptions& options, const ConfigAddress& address,
                           const EditBase& base, const std::string& content) {
  TRY(const auto draft,
      session.call(contract::kSaveDraft, {.address = address,
                                          .content = content,
                                          .base_release = base.base_release,
                                          .allow_empty = options.allow_empty,
                                          .precondition = contract::make_precondition(base.draft_revision)}));
  if (draft.problem)
    session.add_notice(tr("warning: the draft cannot be published as is: {}", localize_error(draft.problem->error)));
  return session.print(draft.json, tr("saved the draft of {}: revision {}\n", options.address, draft.revision));
}

// Publishes the content, or saves it as a draft or in an open change, and prints the result.
Result<> finish_edit(Session& session, const EditOptions& options, const ConfigAddress& address, const EditBase& base,
                     const std::string& content) {
  if (options.draft) return save_edited_draft(session, options, address, base, content);
  if (!options.review.is_set()) {
    TRY(const auto release, session.call(contract::kPublishConfig, {.address = address,
                                                                    .content = content,
                                                                    .comment = options.message,
                                                                    .base_release = base.base_release,
                                                                    .allow_empty = options.allow_empty}));
    // The user has seen all of the content, unless it was merged.
    const bool is_published = release.release_number == base.base_release + 1 && !release.unchanged;
    SeenReleases::for_session(session).remember(address.to_string(),
                                                is_published ? SeenRelease{release.release_number, release.revision}
                                                             : SeenRelease{base.base_release, base.published_revision});
    return wait_and_print_publish_result(session, release);
  }
  if (content == base.published_content) return propose_edits(session, options.review, options.message, {}, {address});
  return propose_edits(session, options.review, options.message,
                       {{.address = address,
                         .content = content,
                         .base_release = base.base_release,
                         .allow_empty = options.allow_empty}});
}

Result<> run_edit(Session& session, const EditOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.address));
  TRY(const EditBase base, load_edit_base(session, options, address));
  if (base.masked) return fail(reveal_required_error(options.address));
  if (base.published_revision == 0 && base.draft_revision == 0) TRYV(confirm_new_application(session, address));
  TRY(const TempDirectory directory, TempDirectory::create());
  const Path file = directory.path() / address.name.substr(address.name.rfind('/') + 1);
  TRYV(write_file(file, base.content, 0600));
  for (;;) {
    auto edited = run_editor(file);
    if (!edited) {
      const auto unsaved = read_file(file);
      return fail(unsaved && *unsaved != base.content
                      ? add_recovery_advice(std::move(edited).error(), address, *unsaved)
                      : std::move(edited).error());
    }
    const std::string content = *std::move(edited);
    if (content == base.content) {
      return session.print({{"address", options.address}, {"changed", false}}, tr("nothing was changed\n"));
    }
    auto outcome = finish_edit(session, options, address, base, content);
    if (outcome) return {};
    if (outcome.error().code == Code::invalid_argument && is_stdin_tty()) {
      fmt::print(stderr, "{}\n", localize_error(outcome.error()));
      const auto reply = prompt_line(tr("Edit it again? [Y/n] "), false);
      if (reply && !reply->starts_with('n') && !reply->starts_with('N')) continue;
    }
    return fail(add_recovery_advice(std::move(outcome).error(), address, content));
  }
}

}  // namespace

void add_edit_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<EditOptions>();
  CLI::App* command = add_command(root, "edit", "Edit a config in an editor ($VISUAL, $EDITOR or vi), and publish it");
  command->add_option("config", options->address, "environment/application[/cluster]/name")
      ->required()
      ->type_name("CONFIG");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  command->add_flag("--draft", options->draft, "Edit the draft, or create one, instead of publishing");
  add_allow_empty_flag(*command, options->allow_empty);
  add_no_wait_flag(*command, session);
  add_emergency_option(*command, session);
  command->get_option("--emergency")->excludes("--draft");
  add_review_options(*command, options->review)->excludes("--draft");
  add_yes_flag(*command, session);
  command->footer(format_examples({
      "config-center edit dev/shop/application.yaml -m \"raise pool size\"",
      "config-center edit prod/shop/application.yaml --draft",
      "config-center edit prod/shop/application.yaml --change-request \"Raise pool size\"",
      "EDITOR='sed -i s/debug/info/' config-center edit dev/shop/log.yaml",
  }));
  set_handler(*command, session, [&session, options] { return run_edit(session, *options); });
}

}  // namespace cc::cli
