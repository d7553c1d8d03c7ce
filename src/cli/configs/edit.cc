#include <cstdlib>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/hook.h"
#include "cli/commands.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/releases/change_request_option.h"
#include "cli/releases/rollout_wait.h"
#include "cli/session.h"
#include "cli/signals.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/configs/drafts.h"

namespace cc::cli {
namespace {

struct EditOptions {
  std::string key, message;
  ChangeRequestOption change_request;
  bool draft = false, empty = false;
};

// The state before an edit. It must be unchanged when the edit is sent.
struct Beginning {
  std::string content;
  std::optional<std::string> published_content;
  Revision published = 0;    // of the config; 0: there was none
  Revision draft = 0;        // of its draft, with --draft; 0: there was none
  Version base_version = 0;  // the version on which a new draft is based
  bool masked = false;       // `content` is the placeholder for a secret
};

std::string editor() {
  for (const char* name : {"VISUAL", "EDITOR"})
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
  return "vi";
}

Result<Beginning> beginning_of(Session& session, const EditOptions& options, const ConfigKey& key) {
  TRY(const auto before, published(session, key));
  TRY(ContentToEdit to_edit, ProposedContents(session, options.change_request).to_edit(key, before));
  Beginning begins{.content = std::move(to_edit.content), .published_content = {}, .masked = to_edit.masked};
  if (before) {
    begins.published_content = before->content;
    begins.published = before->revision;
    begins.base_version = before->version;
  }
  if (!options.draft) return begins;
  TRY(http::ClientResponse answer, session.send(client::request_of(contract::kReadDraft, {key})));
  if (answer.status == 404) return begins;
  if (answer.status >= 400) return fail(session.error_of_answer(answer));
  TRY(begins.draft, parse_uint(answer.header("X-Config-Revision"), "revision"));
  TRY(begins.base_version, parse_uint(answer.header("X-Config-Base-Version"), "version"));
  begins.masked = is_masked(answer);
  begins.content = std::move(answer.body);
  return begins;
}

// Opens the file in an editor and returns the new text.
Result<std::string> edited(const Path& file) {
  DeferredSignals signals;
  const std::string command = editor();
  TRY(const int status,
      run_hook(command + " \"$CONFIG_CENTER_FILE\"", {{"CONFIG_CENTER_FILE", file.string()}}, {}, signals));
  if (status != 0) {
    return fail(Code::conflict,
                translated("the editor ({}) failed with status {}; nothing was changed", command, status));
  }
  signals.forget();  // Ctrl-C was for the editor
  return read_file(file);
}

Result<http::ClientResponse> send_edited(Session& session, const EditOptions& options, const ConfigKey& key,
                                         const Beginning& begins, const std::string& content) {
  if (!options.draft) {
    return session.call(
        client::request_of(contract::kPublishConfig, {.key = key,
                                                      .content = content,
                                                      .comment = options.message,
                                                      .may_be_empty = options.empty,
                                                      .precondition = contract::expecting(begins.published)}));
  }
  return session.call(client::request_of(contract::kSaveDraft, {.key = key,
                                                                .content = content,
                                                                .base_version = begins.base_version,
                                                                .may_be_empty = options.empty,
                                                                .precondition = contract::expecting(begins.draft)}));
}

// Saves a text that was not published, and returns its file name.
Result<std::string> keep_text(const ConfigKey& key, const std::string& content) {
  std::error_code error;
  const Path folder = std::filesystem::temp_directory_path(error) / ("config-center-edit-" + random_id());
  TRYV(make_directories(folder, 0700));
  const Path file = folder / key.name.substr(key.name.rfind('/') + 1);
  TRYV(write_file(file, content, 0600));
  return file.string();
}

// Saves the text, and adds the file name to the error.
Error with_kept_text(Error error, const ConfigKey& key, const std::string& content) {
  const auto kept = keep_text(key, content);
  return std::move(error).with_advice(kept ? translated("\nYour text is saved in {}", *kept)
                                           : "\n" + translated_error(kept.error()));
}

Result<> print_edited(Session& session, const EditOptions& options, const http::ClientResponse& response) {
  if (!options.draft) {
    TRY(const auto release, client::response_of(contract::kPublishConfig, response));
    return print_published(session, release);
  }
  TRY(const auto draft, client::response_of(contract::kSaveDraft, response));
  if (draft.problem)
    session.notice =
        translated("warning: the draft cannot be published as is: {}", translated_error(draft.problem->error));
  return session.print(draft.json,
                       [&] { return translated("saved the draft of {}: revision {}\n", options.key, draft.revision); });
}

// Publishes the content, or saves it as a draft or in a change request, and prints the result.
Result<> finish_edit(Session& session, const EditOptions& options, const ConfigKey& key, const Beginning& begins,
                     const std::string& content) {
  if (!options.change_request.is_given()) {
    TRY(const http::ClientResponse response, send_edited(session, options, key, begins, content));
    return print_edited(session, options, response);
  }
  if (content == begins.published_content) return propose(session, options.change_request, options.message, {}, {key});
  return propose(session, options.change_request, options.message,
                 {{.key = key, .content = content, .expected = begins.published, .may_be_empty = options.empty}});
}

Result<> edit(Session& session, const EditOptions& options) {
  TRY(const ConfigKey key, parse_key(options.key));
  TRY(const Beginning begins, beginning_of(session, options, key));
  if (begins.masked) return fail(reveal_required(options.key));
  if (begins.published == 0 && begins.draft == 0) TRYV(confirm_new_application(session, key));
  TRY(const TempDirectory folder, TempDirectory::make());
  const Path file = folder.path() / key.name.substr(key.name.rfind('/') + 1);
  TRYV(write_file(file, begins.content, 0600));
  for (;;) {
    auto now = edited(file);
    if (!now) {
      const auto left = read_file(file);
      return fail(left && *left != begins.content ? with_kept_text(std::move(now).error(), key, *left)
                                                  : std::move(now).error());
    }
    const std::string content = *std::move(now);
    if (content == begins.content) {
      return session.print({{"key", options.key}, {"changed", false}},
                           [] { return translated("nothing was changed\n"); });
    }
    auto outcome = finish_edit(session, options, key, begins, content);
    if (outcome) return {};
    if (outcome.error().code == Code::invalid_argument && input_is_terminal()) {
      fmt::print(stderr, "{}\n", translated_error(outcome.error()));
      const auto answer = ask(translated("Edit it again? [Y/n] "), false);
      if (answer && !answer->starts_with('n') && !answer->starts_with('N')) continue;
    }
    return fail(with_kept_text(std::move(outcome).error(), key, content));
  }
}

}  // namespace

void add_edit(CLI::App& root, Session& session) {
  auto options = std::make_shared<EditOptions>();
  CLI::App* command = add_command(root, "edit", "Edit a config in an editor ($VISUAL, $EDITOR or vi), and publish it");
  command->add_option("config", options->key, "environment/application/cluster/name")->required()->type_name("CONFIG");
  command->add_option("-m,--message", options->message, "Reason for the change, recorded in the history")
      ->type_name("TEXT");
  command->add_flag("--draft", options->draft, "Edit the draft, or create one, instead of publishing");
  add_empty(*command, options->empty);
  add_no_wait(*command, session);
  add_emergency(*command, session);
  command->get_option("--emergency")->excludes("--draft");
  add_change_request(*command, options->change_request)->excludes("--draft");
  add_yes(*command, session);
  command->footer(examples({
      "config-center edit dev/shop/default/application.yaml -m \"raise pool size\"",
      "config-center edit prod/shop/default/application.yaml --draft",
      "config-center edit prod/shop/default/application.yaml --change-request \"Raise pool size\"",
      "EDITOR='sed -i s/debug/info/' config-center edit dev/shop/default/log.yaml",
  }));
  on_run(*command, session, [&session, options] { return edit(session, *options); });
}

}  // namespace cc::cli
