// --change-request TITLE: a command opens a change request instead of publishing.
#pragma once

#include <string>
#include <vector>

#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "contract/change_requests/change_requests.h"

namespace CLI {
class Option;
}

namespace cc::cli {

struct ChangeRequestOptions {
  std::string title;
  std::vector<std::string> reviewers;

  bool is_set() const { return !title.empty(); }
};

// Adds --change-request, which it returns, and --reviewer. Call it after add_emergency_option(): they exclude each
// other.
CLI::Option* add_change_request_options(CLI::App& command, ChangeRequestOptions& options);

// Opens a change request with `configs`, or puts them into the caller's open one with this title, and prints it. With
// --dry-run it only checks that. `unchanged`: configs that would stay as they are; the open change request loses them.
// requires: `configs` or `unchanged` is not empty
Result<> propose_changes(Session& session, const ChangeRequestOptions& options, const std::string& description,
                         std::vector<contract::ChangeRequestItem> configs,
                         const std::vector<ConfigAddress>& unchanged = {});

struct EditableContent {
  std::string content;
  bool masked = false;  // the caller may not see it, and `content` is only a placeholder
};

// For commands that edit a content: they continue with what the open change request has, so that a second command with
// the same title does not undo the first.
class EditableContentLoader {
 public:
  EditableContentLoader(Session& session, const ChangeRequestOptions& options) : session_(session), options_(options) {}

  // The content in the change request, otherwise the published one; empty if there is neither.
  Result<EditableContent> load(const ConfigAddress& address, const std::optional<PublishedConfig>& published);

 private:
  Session& session_;
  const ChangeRequestOptions& options_;
  std::optional<contract::ChangeRequestWithContent> request_;  // read at the first use; empty if there is none
};

}  // namespace cc::cli
